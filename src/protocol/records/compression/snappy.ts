/**
 * Snappy (https://github.com/google/snappy/blob/main/format_description.txt), either as one raw
 * block or in the framing of snappy-java ("xerial"), which Java clients use: an 8-byte magic, two
 * versions (i32), then blocks with their lengths (i32). Reads both formats and writes the framing.
 */
import { asBuffer } from '../bytes';
import {
  CorruptRecordError,
  checkBlockCount,
  DecompressionLimitError,
} from '../corrupt-record-error';
import { MAX_JOINED_BYTES } from './garbage';
import { decompressSnappyBlock, snappyBlockSize } from './snappy-block';

/** Compresses and decompresses one raw block. */
export interface SnappyProvider {
  compress(bytes: Uint8Array): Uint8Array;
  /** Throws `CorruptRecordError` if the result does not have the size in the block header. */
  decompress(block: Uint8Array): Uint8Array;
}

const MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]);
const HEADER_BYTES = 16;
const VERSION = 1;
/** The default block size of snappy-java. */
const BLOCK_BYTES = 32 * 1024;
/** The magic's first four bytes. Instead of a block length, they start another framed stream. */
const MAGIC_AS_LENGTH = MAGIC.readInt32BE(0);

export function compressSnappy(bytes: Uint8Array, provider = chosenProvider()): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.set(MAGIC);
  header.writeInt32BE(VERSION, 8);
  header.writeInt32BE(VERSION, 12);
  const parts: Uint8Array[] = [header];
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = provider.compress(bytes.subarray(at, at + BLOCK_BYTES));
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length, 0);
    parts.push(length, block);
  }
  return Buffer.concat(parts);
}

/** Adds up the decompressed sizes of all blocks before it decompresses any. */
export function decompressSnappy(
  bytes: Uint8Array,
  limitBytes: number,
  provider = chosenProvider(),
): Buffer {
  const blocks = readBlocks(asBuffer(bytes), limitBytes);
  let total = 0;
  for (const block of blocks) total += snappyBlockSize(block);
  if (total > limitBytes) throw new DecompressionLimitError(limitBytes);
  if (total > MAX_JOINED_BYTES) {
    const into = Buffer.allocUnsafe(total);
    let at = 0;
    for (const block of blocks) at += decompressSnappyBlock(block, into.subarray(at)).length;
    return into;
  }
  const contents = blocks.map((block) => provider.decompress(block));
  return contents.length === 1
    ? asBuffer(contents[0] as Uint8Array)
    : Buffer.concat(contents, total);
}

/** Loads a provider; `undefined` if it is not available. */
export function loadSnappyProvider(name: 'snappy' | 'javascript'): SnappyProvider | undefined {
  if (name === 'javascript') return javaScriptProvider();
  try {
    return nativeProvider(require('snappy') as typeof import('snappy'));
  } catch {
    // Not available for this platform: the caller tries the next provider.
    return undefined;
  }
}

let chosen: SnappyProvider | undefined;

function chosenProvider(): SnappyProvider {
  chosen ??= loadSnappyProvider('snappy') ?? javaScriptProvider();
  return chosen;
}

function javaScriptProvider(): SnappyProvider {
  const snappyjs = require('snappyjs') as { compress(bytes: Uint8Array): Uint8Array };
  return {
    // The module does not recognize byte arrays of another realm, so pass a Buffer.
    compress: (bytes) => snappyjs.compress(asBuffer(bytes)),
    decompress: decompressSnappyBlock,
  };
}

/**
 * Copies the result into memory that V8 manages. Returning native memory is six times slower,
 * including its garbage collection (16 KiB: 42 µs instead of 7 µs).
 */
function nativeProvider(native: typeof import('snappy')): SnappyProvider {
  return {
    compress: (bytes) => native.compressSync(bytes, { copyOutputData: true }),
    decompress(block) {
      try {
        return native.uncompressSync(block, { asBuffer: true, copyOutputData: true }) as Buffer;
      } catch (error) {
        throw new CorruptRecordError(`snappy: ${(error as Error).message}`);
      }
    },
  };
}

/** The raw blocks of a framed stream, or the whole input as a single raw block. */
function readBlocks(bytes: Buffer, limitBytes: number): Buffer[] {
  if (bytes.length === 0) throw new CorruptRecordError('no compressed data');
  if (bytes.length < HEADER_BYTES || bytes.compare(MAGIC, 0, 8, 0, 8) !== 0) return [bytes];
  const blocks: Buffer[] = [];
  let at = HEADER_BYTES;
  // One to three bytes at the end are too short for a length. snappy-java ignores them too.
  while (at + 4 <= bytes.length) {
    const length = bytes.readInt32BE(at);
    if (length === MAGIC_AS_LENGTH) {
      at += HEADER_BYTES;
      continue;
    }
    const end = at + 4 + length;
    if (length < 0 || end > bytes.length) throw new CorruptRecordError('incomplete snappy block');
    checkBlockCount(blocks.push(bytes.subarray(at + 4, end)), limitBytes);
    at = end;
  }
  return blocks;
}
