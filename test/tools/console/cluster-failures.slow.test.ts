import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { createTopics } from '../../../src/tools/admin/topics';
import { type ClusterOverview, overview } from '../../../src/tools/console/cluster/overview';
import type { ConsoleContext } from '../../../src/tools/console/context';
import type { HttpRequest } from '../../../src/tools/http/types';
import { createNodeTransport } from '../../../src/tools/node-transport';
import { BrokerCluster, type Roles } from '../../support/broker-cluster';

const random = { bytes: (length: number) => Buffer.alloc(length), below: () => 0 };

/** Nodes 1 to 3 are controllers, 4 and 5 are brokers. The console is that of node 4. */
async function start() {
  const roles: Roles[] = ['controller', 'controller', 'controller', 'broker', 'broker'];
  const cluster = await BrokerCluster.start({ roles });
  const node = cluster.broker(4);
  const platform = { clock: node.services.clock, random };
  const createClient = () => new ClusterClient(platform, createNodeTransport(node), 5_000);
  const context = { client: createClient(), createClient, platform } as unknown as ConsoleContext;
  const topics = [
    { topic: 'a-safe', replicas: [[4]] },
    { topic: 'b-copied', replicas: [[5, 4]] },
    { topic: 'c-alone', replicas: [[5]] },
  ];
  await cluster.outcome(createTopics(context.client, topics));
  const request = { query: new URLSearchParams() } as HttpRequest;
  // The limit is in simulated time: no failure may hold up the overview.
  const look = () => cluster.outcome(Promise.resolve(overview.handle(context, request)), 3_000);
  return { cluster, look };
}

const statesOf = ({ nodes }: ClusterOverview) => nodes.map(({ state }) => state);
const conditionsOf = ({ partitions }: ClusterOverview) =>
  partitions?.listed.map(({ topic, condition }) => `${topic} ${condition}`);

test('a broker that freezes is unreachable, then fenced, and runs again when it returns', async () => {
  const { cluster, look } = await start();
  expect((await look()).nodes).toMatchObject([
    ...[1, 2, 3].map((id) => ({ id, isBroker: false, isVoter: true, replicas: null })),
    { id: 4, isBroker: true, isVoter: false, replicas: { leading: 1, following: 1 } },
    { id: 5, replicas: { leading: 2, irreplaceable: 1 }, followers: [4] },
  ]);
  cluster.pause(5);
  const frozen = await look();
  expect(statesOf(frozen)).toEqual(['running', 'running', 'running', 'running', 'unreachable']);
  expect(frozen.partitions?.counts['leader-unreachable']).toBe(2);

  await cluster.advance(15_000);
  const fenced = await look();
  expect(fenced.nodes[4]).toMatchObject({ state: 'fenced', address: 'host-5:9092' });
  expect(conditionsOf(fenced)).toEqual([
    'c-alone offline',
    'b-copied under-replicated',
    'a-safe healthy',
  ]);

  cluster.resume(5);
  await cluster.advance(15_000);
  expect((await look()).partitions?.counts.healthy).toBe(3);
});

test('it shows the next active controller, and keeps working without a quorum', async () => {
  const { cluster, look } = await start();
  const first = cluster.activeController.nodeId;
  expect((await look()).quorum).toMatchObject({ state: 'active', leaderId: first });
  cluster.kill(first);
  expect((await look()).partitions?.counts.healthy).toBe(3);
  await cluster.advance(10_000);
  const second = cluster.activeController.nodeId;
  const elected = await look();
  expect(elected.quorum).toMatchObject({ state: 'active', leaderId: second });
  expect(elected.nodes[first - 1]?.state).toBe('unreachable');

  cluster.kill(second);
  await cluster.advance(10_000);
  const headless = await look();
  expect(headless.quorum).toEqual({ state: 'unresponsive' });
  expect(statesOf(headless)).toEqual(['unknown', 'unknown', 'unknown', 'running', 'running']);
});
