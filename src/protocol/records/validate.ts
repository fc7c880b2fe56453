/**
 * Validates the record batches that producers send, like Kafka's LogValidator. Each error has the
 * code that Kafka 4.4 would respond with, and the checks run in Kafka's order.
 *
 * `checkFraming` runs once for each partition of a Produce request, before anything else reads the
 * bytes. `validateAppend` runs on the leader, with the settings of the topic. It may change the
 * greatest timestamp, the timestamp type and the compression. The log sets offsets and leader
 * epoch.
 *
 * One small record takes 0.3 µs, and 16 KiB of records take 3 to 5 µs (8 to 33 µs if compressed).
 * About half of that is the CRC.
 */

import type { WallMs } from '../../base/times';
import { Errors } from '../errors';
import * as batch from './batch';
import { batchSizeAt, CORRUPT, TORN } from './batches';
import { copyRecords, wrapRecords } from './builder';
import { asBuffer } from './bytes';
import { decompressTemporarily } from './compression/compression';
import { freeBuffer, trackGarbage } from './compression/garbage';
import {
  CodecUnavailableError,
  CorruptRecordError,
  DecompressionLimitError,
  RecordTooLargeError,
} from './corrupt-record-error';
import { MAX_MESSAGE_SET_BYTES, toRecordBatch } from './message-set';
import {
  decompressedRecords,
  INLINE_DECOMPRESSED_BYTES,
  isSmallBatch,
  type RecordsBytes,
  recordLimitOf,
  recordsOf,
} from './record';
import { MAX_RECORD_ERRORS, type Walk, walkRecords } from './walk';

/** Topic settings. */
export interface ValidationSettings {
  /** `cleanup.policy` contains `compact`, so every record needs a key. */
  readonly isCompacted: boolean;
  /** `max.message.bytes`, for the compressed batch. */
  readonly maxMessageBytes: number;
  /** `segment.bytes` */
  readonly segmentBytes: number;
  /** `compression.type` */
  readonly compressionType: 'producer' | 'uncompressed' | Exclude<batch.CompressionType, 'none'>;
  /** `compression.*.level` for this type. */
  readonly compressionLevel?: number | undefined;
  /** `message.timestamp.type` */
  readonly timestampType: batch.TimestampType;
  /** `message.timestamp.before.max.ms` */
  readonly timestampBeforeMaxMs: bigint;
  /** `message.timestamp.after.max.ms` */
  readonly timestampAfterMaxMs: bigint;
  /** A batch whose records decompress to more is rejected. Kafka has no such limit. */
  readonly maxDecompressedBytes: number;
  /** `max.decompressed.message.bytes`, for each record of a compressed batch. */
  readonly maxRecordBytes: number;
}

export interface AcceptedBatch {
  readonly outcome: 'accepted';
  /** The batch to append: the producer's own bytes, changed in place, or a new batch. */
  readonly batch: Buffer;
  readonly isRebuilt: boolean;
  readonly recordCount: number;
  /** Milliseconds since 1970; -1 if there is none. Rounded beyond ±2^53. */
  readonly maxTimestamp: number;
  /** Offset delta of the first record with the greatest timestamp. */
  readonly offsetDeltaOfMaxTimestamp: number;
  /** -1 for CreateTime. */
  readonly logAppendTimeMs: number;
}

export interface RejectedBatch {
  readonly outcome: 'rejected';
  readonly errorCode: number;
  readonly message: string;
  /** Empty if the batch as a whole is invalid. */
  readonly recordErrors: readonly RecordError[];
  /** Only if the records are too large or their codec is missing: what the user can change. */
  readonly fix?: string;
}

interface RecordError {
  /** Index of the record in its batch. */
  readonly batchIndex: number;
  readonly message: string;
}

export type ValidationOutcome = AcceptedBatch | RejectedBatch;

/**
 * Validation is too much work for the event loop. Run `validateAppendTask` on another thread
 * instead.
 */
export interface OffloadedBatch {
  readonly outcome: 'offload';
}

/**
 * `validateAppend` itself validates batches up to these sizes. Ordinary compressed ones then take
 * 1 ms. For less work, the messages between threads would slow down a single producer too much.
 * The checksum of an uncompressed one takes less time than a copy for another thread.
 */
