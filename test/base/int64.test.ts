import fc from 'fast-check';
import { int64ToNumber, MAX_INT64 } from '../../src/base/int64';

test('each int64 becomes the same number as with Number()', () => {
  const edges = [0n, -1n, 2n ** 32n, 2n ** 53n + 1n, MAX_INT64, -MAX_INT64 - 1n];
  fc.assert(
    fc.property(fc.bigInt({ min: -MAX_INT64 - 1n, max: MAX_INT64 }), (value) => {
      expect(int64ToNumber(value)).toBe(Number(value));
    }),
    { examples: edges.map((edge): [bigint] => [edge]) },
  );
});
