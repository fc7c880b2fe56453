/** For each option, a value and a probe that fails unless the value has taken effect. */
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connectBroker, type RemoteBroker, type RunningBroker, startBroker } from '../../../src';
import { freePort, reserve } from '../../support/free-port';
import { runOrThrow } from '../../support/process';
import { unique } from '../../support/suite';
import type { EntryPoint, Options } from './entry-point';
import * as observe from './observe';
import type { Report } from './test-run';

interface Subject extends Report {
  readonly broker: RemoteBroker;
  /** The value that the option has. */
  readonly value: unknown;
  /** The reports of all workers. */
  readonly reports: readonly Report[];
}

export interface OptionCase {
  readonly option: string;
  /** The value, or a function that gets the `EntryPoint` and chooses a value for one run. */
  readonly value: unknown;
  /** Other options without which this one has no effect. */
  readonly needs?: Options;
  /** Runs during the test that precedes the one with the probe. */
  prepare?(broker: RemoteBroker): Promise<void>;
  probe(subject: Subject): Promise<unknown>;
}

/** Only Linux has a second loopback address by default. */
const HOST = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1';
const SEED = 42;

const readText = (...path: string[]): string => readFileSync(join(...path), 'utf8');

let externalRegistry: Promise<RunningBroker> | undefined;
let expectedFaults: Promise<number[]> | undefined;

async function startExternalRegistry(): Promise<string | undefined> {
  externalRegistry ??= startBroker({ registry: true });
  return (await externalRegistry).registryUrl;
}

export async function stopExternalRegistry(): Promise<void> {
  await (await externalRegistry)?.stop();
}

async function drawExpectedFaults(): Promise<number[]> {
  await using broker = await startBroker({ seed: SEED });
  return await observe.drawFaults(broker);
}

/** The nodes of a cluster count up from the port, so the next two must be free too. */
export async function choosePort(): Promise<number> {
  for (;;) {
    const port = await freePort();
    if ((await reserve(port + 1)) && (await reserve(port + 2))) return port;
  }
}

export const RESET: OptionCase = {
  option: 'resetBeforeEach',
  value: ({ keepsDataByDefault = false }: EntryPoint) => keepsDataByDefault,
  async prepare(broker) {
    await broker.createTopics(['earlier']);
    await broker.produce('earlier', [{ value: 'of the first test' }]);
  },
  async probe({ broker, value }) {
    await broker.createTopics([{ topic: 'earlier', ifNotExists: true }]);
    equal((await broker.messages('earlier')).length, value ? 0 : 1);
  },
};

