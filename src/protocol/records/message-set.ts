/**
 * Message sets: the formats of records before Kafka 0.11 (magic 0 and 1). ottla converts what old
 * producers send to a record batch, and record batches to messages for old consumers.
 *
 * A message has an offset (8 bytes), a length (4), a CRC-32 (4), the magic (1), attributes (1),
 * with magic 1 a timestamp (8), and then key and value, each with its length (4). The value of a
 * compressed message is another message set.
 */
import { crc32 } from 'node:zlib';
import type { Offset } from '../../base/ids';
import * as batch from './batch';
import { batchPositions, walkBatches } from './batches';
import { buildBatch } from './builder';
import { asBuffer } from './bytes';
import { decompress } from './compression/compression';
import { xxhash32 } from './compression/xxhash32';
import {
  CodecUnavailableError,
  CorruptRecordError,
  DecompressionLimitError,
} from './corrupt-record-error';
import { hasValidLegacyCrc } from './legacy-checksum';
import { type BatchRecord, readRecords } from './record';

/** The limit for a decompressed message set. Each of its messages becomes an object. */
export const MAX_MESSAGE_SET_BYTES = 32 * 1024 * 1024;

/** While it is converted, each message takes about 1 kB. Old clients send up to 10,000 at once. */
const MAX_PRODUCED_MESSAGES = 32 * 1024;

/** The remaining budget of a message set. */
interface Limit {
  remainingBytes: number;
  remainingMessages: number;
}

const storedLimit = (): Limit => ({
  remainingBytes: MAX_MESSAGE_SET_BYTES,
  remainingMessages: Infinity,
});

const LENGTH = 8;
const CRC = 12;
const MAGIC = 16;
const ATTRIBUTES = 17;
const TIMESTAMP = 18;
const keyPosition = (magic: number): number => (magic === 0 ? TIMESTAMP : TIMESTAMP + 8);

type Message = Pick<BatchRecord, 'offset' | 'exactTimestamp' | 'key' | 'value'>;

/**
 * Converts the messages of a producer to one batch with the same compression. Throws
 * CorruptRecordError, or DecompressionLimitError if they have more than `limitBytes`.
 */
export function toRecordBatch(messageSet: Buffer, limitBytes: number): Buffer {
  if (messageSet.length > limitBytes) throw new DecompressionLimitError(limitBytes);
  const limit = { remainingBytes: limitBytes, remainingMessages: MAX_PRODUCED_MESSAGES };
  const outer = split(messageSet, limit);
  const records = outer
    .flatMap((bytes) => readMessages(bytes, limit, 'producer'))
    .map(({ exactTimestamp, key, value }) => ({ timestamp: exactTimestamp, key, value }));
  const compression = outer.map(compressionOf).find((type) => type !== 'none') ?? 'none';
  return buildBatch(records, { compression });
}

/**
 * Converts a message in a log to a batch with the same offsets, timestamps and compression. Throws
 * CorruptRecordError.
 */
export function storedMessageToBatch(bytes: Buffer): Buffer {
  const records = readMessages(bytes, storedLimit(), 'log').map(
    ({ offset, exactTimestamp, key, value }) => ({ offset, timestamp: exactTimestamp, key, value }),
  );
  const [first] = records;
  const isInOrder = records.every(({ offset }, at) => offset > (records[at - 1]?.offset ?? -1));
  if (first === undefined || !isInOrder || records.at(-1)?.offset !== lastOffsetOf(bytes)) {
    throw new CorruptRecordError('the offsets in a compressed message are wrong');
  }
  return buildBatch(records, {
    baseOffset: first.offset,
    compression: compressionOf(bytes),
    ...(isLogAppendTime(bytes) ? { logAppendTimeMs: first.timestamp } : {}),
  });
}

