/**
 * Runs tests with real clients: `npm run compat [-- kcat java …]`. If the tools of a suite are
 * missing, it fails if it was named or runs on GitHub, and is skipped otherwise. Prints
 * `N passed, N failed, N skipped` at the end.
 */

import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { commandLine, numberOf, oneOf } from './support/command-line';
import { commonOptions } from './support/ottla';
import { type Command, runSuites } from './support/runner';
import type { AnySuite } from './support/suite';

/** CI starts a process for each suite, and loading all suites would cost each of them seconds. */
const LOADERS: Readonly<Record<string, () => AnySuite | readonly AnySuite[]>> = {
  'apache-kafka': () => require('./apache-kafka/integration-tests/suite').suite,
  api: () => require('./distribution/api/suite').suites,
  chaos: () => require('./broker/chaos/suite').suites,
  clients: () => require('./testing/clients/suite').suite,
  cluster: () => require('./broker/cluster/suite').suite,
  commands: () => require('./tools/commands/suite').suites,
  compaction: () => require('./broker/compaction/suite').suite,
  console: () => require('./tools/console/suite').suite,
  'damaged-batches': () => require('./apache-kafka/damaged-batches/suite').suite,
  diagnoses: () => require('./tools/diagnoses/suite').suites,
  differences: () => require('./apache-kafka/differences/suite').suites,
  'differences-kafka': () => require('./apache-kafka/differences/suite').suites,
  disks: () => require('./broker/disks/suite').suite,
  embed: () => require('./testing/embed/suite').suite,
  examples: () => require('./testing/embed/examples').suites,
  facts: () => require('./apache-kafka/facts/suite').suite,
  'false-passes': () => require('./testing/false-passes/suite').suite,
  groups: () => require('./broker/groups/suite').suites,
  'groups-kafka': () => require('./broker/groups/suite').suites,
  'groups-librdkafka': () => require('./clients/librdkafka/consumer-protocol').suite,
  guarantees: () => require('./testing/guarantees/suite').suite,
  'http-mocks': () => require('./testing/embed/mocks').suite,
  idle: () => require('./testing/idle/suite').suite,
  image: () => require('./distribution/image/suite').suites,
  install: () => require('./distribution/install/suite').suites,
  isolation: () => require('./testing/isolation/suite').suites,
  java: () => require('./clients/java/suite').suite,
  'kafka-log-dirs': () => require('./apache-kafka/kafka-log-dirs/suite').suites,
  'kafka-log-dirs-and-back': () => require('./apache-kafka/kafka-log-dirs/suite').suites,
  'kafka-tools': () => require('./tools/kafka-tools/suite').suite,
  kafkajs: () => require('./clients/kafkajs/suite').suite,
  kcat: () => require('./clients/kcat/suite').suite,
  librdkafka: () => require('./clients/librdkafka/suite').suite,
  memory: () => require('./broker/memory/suite').suite,
  mixed: () => require('./apache-kafka/mixed/suite').suite,
  'mixed-security': () => require('./broker/security/suite').suites,
  moving: () => require('./apache-kafka/moving/suite').suites,
  'moving-clusters': () => require('./apache-kafka/moving/suite').suites,
  node: () => require('./testing/embed/node-versions').suites,
  'old-clients': () => require('./clients/old-clients/suite').suite,
  options: () => require('./testing/options/suite').suites,
  packages: () => require('./distribution/packages/suite').suites,
  'production-settings': () => require('./testing/production-settings/suite').suite,
  prometheus: () => require('./tools/prometheus/suite').suite,
  'registry-avro': () => require('./tools/registry/avro').suite,
  'registry-protoc': () => require('./tools/registry/protobuf').suite,
  'registry-serializers': () => require('./tools/registry/serializers').suites,
  'registry-serializers-go': () => require('./tools/registry/serializers').suites,
  release: () => require('./distribution/release/suite').suite,
  reset: () => require('./testing/reset/suite').suites,
  'reset-cluster': () => require('./testing/reset/suite').suites,
  'reset-random': () => require('./testing/reset/random').suites,
  'reset-random-cluster': () => require('./testing/reset/random').suites,
  'reset-streams': () => require('./testing/reset/streams').suite,
  security: () => require('./broker/security/suite').suites,
  share: () => require('./broker/share/suite').suites,
  'share-kafka': () => require('./broker/share/suite').suites,
  'share-librdkafka': () => require('./clients/librdkafka/share-consumer').suites,
  'share-librdkafka-kafka': () => require('./clients/librdkafka/share-consumer').suites,
  'share-more': () => require('./broker/share/suite').suites,
  'share-state': () => require('./apache-kafka/kafka-log-dirs/share-state').suite,
  'sink-recipes': () => require('./testing/sink-recipes/suite').suite,
  sinks: () => require('./testing/sinks/suite').suite,
  site: () => require('./distribution/site/suite').suite,
  'streams-connect': () => require('./clients/streams/suite').suite,
  'streams-groups': () => require('./clients/streams/groups').suites,
  'streams-groups-kafka': () => require('./clients/streams/groups').suites,
  tour: () => require('./tools/tour/suite').suite,
  windows: () => require('./distribution/windows/suite').suites,
};
const SCHEDULE: readonly { name: string; scope: string; load: string }[] = require('./schedule');
const LOADS = [...new Set(SCHEDULE.map(({ load }) => load))];
const USAGE = `npm run compat -- [SUITE …] [--checkout DIR] [--only PATTERN] [--oauth] [--rounds N]
                  [--write-docs] [--all] [--short] [--reference] [--load LOAD] [--prepare]
                  [--list] [--set KEY=VALUE] [--runs N] [--seed N] [--sample N]

  SUITE         one of: ${SCHEDULE.map(({ name }) => name).join(', ')}
  --all         also runs the long suites and tests, and skips a SUITE whose tools are missing
  --short       with SUITE: leaves out long tests, and skips a suite whose tools are missing
  --reference   runs only the suites that check our scenarios against Apache Kafka alone;
                with the SUITE apache-kafka: runs Kafka's own tests on Kafka
  --load        runs only the suites with this load in schedule.js: ${LOADS.join(', ')}
  --prepare     downloads and builds what the suites need, and runs no test
  --list        prints all suites and tests, and marks the long ones
  --only        runs only the tests (kafkajs: the files) that match this regular expression
  --rounds      kafkajs and examples: runs the tests several times on the same brokers;
                apache-kafka: runs each test several times, and counts every result;
                idle: runs the tests of the shop several times;
                registry-avro and damaged-batches: tries that many times as many seeds
  --runs        guarantees: runs each test N times, with all its setups in turn; 6 covers all;
                clients: runs each test N times, with ottla's default timeouts;
                sinks: runs each check N times; isolation: runs N seeds in each test runner
  --seed        guarantees and moving-clusters: chooses the setups; damaged-batches: chooses the
                batches; isolation: the first seed, which is always 1 with --short;
                by default a random number
  --sample      runs only a sample of each large matrix, chosen by this seed; also sets --seed
  --set         a setting for the brokers that run as the command, for example
                ottla.zero.copy.min.bytes=1

The suite kafkajs has these options, and librdkafka has --only and --write-docs:
  --checkout    a clone of kafkajs; by default, one is created in the cache directory.
                One of its tests needs DNS in either case
  --oauth       runs the tests of OAUTHBEARER instead of all others
  --write-docs  writes the results into docs/reference/compatibility.md`;