const GENERAL: readonly OptionCase[] = [
  {
    option: 'topics',
    value: ['orders:3', 'invoices:4'],
    async probe({ broker }) {
      equal(await observe.countPartitions(broker, 'orders'), 3);
      equal(await observe.countPartitions(broker, 'invoices'), 4);
    },
  },
  {
    option: 'settings',
    value: { 'num.partitions': 5 },
    probe: async ({ broker }) =>
      equal(await observe.countPartitions(broker, await observe.createTopic(broker)), 5),
  },
  {
    option: 'nodeId',
    value: 7,
    probe: async ({ broker }) => equal((await observe.listNodes(broker))[0]?.nodeId, 7),
  },
  {
    option: 'host',
    value: HOST,
    async probe({ broker }) {
      const brokers = [broker.bootstrapServers.replace(/.*:/, `${HOST}:`)];
      equal((await observe.listNodes(broker, { brokers }))[0]?.host, HOST);
    },
  },
  {
    option: 'file',
    value: 'small-messages.properties',
    async probe({ broker }) {
      const topic = await observe.createTopic(broker);
      await rejects(broker.produce(topic, [{ value: 'x'.repeat(6000) }]), /MESSAGE_TOO_LARGE/);
    },
  },
  {
    option: 'registry',
    value: true,
    probe: ({ broker, env }) => observe.checkRegistry(broker, env.SCHEMA_REGISTRY_URL),
  },
  {
    option: 'console',
    value: true,
    probe: async ({ broker }) => match(await observe.fetchText(`${broker.consoleUrl}`), /<html/),
  },
  {
    option: 'ignoreGroups',
    value: ['audit-*'],
    probe: async ({ broker }) =>
      observe.waitBesideConsumer(broker, unique('audit'), await observe.createTopic(broker)),
  },
  {
    option: 'ignoreTopics',
    value: ['ticks-*'],
    probe: async ({ broker }) =>
      observe.waitBesideConsumer(broker, 'clock', await observe.createTopic(broker, 'ticks')),
  },
  {
    option: 'resetQuietPeriod',
    value: 1500,
    // Its only effect is the duration of a reset, which a busy machine also changes.
    probe: async ({ broker }) =>
      equal(await observe.readSetting(broker, 'ottla.reset.quiet.period.ms'), '1500'),
  },
  {
    option: 'duplicate',
    value: ['payments'],
    async probe({ broker }) {
      await broker.createTopics(['payments']);
      await broker.produce('payments', [{ value: 'once' }]);
      equal((await broker.messages('payments')).length, 2);
    },
  },
  {
    option: 'export',
    value: ['SERVERS', 'SERVER_URL=kafka://{host}:{port}'],
    async probe({ broker, env }) {
      equal(env.SERVERS, broker.bootstrapServers);
      equal(env.SERVER_URL, `kafka://${broker.brokers[0]}`);
    },
  },
  {
    option: 'logFile',
    value: 'broker.log',
    async probe({ broker, dir }) {
      const topic = await observe.createTopic(broker);
      ok(readText(dir, 'broker.log').includes(`"${topic}"`), 'The log lacks a new topic.');
    },
  },
  {
    option: 'logLevel',
    value: 'debug',
    needs: { logFile: 'broker.log' },
    probe: async ({ dir }) => match(readText(dir, 'broker.log'), /"level":"debug"/),
  },
  { option: 'control', value: true, probe: ({ broker }) => broker.groups() },
];

const SECURITY: readonly OptionCase[] = [
  {
    option: 'users',
    value: ['alice=secret'],
    async probe({ broker }) {
      await observe.logIn(broker, 'alice', 'secret');
      await rejects(observe.logIn(broker, 'alice', 'wrong'), /authentication failed/i);
    },
  },
  {
    option: 'usersFile',
    value: 'users.properties',
    probe: ({ broker }) => observe.logIn(broker, 'bob', 'from-file'),
  },
  {
    option: 'acls',
    value: ['alice read,describe topic granted'],
    needs: { users: ['alice=secret'] },
    async probe({ broker }) {
      await broker.createTopics(['granted', 'forbidden']);
      const sasl = { mechanism: 'plain', username: 'alice', password: 'secret' } as const;
      const visibleTopics = await observe.withAdmin(broker, (admin) => admin.listTopics(), {
        sasl,
      });
      deepEqual(visibleTopics, ['granted']);
    },
  },
  {
    option: 'tls',
    value: true,
    probe: ({ broker }) => observe.listNodes(broker, { ssl: { ca: broker.security.ca ?? '' } }),
  },
  {
    option: 'advertisedHost',
    value: '127.0.0.1',
    probe: async ({ broker }) => equal((await observe.listNodes(broker))[0]?.host, '127.0.0.1'),
  },
  {
    option: 'env',
    value: true,
    // The variable of test-run.ts makes the broker replace the timestamp.
    async probe({ broker }) {
      const topic = await observe.createTopic(broker);
      const timestamp = Date.now() - 60_000;
      await broker.produce(topic, [{ value: 'old', timestamp }]);
      const [message] = await broker.messages(topic);
      ok(message && message.timestamp > timestamp, 'The record has kept its timestamp.');
    },
  },
  {
    option: 'registryUrl',
    value: startExternalRegistry,
    probe: ({ broker, value }) => observe.checkRegistry(broker, `${value}`),
  },
  {
    option: 'groups',
    value: ['billing'],
    probe: ({ broker }) =>
      rejects(broker.waitForIdle({ allowNoInput: true, timeout: 100 }), /billing/),
  },
  {
    option: 'waitTimeout',
    value: 250,
    async probe({ broker, env, waitTimeout }) {
      if (waitTimeout !== undefined) equal(waitTimeout, 250);
      const helpers = await connectBroker(env.OTTLA_URL, { token: env.OTTLA_TOKEN });
      const topic = await observe.createTopic(broker);
      await rejects(helpers.waitForMessages(topic, 1), /after 250 ms/);
    },
  },
  {
    option: 'onLog',
    // The adapter replaces this with a function that appends to the file.
    value: 'callback.log',
    needs: { logLevel: 'info' },
    probe: async ({ dir }) => match(readText(dir, 'callback.log'), /"level":"info"/),
  },
];

