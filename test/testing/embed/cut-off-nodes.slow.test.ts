/** The helpers of a cluster whose nodes are paused or cut off. All time here is simulated. */
import type { StartClusterOptions } from '../../../src';
import type { EmbeddedNode } from '../../../src/testing/embed/embedded-node';
import { start } from '../idle/simulated-broker';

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
