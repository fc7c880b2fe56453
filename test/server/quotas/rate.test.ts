import { monotonicMs } from '../../../src/base/times';
import { type Meter, Rate, TokenBucket } from '../../../src/server/quotas/rate';

/** Kafka's defaults. */
const WINDOWS = { count: 11, lengthMs: 1000 };
const LIMIT = 100;

/** Records values at these times, and returns the waiting time after each of them. */
const waits = (meter: Meter, values: readonly (readonly [atMs: number, value: number])[]) =>
  values.map(([atMs, value]) => {
    meter.record(value, LIMIT, monotonicMs(atMs));
    return meter.throttleTimeMs(LIMIT, monotonicMs(atMs));
  });

describe('Rate', () => {
  test('a client may use ten seconds of its quota at once, and then waits for the excess', () => {
    expect(waits(new Rate(WINDOWS), [[0, 1000]])).toEqual([0]);
    expect(waits(new Rate(WINDOWS), [[0, 1500]])).toEqual([5000]);
    expect(
      waits(new Rate(WINDOWS), [
        [0, 1000],
        [500, 500],
      ]),
    ).toEqual([0, 4500]);
  });

  test('what is older than all windows does not count', () => {
    const rate = new Rate(WINDOWS);
    expect(
      waits(rate, [
        [0, 100_000],
        [11_000, 1000],
      ]),
    ).toEqual([990_000, 0]);
    expect(rate.isIdle(monotonicMs(21_999))).toBe(false);
    expect(rate.isIdle(monotonicMs(22_000))).toBe(true);
  });

  test('a steady client is never throttled at its quota, and soon above it', () => {
    const steady = (value: number) =>
      waits(
        new Rate(WINDOWS),
        Array.from({ length: 100 }, (_, second) => [second * 1000, value] as const),
      );
    expect(Math.max(...steady(LIMIT * 0.9))).toBe(0);
    expect(Math.max(...steady(LIMIT * 1.5))).toBeGreaterThan(0);
  });
});

describe('TokenBucket', () => {
  test('the bucket has the tokens of all windows, and fills up again at the rate of the quota', () => {
    const bucket = new TokenBucket(WINDOWS);
    expect(
      waits(bucket, [
        [5000, 1100],
        [5000, 50],
        [5400, 0],
        [5500, 0],
      ]),
    ).toEqual([0, 500, 100, 0]);
    // It never has more.
    expect(waits(bucket, [[1_000_000, 1101]])).toEqual([10]);
  });

  test('a bucket is idle after all windows, unless it is in debt', () => {
    const [used, inDebt] = [new TokenBucket(WINDOWS), new TokenBucket(WINDOWS)];
    waits(used, [[5000, 1100]]);
    waits(inDebt, [[5000, 9000]]);
    expect([15_999, 16_000].map((atMs) => used.isIdle(monotonicMs(atMs)))).toEqual([false, true]);
    expect(inDebt.isIdle(monotonicMs(16_000))).toBe(false);
  });
});