const INLINE_BYTES_BY_COMPRESSION: Readonly<Record<batch.CompressionType, number>> = {
  none: Infinity,
  gzip: 64 * 1024,
  snappy: 128 * 1024,
  lz4: 128 * 1024,
  zstd: 64 * 1024,
};
/** See `WalkOptions`. This allows a quarter of a million records, which take about 15 ms. */
const INLINE_WALK_COST = 1024 * 1024;
/** `validateAppend` itself compresses this much, which takes 3 ms with gzip. */
const INLINE_REBUILT_BYTES = 128 * 1024;
/** Higher levels of zstd need many milliseconds even for a few bytes. */
const INLINE_COMPRESSION_LEVEL = 9;
const INLINE_MESSAGE_SET_BYTES = 64 * 1024;

/**
 * The record set must be exactly one batch of magic 2, or before version 3 a message set. An
 * incomplete second batch is ignored.
 */
export function checkFraming(records: Buffer, produceVersion: number): RejectedBatch | undefined {
  const size = batchSizeAt(records, 0, records.length);
  if (size === TORN) return reject(Errors.INVALID_RECORD, 'There is no complete record batch.');
  if (size === CORRUPT) return reject(Errors.CORRUPT_MESSAGE, 'This is not a record batch.');
  const magic = batch.magic(records, 0);
  if (magic !== 2) {
    if (produceVersion < 3) return undefined;
    return reject(Errors.INVALID_RECORD, `Record batches must have magic 2, not ${magic}.`);
  }
  if (produceVersion < 7 && batch.compression(records, 0) === 'zstd') {
    const message = `zstd needs Produce version 7. This request has version ${produceVersion}.`;
    return reject(Errors.UNSUPPORTED_COMPRESSION_TYPE, message);
  }
  const second = batchSizeAt(records, size, records.length);
  if (second === TORN) return undefined;
  return second === CORRUPT
    ? reject(Errors.CORRUPT_MESSAGE, 'The bytes after the record batch are not a record batch.')
    : reject(Errors.INVALID_RECORD, 'There is more than one record batch for the partition.');
}

/**
 * Validates the record set of one partition, which has passed `checkFraming`. `nowMs` is the log
 * append time, and the time that timestamps are compared with.
 */
export function validateAppend(
  records: Buffer,
  settings: ValidationSettings,
  nowMs: WallMs,
): ValidationOutcome | OffloadedBatch {
  if (batch.magic(records, 0) === 2) {
    const size = batch.sizeInBytes(records, 0);
    const isLarge = size > INLINE_BYTES_BY_COMPRESSION[batch.compression(records, 0) ?? 'none'];
    if (isLarge && size <= settings.maxMessageBytes) return { outcome: 'offload' };
  }
  return validate(records, settings, nowMs, true);
}

export interface ValidateAppendInput {
  /** Must not share its buffer, because that moves to the other thread. */
  readonly records: Uint8Array<ArrayBuffer>;
  readonly settings: ValidationSettings;
  readonly nowMs: WallMs;
}

/** `validateAppend` on another thread. Pass its result to `receiveOffloaded`. */
export const validateAppendTask = {
  name: 'validate-append',
  transferList: ({ records }: ValidateAppendInput) => [records.buffer],
  outputTransferList(result: ValidationOutcome): ArrayBuffer[] {
    if (result.outcome !== 'accepted') return [];
    const { buffer, length } = result.batch;
    // A small batch may be part of Node's pool, which must stay on its thread.
    return length < Buffer.poolSize ? [] : [buffer as ArrayBuffer];
  },
  // Ordinary batches use the threads only for speed, so they must not depend on them.
  tryInline({ records, settings, nowMs }: ValidateAppendInput): ValidationOutcome | undefined {
    if (batch.magic(records, 0) < 2 || !isSmallBatch(records)) return undefined;
    const result = validate(asBuffer(records), settings, nowMs, true);
    return result.outcome === 'offload' ? undefined : result;
  },
  work({ records, settings, nowMs }: ValidateAppendInput): ValidationOutcome {
    const result = validate(asBuffer(records), settings, nowMs, false) as ValidationOutcome;
    const isReturned = result.outcome === 'accepted' && result.batch.buffer === records.buffer;
    if (!isReturned) freeBuffer(records);
    return result;
  },
} as const;

