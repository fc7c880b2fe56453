/** `restart()` waits until the node is in its ISRs, unless the test itself may prevent that. */
import { connectBroker, type RunningCluster, startCluster } from '../../../src';
import { Metadata } from '../../../src/protocol/apis';
import { ReplicaFetcherManager } from '../../../src/replication/fetching/replica-fetcher-manager';
import { eventually } from '../../support/eventually';
import { sampleVariants } from '../../support/variants';
import { channelTo, LONG_TIMEOUT, withValues } from '../helpers/support';

let cluster: RunningCluster;

async function start(waitTimeout: number): Promise<void> {
  const settings = { 'min.insync.replicas': 2 };
  const topics = [{ topic: 'orders', partitions: 3, replicationFactor: 3, settings }];
  cluster = await startCluster({ topics, waitTimeout, control: true });
}

afterEach(async () => {
  jest.restoreAllMocks();
  await cluster.stop();
});

/** A follower that starts after this call never fetches, so it cannot rejoin an ISR. */
function stallNewFollowers(): void {
  jest.spyOn(ReplicaFetcherManager.prototype, 'start').mockReturnValue(undefined);
}

async function readIsrSizes(nodeId: number): Promise<number[] | undefined> {
  const channel = await channelTo(cluster.node(nodeId));
  const { topics } = await channel.request(Metadata, 4, { topics: [{ name: 'orders' }] });
  return topics[0]?.partitions.map(({ isrNodes }) => isrNodes.length);
}

test.each(sampleVariants(['running', 'killed'], 1))(
  'a %s node is in all its ISRs after restart()',
  async (state) => {
    await start(LONG_TIMEOUT.timeout);
    for (const node of cluster.nodes) {
      await cluster.produce('orders', withValues('a', 'b', 'c'));
      if (state === 'killed') node.kill();
      await node.restart();
      expect(await readIsrSizes(node.nodeId)).toEqual([3, 3, 3]);
    }
  },
);

test('restart() names the partitions after the timeout, also over the control port', async () => {
  await start(50);
  await cluster.node(3).stop();
  stallNewFollowers();
  const problem =
    /restart\(\) timed out after 50 ms: node 3 is not in the ISR of orders-0, orders-1/;
  await expect(cluster.node(3).restart()).rejects.toThrow(problem);
  expect(cluster.node(3).state).toBe('running');
  const remote = await connectBroker(cluster.controlUrl, { token: cluster.controlToken });
  await expect(remote.restart(3)).rejects.toThrow(problem);
});

test.each<{ cause: string; disturb: () => unknown }>([
  { cause: 'another node is killed', disturb: () => cluster.node(1).kill() },
  { cause: 'another node is paused', disturb: () => cluster.node(1).pause() },
  { cause: 'nodes are disconnected', disturb: () => cluster.node(1).partition(2) },
  { cause: 'a fault is active', disturb: () => cluster.inject({ latency: 1, optional: true }) },
  { cause: 'the cluster stops', disturb: () => cluster.stop() },
])('restart() stops waiting for the ISRs when $cause', async ({ disturb }) => {
  await start(LONG_TIMEOUT.timeout);
  const node = cluster.node(3);
  await node.stop();
  stallNewFollowers();
  const restarting = node.restart();
  await eventually(() => node.state === 'running' || undefined);
  await disturb();
  await expect(restarting).resolves.toBeUndefined();
});
