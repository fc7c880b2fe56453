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
import { suite as disks } from './disks/suite';
import { suites as examples } from './embed/examples';
import { suite as httpMocks } from './embed/mocks';
import { suites as nodeVersions } from './embed/node-versions';
import { suite as embed } from './embed/suite';
import { suite as falsePasses } from './false-passes/suite';
import { suites as fire } from './fire/suite';
import { suites as groups } from './groups/suite';
import { suites as image } from './image/suite';
import { suites as install } from './install/suite';
import { suite as java } from './java/suite';
import { suite as shareState } from './kafka-folders/share-state';
import { suites as kafkaFolders } from './kafka-folders/suite';
import { suite as kafkaTools } from './kafka-tools/suite';
import { suite as kafkajs } from './kafkajs/suite';
import { suite as kcat } from './kcat/suite';
import { suites as librdkafkaGroups } from './librdkafka/consumer-protocol';
import { suites as librdkafkaShare } from './librdkafka/share-consumer';
import { suite as librdkafka } from './librdkafka/suite';
import { suite as mixed } from './mixed/suite';
import { suites as moving } from './moving/suite';
import { suite as oldClients } from './old-clients/suite';
import { suite as prometheus } from './prometheus/suite';
import { suites as randomResets } from './reset/random';
import { suites as reset } from './reset/suite';
import { suites as security } from './security/suite';
import { suites as share } from './share/suite';
import * as streamsGroups from './streams/groups';
import { suite as streams } from './streams/suite';
import { commandLine, numberOf } from './support/command-line';
import { commonOptions } from './support/ottla';
import { type Command, runSuites } from './support/runner';
import type { AnySuite } from './support/suite';
import { suite as torture } from './torture/suite';
import { suites as windows } from './windows/suite';

const SUITES: readonly AnySuite[] = [
  crash,
  disks,
  torture,
  cluster,
  prometheus,
  embed,
  httpMocks,
  ...nodeVersions,
  ...windows,
  ...install,
  ...commands,
  kafkaTools,
  consoleOfKafka,
  ...reset,
  ...randomResets,
  ...examples,
  falsePasses,
  kcat,
  kafkajs,
  librdkafka,
  oldClients,
  java,
  ...groups,
  ...librdkafkaGroups,
  ...share,
  ...librdkafkaShare,
  mixed,
  ...moving,
  ...security,
  compaction,
  ...kafkaFolders,
  shareState,
  streamsGroups.onOttla,
  streamsGroups.onKafka,
  streams,
  ...fire,
  ...image,
];
const USAGE = `npm run compat -- [SUITE …] [--checkout DIR] [--only PATTERN] [--oauth] [--rounds N]
                  [--write-docs] [--all] [--set KEY=VALUE]

  SUITE         one of: ${[...new Set(SUITES.map(({ name }) => name))].join(', ')}
  --all         without SUITE: also runs the long suites and tests
  --only        runs only the tests (kafkajs: the files) that match this regular expression
  --rounds      kafkajs and examples: runs the tests several times on the same brokers
  --set         a setting for the brokers that run as the command, for example
                ottla.zero.copy.min.bytes=1

The suite kafkajs has these options, and librdkafka has --only and --write-docs:
  --checkout    a clone of kafkajs; by default, one is created in the cache folder
  --oauth       runs the tests of OAUTHBEARER instead of all others
  --write-docs  writes the results into docs/compatibility.md`;

void main(commandLine(USAGE, parse));

/** Returns undefined if the user asks for help. Throws if there is no such suite or option. */
function parse(args: readonly string[]): Command | undefined {
  const { values, positionals: names } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      checkout: { type: 'string' },
      only: { type: 'string' },
      oauth: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '1' },
      'write-docs': { type: 'boolean', default: false },
      set: { type: 'string', multiple: true, default: [] },
      all: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  if (values['write-docs'] && values.only !== undefined) {
    throw new Error('--write-docs needs the results of all tests: remove --only');
  }
  commonOptions.push(...values.set.flatMap((setting) => ['--set', setting]));
  const known = SUITES.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`there is no suite '${unknown}'`);
  return {
    suites: SUITES.filter(({ name, isLong }) =>
      names.length === 0 ? values.all || isLong !== true : names.includes(name),
    ),
    areNamed: names.length > 0,
    options: {
      checkout: values.checkout,
      only: values.only,
      usesOauth: values.oauth,
      rounds: numberOf('rounds', values.rounds),
      includesLong: values.all || names.length > 0 || values['write-docs'],
      writesDocs: values['write-docs'],
    },
  };
}

async function main(command: Command): Promise<void> {
  // Node.js exits by itself if a test waits for something that can no longer happen.
  process.exitCode = 1;
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  const { passed, failed, skipped } = await runSuites(command, say);
  say(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  // After a failed test, a client that still retries would keep the process running.
  process.exit(failed === 0 ? 0 : 1);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
