/** Turns totals into recent averages, for the few names that Kafka reports as such. */
import type { Clock } from '../../platform/platform';

/** Kafka averages over 30 to 60 seconds. */
const WINDOW_MS = 30_000;

interface Sample<Name extends string> {
  readonly atMs: number;
  /** Undefined at the start, when all are 0. */
  readonly totals: Readonly<Record<Name, number>> | undefined;
}

/**
 * Needs no timer: it keeps the totals of two earlier scrapes. So the period is longer if
 * scrapes are rare, and the first one begins at `startedAtMs`.
 */
export class RecentTotals<Name extends string> {
  #older: Sample<Name>;
  #newer: Sample<Name>;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    startedAtMs: number,
  ) {
    this.#older = { atMs: startedAtMs, totals: undefined };
    this.#newer = this.#older;
  }

  /** How much each total has grown in the period that ends now. */
  update(totals: Readonly<Record<Name, number>>) {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#newer.atMs >= WINDOW_MS) {
      this.#older = this.#newer;
      this.#newer = { atMs: nowMs, totals: { ...totals } };
    }
    const from = this.#older;
    return {
      seconds: (nowMs - from.atMs) / 1000,
      growthOf: (name: Name): number => totals[name] - (from.totals?.[name] ?? 0),
    };
  }
}
