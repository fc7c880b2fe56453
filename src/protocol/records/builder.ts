/** Builds record batches (magic 2) for coordinators, the metadata log, tools and tests. */
import type { LeaderEpoch, Offset, ProducerEpoch } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { Writer } from '../codec/writer';
import * as batch from './batch';
import { compress } from './compression/compression';
import type { BatchRecord } from './record';
import { sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint';

/** Strings are encoded as UTF-8. */
type BytesIn = Uint8Array | string | null;

interface HeaderIn {
  readonly key: string;
  readonly value: BytesIn;
}

export interface RecordIn {
  /** The absolute offset; must increase within the batch. By default, the next offset. */
  readonly offset?: Offset;
  /** Milliseconds since 1970; -1 for none. */
  readonly timestamp: number | bigint;
  readonly key?: BytesIn;
  readonly value?: BytesIn;
  readonly headers?: readonly HeaderIn[];
}

export interface BatchOptions {
  /** Default 0. */
  readonly baseOffset?: Offset;
  /** By default the last record's offset. It can be greater if compaction removed later records. */
  readonly lastOffset?: Offset;
  /** Default -1. */
  readonly leaderEpoch?: LeaderEpoch;
  /** If set, the timestamp type is LogAppendTime and this is the timestamp. */
  readonly logAppendTimeMs?: number | bigint;
  /** Default -1. A producer id requires an epoch and, except for control batches, a sequence. */
  readonly producerId?: number | bigint;
  readonly producerEpoch?: ProducerEpoch;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
  /** When tombstones and markers in this batch can be deleted (KIP-534). */
  readonly deleteHorizonMs?: number | bigint;
  /** Default 'none'. */
  readonly compression?: batch.CompressionType;
  /** The default is Kafka's default for the compression type. */
  readonly compressionLevel?: number;
}

/** Builds a batch with its CRC. A batch without records requires `lastOffset`. */
export function buildBatch(records: readonly RecordIn[], options: BatchOptions = {}): Buffer {
  checkProducer(options);
  const baseTimestamp =
    toBigInt(options.deleteHorizonMs) ?? toBigInt(records[0]?.timestamp) ?? NO_TIMESTAMP;
  const plan = planRecords(records, baseTimestamp, options);
  const whole = writeRecords(plan);
  const fields: batch.BatchHeaderFields = {
    sizeInBytes: whole.length,
    baseOffset: options.baseOffset ?? 0,
    leaderEpoch: options.leaderEpoch ?? batch.NO_LEADER_EPOCH,
    attributes: attributesOf(options),
    lastOffsetDelta: plan.lastOffsetDelta,
    baseTimestamp,
    maxTimestamp: toBigInt(options.logAppendTimeMs) ?? plan.maxTimestamp,
    producerId: toBigInt(options.producerId) ?? NO_PRODUCER_ID,
    producerEpoch: options.producerEpoch ?? batch.NO_PRODUCER_EPOCH,
    baseSequence: options.baseSequence ?? batch.NO_SEQUENCE,
    recordCount: records.length,
  };
  if (options.compression !== undefined && options.compression !== 'none') {
    const payload = whole.subarray(batch.BATCH_OVERHEAD);
    return wrapRecords(payload, fields, options.compression, options.compressionLevel);
  }
  batch.writeBatchHeader(whole, 0, fields);
  return whole;
}

/** Writes the key and the value of a record. */
export interface RecordWriter<R> {
  writeKey(writer: Writer, record: R): void;
  /** Is not called for a tombstone. */
  writeValue(writer: Writer, record: R): void;
}

const NO_HEADER_YET = new Uint8Array(batch.BATCH_OVERHEAD);
let sharedWriter: Writer | undefined;

/**
 * Gives the same bytes as `buildBatch` for records that have one timestamp and no headers, but
 * writes them in one pass. Coordinators build a batch for each request.
 */
export function writeBatch<R extends { readonly value: unknown }>(
  records: readonly R[],
  content: RecordWriter<R>,
  timestampMs: number,
  options: Pick<BatchOptions, 'producerId' | 'producerEpoch' | 'baseSequence' | 'isTransactional'>,
): Buffer {
  invariant(records.length > 0, 'a batch of a coordinator has records');
  checkProducer(options);
  sharedWriter ??= new Writer();
  const writer = sharedWriter;
  // The previous call may have thrown halfway.
  if (writer.length > 0) writer.drop();
  writer.raw(NO_HEADER_YET);
  let offsetDelta = 0;
  for (const record of records) {
    const body = writer.beginSized();
    // The attributes and the timestamp delta are 0. Zig-zag doubles a number, and encodes -1 as 1.
    writer.ensure(2);
    writer.putInt16(0);
    writer.uvarint(2 * offsetDelta++);
    const key = writer.beginSized();
    content.writeKey(writer, record);
    writer.endSized(key);
    if (record.value === null) writer.uvarint(1);
    else {
      const value = writer.beginSized();
      content.writeValue(writer, record);
      writer.endSized(value);
    }
    // The number of headers.
    writer.uvarint(0);
    writer.endSized(body);
  }
  const whole = writer.takeView();
  const timestamp = BigInt(timestampMs);
  batch.writeBatchHeader(whole, 0, {
    sizeInBytes: whole.length,
    baseOffset: 0,
    leaderEpoch: batch.NO_LEADER_EPOCH,
    attributes: attributesOf(options),
    lastOffsetDelta: records.length - 1,
    baseTimestamp: timestamp,
    maxTimestamp: timestamp,
    producerId: toBigInt(options.producerId) ?? NO_PRODUCER_ID,
    producerEpoch: options.producerEpoch ?? batch.NO_PRODUCER_EPOCH,
    baseSequence: options.baseSequence ?? batch.NO_SEQUENCE,
    recordCount: records.length,
  });
  return whole;
}

/**
 * Encodes the records of another batch with new deltas, for `wrapRecords`. It keeps no object for a
 * record or a header, because a small compressed batch can have millions of them.
 */
export function copyRecords(
  records: Iterable<BatchRecord>,
  baseTimestamp: bigint,
  offsets: 'unchanged' | 'consecutive',
  likelyBytes = 1024,
): Buffer {
  let into = Buffer.allocUnsafe(likelyBytes);
  let at = 0;
  let count = 0;
  for (const record of records) {
    const { content } = record;
    const offsetDelta = offsets === 'unchanged' ? record.offsetDelta : count++;
    const timestampDelta = BigInt.asIntN(64, record.exactTimestamp - baseTimestamp);
    const bodySize = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta) + content.length;
    const end = at + sizeOfVarint(bodySize) + bodySize;
    if (end > into.length) into = Buffer.concat([into], Math.max(end, 2 * into.length));
    into.set(content, writeRecordStart(into, at, { bodySize, timestampDelta, offsetDelta }));
    at = end;
  }
  return into.subarray(0, at);
}

