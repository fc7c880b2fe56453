/**
 * `checkGuarantee` gives the right verdict for services that write to PostgreSQL, and for the
 * defaults of frameworks. Each run has a broker and tables of its own.
 */

import { missingPostgres, type Postgres, startPostgres } from '../../support/postgres';
import { selectTests } from '../../support/sample';
import type { ClientTestsSuite, SuiteOptions } from '../../support/suite';
import { withTimeout } from '../../support/timeout';
import { HostPool, missingLibrary } from '../services/host';
import { runCheck } from './check';
import { crashAndRestart, expectRows } from './crashes';
import { expectTableInGuide, FRAMEWORK_CHECKS } from './frameworks';
import { DESIGNS, PLATFORMS, verdictOf, WALLET_CHECKS } from './wallets';

const NAME = 'sinks';
/** The checks mostly wait, but all brokers share this process. */
const CONCURRENCY = 40;

const CHECKS = [...WALLET_CHECKS, ...FRAMEWORK_CHECKS];
const CRASH_TESTS = PLATFORMS.flatMap((platform) =>
  DESIGNS.map((design) => {
    const name = `kill -9: ${platform.name}, ${design.name}: ${verdictOf(design)}`;
    return { name, isLong: true, matrix: 'crashes', platform, design };
  }),
);
const TABLE_TEST = { name: "the guide has the table of the frameworks' defaults", isLong: false };

const print = (line: string) => process.stdout.write(`${NAME}: ${line}\n`);

/** Prints the result, and returns whether the test has passed. */
async function runTest(name: string, body: () => unknown): Promise<boolean> {
  try {
    await withTimeout(body());
  } catch (error) {
    print(`FAILED ${name}\n${error}\n`);
    return false;
  }
  print(name);
  return true;
}

/** For example `20 of 20 runs, median 2.5 s, longest 3.1 s`. */
function summaryOf(durationsMs: readonly number[], runs: number): string {
  const seconds = [...durationsMs].sort((a, b) => a - b).map((ms) => (ms / 1000).toFixed(1));
  const count = `${seconds.length} of ${runs} runs`;
  if (seconds.length === 0) return count;
  const median = seconds[Math.floor(seconds.length / 2)];
  return `${count}, median ${median} s, longest ${seconds.at(-1)} s`;
}

/** Returns for each check whether all its runs have passed. */
async function runChecks(options: SuiteOptions, postgres: Postgres): Promise<boolean[]> {
  const { runs = 1 } = options;
  const checks = selectTests(CHECKS, options);
  const results = checks.map((check) => ({ check, durationsMs: [] as number[] }));
  const queue = Array.from({ length: runs }, () => results).flat();
  const hosts = new HostPool();
  const work = async () => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      try {
        next.durationsMs.push(await withTimeout(runCheck(next.check, postgres, hosts)));
      } catch (error) {
        print(`FAILED ${next.check.name}\n${error}\n`);
      }
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  await hosts.kill();
  for (const { check, durationsMs } of results) {
    print(`${check.name} (${summaryOf(durationsMs, runs)})`);
  }
  return results.map(({ durationsMs }) => durationsMs.length === runs);
}

/** The platforms take turns, so that their short sessions do not expire for lack of CPU time. */
async function runCrashTests(options: SuiteOptions, postgres: Postgres): Promise<boolean[]> {
  const results: boolean[] = [];
  const selected = selectTests(CRASH_TESTS, options);
  for (const platform of new Set(selected.map((test) => test.platform))) {
    const tests = selected.filter((test) => test.platform === platform);
    const designs = tests.map(({ design }) => design);
    const crash = crashAndRestart(platform, designs, postgres);
    for (const { name, design } of tests) {
      results.push(await runTest(name, async () => expectRows(design, await crash)));
    }
  }
  return results;
}

export const suite: ClientTestsSuite = {
  name: NAME,
  tests: [TABLE_TEST, ...CRASH_TESTS, ...CHECKS],
  async missing(options) {
    const libraries = new Set([
      ...selectTests(CHECKS, options).map(({ service }) => service.library),
      ...selectTests(CRASH_TESTS, options).map(({ platform }) => platform.library),
    ]);
    let reason = await missingPostgres();
    for (const library of libraries) reason ??= await missingLibrary(library);
    return reason;
  },
  async runTests(options) {
    const results: boolean[] = [];
    if (selectTests([TABLE_TEST], options).length > 0) {
      results.push(await runTest(TABLE_TEST.name, expectTableInGuide));
    }
    const postgres = await startPostgres();
    try {
      results.push(...(await runCrashTests(options, postgres)));
      results.push(...(await runChecks(options, postgres)));
    } finally {
      await postgres.stop();
    }
    const passed = results.filter(Boolean).length;
    return { passed, failed: results.length - passed, skipped: 0 };
  },
};
