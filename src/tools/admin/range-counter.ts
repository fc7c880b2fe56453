/**
 * Counts the records in one range of a log, mostly from the headers of its batches.
 * `record-counter.ts` sends the fetches.
 *
 * Counting has two phases. The stable phase, before the last stable offset, uses `read_committed`,
 * so the broker lists the aborted transactions. The unstable phase uses `read_uncommitted`, and the
 * records of a transaction stay undecided until its marker appears.
 */
import type { Offset, ProducerId } from '../../base/ids';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { transactionMarkerOf } from '../../protocol/records/control';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { deliveredBatches } from '../../protocol/records/fetched';
import {
  INLINE_DECOMPRESSED_BYTES,
  isSmallBatch,
  readRecords,
} from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import type { FetchResult } from './fetcher';
import type { Range, RecordCounts } from './lag';
import { ISOLATION_LEVELS, type LeaderPartitionState } from './partitions';

/** The offsets to count in a partition. */
export interface LogRange extends LeaderPartitionState, Range {
  /** The end of the log, if it is after `to`: a transaction in the range may end there. */
  readonly logEnd?: Offset;
  /** The caller knows that the range is small enough to read completely. */
  readonly isSmall?: boolean;
}

export interface CountResult extends RecordCounts {
  /**
   * The time of the first record that is not aborted, or of the first in its batch if that is
   * compressed. Null if there is none, or if it is unknown.
   */
  readonly oldestMs: number | null;
  /** Whether an open transaction hides the oldest record from consumers with `read_committed`. */
  readonly isHeldBack: boolean;
}

/** A number of records, and the first of them. */
interface Tally {
  readonly count: number;
  /** Infinite without records, so that `mergeTallies` takes the other tally's first record. */
  readonly firstOffset: Offset;
  /** Negative if it is unknown. */
  readonly firstTimestampMs: number;
}

const NO_COMPRESSION = 0;
const EMPTY_TALLY: Tally = {
  count: 0,
  firstOffset: Infinity,
  firstTimestampMs: batch.NO_TIMESTAMP,
};

/** Accumulates the results of consecutive fetches, and says what to fetch next. */
export class RangeCounter {
  #nextOffset: Offset;
  #bytesRead = 0;
  #isStopped = false;
  /** Where the unstable phase begins. Infinite until the first response. */
  #lastStableOffset = Infinity;
  /** Infinite until the first response. */
  #highWatermark = Infinity;
  /** The records without a transaction, and those of committed transactions. */
  #committed = EMPTY_TALLY;
  #aborted = EMPTY_TALLY;
  /** The records of transactions whose markers have not been read. No tally is empty. */
  readonly #undecidedByProducer = new Map<ProducerId, Tally>();
  /** The offsets in batches that are corrupt, or too large to decode on the event loop. */
  #unreadableOffsets = 0;

  constructor(readonly range: LogRange) {
    this.#nextOffset = range.from;
  }

  /** The offset of the next fetch. */
  get nextOffset(): Offset {
    return this.#nextOffset;
  }

  /** The total size of the batches that `add` has received. */
  get bytesRead(): number {
    return this.#bytesRead;
  }

  /** The isolation level of the next fetch. */
  get isolationLevel(): number {
    return this.#isInStablePhase ? ISOLATION_LEVELS.committed : ISOLATION_LEVELS.uncommitted;
  }

