/**
 * Reads the records of a batch (magic 2), for coordinators, compaction, tools and tests. Keys,
 * values and headers are views of the batch or the decompressed records, and are created on access.
 */
import type { Offset } from '../../base/ids';
import * as batch from './batch';
import { asBuffer } from './bytes';
import { DEFAULT_DECOMPRESSED_LIMIT_BYTES, decompress } from './compression/compression';
import { CorruptRecordError, RecordTooLargeError } from './corrupt-record-error';
import { cursor, readVarint, readVarlong } from './varint';

interface RecordHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** A record. Its keys, values and headers are valid as long as the buffer is. */
export interface BatchRecord {
  readonly offset: Offset;
  readonly offsetDelta: number;
  /** Milliseconds since 1970; -1 if there is none. Rounded beyond ±2^53. */
  readonly timestamp: number;
  /** The exact `timestamp`. */
  readonly exactTimestamp: bigint;
  readonly timestampType: batch.TimestampType;
  /** -1 if the batch has none. */
  readonly sequence: number;
  /** The uncompressed size, including the length field. */
  readonly sizeInBytes: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
  readonly headerCount: number;
  /** The headers one by one, because a record can have millions. */
  eachHeader(): Iterable<RecordHeader>;
  /** Key, value and headers as they are encoded in the record. */
  readonly content: Buffer;
}

/** The decompressed records of a batch: [start, end) of `bytes`. */
export interface RecordsBytes {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** The event loop decompresses at most this much of one batch, which takes about 1 ms. */
export const INLINE_DECOMPRESSED_BYTES = 1024 * 1024;
const INLINE_BATCH_BYTES = 2 * 1024 * 1024;
/** gzip can take 100 ns for each byte that it reads, without writing anything. */
const INLINE_GZIP_BYTES = 256 * 1024;
/** A record takes 30 ns, but ten times as long if its timestamp needs 64 bits. */
const INLINE_RECORDS = 64 * 1024;

/**
 * Whether the event loop may read the records of this batch, with INLINE_DECOMPRESSED_BYTES as the
 * limit. Other batches belong on a worker thread. Validation has its own limits.
 */
export function isSmallBatch(bytes: Uint8Array): boolean {
  const maxBytes = batch.compression(bytes, 0) === 'gzip' ? INLINE_GZIP_BYTES : INLINE_BATCH_BYTES;
  return batch.sizeInBytes(bytes, 0) <= maxBytes && batch.recordCount(bytes, 0) <= INLINE_RECORDS;
}

/** `max.decompressed.message.bytes` applies only to the records of compressed batches. */
export const recordLimitOf = (
  bytes: Uint8Array,
  position: number,
  maxRecordBytes: number,
): number => (batch.compressionId(bytes, position) === 0 ? Infinity : maxRecordBytes);

/**
 * Reads the records of the batch at `position`, which must be complete (see `batchSizeAt`). Throws
 * `CorruptRecordError` at the first invalid record, or at the end if there are extra bytes.
 */
export function* readRecords(
  buffer: Uint8Array,
  position = 0,
  limitBytes = DEFAULT_DECOMPRESSED_LIMIT_BYTES,
  maxRecordBytes = Infinity,
): Generator<BatchRecord, void, undefined> {
  const count = batch.recordCount(buffer, position);
  if (count < 0) throw new CorruptRecordError(`invalid record count ${count}`);
  if (count === 0) return;
  const payload = decompressedRecords(buffer, position, limitBytes);
  yield* recordsOf(buffer, position, payload, maxRecordBytes);
}

/** Like `readRecords`, if the caller has decompressed the records already. */
export function* recordsOf(
  buffer: Uint8Array,
  position: number,
  { bytes, start, end }: RecordsBytes,
  maxRecordBytes = Infinity,
): Generator<BatchRecord, void, undefined> {
  const count = batch.recordCount(buffer, position);
  const context = batchContext(buffer, position);
  let at = start;
  const recordLimit = recordLimitOf(buffer, position, maxRecordBytes);
  for (let index = 0; index < count; index++) {
    const bodySize = readVarint(bytes, at);
    if (bodySize > recordLimit) throw new RecordTooLargeError(bodySize, recordLimit);
    const record = new RecordView(context, bytes, at, end);
    at += record.sizeInBytes;
    yield record;
  }
  if (at !== end) throw new CorruptRecordError('extra bytes after the last record');
}

/** Reads all records of a batch into an array. */
export const readAllRecords = (
  buffer: Uint8Array,
  position = 0,
  limitBytes?: number,
): BatchRecord[] => [...readRecords(buffer, position, limitBytes)];

/** Decompresses the records of a batch. Uncompressed records are not copied. */
export function decompressedRecords(
  buffer: Uint8Array,
  position: number,
  limitBytes: number,
  decompressBytes = decompress,
): RecordsBytes {
  const start = position + batch.BATCH_OVERHEAD;
  const end = position + batch.sizeInBytes(buffer, position);
  const compression = batch.compression(buffer, position);
  if (compression === undefined) throw new CorruptRecordError('unknown compression type');
  if (compression === 'none') return { bytes: asBuffer(buffer), start, end };
  const bytes = decompressBytes(compression, buffer.subarray(start, end), limitBytes);
  return { bytes, start: 0, end: bytes.length };
}

/** The fields of the batch header that the records need. */
interface BatchContext {
  readonly baseOffset: Offset;
  readonly baseTimestamp: bigint;
  /** Set if the broker set the timestamp of the whole batch. */
  readonly logAppendTime: bigint | undefined;
  readonly baseSequence: number;
}

function batchContext(buffer: Uint8Array, position: number): BatchContext {
  return {
    baseOffset: batch.baseOffset(buffer, position),
    baseTimestamp: batch.exactBaseTimestamp(buffer, position),
    logAppendTime:
      batch.timestampType(buffer, position) === 'LogAppendTime'
        ? batch.exactMaxTimestamp(buffer, position)
        : undefined,
    baseSequence: batch.baseSequence(buffer, position),
  };
}

class RecordView implements BatchRecord {
  readonly sizeInBytes: number;
  readonly offsetDelta: number;
  readonly #context: BatchContext;
  readonly #bytes: Buffer;
  readonly #timestampDelta: bigint;
  readonly #contentAt: number;
  readonly #keyAt: number;
  readonly #keyLength: number;
  readonly #valueAt: number;
  readonly #valueLength: number;
  readonly #end: number;

