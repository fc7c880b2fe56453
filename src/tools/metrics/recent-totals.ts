/**
 * Measures how much counters have grown recently. Prometheus normally derives rates itself, but
 * Kafka reports a few metrics as recent averages, and dashboards expect them in that form.
 */
import type { Clock } from '../../platform/platform';

/** Kafka averages over 30 to 60 seconds. */
const WINDOW_MS = 30_000;

interface Sample<Name extends string> {
  readonly takenAtMs: number;
  /** Undefined in the first sample, when all totals are 0. */
  readonly totals: Readonly<Record<Name, number>> | undefined;
}

/** The time from an earlier sample until now. */
interface Period<Name extends string> {
  readonly seconds: number;
  /** Returns how much a total has grown in the period. */
  readonly getGrowth: (name: Name) => number;
}

/**
 * Keeps the totals of two earlier scrapes, so it needs no timer. The period is therefore longer if
 * scrapes are rare. The first period begins at `startedAtMs`, a monotonic time.
 */
export class RecentTotals<Name extends string> {
  #olderSample: Sample<Name>;
  #newerSample: Sample<Name>;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    startedAtMs: number,
  ) {
    this.#olderSample = { takenAtMs: startedAtMs, totals: undefined };
    this.#newerSample = this.#olderSample;
  }

  /** Takes the current totals, and returns the period that ends now. */
  update(totals: Readonly<Record<Name, number>>): Period<Name> {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#newerSample.takenAtMs >= WINDOW_MS) {
      this.#olderSample = this.#newerSample;
      this.#newerSample = { takenAtMs: nowMs, totals: { ...totals } };
    }

    const baseline = this.#olderSample;
    return {
      seconds: (nowMs - baseline.takenAtMs) / 1000,
      getGrowth: (name) => totals[name] - (baseline.totals?.[name] ?? 0),
    };
  }
}
