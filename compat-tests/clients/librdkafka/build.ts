/**
 * Builds librdkafka and some of its own tests, from the sources in the npm package of its
 * JavaScript client. The result stays in the user's cache and not in this repository.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, parse, resolve } from 'node:path';
import { errorMessage } from '../../../src/base/system-error';
import { KAFKA_VERSION } from '../../support/apache-kafka';
import { cacheDir } from '../../support/cache';
import { neededSettings } from '../../support/docs';
import { describeExit, type Finished, isInstalled, run, runOrThrow } from '../../support/process';
import { sample } from '../../support/sample';
import type { Counts, SuiteOptions } from '../../support/suite';

const PACKAGE = '@confluentinc/kafka-javascript';
/** This version contains librdkafka 2.15.1. */
const VERSION = '1.10.1';
const SOURCES_IN_PACKAGE = 'package/deps/librdkafka';
/** The start of the names of the tests that are built. */
const TESTS = [
  ...['0001', '0005', '0008', '0011', '0012', '0013', '0015', '0017', '0030', '0031', '0033'],
  ...['0034', '0041', '0052', '0054', '0059', '0061', '0073', '0077', '0081', '0090', '0092'],
  ...['0094', '0097', '0099', '0102', '0103', '0109', '0112', '0115', '0119', '0129', '0130'],
  ...['0135', '0140', '0142'],
  // Only for the consumer group protocol.
  ...['0018', '0019', '0026', '0029', '0042', '0045', '0050', '0056', '0069', '0083'],
  ...['0089', '0091', '0093', '0113', '0118', '0122', '0137'],
  // The share consumer.
  ...['0170', '0171', '0172', '0173', '0174', '0175', '0176', '0177', '0178', '0179', '0180'],
  ...['0181', '0184', '0185'],
];
/** Files that all tests need. */
const COMMON = 'test rusage testcpp tinycthread tinycthread_extra rdlist sockem sockem_ctrl';
const WITHOUT = 'gssapi curl lz4-ext syslog debug-symbols optimization';
const PROGRAMS = ['gcc', 'g++', 'make', 'tar', 'npm', 'openssl'];
/** The headers that the build needs, each with its package in Debian. */
const HEADERS = {
  'rapidjson/document.h': 'rapidjson-dev',
  'openssl/ssl.h': 'libssl-dev',
  'zlib.h': 'zlib1g-dev',
  'zstd.h': 'libzstd-dev',
};
const BUILD_TIMEOUT_MS = 900_000;
const TEST_TIMEOUT_MS = 1_800_000;

/** The cluster that the tests expect. */
export const SETTINGS_FILE = resolve(__dirname, 'cluster.properties');

const home = cacheDir(`librdkafka-tests-${VERSION}-with-codecs`);
const tests = join(home, 'tests');
const overrides = resolve(__dirname, 'overrides.cpp');
/** The name changes with the contents, so that a runner in the cache never lacks a test. */
const contents = createHash('sha256').update(`${TESTS}`).update(readFileSync(overrides));
const runner = join(tests, `ottla-test-runner-${contents.digest('hex').slice(0, 8)}`);

/**
 * Returns why the tests are not available here, or undefined when they are built. Rejects if the
 * build fails although the tools are there.
 */
export async function missingTests(): Promise<string | undefined> {
  if (existsSync(runner)) return undefined;
  const missing = await findMissingTools();
  if (missing.length > 0) return `these are not installed: ${missing.join(', ')}`;
  const hasLibrary = existsSync(join(home, 'src-cpp', 'librdkafka++.a'));
  try {
    if (!hasLibrary) await fetchSources();
  } catch (error) {
    return `${PACKAGE} ${VERSION} could not be fetched: ${errorMessage(error)}`;
  }
  if (!hasLibrary) await buildLibrary();
  await buildTests();
  return undefined;
}

/** Names all programs and headers that the build lacks, so that one installation is enough. */
async function findMissingTools(): Promise<string[]> {
  const missing: string[] = [];
  for (const program of PROGRAMS) {
    if (!(await isInstalled(program))) missing.push(program);
  }
  // Only the compiler knows where it looks for headers.
  if (missing.includes('g++')) return missing;
  for (const [header, debianPackage] of Object.entries(HEADERS)) {
    const source = { input: `#include <${header}>\n` };
    const compiled = await run('g++', ['-fsyntax-only', '-x', 'c++', '-'], source);
    if (compiled.exitCode !== 0) missing.push(`${header} (${debianPackage} in Debian)`);
  }
  return missing;
}

