/** Counters of a quorum member since startup, for metrics. */
import type { Offset } from '../base/ids';

export class RaftCounters {
  /** Records that this node wrote as the leader. */
  appendedRecords = 0;
  /** Records that it copied from the leader. */
  fetchedRecords = 0;
  /** Its appends that were committed, and their total latency. */
  commits = 0;
  commitMs = 0;
  readonly #uncommitted: { readonly endOffset: Offset; readonly atMs: number }[] = [];

  /** In monotonic time. */
  constructor(readonly startedAtMs: number) {}

  appended(baseOffset: Offset, count: number, atMs: number): void {
    this.appendedRecords += count;
    this.#uncommitted.push({ endOffset: baseOffset + count, atMs });
  }

  /** `highWatermark` is that of this node as the leader. */
  committed(highWatermark: Offset, nowMs: number): void {
    const waiting = this.#uncommitted;
    for (; waiting[0] !== undefined && waiting[0].endOffset <= highWatermark; waiting.shift()) {
      this.commits += 1;
      this.commitMs += nowMs - waiting[0].atMs;
    }
  }

  /** The next leader may replace the records that are not committed. */
  notLeading(): void {
    this.#uncommitted.length = 0;
  }
}