  constructor(context: BatchContext, bytes: Buffer, position: number, limit: number) {
    this.#context = context;
    this.#bytes = bytes;
    const bodySize = readVarint(bytes, position);
    const bodyAt = cursor();
    const end = bodyAt + bodySize;
    if (bodySize < 0 || end > limit) throw new CorruptRecordError('incomplete record');
    this.#end = end;
    this.sizeInBytes = end - position;
    this.#timestampDelta = readVarlong(bytes, bodyAt + 1);
    this.offsetDelta = readVarint(bytes, cursor());
    this.#contentAt = cursor();
    this.#keyLength = readVarint(bytes, this.#contentAt);
    this.#keyAt = cursor();
    this.#valueLength = readVarint(bytes, fieldEnd(this.#keyAt, this.#keyLength, end));
    this.#valueAt = cursor();
    skipHeaders(bytes, fieldEnd(this.#valueAt, this.#valueLength, end), end);
  }

  get offset(): Offset {
    return this.#context.baseOffset + this.offsetDelta;
  }

  get timestamp(): number {
    return Number(this.exactTimestamp);
  }

  get exactTimestamp(): bigint {
    const { logAppendTime, baseTimestamp } = this.#context;
    return logAppendTime ?? BigInt.asIntN(64, baseTimestamp + this.#timestampDelta);
  }

  get timestampType(): batch.TimestampType {
    return this.#context.logAppendTime === undefined ? 'CreateTime' : 'LogAppendTime';
  }

  get sequence(): number {
    const { baseSequence } = this.#context;
    if (baseSequence < 0) return batch.NO_SEQUENCE;
    return batch.incrementSequence(baseSequence, this.offsetDelta);
  }

  get content(): Buffer {
    return this.#bytes.subarray(this.#contentAt, this.#end);
  }

  get key(): Buffer | null {
    return view(this.#bytes, this.#keyAt, this.#keyLength);
  }

  get value(): Buffer | null {
    return view(this.#bytes, this.#valueAt, this.#valueLength);
  }

  get headers(): readonly RecordHeader[] {
    return [...this.eachHeader()];
  }

  get headerCount(): number {
    return readVarint(this.#bytes, fieldEnd(this.#valueAt, this.#valueLength, this.#end));
  }

  *eachHeader(): Iterable<RecordHeader> {
    const bytes = this.#bytes;
    // This leaves the cursor at the first header.
    const count = this.headerCount;
    let at = cursor();
    for (let index = 0; index < count; index++) {
      const keyLength = readVarint(bytes, at);
      const keyAt = cursor();
      const valueLength = readVarint(bytes, keyAt + keyLength);
      const valueAt = cursor();
      yield {
        key: bytes.toString('utf8', keyAt, keyAt + keyLength),
        value: view(bytes, valueAt, valueLength),
      };
      at = fieldEnd(valueAt, valueLength, this.#end);
    }
  }
}

/** A negative length means null. */
const view = (bytes: Buffer, at: number, length: number): Buffer | null =>
  length < 0 ? null : bytes.subarray(at, at + length);

function fieldEnd(at: number, length: number, limit: number): number {
  const end = length > 0 ? at + length : at;
  if (end > limit) throw new CorruptRecordError('a field exceeds its record');
  return end;
}

/** Validates the headers of a record that ends at `end`. */
function skipHeaders(bytes: Uint8Array, position: number, end: number): void {
  const count = readVarint(bytes, position);
  let at = cursor();
  if (count < 0 || count > end - at)
    throw new CorruptRecordError(`invalid header count ${count} in a record`);
  for (let index = 0; index < count; index++) {
    const keyLength = readVarint(bytes, at);
    if (keyLength < 0) throw new CorruptRecordError('a header has no key');
    const valueLength = readVarint(bytes, fieldEnd(cursor(), keyLength, end));
    at = fieldEnd(cursor(), valueLength, end);
  }
  if (at !== end) throw new CorruptRecordError('wrong size of a record');
}
