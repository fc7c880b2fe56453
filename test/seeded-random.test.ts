/** A search that ignores its seed would try the same case every time. */
import { seededRandom } from './support/seeded-random';

test.each([0, 10, 100])('seeds with a prefix of %d characters give different numbers', (length) => {
  const seeds = ['1', '2', '3'].map((end) => 'x'.repeat(length) + end);
  expect(new Set(seeds.map((seed) => seededRandom(seed)(2 ** 30))).size).toBe(3);
});
