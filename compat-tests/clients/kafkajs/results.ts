/** Compares the results of Jest with `expected.tsv`. */
import { relative, sep } from 'node:path';
import type { Counts } from '../../support/suite';

export type Mode = 'normal' | 'oauthbearer';

export interface ExpectedTest {
  readonly file: string;
  readonly name: string;
  /** `slow` means that the test must pass with a slow cluster, because it races with a fast one. */
  readonly expected: 'passed' | 'skipped' | 'slow' | 'known failure';
  /** Why a known failure fails with any broker. */
  readonly reason: string;
}

export interface TestResult {
  readonly file: string;
  readonly name: string;
  readonly status: 'passed' | 'failed' | 'skipped' | 'missing';
  readonly message: string;
}

type Verdict = 'passed' | 'failed' | 'skipped' | 'known failure';

/** `message` says why it failed. */
export interface Judged extends Omit<TestResult, 'status'> {
  readonly verdict: Verdict;
}

/** The results of files, as `reporter.js` writes them. */
export interface JestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[] | null;
    }[];
  }[];
}

const GROUPS = ['admin', 'broker', 'cluster', 'consumer', 'network', 'producer', 'other'];
const VERDICTS: readonly Verdict[] = ['passed', 'failed', 'skipped', 'known failure'];

/** The tests of one kind of run in the text of `expected.tsv`. */
export function parseExpected(text: string, mode: Mode): ExpectedTest[] {
  const [, ...lines] = text.trim().split('\n');
  return lines.flatMap((line) => {
    const [normal, oauthbearer, file = '', name = '', reason = ''] = line.split('\t');
    const expected = (mode === 'normal' ? normal : oauthbearer) as ExpectedTest['expected'] | '';
    if (expected === 'known failure' && reason === '') throw new Error(`no reason for: ${line}`);
    return expected === '' ? [] : [{ file, name, expected, reason }];
  });
}

/** A file can also fail outside its tests: while it is loaded, or in `afterAll`. */
export function resultsOf({ testResults }: JestReport, checkout: string): TestResult[] {
  return testResults.flatMap(({ name: path, status, message, assertionResults }) => {
    const file = relative(checkout, path).replaceAll(sep, '/');
    const tests = assertionResults.map(
      ({ fullName, status, failureMessages }): TestResult => ({
        file,
        name: fullName,
        status: status === 'passed' || status === 'failed' ? status : 'skipped',
        message: failureMessages?.[0] ?? '',
      }),
    );
    if (status !== 'failed' || tests.some((test) => test.status === 'failed')) return tests;
    return [...tests, { file, name: 'the file as a whole', status, message }];
  });
}

/** Judges each result. An expected test without a result has failed. */
export function judge(results: readonly TestResult[], tests: readonly ExpectedTest[]): Judged[] {
  const left = [...tests];
  const judged = results.map((result) => {
    // Some tests have the same name. They run in the order of the list.
    const index = left.findIndex((test) => isSameTest(test, result));
    return judgeOne(result, index === -1 ? undefined : left.splice(index, 1)[0]);
  });
  const missing = left.map((test) => judgeOne({ ...test, status: 'missing', message: '' }, test));
  return [...judged, ...missing];
}

/** Like `judge`, after Jest was stopped. That is one failure, and the other tests are skipped. */
export function judgeUnfinished(
  results: readonly TestResult[],
  tests: readonly ExpectedTest[],
  reason: string,
): Judged[] {
  const hasRun = (test: Named): boolean => results.some((result) => isSameTest(test, result));
  const left = tests.filter((test) => !hasRun(test));
  const message = `${reason}\n${left.length} tests did not run, and count as skipped.`;
  return [
    ...judge(results, tests.filter(hasRun)),
    ...left.map(({ file, name }): Judged => ({ file, name, verdict: 'skipped', message: '' })),
    { file: 'Jest', name: 'the run as a whole', verdict: 'failed', message },
  ];
}

type Named = Pick<TestResult, 'file' | 'name'>;

export const isSameTest = (one: Named, other: Named): boolean =>
  one.file === other.file && one.name === other.name;

function judgeOne(result: TestResult, test: ExpectedTest | undefined): Judged {
  const { file, name, status, message } = result;
  if (status === 'failed' && test?.expected === 'known failure') {
    return { file, name, verdict: 'known failure', message: test.reason };
  }
  if (test !== undefined && status === (test.expected === 'skipped' ? 'skipped' : 'passed')) {
    return { file, name, verdict: status, message };
  }
  const [withoutStack] = message.split(/^ +at /m);
  const problem = `${status}, but expected.tsv says: ${test?.expected ?? 'nothing'}`;
  return { file, name, verdict: 'failed', message: `${problem}\n${withoutStack}`.trim() };
}

const count = (tests: readonly Judged[], verdict: Verdict): number =>
  tests.filter((test) => test.verdict === verdict).length;

export const countsOf = (tests: readonly Judged[]): Counts & { knownFailures: number } => ({
  passed: count(tests, 'passed'),
  failed: count(tests, 'failed'),
  skipped: count(tests, 'skipped'),
  knownFailures: count(tests, 'known failure'),
});

/** The failures with their reasons, and a table with a row for each group of tests. */
export function reportOf(judged: readonly Judged[]): string {
  const listed = (title: string, wanted: Verdict): string[] =>
    judged
      .filter(({ verdict }) => verdict === wanted)
      .map(({ file, name, message }) => `kafkajs: ${title} ${file}: ${name}\n${message}`);
  const rows = [...GROUPS, 'all'].map((group) => {
    const tests = judged.filter(({ file }) => group === 'all' || groupOf(file) === group);
    return [group, ...VERDICTS.map((verdict) => `${count(tests, verdict)}`)];
  });
  return [
    ...listed('FAILED', 'failed'),
    ...listed('known failure of kafkajs itself, not counted:', 'known failure'),
    ...[['group', ...VERDICTS], ...rows].map((row) =>
      row
        .map((cell) => cell.padEnd(11))
        .join('')
        .trimEnd(),
    ),
  ].join('\n');
}

function groupOf(file: string): string {
  const group = file.split('/')[1] ?? '';
  return GROUPS.includes(group) ? group : 'other';
}
