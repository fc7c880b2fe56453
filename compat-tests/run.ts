/**
 * Runs tests with real clients: `npm run compat [-- kcat java …]`. If the tools of a suite are
 * missing, it fails if it was named, and is skipped otherwise. Prints
 * `N passed, N failed, N skipped` at the end.
 */

import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { suite as damagedBatches } from './apache-kafka/damaged-batches/suite';
import { suites as differences } from './apache-kafka/differences/suite';
import { suite as facts } from './apache-kafka/facts/suite';
import { suite as apacheKafka } from './apache-kafka/integration-tests/suite';
import { suite as shareState } from './apache-kafka/kafka-log-dirs/share-state';
import { suites as kafkaDirs } from './apache-kafka/kafka-log-dirs/suite';
import { suite as mixed } from './apache-kafka/mixed/suite';
import { suites as moving } from './apache-kafka/moving/suite';
import { suites as chaos } from './broker/chaos/suite';
import { suite as cluster } from './broker/cluster/suite';
import { suite as compaction } from './broker/compaction/suite';
import { suite as disks } from './broker/disks/suite';
import { suites as groups } from './broker/groups/suite';
import { suite as memory } from './broker/memory/suite';
import { suites as security } from './broker/security/suite';
import { suites as share } from './broker/share/suite';
import { suite as java } from './clients/java/suite';
import { suite as kafkajs } from './clients/kafkajs/suite';
import { suite as kcat } from './clients/kcat/suite';
import { suite as librdkafkaGroups } from './clients/librdkafka/consumer-protocol';
import { suites as librdkafkaShare } from './clients/librdkafka/share-consumer';
import { suite as librdkafka } from './clients/librdkafka/suite';
import { suite as oldClients } from './clients/old-clients/suite';
import * as streamsGroups from './clients/streams/groups';
import { suite as streams } from './clients/streams/suite';
import { suites as api } from './distribution/api/suite';
import { suites as image } from './distribution/image/suite';
import { suites as install } from './distribution/install/suite';
import { suites as packages } from './distribution/packages/suite';
import { suite as release } from './distribution/release/suite';
import { suite as site } from './distribution/site/suite';
import { suites as windows } from './distribution/windows/suite';
import { commandLine, numberOf, oneOf } from './support/command-line';
import { commonOptions } from './support/ottla';
import { type Command, runSuites } from './support/runner';
import type { AnySuite } from './support/suite';
import { suite as clients } from './testing/clients/suite';
import { suites as examples } from './testing/embed/examples';
import { suite as httpMocks } from './testing/embed/mocks';
import { suites as nodeVersions } from './testing/embed/node-versions';
import { suite as embed } from './testing/embed/suite';
import { suite as falsePasses } from './testing/false-passes/suite';
import { suite as guarantees } from './testing/guarantees/suite';
import { suite as idle } from './testing/idle/suite';
import { suites as options } from './testing/options/suite';
import { suite as productionSettings } from './testing/production-settings/suite';
import { suites as randomResets } from './testing/reset/random';
import { suite as resetStreams } from './testing/reset/streams';
import { suites as reset } from './testing/reset/suite';
import { suite as sinkRecipes } from './testing/sink-recipes/suite';
import { suite as sinks } from './testing/sinks/suite';
import { suites as commands } from './tools/commands/suite';
import { suite as consoleOfKafka } from './tools/console/suite';
import { suites as diagnoses } from './tools/diagnoses/suite';
import { suite as kafkaTools } from './tools/kafka-tools/suite';
import { suite as prometheus } from './tools/prometheus/suite';
import { suite as registryAvro } from './tools/registry/avro';
import { suite as registryProtoc } from './tools/registry/protobuf';
import { suites as serializers } from './tools/registry/serializers';
import { suite as tour } from './tools/tour/suite';

const SUITES: readonly AnySuite[] = [
  apacheKafka,
  ...api,
  clients,
  cluster,
  ...commands,
  compaction,
  consoleOfKafka,
  ...chaos,
  damagedBatches,
  ...diagnoses,
  ...differences,
  disks,
  embed,
  ...examples,
  facts,
  falsePasses,
  ...groups,
  guarantees,
  httpMocks,
  idle,
  ...image,
  ...install,
  java,
  ...kafkaDirs,
  kafkajs,
  kafkaTools,
  kcat,
  librdkafka,
  librdkafkaGroups,
  ...librdkafkaShare,
  memory,
  mixed,
  ...moving,
  ...nodeVersions,
  oldClients,
  ...options,
  ...packages,
  productionSettings,
  prometheus,
  ...randomResets,
  registryAvro,
  registryProtoc,
  release,
  ...reset,
  resetStreams,
  ...security,
  ...serializers,
  ...share,
  shareState,
  sinks,
  sinkRecipes,
  site,
  streams,
  streamsGroups.onKafka,
  streamsGroups.onOttla,
  tour,
  ...windows,
];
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
                sinks: runs each check N times
  --seed        guarantees and moving-clusters: chooses the setups; damaged-batches: chooses the
                batches; by default a random number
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
  const known = SUITES.map(({ name }) => name);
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
    onlyPrepares: values.prepare,
    options: {
      checkout: values.checkout,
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

function suitesNamed(name: string): AnySuite[] {
  return SUITES.filter((suite) => suite.name === name);
}

/** A suite without a row would never run, and a row without a suite would run nothing. */
function checkSchedule(): void {
  const unscheduled = SUITES.find(({ name }) => !SCHEDULE.some((row) => row.name === name));
  if (unscheduled) throw new Error(`add the suite ${unscheduled.name} to schedule.js`);
  const unknown = SCHEDULE.find(({ name }) => suitesNamed(name).length === 0);
  if (unknown) throw new Error(`schedule.js names ${unknown.name}, but there is no such suite`);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
