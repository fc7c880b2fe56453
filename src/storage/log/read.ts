/** Reads from a log: the bytes for a fetch, aborted transactions, and offsets by timestamp. */
import type { LeaderEpoch, Offset } from '../../base/ids';
import type { WallMs } from '../../base/times';
import { baseOffset, NO_TIMESTAMP } from '../../protocol/records/batch';
import {
  DecompressionLimitError,
  RecordTooLargeError,
} from '../../protocol/records/corrupt-record-error';
import {
  INLINE_DECOMPRESSED_BYTES,
  isSmallBatch,
  readRecords,
} from '../../protocol/records/record';
import { CorruptLogError } from '../errors';
import type { AbortedTransaction } from '../producers/ongoing-transactions';
import type { LogSegment } from '../segment/segment';
import type { LogSegments } from '../segment/segments';
import type { LeaderEpochCache } from './leader-epochs';
import {
  type BytesRead,
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  type LogRead,
  MAX_TIMESTAMP,
  type OffsetAndTimestamp,
  type ReadOptions,
  type RecordSearch,
} from './types';

/**
 * Returns complete batches of one segment, starting with the batch that contains `from`. Leaves out
 * a batch that contains `until`. `from` must be in the log.
 */
export function readBatches(
  segments: LogSegments,
  endOffset: Offset,
  from: Offset,
  options: ReadOptions,
): LogRead {
  const until = Math.min(options.until ?? endOffset, endOffset);
  for (let at = segments.indexOf(from); at < segments.count && from < until; at++) {
    const segment = segments.at(at);
    if (segment.baseOffset >= until) break;
    const segmentEnd = segments.list[at + 1]?.baseOffset ?? endOffset;
    const read = readSegment(segment, segmentEnd, from, until, options);
    // Undefined: compaction removed the rest of this segment, so continue in the next one.
    if (read !== undefined) return read;
  }
  return emptyRead(from, false);
}

function readSegment(
  segment: LogSegment,
  segmentEnd: Offset,
  from: Offset,
  until: Offset,
  { maxBytes, atLeastOneBatch }: ReadOptions,
): LogRead | undefined {
  const first = segment.findBatch(from);
  if (first === undefined) return undefined;
  let end = { position: segment.size, nextOffset: segmentEnd };
  if (until < segmentEnd) {
    const bound = segment.findBatch(until);
    if (bound !== undefined) end = { position: bound.position, nextOffset: bound.baseOffset };
  }
  if (first.position >= end.position) return emptyRead(from, false);
  if (end.position - first.position > maxBytes) {
    if (first.size <= maxBytes) {
      end = segment.boundaryBefore(first.position, first.position + maxBytes);
    } else if (atLeastOneBatch === true) {
      end = { position: first.position + first.size, nextOffset: first.lastOffset + 1 };
    } else {
      return emptyRead(from, true);
    }
  }
  segment.cachePosition(end.nextOffset, end.position);
  const length = end.position - first.position;
  return {
    slice: segment.slice(first.position, length),
    sizeInBytes: length,
    baseOffset: first.baseOffset,
    nextOffset: end.nextOffset,
    isFirstBatchTooLarge: false,
  };
}

function emptyRead(from: Offset, isFirstBatchTooLarge: boolean): LogRead {
  return {
    slice: undefined,
    sizeInBytes: 0,
    baseOffset: from,
    nextOffset: from,
    isFirstBatchTooLarge,
  };
}

/** Copies the bytes of a read into memory and releases its slice. */
export function copyBytes({ slice, baseOffset, nextOffset }: LogRead): BytesRead {
  if (slice === undefined) return { bytes: Buffer.alloc(0), baseOffset, nextOffset };
  try {
    const bytes = Buffer.allocUnsafeSlow(slice.length);
    const count = slice.file.read(bytes, 0, slice.length, slice.position);
    if (count < slice.length) throw new CorruptLogError('a segment is shorter than expected');
    return { bytes, baseOffset, nextOffset };
  } finally {
    slice.release();
  }
}

/** The aborted transactions with records in [from, until), sorted by first offset. */
export function findAbortedTransactions(
  segments: LogSegments,
  from: Offset,
  until: Offset,
): readonly AbortedTransaction[] {
  const found: AbortedTransaction[] = [];
  for (let at = segments.indexOf(from); at < segments.count; at++) {
    if (segments.at(at).collectAborted(from, until, found)) break;
  }
  return found.sort((a, b) => a.firstOffset - b.firstOffset);
}

export interface SearchableLog {
  readonly segments: LogSegments;
  readonly epochs: LeaderEpochCache;
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  readonly settings: { readonly maxRecordBytes: number };
}

