/**
 * Reads and changes the header of a record batch (magic 2) in place, without allocating objects.
 * Every function takes a buffer and the position where the batch starts. The caller must have
 * checked that the buffer contains the whole header (see `batches.ts`).
 *
 * Layout (big-endian): 0 baseOffset i64 · 8 batchLength i32 · 12 partitionLeaderEpoch i32 · 16
 * magic i8 · 17 crc u32 over 21…end · 21 attributes i16 · 23 lastOffsetDelta i32 · 27 baseTimestamp
 * i64 · 35 maxTimestamp i64 · 43 producerId i64 · 51 producerEpoch i16 · 53 baseSequence i32 · 57
 * recordCount i32 · 61 records. Source: KIP-98, KIP-534 (delete horizon).
 */
import type { LeaderEpoch, Offset, ProducerEpoch, ProducerId } from '../../base/ids';
import { MAX_INT64 } from '../../base/int64';
import { crc32c } from './crc32c';

/** The size of the header; the records follow it. */
export const BATCH_OVERHEAD = 61;
/** The size of the base offset and the length field, which the length does not include. */
export const LOG_OVERHEAD = 12;
/** The header size up to and including the magic byte, which determines the rest's format. */
export const HEADER_UP_TO_MAGIC = 17;

export const NO_TIMESTAMP = -1;
export const NO_PRODUCER_ID = -1;
export const NO_PRODUCER_EPOCH = -1;
export const NO_SEQUENCE = -1;
export const NO_LEADER_EPOCH = -1;
/** The greatest sequence number; 0 follows it. */
export const MAX_SEQUENCE = 0x7fffffff;

/** The names of `compression.type`. */
export type CompressionType = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
/** The index is the compression id in the attributes. */
export const COMPRESSION_TYPES: readonly CompressionType[] = [
  'none',
  'gzip',
  'snappy',
  'lz4',
  'zstd',
];
/** The names of `message.timestamp.type`. */
export type TimestampType = 'CreateTime' | 'LogAppendTime';

const BATCH_LENGTH = 8;
const LEADER_EPOCH = 12;
const MAGIC = 16;
const CRC = 17;
const ATTRIBUTES = 21;
const LAST_OFFSET_DELTA = 23;
const BASE_TIMESTAMP = 27;
const MAX_TIMESTAMP = 35;
const PRODUCER_ID = 43;
const PRODUCER_EPOCH = 51;
const BASE_SEQUENCE = 53;
const RECORD_COUNT = 57;

/** The low byte of the attributes. Kafka does not use the high byte. */
export const COMPRESSION_MASK = 0x07;
export const LOG_APPEND_TIME_FLAG = 0x08;
export const TRANSACTIONAL_FLAG = 0x10;
export const CONTROL_FLAG = 0x20;
export const DELETE_HORIZON_FLAG = 0x40;

/** All fields of a header. Creating the object is slow, so use it only for tools and tests. */
export interface BatchHeader {
  readonly position: number;
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly lastOffsetDelta: number;
  readonly sizeInBytes: number;
  readonly leaderEpoch: LeaderEpoch;
  readonly magic: number;
  readonly crc: number;
  readonly attributes: number;
  /** `undefined` for the unassigned ids 5 to 7. */
  readonly compression: CompressionType | undefined;
  readonly timestampType: TimestampType;
  readonly isTransactional: boolean;
  readonly isControl: boolean;
  /** When tombstones and markers in this batch can be deleted; `undefined` if not set. */
  readonly deleteHorizonMs: bigint | undefined;
  readonly baseTimestamp: bigint;
  readonly maxTimestamp: bigint;
  readonly producerId: bigint;
  readonly producerEpoch: ProducerEpoch;
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly recordCount: number;
}

