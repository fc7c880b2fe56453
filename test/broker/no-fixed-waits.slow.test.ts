import { membersOf, newLocalCluster } from '../../src/broker/local-cluster';
import type { KafkaNode } from '../../src/broker/node';
import { toSettings } from '../../src/broker/plan/node-plan';
import { startNode } from '../../src/broker/start-node';
import { withFastDefaults } from '../../src/settings/differences';
import { createTopics } from '../../src/testing/embed/topics';
import { TestWorld } from '../support/world';

/** Messages take 10 µs here, and disks take no time. A longer step has waited for a timer. */
const NO_TIME_MS = 2;

/** A cluster whose nodes are all brokers and controllers. */
class Nodes {
  readonly world = new TestWorld();
  brokers: readonly KafkaNode[] = [];

  async start(count: number): Promise<void> {
    const { random } = this.world.machine('chance');
    const cluster = newLocalCluster(random, {
      controllers: count,
      host: 'host',
      ports: Array.from({ length: 2 * count }, (_, at) => 9000 + at),
      dataDir: () => '/data',
    });
    const starts = membersOf(cluster).map(async ({ plan, format }) => {
      const platform = this.world.machine('host');
      await format(platform);
      const properties = withFastDefaults(toSettings(plan), 'development');
      return startNode({ platform, properties, localHost: () => 'host' });
    });
    this.brokers = await this.world.outcome(Promise.all(starts));
  }

  async createTopic(partitions: number): Promise<void> {
    await this.world.outcome(createTopics(this.broker(1), [{ topic: 't', partitions }]));
    // Let the followers start first.
    await this.world.advance(5_000);
  }

  broker(id: number): KafkaNode {
    return this.brokers[id - 1] as KafkaNode;
  }

  get activeController(): number {
    return this.brokers.findIndex(({ quorum }) => quorum.controller?.isActive === true) + 1;
  }

  /** The time that `work` takes. */
  async timeOf(work: () => Promise<unknown>): Promise<number> {
    const startMs = this.world.simulation.nowMs;
    await this.world.outcome(work());
    return this.world.simulation.nowMs - startMs;
  }
}

describe('no time passes', () => {
  test('while a single node stops', async () => {
    const nodes = new Nodes();
    await nodes.start(1);
    await nodes.createTopic(3);
    expect(await nodes.timeOf(() => nodes.broker(1).stop())).toBeLessThan(NO_TIME_MS);
  });

  test('while a new cluster starts', async () => {
    const nodes = new Nodes();
    await nodes.start(3);
    expect(nodes.world.simulation.nowMs).toBeLessThan(NO_TIME_MS);
  });

  test.each([
    { name: 'the active controller', isController: true },
    { name: 'another node', isController: false },
  ])('while $name completes its controlled shutdown and closes', async ({ isController }) => {
    const nodes = new Nodes();
    await nodes.start(3);
    await nodes.createTopic(6);
    const controller = nodes.activeController;
    const closed = isController ? controller : (controller % 3) + 1;
    const tookMs = await nodes.timeOf(async () => {
      await nodes.broker(closed).controlledShutdown();
      await nodes.broker(closed).close();
    });
    expect(tookMs).toBeLessThan(NO_TIME_MS);
    const others = nodes.brokers.filter(({ nodeId }) => nodeId !== closed);
    await nodes.world.advance(1);
    expect(others.map(({ nodeId }) => nodeId)).toContain(nodes.activeController);
    for (const { quorum } of others) {
      const { partitions } = quorum.metadata.image.topicByName('t') ?? { partitions: [] };
      const leaders = [...partitions].map(({ leader }) => leader);
      expect(leaders).toHaveLength(6);
      for (const leader of leaders) expect([-1, closed]).not.toContain(leader);
    }
  });

  test('while all nodes of a cluster complete their controlled shutdown and close', async () => {
    const nodes = new Nodes();
    await nodes.start(3);
    await nodes.createTopic(6);
    const { brokers } = nodes;
    const tookMs = await nodes.timeOf(async () => {
      await Promise.all(brokers.map((broker) => broker.controlledShutdown()));
      await Promise.all(brokers.map((broker) => broker.close()));
    });
    expect(tookMs).toBeLessThan(NO_TIME_MS);
  });
});
