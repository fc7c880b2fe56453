/** Reads a partition's log for Fetch, ListOffsets and DeleteRecords, with Kafka's error codes. */
import type { BrokerEpoch, LeaderEpoch, Offset } from '../../base/ids';
import { int64ToNumber } from '../../base/int64';
import { Errors } from '../../protocol/errors';
import { CorruptLogError, StorageError } from '../../storage/errors';
import { deleteRecordsBelow } from '../../storage/log/delete-records';
import {
  type AbortedTransaction,
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  type EpochAndEndOffset,
  type FileSlice,
  LATEST_TIMESTAMP,
  type Log,
  type LogPosition,
  type LogRead,
  type OffsetAndTimestamp,
} from '../../storage/log/log';

/** What the client knows about the leader. A request is rejected if it does not match. */
export interface ExpectedLeader {
  /** The leader epoch that the client knows; -1 = not given. */
  readonly leaderEpoch: LeaderEpoch;
  /** Whether only the leader may respond. */
  readonly isLeaderRequired: boolean;
}

export interface ReadRequest extends ExpectedLeader {
  readonly fetchOffset: bigint;
  /** The leader epoch of the last record that the client fetched; -1 = not given. */
  readonly lastFetchedEpoch: LeaderEpoch;
  readonly maxBytes: number;
  readonly isAtLeastOneBatch: boolean;
  readonly upTo: 'end' | 'high-watermark' | 'last-stable';
}

/** A read that waits until there are `minBytes`. */
export interface WaitingRead extends Omit<ReadRequest, 'isAtLeastOneBatch'> {
  readonly minBytes: number;
  /** The position of the fetch offset, once it was looked up. */
  position?: LogPosition;
}

/** A fetch by a follower on another broker. It also reports the state of the follower's log. */
export interface FollowerReadRequest extends ReadRequest {
  /** The follower's log start offset; -1 = not given. */
  readonly startOffset: Offset;
  /** -1 = not given. */
  readonly brokerEpoch: BrokerEpoch;
  /** False when a request is read again after it waited: its offsets are already recorded. */
  readonly isFirstRead: boolean;
}

/** If `errorCode` is not 0, the offsets are -1 and there are no records. */
export interface PartitionRead {
  readonly errorCode: number;
  readonly highWatermark: Offset;
  readonly lastStableOffset: Offset;
  readonly startOffset: Offset;
  /** Whole batches. The caller must release the slice. */
  readonly slice: FileSlice | undefined;
  readonly sizeInBytes: number;
  /** There was nothing to read: the fetch offset is the last offset that the client may read. */
  readonly isAtEnd: boolean;
  /** Aborted transactions in these records, by first offset. Only for reads up to `last-stable`. */
  readonly abortedTransactions: readonly AbortedTransaction[];
  /** Where the client's log diverges from this one (KIP-595). Then there are no records. */
  readonly divergingEpoch: EpochAndEndOffset | undefined;
}

/** A value, or one of Kafka's error codes. */
export type Result<T> = { readonly kind: 'ok'; readonly value: T } | Rejected;

export interface Rejected {
  readonly kind: 'rejected';
  readonly errorCode: number;
  readonly message: string;
}

export const ok = <T>(value: T): Result<T> => ({ kind: 'ok', value });

export const rejected = (errorCode: number, message: string): Rejected => ({
  kind: 'rejected',
  errorCode,
  message,
});

const NONE_ABORTED: readonly never[] = [];

/** A read without records. */
export const EMPTY_READ: PartitionRead = {
  errorCode: Errors.NONE,
  highWatermark: -1,
  lastStableOffset: -1,
  startOffset: -1,
  slice: undefined,
  sizeInBytes: 0,
  isAtEnd: false,
  abortedTransactions: NONE_ABORTED,
  divergingEpoch: undefined,
};

const failedReads = new Map<number, PartitionRead>();

