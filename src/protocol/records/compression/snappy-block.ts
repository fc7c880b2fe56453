/**
 * Snappy blocks in JavaScript, for platforms without a native module: a varint with the
 * decompressed size, then literals and copies.
 */
import { CorruptRecordError } from '../corrupt-record-error';

/** The maximum compression ratio: a copy of three bytes produces at most 64. */
const MAX_RATIO = 22;

let contentAt = 0;

/** The decompressed size according to the block. Throws if the block is too short for it. */
export function snappyBlockSize(block: Uint8Array): number {
  let size = 0;
  for (let at = 0, scale = 1; at < 5 && at < block.length; at++, scale *= 128) {
    const byte = block[at] as number;
    size += (byte & 0x7f) * scale;
    if (byte >= 0x80) continue;
    if (size > block.length * MAX_RATIO) break;
    contentAt = at + 1;
    return size;
  }
  throw new CorruptRecordError('invalid size in a snappy block');
}

/**
 * Decompresses a block, to the start of `space` if that is given. Throws if the result does not
 * have the size in the header.
 */
export function decompressSnappyBlock(block: Uint8Array, space?: Buffer): Buffer {
  const size = snappyBlockSize(block);
  const into = space?.subarray(0, size) ?? Buffer.allocUnsafe(size);
  let at = contentAt;
  let out = 0;
  while (at < block.length) {
    const tag = block[at++] as number;
    if ((tag & 3) === 0) {
      let length = tag >> 2;
      if (length >= 60) {
        const width = length - 59;
        length = littleEndian(block, at, width);
        at += width;
      }
      length += 1;
      if (!(at + length <= block.length && out + length <= into.length)) throw malformed();
      into.set(block.subarray(at, at + length), out);
      at += length;
      out += length;
      continue;
    }
    const isShort = (tag & 3) === 1;
    const length = isShort ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
    const width = isShort ? 1 : (tag & 3) === 2 ? 2 : 4;
    const offset = littleEndian(block, at, width) + (isShort ? (tag >> 5) * 256 : 0);
    at += width;
    if (!(offset > 0 && offset <= out && out + length <= into.length)) throw malformed();
    for (const end = out + length; out < end; out++) into[out] = into[out - offset] as number;
  }
  if (at !== block.length || out !== into.length) throw malformed();
  return into;
}

const malformed = (): Error => new CorruptRecordError('invalid snappy block');

/** An unsigned varint; NaN if bytes are missing. */
function littleEndian(bytes: Uint8Array, at: number, width: number): number {
  let value = 0;
  for (let index = width - 1; index >= 0; index--) {
    value = value * 256 + (bytes[at + index] as number);
  }
  return value;
}
