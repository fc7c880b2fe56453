/**
 * LZ4 frames (https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md), as Kafka uses them with
 * magic 2: independent blocks, verified header and block checksums, a content checksum that is not
 * verified, and ignored bytes after the end. The library has other rules for frames, so it decodes
 * only blocks.
 */
import { asBuffer } from '../bytes';
import { CorruptRecordError, checkBlockCount } from '../corrupt-record-error';
import { type Block, compressBlock, decompressBlocks, LZ4_BLOCK, LZ4_FRAME } from './wasm-codecs';
import { xxhash32 } from './xxhash32';

const MAGIC = 0x184d2204;
const VERSION_MASK = 0xc0;
const VERSION = 0x40;
const INDEPENDENT_FLAG = 0x20;
const BLOCK_CHECKSUM_FLAG = 0x10;
const CONTENT_SIZE_FLAG = 0x08;
const CONTENT_CHECKSUM_FLAG = 0x04;
const RESERVED_FLAGS = 0x03;
/** The highest bit of a block's length field says that the block is stored uncompressed. */
const LENGTH_MASK = 0x7fffffff;
/** The maximum compression ratio: each further byte of a match's length adds at most 255. */
const MAX_RATIO = 255;
/** Blocks of 64 KiB, as Kafka writes them. */
const WRITTEN_BLOCK_KIND = 4;
const WRITTEN_BLOCK_BYTES = 64 * 1024;
/** Kafka's default level selects the fast compressor, all other levels the thorough one. */
const FAST_LEVEL = 9;

/** `level` is 1 to 17. The default 9 is fast; of the others, higher levels compress better. */
export function compressLz4(bytes: Uint8Array, level = FAST_LEVEL): Buffer {
  const header = Buffer.alloc(7);
  header.writeUInt32LE(MAGIC, 0);
  header[4] = VERSION | INDEPENDENT_FLAG;
  header[5] = WRITTEN_BLOCK_KIND << 4;
  header[6] = xxhash32(header, 4, 6) >>> 8;
  const parts: Uint8Array[] = [header];
  for (let at = 0; at < bytes.length; at += WRITTEN_BLOCK_BYTES) {
    // The library has levels only for frames, so this takes the only block out of a frame.
    const raw = bytes.subarray(at, at + WRITTEN_BLOCK_BYTES);
    const frame = compressBlock(LZ4_FRAME, raw, toLibraryLevel(level));
    const start = readHeader(frame).end;
    parts.push(frame.subarray(start, start + 4 + (frame.readUInt32LE(start) & LENGTH_MASK)));
  }
  parts.push(Buffer.alloc(4));
  return Buffer.concat(parts);
}

/** The library's level 1 is the fast compressor. Its levels 4 to 10 are LZ4's levels 4 to 12. */
function toLibraryLevel(level: number): number {
  if (level === FAST_LEVEL) return 1;
  const nearestLevel = Math.round(4 + ((level - 4) * 6) / 8);
  return Math.min(Math.max(nearestLevel, 4), 10);
}

export function decompressLz4(bytes: Uint8Array, limitBytes: number): Buffer {
  return decompressBlocks(LZ4_BLOCK, readBlocks(bytes, limitBytes), limitBytes);
}

interface FrameHeader {
  readonly end: number;
  readonly hasBlockChecksums: boolean;
  readonly hasContentChecksum: boolean;
  readonly maxBlockBytes: number;
}

function readHeader(bytes: Uint8Array): FrameHeader {
  const frame = asBuffer(bytes);
  if (frame.length < 7) throw new CorruptRecordError('incomplete lz4 frame');
  if (frame.readUInt32LE(0) !== MAGIC) throw new CorruptRecordError('not an lz4 frame');
  const flags = frame.readUInt8(4);
  const descriptor = frame.readUInt8(5);
  if ((flags & VERSION_MASK) !== VERSION || (flags & RESERVED_FLAGS) !== 0) {
    throw new CorruptRecordError('unsupported type of lz4 frame');
  }
  if ((flags & INDEPENDENT_FLAG) === 0) {
    throw new CorruptRecordError('linked lz4 blocks are not supported');
  }
  const kind = descriptor >> 4;
  if (kind < 4 || kind > 7 || (descriptor & 0x0f) !== 0) {
    throw new CorruptRecordError('invalid block size in an lz4 frame');
  }
  const checksumAt = (flags & CONTENT_SIZE_FLAG) === 0 ? 6 : 14;
  if (frame[checksumAt] !== ((xxhash32(frame, 4, checksumAt) >>> 8) & 0xff)) {
    throw new CorruptRecordError('wrong header checksum in an lz4 frame');
  }
  return {
    end: checksumAt + 1,
    hasBlockChecksums: (flags & BLOCK_CHECKSUM_FLAG) !== 0,
    hasContentChecksum: (flags & CONTENT_CHECKSUM_FLAG) !== 0,
    maxBlockBytes: 1 << (2 * kind + 8),
  };
}

/** The blocks up to the end mark. */
function readBlocks(bytes: Uint8Array, limitBytes: number): Block[] {
  const frame = asBuffer(bytes);
  const header = readHeader(bytes);
  const blocks: Block[] = [];
  let at = header.end;
  for (;;) {
    if (at + 4 > frame.length) throw new CorruptRecordError('incomplete lz4 frame');
    const field = frame.readUInt32LE(at);
    const length = field & LENGTH_MASK;
    if (length === 0) break;
    const start = at + 4;
    const end = start + length;
    if (length > header.maxBlockBytes || end > frame.length) {
      throw new CorruptRecordError('an lz4 block is incomplete or too large');
    }
    const isStored = field !== length;
    // A single token has neither literals nor a match. Kafka's decoder fails at such a block.
    if (length === 1 && !isStored) throw new CorruptRecordError('an lz4 block has no content');
    const maxSize = Math.min(MAX_RATIO * length, header.maxBlockBytes);
    blocks.push({ bytes: frame.subarray(start, end), maxSize, isStored });
    checkBlockCount(blocks.length, limitBytes);
    at = header.hasBlockChecksums ? checkedEnd(frame, start, end) : end;
  }
  if (header.hasContentChecksum && at + 8 > frame.length) {
    throw new CorruptRecordError('an lz4 frame lacks its content checksum');
  }
  return blocks;
}

function checkedEnd(frame: Buffer, start: number, end: number): number {
  if (end + 4 > frame.length) throw new CorruptRecordError('incomplete lz4 frame');
  if (frame.readUInt32LE(end) !== xxhash32(frame, start, end)) {
    throw new CorruptRecordError('wrong checksum of an lz4 block');
  }
  return end + 4;
}
