import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../compat-tests/support/free-port';
import { planOf } from '../../../src/broker/plan/node-plan';
import { startNode } from '../../../src/broker/start-node';
import { ZooKeeperBroker } from '../../../src/cli/container/zookeeper/broker';
import type { ZooKeeperConfig } from '../../../src/cli/container/zookeeper/config';
import { exchange, type WaitTimeouts } from '../../../src/cli/container/zookeeper/messages';
import { ZooKeeperSubstitute } from '../../../src/cli/container/zookeeper/substitute';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { nodePlatform } from '../../../src/platform/node';
import type { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { createTopics } from '../../../src/tools/admin/topics';
import { createObserver } from '../../../src/tools/observer/observer';
import { eventually } from '../../support/eventually';

export type Strings = Record<string, string>;
export const SECRET = { OTTLA_ZOOKEEPER_SECRET: 'sixteen or more characters' };
export const ACLS = { 'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer' };
export const ALICE = { user: 'alice', mechanism: 'SCRAM-SHA-256', password: 'secret' } as const;
const NEVER = Number.POSITIVE_INFINITY;
export const LONG_TIMEOUT = {
  missingHostMs: NEVER,
  silentHostMs: NEVER,
  replicatedBrokerMs: NEVER,
  lostControllerMs: NEVER,
};
export const NO_WAIT: WaitTimeouts = {
  missingHostMs: 0,
  silentHostMs: 0,
  replicatedBrokerMs: 0,
  lostControllerMs: NEVER,
};

export let dir: string;
export let running: { stop(): unknown }[];
export let events: string[];
export let ports: number[];
export let connect: string;
/** For the substitutes and brokers that start next. */
export const next = { variables: {} as Strings, securedBy: [] as string[] };

export const platform = () => ({
  ...nodePlatform({ level: 'warn', write: (_, event) => events.push(event) }),
  variables: next.variables,
});

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'ottla-zookeeper-'));
  [running, events, next.variables, next.securedBy] = [[], [], {}, []];
  ports = await freePorts(12);
  connect = `127.0.0.1:${ports[0]}`;
});

afterEach(async () => {
  await Promise.all(running.map((one) => one.stop()));
  rmSync(dir, { recursive: true });
});

export async function stop(...some: { stop(): unknown }[]): Promise<void> {
  for (const one of some) await one.stop();
  running = running.filter((one) => !some.includes(one));
}

export async function substitute(
  index = 0,
  count = 1,
  data = `zk${index}`,
): Promise<ZooKeeperSubstitute> {
  const ensemble = Array.from({ length: count }, (_, at) => ({
    id: at + 1,
    host: '127.0.0.1',
    quorumPort: ports[3 + at] as number,
    electionPort: ports[6 + at] as number,
  }));
  const self = ensemble[index] as ZooKeeperConfig['self'];
  const adminPort = count === 1 ? ports[11] : undefined;
  const role = {
    clientPort: ports[index] as number,
    adminPort,
    self,
    ensemble,
    securedBy: next.securedBy,
  };
  const started = await ZooKeeperSubstitute.start(
    { ...role, dataDir: join(dir, data) },
    platform(),
  );
  running.push(started);
  return started;
}

/** Directories whose names start with `a` belong to one address, all others to a second one. */
export async function broker(
  data: string,
  settings: Strings = {},
  timeouts = LONG_TIMEOUT,
  address = connect,
) {
  const own = platform();
  const listeners = `PLAINTEXT://127.0.0.1:${ports[data.startsWith('a') ? 9 : 10]}`;
  const given = Object.entries({
    listeners,
    'advertised.listeners': listeners,
    'controlled.shutdown.enable': 'false',
    'log.dirs': join(dir, data),
    ...settings,
  });
  const started = await ZooKeeperBroker.start({
    connect: address,
    isZooKeeperSecured: next.securedBy.length > 0,
    userPlan: planOf(new Map(given)),
    platform: own,
    timeouts,
    start: (properties) =>
      startNode({ createObserver, platform: own, properties, localHost: () => '127.0.0.1' }),
  });
  running.push(started);
  return started;
}

export const id = (number: number): Strings => ({ 'broker.id': `${number}` });
export const imageOf = ({ node }: ZooKeeperBroker) => node.quorum.metadata.image;
export const brokersOf = (one: ZooKeeperBroker): string =>
  [...imageOf(one).brokers.keys()].sort().join();
export const fourLetterCommand = (text: string, index = 0) =>
  exchange({ host: '127.0.0.1', port: ports[index] as number }, text, 120_000);

export const send = async (request: object, index = 0) =>
  JSON.parse(await fourLetterCommand(`${JSON.stringify(request)}\n`, index));

export async function asClient<T>(
  one: ZooKeeperBroker,
  use: (client: ClusterClient) => Promise<T>,
) {
  const servers = new Map([['bootstrap.servers', `127.0.0.1:${one.node.listeners.at(-1)?.port}`]]);
  const client = createClusterClient({}, servers, 120_000);
  return client.retry(() => use(client)).finally(() => client.close());
}

/** Resolves when the broker knows the topic. */
export async function createTopic(one: ZooKeeperBroker, topic: string, replicationFactor = 1) {
  await asClient(one, (client) => createTopics(client, [{ topic, replicationFactor }]));
  return eventually(() => imageOf(one).topicByName(topic));
}
