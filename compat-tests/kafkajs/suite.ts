/** The tests that kafkajs's own project has, unchanged. */
import { existsSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { writeResults } from '../support/docs';
import { temporaryFolder } from '../support/ottla';
import { isInstalled, run } from '../support/process';
import { NODE_IDS, startSecureCluster } from '../support/secure-cluster';
import type { ClientTestsSuite, SuiteOptions } from '../support/suite';
import { kafkajsCheckout } from './checkout';
import {
  type Comparison,
  compare,
  countsOf,
  readReport,
  reportOf,
  type TestResult,
} from './results';

/** What `yarn test:group:oauthbearer` runs there. */
const OAUTHBEARER_FILES = [
  'src/producer/index.spec.js',
  'src/broker/__tests__/connect.spec.js',
  'src/consumer/__tests__/connection.spec.js',
  'src/broker/__tests__/disconnect.spec.js',
  'src/admin/__tests__/connection.spec.js',
  'src/broker/__tests__/reauthenticate.spec.js',
];
const FIRST_PORT = 9092;
const LISTENERS = ['PLAINTEXT', 'SSL', 'SASL_SSL'];
const SCRAM_USERS = [
  'SCRAM-SHA-256=[name=testscram,iterations=8192,password=testtestscram=256]',
  'SCRAM-SHA-512=[name=testscram,password=testtestscram=512]',
];
const VERSION = '2.2.4';
const TIMEOUT_MS = 1_800_000;
const ATTEMPTS_OF_SLOW_TESTS = 5;

export const suite: ClientTestsSuite = {
  name: 'kafkajs',
  missing: async ({ checkout }) => {
    if (!(await isInstalled('openssl'))) return 'openssl is not installed';
    const ports = await portsInUse();
    if (ports.length > 0) return `other programs use the ports ${ports.join(', ')}`;
    try {
      await kafkajsCheckout(checkout);
      return undefined;
    } catch (error) {
      const reason = error instanceof Error ? error.message.trim().split('\n').at(-1) : error;
      return `kafkajs could not be fetched (${reason}). Use --checkout if you have a clone`;
    }
  },
  runTests: async (options) => {
    const folder = temporaryFolder();
    const checkout = await kafkajsCheckout(options.checkout);
    const cluster = await startSecureCluster(folder.path, {
      settingsFile: join(__dirname, 'cluster.properties'),
      ports: (id) => Object.fromEntries(LISTENERS.map((name, index) => [name, portOf(id, index)])),
      scramUsers: SCRAM_USERS,
    });
    const all: Comparison[][] = [];
    try {
      for (let round = 0; round < options.rounds; round++) {
        const compared = await runRound(checkout, folder.path, options);
        process.stdout.write(`${reportOf(compared)}\n`);
        all.push(compared);
      }
    } finally {
      await cluster.stop();
    }
    const counts = countsOf(all.flat());
    if (counts.failed === 0) folder.end();
    else process.stdout.write(`The data and logs of the nodes are in ${folder.path}.\n`);
    if (options.writesDocs) {
      writeResults(
        options.usesOauth ? 'kafkajs with OAUTHBEARER' : 'kafkajs',
        VERSION,
        countsOf(all.at(-1) ?? []),
      );
    }
    return counts;
  },
};

/** The ports that kafkajs expects: 9092 to 9094 are those of node 0, and so on. */
const portOf = (nodeId: number, listener: number): number =>
  FIRST_PORT + nodeId * LISTENERS.length + listener;

async function portsInUse(): Promise<number[]> {
  const ports = NODE_IDS.flatMap((id) => LISTENERS.map((_, index) => portOf(id, index)));
  const isFree = await Promise.all(ports.map(canListen));
  return ports.filter((_, index) => !isFree[index]);
}

function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', () => resolve(false));
    probe.listen(port, 'localhost', () => probe.close(() => resolve(true)));
  });
}

/** Runs the tests once. Those that need a slow broker may run again. */
async function runRound(
  checkout: string,
  folder: string,
  { only, usesOauth }: SuiteOptions,
): Promise<Comparison[]> {
  const jest = (...args: string[]) => runJest(checkout, folder, usesOauth, args);
  const files = only === undefined ? (usesOauth ? OAUTHBEARER_FILES : []) : [only];
  const isComplete = only === undefined;
  const compared = compare(await jest(...files), usesOauth ? 'oauthbearer' : 'normal', isComplete);
  for (const [index, test] of compared.entries()) {
    if (test.expected !== 'slow' || test.status === 'passed') continue;
    compared[index] = await repeat(test, jest);
  }
  return compared;
}

/** Runs a test until it passes, but not more often than allowed. */
async function repeat(
  test: Comparison,
  jest: (...args: string[]) => Promise<TestResult[]>,
): Promise<Comparison> {
  const name = test.name.replace(/[^\w ]/g, '\\$&');
  for (let attempt = 1; attempt < ATTEMPTS_OF_SLOW_TESTS; attempt++) {
    const results = await jest(test.file, '--testNamePattern', `^${name}$`);
    const passed = results.find((one) => one.name === test.name && one.status === 'passed');
    if (passed !== undefined) return { ...test, ...passed };
  }
  return test;
}

/** Runs Jest as the scripts of kafkajs do. */
async function runJest(
  checkout: string,
  folder: string,
  usesOauth: boolean,
  args: readonly string[],
): Promise<TestResult[]> {
  const report = join(folder, 'report.json');
  rmSync(report, { force: true });
  const options = ['--ci', '--no-watchman', '--forceExit', '--maxWorkers=2'];
  const { stderr } = await run(
    process.execPath,
    ['node_modules/jest/bin/jest.js', ...options, '--json', '--outputFile', report, ...args],
    {
      cwd: checkout,
      timeoutMs: TIMEOUT_MS,
      env: {
        KAFKA_VERSION: '2.4',
        KAFKAJS_DEBUG_PROTOCOL_BUFFERS: '1',
        JEST_JUNIT_OUTPUT_DIR: folder,
        PATH: `${join(__dirname, 'bin')}${delimiter}${process.env.PATH}`,
        ...(usesOauth ? { OAUTHBEARER_ENABLED: '1' } : {}),
      },
    },
  );
  if (!existsSync(report)) throw new Error(`Jest did not run:\n${stderr}`);
  return readReport(report, checkout);
}