export function readBatchHeader(buffer: Uint8Array, position: number): BatchHeader {
  return {
    position,
    baseOffset: baseOffset(buffer, position),
    lastOffset: lastOffset(buffer, position),
    lastOffsetDelta: lastOffsetDelta(buffer, position),
    sizeInBytes: sizeInBytes(buffer, position),
    leaderEpoch: leaderEpoch(buffer, position),
    magic: magic(buffer, position),
    crc: crc(buffer, position),
    attributes: attributes(buffer, position),
    compression: compression(buffer, position),
    timestampType: timestampType(buffer, position),
    isTransactional: isTransactional(buffer, position),
    isControl: isControl(buffer, position),
    deleteHorizonMs: hasDeleteHorizon(buffer, position)
      ? exactBaseTimestamp(buffer, position)
      : undefined,
    baseTimestamp: exactBaseTimestamp(buffer, position),
    maxTimestamp: exactMaxTimestamp(buffer, position),
    producerId: exactProducerId(buffer, position),
    producerEpoch: producerEpoch(buffer, position),
    baseSequence: baseSequence(buffer, position),
    lastSequence: lastSequence(buffer, position),
    recordCount: recordCount(buffer, position),
  };
}

/** The offset of the first record. Compaction keeps it, even if it removes that record. */
export const baseOffset = (buffer: Uint8Array, position: number): Offset =>
  readInt64(buffer, position);

/** The size of the whole batch, including the header. */
export const sizeInBytes = (buffer: Uint8Array, position: number): number =>
  LOG_OVERHEAD + readInt32(buffer, position + BATCH_LENGTH);

/** The leader sets this when it appends the batch, so the CRC does not cover it. */
export const leaderEpoch = (buffer: Uint8Array, position: number): LeaderEpoch =>
  readInt32(buffer, position + LEADER_EPOCH);

export const magic = (buffer: Uint8Array, position: number): number =>
  ((buffer[position + MAGIC] as number) << 24) >> 24;

/** The stored CRC, unsigned. */
export const crc = (buffer: Uint8Array, position: number): number =>
  readInt32(buffer, position + CRC) >>> 0;

/** All 16 bits, unsigned. */
const attributes = (buffer: Uint8Array, position: number): number =>
  ((buffer[position + ATTRIBUTES] as number) << 8) | flags(buffer, position);

/** The compression id from 0 to 7; 5 to 7 are unassigned. */
export const compressionId = (buffer: Uint8Array, position: number): number =>
  flags(buffer, position) & COMPRESSION_MASK;

/** `undefined` for the unassigned ids 5 to 7. */
export const compression = (buffer: Uint8Array, position: number): CompressionType | undefined =>
  COMPRESSION_TYPES[compressionId(buffer, position)];

export const timestampType = (buffer: Uint8Array, position: number): TimestampType =>
  (flags(buffer, position) & LOG_APPEND_TIME_FLAG) === 0 ? 'CreateTime' : 'LogAppendTime';

export const isTransactional = (buffer: Uint8Array, position: number): boolean =>
  (flags(buffer, position) & TRANSACTIONAL_FLAG) !== 0;

export const isControl = (buffer: Uint8Array, position: number): boolean =>
  (flags(buffer, position) & CONTROL_FLAG) !== 0;

/** Whether the base timestamp is the delete horizon. Record timestamps are relative to it. */
export const hasDeleteHorizon = (buffer: Uint8Array, position: number): boolean =>
  (flags(buffer, position) & DELETE_HORIZON_FLAG) !== 0;

export const lastOffsetDelta = (buffer: Uint8Array, position: number): number =>
  readInt32(buffer, position + LAST_OFFSET_DELTA);

export const lastOffset = (buffer: Uint8Array, position: number): Offset =>
  baseOffset(buffer, position) + lastOffsetDelta(buffer, position);

/** Milliseconds since 1970, or the delete horizon. Rounded beyond ±2^53. */
export const baseTimestamp = (buffer: Uint8Array, position: number): number =>
  readInt64(buffer, position + BASE_TIMESTAMP);

/** The exact `baseTimestamp`, because clients can send any int64. */
export const exactBaseTimestamp = (buffer: Uint8Array, position: number): bigint =>
  readBigInt64(buffer, position + BASE_TIMESTAMP);

/** Milliseconds since 1970; -1 if there is none. Rounded beyond ±2^53. */
export const maxTimestamp = (buffer: Uint8Array, position: number): number =>
  readInt64(buffer, position + MAX_TIMESTAMP);

/**
 * The maximum timestamp as an int64. Clients can send the greatest int64, which rounding would
 * exceed.
 */
export function toTimestamp64(nearest: number): bigint {
  const exact = BigInt(nearest);
  return exact < MAX_INT64 ? exact : MAX_INT64;
}

