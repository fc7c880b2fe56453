import { explainLagDifference } from '../../../src/tools/admin/lag';

test.each([
  [10, { count: 40, isExact: false }, /lower because it omits partitions without a commit/],
  [0, { count: 15, isExact: false }, /lower because it omits partitions without a commit/],
  [7, { count: 2, isExact: true }, /higher because it includes transaction markers/],
  [7, null, /unknown, so Kafka's lag may be too low/],
])('a lag of %d beside the unread records %j is explained', (lag, unread, text) => {
  expect(explainLagDifference(lag, unread)).toMatch(text);
});

test('a lag that is unknown or equals the unread records needs no explanation', () => {
  expect(explainLagDifference(null, { count: 40, isExact: false })).toBeNull();
  expect(explainLagDifference(10, { count: 10, isExact: true })).toBeNull();
});
