/** Compares the three indexes of a segment with its batches. */
import type { Offset } from '../../base/ids';
import { NO_TIMESTAMP } from '../../protocol/records/batch';
import { type SegmentSuffix, segmentPath } from '../../storage/files/names';
import type { AbortedTransaction } from '../../storage/producers/ongoing-transactions';
import * as header from '../../storage/segment/batch-header';
import {
  disk,
  type OffsetIndexEntry,
  readOffsetIndex,
  readTimeIndex,
  readTransactionIndex,
  type StoredBatch,
  type TimeIndexEntry,
} from './files';
import type { Findings } from './findings';
import { isLegacyBatch } from './records';
import type { AbortMarker } from './verify-producers';

interface IndexedSegment {
  readonly partitionDir: string;
  readonly baseOffset: Offset;
  /** False if recovery will rebuild the indexes, so that entries may be missing. */
  readonly hasCompleteIndexes: boolean;
}

/**
 * Checks the indexes of one segment. Pass each batch to `checkBatch`, and then call `finish`. The
 * batches confirm the entries of each index in order, so the first entry that remains is wrong.
 */
export class IndexCheck {
  readonly #offsetIndex: IndexCursor<OffsetIndexEntry>;
  readonly #timeIndex: IndexCursor<TimeIndexEntry>;
  readonly #transactionIndex: IndexCursor<AbortedTransaction>;
  /** The greatest timestamp of the batches so far, in milliseconds. */
  #maxTimestamp = NO_TIMESTAMP;
  /** The offset of the first abort marker that the transaction index lacks. */
  #unindexedAbortOffset: Offset | undefined;

  constructor(
    private readonly findings: Findings,
    private readonly segment: IndexedSegment,
  ) {
    this.#offsetIndex = this.#load('.index', readOffsetIndex);
    this.#timeIndex = this.#load('.timeindex', readTimeIndex);
    this.#transactionIndex = this.#load('.txnindex', readTransactionIndex);
  }

  /** Confirms the entries for a batch. `abort` is set if the batch is an abort marker. */
  checkBatch({ position, bytes }: StoredBatch, abort: AbortMarker | undefined): void {
    const lastOffset = header.lastOffset(bytes, 0);
    this.#offsetIndex.confirm(
      (entry) => entry.position === position && entry.offset === lastOffset,
    );
    this.#confirmTimestamp(bytes, lastOffset);
    if (abort !== undefined) this.#confirmAbort(abort, lastOffset);
  }

  /** Reports the first wrong entry of each index, or else an entry that it lacks. */
  finish(): void {
    this.#reportUnconfirmed(this.#offsetIndex);

    this.#reportUnconfirmed(this.#timeIndex);
    // An index that looks empty can have an entry for time 0, whose zeros resemble padding.
    const indexedTimestamp = this.#timeIndex.entries?.at(-1)?.timestamp ?? 0;
    if (indexedTimestamp < this.#maxTimestamp) {
      this.#reportMissing(
        this.#timeIndex,
        `the index lacks the greatest timestamp, ${this.#maxTimestamp}`,
      );
    }

    this.#reportUnconfirmed(this.#transactionIndex);
    if (this.#unindexedAbortOffset !== undefined) {
      this.#reportMissing(
        this.#transactionIndex,
        `the index lacks the transaction that was aborted at offset ${this.#unindexedAbortOffset}`,
      );
    }
  }

  #load<Entry>(suffix: SegmentSuffix, read: (file: string) => Iterable<Entry>): IndexCursor<Entry> {
    const { partitionDir, baseOffset, hasCompleteIndexes } = this.segment;
    const file = segmentPath(partitionDir, baseOffset, suffix);
    // A segment gets its transaction index only with its first abort marker.
    const isOptional = !hasCompleteIndexes || suffix === '.txnindex';
    if (isOptional && !disk.exists(file)) return new IndexCursor(file, []);
    const entries = this.findings.readOrReport(file, () => [...read(file)]);
    return new IndexCursor(file, entries);
  }

  #confirmTimestamp(bytes: Buffer, lastOffset: Offset): void {
    if (isLegacyBatch(bytes)) {
      // Kafka indexes the timestamps of message format 1, which storage does not read.
      this.#timeIndex.confirm((entry) => entry.offset <= lastOffset);
      return;
    }
    const timestamp = header.maxTimestamp(bytes, 0);
    // A broker indexes only the greatest timestamp so far.
    if (timestamp < this.#maxTimestamp) return;
    this.#maxTimestamp = timestamp;
    const isInBatch = (offset: Offset) =>
      offset >= header.baseOffset(bytes, 0) && offset <= lastOffset;
    this.#timeIndex.confirm((entry) => entry.timestamp === timestamp && isInBatch(entry.offset));
  }

  #confirmAbort(abort: AbortMarker, markerOffset: Offset): void {
    // An offset before the log's last gap cannot be checked, because its batch may be gone.
    const isPlausible = (indexedOffset: Offset, logOffset: Offset | undefined): boolean =>
      indexedOffset === logOffset || (indexedOffset >= 0 && indexedOffset < abort.gapEndOffset);
    const isIndexed = this.#transactionIndex.confirm(
      (entry) =>
        entry.lastOffset === markerOffset &&
        entry.producerId === abort.producerId &&
        isPlausible(entry.firstOffset, abort.firstOffset) &&
        isPlausible(entry.lastStableOffset, abort.lastStableOffset),
    );
    // A broker indexes only transactions that have records in this partition. Without a first
    // offset, the transaction had none or they were before a gap, so no entry can be demanded.
    if (!isIndexed && abort.firstOffset !== undefined) this.#unindexedAbortOffset ??= markerOffset;
  }

  #reportUnconfirmed({ file, nextEntry }: IndexCursor<unknown>): void {
    if (nextEntry === undefined) return;
    this.findings.add(
      file,
      `the index entry ${JSON.stringify(nextEntry)} does not match the segment`,
    );
  }

  /**
   * Reports a missing entry, unless recovery will rebuild the index, or the index has already been
   * reported as unreadable or wrong. After a wrong entry, all later ones would seem missing.
   */
  #reportMissing(index: IndexCursor<unknown>, problem: string): void {
    const hasOtherProblem = index.entries === undefined || index.nextEntry !== undefined;
    if (this.segment.hasCompleteIndexes && !hasOtherProblem) this.findings.add(index.file, problem);
  }
}

/** The entries of an index file, and how many of them the batches have confirmed. */
class IndexCursor<Entry> {
  #confirmedCount = 0;

  constructor(
    readonly file: string,
    /** Undefined if the file could not be read. */
    readonly entries: readonly Entry[] | undefined,
  ) {}

  get nextEntry(): Entry | undefined {
    return this.entries?.[this.#confirmedCount];
  }

  /** Moves past the next entry if it matches, and returns whether it did. */
  confirm(matches: (entry: Entry) => boolean): boolean {
    const isMatch = this.nextEntry !== undefined && matches(this.nextEntry);
    if (isMatch) this.#confirmedCount++;
    return isMatch;
  }
}
