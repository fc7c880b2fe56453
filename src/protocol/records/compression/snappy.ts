/**
 * Snappy (https://github.com/google/snappy/blob/main/format_description.txt), either as one raw
 * block or in the framing of snappy-java ("xerial"), which Java clients use: an 8-byte magic, two
 * versions (i32), then blocks with their lengths (i32). Reads both formats and writes the framing.
 */

import { sumBy } from '../../../base/sum';
import { asBuffer } from '../bytes';
import {
  CorruptRecordError,
  checkBlockCount,
  checkEmptyStreamCount,
  DecompressionLimitError,
} from '../corrupt-record-error';
import { compressBlock, decompressBlocks, SNAPPY_BLOCK } from './wasm-codecs';

const MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]);
const HEADER_BYTES = 16;
const VERSION = 1;
/** The default block size of snappy-java. */
const BLOCK_BYTES = 32 * 1024;
/** The magic's first four bytes. Instead of a block length, they start another framed stream. */
const MAGIC_AS_LENGTH = MAGIC.readInt32BE(0);
/** The maximum compression ratio: a copy of three bytes produces at most 64. */
const MAX_RATIO = 22;

export function compressSnappy(bytes: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.set(MAGIC);
  header.writeInt32BE(VERSION, 8);
  header.writeInt32BE(VERSION, 12);
  const parts: Uint8Array[] = [header];
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = compressBlock(SNAPPY_BLOCK, bytes.subarray(at, at + BLOCK_BYTES));
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length, 0);
    parts.push(length, block);
  }
  return Buffer.concat(parts);
}

/** Adds up the decompressed sizes of all blocks before it decompresses any. */
export function decompressSnappy(bytes: Uint8Array, limitBytes: number): Buffer {
  const blocks = readBlocks(asBuffer(bytes), limitBytes).map((block) => ({
    bytes: block,
    maxSize: readDecompressedSize(block),
  }));
  const total = sumBy(blocks, ({ maxSize }) => maxSize);
  if (total > limitBytes) throw new DecompressionLimitError(limitBytes);
  return decompressBlocks(SNAPPY_BLOCK, blocks, limitBytes);
}

/** Reads the varint at the start of a block. Throws if the block is too short for that size. */
function readDecompressedSize(block: Uint8Array): number {
  let size = 0;
  for (let at = 0, scale = 1; at < 5 && at < block.length; at++, scale *= 128) {
    const byte = block[at] as number;
    size += (byte & 0x7f) * scale;
    if (byte >= 0x80) continue;
    if (size > block.length * MAX_RATIO) break;
    return size;
  }
  throw new CorruptRecordError('invalid size in a snappy block');
}

/** The raw blocks of a framed stream, or the whole input as a single raw block. */
function readBlocks(bytes: Buffer, limitBytes: number): Buffer[] {
  if (bytes.length === 0) throw new CorruptRecordError('no compressed data');
  if (!startsWithHeader(bytes)) return [bytes];
  const blocks: Buffer[] = [];
  let at = HEADER_BYTES;
  let headersInARow = 0;
  // One to three bytes at the end are too short for a length. snappy-java ignores them too.
  while (at + 4 <= bytes.length) {
    const length = bytes.readInt32BE(at);
    if (length === MAGIC_AS_LENGTH) {
      checkFurtherHeader(bytes.subarray(at, at + HEADER_BYTES));
      checkEmptyStreamCount(headersInARow++);
      at += HEADER_BYTES;
      continue;
    }
    const end = at + 4 + length;
    if (length < 0 || end > bytes.length) throw new CorruptRecordError('incomplete snappy block');
    checkBlockCount(blocks.push(bytes.subarray(at + 4, end)), limitBytes);
    headersInARow = 0;
    at = end;
  }
  return blocks;
}

/** snappy-java does not check the version of the first stream, but fails or stops at these. */
function checkFurtherHeader(header: Buffer): void {
  if (!startsWithHeader(header) || header.readInt32BE(MAGIC.length) < VERSION) {
    throw new CorruptRecordError('invalid header of a concatenated snappy stream');
  }
}

const startsWithHeader = (bytes: Buffer): boolean =>
  bytes.length >= HEADER_BYTES && MAGIC.compare(bytes, 0, MAGIC.length) === 0;
