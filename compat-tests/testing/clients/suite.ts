/** Runs the snippets of docs/guides/clients.md, and prints how long their tests take. */

import { sample } from '../../support/sample';
import type { ClientTestsSuite, SuiteOptions } from '../../support/suite';
import { withTimeout } from '../../support/timeout';
import { type Library, missingLibrary } from '../services/host';
import { checkMistake, checkSnippet } from './checks';
import type { Result } from './ordinary-tests';
import { SNIPPETS, type Snippet } from './snippets';

const NAME = 'clients';
/** The services mostly wait. More of them would distort the times on two cores. */
const CONCURRENCY = 4;

interface Test {
  readonly name: string;
  readonly library: Library;
  readonly isLong: boolean;
  /** Returns the figures to print. */
  run(options: SuiteOptions): Promise<string>;
}

const print = (line: string) => process.stdout.write(`${NAME}: ${line}\n`);

function createTest(snippet: Snippet): Test {
  return {
    name: `right tests pass and wrong tests fail with ${snippet.client}`,
    library: snippet.library,
    isLong: !snippet.isShort,
    run: async (options) => formatTimes(await checkSnippet(snippet, options), options),
  };
}

function createControl(snippet: Snippet): Test[] {
  const { client, library, isShort, mistake } = snippet;
  if (mistake === undefined) return [];
  return [
    {
      name: `control: the tests detect ${client} with ${mistake.name}`,
      library,
      isLong: !isShort,
      run: (options) => checkMistake(snippet, mistake, options),
    },
  ];
}

const TESTS = [...SNIPPETS.map(createTest), ...SNIPPETS.flatMap(createControl)];

function formatTimes(results: readonly Result[], { runs }: SuiteOptions): string {
  const summary = `${results.length} correct verdicts, ${formatSeconds(results)}`;
  if (runs === undefined) return summary;
  const names = [...new Set(results.map(({ test }) => test))].sort();
  const lines = names.map(
    (name) => `  ${formatSeconds(results.filter(({ test }) => test === name))}  ${name}`,
  );
  return [summary, ...lines].join('\n');
}

function formatSeconds(results: readonly Result[]): string {
  const times = results.map(({ seconds }) => seconds);
  const mean = times.reduce((sum, seconds) => sum + seconds) / times.length;
  return `mean ${mean.toFixed(2)} s, longest ${Math.max(...times).toFixed(2)} s`;
}

function selectTests(options: SuiteOptions, say: (line: string) => void): Test[] {
  const { only = '', includesLong, sampleSeed } = options;
  const matching = TESTS.filter(({ name }) => new RegExp(only).test(name));
  const longTests = matching.filter(({ isLong }) => isLong && includesLong);
  const sampled = sample('long tests', longTests, 2, sampleSeed, say);
  return matching.filter((test) => !test.isLong || sampled.includes(test));
}

export const suite: ClientTestsSuite = {
  name: NAME,
  tests: TESTS,
  async missing(options) {
    for (const { library } of selectTests(options, () => undefined)) {
      const reason = await missingLibrary(library);
      if (reason !== undefined) return reason;
    }
    return undefined;
  },
  async runTests(options) {
    print(`--seed ${options.seed} chooses the order of the tests`);
    const counts = { passed: 0, failed: 0, skipped: 0 };
    const queue = selectTests(options, print).values();
    async function work(): Promise<void> {
      for (const test of queue) {
        try {
          print(`${test.name}: ${await withTimeout(test.run(options), options.runs)}`);
          counts.passed++;
        } catch (error) {
          print(`FAILED ${test.name}\n${error}`);
          counts.failed++;
        }
      }
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
    return counts;
  },
};
