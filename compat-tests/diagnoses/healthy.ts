/** Set-ups that resemble broken ones, and must get no problem. */
import type { RunningBroker } from '../../src';
import { PATIENT } from './fixture';
import {
  allowBob,
  busy,
  JS,
  late,
  login,
  NO_NEW_TOPICS,
  PYTHON,
  type SetUp,
  setOffset,
  WITH_ACLS,
} from './scenario';

export const HEALTHY: readonly SetUp[] = [
  { story: 'healthy: assign()', library: PYTHON, run: busy({ partitions: [0] }) },
  { story: 'healthy: assign()', library: 'Java', run: busy({ partitions: [0] }) },
  { story: 'healthy: nothing is produced', library: JS, run: (scene) => scene.join() },
  { story: 'healthy: a steady flow', library: '@platformatic/kafka', run: busy({}, 20) },
  { story: 'healthy: a steady flow', library: 'Java', run: busy({}, 20) },
  {
    story: 'healthy: a steady flow with KIP-848',
    library: PYTHON,
    run: busy({ settings: { 'group.protocol': 'consumer' } }, 20),
  },
  {
    story: 'healthy: an admin client has set offsets for a group that has not started',
    library: JS,
    run: (scene) => scene.write().then(() => setOffset(scene, 1)),
  },
  {
    story: 'healthy: an admin client has moved the group to the end',
    library: JS,
    async run(scene) {
      await scene.write();
      await setOffset(scene, 3);
      await scene.join();
    },
  },
  ...([JS, PYTHON] as const).map(
    (library): SetUp => ({
      story: 'healthy: a slow handler works through a backlog',
      library,
      run: late({ handlerMs: 500 }, 200),
    }),
  ),
  {
    story: 'healthy: the consumer commits by hand after each 100 records',
    library: PYTHON,
    run: busy({ commitEvery: 100, settings: { 'enable.auto.commit': false } }, 5),
  },
  {
    story: 'healthy: the producer commits transactions',
    library: PYTHON,
    async run(scene) {
      await scene.join();
      const settings = { transactionalId: 'checkout' };
      scene.repeat(1000, () => scene.send({ library: JS, settings, transaction: 'commit' }));
    },
  },
  {
    story: 'healthy: an admin client has the same client id',
    library: JS,
    async run(scene) {
      await scene.command('listTopics', {}, 'ended');
      await busy({})(scene);
      await scene.write(1, 'payments');
    },
  },
  {
    story: 'healthy: other clients with the same client id are broken',
    library: JS,
    broker: { ...NO_NEW_TOPICS, topics: ['orders', 'images'] },
    async run(scene) {
      await busy({})(scene);
      await scene.consume({ group: 'shipping', topics: ['parcels'] }, 'failed');
      await scene.send({ topic: 'images', size: 1_100_000 }, 'failed');
      await scene.consume({ group: 'secure', settings: { ssl: true } });
    },
  },
  {
    story: 'healthy: a missing ACL was added a moment ago',
    library: JS,
    broker: WITH_ACLS,
    async run(scene) {
      await allowBob(scene, 'TOPIC', 'READ');
      await scene.consume(login('bob'), 'failed');
      await allowBob(scene, 'GROUP', 'READ');
      await busy(login('bob'))(scene);
    },
    meanwhile: ['missing-acl'],
  },
  {
    story: 'healthy: the producer sends smaller records since a moment ago',
    library: JS,
    async run(scene) {
      await scene.join();
      await scene.send({ size: 1_100_000 }, 'failed');
      await scene.send();
    },
    meanwhile: ['refused-records'],
  },
  {
    story: 'healthy: three members start one after another',
    library: PYTHON,
    broker: { topics: ['orders:3'] },
    async run(scene) {
      await busy({})(scene);
      for (const members of [2, 3]) await scene.join({}, members);
    },
  },
  {
    story: 'healthy: a static member has restarted',
    library: PYTHON,
    async run(scene) {
      const settings = { 'group.instance.id': 'pod-0' };
      scene.repeat(1000, () => scene.write(1));
      await (await scene.consume({ settings, process: 'static' }, 'received')).stop('SIGKILL');
      await scene.consume({ settings }, 'received');
    },
    meanwhile: ['member-gone'],
  },
  {
    story: 'healthy: the consumer commits the offset of its last record, not the next one',
    library: PYTHON,
    run: late({ quirk: 'commits one less', settings: { 'enable.auto.commit': false } }),
  },
  {
    story: 'healthy: a burst arrives, and the consumer catches up',
    library: PYTHON,
    async run(scene) {
      await busy({ handlerMs: 50 })(scene);
      await scene.write(300);
    },
  },
  {
    story: 'healthy: a topic with a similar name belongs to another group',
    library: JS,
    async run(scene) {
      await scene.join();
      await scene.write(3, 'order');
      await scene.consume({ group: 'archive', topics: ['order'] }, 'received');
    },
    meanwhile: ['similar-topic'],
  },
  {
    story: 'healthy: the broker has restarted',
    library: PYTHON,
    async run(scene) {
      await late({})(scene);
      await scene.broker.waitForLag('billing', PATIENT);
      await (scene.broker as RunningBroker).restart();
      scene.repeat(1000, () => scene.write(1));
    },
  },
  {
    story: 'healthy: the test has called reset()',
    library: JS,
    async run(scene) {
      await late({})(scene);
      await scene.broker.waitForLag('billing', PATIENT);
      await scene.broker.reset();
    },
  },
  {
    story: 'healthy: the leader and the coordinator have moved',
    library: PYTHON,
    broker: { brokers: 3, topics: [{ topic: 'orders', replicationFactor: 3 }] },
    async run(scene) {
      await scene.write();
      await scene.consume({}, 'received');
      await scene.broker.moveLeader('orders', 0, PATIENT);
      await scene.broker.moveCoordinator({ group: 'billing', ...PATIENT });
      scene.repeat(1000, () => scene.write(1));
    },
  },
];