/** The functions in a file of tests whose names match. Throws if there are none. */
export function subtestsOf(file: string, pattern: RegExp): string[] {
  const names = readFileSync(join(tests, file), 'utf8').match(/(?<=^static void )\w+/gm) ?? [];
  const matching = names.filter((name) => pattern.test(name));
  if (matching.length === 0) throw new Error(`no function in ${file} matches ${pattern}`);
  return matching;
}

/** The numbers that match `--only`. A sample has a third of them. */
export function selectNumbers(
  numbers: readonly string[],
  { only = '', sampleSeed }: SuiteOptions,
): readonly string[] {
  const matching = numbers.filter((number) => new RegExp(only).test(number));
  return sample("librdkafka's tests", matching, matching.length / 3, sampleSeed);
}

export interface TestResult {
  readonly name: string;
  /** Any state other than PASSED is a failure, also SKIPPED: all chosen tests can run. */
  readonly state: string;
  readonly seconds: string;
  readonly message: string;
}

/** Runs the tests with these numbers and properties of clients. */
export async function runTests(
  numbers: readonly string[],
  properties: Readonly<Record<string, string>>,
  dir: string,
  env: Readonly<Record<string, string>> = {},
  atOnce = 4,
): Promise<TestResult[]> {
  if (numbers.length === 0) return [];
  const configuration = join(dir, 'test.conf');
  const lines = Object.entries({ 'test.timeout.multiplier': '4', ...properties });
  writeFileSync(configuration, lines.map((line) => `${line.join('=')}\n`).join(''));
  const finished = await run(runner, ['-L', `-p${atOnce}`], {
    // Some tests read files from there.
    cwd: tests,
    timeoutMs: TEST_TIMEOUT_MS,
    env: {
      TESTS: numbers.join(','),
      TEST_KAFKA_VERSION: KAFKA_VERSION,
      RDKAFKA_TEST_CONF: configuration,
      // The tests run $KAFKA_PATH/bin/kafka-acls.sh and kafka-topics.sh for these brokers.
      KAFKA_PATH: __dirname,
      BROKERS: properties['bootstrap.servers'] ?? '',
      ...env,
    },
  });
  // The table often lacks the reason of a failure.
  for (const [failure] of finished.stderr.matchAll(/### Test .*\n.*\n|\|FATAL\|.*\n/gm)) {
    process.stdout.write(failure);
  }
  const results = resultsOf(numbers, finished);
  // The runner also reports success if the filter matches nothing. `[ … ]` starts a subtest.
  if (env.SUBTESTS !== undefined && !finished.stderr.includes(`${env.SUBTESTS} ]`)) {
    throw new Error(`no subtest of ${numbers} ends with '${env.SUBTESTS}'`);
  }
  return results;
}

/** Reads the runner's table. Throws if a test did not run, or if the runner itself failed. */
export function resultsOf(numbers: readonly string[], finished: Finished): TestResult[] {
  const { stdout, stderr, exitCode } = finished;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the colours it prints
  const printed = stdout.replace(/\x1b\[[0-9;]*m/g, '');
  const rows = printed.matchAll(/^\| +(\d{4}\S*) +\| +(\w+) +\| +([\d.]+)s +\|(.*)$/gm);
  const results = [...rows]
    .map(([, name = '', state = '', seconds = '', message = '']) => {
      return { name, state, seconds, message: message.trim() };
    })
    // The table also contains tests that did not start, or that need no broker.
    .filter(({ state, name }) => state !== 'DNS' && !/_(local|mock)$/.test(name));
  const missing = numbers.filter((number) => !results.some(({ name }) => name.startsWith(number)));
  if (missing.length > 0) throw new Error(`${missing} did not run:\n${stderr}\n${printed}`);
  if (exitCode !== 0 && results.every(({ state }) => state === 'PASSED')) {
    const problem = `the runner of ${numbers} failed outside its tests`;
    throw new Error(`${problem}, with ${describeExit(finished)}:\n${stderr.slice(-5_000)}`);
  }
  return results;
}

export function countsOf(results: readonly TestResult[]): Counts {
  const passed = results.filter(({ state }) => state === 'PASSED').length;
  return { passed, failed: results.length - passed, skipped: 0 };
}

/** Prints a line for each test, and the settings of the cluster. */
export function printResults(
  suite: string,
  results: readonly TestResult[],
  settings = neededSettings(SETTINGS_FILE),
): void {
  for (const { name, state, seconds, message } of results) {
    const verdict = state === 'PASSED' || state === 'FAILED' ? state : `FAILED (${state})`;
    process.stdout.write(`${suite}: ${verdict} ${name} (${seconds} s) ${message}\n`);
  }
  if (results.length === 0) return;
  process.stdout.write(`${suite}: the tests need the settings ${settings.join(', ')}\n`);
}

async function fetchSources(): Promise<void> {
  rmSync(home, { recursive: true, force: true });
  mkdirSync(home, { recursive: true });
  const packed = await runOrThrow('npm', ['pack', '--silent', `${PACKAGE}@${VERSION}`], {
    cwd: home,
    timeoutMs: 300_000,
  });
  const depth = `${SOURCES_IN_PACKAGE.split('/').length}`;
  const archive = packed.stdout.trim();
  await runOrThrow('tar', ['xzf', archive, `--strip-components=${depth}`, SOURCES_IN_PACKAGE], {
    cwd: home,
  });
}

const make = (dir: string, ...targets: string[]) =>
  runOrThrow('make', [`-j${availableParallelism()}`, '-C', dir, ...targets], {
    cwd: home,
    timeoutMs: BUILD_TIMEOUT_MS,
  });

async function buildLibrary(): Promise<void> {
  await runOrThrow('sh', ['-c', 'chmod +x configure lds-gen.py mklove/*'], { cwd: home });
  const flags = WITHOUT.split(' ').map((feature) => `--disable-${feature}`);
  await runOrThrow('./configure', flags, { cwd: home, timeoutMs: BUILD_TIMEOUT_MS });
  await make('src', 'librdkafka.a');
  await make('src-cpp', 'librdkafka++.a');
}

async function buildTests(): Promise<void> {
  const shared = COMMON.split(' ');
  const sources = readdirSync(tests).filter((name) => /^\d{4}-.*\.c(pp)?$/.test(name));
  const names = sources
    .filter((name) => TESTS.includes(name.slice(0, 4)))
    .map((name) => parse(name).name);
  const objects = [...names, ...shared].map((name) => `${name}.o`);
  // `test.o` needs a plug-in that none of these tests loads.
  await make('tests', '-o', 'interceptor_test', ...objects);
  const include = ['-I../src', '-I../src-cpp', '-I.'];
  await runOrThrow('g++', ['-O0', ...include, '-c', overrides, '-o', 'overrides.o'], {
    cwd: tests,
    timeoutMs: BUILD_TIMEOUT_MS,
  });
  // The table of all tests also refers to tests that are not built here. They are never called.
  const link = [
    '-no-pie',
    '-Wl,--unresolved-symbols=ignore-in-object-files',
    '-Wl,--wrap=test_sub_start,--wrap=SSL_connect,--wrap=sleep,--wrap=test_consumer_subscribe',
    '-Wl,--wrap=rd_kafka_topic_metadata_update2,--wrap=rd_kafka_destroy_flags',
    '-Wl,--wrap=rd_kafka_subscribe,--wrap=rd_kafka_unsubscribe',
    '-Wl,--wrap=test_delete_topic,--wrap=rd_kafka_destroy',
  ];
  const libraries = ['-L../src-cpp', '-L../src', '-lrdkafka++', '-lrdkafka'];
  const system = ['-lssl', '-lcrypto', '-lz', '-lzstd', '-lm', '-ldl', '-lpthread', '-lrt'];
  await runOrThrow(
    'g++',
    [...link, ...objects, 'overrides.o', ...libraries, ...system, '-o', runner],
    {
      cwd: tests,
    },
  );
}
