/** Compares the results of Jest with `expected.tsv`. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Counts } from '../support/suite';

/** `slow` means that the test passes only if the broker is slow enough, so it may be repeated. */
type Expected = 'passed' | 'failed' | 'skipped' | 'slow';

export interface TestResult {
  readonly file: string;
  readonly name: string;
  readonly status: 'passed' | 'failed' | 'skipped';
  readonly message: string;
}

export interface Comparison extends TestResult {
  /** Undefined if `expected.tsv` does not have the test. */
  readonly expected: Expected | undefined;
}

/** What Jest writes with `--json`. */
interface JestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[] | null;
    }[];
  }[];
}

const GROUPS = ['admin', 'broker', 'cluster', 'consumer', 'network', 'producer', 'other'];

/** Reads a report of Jest. A file that could not be loaded has no tests in it, only a message. */
export function readReport(reportFile: string, checkout: string): TestResult[] {
  const { testResults } = JSON.parse(readFileSync(reportFile, 'utf8')) as JestReport;
  return testResults.flatMap(({ name: path, message, assertionResults }) => {
    const file = relative(checkout, path);
    if (assertionResults.length === 0) {
      return [{ file, name: 'the file is loaded', status: 'failed' as const, message }];
    }
    return assertionResults.map(({ fullName, status, failureMessages }) => ({
      file,
      name: fullName,
      status: status === 'passed' || status === 'failed' ? status : ('skipped' as const),
      message: failureMessages?.[0] ?? '',
    }));
  });
}

/**
 * Returns each result with what was expected. Expected tests without a result count as skipped,
 * unless only some files were run.
 */
export function compare(
  results: readonly TestResult[],
  mode: 'normal' | 'oauthbearer',
  isComplete: boolean,
): Comparison[] {
  const expected = readExpected(mode);
  const compared = results.map((result): Comparison => {
    // Some tests have the same name. They run in the order of the list.
    return { ...result, expected: expected.get(keyOf(result))?.shift() };
  });
  if (!isComplete) return compared;
  for (const [key, rest] of expected) {
    const [file = '', name = ''] = key.split('\t');
    const missing = { file, name, status: 'skipped' as const, message: 'The test did not run.' };
    compared.push(...rest.map((one) => ({ ...missing, expected: one })));
  }
  return compared;
}

function isAsExpected({ status, expected }: Comparison): boolean {
  return status === (expected === 'slow' ? 'passed' : expected);
}

/** Tests that fail as expected count as skipped, so that the counts say whether all is well. */
export function countsOf(compared: readonly Comparison[]): Counts {
  const failed = compared.filter((test) => !isAsExpected(test)).length;
  const passed = compared.filter((test) => test.status === 'passed' && isAsExpected(test)).length;
  return { passed, failed, skipped: compared.length - passed - failed };
}

/** A table with a row for each group of tests, and the tests with an unexpected result. */
export function reportOf(compared: readonly Comparison[]): string {
  const rowOf = (group: string, tests: readonly Comparison[]): (string | number)[] => {
    const count = (status: string) => tests.filter((test) => test.status === status).length;
    const unexpected = tests.filter((test) => !isAsExpected(test)).length;
    return [group, count('passed'), count('failed'), count('skipped'), unexpected];
  };
  const rows = [
    ['group', 'passed', 'failed', 'skipped', 'unexpected'],
    ...GROUPS.map((group) =>
      rowOf(
        group,
        compared.filter(({ file }) => groupOf(file) === group),
      ),
    ),
    rowOf('all', compared),
  ];
  const unexpected = compared.filter((test) => !isAsExpected(test));
  return [
    ...unexpected.map(({ file, name, status, expected, message }) => {
      const [withoutStack] = message.split(/^ +at /m);
      return `${status} instead of ${expected}: ${file}: ${name}\n${withoutStack}`;
    }),
    ...rows.map((row) =>
      row
        .map((cell) => `${cell}`.padEnd(11))
        .join('')
        .trimEnd(),
    ),
  ].join('\n');
}

function groupOf(file: string): string {
  const group = file.split('/')[1] ?? '';
  return GROUPS.includes(group) ? group : 'other';
}

/** The expected results by file and name. */
function readExpected(mode: 'normal' | 'oauthbearer'): Map<string, Expected[]> {
  const [, ...lines] = readFileSync(join(__dirname, 'expected.tsv'), 'utf8').trim().split('\n');
  const expected = new Map<string, Expected[]>();
  for (const line of lines) {
    const [normal, oauthbearer, file = '', name = ''] = line.split('\t');
    const result = mode === 'normal' ? normal : oauthbearer;
    if (result === undefined || result === '') continue;
    const key = keyOf({ file, name });
    expected.set(key, [...(expected.get(key) ?? []), result as Expected]);
  }
  return expected;
}

const keyOf = ({ file, name }: { file: string; name: string }): string => `${file}\t${name}`;