/**
 * Restores the Buffer that became a plain Uint8Array between threads. It also sets the log append
 * time to `nowMs`, because the log may have got batches with a later time in between.
 */
export function receiveOffloaded(outcome: ValidationOutcome, nowMs: WallMs): ValidationOutcome {
  if (outcome.outcome !== 'accepted') return outcome;
  const received = { ...outcome, batch: asBuffer(outcome.batch) };
  if (outcome.logAppendTimeMs === batch.NO_TIMESTAMP) return received;
  batch.setMaxTimestamp(received.batch, 0, 'LogAppendTime', nowMs);
  return { ...received, maxTimestamp: nowMs, logAppendTimeMs: nowMs };
}

function validate(
  records: Buffer,
  settings: ValidationSettings,
  nowMs: WallMs,
  isInline: boolean,
): ValidationOutcome | OffloadedBatch {
  if (batch.magic(records, 0) < 2) return validateMessageSet(records, settings, nowMs, isInline);
  const size = batch.sizeInBytes(records, 0);
  const headerError = checkHeader(records, settings);
  if (headerError !== undefined) return headerError;
  const whole = size === records.length ? records : records.subarray(0, size);
  const limitBytes = isInline
    ? Math.min(settings.maxDecompressedBytes, INLINE_DECOMPRESSED_BYTES)
    : settings.maxDecompressedBytes;
  let payload: RecordsBytes;
  try {
    payload = decompressedRecords(whole, 0, limitBytes, decompressTemporarily);
  } catch (error) {
    const isTooLarge = error instanceof DecompressionLimitError;
    if (isTooLarge && limitBytes < settings.maxDecompressedBytes) return { outcome: 'offload' };
    return rejectCompressed(error);
  }
  const walk = checkRecords(whole, payload, settings, nowMs, isInline);
  if ('outcome' in walk) return walk;
  const target = targetCompression(whole, settings);
  if (target === batch.compression(whole, 0) && walk.hasConsecutiveOffsets) {
    freeDecompressed(whole, payload);
    return acceptInPlace(whole, walk, settings, nowMs);
  }
  if (target === batch.compression(whole, 0) && target !== 'none') {
    // Kafka tries to rebuild such a batch too, but fails because it has skipped keys and values.
    return reject(Errors.UNKNOWN_SERVER_ERROR, 'The offset deltas are not consecutive.');
  }
  const isLong =
    payload.end - payload.start > INLINE_REBUILT_BYTES ||
    (settings.compressionLevel ?? 0) > INLINE_COMPRESSION_LEVEL;
  if (isInline && isLong) return { outcome: 'offload' };
  // `payload` stays valid, because the target has another codec.
  try {
    return rebuild(whole, payload, walk, target, settings, nowMs);
  } catch (error) {
    return rejectCompressed(error);
  } finally {
    freeDecompressed(whole, payload);
  }
}

/** Only gzip allocates its output. The other codecs reuse their memory. */
function freeDecompressed(whole: Buffer, payload: RecordsBytes): void {
  if (batch.compression(whole, 0) === 'gzip') freeBuffer(payload.bytes);
}

/** Converts the messages of an old producer to a batch, and validates that. */
function validateMessageSet(
  messageSet: Buffer,
  settings: ValidationSettings,
  nowMs: WallMs,
  isInline: boolean,
): ValidationOutcome | OffloadedBatch {
  let converted: Buffer;
  try {
    converted = toRecordBatch(
      messageSet,
      isInline
        ? INLINE_MESSAGE_SET_BYTES
        : Math.min(settings.maxDecompressedBytes, MAX_MESSAGE_SET_BYTES),
    );
  } catch (error) {
    if (error instanceof DecompressionLimitError) {
      return isInline ? { outcome: 'offload' } : rejectCompressed(error);
    }
    if (!(error instanceof CorruptRecordError)) return rejectCompressed(error);
    return reject(Errors.CORRUPT_MESSAGE, `The messages are malformed: ${error.message}.`);
  }
  const result = validate(converted, settings, nowMs, isInline);
  // These clients do not know INVALID_RECORD.
  const isInvalid = result.outcome === 'rejected' && result.errorCode === Errors.INVALID_RECORD;
  return isInvalid ? { ...result, errorCode: Errors.CORRUPT_MESSAGE, recordErrors: [] } : result;
}

