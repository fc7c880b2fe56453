/**
 * Recovers one segment after a crash: checks every batch and truncates the segment at the first
 * invalid one. Rebuilds indexes, leader epochs and producer state on the way.
 */
import type { LeaderEpoch, Offset } from '../../base/ids';
import { LOG_OVERHEAD, NO_LEADER_EPOCH } from '../../protocol/records/batch';
import { batchSizeAt, TORN } from '../../protocol/records/batches';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import type { LeaderEpochCache } from '../log/leader-epochs';
import { ProducerAppendInfo } from '../producers/append-info';
import type { ProducerStateManager } from '../producers/state-manager';
import * as header from '../segment/batch-header';
import type { LogSegment } from '../segment/segment';
import type { LogSettings } from '../settings';

/** How many bytes to read at a time and between two yields. About 0.3 ms with the checksum. */
const CHUNK_BYTES = 1024 * 1024;

export class SegmentRecovery {
  readonly #segment: LogSegment;
  readonly #settings: LogSettings;
  readonly #epochs: LeaderEpochCache;
  readonly #producers: ProducerStateManager;
  #chunk = Buffer.allocUnsafeSlow(0);
  #chunkStart = 0;
  #chunkLength = 0;
  #lastOffset: Offset;
  #leaderEpoch: LeaderEpoch;
  #truncatedBytes = 0;
  #isDense = true;

  /** `leaderEpoch` is the epoch of the batch before the segment, or -1 if it is unknown. */
  constructor(
    segment: LogSegment,
    settings: LogSettings,
    epochs: LeaderEpochCache,
    producers: ProducerStateManager,
    leaderEpoch: LeaderEpoch,
  ) {
    this.#leaderEpoch = leaderEpoch;
    this.#segment = segment;
    this.#settings = settings;
    this.#epochs = epochs;
    this.#producers = producers;
    this.#lastOffset = segment.baseOffset - 1;
  }

  get truncatedBytes(): number {
    return this.#truncatedBytes;
  }

  /** The epoch of the last batch. */
  get leaderEpoch(): LeaderEpoch {
    return this.#leaderEpoch;
  }

  get endOffset(): Offset {
    return this.#lastOffset + 1;
  }

  /** Every offset from the base offset on has a record, so the segment was not compacted. */
  get isDense(): boolean {
    return this.#isDense;
  }

  /** Yields the number of bytes read since the last time. Afterwards the segment is active. */
  *run(): Generator<number, void> {
    const { size } = this.#segment;
    this.#segment.clearIndexes();
    this.#segment.clearAborted();
    this.#segment.data.markUnsynced();
    let position = 0;
    let reported = 0;
    while (position < size) {
      const batchSize = this.#accept(position, size);
      if (batchSize === 0) break;
      position += batchSize;
      if (position - reported < CHUNK_BYTES) continue;
      yield position - reported;
      reported = position;
    }
    this.#truncatedBytes = size - position;
    this.#segment.data.truncate(position);
    if (position > reported) yield position - reported;
  }

  /** Returns the size of the batch at `position`, or 0 if it is invalid. */
  #accept(position: number, end: number): number {
    const size = this.#load(position, end);
    if (size <= 0) return 0;
    const bytes = this.#chunk;
    const at = position - this.#chunkStart;
    const baseOffset = header.baseOffset(bytes, at);
    const lastOffset = header.lastOffset(bytes, at);
    const isInOrder = baseOffset > this.#lastOffset && lastOffset >= baseOffset;
    if (!isInOrder || !this.#segment.canIndex(lastOffset)) return 0;
    const epoch = header.leaderEpoch(bytes, at);
    // The batch was truncated before the power loss, which brought it back.
    if (epoch < this.#leaderEpoch && epoch !== NO_LEADER_EPOCH) return 0;
    if (!header.hasValidCrc(bytes, at, size)) return 0;
    if (!this.#updateState(bytes, at, baseOffset, epoch)) return 0;
    const timestamp = header.maxTimestamp(bytes, at);
    this.#segment.indexBatch(position, size, timestamp, lastOffset, this.#settings);
    const isFull = header.recordCount(bytes, at) === lastOffset - baseOffset + 1;
    if (!isFull || baseOffset !== this.endOffset) this.#isDense = false;
    this.#lastOffset = lastOffset;
    this.#leaderEpoch = Math.max(epoch, this.#leaderEpoch);
    this.#producers.endOffset = lastOffset + 1;
    return size;
  }

  /** Updates producer state and leader epochs. Returns false if the batch is a corrupt marker. */
  #updateState(bytes: Buffer, at: number, baseOffset: Offset, epoch: LeaderEpoch): boolean {
    if (header.hasProducerId(bytes, at)) {
      const info = new ProducerAppendInfo(this.#producers, 'follower');
      try {
        info.add(bytes, at, baseOffset);
      } catch (error) {
        if (!(error instanceof CorruptRecordError)) throw error;
        return false;
      }
      for (const aborted of info.commit()) this.#segment.addAborted(aborted);
    }
    if (epoch >= 0) this.#epochs.assignFromRecovery(epoch, baseOffset);
    return true;
  }

  /** Reads the complete batch at `position` into the chunk. Returns its size, TORN or CORRUPT. */
  #load(position: number, end: number): number {
    const at = position - this.#chunkStart;
    if (at < this.#chunkLength) {
      const size = batchSizeAt(this.#chunk, at, this.#chunkLength);
      if (size !== TORN) return size;
    }
    this.#read(position, Math.min(CHUNK_BYTES, end - position));
    const size = batchSizeAt(this.#chunk, 0, this.#chunkLength);
    if (size !== TORN || this.#chunkLength < LOG_OVERHEAD) return size;
    const claimedSize = header.sizeInBytes(this.#chunk, 0);
    if (claimedSize > end - position) return TORN;
    this.#read(position, claimedSize);
    return batchSizeAt(this.#chunk, 0, this.#chunkLength);
  }

  #read(position: number, length: number): void {
    if (this.#chunk.length < length) this.#chunk = Buffer.allocUnsafeSlow(length);
    this.#chunkStart = position;
    this.#chunkLength = this.#segment.data.readAt(this.#chunk, 0, length, position);
  }
}
