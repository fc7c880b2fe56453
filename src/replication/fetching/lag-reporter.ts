/** Logs how far the replicas that follow one leader are behind, while they catch up. */
import type { NodeId, Offset } from '../../base/ids';
import type { MonotonicMs } from '../../base/times';
import type { Logger } from '../../platform/platform';

/** Replicas often lag for a shorter time, which is not worth a line. */
const FIRST_LINE_AFTER_MS = 5_000;
const NEXT_LINE_AFTER_MS = 10_000;

export class LagReporter {
  readonly #leaderId: NodeId;
  readonly #logger: Logger;
  /** The lagging partitions, with the number of records that they are behind. */
  readonly #lags = new Map<string, Offset>();
  #laggingSinceMs: MonotonicMs | undefined;
  #loggedAtMs: MonotonicMs | undefined;
  #bytes = 0;
  #loggedBytes = 0;

  constructor(leaderId: NodeId, logger: Logger) {
    this.#leaderId = leaderId;
    this.#logger = logger;
  }

  /** The partition received `bytes` and is still `lag` records behind. */
  record(key: string, bytes: number, lag: Offset): void {
    this.#bytes += bytes;
    if (lag > 0) this.#lags.set(key, lag);
    else this.#lags.delete(key);
  }

  remove(key: string): void {
    this.#lags.delete(key);
  }

  /** Logs a line if one is due. Call it after each response. */
  report(nowMs: MonotonicMs): void {
    if (this.#lags.size === 0) {
      this.#caughtUp(nowMs);
      return;
    }
    this.#laggingSinceMs ??= nowMs;
    const lastMs = this.#loggedAtMs ?? this.#laggingSinceMs;
    const intervalMs = this.#loggedAtMs === undefined ? FIRST_LINE_AFTER_MS : NEXT_LINE_AFTER_MS;
    if (nowMs - lastMs < intervalMs) return;
    let recordsBehind = 0;
    for (const lag of this.#lags.values()) recordsBehind += lag;
    const bytes = this.#bytes - this.#loggedBytes;
    this.#logger.info('replicas are catching up with their leader', {
      leaderId: this.#leaderId,
      partitionsBehind: this.#lags.size,
      recordsBehind,
      bytesPerSecond: Math.round((bytes / (nowMs - lastMs)) * 1000),
    });
    this.#loggedAtMs = nowMs;
    this.#loggedBytes = this.#bytes;
  }

  #caughtUp(nowMs: MonotonicMs): void {
    if (this.#loggedAtMs !== undefined && this.#laggingSinceMs !== undefined) {
      this.#logger.info('replicas have caught up with their leader', {
        leaderId: this.#leaderId,
        bytes: this.#bytes,
        tookMs: nowMs - this.#laggingSinceMs,
      });
    }
    this.#laggingSinceMs = undefined;
    this.#loggedAtMs = undefined;
    this.#bytes = 0;
    this.#loggedBytes = 0;
  }
}
