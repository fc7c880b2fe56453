import { monotonicMs } from '../../src/base/times';
import {
  isThrottled,
  parseThrottledReplicas,
  ReplicationQuotaManager,
} from '../../src/replication/quota-manager';

function setUp(bytesPerSecond: number) {
  const state = { nowMs: 0, bytesPerSecond };
  const throttle = new ReplicationQuotaManager({
    clock: { monotonicMs: () => monotonicMs(state.nowMs) },
    windowCount: 3,
    windowMs: 1000,
    bytesPerSecond: () => state.bytesPerSecond,
  });
  return { state, throttle };
}

test('the quota is exceeded by a burst until enough time has passed', () => {
  const { state, throttle } = setUp(1000);
  throttle.record(1000);
  expect(throttle.isQuotaExceeded).toBe(false);
  throttle.record(500);
  expect(throttle.isQuotaExceeded).toBe(true);
  // The pause is never longer than one window.
  expect(throttle.throttleTimeMs()).toBe(500);
  state.nowMs = 1499;
  expect(throttle.isQuotaExceeded).toBe(true);
  state.nowMs = 1500;
  expect(throttle.isQuotaExceeded).toBe(false);
});

test('traffic before the oldest window does not count', () => {
  const { state, throttle } = setUp(10);
  throttle.record(1_000_000);
  state.nowMs = 2999;
  expect(throttle.isQuotaExceeded).toBe(true);
  state.nowMs = 3000;
  expect(throttle.isQuotaExceeded).toBe(false);
});

test('steady traffic may use the whole quota, but not more', () => {
  const flow = (bytes: number): boolean => {
    const { state, throttle } = setUp(1000);
    let wasExceeded = false;
    for (; state.nowMs < 10_000; state.nowMs += 100) {
      throttle.record(bytes);
      wasExceeded ||= throttle.isQuotaExceeded;
    }
    return wasExceeded;
  };
  expect(flow(90)).toBe(false);
  expect(flow(150)).toBe(true);
});

test('without a quota nothing is exceeded, and the quota can change at any time', () => {
  const { state, throttle } = setUp(Number.POSITIVE_INFINITY);
  throttle.record(1e12);
  expect(throttle.isQuotaExceeded).toBe(false);
  state.bytesPerSecond = 1;
  expect(throttle.isQuotaExceeded).toBe(true);
});

test('throttled replicas are a list of partition:broker, or all', () => {
  const some = parseThrottledReplicas(['0:1', '2:3']);
  expect([isThrottled(some, 0, 1), isThrottled(some, 2, 3)]).toEqual([true, true]);
  expect([isThrottled(some, 0, 3), isThrottled(some, 1, 1)]).toEqual([false, false]);
  expect(isThrottled(parseThrottledReplicas(['*']), 7, 7)).toBe(true);
  expect(isThrottled(parseThrottledReplicas([]), 0, 1)).toBe(false);
});

test.each([
  [999, false],
  [1000, true],
])('bytes from %i ms after the start of a window outlast it: %s', (delayMs, isExceeded) => {
  const { state, throttle } = setUp(10);
  state.nowMs = 50_000;
  throttle.record(1);
  state.nowMs += delayMs;
  throttle.record(100);
  expect(throttle.isQuotaExceeded).toBe(true);
  state.nowMs = 53_000;
  expect(throttle.isQuotaExceeded).toBe(isExceeded);
});

test('empty responses do not save up quota for a later burst', () => {
  const { state, throttle } = setUp(1000);
  throttle.record(0);
  state.nowMs = 2000;
  throttle.record(1500);
  expect(throttle.isQuotaExceeded).toBe(true);
});

test.each([
  [0, 1000],
  [1, 1000],
  [999, 10],
  [Infinity, 0],
])('with a quota of %d, 1,000 bytes cause a pause of %i ms', (bytesPerSecond, pauseMs) => {
  const { throttle } = setUp(bytesPerSecond);
  throttle.record(1000);
  expect(throttle.throttleTimeMs()).toBe(pauseMs);
});
