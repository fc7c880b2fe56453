import { resolve } from 'node:path';
import { skipIf, skipWithoutTool } from './support/skip';

const { longFiles, skipReasons } = require('./support/reporter.js') as {
  longFiles(results: readonly unknown[]): string[];
  skipReasons(results: readonly unknown[]): string[];
};

const file = (name: string, runtime: number) => ({
  testFilePath: resolve(name),
  perfStats: { runtime },
});

test('the reporter names every file that exceeds its share, the longest first', () => {
  const files = [
    file('a.test.ts', 6_000),
    file('b.test.ts', 6_100),
    file('c.slow.test.ts', 59_000),
    file('d.slow.test.ts', 61_000),
  ];
  expect(longFiles(files)).toEqual([
    'd.slow.test.ts took 61.0 s, and its share is 60 s. Split it.',
    'b.test.ts took 6.1 s, and its share is 6 s. Make it faster, or name it *.slow.test.ts.',
  ]);
});

test('the reporter prints each reason for skipped tests once', () => {
  const testResults = [{ fullName: 'a test that ran' }];
  const record = (fullName: string) => void testResults.push({ fullName });
  for (const definition of [test, describe]) {
    const spy = jest.spyOn(definition, 'skip').mockImplementation(record as never);
    Object.assign(spy, { each: () => record });
  }
  const body = () => undefined;
  skipIf(true, 'no shell').test('first', body);
  skipIf(true, 'no shell').test('second', body);
  skipIf(true, 'no signals').test.each([1])('row %d', body);
  skipIf(true, 'no users').describe('block', body);
  jest.restoreAllMocks();
  expect(skipReasons([{ ...file('a.test.ts', 0), testResults }])).toEqual([
    'Skipped in a.test.ts: no shell',
    'Skipped in a.test.ts: no signals',
    'Skipped in a.test.ts: no users',
  ]);
});

test('nothing is skipped on a machine that has what a test needs', () => {
  expect(skipIf(false, 'no shell')).toEqual({ test, describe });
});

test('a missing tool skips a test only outside CI', () => {
  const variables = jest.replaceProperty(process, 'env', { CI: 'true' });
  const inCi = skipWithoutTool('Java', false);
  variables.replaceValue({});
  const outsideCi = skipWithoutTool('Java', false);
  variables.restore();
  expect(inCi.test).toBe(test);
  expect(outsideCi.test).not.toBe(test);
});
