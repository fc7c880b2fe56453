/**
 * The real clock. It must keep running in tests with fake timers. So this module stores Node's
 * functions when it is loaded, and takes globals from Node's own context instead of the sandbox of
 * the test runner.
 */
import { performance } from 'node:perf_hooks';
import timers from 'node:timers';
import { runInThisContext } from 'node:vm';
import { monotonicMs, wallMs } from '../../base/times';
import { type Clock, type Timer, TOLERATED_LATENESS_MS } from '../platform';
import { TimerWheel } from './timer-wheel';

const rawMs = performance.now.bind(performance);
const { setTimeout, clearTimeout, setImmediate } = timers;
const wallNow: () => number = runInThisContext('Date.now');
const nextTick: (callback: () => void) => void = runInThisContext('process').nextTick;

const TICK_MS = 10;
/** While timers are set, the clock wakes up at least this often, so that it notices gaps. */
const MAX_SLEEP_MS = 200;

/** Timers of this clock do not keep the process alive. */
export function nodeClock(): Clock {
  const ticker = new Ticker();
  const afterTurn = afterTurnQueue();
  return {
    monotonicMs: () => monotonicMs(Math.floor(ticker.nowMs())),
    preciseMs: rawMs,
    wallMs: () => wallMs(wallNow()),
    setTimer: (delayMs, callback) => ticker.setTimer(delayMs, callback),
    sleep: (delayMs) => new Promise((resolve) => void ticker.setTimer(delayMs, resolve)),
    afterTurn,
    nextTurn: (callback) => void setImmediate(callback),
    onGap: (listener) => ticker.onGap(listener),
  };
}

/** Advances the timer wheel with one native timer, and measures how late that timer fires. */
class Ticker {
  readonly #wheel = new TimerWheel(0);
  readonly #gapListeners = new Set<(gapMs: number) => void>();
  /** Time that does not count, because the event loop did not run. */
  #excludedMs = rawMs();
  /** Time after this moment is a gap. Undefined if no timer is set. */
  #limitRawMs: number | undefined;
  /** When the native timer should fire. Undefined if it is not set. */
  #wakeRawMs: number | undefined;
  #native: NodeJS.Timeout | undefined;
  #isAdvancing = false;

  nowMs(): number {
    return Math.min(rawMs(), this.#limitRawMs ?? Number.POSITIVE_INFINITY) - this.#excludedMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const now = this.nowMs();
    if (this.#wheel.count === 0) this.#wheel.advance(Math.floor(now / TICK_MS), throwLater);
    const dueTick = Math.ceil((now + Math.max(delayMs, 0)) / TICK_MS);
    const timer = this.#wheel.add(dueTick, callback);
    if (!this.#isAdvancing) this.#wakeWithin(dueTick * TICK_MS - now);
    return timer;
  }

  onGap(listener: (gapMs: number) => void): () => void {
    this.#gapListeners.add(listener);
    return () => void this.#gapListeners.delete(listener);
  }

  #wakeWithin(delayMs: number): void {
    const raw = rawMs();
    const wakeRawMs = raw + Math.min(delayMs, MAX_SLEEP_MS);
    if (this.#wakeRawMs !== undefined) {
      // The native timer fires early enough, or is late and will measure its own gap.
      if (this.#wakeRawMs <= wakeRawMs) return;
      clearTimeout(this.#native);
    }
    this.#wakeRawMs = wakeRawMs;
    this.#limitRawMs = wakeRawMs + TOLERATED_LATENESS_MS;
    this.#native = setTimeout(this.#onWakeUp, Math.ceil(wakeRawMs - raw));
    this.#native.unref();
  }

  readonly #onWakeUp = (): void => {
    const lateMs = rawMs() - (this.#wakeRawMs as number);
    this.#wakeRawMs = undefined;
    if (this.#excludeGap()) this.#pollThenAdvance(lateMs);
    else this.#advance();
  };

  /** Data that arrived during the gap is handled before timers fire, so that nothing times out. */
  #pollThenAdvance(gapMs: number): void {
    this.#isAdvancing = true;
    setImmediate(() => {
      for (const listener of this.#gapListeners) callSafely(() => listener(gapMs));
      this.#advance();
    });
  }

  #advance(): void {
    this.#isAdvancing = true;
    const startRawMs = rawMs();
    this.#wheel.advance(Math.floor(this.nowMs() / TICK_MS), throwLater);
    this.#isAdvancing = false;
    if (this.#excludeGap()) {
      this.#pollThenAdvance(rawMs() - startRawMs);
    } else if (this.#wheel.count === 0) {
      this.#limitRawMs = undefined;
    } else {
      const tick = Math.floor(this.nowMs() / TICK_MS);
      const nextMs = (tick + this.#wheel.ticksToNext(MAX_SLEEP_MS / TICK_MS)) * TICK_MS;
      this.#wakeWithin(Math.max(nextMs - this.nowMs(), 0));
    }
  }

  /** Excludes the time since the limit, if it has passed. Returns whether there was a gap. */
  #excludeGap(): boolean {
    const raw = rawMs();
    const overMs = raw - (this.#limitRawMs ?? raw);
    if (overMs > 0) this.#excludedMs += overMs;
    this.#limitRawMs = raw + TOLERATED_LATENESS_MS;
    return overMs > 0;
  }
}

/** Runs callbacks after all settled promises, but before the event loop polls for I/O. */
function afterTurnQueue(): (callback: () => void) => void {
  let waiting: (() => void)[] = [];
  const drain = (): void => {
    const callbacks = waiting;
    waiting = [];
    for (const callback of callbacks) callSafely(callback);
  };
  return (callback) => {
    waiting.push(callback);
    // A tick that is scheduled in a microtask runs after all microtasks.
    if (waiting.length === 1) void settled.then(() => nextTick(drain));
  };
}

const settled = Promise.resolve();

function callSafely(callback: () => void): void {
  try {
    callback();
  } catch (error) {
    throwLater(error);
  }
}

/** An error in one callback must not prevent the next callbacks, so it is thrown later. */
function throwLater(error: unknown): void {
  setImmediate(() => {
    throw error;
  });
}
