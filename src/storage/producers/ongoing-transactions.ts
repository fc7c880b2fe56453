/** The transactions that keep the last stable offset of a log below its high watermark (KIP-98). */
import type { Offset, ProducerId } from '../../base/ids';

/** An aborted transaction, as in the transaction index and in fetch responses. */
export interface AbortedTransaction {
  readonly producerId: ProducerId;
  readonly firstOffset: Offset;
  /** The offset of the marker. */
  readonly lastOffset: Offset;
  /** The first offset of the oldest transaction that was still ongoing, or the end of the log. */
  readonly lastStableOffset: Offset;
}

/** A transaction whose marker is not below the high watermark yet. */
interface UnreplicatedTransaction {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

export class OngoingTransactions {
  /** Sorted by first offset. */
  #ongoing = new Map<Offset, ProducerId>();
  /**
   * First and last offsets both increase from entry to entry. A transaction that started after and
   * ended before another one is left out, because the other one has the lower first offset.
   */
  readonly #unreplicated: UnreplicatedTransaction[] = [];

  /** The lowest first offset of an ongoing or unreplicated transaction; undefined without one. */
  get firstUnstableOffset(): Offset | undefined {
    const ongoing = this.#firstOngoing();
    const unreplicated = this.#unreplicated[0]?.firstOffset;
    if (ongoing === undefined || unreplicated === undefined) return ongoing ?? unreplicated;
    return Math.min(ongoing, unreplicated);
  }

  begin(firstOffset: Offset, producerId: ProducerId): void {
    this.#ongoing.set(firstOffset, producerId);
  }

  /** Call it after transactions were added from a snapshot, which has them in any order. */
  sort(): void {
    this.#ongoing = new Map([...this.#ongoing].sort(([a], [b]) => a - b));
  }

  /** `lastOffset` is the offset of the marker. Returns `AbortedTransaction.lastStableOffset`. */
  end(firstOffset: Offset, lastOffset: Offset): Offset {
    this.#ongoing.delete(firstOffset);
    const unreplicated = this.#unreplicated;
    while ((unreplicated[unreplicated.length - 1]?.firstOffset ?? -1) >= firstOffset) {
      unreplicated.pop();
    }
    unreplicated.push({ firstOffset, lastOffset });
    return this.#firstOngoing() ?? lastOffset + 1;
  }

  /** Markers below the high watermark cannot be lost any more. */
  highWatermarkChanged(highWatermark: Offset): void {
    const unreplicated = this.#unreplicated;
    while ((unreplicated[0]?.lastOffset ?? highWatermark) < highWatermark) unreplicated.shift();
  }

  #firstOngoing(): Offset | undefined {
    for (const firstOffset of this.#ongoing.keys()) return firstOffset;
    return undefined;
  }
}
