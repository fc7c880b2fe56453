/** Reads have no side effects. These tests call every endpoint that is not an action. */
import { startCluster } from '../../../src';
import type { KafkaNode } from '../../../src/broker/node';
import { nodePlatform } from '../../../src/platform/node';
import type { EmbeddedNode } from '../../../src/testing/embed/embedded-node';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { ENDPOINTS } from '../../../src/tools/console/endpoints';
import { LagHistory } from '../../../src/tools/console/groups/lag-history';
import { buildConsoleLink } from '../../../src/tools/console/link';
import { createConsoleMounts } from '../../../src/tools/console/mount';
import { startHttpServer } from '../../../src/tools/http/server';
import { createNodeTransport } from '../../../src/tools/node-transport';
import { openTransaction, send } from './cluster-support';

/** All arguments that a read requires. `name` is that of every topic, group and client. */
const queryFor = (name: string) =>
  new URLSearchParams({
    ...{ topic: name, group: name, clientId: name, subject: name },
    ...{ node: '2', partition: '0', offset: '0', to: 'earliest', resource: 'subjects' },
  });

/** Returns the paths that have rejected their arguments or failed. */
async function lookAtEverything(link: string | undefined, name: string): Promise<string[]> {
  const refused = [];
  for (const { kind, path } of ENDPOINTS.filter(({ kind }) => kind !== 'action')) {
    const response = await send(link, `${path}?${queryFor(name)}`);
    if ([400, 401, 500].includes(response.status)) refused.push(`${path} ${await response.text()}`);
    else await (kind === 'stream' ? response.body?.cancel() : response.text());
  }
  return refused;
}

/** The console of a node in a process of its own reaches the other nodes over the network. */
async function consoleOf(node: KafkaNode) {
  const platform = nodePlatform();
  const createClient = () => new ClusterClient(platform, createNodeTransport(node), 5_000);
  const context = {
    ...{
      client: createClient(),
      createClient,
      platform,
      now: Date.now,
      getBootstrapServers: () => '',
    },
    ...{ isInBroker: true, isReadOnly: false, controls: undefined },
    getRegistry: () => undefined,
    lagHistory: new LagHistory(platform, Date.now),
  };
  const mounts = createConsoleMounts(context, { token: 'a-token' });
  const server = await startHttpServer({ host: '127.0.0.1', port: 0, log: platform.log, mounts });
  return {
    link: buildConsoleLink(`http://127.0.0.1:${server.port}`, 'a-token'),
    [Symbol.asyncDispose]: () => server.close().then(() => context.client.close()),
  };
}

test.each([
  ['that nobody has used', false],
  ['with records and a transaction', true],
])('viewing a cluster %s leaves no trace', async (_name, isUsed) => {
  await using cluster = await startCluster({ console: true, control: true, topics: ['orders:3'] });
  const nodes = cluster.nodes.map((node) => (node as EmbeddedNode).broker as KafkaNode);
  await using own = await consoleOf(nodes[0] as KafkaNode);
  if (isUsed) {
    await cluster.produce('orders', [{ value: 'a' }, { value: 'b' }, { value: 'c' }]);
    await openTransaction(cluster.brokers, 'billing');
  }
  const fault = await cluster.inject({ latency: 1 });
  const state = async () => ({
    topics: nodes.map(({ services }) => [...services.image().topics()].map(({ name }) => name)),
    groups: await cluster.groups(),
    journal: await cluster.requests(),
    hits: await fault.hits(),
    bytesOut: nodes.map(({ services }) => services.counters.allTopics().bytesOut),
  });
  const before = await state();
  for (const link of [cluster.consoleUrl, own.link]) {
    expect(await lookAtEverything(link, 'orders')).toEqual([]);
    expect(await lookAtEverything(link, 'missing')).toEqual([]);
  }
  expect(await state()).toEqual(before);

  // The same checks do notice a client.
  await openTransaction(cluster.brokers, 'another');
  expect(await fault.hits()).toBeGreaterThan(0);
});
