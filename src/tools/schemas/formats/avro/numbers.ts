/**
 * Reads and writes Avro's ints and longs. In the binary encoding, both are zigzag varints: the sign
 * moves to the lowest bit, and each byte then carries seven bits, starting with the lowest.
 */
import { type Json, JsonNumber } from '../json';

/** The widths of Avro's integer types, which are both signed. */
export const INTEGER_BITS = { int: 32, long: 64 } as const;
export type IntegerKind = keyof typeof INTEGER_BITS;

/** No long has more than 19 digits. */
const INTEGER_LITERAL = /^-?\d{1,19}$/;
const PAYLOAD_BITS = 7n;
const PAYLOAD_MASK = 0x7fn;
/** Each byte of a varint has this bit, except for the last. */
const CONTINUATION_BIT = 0x80;

interface Varint {
  readonly value: bigint;
  /** The position after its last byte. */
  readonly end: number;
}

/** Whether an int or a long can hold the integer. */
export function isInRange(integer: bigint, kind: IntegerKind): boolean {
  return BigInt.asIntN(INTEGER_BITS[kind], integer) === integer;
}

/** Returns undefined unless the JSON is a number in range that has no point or exponent. */
export function parseInteger(json: Json | undefined, kind: IntegerKind): bigint | undefined {
  if (!(json instanceof JsonNumber) || !INTEGER_LITERAL.test(json.text)) return undefined;
  const integer = BigInt(json.text);
  return isInRange(integer, kind) ? integer : undefined;
}

/** Encodes an int or a long. */
export function encodeVarint(integer: bigint | number): Buffer {
  const value = BigInt(integer);
  let zigzag = value < 0n ? ~(value << 1n) : value << 1n;
  const bytes: number[] = [];
  while (zigzag > PAYLOAD_MASK) {
    bytes.push(Number(zigzag & PAYLOAD_MASK) | CONTINUATION_BIT);
    zigzag >>= PAYLOAD_BITS;
  }
  bytes.push(Number(zigzag));
  return Buffer.from(bytes);
}

/** Decodes the varint at `start`. Returns undefined if it is cut off or out of range. */
export function decodeVarint(bytes: Buffer, start: number, kind: IntegerKind): Varint | undefined {
  let zigzag = 0n;
  let shift = 0n;
  for (let position = start; position < bytes.length && shift < INTEGER_BITS[kind]; position++) {
    const byte = bytes.readUInt8(position);
    zigzag |= BigInt(byte & ~CONTINUATION_BIT) << shift;
    if ((byte & CONTINUATION_BIT) === 0) {
      const value = (zigzag & 1n) === 1n ? ~(zigzag >> 1n) : zigzag >> 1n;
      return isInRange(value, kind) ? { value, end: position + 1 } : undefined;
    }
    shift += PAYLOAD_BITS;
  }
  return undefined;
}

/** Puts the length before the bytes, which is how Avro encodes `bytes` and `string`. */
export function prefixWithLength(bytes: Buffer): Buffer {
  return Buffer.concat([encodeVarint(bytes.length), bytes]);
}
