/** How long the fsyncs of a disk have taken, for metrics. */

/** Inclusive: 0.125, 0.25, … 16,384. */
export const SYNC_BOUNDS_MS: readonly number[] = Array.from(
  { length: 18 },
  (_, at) => 2 ** (at - 3),
);

export class SyncDurations {
  totalMs = 0;
  /** The count for each of `SYNC_BOUNDS_MS`, then that of the slower ones. */
  readonly buckets: number[] = new Array(SYNC_BOUNDS_MS.length + 1).fill(0);

  add(durationMs: number): void {
    const at = SYNC_BOUNDS_MS.findIndex((boundMs) => durationMs <= boundMs);
    (this.buckets[at < 0 ? SYNC_BOUNDS_MS.length : at] as number) += 1;
    this.totalMs += durationMs;
  }
}
