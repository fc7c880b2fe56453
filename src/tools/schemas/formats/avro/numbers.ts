/** Avro's ints and longs, in JSON and as bytes. */
import { type Json, JsonNumber } from '../json';

/** Undefined unless the value is written as an integer, and fits into that many bits. */
export function integerOf(value: Json | undefined, bits: number): bigint | undefined {
  if (!(value instanceof JsonNumber) || !/^-?\d{1,19}$/.test(value.text)) return undefined;
  const integer = BigInt(value.text);
  return BigInt.asIntN(bits, integer) === integer ? integer : undefined;
}

/** An int or a long: zigzag, and then seven bits in each byte. */
export function varint(integer: bigint | number): Buffer {
  const bytes: number[] = [];
  let rest = (BigInt(integer) << 1n) ^ (BigInt(integer) >> 63n);
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}

/** The inverse of `varint`. Undefined if the bytes end early, or the number has too many bits. */
export function varintAt(bytes: Buffer, start: number, bits: number) {
  let zigzag = 0n;
  for (let at = start, shift = 0n; at < bytes.length && shift < bits; at++, shift += 7n) {
    const byte = bytes.readUInt8(at);
    zigzag |= BigInt(byte & 127) << shift;
    if (byte > 127) continue;
    if (zigzag >> BigInt(bits) > 0n) break;
    return { value: (zigzag >> 1n) ^ -(zigzag & 1n), end: at + 1 };
  }
  return undefined;
}
