/** Reads the JSON report of Jest, which Vitest and `projects/hooks/reporter.mjs` print too. */
import { equal, ok } from 'node:assert';
import type { Finished } from '../../support/process';

export interface TestResult {
  readonly title: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
}

export function readTestResults({ stdout }: Finished): TestResult[] {
  const files: { assertionResults: TestResult[] }[] = JSON.parse(stdout).testResults;
  return files.flatMap(({ assertionResults }) => assertionResults);
}

/**
 * A test in the report must fail if its name ends with the text of an error, and only then. It may
 * be skipped only if its name says so, because Vitest also skips the tests of a failed setup.
 */
export function checkVerdicts(output: Finished, count: number): void {
  const results = readTestResults(output);
  equal(results.length, count, output.stdout + output.stderr);
  for (const { title, status, failureMessages } of results) {
    const [, error] = title.split(' fails with ');
    equal(status === 'failed', error !== undefined, `${title}: ${failureMessages}`);
    if (!title.includes('skip')) ok(['passed', 'failed'].includes(status), `${title}: ${status}`);
    if (error !== undefined) ok(failureMessages.join().includes(error), failureMessages.join());
  }
}
