/**
 * Runs tests with real clients: `npm run compat [-- kcat java …]`. If the tools of a suite are
 * missing, it is skipped and the reason is printed. Prints `N passed, N failed, N skipped` at the
 * end.
 */

import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { suite as cluster } from './cluster/suite';
import { suites as commands } from './commands/suite';
import { suite as compaction } from './compaction/suite';
import { suite as crash } from './crash/suite';
import { suites as examples } from './embed/examples';
import { suites as nodeVersions } from './embed/node-versions';
import { suite as embed } from './embed/suite';
import { suites as fire } from './fire/suite';
import { suites as groups } from './groups/suite';
import { suite as java } from './java/suite';
import { suites as kafkaFolders } from './kafka-folders/suite';
import { suite as kafkajs } from './kafkajs/suite';
import { suite as kcat } from './kcat/suite';
import { suites as librdkafkaGroups } from './librdkafka/consumer-protocol';
import { suite as librdkafka } from './librdkafka/suite';
import { suite as mixed } from './mixed/suite';
import { suite as oldClients } from './old-clients/suite';
import { suites as reset } from './reset/suite';
import { suites as security } from './security/suite';
import { suite as streams } from './streams/suite';
import { stopKafkaTools } from './support/apache-kafka';
import { commandLine, numberOf } from './support/command-line';
import { startOttla, temporaryFolder } from './support/ottla';
import type {
  ClientTestsSuite,
  ForeignSuite,
  OwnBrokersSuite,
  SuiteOptions,
} from './support/suite';
import { suite as torture } from './torture/suite';
import { suites as windows } from './windows/suite';

const SUITES: readonly (ForeignSuite | OwnBrokersSuite | ClientTestsSuite)[] = [
  crash,
  torture,
  cluster,
  embed,
  ...nodeVersions,
  ...windows,
  ...commands,
  ...reset,
  ...examples,
  kcat,
  kafkajs,
  librdkafka,
  oldClients,
  java,
  ...groups,
  ...librdkafkaGroups,
  mixed,
  ...security,
  compaction,
  ...kafkaFolders,
  streams,
  ...fire,
];
const USAGE = `npm run compat -- [SUITE …] [--checkout DIR] [--only PATTERN] [--oauth] [--rounds N]
                  [--write-docs] [--all]

  SUITE         one of: ${[...new Set(SUITES.map(({ name }) => name))].join(', ')}
  --all         without SUITE: also runs the long suites
  --only        runs only the tests (kafkajs: the files) that match this regular expression
  --rounds      kafkajs and examples: runs the tests several times on the same brokers

The suite kafkajs has these options, and librdkafka has --only and --write-docs:
  --checkout    a clone of kafkajs; by default, one is created in the cache folder
  --oauth       runs the tests of OAUTHBEARER instead of all others
  --write-docs  writes the results into docs/compatibility.md`;
const tally = { passed: 0, failed: 0, skipped: 0 };

void main(commandLine(USAGE, parse));

interface Command {
  readonly suites: typeof SUITES;
  readonly options: SuiteOptions;
}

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
      all: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  if (values['write-docs'] && values.only !== undefined) {
    throw new Error('--write-docs needs the results of all tests: remove --only');
  }
  const known = SUITES.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`there is no suite '${unknown}'`);
  return {
    suites: SUITES.filter(({ name, isLong }) =>
      names.length === 0 ? values.all || isLong !== true : names.includes(name),
    ),
    options: {
      checkout: values.checkout,
      only: values.only,
      usesOauth: values.oauth,
      rounds: numberOf('rounds', values.rounds),
      writesDocs: values['write-docs'],
    },
  };
}

async function main({ suites, options }: Command): Promise<void> {
  execFileSync(process.execPath, ['scripts/build.js'], { stdio: 'inherit' });
  for (const suite of suites.flatMap((each) => matching(each, options.only))) {
    const reason = await suite.missing(options);
    const cases = 'cases' in suite ? suite.cases : [suite];
    if (reason !== undefined) {
      tally.skipped += cases.length;
      say(`${suite.name}: ${cases.length} skipped, since ${reason}`);
    } else if ('runTests' in suite) {
      await runClientTests(suite, options);
    } else if (suite.broker === 'shared') {
      await runShared(suite);
    } else {
      for (const one of suite.cases) await runCase(suite.name, one.name, () => one.run(options));
    }
    stopKafkaTools();
  }
  say(`${tally.passed} passed, ${tally.failed} failed, ${tally.skipped} skipped`);
  // After a failed test, a client that still retries would keep the process running.
  process.exit(tally.failed === 0 ? 0 : 1);
}

/** The suite with only the tests whose names match; nothing if there are none. */
function matching<Suite extends (typeof SUITES)[number]>(suite: Suite, pattern = ''): Suite[] {
  if (!('cases' in suite)) return [suite];
  const cases = suite.cases.filter(({ name }) => new RegExp(pattern).test(name));
  return cases.length === 0 ? [] : [{ ...suite, cases }];
}

async function runClientTests(suite: ClientTestsSuite, options: SuiteOptions): Promise<void> {
  try {
    const counts = await suite.runTests(options);
    tally.passed += counts.passed;
    tally.failed += counts.failed;
    tally.skipped += counts.skipped;
  } catch (error) {
    tally.failed++;
    say(`${suite.name}: FAILED\n${error instanceof Error ? error.message : String(error)}`);
  }
}

async function runShared(suite: ForeignSuite): Promise<void> {
  const folder = temporaryFolder();
  const ottla = await startOttla(folder.path);
  try {
    for (const one of suite.cases) await runCase(suite.name, one.name, () => one.run(ottla));
    await runCase(suite.name, 'the broker logged no warning', async () => {
      const printed = ottla.server.output.split('\n').slice(1).join('\n').trim();
      if (printed !== '') throw new Error(printed);
    });
  } finally {
    await ottla.stop();
    folder.end();
  }
}

async function runCase(suite: string, name: string, body: () => Promise<void>): Promise<void> {
  const startedAt = Date.now();
  try {
    await body();
    tally.passed++;
    say(`${suite}: ${name} (${Date.now() - startedAt} ms)`);
  } catch (error) {
    tally.failed++;
    say(`${suite}: FAILED ${name}\n${error instanceof Error ? error.message : String(error)}`);
  }
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