/** The header fields that `wrapRecords` cannot compute. It sets the compression attribute. */
export type HeaderOptions = Omit<batch.BatchHeaderFields, 'sizeInBytes'>;

/** Builds a batch from encoded, uncompressed records, and compresses them if requested. */
export function wrapRecords(
  payload: Uint8Array,
  header: HeaderOptions,
  compression: batch.CompressionType,
  compressionLevel?: number,
): Buffer {
  const records =
    compression === 'none' ? payload : compress(compression, payload, compressionLevel);
  const whole = Buffer.allocUnsafe(batch.BATCH_OVERHEAD + records.length);
  whole.set(records, batch.BATCH_OVERHEAD);
  const compressionId = batch.COMPRESSION_TYPES.indexOf(compression);
  const attributes = (header.attributes & ~batch.COMPRESSION_MASK) | compressionId;
  batch.writeBatchHeader(whole, 0, { ...header, attributes, sizeInBytes: whole.length });
  return whole;
}

/** A record with its strings encoded and its size computed. */
interface PlannedRecord {
  readonly bodySize: number;
  readonly timestampDelta: bigint;
  readonly offsetDelta: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: Uint8Array; readonly value: Uint8Array | null }[];
}

interface Plan {
  readonly records: readonly PlannedRecord[];
  readonly sizeInBytes: number;
  readonly lastOffsetDelta: number;
  readonly maxTimestamp: bigint;
}

