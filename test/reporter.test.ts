import { resolve } from 'node:path';

const { longFiles } = require('./support/reporter.js') as {
  longFiles(results: readonly unknown[]): string[];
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