void main(commandLine(USAGE, parse));

/** Returns undefined if the user asks for help. Throws if there is no such suite or option. */
function parse(args: readonly string[]): Command | 'list' | undefined {
  const { values, positionals: names } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      checkout: { type: 'string' },
      only: { type: 'string' },
      oauth: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '1' },
      runs: { type: 'string' },
      'write-docs': { type: 'boolean', default: false },
      set: { type: 'string', multiple: true, default: [] },
      all: { type: 'boolean', default: false },
      short: { type: 'boolean', default: false },
      reference: { type: 'boolean', default: false },
      load: { type: 'string' },
      seed: { type: 'string' },
      sample: { type: 'string' },
      prepare: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  checkSchedule();
  if (values.list) return 'list';
  if (values['write-docs'] && (values.only ?? values.sample) !== undefined) {
    throw new Error('--write-docs needs the results of all tests: remove --only and --sample');
  }
  commonOptions.push(...values.set.flatMap((setting) => ['--set', setting]));
  const known = Object.keys(LOADERS);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`there is no suite '${unknown}'`);
  const load = values.load && oneOf('load', LOADS, values.load);
  const scopes = values.reference ? ['reference'] : ['ci', ...(values.all ? ['all'] : [])];
  const chosen = SCHEDULE.filter((row) => !load || row.load === load).filter(({ name, scope }) =>
    names.length === 0 ? scopes.includes(scope) : names.includes(name),
  );
  const areNamed = names.length > 0 && !values.short && !values.all;
  return {
    suites: chosen.flatMap(({ name }) => suitesNamed(name)),
    areNamed,
    // Nobody reads the log of a green job. GitHub sets this variable in every job.
    requiresAllTools: process.env.GITHUB_ACTIONS === 'true',
    options: {
      checkout: values.checkout,
      onlyPrepares: values.prepare,
      only: values.only,
      usesOauth: values.oauth,
      rounds: numberOf('rounds', values.rounds),
      runs: values.runs === undefined ? undefined : numberOf('runs', values.runs),
      seed: numberOf('seed', values.seed ?? values.sample ?? `${randomInt(1, 1_000_000)}`),
      sampleSeed: values.sample,
      includesLong: values.all || values.reference || areNamed || values['write-docs'],
      isReference: values.reference,
      writesDocs: values['write-docs'],
    },
  };
}

