/** Scenarios that resemble broken ones, but for which `explain` must report no problem. */
import type { RunningBroker } from '../../../src';
import { LONG_TIMEOUT } from './fixture';
import {
  allowBob,
  JS,
  login,
  NO_NEW_TOPICS,
  PYTHON,
  type Scenario,
  setOffset,
  TWO_PARTITIONS,
  WITH_ACLS,
  withBacklog,
  withTraffic,
} from './scenario';

export const HEALTHY: readonly Scenario[] = [
  { name: 'healthy: assign()', library: PYTHON, run: withTraffic({ partitions: [0] }) },
  {
    name: 'healthy: assign()',
    library: 'Java',
    isLong: true,
    run: withTraffic({ partitions: [0] }),
  },
  { name: 'healthy: nothing is produced', library: JS, run: (fixture) => fixture.join() },
  {
    name: 'healthy: steady traffic',
    library: '@platformatic/kafka',
    isLong: true,
    run: withTraffic({}, 20),
  },
  { name: 'healthy: steady traffic', library: 'Java', isLong: true, run: withTraffic({}, 20) },
  {
    name: 'healthy: steady traffic with KIP-848',
    library: PYTHON,
    isLong: true,
    run: withTraffic({ settings: { 'group.protocol': 'consumer' } }, 20),
  },
  {
    name: 'healthy: a client that only produces joins without a subscription, as in NestJS',
    library: JS,
    run: (fixture) => fixture.join({ topics: [] }).then(() => fixture.send()),
  },
  ...([JS, PYTHON] as const).map(
    (library): Scenario => ({
      name: 'healthy: a scheduled job reads its backlog, commits and leaves',
      library,
      async run(fixture) {
        await fixture.write(1);
        for (let run = 0; run < 4; run++) {
          await (await fixture.consume({}, 'received')).stop();
          await fixture.write(1);
        }
      },
    }),
  ),
  {
    name: 'healthy: a second member is a standby',
    library: PYTHON,
    run: (fixture) => withTraffic({})(fixture).then(() => fixture.join({}, 2)),
  },
  {
    name: 'healthy: the consumer commits every 30 s, as Kafka Streams does',
    library: PYTHON,
    run: withTraffic({ settings: { 'auto.commit.interval.ms': 30_000 } }),
  },
  {
    name: 'healthy: the consumer pauses its own changelog',
    library: JS,
    broker: { topics: ['orders', { topic: 'state', settings: { 'cleanup.policy': 'compact' } }] },
    async run(fixture) {
      await fixture.broker.produce('state', [{ key: 'total', value: '1' }], LONG_TIMEOUT);
      await withTraffic({ topics: ['state', 'orders'], behavior: 'pauses' })(fixture);
    },
  },
  {
    name: 'healthy: a rolling restart replaces the member three times',
    library: PYTHON,
    isLong: true,
    broker: TWO_PARTITIONS,
    async run(fixture) {
      const options = { settings: { 'heartbeat.interval.ms': 200 } };
      fixture.repeat(200, () => fixture.write(1));
      let running = await fixture.join(options);
      for (let restart = 0; restart < 3; restart++) {
        const next = await fixture.join(options, 2);
        await running.stop();
        running = next;
      }
    },
  },
  {
    name: 'healthy: an admin client has set offsets for a group that has not started',
    library: JS,
    isLong: true,
    run: (fixture) => fixture.write().then(() => setOffset(fixture, 1)),
  },
  {
    name: 'healthy: an admin client has moved the group to the end',
    library: JS,
    isLong: true,
    async run(fixture) {
      await fixture.write();
      await setOffset(fixture, 3);
      await fixture.join();
    },
  },
  ...([JS, PYTHON] as const).map(
    (library): Scenario => ({
      name: 'healthy: a slow handler works through a backlog',
      library,
      run: (fixture) =>
        fixture.write(200).then(() => fixture.consume({ handlerMs: 500 }, 'received')),
    }),
  ),
  {
    name: 'healthy: the consumer commits manually every 100 records',
    library: PYTHON,
    isLong: true,
    run: withTraffic({ commitEvery: 100, settings: { 'enable.auto.commit': false } }, 5),
  },
  {
    name: 'healthy: the producer commits transactions',
    library: PYTHON,
    async run(fixture) {
      await fixture.join();
      const settings = { transactionalId: 'checkout' };
      fixture.repeat(1000, () => fixture.send({ library: JS, settings, transaction: 'commit' }));
    },
  },
  {
    name: 'healthy: an admin client has the same client id',
    library: JS,
    async run(fixture) {
      await fixture.run('topic-lister', {}, 'done');
      await withTraffic({})(fixture);
      await fixture.write(1, 'payments');
    },
  },
  {
    name: 'healthy: other clients with the same client id are broken',
    library: JS,
    broker: { ...NO_NEW_TOPICS, topics: ['orders', 'images'] },
    async run(fixture) {
      await withTraffic({})(fixture);
      await fixture.consume({ group: 'shipping', topics: ['parcels'] }, 'failed');
      await fixture.send({ topic: 'images', size: 1_100_000 }, 'failed');
      await fixture.consume({ group: 'secure', settings: { ssl: true } });
    },
  },
  {
    name: 'healthy: a missing ACL was added a moment ago',
    library: JS,
    broker: WITH_ACLS,
    async run(fixture) {
      await allowBob(fixture, 'TOPIC', 'READ');
      await fixture.consume(login('bob'), 'failed');
      await allowBob(fixture, 'GROUP', 'READ');
      await withTraffic(login('bob'))(fixture);
    },
    transientCauses: ['missing-acl'],
  },
  {
    name: 'healthy: the producer has just switched to smaller records',
    library: JS,
    async run(fixture) {
      await fixture.join();
      await fixture.send({ size: 1_100_000 }, 'failed');
      await fixture.send();
    },
    transientCauses: ['rejected-records'],
  },
  {
    name: 'healthy: three members start one after another',
    library: PYTHON,
    isLong: true,
    broker: { topics: ['orders:3'] },
    async run(fixture) {
      await withTraffic({})(fixture);
      for (const members of [2, 3]) await fixture.join({}, members);
    },
  },
  {
    name: 'healthy: a static member has restarted',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      const settings = { 'group.instance.id': 'pod-0' };
      fixture.repeat(1000, () => fixture.write(1));
      await (await fixture.consume({ settings, hostKey: 'static' }, 'received')).host.kill();
      await fixture.consume({ settings }, 'received');
    },
    transientCauses: ['member-gone'],
  },
  {
    name: 'healthy: the consumer commits the offset of its last record, not the next one',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await fixture.write();
      const settings = { 'enable.auto.commit': false };
      await fixture.consume({ commitsOneLess: true, settings }, 'received');
    },
  },
  {
    name: 'healthy: a burst arrives, and the consumer catches up',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await withTraffic({ handlerMs: 50 })(fixture);
      await fixture.write(300);
    },
  },
  {
    name: 'healthy: the broker has restarted',
    library: PYTHON,
    isLong: true,
    async run(fixture) {
      await withBacklog({})(fixture);
      await fixture.broker.waitForIdle('billing', LONG_TIMEOUT);
      await (fixture.broker as RunningBroker).restart();
      fixture.repeat(1000, () => fixture.write(1));
    },
  },
  {
    name: 'healthy: the test has called reset()',
    library: JS,
    async run(fixture) {
      await withBacklog({})(fixture);
      await fixture.broker.waitForIdle('billing', LONG_TIMEOUT);
      await fixture.broker.reset();
    },
  },
  {
    name: 'healthy: the leader and the coordinator have moved',
    library: PYTHON,
    isLong: true,
    broker: { nodes: 3, topics: [{ topic: 'orders', replicationFactor: 3 }] },
    async run(fixture) {
      await fixture.write();
      await fixture.consume({}, 'received');
      await fixture.broker.moveLeader('orders', 0, LONG_TIMEOUT);
      await fixture.broker.moveCoordinator({ group: 'billing', ...LONG_TIMEOUT });
      fixture.repeat(1000, () => fixture.write(1));
    },
  },
];
