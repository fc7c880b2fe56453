import { type Counts, checkCounts, WITH_CONSOLE } from '../../bench/instruction-limits';

const failures = (counts: Counts, recorded: Counts): boolean[] =>
  checkCounts(counts, recorded).map(({ hasFailed }) => hasFailed);

test.each([
  [500, false],
  [1049, false],
  [1051, true],
  [0, true],
  [Number.NaN, true],
])('a count of %d with a record of 1,000 fails: %p', (count, hasFailed) => {
  expect(failures({ Produce: count }, { Produce: 1000 })).toEqual([hasFailed]);
});

test('a count without a record fails', () => {
  expect(failures({ Produce: 1000 }, { Fetch: 1000 })).toEqual([true]);
});

test.each([
  [1049, false],
  [1051, true],
])('%d with the console and 1,000 without fails, even if recorded: %p', (count, hasFailed) => {
  const counts = { Produce: 1000, [`Produce${WITH_CONSOLE}`]: count };
  expect(failures(counts, counts)).toEqual([false, hasFailed]);
});
