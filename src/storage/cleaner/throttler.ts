/** Limits how fast all cleanings together read and write: `log.cleaner.io.max.bytes.per.second`. */
import type { Clock } from '../../platform/platform';

/** A new limit applies after this time at the latest. It also caps an idle cleaner's credit. */
const CHECK_INTERVAL_MS = 100;

export class Throttler {
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number;
  readonly #wakeUps = new Set<() => void>();
  /** How far the cleanings were ahead of the limit at `#checkedAtMs`. */
  #excessBytes = 0;
  #checkedAtMs = 0;

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Counts the bytes, then waits until the limit allows them or the caller has aborted. */
  async throttle(bytes: number, isAborted: () => boolean): Promise<void> {
    for (let delayMs = this.#add(bytes); delayMs >= 1 && !isAborted(); delayMs = this.#add(0)) {
      await this.#sleep(Math.min(delayMs, CHECK_INTERVAL_MS));
    }
  }

  /** Wakes all waiting cleanings, so that they check whether they were aborted. */
  wakeUp(): void {
    for (const wakeUp of this.#wakeUps) wakeUp();
  }

  /** Returns how long to wait. */
  #add(bytes: number): number {
    const nowMs = this.#clock.monotonicMs();
    const bytesPerMs = Math.max(this.#bytesPerSecond(), 1) / 1000;
    const remaining = this.#excessBytes - (nowMs - this.#checkedAtMs) * bytesPerMs;
    this.#excessBytes = Math.max(remaining, -CHECK_INTERVAL_MS * bytesPerMs) + bytes;
    this.#checkedAtMs = nowMs;
    return this.#excessBytes / bytesPerMs;
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wakeUp = (): void => {
        timer.cancel();
        this.#wakeUps.delete(wakeUp);
        resolve();
      };
      const timer = this.#clock.setTimer(Math.ceil(delayMs), wakeUp);
      this.#wakeUps.add(wakeUp);
    });
  }
}
