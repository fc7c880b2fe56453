/** Supports waits whose timeout restarts whenever a service makes progress. */
import type { Clock } from '../../platform/platform';

/** Remembers when a polled state last changed. */
export class StallTimer {
  #fingerprint: string | undefined;
  #lastChangeMs: number;

  constructor(private readonly clock: Clock) {
    this.#lastChangeMs = clock.monotonicMs();
  }

  /** When `observe` last got a new fingerprint, on the monotonic clock. */
  get lastChangeMs(): number {
    return this.#lastChangeMs;
  }

  /** Notes the current state, as any string that changes with each kind of progress. */
  observe(fingerprint: string): void {
    if (fingerprint === this.#fingerprint) return;
    this.#fingerprint = fingerprint;
    this.#lastChangeMs = this.clock.monotonicMs();
  }
}