/** Returns the same object for the same code, because a request can fail for all its partitions. */
export function failedRead(errorCode: number): PartitionRead {
  const read = failedReads.get(errorCode) ?? { ...EMPTY_READ, errorCode };
  failedReads.set(errorCode, read);
  return read;
}

/** The offsets that every response contains. */
export type VisibleOffsets = Pick<
  PartitionRead,
  'highWatermark' | 'lastStableOffset' | 'startOffset'
>;

/** Reads up to `until` (exclusive), unless the client's log diverges from this one. */
export function readLog(
  log: Log,
  request: ReadRequest,
  until: Offset,
  visible: VisibleOffsets,
): PartitionRead {
  if (request.fetchOffset < 0n) return failedRead(Errors.OFFSET_OUT_OF_RANGE);
  const fetchOffset = int64ToNumber(request.fetchOffset);
  try {
    const divergence = findDivergence(log, request.lastFetchedEpoch, fetchOffset);
    if (divergence === 'out-of-range') return failedRead(Errors.OFFSET_OUT_OF_RANGE);
    if (divergence !== undefined) return { ...EMPTY_READ, ...visible, divergingEpoch: divergence };
    if (fetchOffset === log.endOffset || (fetchOffset >= until && isWithin(log, fetchOffset))) {
      return readOf(visible, undefined, 0, fetchOffset <= until);
    }
    const { maxBytes, isAtLeastOneBatch: atLeastOneBatch } = request;
    if (maxBytes <= 0 && !atLeastOneBatch && isWithin(log, fetchOffset)) {
      return readOf(visible, undefined, 0, false);
    }
    const read = log.read(fetchOffset, { maxBytes, until, atLeastOneBatch });
    if (read === undefined) return failedRead(Errors.OFFSET_OUT_OF_RANGE);
    const { slice, sizeInBytes } = read;
    if (slice === undefined || request.upTo !== 'last-stable') {
      return readOf(visible, slice, sizeInBytes, false);
    }
    const abortedTransactions = abortedIn(log, fetchOffset, read);
    return { ...readOf(visible, slice, sizeInBytes, false), abortedTransactions };
  } catch (error) {
    return failedRead(storageErrorCode(error));
  }
}

/**
 * How many bytes are between the fetch offset of a waiting read and `until`, but at most its
 * `maxBytes`, as in Kafka's DelayedFetch. Only counts positions in the file: whole batches that fit
 * into `minBytes` would hardly ever add up to it. Infinity if the read would return an error or a
 * diverging epoch, or begins after `until`.
 */
export function readableBytes(log: Log, waiting: WaitingRead, until: Offset): number {
  const { lastFetchedEpoch, minBytes, maxBytes } = waiting;
  const fetchOffset = int64ToNumber(waiting.fetchOffset);
  if (!isWithin(log, fetchOffset) || fetchOffset > until) return Infinity;
  if (findDivergence(log, lastFetchedEpoch, fetchOffset) !== undefined) return Infinity;
  try {
    if (isGapUntil(log, fetchOffset, until)) return 0;
    // Most fetches wait for any record at all, so that no position is needed.
    if (minBytes <= 1 && maxBytes > 0) return fetchOffset < until ? 1 : 0;
    waiting.position ??= log.positionOf(fetchOffset);
    if (fetchOffset === until) return 0;
    const end = log.positionOf(until);
    // A read returns batches of one segment only, so this one cannot get more.
    if (end.segment !== waiting.position.segment) return minBytes;
    return Math.min(end.position - waiting.position.position, Math.max(0, maxBytes));
  } catch (error) {
    storageErrorCode(error);
    return Infinity;
  }
}

/** Compaction can remove all batches between a consumer and an open transaction. */
function isGapUntil(log: Log, from: Offset, until: Offset): boolean {
  if (!log.settings.isCompacting || from >= until || until >= log.highWatermark) return false;
  return log.read(from, { maxBytes: 0, until })?.isFirstBatchTooLarge === false;
}