const CLUSTER: readonly OptionCase[] = [
  {
    option: 'nodes',
    value: 2,
    probe: async ({ broker }) => equal((await observe.listNodes(broker)).length, 2),
  },
  {
    option: 'controllers',
    value: 2,
    needs: { nodes: 2 },
    probe: async ({ broker }) => equal(await observe.countControllers(broker), 2),
  },
  {
    option: 'strict',
    value: true,
    probe: async ({ broker }) => equal(await observe.isStrict(broker), true),
  },
  {
    option: 'seed',
    value: SEED,
    async probe({ broker }) {
      expectedFaults ??= drawExpectedFaults();
      deepEqual(await observe.drawFaults(broker), await expectedFaults);
    },
  },
  RESET,
  {
    option: 'process',
    value: true,
    async probe({ pid }) {
      const { stdout } = await runOrThrow('ps', ['-A', '-o', 'ppid=']);
      ok(stdout.split('\n').map(Number).includes(pid), 'The test has no child process.');
    },
  },
];

/** Only one broker at a time can have these values. */
export const EXCLUSIVE: readonly OptionCase[] = [
  {
    option: 'port',
    value: choosePort,
    probe: async ({ broker, value }) => equal((await observe.listNodes(broker))[0]?.port, value),
  },
  {
    option: 'registryPort',
    value: choosePort,
    probe: ({ broker, value }) => observe.checkRegistry(broker, `http://127.0.0.1:${value}`),
  },
  {
    option: 'httpPort',
    value: choosePort,
    probe: ({ value }) => observe.fetchText(`http://127.0.0.1:${value}/readyz`),
  },
  {
    option: 'dataDir',
    value: 'broker-data',
    async probe({ broker, dir }) {
      const topic = await observe.createTopic(broker);
      await broker.produce(topic, [{ value: 'stored', partition: 0 }]);
      const paths = readdirSync(join(dir, 'broker-data'), { recursive: true, encoding: 'utf8' });
      const hasPartition = paths.some((path) => path.endsWith(`${topic}-0`));
      ok(hasPartition, 'The directory lacks a new partition.');
    },
  },
  {
    option: 'clientFiles',
    value: 'files-for-clients',
    needs: { users: ['alice'] },
    async probe({ broker, dir, env }) {
      const file = env.KAFKA_COMMAND_CONFIG ?? '';
      ok(file.startsWith(join(dir, 'files-for-clients')), `The properties are in ${file}.`);
      ok(readText(file).includes(`${broker.security.users.alice}`), 'The password is wrong.');
    },
  },
];

export const SHARED: OptionCase = {
  option: 'shared',
  value: true,
  probe: async ({ reports }) => equal(observe.countBrokers(reports), 1),
};

/** The options of a batch are compatible, so that one broker can have them all. */
export const BATCHES: readonly (readonly OptionCase[])[] = [
  GENERAL,
  SECURITY,
  CLUSTER,
  EXCLUSIVE,
  [SHARED],
];
