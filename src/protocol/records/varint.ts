/**
 * Zig-zag varints in records (like sint32 and sint64 of Protocol Buffers). To avoid creating
 * objects, reading stores the end of the value in this module: call `cursor()` immediately
 * afterwards. As in Kafka, a value can take up to 5 (int32) or 10 (int64) bytes, and extra bits are
 * ignored. Bytes beyond the buffer are read as zero, so callers must compare the cursor with the
 * end of the record.
 */
import { CorruptRecordError } from './corrupt-record-error';

let next = 0;

/** The end of the value that was read last. */
export const cursor = (): number => next;

/** Reads an int32. Throws `CorruptRecordError` if it takes more than five bytes. */
export function readVarint(buffer: Uint8Array, position: number): number {
  // Most values have one or two bytes. Without the loop, validation takes a third less time.
  let raw = buffer[position] as number;
  if (raw < 0x80) {
    next = position + 1;
  } else if ((buffer[position + 1] as number) < 0x80) {
    raw = (raw & 0x7f) | ((buffer[position + 1] as number) << 7);
    next = position + 2;
  } else {
    raw = readUnsignedVarint(buffer, position);
  }
  return (raw >>> 1) ^ -(raw & 1);
}

/** The signed 32 bits before zig-zag decoding. */
function readUnsignedVarint(buffer: Uint8Array, position: number): number {
  let byte = buffer[position] as number;
  let raw = byte & 0x7f;
  let at = position + 1;
  for (let shift = 7; byte >= 0x80; shift += 7) {
    if (shift > 28) throw new CorruptRecordError('a varint takes more than five bytes');
    byte = buffer[at++] as number;
    raw |= (byte & 0x7f) << shift;
  }
  next = at;
  return raw;
}

/** Reads an int64. Throws `CorruptRecordError` if it takes more than ten bytes. */
export function readVarlong(buffer: Uint8Array, position: number): bigint {
  let raw = 0n;
  let at = position;
  for (let shift = 0n; ; shift += 7n) {
    if (shift > 63n) throw new CorruptRecordError('a varlong takes more than ten bytes');
    const byte = buffer[at++] as number;
    raw |= BigInt(byte & 0x7f) << shift;
    if (!(byte >= 0x80)) break;
  }
  next = at;
  raw = BigInt.asUintN(64, raw);
  return BigInt.asIntN(64, (raw >> 1n) ^ -(raw & 1n));
}

/** The number of bytes that `writeVarint` writes. */
export function sizeOfVarint(value: number): number {
  const raw = ((value << 1) ^ (value >> 31)) >>> 0;
  return raw < 0x80 ? 1 : raw < 0x4000 ? 2 : raw < 0x200000 ? 3 : raw < 0x10000000 ? 4 : 5;
}

/** The number of bytes that `writeVarlong` writes. */
export function sizeOfVarlong(value: bigint): number {
  let size = 1;
  for (let raw = zigZag64(value) >> 7n; raw !== 0n; raw >>= 7n) size++;
  return size;
}

/** Writes an int32 and returns the position after it. */
export function writeVarint(buffer: Uint8Array, position: number, value: number): number {
  let raw = ((value << 1) ^ (value >> 31)) >>> 0;
  let at = position;
  while (raw >= 0x80) {
    buffer[at++] = (raw & 0x7f) | 0x80;
    raw >>>= 7;
  }
  buffer[at++] = raw;
  return at;
}

/** Writes an int64 and returns the position after it. */
export function writeVarlong(buffer: Uint8Array, position: number, value: bigint): number {
  if (value >= -0x40000000n && value < 0x40000000n) {
    return writeVarint(buffer, position, Number(value));
  }
  let raw = zigZag64(value);
  let at = position;
  while (raw >= 0x80n) {
    buffer[at++] = Number(raw & 0x7fn) | 0x80;
    raw >>= 7n;
  }
  buffer[at++] = Number(raw);
  return at;
}

const zigZag64 = (value: bigint): bigint => BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
