/** Scenarios from public questions in which the records do not reach a consumer. */
import type { RunningBroker, RunningCluster } from '../../../src';
import { LONG_TIMEOUT } from './fixture';
import {
  allowBob,
  JS,
  login,
  NO_NEW_TOPICS,
  ordersWith,
  PYTHON,
  type Scenario,
  setOffset,
  USERS,
  WITH_ACLS,
  withBacklog,
} from './scenario';

export const BROKEN_DELIVERY: readonly Scenario[] = [
  // Connections
  {
    name: 'the listener advertises a host that the client cannot resolve',
    library: JS,
    broker: { settings: { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' } },
    run: withBacklog({}),
    expected: ['unreachable-address', /kafka\.invalid:9092/],
  },
  {
    name: 'the listener advertises a port that is not published',
    library: PYTHON,
    broker: { settings: { 'advertised.listeners': 'PLAINTEXT://localhost:1' } },
    run: withBacklog({}),
    expected: ['unreachable-address', /localhost:1\b/],
  },
  {
    name: 'the client uses TLS, and the listener does not',
    library: JS,
    isLong: true,
    run: withBacklog({ settings: { ssl: true } }),
    expected: ['no-group', /TLS/],
  },
  {
    name: 'the listener uses TLS, and the client does not',
    library: PYTHON,
    isLong: true,
    broker: { tls: true },
    run: withBacklog({}),
    expected: ['no-group', /TLS/],
  },
  {
    name: 'the client does not trust the certificate',
    library: PYTHON,
    isLong: true,
    broker: { tls: true },
    run: withBacklog({ settings: { 'security.protocol': 'SSL' } }),
    expected: ['no-group', /TLS|certificate/],
  },
  {
    name: 'the client does not log in',
    library: PYTHON,
    broker: { users: USERS },
    run: withBacklog({}),
    expected: ['no-group', /configure SASL/],
  },
  {
    name: 'the password is wrong',
    library: JS,
    isLong: true,
    broker: { users: USERS },
    run: withBacklog(login('bob', 'wrong')),
    expected: ['no-group', /failed to authenticate/],
  },
  {
    name: 'the user may read the topic, but not join the group',
    library: JS,
    isLong: true,
    broker: WITH_ACLS,
    async run(fixture) {
      await allowBob(fixture, 'TOPIC', 'READ');
      await withBacklog(login('bob'))(fixture);
    },
    expected: ['missing-acl', /User:bob.*Read.*billing/],
  },
  {
    name: 'a single broker requires three replicas of the offsets topic',
    library: PYTHON,
    broker: { settings: { 'offsets.topic.replication.factor': 3 } },
    run: withBacklog({}),
    expected: ['cannot-join', /offsets\.topic\.replication\.factor/],
  },
  {
    name: 'only the producer uses the listener for containers',
    library: PYTHON,
    isLong: true,
    broker: {
      settings: {
        listeners: 'PLAINTEXT://localhost:0,DOCKER://localhost:0',
        'advertised.listeners': 'PLAINTEXT://localhost:0,DOCKER://kafka.invalid:0',
        'listener.security.protocol.map':
          'PLAINTEXT:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT',
      },
    },
    async run(fixture) {
      const [, advertised = ''] = (fixture.broker as RunningBroker).advertised;
      const inside = advertised.replace('kafka.invalid', 'localhost');
      await fixture.join();
      await fixture.send({ settings: { 'bootstrap.servers': inside } }, 'nothing');
    },
    expected: ['unreachable-address', /kafka\.invalid:\d+/],
  },
  {
    name: 'the listener does not offer the SASL mechanism',
    library: JS,
    isLong: true,
    broker: { users: USERS },
    run: withBacklog({
      settings: {
        sasl: {
          mechanism: 'aws',
          authorizationIdentity: 'a',
          accessKeyId: 'b',
          secretAccessKey: 'c',
        },
      },
    }),
    expected: ['no-group', /mechanism/],
  },

  // Producers
  {
    name: 'the records are too large',
    library: JS,
    run: (fixture) => fixture.join().then(() => fixture.send({ size: 1_100_000 }, 'failed')),
    expected: ['rejected-records', /max\.message\.bytes|MESSAGE_TOO_LARGE/],
  },
  {
    name: 'the records for a compacted topic have no key',
    library: PYTHON,
    broker: ordersWith({ 'cleanup.policy': 'compact' }),
    run: (fixture) => fixture.join().then(() => fixture.send({}, 'failed')),
    expected: ['rejected-records', /key/],
  },
  {
    name: 'the producer is not authorized to write',
    library: JS,
    broker: WITH_ACLS,
    async run(fixture) {
      await allowBob(fixture, 'TOPIC', 'DESCRIBE');
      await fixture.join(login('admin'));
      await fixture.send(login('bob'), 'failed');
    },
    expected: ['rejected-records', /User:bob.*write/],
  },
  {
    name: 'the producer writes to a mistyped topic, and creates it',
    library: PYTHON,
    isLong: true,
    run: (fixture) => fixture.join().then(() => fixture.send({ topic: 'Orders' })),
    expected: ['empty-topic', /Newer records went to Orders/],
    isOnlySymptom: true,
  },
  {
    name: 'the producer writes to a mistyped topic that does not exist',
    library: JS,
    isLong: true,
    broker: NO_NEW_TOPICS,
    run: (fixture) => fixture.join().then(() => fixture.send({ topic: 'order' }, 'failed')),
    expected: ['missing-topic', /\border\b/],
  },
  {
    name: 'the producer never commits its transaction',
    library: PYTHON,
    async run(fixture) {
      await fixture.join();
      await fixture.send({ settings: { 'transactional.id': 'checkout' }, transaction: 'open' });
    },
    expected: ['open-transaction', /checkout/],
    isOnlySymptom: true,
  },
  {
    name: 'the producer aborts each transaction',
    library: JS,
    isLong: true,
    async run(fixture) {
      await fixture.join();
      await fixture.send({ settings: { transactionalId: 'checkout' }, transaction: 'abort' });
    },
    expected: ['only-aborted', /aborted/],
  },
  {
    name: 'the consumer cannot decompress snappy',
    library: JS,
    async run(fixture) {
      await fixture.join();
      const settings = { 'compression.type': 'snappy' };
      await fixture.send({ library: PYTHON, settings, size: 1000 });
    },
    expected: ['no-members', /left without committing .*snappy/],
  },
  {
    name: 'the producer sends a timestamp in microseconds',
    library: JS,
    isLong: true,
    run: (fixture) =>
      fixture.join().then(() => fixture.send({ timestamp: Date.now() * 1000 }, 'failed')),
    expected: ['rejected-records', /timestamp/i],
  },

  // Partitions
  {
    name: 'the partition is below min.insync.replicas',
    library: JS,
    broker: {
      nodes: 3,
      topics: [{ topic: 'orders', replicationFactor: 3, settings: { 'min.insync.replicas': 3 } }],
    },
    async run(fixture) {
      await (fixture.broker as RunningCluster).node(3).stop();
      await fixture.join();
      await fixture.send({ settings: { acks: 1 } });
    },
    expected: ['under-min-isr', /min\.insync\.replicas/],
  },
  {
    name: 'the only replica of a partition is down',
    library: PYTHON,
    isLong: true,
    broker: { nodes: 3, topics: [{ topic: 'orders', partitions: 3, replicationFactor: 1 }] },
    async run(fixture) {
      await fixture.join();
      await (fixture.broker as RunningCluster).node(3).stop();
    },
    expected: ['offline-partition', /no leader/],
  },
  {
    name: 'a partition was added after the consumer joined',
    library: JS,
    async run(fixture) {
      await fixture.join();
      const topicPartitions = [{ topic: 'orders', count: 2 }];
      await fixture.admin((admin) => admin.createPartitions({ topicPartitions }));
      await fixture.write(3, 'orders', 1);
    },
    expected: ['unassigned', /partition 1 of orders/],
  },
  {
    name: 'retention has deleted the records before the consumer started',
    library: PYTHON,
    broker: {
      ...ordersWith({ 'retention.ms': 60_000 }),
      settings: { 'log.retention.check.interval.ms': 200, 'log.initial.task.delay.ms': 0 },
    },
    async run(fixture) {
      // The producer has sent seconds instead of milliseconds.
      await fixture.broker.produce(
        'orders',
        [{ value: 'order', timestamp: 1_700_000_000 }],
        LONG_TIMEOUT,
      );
      await fixture.until(
        async () => (await fixture.broker.messages('orders', LONG_TIMEOUT)).length === 0,
      );
      await fixture.join();
    },
    expected: ['deleted-records', /retention/],
  },
  {
    name: 'the topic was deleted while the consumer ran',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await fixture.join();
      await fixture.admin((admin) => admin.deleteTopics({ topics: ['orders'] }));
    },
    expected: ['missing-topic', /orders/],
  },
  {
    name: 'retention has deleted the records after the committed offset',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await fixture.write(10);
      await setOffset(fixture, 2);
      const partitions = [{ partition: 0, offset: '6' }];
      await fixture.admin(async (admin) => {
        // Without this, kafkajs does not know the leader.
        await admin.fetchTopicOffsets('orders');
        await admin.deleteTopicRecords({ topic: 'orders', partitions });
      });
      await fixture.consume({ start: 'default' });
    },
    expected: ['out-of-range', /offset 2/],
  },
];
