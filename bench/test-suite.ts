/**
 * Measures what a user waits for: the start of a broker, and then the tests in ten-tests.js.
 * README.md defines the figures.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { missingKafka, waitForPort } from '../compat-tests/support/apache-kafka';
import { cacheDir } from '../compat-tests/support/cache';
import { freePort } from '../compat-tests/support/free-port';
import { buildGoProgram } from '../compat-tests/support/go';
import { temporaryDir } from '../compat-tests/support/ottla';
import { runOrThrow, Server } from '../compat-tests/support/process';
import { installCopy } from './installed-copy';
import { median } from './median';
import { printLine } from './report';
import { KAFKA } from './targets';

const TESTS_FILE = join(__dirname, 'ten-tests.js');
const ROWS = [
  { name: "kafkajs's default for maxWaitTimeInMs", testArgs: [TESTS_FILE] },
  { name: 'maxWaitTimeInMs: 100', testArgs: [TESTS_FILE, '100'] },
];
const TIMEOUT_MS = 600_000;

const KFAKE_SOURCE = join(__dirname, 'kfake');
const KFAKE_FILES = ['main.go', 'go.sum'].map((name) => readFileSync(join(KFAKE_SOURCE, name)));
const KFAKE_DIR = cacheDir(`kfake-${hash('sha256', Buffer.concat(KFAKE_FILES)).slice(0, 8)}`);
const KFAKE_PROGRAM = join(KFAKE_DIR, 'kfake');

/** Both times begin with the start of the broker's process. */
interface Times {
  /** Until the process of the tests begins. */
  readonly startMs: number;
  /** Until that process has exited. */
  readonly totalMs: number;
}

interface Broker {
  readonly name: string;
  /** Returns why this broker cannot be measured here, or undefined. */
  missing(): Promise<string | undefined>;
  /** Starts a new broker, and runs `node` with these arguments against it. */
  measure(testArgs: readonly string[]): Promise<Times>;
}

const BROKERS: readonly Broker[] = [
  { name: 'ottla', missing: async () => undefined, measure: measureOttla },
  { name: 'Kafka', missing: missingKafka, measure: measureKafka },
  { name: 'kfake', missing: missingKfake, measure: measureKfake },
];

export async function measureTestSuite(repetitions: number): Promise<void> {
  const brokers: Broker[] = [];
  for (const broker of BROKERS) {
    const reason = await broker.missing();
    if (reason === undefined) brokers.push(broker);
    else printLine(`${broker.name} is skipped: ${reason}`);
  }
  for (const { name, testArgs } of ROWS) {
    printLine(`a new broker and ten tests, with ${name}`);
    const results = brokers.map((broker) => ({ broker, runs: [] as Times[] }));
    for (let round = 0; round < repetitions; round++) {
      for (const { broker, runs } of results) runs.push(await broker.measure(testArgs));
    }
    for (const { broker, runs } of results) printLine(`  ${broker.name}: ${formatRuns(runs)}`);
  }
}

function formatRuns(runs: readonly Times[]): string {
  const seconds = (ms: number): string => (ms / 1000).toFixed(2);
  const totals = runs.map(({ totalMs }) => totalMs);
  const range = `${seconds(Math.min(...totals))} to ${seconds(Math.max(...totals))}`;
  const start = seconds(median(runs.map(({ startMs }) => startMs)));
  return `${seconds(median(totals))} s (${range}), of which the start takes ${start} s`;
}

/** As in a CI job, this is the first run after the installation, which has no compiled code yet. */
async function measureOttla(testArgs: readonly string[]): Promise<Times> {
  const project = temporaryDir();
  try {
    const command = join(installCopy(project.path), 'dist/ottla.js');
    return await runTests(Date.now(), [command, 'exec', '--', process.execPath, ...testArgs]);
  } finally {
    project.end();
  }
}

async function measureKafka(testArgs: readonly string[]): Promise<Times> {
  const start = await KAFKA.prepare();
  const startedAtMs = Date.now();
  const { port, stop } = await start();
  return runTests(startedAtMs, testArgs, `localhost:${port}`).finally(stop);
}

async function measureKfake(testArgs: readonly string[]): Promise<Times> {
  const port = await freePort();
  const startedAtMs = Date.now();
  const server = new Server(KFAKE_PROGRAM, [`${port}`]);
  await waitForPort(port, server, 5);
  return runTests(startedAtMs, testArgs, `127.0.0.1:${port}`).finally(() => server.stop());
}

/** Rejects if a test fails. `ottla exec` needs no `address`, because it sets the variable itself. */
async function runTests(
  startedAtMs: number,
  nodeArgs: readonly string[],
  address?: string,
): Promise<Times> {
  // With NODE_EXTRA_CA_CERTS, each start of Node.js would parse the certificates.
  const env = { KAFKA_BROKERS: address, NODE_EXTRA_CA_CERTS: undefined };
  const { stdout } = await runOrThrow(process.execPath, nodeArgs, { env, timeoutMs: TIMEOUT_MS });
  const totalMs = Date.now() - startedAtMs;
  const beganAtMs = /^began at (\S+)$/m.exec(stdout)?.[1];
  if (beganAtMs === undefined) throw new Error(`The tests have not run to their end:\n${stdout}`);
  return { startMs: Number(beganAtMs) - startedAtMs, totalMs };
}

function missingKfake(): Promise<string | undefined> {
  return buildGoProgram('kfake', {
    sourceDir: KFAKE_SOURCE,
    file: KFAKE_PROGRAM,
    isOptimized: true,
  });
}
