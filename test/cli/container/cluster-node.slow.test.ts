/** Containers with bootstrap servers instead of static voters form exactly one cluster. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../compat-tests/support/free-port';
import { randomUuid } from '../../../src/broker/format/random-uuid';
import type { KafkaNode } from '../../../src/broker/node';
import { startNode } from '../../../src/broker/start-node';
import { prepareClusterNode } from '../../../src/cli/container/cluster-node';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { nodePlatform } from '../../../src/platform/node';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { createObserver } from '../../../src/tools/observer/observer';
import { eventually } from '../../support/eventually';

jest.setTimeout(300_000);

const localHost = () => '127.0.0.1';
let dir: string;
let ports: number[];
let nodes: KafkaNode[];

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'ottla-cluster-node-'));
  [ports, nodes] = [await freePorts(3), []];
});

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(dir, { recursive: true });
});

async function start(id: number, initialControllers?: string, data = `${id}`) {
  const platform = nodePlatform();
  const given = Object.entries({
    'node.id': `${id}`,
    'process.roles': 'broker,controller',
    listeners: `CONTROLLER://127.0.0.1:${ports[id]},PLAINTEXT://127.0.0.1:0`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': ports.map((port) => `127.0.0.1:${port}`).join(),
    'ottla.format.cluster.id': 'cluster',
    'offsets.topic.num.partitions': '1',
    'log.dirs': join(dir, data),
  });
  const properties = await prepareClusterNode(
    new Map(given),
    initialControllers,
    platform,
    localHost,
  );
  const node = await startNode({ createObserver, platform, properties, localHost });
  nodes.push(node);
  return node;
}

test('the first server bootstraps the cluster, and joins it again if it has lost its data', async () => {
  const [, , first] = await Promise.all([start(2), start(1), start(0)]);
  await eventually(() => nodes.every(({ quorum }) => quorum.voters.size === 3));
  await first.stop();
  const again = await start(0, undefined, 'new');
  expect(again.quorum.metadata.image.brokers.size).toBe(3);
});

test('two of three initial controllers start, and internal topics get two replicas', async () => {
  const { random } = nodePlatform();
  const initial = ports.map((port, id) => `${id}@127.0.0.1:${port}:${randomUuid(random)}`).join();
  const [node] = await Promise.all([start(1, initial), start(2, initial)]);
  expect(node.quorum.voters.size).toBe(3);
  await eventually(() => node.quorum.metadata.image.brokers.size === 2);
  const servers = new Map([['bootstrap.servers', `127.0.0.1:${node.listeners.at(-1)?.port}`]]);
  const client = createClusterClient({}, servers, 120_000);
  const topic = await eventually(async () => {
    await client.sendToAny(FindCoordinator, { key: 'group', keyType: 0 });
    return node.quorum.metadata.image.topicByName('__consumer_offsets');
  }).finally(() => client.close());
  expect(topic.partitions.get(0)?.replicas).toHaveLength(2);
});
