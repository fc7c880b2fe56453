/** Downloads Kafka's test jars, and builds the harness for them in the user's cache. */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { KAFKA_VERSION, missingJars, QUICK_JVM } from '../../support/apache-kafka';
import { cacheDir, installOnce } from '../../support/cache';
import { isInstalled, run, runOrThrow } from '../../support/process';
import type { Broker } from './expectations';

const MODULES_WITH_TESTS = ['kafka_2.13', 'kafka-server', 'kafka-storage', 'kafka-tools'];
const MODULES_WITH_FIXTURES = [
  'kafka-clients',
  'kafka-group-coordinator',
  'kafka-metadata',
  'kafka-raft',
  'kafka-server',
  'kafka-server-common',
  'kafka-storage',
  'kafka-streams',
];
const toArtifacts = (modules: readonly string[], classifier = '') =>
  modules.map((module) => ['org.apache.kafka', module, KAFKA_VERSION, classifier]);
const ARTIFACTS = [
  ...toArtifacts(MODULES_WITH_TESTS),
  ...toArtifacts(MODULES_WITH_TESTS, 'test'),
  ...toArtifacts(MODULES_WITH_FIXTURES, 'test-fixtures'),
  ...toArtifacts(['kafka-streams', 'kafka-test-common-runtime', 'kafka-test-common-internal-api']),
  // Kafka's poms do not list what its tests need.
  ['org.junit.jupiter', 'junit-jupiter', '5.14.0'],
  ['org.junit.platform', 'junit-platform-launcher', '1.14.0'],
  ['junit', 'junit', '4.13.2'],
  ['org.mockito', 'mockito-junit-jupiter', '5.20.0'],
  ['org.hamcrest', 'hamcrest', '3.0'],
  ['org.bouncycastle', 'bcpkix-jdk18on', '1.80'],
  ['org.apache.logging.log4j', 'log4j-core', '2.24.3'],
  ['org.apache.logging.log4j', 'log4j-slf4j-impl', '2.24.3'],
  // The harness changes classes and creates proxies with these.
  ['org.javassist', 'javassist', '3.30.2-GA'],
  ['org.objenesis', 'objenesis', '3.3'],
];
/** Kafka's poms refer to this module, but the tests run without it. */
const EXCLUDED_ARTIFACTS = ['kafka-test-common-util'];

const SOURCE_DIR = join(__dirname, 'harness');
const SOURCES = readdirSync(SOURCE_DIR)
  .filter((name) => name.endsWith('.java'))
  .map((name) => join(SOURCE_DIR, name));

// The names of these directories change with their inputs, so the cache is never outdated.
const digest = (inputs: readonly unknown[]): string => hash('sha1', inputs.join()).slice(0, 8);
const HOME = cacheDir(`kafka-tests-${KAFKA_VERSION}-${digest([ARTIFACTS, EXCLUDED_ARTIFACTS])}`);
const BUILD_DIR = join(HOME, `build-${digest(SOURCES.map((path) => readFileSync(path)))}`);

const CLASSES_DIR = join(BUILD_DIR, 'classes');
const TEST_LIST = join(BUILD_DIR, 'tests.txt');
const CLASS_PATH = [CLASSES_DIR, join(HOME, 'libs', '*')].join(delimiter);

/**
 * Returns why this machine cannot run the tests, or undefined when the harness is ready. Throws if
 * the harness does not build, because CI would otherwise skip the suite and succeed.
 */
export async function missingHarness(): Promise<string | undefined> {
  if (!(await hasJdk())) return 'no JDK (17 or newer) is installed';
  const reason = await missingJars(HOME, ARTIFACTS, EXCLUDED_ARTIFACTS);
  if (reason !== undefined) return reason;
  const buildError = await installOnce("the harness for Kafka's tests", BUILD_DIR, buildHarness);
  if (buildError !== undefined) throw new Error(buildError);
  return undefined;
}

/** A `javac` can be too old, and macOS has one even without a JDK. */
async function hasJdk(): Promise<boolean> {
  if (!(await isInstalled('javac'))) return false;
  return (await run('javac', ['--release', '17', '-version'])).exitCode === 0;
}

async function buildHarness(): Promise<void> {
  const options = ['--release', '17', '-proc:none', '-cp', CLASS_PATH, '-d', CLASSES_DIR];
  const jvmOptions = QUICK_JVM.map((flag) => `-J${flag}`);
  await runOrThrow('javac', [...jvmOptions, ...options, ...SOURCES], { timeoutMs: 600_000 });

  const runClass = (...args: string[]) =>
    runOrThrow('java', [...QUICK_JVM, '-cp', CLASS_PATH, ...args]);
  await runClass('harness.Patches', BUILD_DIR);
  const testJars = MODULES_WITH_TESTS.map((module) =>
    join(HOME, 'libs', `${module}-${KAFKA_VERSION}-test.jar`),
  );
  const { stdout } = await runClass('harness.TestFinder', ...testJars);
  writeFileSync(TEST_LIST, stdout);
}

/** Returns all cluster tests in Kafka's jars, as `class#method`. */
export const listTests = (): string[] => readFileSync(TEST_LIST, 'utf8').trimEnd().split('\n');

/** The changed classes come first, so that they hide those in the jars. */
export const getClassPath = (broker: Broker): string =>
  [join(BUILD_DIR, broker), CLASS_PATH].join(delimiter);
