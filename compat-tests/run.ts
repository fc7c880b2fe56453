/**
 * Runs tests with real clients: `npm run compat [-- kcat java …]`. If the tools of a suite are
 * missing, it fails if it was named, and is skipped otherwise. Prints
 * `N passed, N failed, N skipped` at the end.
 */

import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { suite as cluster } from './cluster/suite';
import { suites as commands } from './commands/suite';
import { suite as compaction } from './compaction/suite';
import { suite as consoleOfKafka } from './console/suite';
import { suite as crash } from './crash/suite';
import { suites as diagnoses } from './diagnoses/suite';
import { suite as differences } from './differences/suite';
import { suite as disks } from './disks/suite';
import { suites as examples } from './embed/examples';
import { suite as httpMocks } from './embed/mocks';
import { suites as nodeVersions } from './embed/node-versions';
import { suite as embed } from './embed/suite';
import { suite as falsePasses } from './false-passes/suite';
import { suites as fire } from './fire/suite';
import { suites as groups } from './groups/suite';
import { suite as guarantees } from './guarantees/suite';
import { suites as image } from './image/suite';
import { suites as install } from './install/suite';
import { suite as java } from './java/suite';
import { suite as shareState } from './kafka-log-dirs/share-state';
import { suites as kafkaDirs } from './kafka-log-dirs/suite';
import { suite as kafkaTools } from './kafka-tools/suite';
import { suite as kafkajs } from './kafkajs/suite';
import { suite as kcat } from './kcat/suite';
import { suite as librdkafkaGroups } from './librdkafka/consumer-protocol';
import { suites as librdkafkaShare } from './librdkafka/share-consumer';
import { suite as librdkafka } from './librdkafka/suite';
import { checkLongTests, isLongTest, testsOf } from './long-tests';
import { suite as mixed } from './mixed/suite';
import { suites as moving } from './moving/suite';
import { suite as oldClients } from './old-clients/suite';
import { suites as packages } from './packages/suite';
import { suite as prometheus } from './prometheus/suite';
import { suite as registryAvro } from './registry/avro';
import { suite as registryProtoc } from './registry/protobuf';
import { suites as serializers } from './registry/serializers';
import { suites as randomResets } from './reset/random';
import { suite as resetStreams } from './reset/streams';
import { suites as reset } from './reset/suite';
import { suites as security } from './security/suite';
import { suites as share } from './share/suite';
import * as streamsGroups from './streams/groups';
import { suite as streams } from './streams/suite';
import { commandLine, numberOf, oneOf } from './support/command-line';
import { commonOptions } from './support/ottla';
import { type Command, runSuites } from './support/runner';
import type { AnySuite } from './support/suite';
import { suite as torture } from './torture/suite';
import { suites as windows } from './windows/suite';

/**
 * CI runs `waiting` and `computing` at the same time, each in a process of its own, and then
 * `alone`. Put a new suite into `alone` unless you have seen it pass on a very busy machine.
 */
const PARTS: Readonly<Record<string, readonly AnySuite[]>> = {
  // These mostly wait for timers and containers. Only their long tests use Kafka's jars, because
  // two processes must not compile Java into the cache at the same time.
  waiting: [
    crash,
    disks,
    torture,
    ...reset,
    ...randomResets,
    resetStreams,
    falsePasses,
    guarantees,
    kcat,
    oldClients,
    ...serializers,
    ...fire,
    ...packages,
    ...image,
  ],
  // These mostly start JVMs, compilers and test runners.
  computing: [
    embed,
    httpMocks,
    ...nodeVersions,
    ...windows,
    ...install,
    ...examples,
    ...commands,
    kafkaTools,
    registryProtoc,
    consoleOfKafka,
    cluster,
    java,
    ...groups,
    ...share,
    mixed,
    ...moving,
    ...security,
    compaction,
    registryAvro,
    ...kafkaDirs,
    shareState,
    streamsGroups.onOttla,
    streamsGroups.onKafka,
    streams,
  ],
  // These have time limits that a busy machine can break.
  alone: [
    prometheus,
    ...diagnoses,
    kafkajs,
    librdkafka,
    librdkafkaGroups,
    ...librdkafkaShare,
    differences,
  ],
};
const SUITES = Object.values(PARTS).flat();
const USAGE = `npm run compat -- [SUITE …] [--checkout DIR] [--only PATTERN] [--oauth] [--rounds N]
                  [--write-docs] [--all] [--short] [--part PART] [--prepare] [--list]
                  [--set KEY=VALUE] [--runs N]

  SUITE         one of: ${[...new Set(SUITES.map(({ name }) => name))].join(', ')}
  --all         without SUITE: also runs the long suites and tests
  --short       with SUITE: leaves out long tests, and skips a suite whose tools are missing
  --part        runs only the suites of one part: ${Object.keys(PARTS).join(', ')}
  --prepare     downloads and builds what the suites need, and runs no test
  --list        prints all suites and tests, and marks the long ones
  --only        runs only the tests (kafkajs: the files) that match this regular expression
  --rounds      kafkajs and examples: runs the tests several times on the same brokers;
                registry-avro: tries that many times as many seeds
  --runs        guarantees: runs each test N times, with its set-ups in turn
  --set         a setting for the brokers that run as the command, for example
                ottla.zero.copy.min.bytes=1

The suite kafkajs has these options, and librdkafka has --only and --write-docs:
  --checkout    a clone of kafkajs; by default, one is created in the cache directory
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
      part: { type: 'string' },
      prepare: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  checkLongTests(SUITES);
  if (values.list) return 'list';
  if (values['write-docs'] && values.only !== undefined) {
    throw new Error('--write-docs needs the results of all tests: remove --only');
  }
  commonOptions.push(...values.set.flatMap((setting) => ['--set', setting]));
  const known = SUITES.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`there is no suite '${unknown}'`);
  const part = values.part && PARTS[oneOf('part', Object.keys(PARTS), values.part)];
  const areNamed = names.length > 0 && !values.short;
  return {
    suites: (part || SUITES).filter(({ name, isLong }) =>
      names.length === 0 ? values.all || isLong !== true : names.includes(name),
    ),
    areNamed,
    onlyPrepares: values.prepare,
    options: {
      checkout: values.checkout,
      only: values.only,
      usesOauth: values.oauth,
      rounds: numberOf('rounds', values.rounds),
      runs: values.runs === undefined ? undefined : numberOf('runs', values.runs),
      includesLong: values.all || areNamed || values['write-docs'],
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
  for (const suite of SUITES) {
    say(`${suite.name}${suite.isLong ? ' (long)' : ''}`);
    for (const test of testsOf(suite)) {
      say(`  ${test}${isLongTest(suite.name, test) ? ' (long)' : ''}`);
    }
  }
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