  /**
   * Returns whether to fetch again. After the first committed record, it gives up on a range whose
   * estimated size exceeds `maxRangeBytes`.
   */
  needsFetch(maxRangeBytes: number): boolean {
    const { from, to, isSmall } = this.range;
    const isComplete = this.#nextOffset >= to && !this.#needsMarkers;
    if (this.#isStopped || isComplete) return false;
    if (this.#committed.count === 0 || isSmall) return true;

    const bytesPerOffset = this.#bytesRead / (this.#nextOffset - from);
    return bytesPerOffset * (to - from) <= maxRangeBytes;
  }

  /** Ends the counting. The remaining offsets stay `unseen`. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Counts the batches of a fetch. Returns whether the next fetch would differ from this one. */
  add(result: FetchResult): boolean {
    const wasInStablePhase = this.#isInStablePhase;
    const fetchOffset = this.#nextOffset;
    const bytes = result.records ?? NO_BYTES;
    const { positions } = deliveredBatches(bytes, fetchOffset, result.abortedTransactions ?? []);
    // A consumer would receive these batches. The others are markers, or have been aborted.
    const deliveredPositions = new Set(positions);

    for (const position of batchPositions(bytes)) {
      if (batch.isControl(bytes, position)) {
        this.#endTransaction(bytes, position);
      } else if (!deliveredPositions.has(position)) {
        this.#aborted = this.#addBatch(this.#aborted, bytes, position);
      } else if (!wasInStablePhase && batch.isTransactional(bytes, position)) {
        this.#addUndecidedBatch(bytes, position);
      } else {
        this.#committed = this.#addBatch(this.#committed, bytes, position);
      }
      this.#bytesRead += batch.sizeInBytes(bytes, position);
      this.#nextOffset = batch.lastOffset(bytes, position) + 1;
    }

    // The unstable phase keeps the old offset, so that the counter never leaves this phase.
    if (wasInStablePhase) this.#lastStableOffset = result.lastStableOffset;
    this.#highWatermark = result.highWatermark;
    return this.#nextOffset > fetchOffset || this.#isInStablePhase !== wasInStablePhase;
  }

  /** Returns what has been counted so far. */
  getResult(): CountResult {
    const undecided = [...this.#undecidedByProducer.values()].reduce(mergeTallies, EMPTY_TALLY);
    const { firstOffset, firstTimestampMs } = mergeTallies(this.#committed, undecided);

    // A transaction is certainly open only if its marker cannot be in the unread part of the log.
    const mayHaveEnded = this.#needsMarkers && this.#nextOffset < this.#highWatermark;
    const uncertainCount = mayHaveEnded ? undecided.count : 0;
    const remainingOffsets = Math.max(0, this.range.to - this.#nextOffset);
    return {
      records: this.#committed.count,
      aborted: this.#aborted.count,
      open: undecided.count - uncertainCount,
      unseen: remainingOffsets + this.#unreadableOffsets + uncertainCount,
      oldestMs: firstTimestampMs < 0 ? null : firstTimestampMs,
      isHeldBack: undecided.count > 0 && firstOffset >= this.#lastStableOffset,
    };
  }

  get #isInStablePhase(): boolean {
    return this.#nextOffset < this.#lastStableOffset;
  }

  /** Whether a marker that has not been read may end a transaction of the range. */
  get #needsMarkers(): boolean {
    const logEnd = this.range.logEnd ?? this.range.to;
    return this.#undecidedByProducer.size > 0 && this.#nextOffset < logEnd;
  }

  #addUndecidedBatch(bytes: Uint8Array, position: number): void {
    const producerId = batch.producerId(bytes, position);
    const previousTally = this.#undecidedByProducer.get(producerId) ?? EMPTY_TALLY;
    const tally = this.#addBatch(previousTally, bytes, position);
    if (tally.count > 0) this.#undecidedByProducer.set(producerId, tally);
  }

  #endTransaction(bytes: Uint8Array, markerPosition: number): void {
    const producerId = batch.producerId(bytes, markerPosition);
    const tally = this.#undecidedByProducer.get(producerId) ?? EMPTY_TALLY;
    const isCommit = transactionMarkerOf(bytes, markerPosition)?.type === 'commit';
    if (isCommit) this.#committed = mergeTallies(this.#committed, tally);
    else this.#aborted = mergeTallies(this.#aborted, tally);
    this.#undecidedByProducer.delete(producerId);
  }

  /**
   * Returns `tally` plus the batch's records in the range. If they cannot be read, it adds their
   * offsets to `#unreadableOffsets` instead.
   */
  #addBatch(tally: Tally, bytes: Uint8Array, position: number): Tally {
    const from = Math.max(batch.baseOffset(bytes, position), this.range.from);
    const to = Math.min(batch.lastOffset(bytes, position) + 1, this.range.to);
    if (from >= to) return tally;

    const newTally = tryAddRecords(tally, bytes, position, { from, to });
    if (newTally === undefined) this.#unreadableOffsets += to - from;
    return newTally ?? tally;
  }
}

/** Adds the records in `part` of a batch. Returns undefined if it is corrupt or too large. */
function tryAddRecords(
  tally: Tally,
  bytes: Uint8Array,
  position: number,
  part: Range,
): Tally | undefined {
  try {
    const count = countRecords(bytes, position, part);
    if (count === undefined) return undefined;
    // Compaction can leave no records. Only a corrupt header has a negative count.
    if (count <= 0) return tally;
    // Batches arrive in order, so only the first one of a tally needs its timestamp.
    if (tally.count > 0) return { ...tally, count: tally.count + count };
    const firstTimestampMs = findTimestampMs(bytes, position, part.from);
    return { count, firstOffset: part.from, firstTimestampMs };
  } catch (error) {
    if (error instanceof CorruptRecordError) return undefined;
    throw error;
  }
}

/** Counts the records in a part of a batch. Returns undefined if that would take too long. */
function countRecords(
  bytes: Uint8Array,
  position: number,
  { from, to }: Range,
): number | undefined {
  const offsetCount = batch.lastOffset(bytes, position) + 1 - batch.baseOffset(bytes, position);
  const recordCount = batch.recordCount(bytes, position);
  const isWholeBatch = to - from === offsetCount;
  if (isWholeBatch) return recordCount;
  const hasGaps = recordCount < offsetCount;
  if (!hasGaps) return to - from;

  // Only a compacted batch at an edge of the range must be decoded.
  if (!isSmallBatch(bytes.subarray(position))) return undefined;
  let count = 0;
  for (const { offset } of readRecords(bytes, position, INLINE_DECOMPRESSED_BYTES)) {
    if (offset >= from && offset < to) count += 1;
  }
  return count;
}

/** Finds the time of a batch's first record at or after `minOffset`. */
function findTimestampMs(bytes: Uint8Array, position: number, minOffset: Offset): number {
  if (batch.timestampType(bytes, position) === 'LogAppendTime') {
    return batch.maxTimestamp(bytes, position);
  }
  if (batch.compressionId(bytes, position) !== NO_COMPRESSION) {
    // Decompressing a batch for each partition would cost too much, so use the time of its first
    // record. Compaction can overwrite that field with the delete horizon (KIP-534).
    if (batch.hasDeleteHorizon(bytes, position)) return batch.NO_TIMESTAMP;
    return batch.baseTimestamp(bytes, position);
  }
  for (const { offset, timestamp } of readRecords(bytes, position)) {
    if (offset >= minOffset) return timestamp;
  }
  return batch.NO_TIMESTAMP;
}

function mergeTallies(left: Tally, right: Tally): Tally {
  const earlierTally = left.firstOffset <= right.firstOffset ? left : right;
  return { ...earlierTally, count: left.count + right.count };
}