const isWithin = ({ startOffset, endOffset }: Log, offset: Offset): boolean =>
  offset >= startOffset && offset <= endOffset;

/** Builds the object without spreading: most fetches read many partitions that have no new data. */
const readOf = (
  { highWatermark, lastStableOffset, startOffset }: VisibleOffsets,
  slice: FileSlice | undefined,
  sizeInBytes: number,
  isAtEnd: boolean,
): PartitionRead => ({
  errorCode: Errors.NONE,
  highWatermark,
  lastStableOffset,
  startOffset,
  slice,
  sizeInBytes,
  isAtEnd,
  abortedTransactions: NONE_ABORTED,
  divergingEpoch: undefined,
});

function abortedIn(log: Log, fetchOffset: Offset, { slice, nextOffset }: LogRead) {
  try {
    return log.abortedTransactions(fetchOffset, nextOffset);
  } catch (error) {
    slice?.release();
    throw error;
  }
}

/**
 * Compares a client's log, which ends at `fetchOffset` with a record of `lastFetchedEpoch`, with
 * this one. Undefined if the client can continue to read here.
 */
function findDivergence(
  log: Log,
  lastFetchedEpoch: LeaderEpoch,
  fetchOffset: Offset,
): EpochAndEndOffset | 'out-of-range' | undefined {
  if (lastFetchedEpoch === -1) return undefined;
  const end = log.endOffsetForEpoch(lastFetchedEpoch);
  if (end === undefined || fetchOffset < log.startOffset) return 'out-of-range';
  return end.epoch < lastFetchedEpoch || end.endOffset < fetchOffset ? end : undefined;
}

/**
 * Finds an offset for ListOffsets, up to `bound` (exclusive). Undefined if there is no such record.
 * `isHighWatermarkBehind`: a consumer asks a new leader that does not know yet which records of
 * earlier leader epochs are committed.
 */
export function findOffset(
  log: Log,
  timestamp: number,
  bound: Offset,
  isHighWatermarkBehind: boolean,
  leaderEpoch: LeaderEpoch,
  from: Offset,
): Result<OffsetAndTimestamp | undefined> {
  try {
    if (timestamp === LATEST_TIMESTAMP) {
      if (isHighWatermarkBehind) return offsetNotAvailable;
      return ok({ offset: bound, timestamp: -1, leaderEpoch });
    }
    const found = log.offsetForTimestamp(timestamp, from);
    const isBounded = timestamp !== EARLIEST_TIMESTAMP && timestamp !== EARLIEST_LOCAL_TIMESTAMP;
    if (!isBounded || (found !== undefined && found.offset < bound)) return ok(found);
    return isHighWatermarkBehind ? offsetNotAvailable : ok(undefined);
  } catch (error) {
    return rejected(storageErrorCode(error), '');
  }
}

const offsetNotAvailable = rejected(
  Errors.OFFSET_NOT_AVAILABLE,
  'the high watermark has not reached the start of this leader epoch',
);

/** Deletes the records below `offset` (-1 = the high watermark). The value is that offset. */
export function deleteRecordsBefore(log: Log, offset: bigint): Result<Offset> {
  const target = offset === -1n ? BigInt(log.highWatermark) : offset;
  if (target < 0n || target > BigInt(log.highWatermark)) {
    return rejected(Errors.OFFSET_OUT_OF_RANGE, 'the offset is above the high watermark');
  }
  try {
    deleteRecordsBelow(log, Number(target));
    return ok(Number(target));
  } catch (error) {
    return rejected(storageErrorCode(error), '');
  }
}

/** The error code for a failed disk or a corrupt log. Any other error is a bug and is rethrown. */
export function storageErrorCode(error: unknown): number {
  if (error instanceof StorageError) return Errors.KAFKA_STORAGE_ERROR;
  if (error instanceof CorruptLogError) return Errors.CORRUPT_MESSAGE;
  throw error;
}
