/** The timers and gaps of the real clock. The tests control Node's time and its timer. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type * as NodeClock from '../../../src/platform/clock/node-clock';
import { type Clock, TOLERATED_LATENESS_MS } from '../../../src/platform/platform';

let nowMs = 0;
/** A clock has at most one native timer at a time. */
let nativeTimer: { readonly dueMs: number; readonly callback: () => void } | undefined;

jest.doMock('node:perf_hooks', () => ({ performance: { now: () => nowMs } }));
jest.doMock('node:timers', () => ({
  setImmediate,
  setTimeout(callback: () => void, delayMs: number) {
    expect(nativeTimer).toBeUndefined();
    nativeTimer = { dueMs: nowMs + delayMs, callback };
    return { unref: jest.fn() };
  },
  clearTimeout() {
    nativeTimer = undefined;
  },
}));
// The module stores these functions when it is loaded.
const { nodeClock }: typeof NodeClock = require('../../../src/platform/clock/node-clock');

let clock: Clock;
let events: string[];

beforeEach(() => {
  nowMs = 0;
  nativeTimer = undefined;
  events = [];
  clock = nodeClock();
  clock.onGap((gapMs) => events.push(`gap of ${gapMs}`));
});

function setNamedTimer(delayMs: number, name: string): void {
  clock.setTimer(delayMs, () => events.push(`${name} at ${nowMs}`));
}

/** Lets time pass while the event loop does not run. */
function block(durationMs: number): void {
  nowMs += durationMs;
}

/** Lets time pass while the event loop runs. */
async function runUntil(endMs: number): Promise<void> {
  while (nativeTimer !== undefined && nativeTimer.dueMs <= endMs) {
    const { dueMs, callback } = nativeTimer;
    nativeTimer = undefined;
    nowMs = Math.max(nowMs, dueMs);
    callback();
    await nextTurn();
  }
  nowMs = endMs;
}

test('a new timer can fire before the existing ones', async () => {
  setNamedTimer(150, 'late');
  await runUntil(10);
  setNamedTimer(10, 'soon');
  await runUntil(1000);
  expect(events).toEqual(['soon at 20', 'late at 150']);
});

test('time during which the process was stopped does not count, and is reported', async () => {
  setNamedTimer(100, 'timer');
  block(700);
  const countedMs = 100 + TOLERATED_LATENESS_MS;
  expect(clock.monotonicMs()).toBe(countedMs);

  setImmediate(() => events.push('sockets are read'));
  await runUntil(750);
  expect(events).toEqual(['sockets are read', 'gap of 600', 'timer at 700']);
  expect(clock.monotonicMs()).toBe(countedMs + 50);
});

test('a turn that is late still sees how long its work takes', () => {
  setNamedTimer(0, 'timer');
  block(TOLERATED_LATENESS_MS + 20);
  expect(clock.monotonicMs()).toBe(TOLERATED_LATENESS_MS);
  expect(clock.preciseMs()).toBe(TOLERATED_LATENESS_MS + 20);
});

test('a callback that blocks the event loop does not make later timers fire early', async () => {
  clock.setTimer(10, () => block(600));
  setNamedTimer(500, 'timer');
  await runUntil(2000);
  expect(events).toEqual(['gap of 600', `timer at ${500 + 600 - TOLERATED_LATENESS_MS}`]);
});

test('idle time is not a gap', async () => {
  setNamedTimer(20, 'first');
  await runUntil(1000);
  setNamedTimer(20, 'second');
  await runUntil(2000);
  expect(events).toEqual(['first at 20', 'second at 1020']);
  expect(clock.monotonicMs()).toBe(2000);
});
