/**
 * Walks through fetched batches, and finds the matching records and the outcomes of their
 * transactions. This is the inner loop of the tasks in `scan.ts`.
 */
import type { Offset, ProducerId, TopicPartition } from '../../../base/ids';
import * as batch from '../../../protocol/records/batch';
import { batchPositions } from '../../../protocol/records/batches';
import { transactionMarkerOf } from '../../../protocol/records/control';
import { CorruptRecordError } from '../../../protocol/records/corrupt-record-error';
import { type BatchRecord, decompressedRecords, recordsOf } from '../../../protocol/records/record';
import type { Matcher } from './filter';

/**
 * How a transaction ended. `unknown` means that it is after the last stable offset, where a Fetch
 * response does not list aborted transactions, and that its marker was not fetched. Only `read.ts`
 * finds out that a transaction is still `open`.
 */
export type Outcome = 'committed' | 'aborted' | 'open' | 'unknown';

export interface FetchedBatches {
  readonly bytes: Uint8Array;
  /** The aborted transactions. Undefined if the batches are after the last stable offset. */
  readonly aborted: readonly { producerId: ProducerId; firstOffset: Offset }[] | undefined;
}

/** Batches of one partition, of which the offsets in [`from`, `to`) are to be scanned. */
export interface BatchRange extends FetchedBatches, TopicPartition {
  readonly from: Offset;
  readonly to: Offset;
}

export interface ScanProgress {
  /** The first offset that was not scanned. */
  nextOffset: Offset;
  /** The uncompressed size of the scanned records. An unreadable batch adds `MAX_SCAN_BYTES`. */
  scannedBytes: number;
}

export interface RecordMatch {
  /** Where the record's batch starts in the fetched bytes. */
  readonly position: number;
  /** Undefined outside of a transaction. */
  readonly outcome: Outcome | undefined;
  /** An error stands for an unreadable batch. */
  readonly record: BatchRecord | CorruptRecordError;
}

/** A scan ends with the batch that exceeds this size, so that other tasks get their turn. */
export const MAX_SCAN_BYTES = 4 * 1024 * 1024;
const MAX_DECOMPRESSED_BATCH_BYTES = 32 * 1024 * 1024;
const RECORD_BATCH_MAGIC = 2;

/**
 * Yields the records that match, or all records without a `matcher`. It advances `progress` before
 * it yields, so that the caller can stop after any record. It ends early at `MAX_SCAN_BYTES`.
 *
 * An unreadable batch is yielded as an error. A corrupt transaction marker throws its
 * CorruptRecordError instead, because the outcomes of other batches depend on it.
 */
export function* findRecords(
  range: BatchRange,
  progress: ScanProgress,
  matcher?: Matcher,
): Generator<RecordMatch> {
  const { bytes, from, to } = range;
  const positions = batchPositions(bytes);
  const outcomes = findOutcomes(range, positions);

  for (const position of positions) {
    if (progress.scannedBytes >= MAX_SCAN_BYTES) return;
    const endOffset = Math.min(to, readLastOffset(bytes, position) + 1);
    const outcome = outcomes.get(position);
    try {
      for (const record of readCandidates(range, position, progress, matcher)) {
        if (record.offset >= to) break;
        if (record.offset < from) continue;
        const isMatch = matcher?.evaluate(record) ?? true;
        if (!isMatch) continue;
        progress.nextOffset = record.offset + 1;
        yield { position, outcome, record };
      }
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      // A failed decompression may have cost a lot, so it counts as a whole scan.
      progress.scannedBytes += MAX_SCAN_BYTES;
      progress.nextOffset = endOffset;
      yield { position, outcome, record: error };
    }
    progress.nextOffset = Math.max(progress.nextOffset, endOffset);
    if (endOffset === to) return;
  }
}

/** Whether the batch is a message set from before Kafka 0.11, which has a different header. */
export function isLegacyBatch(bytes: Uint8Array, position: number): boolean {
  return batch.magic(bytes, position) < RECORD_BATCH_MAGIC;
}

function readLastOffset(bytes: Uint8Array, position: number): Offset {
  // A message set has its last offset where a record batch has its first.
  if (isLegacyBatch(bytes, position)) return batch.baseOffset(bytes, position);
  return batch.lastOffset(bytes, position);
}

/** Returns the records of a batch, unless none can match. Adds their size to `progress`. */
function readCandidates(
  { bytes, to }: BatchRange,
  position: number,
  progress: ScanProgress,
  matcher: Matcher | undefined,
): Iterable<BatchRecord> {
  if (batch.baseOffset(bytes, position) >= to) return [];
  if (isLegacyBatch(bytes, position)) {
    throw new CorruptRecordError('it uses a message format older than Kafka 0.11');
  }
  if (batch.recordCount(bytes, position) <= 0) return [];
  if (matcher?.isFiltering && batch.isControl(bytes, position)) return [];

  const payload = decompressedRecords(bytes, position, MAX_DECOMPRESSED_BATCH_BYTES);
  progress.scannedBytes += payload.end - payload.start;
  if (matcher && !matcher.mayMatch(payload.bytes.subarray(payload.start, payload.end))) return [];
  return recordsOf(bytes, position, payload);
}

/**
 * Maps the position of each transactional batch to its outcome. A marker among the batches decides
 * it. Without one, the list of aborted transactions does, as in Kafka's consumer.
 */
function findOutcomes(
  { bytes, aborted }: FetchedBatches,
  positions: readonly number[],
): Map<number, Outcome> {
  const outcomes = new Map<number, Outcome>();
  // The earliest transaction is last, so that `pop` returns them in offset order.
  const aborts = [...(aborted ?? [])].sort((left, right) => right.firstOffset - left.firstOffset);
  const abortingProducers = new Set<ProducerId>();
  const openPositionsByProducer = new Map<ProducerId, number[]>();
  let nextAbort = aborts.pop();

  for (const position of positions) {
    if (batch.magic(bytes, position) !== RECORD_BATCH_MAGIC) continue;
    if (!batch.isTransactional(bytes, position)) continue;
    while (nextAbort && nextAbort.firstOffset <= batch.lastOffset(bytes, position)) {
      abortingProducers.add(nextAbort.producerId);
      nextAbort = aborts.pop();
    }

    const producerId = batch.producerId(bytes, position);
    const openPositions = openPositionsByProducer.get(producerId) ?? [];
    openPositionsByProducer.set(producerId, openPositions);
    openPositions.push(position);

    // A batch gets a provisional outcome, which the next marker of its producer replaces.
    const marker = transactionMarkerOf(bytes, position)?.type;
    if (marker !== undefined) {
      const outcome = marker === 'abort' ? 'aborted' : 'committed';
      for (const openPosition of openPositions) outcomes.set(openPosition, outcome);
      openPositionsByProducer.delete(producerId);
      if (marker === 'abort') abortingProducers.delete(producerId);
    } else if (aborted === undefined) {
      outcomes.set(position, 'unknown');
    } else {
      outcomes.set(position, abortingProducers.has(producerId) ? 'aborted' : 'committed');
    }
  }
  return outcomes;
}