/** The exact `maxTimestamp`. */
export const exactMaxTimestamp = (buffer: Uint8Array, position: number): bigint =>
  readBigInt64(buffer, position + MAX_TIMESTAMP);

/** Negative if there is none. Validation rejects ids from 2^53 on, so the ids in logs are exact. */
export const producerId = (buffer: Uint8Array, position: number): ProducerId =>
  readInt64(buffer, position + PRODUCER_ID);

/** The exact `producerId`, because clients can send any int64. */
export const exactProducerId = (buffer: Uint8Array, position: number): bigint =>
  readBigInt64(buffer, position + PRODUCER_ID);

/**
 * Whether the batch is from an idempotent or transactional producer. Do not check epoch or sequence
 * for this: kafkajs sends 0 for both together with producer id -1.
 */
export const hasProducerId = (buffer: Uint8Array, position: number): boolean =>
  (buffer[position + PRODUCER_ID] as number) < 0x80;

export const producerEpoch = (buffer: Uint8Array, position: number): ProducerEpoch =>
  (((buffer[position + PRODUCER_EPOCH] as number) << 24) >> 16) |
  (buffer[position + PRODUCER_EPOCH + 1] as number);

/** -1 if there is none. */
export const baseSequence = (buffer: Uint8Array, position: number): number =>
  readInt32(buffer, position + BASE_SEQUENCE);

/** The sequence number of the last record, after wrapping; -1 if there is none. */
export function lastSequence(buffer: Uint8Array, position: number): number {
  const first = baseSequence(buffer, position);
  if (first === NO_SEQUENCE) return NO_SEQUENCE;
  return incrementSequence(first, lastOffsetDelta(buffer, position));
}

/** The number of records. It can be 0 after compaction. */
export const recordCount = (buffer: Uint8Array, position: number): number =>
  readInt32(buffer, position + RECORD_COUNT);

/** The sequence number `increment` records later. 0 follows 2^31 - 1. */
export const incrementSequence = (sequence: number, increment: number): number =>
  sequence > MAX_SEQUENCE - increment
    ? sequence + increment - MAX_SEQUENCE - 1
    : sequence + increment;

/** The sequence number `decrement` records earlier. 2^31 - 1 precedes 0. */
export const decrementSequence = (sequence: number, decrement: number): number =>
  sequence < decrement ? sequence - decrement + MAX_SEQUENCE + 1 : sequence - decrement;

/** Whether the stored CRC is correct. */
export const hasValidCrc = (buffer: Uint8Array, position: number): boolean =>
  crc(buffer, position) === computeCrc(buffer, position);

/** Computes the CRC-32C of all bytes after the CRC field. */
export const computeCrc = (buffer: Uint8Array, position: number): number =>
  crc32c(buffer, position + ATTRIBUTES, position + sizeInBytes(buffer, position));

/** The CRC does not cover it. */
export const setBaseOffset = (buffer: Uint8Array, position: number, offset: Offset): void =>
  writeInt64(buffer, position, offset);

/** The CRC does not cover it. */
export const setLeaderEpoch = (buffer: Uint8Array, position: number, epoch: LeaderEpoch): void =>
  writeInt32(buffer, position + LEADER_EPOCH, epoch);

/**
 * Sets the timestamp type and the maximum timestamp (a number if it is a safe integer), and updates
 * the CRC if either changed. As in Kafka, this clears the high byte of the attributes.
 */
export function setMaxTimestamp(
  buffer: Uint8Array,
  position: number,
  type: TimestampType,
  timestampMs: number | bigint,
): void {
  const current =
    typeof timestampMs === 'number'
      ? maxTimestamp(buffer, position)
      : exactMaxTimestamp(buffer, position);
  if (timestampType(buffer, position) === type && current === timestampMs) return;
  const kept = flags(buffer, position) & ~LOG_APPEND_TIME_FLAG & 0x7f;
  buffer[position + ATTRIBUTES] = 0;
  buffer[position + ATTRIBUTES + 1] = type === 'LogAppendTime' ? kept | LOG_APPEND_TIME_FLAG : kept;
  writeBigInt64(buffer, position + MAX_TIMESTAMP, BigInt(timestampMs));
  setCrc(buffer, position);
}