/** Like Kafka, ignores an incomplete message at the end. */
function split(messageSet: Buffer, limit: Limit): Buffer[] {
  const messages: Buffer[] = [];
  const { rest } = walkBatches(messageSet, 0, messageSet.length, (at, size) => {
    if (--limit.remainingMessages < 0) {
      throw new CorruptRecordError(`there are more than ${MAX_PRODUCED_MESSAGES} messages`);
    }
    messages.push(messageSet.subarray(at, at + size));
  });
  if (rest !== 'corrupt' && messages.length > 0) return messages;
  throw new CorruptRecordError('this is not a message set');
}

/** Returns the message, or those inside it if it is compressed. */
function readMessages(bytes: Buffer, limit: Limit, source: 'producer' | 'log'): Message[] {
  const outer = readMessage(bytes);
  const compression = compressionOf(bytes);
  if (compression === 'none') return [outer];
  if (outer.value === null) throw new CorruptRecordError('a compressed message has no value');
  const magic = batch.magic(bytes, 0);
  const value = compression === 'lz4' && magic === 0 ? repairedLz4(outer.value) : outer.value;
  const messageSet = decompress(compression, value, limit.remainingBytes);
  limit.remainingBytes -= messageSet.length;
  const inner = split(messageSet, limit).map((each) => {
    // Like Kafka, this rejects only new messages, so that an old log stays readable.
    if (source === 'producer' && batch.magic(each, 0) !== magic) {
      throw new CorruptRecordError('a compressed message contains a message of another format');
    }
    if (compressionOf(each) === 'none') return readMessage(each);
    throw new CorruptRecordError('a compressed message contains another compressed message');
  });
  if (magic === 0) return inner;
  // The inner offsets are relative, and the outer one is that of the last message (KIP-31).
  const baseOffset = outer.offset - (inner.at(-1)?.offset ?? 0);
  return inner.map((message) => ({
    ...message,
    offset: baseOffset + message.offset,
    exactTimestamp: (isLogAppendTime(bytes) ? outer : message).exactTimestamp,
  }));
}

function readMessage(bytes: Buffer): Message {
  const magic = batch.magic(bytes, 0);
  if (magic > 1 || !hasValidLegacyCrc(bytes, 0, bytes.length)) {
    throw new CorruptRecordError('the checksum of a message is wrong');
  }
  let at = keyPosition(magic);
  const readField = (): Buffer | null => {
    if (at + 4 > bytes.length) throw new CorruptRecordError('incomplete message');
    const length = bytes.readInt32BE(at);
    at += 4 + Math.max(0, length);
    return length < 0 ? null : bytes.subarray(at - length, at);
  };
  const key = readField();
  const value = readField();
  if (at !== bytes.length) throw new CorruptRecordError('wrong size of a message');
  const exactTimestamp = magic === 0 ? BigInt(batch.NO_TIMESTAMP) : bytes.readBigInt64BE(TIMESTAMP);
  return { offset: batch.baseOffset(bytes, 0), exactTimestamp, key, value };
}

function compressionOf(message: Buffer): batch.CompressionType {
  const type = batch.COMPRESSION_TYPES[message.readUInt8(ATTRIBUTES) & batch.COMPRESSION_MASK];
  if (type !== undefined && type !== 'zstd') return type;
  throw new CorruptRecordError('messages can only be compressed with gzip, snappy or lz4');
}

/** For a message or a batch. */
const isLogAppendTime = (bytes: Buffer): boolean =>
  batch.magic(bytes, 0) === 2
    ? batch.timestampType(bytes, 0) === 'LogAppendTime'
    : (bytes.readUInt8(ATTRIBUTES) & batch.LOG_APPEND_TIME_FLAG) !== 0;

/** With magic 0, clients send a wrong checksum of the frame header (KIP-57). */
function repairedLz4(frame: Buffer): Buffer {
  const hasContentSize = ((frame[4] ?? 0) & 0x08) !== 0;
  const checksumAt = hasContentSize ? 14 : 6;
  const repaired = Buffer.from(frame);
  if (checksumAt < frame.length) repaired[checksumAt] = xxhash32(frame, 4, checksumAt) >>> 8;
  return repaired;
}

