/** The helpers of a cluster whose nodes are paused or cut off. All time here is simulated. */
import type { StartClusterOptions } from '../../../src';
import type { EmbeddedCluster } from '../../../src/testing/embed/embedded-cluster';
import type { EmbeddedNode } from '../../../src/testing/embed/embedded-node';
import { start } from '../idle/simulated-broker';

/** After this time, the others have elected a controller and fenced the nodes that are gone. */
const FAILOVER_MS = 14_000;

const believesItIsActive = ({ broker }: EmbeddedNode) => broker?.quorum.controller?.isActive;

async function startNodes(options: StartClusterOptions = {}) {
  const broker = await start({ nodes: 3, controllers: 3, topics: ['t:3'], ...options });
  const { cluster, clock } = broker;
  const waitForSuccessor = async (former: EmbeddedNode): Promise<EmbeddedNode> => {
    for (;;) {
      const successor = cluster.nodes.find((node) => node !== former && believesItIsActive(node));
      if (successor !== undefined) return successor;
      await clock.sleep(10);
    }
  };
  /** Hands the role on, so that no test depends on who wins the first election. */
  const elect = async (nodeId: number): Promise<EmbeddedNode> => {
    const node = cluster.node(nodeId);
    while (!believesItIsActive(node)) {
      const others = cluster.nodes.filter((other) => other !== node);
      await others.find(believesItIsActive)?.restart();
      await clock.sleep(500);
    }
    return node;
  };
  return { ...broker, waitForSuccessor, elect };
}

describe('activeController', () => {
  test('is a paused controller until it is replaced, and not again when it resumes', async () => {
    const { cluster, elect, waitForSuccessor } = await startNodes();
    const former = await elect(1);
    former.pause();
    expect(cluster.activeController?.nodeId).toBe(1);
    const { nodeId } = await waitForSuccessor(former);
    expect(cluster.activeController?.nodeId).toBe(nodeId);
    former.resume();
    expect(cluster.activeController?.nodeId).toBe(nodeId);
  });

  test('is the new controller while one that is cut off still believes that it is active', async () => {
    const { cluster, elect, waitForSuccessor } = await startNodes();
    const former = await elect(1);
    former.partition();
    const { nodeId } = await waitForSuccessor(former);
    expect(believesItIsActive(former)).toBe(true);
    expect(cluster.activeController?.nodeId).toBe(nodeId);
  });

  test('is undefined if the successor of a paused controller is killed', async () => {
    const { cluster, elect, waitForSuccessor } = await startNodes();
    const former = await elect(1);
    former.pause();
    (await waitForSuccessor(former)).kill();
    expect(cluster.activeController?.nodeId).toBeUndefined();
  });

  test('is the only node even while that is paused', async () => {
    const { cluster } = await start();
    cluster.node(1).pause();
    expect(cluster.activeController?.nodeId).toBe(1);
  });
});

interface Fault {
  readonly name: string;
  readonly size?: StartClusterOptions;
  /** The active controller before the fault. */
  readonly leader: number;
  readonly cause: (cluster: EmbeddedCluster) => void;
}

const FAULTS: readonly Fault[] = [
  { name: 'the controller is cut off', leader: 1, cause: (cluster) => cluster.node(1).partition() },
  { name: 'another node is cut off', leader: 2, cause: (cluster) => cluster.node(1).partition() },
  {
    name: 'a node loses only the controller',
    leader: 2,
    cause: (cluster) => cluster.node(1).partition(2),
  },
  {
    name: 'two of five controllers reach only each other',
    size: { nodes: 5, controllers: 5 },
    leader: 1,
    cause: (cluster) => {
      for (const nodeId of [1, 2]) cluster.node(nodeId).partition(3, 4, 5);
    },
  },
  {
    name: 'most nodes are on the side with the fewest controllers',
    // A partition could have all its replicas on that side.
    size: { nodes: 5, controllers: 3, topics: [] },
    leader: 1,
    cause: (cluster) => {
      for (const nodeId of [2, 3]) cluster.node(nodeId).partition(1, 4, 5);
    },
  },
  {
    name: 'a node reaches a majority, but not the controller',
    size: { nodes: 5, controllers: 5 },
    leader: 2,
    cause: (cluster) => {
      cluster.node(1).partition(2);
      cluster.node(3).partition(4, 5);
    },
  },
  {
    name: 'the controller reaches only a paused node',
    size: { nodes: 5, controllers: 5 },
    leader: 1,
    cause: (cluster) => {
      cluster.node(1).partition(3, 4, 5);
      cluster.node(2).pause();
    },
  },
];

describe.each([0, FAILOVER_MS])('%i ms after a fault', (delayMs) => {
  async function startWithFault({ size, leader, cause }: Fault) {
    const broker = await startNodes(size);
    await broker.elect(leader);
    cause(broker.cluster);
    await broker.clock.sleep(delayMs);
    return broker;
  }

  test.each(FAULTS)('createTopics() works if $name', async (fault) => {
    const { cluster } = await startWithFault(fault);
    await cluster.createTopics(['orders']);
    const image = cluster.activeController?.broker?.quorum.metadata.image;
    expect(image?.topicByName('orders')).toBeDefined();
  });

  test.each(FAULTS)('advanceTime() works if $name', async (fault) => {
    const { cluster, advanceTime } = await startWithFault(fault);
    await advanceTime('1h');
    expect(cluster.time.aheadMs).toBe(3_600_000);
  });
});

describe('advanceTime() after partition()', () => {
  // After 4 s, there is a new controller, but the partitions have no new leaders yet.
  test.each([4000, FAILOVER_MS])(
    '%i ms later, deletes expired records for good',
    async (delayMs) => {
      const { cluster, clock, write, advanceTime, elect } = await startNodes();
      await elect(1);
      for (const partition of [0, 1, 2]) await write('t', partition);
      const listStartOffsets = (nodeId: number) =>
        [0, 1, 2].map(
          (index) => cluster.node(nodeId).broker?.replicas.get('t', index)?.log?.startOffset,
        );
      cluster.node(1).partition(2, 3);
      await clock.sleep(delayMs);
      await advanceTime('8d');
      expect(listStartOffsets(2)).toEqual([1, 1, 1]);

      cluster.heal();
      await clock.sleep(FAILOVER_MS);
      expect(listStartOffsets(1)).toEqual([1, 1, 1]);
    },
  );

  test('works at first even if no other node can take over, and later names the partition', async () => {
    const topics = [{ topic: 't', partitions: 3, replicationFactor: 1 }];
    const { cluster, clock, advanceTime, snapshot } = await startNodes({ topics });
    cluster.node(1).partition();
    await advanceTime('1h');
    await snapshot();

    await clock.sleep(FAILOVER_MS);
    await expect(advanceTime('1h')).rejects.toThrow(
      /a network partition has cut off node 1, the leader of t-\d/,
    );
  });
});
