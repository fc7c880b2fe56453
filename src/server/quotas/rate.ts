/**
 * Measures how much a client uses, and how long it has to wait if that exceeds its quota. Windows
 * and waiting times are those of Kafka (its classes `Rate`, `TokenBucket` and `QuotaUtils`).
 */
import type { MonotonicMs } from '../../base/times';

/** `quota.window.num` and `quota.window.size.seconds`, or the settings for the controller. */
export interface QuotaWindows {
  readonly count: number;
  readonly lengthMs: number;
}

export interface Meter {
  record(value: number, limit: number, nowMs: MonotonicMs): void;
  /** How long the client has to wait until it is within `limit` per second; 0 if it is. */
  throttleTimeMs(limit: number, nowMs: MonotonicMs): number;
  /** Whether a new meter would measure the same. */
  isIdle(nowMs: MonotonicMs): boolean;
}

interface Sample {
  readonly startMs: MonotonicMs;
  lastMs: MonotonicMs;
  sum: number;
}

/** The average over the last windows. */
export class Rate implements Meter {
  /** Oldest first. */
  #samples: Sample[] = [];

  constructor(private readonly windows: QuotaWindows) {}

  record(value: number, _limit: number, nowMs: MonotonicMs): void {
    const { count, lengthMs } = this.windows;
    let sample = this.#samples.at(-1);
    if (sample === undefined || nowMs - sample.startMs >= lengthMs) {
      sample = { startMs: nowMs, lastMs: nowMs, sum: 0 };
      this.#samples.push(sample);
      // One more than the number of windows, because the oldest sample may overlap them partly.
      if (this.#samples.length > count + 1) this.#samples.shift();
    }
    sample.sum += value;
    sample.lastMs = nowMs;
  }

  throttleTimeMs(limit: number, nowMs: MonotonicMs): number {
    const { count, lengthMs } = this.windows;
    this.#samples = this.#samples.filter(({ lastMs }) => nowMs - lastMs < count * lengthMs);
    const sum = this.#samples.reduce((total, sample) => total + sample.sum, 0);
    const measuredMs = this.#measuredMs(nowMs);
    const rate = (sum / measuredMs) * 1000;
    return rate > limit ? Math.round(((rate - limit) / limit) * measuredMs) : 0;
  }

  isIdle(nowMs: MonotonicMs): boolean {
    const { count, lengthMs } = this.windows;
    return nowMs - (this.#samples.at(-1)?.lastMs ?? 0) >= count * lengthMs;
  }

  /** At least all windows but one, so that a client may exceed its quota for a short time. */
  #measuredMs(nowMs: MonotonicMs): number {
    const { count, lengthMs } = this.windows;
    const elapsedMs = nowMs - (this.#samples[0]?.startMs ?? nowMs);
    const missingWindows = Math.max(0, count - 1 - Math.floor(elapsedMs / lengthMs));
    return Math.max(1, elapsedMs + missingWindows * lengthMs);
  }
}

/** Fills up with `limit` tokens per second, until it has those of all windows. */
export class TokenBucket implements Meter {
  #tokens = Number.POSITIVE_INFINITY;
  #updatedMs: MonotonicMs | undefined;

  constructor(private readonly windows: QuotaWindows) {}

  record(value: number, limit: number, nowMs: MonotonicMs): void {
    this.#refill(limit, nowMs);
    this.#tokens -= value;
  }

  throttleTimeMs(limit: number, nowMs: MonotonicMs): number {
    this.#refill(limit, nowMs);
    return this.#tokens < 0 ? Math.round((-this.#tokens / limit) * 1000) : 0;
  }

  isIdle(nowMs: MonotonicMs): boolean {
    const { count, lengthMs } = this.windows;
    return this.#tokens >= 0 && nowMs - (this.#updatedMs ?? 0) >= count * lengthMs;
  }

  #refill(limit: number, nowMs: MonotonicMs): void {
    const { count, lengthMs } = this.windows;
    const elapsedMs = nowMs - (this.#updatedMs ?? nowMs);
    const most = (limit * count * lengthMs) / 1000;
    this.#tokens = Math.min(most, this.#tokens + (limit * elapsedMs) / 1000);
    this.#updatedMs = nowMs;
  }
}