interface DownConversion {
  /** Complete batches of a log, in any format. */
  readonly batches: Uint8Array;
  readonly magic: 0 | 1;
  /** Earlier records are left out. */
  readonly fetchOffset: Offset;
  /** The first message is returned even if it is larger. */
  readonly maxBytes: number;
}

interface ConvertedMessages {
  readonly messageSet: Uint8Array;
  /** The offset after the last batch that was converted completely. */
  readonly nextOffset: Offset;
  /** Why the batch at `nextOffset` cannot be converted. */
  readonly problem?: string;
}

/**
 * Converts batches to messages, without headers and transaction markers. The messages are not
 * compressed: old clients often lack a codec, and some get the offsets inside a compressed message
 * wrong if compaction has left gaps.
 */
export const downConvertTask = { name: 'down-convert', work: downConvert } as const;

function downConvert({ batches, magic, fetchOffset, maxBytes }: DownConversion): ConvertedMessages {
  const messages: Buffer[] = [];
  let sizeInBytes = 0;
  let nextOffset = fetchOffset;
  const result = () => ({
    messageSet: messages.length === 1 ? (messages[0] as Buffer) : Buffer.concat(messages),
    nextOffset,
  });
  try {
    for (const at of batchPositions(batches)) {
      const bytes = asBuffer(batches).subarray(at, at + batch.sizeInBytes(batches, at));
      for (const record of visibleRecords(bytes, fetchOffset)) {
        const message = writeMessage(record, magic, isLogAppendTime(bytes));
        sizeInBytes += message.length;
        if (sizeInBytes > maxBytes && messages.length > 0) return result();
        messages.push(message);
      }
      nextOffset = lastOffsetOf(bytes) + 1;
      // The next batch could be large, and none of its messages would fit.
      if (sizeInBytes >= maxBytes && messages.length > 0) break;
    }
    return result();
  } catch (error) {
    if (!(error instanceof CorruptRecordError || error instanceof CodecUnavailableError))
      throw error;
    return { ...result(), problem: error.message };
  }
}

const lastOffsetOf = (bytes: Buffer): Offset =>
  batch.magic(bytes, 0) === 2 ? batch.lastOffset(bytes, 0) : batch.baseOffset(bytes, 0);

function* visibleRecords(bytes: Buffer, fetchOffset: Offset): Iterable<Message> {
  for (const record of recordsIn(bytes)) if (record.offset >= fetchOffset) yield record;
}

function recordsIn(bytes: Buffer): Iterable<Message> {
  if (batch.magic(bytes, 0) < 2) {
    return readMessages(bytes, storedLimit(), 'log');
  }
  // The messages get new checksums, which would hide the corruption from the consumer.
  if (!batch.hasValidCrc(bytes, 0)) throw new CorruptRecordError('a record batch is corrupt');
  if (batch.isControl(bytes, 0) || batch.recordCount(bytes, 0) === 0) return [];
  if (batch.compression(bytes, 0) !== 'zstd') return readRecords(bytes);
  throw new CorruptRecordError('the records use zstd: update the client, or use another codec');
}

function writeMessage(record: Message, magic: 0 | 1, isAppendTime: boolean): Buffer {
  const { key, value } = record;
  let at = keyPosition(magic);
  const bytes = Buffer.allocUnsafe(at + 8 + (key?.length ?? 0) + (value?.length ?? 0));
  batch.setBaseOffset(bytes, 0, record.offset);
  bytes.writeInt32BE(bytes.length - batch.LOG_OVERHEAD, LENGTH);
  bytes[MAGIC] = magic;
  bytes[ATTRIBUTES] = magic === 1 && isAppendTime ? batch.LOG_APPEND_TIME_FLAG : 0;
  if (magic === 1) bytes.writeBigInt64BE(record.exactTimestamp, TIMESTAMP);
  for (const field of [key, value]) {
    at = bytes.writeInt32BE(field?.length ?? -1, at);
    at += field?.copy(bytes, at) ?? 0;
  }
  bytes.writeUInt32BE(crc32(bytes.subarray(MAGIC)), CRC);
  return bytes;
}