function checkHeader(records: Buffer, settings: ValidationSettings): RejectedBatch | undefined {
  const size = batch.sizeInBytes(records, 0);
  if (batch.baseOffset(records, 0) !== 0) {
    return reject(Errors.INVALID_RECORD, 'The base offset of a produced batch must be 0.');
  }
  if (size > settings.maxMessageBytes) return rejectTooLarge(size, settings);
  if (!batch.hasValidCrc(records, 0)) {
    return reject(Errors.CORRUPT_MESSAGE, 'The checksum of the record batch is wrong.');
  }
  if (batch.compression(records, 0) === undefined) {
    // Kafka's CompressionType.forId throws an exception that has no error code of its own.
    const id = batch.compressionId(records, 0);
    return reject(Errors.UNKNOWN_SERVER_ERROR, `Compression type ${id} does not exist.`);
  }
  const message = countsError(records) ?? producerError(records);
  return message === undefined ? undefined : reject(Errors.INVALID_RECORD, message);
}

function countsError(records: Buffer): string | undefined {
  const lastOffsetDelta = batch.lastOffsetDelta(records, 0);
  const recordCount = batch.recordCount(records, 0);
  if (lastOffsetDelta < 0) return `The last offset delta is ${lastOffsetDelta}.`;
  if (recordCount <= 0) return `The record count is ${recordCount}.`;
  if (lastOffsetDelta + 1 !== recordCount) {
    return `The record count is ${recordCount}, but the last offset delta is ${lastOffsetDelta}.`;
  }
  return undefined;
}

/**
 * Stricter than Kafka, which accepts a delete horizon, a transactional batch without a producer id,
 * a negative producer epoch and producer ids from 2^53 on. No working client sends these.
 */
function producerError(records: Buffer): string | undefined {
  if (batch.isControl(records, 0)) return 'Clients may not write control records.';
  if (batch.hasDeleteHorizon(records, 0)) return 'Clients may not set a delete horizon.';
  if (!batch.hasProducerId(records, 0)) {
    return batch.isTransactional(records, 0)
      ? 'A transactional batch needs a producer id.'
      : undefined;
  }
  const sequence = batch.baseSequence(records, 0);
  const epoch = batch.producerEpoch(records, 0);
  if (sequence < 0) return `The base sequence is ${sequence}.`;
  if (epoch < 0) return `The producer epoch is ${epoch}.`;
  if (!Number.isSafeInteger(batch.producerId(records, 0))) return 'The producer id does not exist.';
  return undefined;
}

function checkRecords(
  whole: Buffer,
  payload: RecordsBytes,
  settings: ValidationSettings,
  nowMs: WallMs,
  isInline: boolean,
): Walk | RejectedBatch | OffloadedBatch {
  const isCreateTime = settings.timestampType === 'CreateTime';
  let walk: Walk | 'too costly';
  try {
    walk = walkRecords(whole, payload, {
      maxRecordBytes: recordLimitOf(whole, 0, settings.maxRecordBytes),
      requiresKeys: settings.isCompacted,
      maxCost: isInline ? INLINE_WALK_COST : Infinity,
      timestampRange: isCreateTime
        ? {
            now: nowMs,
            beforeMaxMs: settings.timestampBeforeMaxMs,
            afterMaxMs: settings.timestampAfterMaxMs,
          }
        : undefined,
    });
  } catch (error) {
    if (error instanceof RecordTooLargeError) {
      return {
        ...reject(Errors.INVALID_RECORD, `The records are too large: ${error.message}.`),
        fix: 'send smaller records, or raise max.decompressed.message.bytes of the topic',
      };
    }
    if (!(error instanceof CorruptRecordError)) throw error;
    return reject(Errors.INVALID_RECORD, `The records are malformed: ${error.message}.`);
  }
  if (walk === 'too costly') return { outcome: 'offload' };
  return rejectInvalidRecords(whole, walk, settings, nowMs) ?? walk;
}

