/** Set-ups from public questions in which the records do not get to a consumer. */
import type { RunningCluster } from '../../src';
import { PATIENT } from './fixture';
import {
  allowBob,
  JS,
  late,
  login,
  NO_NEW_TOPICS,
  ordersWith,
  PYTHON,
  type SetUp,
  setOffset,
  USERS,
  WITH_ACLS,
} from './scenario';

export const BROKEN_PATHS: readonly SetUp[] = [
  // Connections
  {
    story: 'the listener advertises a host that the client cannot resolve',
    library: JS,
    broker: { settings: { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' } },
    run: late({}),
    expected: ['unreachable-address', /kafka\.invalid:9092/],
  },
  {
    story: 'the listener advertises a port that is not published',
    library: PYTHON,
    broker: { settings: { 'advertised.listeners': 'PLAINTEXT://localhost:1' } },
    run: late({}),
    expected: ['unreachable-address', /localhost:1\b/],
  },
  {
    story: 'the client uses TLS, and the listener does not',
    library: JS,
    run: late({ settings: { ssl: true } }),
    expected: ['no-group', /TLS/],
  },
  {
    story: 'the listener uses TLS, and the client does not',
    library: PYTHON,
    broker: { tls: true },
    run: late({}),
    expected: ['no-group', /TLS/],
  },
  {
    story: 'the client does not trust the certificate',
    library: PYTHON,
    broker: { tls: true },
    run: late({ settings: { 'security.protocol': 'SSL' } }),
    expected: ['no-group', /TLS|certificate/],
  },
  {
    story: 'the client does not log in',
    library: PYTHON,
    broker: { users: USERS },
    run: late({}),
    expected: ['no-group', /configure SASL/],
  },
  {
    story: 'the password is wrong',
    library: JS,
    broker: { users: USERS },
    run: late(login('bob', 'wrong')),
    expected: ['no-group', /log in/],
  },
  {
    story: 'the user may read the topic, but not join the group',
    library: JS,
    broker: WITH_ACLS,
    async run(scene) {
      await allowBob(scene, 'TOPIC', 'READ');
      await late(login('bob'))(scene);
    },
    expected: ['missing-acl', /User:bob.*Read.*billing/],
  },
  {
    story: 'a single broker wants three replicas of the offsets',
    library: PYTHON,
    broker: { settings: { 'offsets.topic.replication.factor': 3 } },
    run: late({}),
    expected: ['cannot-join', /offsets\.topic\.replication\.factor/],
  },
  {
    story: 'only the producer uses the listener for containers',
    library: PYTHON,
    broker: {
      settings: {
        listeners: 'PLAINTEXT://localhost:0,DOCKER://localhost:0',
        'advertised.listeners': 'PLAINTEXT://localhost:0,DOCKER://kafka.invalid:29092',
        'listener.security.protocol.map':
          'PLAINTEXT:PLAINTEXT,DOCKER:PLAINTEXT,CONTROLLER:PLAINTEXT',
      },
    },
    async run(scene) {
      const [outside, inside] = scene.broker.brokers;
      await scene.join({ settings: { 'bootstrap.servers': outside } });
      await scene.send({ settings: { 'bootstrap.servers': inside } }, 'started');
    },
    expected: ['unreachable-address', /kafka\.invalid:29092/],
  },
  {
    story: 'the listener does not offer the SASL mechanism',
    library: JS,
    broker: { users: USERS },
    run: late({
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
    story: 'the records are too large',
    library: JS,
    run: (scene) => scene.join().then(() => scene.send({ size: 1_100_000 }, 'failed')),
    expected: ['refused-records', /max\.message\.bytes|MESSAGE_TOO_LARGE/],
  },
  {
    story: 'the records for a compacted topic have no key',
    library: PYTHON,
    broker: ordersWith({ 'cleanup.policy': 'compact' }),
    run: (scene) => scene.join().then(() => scene.send({}, 'failed')),
    expected: ['refused-records', /key/],
  },
  {
    story: 'the producer may not write',
    library: JS,
    broker: WITH_ACLS,
    async run(scene) {
      await allowBob(scene, 'TOPIC', 'DESCRIBE');
      await scene.join(login('admin'));
      await scene.send(login('bob'), 'failed');
    },
    expected: ['refused-records', /User:bob.*write/],
  },
  {
    story: 'the producer writes to a mistyped topic, and creates it',
    library: PYTHON,
    run: (scene) => scene.join().then(() => scene.send({ topic: 'Orders' })),
    expected: ['similar-topic', /Orders/],
  },
  {
    story: 'the producer writes to a mistyped topic that does not exist',
    library: JS,
    broker: NO_NEW_TOPICS,
    run: (scene) => scene.join().then(() => scene.send({ topic: 'order' }, 'failed')),
    expected: ['missing-topic', /\border\b/],
  },
  {
    story: 'the producer never commits its transaction',
    library: PYTHON,
    async run(scene) {
      await scene.join();
      await scene.send({ settings: { 'transactional.id': 'checkout' }, transaction: 'open' });
    },
    expected: ['open-transaction', /checkout/],
  },
  {
    story: 'the producer aborts each transaction',
    library: JS,
    async run(scene) {
      await scene.join();
      await scene.send({ settings: { transactionalId: 'checkout' }, transaction: 'abort' });
    },
    expected: ['only-aborted', /aborted/],
  },
  {
    story: 'the consumer cannot decompress snappy',
    library: JS,
    async run(scene) {
      await scene.join();
      const settings = { 'compression.type': 'snappy' };
      await scene.send({ library: PYTHON, settings, size: 1000 });
    },
    expected: ['stuck', /snappy/],
  },
  {
    story: 'the producer gives microseconds as the timestamp',
    library: JS,
    run: (scene) => scene.join().then(() => scene.send({ timestamp: Date.now() * 1000 }, 'failed')),
    expected: ['refused-records', /timestamp/i],
  },

  // Partitions
  {
    story: 'the partition is below min.insync.replicas',
    library: JS,
    broker: {
      brokers: 3,
      topics: [{ topic: 'orders', replicationFactor: 3, settings: { 'min.insync.replicas': 3 } }],
    },
    async run(scene) {
      await (scene.broker as RunningCluster).node(3).stop();
      await scene.join();
      await scene.send({ settings: { acks: 1 } });
    },
    expected: ['under-min-isr', /min\.insync\.replicas/],
  },
  {
    story: 'the only replica of a partition is down',
    library: PYTHON,
    broker: { brokers: 3, topics: [{ topic: 'orders', partitions: 3, replicationFactor: 1 }] },
    async run(scene) {
      await scene.join();
      await (scene.broker as RunningCluster).node(3).stop();
    },
    expected: ['offline-partition', /no leader/],
  },
  {
    story: 'a partition was added after the consumer joined',
    library: JS,
    async run(scene) {
      await scene.join();
      const topicPartitions = [{ topic: 'orders', count: 2 }];
      await scene.admin((admin) => admin.createPartitions({ topicPartitions }));
      await scene.write(3, 'orders', 1);
    },
    expected: ['unassigned', /partition 1 of orders/],
  },
  {
    story: 'retention has deleted the records before the consumer started',
    library: PYTHON,
    broker: {
      ...ordersWith({ 'retention.ms': 60_000 }),
      settings: { 'log.retention.check.interval.ms': 200, 'log.initial.task.delay.ms': 0 },
    },
    async run(scene) {
      // The producer has given seconds for milliseconds.
      await scene.broker.produce('orders', [{ value: 'order', timestamp: 1_700_000_000 }], PATIENT);
      await scene.until(async () => (await scene.broker.messages('orders', PATIENT)).length === 0);
      await scene.join();
    },
    expected: ['deleted-records', /retention/],
  },
  {
    story: 'the topic was deleted while the consumer ran',
    library: PYTHON,
    async run(scene) {
      await scene.join();
      await scene.admin((admin) => admin.deleteTopics({ topics: ['orders'] }));
    },
    expected: ['missing-topic', /orders/],
  },
  {
    story: 'retention has deleted the records after the committed offset',
    library: PYTHON,
    async run(scene) {
      await scene.write(10);
      await setOffset(scene, 2);
      const partitions = [{ partition: 0, offset: '6' }];
      await scene.admin(async (admin) => {
        // Without this, kafkajs does not know the leader.
        await admin.fetchTopicOffsets('orders');
        await admin.deleteTopicRecords({ topic: 'orders', partitions });
      });
      await scene.consume({ start: 'default' });
    },
    expected: ['out-of-range', /offset 2/],
  },
];