async function main(command: Command | 'list'): Promise<void> {
  if (command === 'list') return list();
  // Node.js exits by itself if a test waits for something that can no longer happen.
  process.exitCode = 1;
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  const { passed, failed, skipped } = await runSuites(command, say);
  say(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  // After a failed test, a client that still retries would keep the process running.
  process.exit(failed === 0 ? 0 : 1);
}

function list(): void {
  for (const { name, scope, load } of SCHEDULE) {
    say(`${name} (${scope}, ${load})`);
    for (const suite of suitesNamed(name)) {
      for (const test of 'cases' in suite ? suite.cases : (suite.tests ?? [])) {
        say(`  ${test.name}${test.isLong ? ' (long)' : ''}`);
      }
    }
  }
}

/** A file can export several suites, and a suite can have several parts with the same name. */
function suitesNamed(name: string): AnySuite[] {
  const exported = [LOADERS[name]?.() ?? []].flat();
  const unlisted = exported.find((suite) => !(suite.name in LOADERS));
  if (unlisted) throw new Error(`add the suite ${unlisted.name} to run.ts and schedule.js`);
  const parts = exported.filter((suite) => suite.name === name);
  if (parts.length === 0) throw new Error(`run.ts loads no suite for the name ${name}`);
  return parts;
}

/** A suite without a row would never run, and a row without a suite would run nothing. */
function checkSchedule(): void {
  const unscheduled = Object.keys(LOADERS).find(
    (name) => !SCHEDULE.some((row) => row.name === name),
  );
  if (unscheduled) throw new Error(`add the suite ${unscheduled} to schedule.js`);
  const unknown = SCHEDULE.find(({ name }) => !(name in LOADERS));
  if (unknown) throw new Error(`schedule.js names ${unknown.name}, but there is no such suite`);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