/** A record that lacks its key and has an invalid timestamp is listed once, for the key. */
function rejectInvalidRecords(
  whole: Buffer,
  walk: Walk,
  settings: ValidationSettings,
  nowMs: WallMs,
): RejectedBatch | undefined {
  const badTimes = hasForbiddenTimestampType(whole, settings)
    ? indexesExcept(batch.recordCount(whole, 0), walk.withoutKey)
    : walk.outOfRange;
  if (badTimes.length === 0 && walk.withoutKey.length === 0) return undefined;
  const keyMessage = 'Records of a compacted topic need a key.';
  const timeMessage =
    badTimes === walk.outOfRange
      ? rangeMessage(settings, nowMs)
      : 'A producer may not set the timestamp type LogAppendTime.';
  const recordErrors = firstErrors(walk.withoutKey, keyMessage, badTimes, timeMessage);
  return badTimes.length > 0
    ? reject(Errors.INVALID_TIMESTAMP, 'Some records have invalid timestamps.', recordErrors)
    : reject(Errors.INVALID_RECORD, 'Some records are invalid.', recordErrors);
}

/** Like Kafka, checks the type only if it does not check the range of the timestamps. */
function hasForbiddenTimestampType(whole: Buffer, settings: ValidationSettings): boolean {
  if (batch.timestampType(whole, 0) !== 'LogAppendTime') return false;
  const hasTimestamp = batch.maxTimestamp(whole, 0) !== batch.NO_TIMESTAMP;
  return settings.timestampType === 'LogAppendTime' || !hasTimestamp;
}

/** The first indexes below `count` that are not in `excepted`, which is sorted. */
function indexesExcept(count: number, excepted: readonly number[]): number[] {
  const others: number[] = [];
  let next = 0;
  for (let index = 0; index < count && others.length < MAX_RECORD_ERRORS; index++) {
    if (index === excepted[next]) next += 1;
    else others.push(index);
  }
  return others;
}

/** Merges two sorted lists of invalid records, up to the limit. */
function firstErrors(
  ones: readonly number[],
  oneMessage: string,
  others: readonly number[],
  otherMessage: string,
): readonly RecordError[] {
  const errors: RecordError[] = [];
  let one = 0;
  let other = 0;
  while (errors.length < MAX_RECORD_ERRORS) {
    const batchIndex = Math.min(ones[one] ?? Infinity, others[other] ?? Infinity);
    if (batchIndex === Infinity) break;
    const isOne = batchIndex === ones[one];
    errors.push({ batchIndex, message: isOne ? oneMessage : otherMessage });
    if (isOne) one += 1;
    else other += 1;
  }
  return errors;
}

function rangeMessage(settings: ValidationSettings, nowMs: WallMs): string {
  const oldest = BigInt(nowMs) - settings.timestampBeforeMaxMs;
  const newest = BigInt(nowMs) + settings.timestampAfterMaxMs;
  return `The timestamp must be between ${oldest} and ${newest}.`;
}

function targetCompression(whole: Buffer, settings: ValidationSettings): batch.CompressionType {
  if (settings.compressionType === 'uncompressed') return 'none';
  if (settings.compressionType !== 'producer') return settings.compressionType;
  return batch.compression(whole, 0) as batch.CompressionType;
}

function acceptInPlace(
  whole: Buffer,
  walk: Walk,
  settings: ValidationSettings,
  nowMs: WallMs,
): ValidationOutcome {
  if (whole.length > settings.segmentBytes) return rejectTooLargeForSegment(whole, settings);
  batch.setMaxTimestamp(whole, 0, settings.timestampType, finalTimestamp(walk, settings, nowMs));
  return accept(whole, false, walk, settings, nowMs);
}

/** Builds a new batch of the same records, with another compression or with consecutive offsets. */
function rebuild(
  whole: Buffer,
  payload: RecordsBytes,
  walk: Walk,
  target: batch.CompressionType,
  settings: ValidationSettings,
  nowMs: WallMs,
): ValidationOutcome {
  const canKeepRecords =
    walk.hasConsecutiveOffsets && batch.timestampType(whole, 0) === 'CreateTime';
  const encoded = canKeepRecords
    ? {
        records: payload.bytes.subarray(payload.start, payload.end),
        baseTimestamp: batch.exactBaseTimestamp(whole, 0),
      }
    : reencode(whole, payload);
  const header = {
    baseOffset: 0,
    leaderEpoch: batch.NO_LEADER_EPOCH,
    attributes:
      (settings.timestampType === 'LogAppendTime' ? batch.LOG_APPEND_TIME_FLAG : 0) |
      (batch.isTransactional(whole, 0) ? batch.TRANSACTIONAL_FLAG : 0),
    lastOffsetDelta: batch.recordCount(whole, 0) - 1,
    baseTimestamp: encoded.baseTimestamp,
    maxTimestamp: BigInt(finalTimestamp(walk, settings, nowMs)),
    producerId: batch.exactProducerId(whole, 0),
    producerEpoch: batch.producerEpoch(whole, 0),
    baseSequence: batch.baseSequence(whole, 0),
    recordCount: batch.recordCount(whole, 0),
  };
  const built = wrapRecords(encoded.records, header, target, settings.compressionLevel);
  // Compression leaves its output behind, and a batch that is too large is dropped.
  trackGarbage(2 * built.length);
  if (built.length > settings.maxMessageBytes) return rejectTooLarge(built.length, settings);
  if (built.length > settings.segmentBytes) return rejectTooLargeForSegment(built, settings);
  return accept(built, true, walk, settings, nowMs);
}

