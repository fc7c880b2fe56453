/** The named timers of one machine. */
import type { MonotonicMs } from '../base/times';
import type { TimerName } from './machine';

/** The part of the clock that a machine needs. It never calls `callback` from within `setTimer`. */
export interface Timers {
  setTimer(delayMs: number, callback: () => void): { cancel(): void };
}

interface NamedTimer {
  atMs: MonotonicMs;
  /** When the clock's timer fires; never later than `atMs`. */
  clockAtMs: number;
  clockTimer: { cancel(): void };
}

/**
 * Each heartbeat moves a session's deadline later. That does not touch the clock: its timer fires
 * at the old time, finds the new deadline and restarts for the remaining time.
 */
export class NamedTimers {
  readonly #named = new Map<TimerName, NamedTimer>();
  readonly #timers: Timers;
  readonly #nowMs: () => MonotonicMs;
  readonly #expired: (name: TimerName) => void;

  constructor(timers: Timers, nowMs: () => MonotonicMs, expired: (name: TimerName) => void) {
    this.#timers = timers;
    this.#nowMs = nowMs;
    this.#expired = expired;
  }

  set(name: TimerName, atMs: MonotonicMs): void {
    const known = this.#named.get(name);
    if (known === undefined) {
      this.#named.set(name, { atMs, clockAtMs: atMs, clockTimer: this.#startClock(name, atMs) });
      return;
    }
    known.atMs = atMs;
    if (known.clockAtMs > atMs) {
      known.clockTimer.cancel();
      known.clockTimer = this.#startClock(name, atMs);
      known.clockAtMs = atMs;
    }
  }

  cancel(name: TimerName): void {
    this.#named.get(name)?.clockTimer.cancel();
    this.#named.delete(name);
  }

  /** The names of all timers, and when they expire. */
  deadlines(): [TimerName, MonotonicMs][] {
    return Array.from(this.#named, ([name, { atMs }]) => [name, atMs]);
  }

  /** Does nothing if the timer is not set. */
  expireNow(name: TimerName): void {
    if (!this.#named.has(name)) return;
    this.cancel(name);
    this.#expired(name);
  }

  clear(): void {
    for (const { clockTimer } of this.#named.values()) clockTimer.cancel();
    this.#named.clear();
  }

  #startClock(name: TimerName, atMs: number): { cancel(): void } {
    return this.#timers.setTimer(Math.max(0, atMs - this.#nowMs()), () => this.#fired(name));
  }

  #fired(name: TimerName): void {
    const timer = this.#named.get(name);
    if (timer === undefined) return;
    if (timer.atMs > this.#nowMs()) {
      timer.clockAtMs = timer.atMs;
      timer.clockTimer = this.#startClock(name, timer.atMs);
      return;
    }
    this.#named.delete(name);
    this.#expired(name);
  }
}