/** See `Log.offsetForTimestamp`. */
export function findOffsetByTimestamp(
  log: SearchableLog,
  timestamp: number,
  from: Offset,
): OffsetAndTimestamp | undefined {
  switch (timestamp) {
    case EARLIEST_TIMESTAMP:
    case EARLIEST_LOCAL_TIMESTAMP:
      return withoutTimestamp(log.startOffset, log.epochs.epochForOffset(log.startOffset));
    case LATEST_TIMESTAMP:
      return withoutTimestamp(log.endOffset, log.epochs.latestEpoch);
    case LATEST_TIERED_TIMESTAMP:
    case EARLIEST_PENDING_UPLOAD_TIMESTAMP:
      // ottla has no tiered storage.
      return withoutTimestamp(-1, undefined);
    case MAX_TIMESTAMP:
      return findMaxTimestamp(log);
    default:
      return findTimestamp(log, timestamp, Math.max(from, log.startOffset));
  }
}

/** See `Log.segmentOffsets`. */
export function findSegmentOffsets(
  { segments, startOffset, endOffset }: SearchableLog,
  timestamp: number,
  now: WallMs,
): readonly Offset[] {
  const starts = segments.list.map(({ baseOffset, modifiedAt = now }) => ({
    offset: Math.max(baseOffset, startOffset),
    modifiedAt,
  }));
  if (segments.active.size > 0) starts.push({ offset: endOffset, modifiedAt: now });
  if (timestamp === EARLIEST_TIMESTAMP) return [startOffset];
  const isOldEnough = ({ modifiedAt }: { modifiedAt: WallMs }): boolean =>
    timestamp === LATEST_TIMESTAMP || modifiedAt <= timestamp;
  return starts
    .filter(isOldEnough)
    .map(({ offset }) => offset)
    .reverse();
}

function withoutTimestamp(
  offset: Offset,
  leaderEpoch: LeaderEpoch | undefined,
): OffsetAndTimestamp {
  return { offset, timestamp: NO_TIMESTAMP, leaderEpoch: leaderEpoch ?? -1 };
}

/** The first record at or after `from` with a timestamp of at least `timestamp`. */
function findTimestamp(
  { segments, settings: { maxRecordBytes } }: SearchableLog,
  timestamp: number,
  from: Offset,
): OffsetAndTimestamp | undefined {
  for (const segment of segments.list) {
    if (segment.maxTimestamp < timestamp) continue;
    const batches = segment.batchesFromTimestamp(timestamp, from);
    while (batches.next()) {
      if (batches.maxTimestamp < timestamp || batches.lastOffset < from) continue;
      const { leaderEpoch } = batches;
      const bytes = segment.readBatch(batches);
      const found = searchBatch({ bytes, timestamp, from, maxRecordBytes }, leaderEpoch);
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

/** The first record with the greatest timestamp in the log. */
function findMaxTimestamp({
  segments,
  settings: { maxRecordBytes },
}: SearchableLog): OffsetAndTimestamp | undefined {
  let newest = segments.first;
  for (const segment of segments.list) {
    if (segment.maxTimestamp > newest.maxTimestamp) newest = segment;
  }
  if (newest.maxTimestamp < 0) return undefined;
  const batch = newest.findBatch(newest.offsetOfMaxTimestamp);
  if (batch === undefined) return undefined;
  const search = { bytes: newest.readBatch(batch), timestamp: newest.maxTimestamp, from: 0 };
  return searchBatch({ ...search, maxRecordBytes }, batch.leaderEpoch);
}

/** Leaves the batch to the worker thread if it is large, or has a record that is too large. */
function searchBatch(
  search: RecordSearch,
  leaderEpoch: LeaderEpoch,
): OffsetAndTimestamp | undefined {
  const { bytes, timestamp, from } = search;
  if (isSmallBatch(bytes)) {
    try {
      const found = findRecord(search, INLINE_DECOMPRESSED_BYTES);
      if (found !== 'too-large') return found && { ...found, leaderEpoch };
    } catch (error) {
      if (!(error instanceof DecompressionLimitError)) throw error;
    }
  }
  const offset = Math.max(baseOffset(bytes, 0), from);
  return { offset, timestamp, leaderEpoch, unfinished: search };
}

/** Throws CorruptRecordError. Returns `too-large` for a record above `maxRecordBytes`. */
export const findRecordTask = { name: 'find-record', work: findRecord } as const;

function findRecord(
  { bytes, timestamp, from, maxRecordBytes }: RecordSearch,
  limitBytes?: number,
): Pick<OffsetAndTimestamp, 'offset' | 'timestamp'> | 'too-large' | undefined {
  try {
    for (const record of readRecords(bytes, 0, limitBytes, maxRecordBytes)) {
      if (record.timestamp >= timestamp && record.offset >= from) {
        return { offset: record.offset, timestamp: record.timestamp };
      }
    }
    return undefined;
  } catch (error) {
    if (error instanceof RecordTooLargeError) return 'too-large';
    throw error;
  }
}