/** Encodes the records with the offset deltas 0, 1, 2, …, which some clients do not send. */
function reencode(
  whole: Buffer,
  payload: RecordsBytes,
): { readonly records: Uint8Array; readonly baseTimestamp: bigint } {
  const [first] = recordsOf(whole, 0, payload);
  const baseTimestamp = first?.exactTimestamp ?? BigInt(batch.NO_TIMESTAMP);
  // The new offset delta of a record takes up to three bytes more than the old one.
  const likelyBytes = payload.end - payload.start + 3 * batch.recordCount(whole, 0);
  const records = recordsOf(whole, 0, payload);
  return {
    records: copyRecords(records, baseTimestamp, 'consecutive', likelyBytes),
    baseTimestamp,
  };
}

function accept(
  stored: Buffer,
  isRebuilt: boolean,
  walk: Walk,
  settings: ValidationSettings,
  nowMs: WallMs,
): AcceptedBatch {
  return {
    outcome: 'accepted',
    batch: stored,
    isRebuilt,
    recordCount: batch.recordCount(stored, 0),
    maxTimestamp: batch.maxTimestamp(stored, 0),
    offsetDeltaOfMaxTimestamp: walk.indexOfMaxTimestamp,
    logAppendTimeMs: settings.timestampType === 'LogAppendTime' ? nowMs : batch.NO_TIMESTAMP,
  };
}

const finalTimestamp = (
  walk: Walk,
  settings: ValidationSettings,
  nowMs: WallMs,
): number | bigint => (settings.timestampType === 'LogAppendTime' ? nowMs : walk.maxTimestamp);

function reject(
  errorCode: number,
  message: string,
  recordErrors: readonly RecordError[] = [],
): RejectedBatch {
  return { outcome: 'rejected', errorCode, message, recordErrors };
}

const rejectTooLarge = (size: number, settings: ValidationSettings): RejectedBatch =>
  rejectSize(Errors.MESSAGE_TOO_LARGE, size, 'max.message.bytes', settings.maxMessageBytes);

const rejectTooLargeForSegment = (stored: Buffer, settings: ValidationSettings): RejectedBatch =>
  rejectSize(Errors.RECORD_LIST_TOO_LARGE, stored.length, 'segment.bytes', settings.segmentBytes);

const rejectSize = (errorCode: number, size: number, setting: string, limit: number) => ({
  ...reject(errorCode, `The record batch has ${size} bytes. ${setting} is ${limit}.`),
  fix: `send smaller batches, or raise ${setting} of the topic`,
});

/** Kafka has no specific error code for records that it cannot decompress. */
function rejectCompressed(error: unknown): RejectedBatch {
  if (error instanceof DecompressionLimitError) {
    return {
      ...reject(Errors.MESSAGE_TOO_LARGE, `The record batch is too large: ${error.message}.`),
      fix:
        'send smaller batches, or set max.decompressed.message.bytes of the topic to their size, ' +
        'up to 128 MiB if the broker has 2 GiB of memory',
    };
  }
  if (error instanceof CodecUnavailableError) {
    return { ...reject(Errors.UNSUPPORTED_COMPRESSION_TYPE, `${error.message}.`), fix: error.fix };
  }
  if (error instanceof CorruptRecordError) {
    const message = `The records cannot be decompressed: ${error.message}.`;
    return reject(Errors.UNKNOWN_SERVER_ERROR, message);
  }
  throw error;
}