/** Also updates the CRC. */
export function setProducerId(buffer: Uint8Array, position: number, id: ProducerId): void {
  writeInt64(buffer, position + PRODUCER_ID, id);
  setCrc(buffer, position);
}

/** Computes and stores the CRC. */
export const setCrc = (buffer: Uint8Array, position: number): void =>
  writeInt32(buffer, position + CRC, computeCrc(buffer, position));

/** The fields that `writeBatchHeader` writes. */
export interface BatchHeaderFields {
  readonly baseOffset: Offset;
  readonly sizeInBytes: number;
  readonly leaderEpoch: LeaderEpoch;
  readonly attributes: number;
  readonly lastOffsetDelta: number;
  readonly baseTimestamp: bigint;
  readonly maxTimestamp: bigint;
  readonly producerId: bigint;
  readonly producerEpoch: ProducerEpoch;
  readonly baseSequence: number;
  readonly recordCount: number;
}

/** Writes a header and its CRC. The records must already follow it in the buffer. */
export function writeBatchHeader(
  buffer: Uint8Array,
  position: number,
  fields: BatchHeaderFields,
): void {
  writeInt64(buffer, position, fields.baseOffset);
  writeInt32(buffer, position + BATCH_LENGTH, fields.sizeInBytes - LOG_OVERHEAD);
  writeInt32(buffer, position + LEADER_EPOCH, fields.leaderEpoch);
  buffer[position + MAGIC] = 2;
  buffer[position + ATTRIBUTES] = fields.attributes >> 8;
  buffer[position + ATTRIBUTES + 1] = fields.attributes;
  writeInt32(buffer, position + LAST_OFFSET_DELTA, fields.lastOffsetDelta);
  writeBigInt64(buffer, position + BASE_TIMESTAMP, fields.baseTimestamp);
  writeBigInt64(buffer, position + MAX_TIMESTAMP, fields.maxTimestamp);
  writeBigInt64(buffer, position + PRODUCER_ID, fields.producerId);
  buffer[position + PRODUCER_EPOCH] = fields.producerEpoch >> 8;
  buffer[position + PRODUCER_EPOCH + 1] = fields.producerEpoch;
  writeInt32(buffer, position + BASE_SEQUENCE, fields.baseSequence);
  writeInt32(buffer, position + RECORD_COUNT, fields.recordCount);
  setCrc(buffer, position);
}

/** The low byte of the attributes. */
function flags(buffer: Uint8Array, position: number): number {
  return buffer[position + ATTRIBUTES + 1] as number;
}

/** Writes byte by byte, because Buffer's own methods are ten times slower on Node 20. */
function readInt32(buffer: Uint8Array, at: number): number {
  return (
    ((buffer[at] as number) << 24) |
    ((buffer[at + 1] as number) << 16) |
    ((buffer[at + 2] as number) << 8) |
    (buffer[at + 3] as number)
  );
}

function writeInt32(buffer: Uint8Array, at: number, value: number): void {
  buffer[at] = value >> 24;
  buffer[at + 1] = value >> 16;
  buffer[at + 2] = value >> 8;
  buffer[at + 3] = value;
}

/** Rounded beyond ±2^53. */
function readInt64(buffer: Uint8Array, at: number): number {
  return readInt32(buffer, at) * 0x100000000 + (readInt32(buffer, at + 4) >>> 0);
}

function writeInt64(buffer: Uint8Array, at: number, value: number): void {
  writeInt32(buffer, at, Math.floor(value / 0x100000000));
  writeInt32(buffer, at + 4, value >>> 0);
}

function readBigInt64(buffer: Uint8Array, at: number): bigint {
  return (BigInt(readInt32(buffer, at)) << 32n) | BigInt(readInt32(buffer, at + 4) >>> 0);
}

/** Splits a bigint into two halves without creating further bigints. */
const INT64 = new DataView(new ArrayBuffer(8));

function writeBigInt64(buffer: Uint8Array, at: number, value: bigint): void {
  INT64.setBigInt64(0, value);
  writeInt32(buffer, at, INT64.getInt32(0));
  writeInt32(buffer, at + 4, INT64.getInt32(4));
}
