/** Runs kafkajs's own test suite, unchanged. */

import { mkdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { nodePlatform } from '../../../src/platform/node';
import { isPortAvailable } from '../../../src/testing/embed/free-ports';
import { neededSettings, writeResults } from '../../support/docs';
import { temporaryDir } from '../../support/ottla';
import { isInstalled } from '../../support/process';
import { sample } from '../../support/sample';
import { NODE_IDS, startSecureCluster } from '../../support/secure-cluster';
import type { ClientTestsSuite, SuiteOptions } from '../../support/suite';
import { findCheckout, missingCheckout } from './checkout';
import {
  countsOf,
  isSameTest,
  judge,
  judgeUnfinished,
  parseExpected,
  reportOf,
  type TestResult,
} from './results';
import { type JestRun, runJest } from './run-jest';

const FIRST_PORT = 9092;
const LISTENERS = ['PLAINTEXT', 'SSL', 'SASL_SSL'];
const SCRAM_USERS = [
  'SCRAM-SHA-256=[name=testscram,iterations=8192,password=testtestscram=256]',
  'SCRAM-SHA-512=[name=testscram,password=testtestscram=512]',
];
const VERSION = '2.2.4';
const TIMEOUT_MS = 1_800_000;
const SETTINGS_FILE = join(__dirname, 'cluster.properties');
/**
 * The cluster for the tests that are marked as `slow`. They expect that a request takes more than
 * 1 ms, that a reassignment is still in progress at the next request, or that two consumers join
 * before the first rebalance ends.
 */
const SLOW = {
  delaysMs: { PLAINTEXT: 10, BROKER: 300 },
  moreSettings: ['group.initial.rebalance.delay.ms=1000'],
};

export const suite: ClientTestsSuite = {
  name: 'kafkajs',
  missing: async ({ checkout, onlyPrepares }) => {
    if (!(await isInstalled('openssl'))) return 'openssl is not installed';
    const ports = onlyPrepares ? [] : await portsInUse();
    if (ports.length > 0) {
      return `its tests need the ports ${ports.join(', ')}. Stop the broker or program that uses them`;
    }
    return missingCheckout(checkout);
  },
  runTests,
};

/** Runs each test once in each round: the slow ones on their own cluster, after the others. */
async function runTests(options: SuiteOptions): ReturnType<ClientTestsSuite['runTests']> {
  const { only = '', usesOauth, sampleSeed } = options;
  const list = readFileSync(join(__dirname, 'expected.tsv'), 'utf8');
  const matching = parseExpected(list, usesOauth ? 'oauthbearer' : 'normal').filter(({ file }) =>
    new RegExp(only).test(file),
  );
  const unitFiles = [...new Set(matching.map(({ file }) => file))].filter(isUnitTest);
  const sampled = sample('files without a broker', unitFiles, 10, sampleSeed);
  const expected = matching.filter(({ file }) => !isUnitTest(file) || sampled.includes(file));
  if (expected.length === 0) return countsOf([]);
  // Jest selects tests by name, so a test in another file with the name of a slow one joins it.
  const marked = expected.filter((test) => test.expected === 'slow');
  const slow = expected.filter(({ name }) => marked.some((test) => test.name === name));
  const isSlow = (result: TestResult): boolean => slow.some((test) => isSameTest(test, result));
  const slowNames = slow.map(({ name }) => name.replace(/[^\w ]/g, '\\$&')).join('|');
  // A complete run also finds the files that the list lacks.
  const isComplete = only === '' && !usesOauth && sampleSeed === undefined;
  const files = isComplete ? [] : filesOf(expected);
  const dir = temporaryDir();
  const normalArgs = [...files, `--testNamePattern=^(?!(${slowNames})$)`];
  const normalRounds = await runRounds(join(dir.path, 'normal'), {}, normalArgs, options);
  const slowArgs = [...filesOf(slow), `--testNamePattern=^(${slowNames})$`];
  const needsSlow = slow.length > 0 && normalRounds.at(-1)?.stop === undefined;
  const slowRounds = needsSlow
    ? await runRounds(join(dir.path, 'slow'), SLOW, slowArgs, options)
    : [];
  const stop = normalRounds.at(-1)?.stop ?? slowRounds.at(-1)?.stop;
  const rounds = normalRounds.map(({ results }, round) => {
    const ofSlow = slowRounds[round]?.results.filter(
      (each) => isSlow(each) || each.status === 'failed',
    );
    const all = [...results.filter((each) => !isSlow(each)), ...(ofSlow ?? [])];
    return stop === undefined ? judge(all, expected) : judgeUnfinished(all, expected, stop.reason);
  });
  const settings = neededSettings(SETTINGS_FILE);
  for (const judged of rounds) say(reportOf(judged));
  say(`kafkajs: the tests need the settings ${settings.join(', ')}`);
  if (needsSlow) {
    say(`kafkajs: ${slow.length} of them ran with delayed requests and ${SLOW.moreSettings}`);
  }
  const counts = countsOf(rounds.flat());
  if (counts.failed === 0) dir.end();
  else say(`The results, and the data and logs of the nodes, are in ${dir.path}.`);
  if (options.writesDocs && stop === undefined) {
    const client = usesOauth ? 'kafkajs with OAUTHBEARER' : 'kafkajs';
    writeResults(client, VERSION, countsOf(rounds.at(-1) ?? []));
  }
  return { ...counts, isInterrupted: stop?.isInterrupt ?? false };
}

/** These files test only kafkajs itself, and never connect to a broker. */
const isUnitTest = (file: string): boolean => /^src\/(protocol|utils|loggers)\//.test(file);

const filesOf = (tests: readonly { readonly file: string }[]): string[] => [
  '--runTestsByPath',
  ...new Set(tests.map(({ file }) => file)),
];

const say = (line: string): void => void process.stdout.write(`${line}\n`);

/** The ports that kafkajs expects: 9092 to 9094 are those of node 0, and so on. */
const portOf = (nodeId: number, listener: number): number =>
  FIRST_PORT + nodeId * LISTENERS.length + listener;

async function portsInUse(): Promise<number[]> {
  const ports = NODE_IDS.flatMap((id) => LISTENERS.map((_, index) => portOf(id, index)));
  const platform = nodePlatform({ keepsProcessAlive: true });
  const isFree = await Promise.all(ports.map((port) => isPortAvailable(platform, port)));
  return ports.filter((_, index) => !isFree[index]);
}

/** Starts a cluster in a new directory, and returns each round up to the first that was stopped. */
async function runRounds(
  dir: string,
  slowness: Partial<typeof SLOW>,
  args: readonly string[],
  options: SuiteOptions,
): Promise<JestRun[]> {
  const checkout = findCheckout(options.checkout);
  mkdirSync(dir);
  const cluster = await startSecureCluster(dir, {
    settingsFile: SETTINGS_FILE,
    ports: (id) => Object.fromEntries(LISTENERS.map((name, index) => [name, portOf(id, index)])),
    scramUsers: SCRAM_USERS,
    ...slowness,
  });
  try {
    const rounds: JestRun[] = [];
    const env = {
      KAFKA_VERSION: '2.4',
      TEST_RETRIES: '0',
      KAFKAJS_DEBUG_PROTOCOL_BUFFERS: '1',
      PATH: `${join(__dirname, 'bin')}${delimiter}${process.env.PATH}`,
      ...(options.usesOauth ? { OAUTHBEARER_ENABLED: '1' } : {}),
    };
    while (rounds.length < options.rounds && rounds.at(-1)?.stop === undefined) {
      const log = join(dir, `round-${rounds.length + 1}.jsonl`);
      rounds.push(await runJest({ checkout, args, env, log, timeoutMs: TIMEOUT_MS, say }));
    }
    return rounds;
  } finally {
    await cluster.stop();
  }
}
