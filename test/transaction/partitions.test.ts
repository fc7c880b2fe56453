/** The set of partitions in a transaction. */
import { withPartitions } from '../../src/transaction/transaction';

test('adding many partitions copies those of a topic only once, and keeps the old state', () => {
  const old = new Set([0]);
  const added = [1, 2, 3].map((partition) => ({ topic: 'a', partition }));
  const iterations = jest.spyOn(Set.prototype, Symbol.iterator as never);
  const all = withPartitions(new Map([['a', old]]), added);
  const copies = iterations.mock.calls.length;
  iterations.mockRestore();
  expect(copies).toBe(1);
  expect(all).toEqual(new Map([['a', new Set([0, 1, 2, 3])]]));
  expect(old).toEqual(new Set([0]));
});
