/** Builds messages in the formats before Kafka 0.11. All have the key `k`. */
import { crc32 } from 'node:zlib';
import * as batch from '../../src/protocol/records/batch';
import { compress } from '../../src/protocol/records/compression/compression';

export const TIME = 1000;
export const int = (bytes: number, value: number): Buffer =>
  Buffer.from(
    BigInt.asUintN(bytes * 8, BigInt(value))
      .toString(16)
      .padStart(bytes * 2, '0'),
    'hex',
  );
export const field = (value: Buffer | string | null): Buffer =>
  value === null ? int(4, -1) : Buffer.concat([int(4, value.length), Buffer.from(value)]);
export const framed = (offset: number, body: Buffer): Buffer =>
  Buffer.concat([int(8, offset), field(Buffer.concat([int(4, crc32(body)), body]))]);

export function message(
  magic: number,
  offset: number,
  value: Buffer | string | null,
  attributes = 0,
) {
  const time = magic === 0 ? [] : [int(8, TIME)];
  return framed(
    offset,
    Buffer.concat([Buffer.of(magic, attributes), ...time, field('k'), field(value)]),
  );
}

export const VALUES = ['a', null, 'c'];
export const messages = (magic: number, from = 0): Buffer =>
  Buffer.concat(VALUES.map((value, index) => message(magic, from + index, value)));

export function compressed(magic: number, type: batch.CompressionType, inner: Buffer, offset = 0) {
  if (type === 'none') return inner;
  const value = compress(type, inner);
  // Clients with magic 0 get the checksum of the frame header wrong.
  if (type === 'lz4' && magic === 0) value[6] = 0x1a;
  return message(magic, offset, value, batch.COMPRESSION_TYPES.indexOf(type));
}