function planRecords(
  records: readonly RecordIn[],
  baseTimestamp: bigint,
  options: Pick<BatchOptions, 'baseOffset' | 'lastOffset'>,
): Plan {
  const baseOffset = options.baseOffset ?? 0;
  const planned: PlannedRecord[] = [];
  let sizeInBytes = 0;
  let lastOffsetDelta = -1;
  let maxTimestamp = NO_TIMESTAMP;
  for (const record of records) {
    const timestamp = BigInt(record.timestamp);
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    const offsetDelta =
      record.offset === undefined ? lastOffsetDelta + 1 : record.offset - baseOffset;
    invariant(offsetDelta > lastOffsetDelta, 'offsets must increase within a batch');
    lastOffsetDelta = offsetDelta;
    const one = planRecord(record, BigInt.asIntN(64, timestamp - baseTimestamp), offsetDelta);
    planned.push(one);
    sizeInBytes += sizeOfVarint(one.bodySize) + one.bodySize;
  }
  if (options.lastOffset !== undefined) {
    invariant(
      options.lastOffset - baseOffset >= lastOffsetDelta,
      'lastOffset must not be less than the offset of the last record',
    );
    lastOffsetDelta = options.lastOffset - baseOffset;
  }
  invariant(lastOffsetDelta >= 0, 'a batch without records needs lastOffset');
  return { records: planned, sizeInBytes, lastOffsetDelta, maxTimestamp };
}

function planRecord(record: RecordIn, timestampDelta: bigint, offsetDelta: number): PlannedRecord {
  const key = toBytes(record.key);
  const value = toBytes(record.value);
  const headers = (record.headers ?? []).map((header) => ({
    key: Buffer.from(header.key, 'utf8'),
    value: toBytes(header.value),
  }));
  let bodySize = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta);
  bodySize += sizeOfField(key) + sizeOfField(value) + sizeOfVarint(headers.length);
  for (const header of headers) bodySize += sizeOfField(header.key) + sizeOfField(header.value);
  return { bodySize, timestampDelta, offsetDelta, key, value, headers };
}

/** Encodes all records, leaving room for the header of the batch. */
function writeRecords(plan: Plan): Buffer {
  const into = Buffer.allocUnsafe(batch.BATCH_OVERHEAD + plan.sizeInBytes);
  let at = batch.BATCH_OVERHEAD;
  for (const record of plan.records) at = writeRecord(into, at, record);
  invariant(at === into.length, 'encoded records must have the computed size');
  return into;
}

/** Writes everything before the key. */
function writeRecordStart(
  into: Uint8Array,
  position: number,
  record: Pick<PlannedRecord, 'bodySize' | 'timestampDelta' | 'offsetDelta'>,
): number {
  let at = writeVarint(into, position, record.bodySize);
  into[at++] = 0;
  at = writeVarlong(into, at, record.timestampDelta);
  return writeVarint(into, at, record.offsetDelta);
}

function writeRecord(into: Uint8Array, position: number, record: PlannedRecord): number {
  let at = writeRecordStart(into, position, record);
  at = writeField(into, at, record.key);
  at = writeField(into, at, record.value);
  at = writeVarint(into, at, record.headers.length);
  for (const header of record.headers) {
    at = writeField(into, at, header.key);
    at = writeField(into, at, header.value);
  }
  return at;
}

function writeField(into: Uint8Array, position: number, bytes: Uint8Array | null): number {
  if (bytes === null) return writeVarint(into, position, -1);
  const at = writeVarint(into, position, bytes.length);
  into.set(bytes, at);
  return at + bytes.length;
}

const sizeOfField = (bytes: Uint8Array | null): number =>
  bytes === null ? 1 : sizeOfVarint(bytes.length) + bytes.length;

function toBytes(value: BytesIn | undefined): Uint8Array | null {
  if (value === null || value === undefined) return null;
  return typeof value === 'string' ? Buffer.from(value, 'utf8') : value;
}

const NO_TIMESTAMP = BigInt(batch.NO_TIMESTAMP);
const NO_PRODUCER_ID = BigInt(batch.NO_PRODUCER_ID);

const toBigInt = (value: number | bigint | undefined): bigint | undefined =>
  value === undefined ? undefined : BigInt(value);

function attributesOf(options: BatchOptions): number {
  return (
    (options.logAppendTimeMs === undefined ? 0 : batch.LOG_APPEND_TIME_FLAG) |
    (options.isTransactional ? batch.TRANSACTIONAL_FLAG : 0) |
    (options.isControl ? batch.CONTROL_FLAG : 0) |
    (options.deleteHorizonMs === undefined ? 0 : batch.DELETE_HORIZON_FLAG)
  );
}

function checkProducer(options: BatchOptions): void {
  const hasProducer = (options.producerId ?? batch.NO_PRODUCER_ID) >= 0;
  invariant(hasProducer || !options.isTransactional, 'a transactional batch needs a producer id');
  if (!hasProducer) return;
  invariant(
    (options.producerEpoch ?? -1) >= 0,
    'a batch with a producer id needs a producer epoch',
  );
  invariant(
    options.isControl || (options.baseSequence ?? -1) >= 0,
    'a batch with a producer id needs a base sequence',
  );
}
