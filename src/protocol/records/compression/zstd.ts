/**
 * Zstandard (RFC 8878). This file reads the structure of the frames (§3.1) before it decompresses
 * them, to learn how much memory they can need.
 */

import { sumBy } from '../../../base/sum';
import { asBuffer } from '../bytes';
import {
  CorruptRecordError,
  checkBlockCount,
  DecompressionLimitError,
} from '../corrupt-record-error';
import { compressBlock, decompressBlocks, ZSTD_FRAMES } from './wasm-codecs';

interface ZstdFrame {
  readonly start: number;
  readonly end: number;
  /** The field with the content size, which is empty if the frame does not declare it. */
  readonly sizeAt: number;
  readonly sizeBytes: number;
  /** The position of the window descriptor. A frame with a single segment has none. */
  readonly windowAt: number | undefined;
  /** The declared size is larger than the window. */
  readonly exceedsWindow: boolean;
  /** The minimum and maximum decompressed size, if the frame is valid. */
  readonly atLeast: number;
  readonly atMost: number;
}

const DEFAULT_LEVEL = 3;
const MAX_LEVEL = 22;
const MAGIC = 0xfd2fb528;
const SKIPPABLE_MAGIC = 0x184d2a50;
/** The maximum decompressed size of a block. */
const MAX_BLOCK_BYTES = 128 * 1024;
/**
 * The window descriptor for 128 MiB. Decoders, including those of consumers, reject larger windows
 * by default.
 */
const MAX_WINDOW = (27 - 10) << 3;
/** Levels up to 19 use at most this window, so their frames are never copied to reduce it. */
const USUAL_WINDOW_BYTES = 8 * 1024 * 1024;
/** These bits of a frame's descriptor give the width of its content size. */
const SIZE_FLAG_MASK = 0xc0;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4] as const;
const RAW = 0;
const RUN = 1;
const COMPRESSED = 2;

/** `level` is -131072 to 22. The default 3 is also the default of zstd and Kafka. */
export function compressZstd(bytes: Uint8Array, level = DEFAULT_LEVEL): Buffer {
  // The module offers ten of the positive levels, evenly spaced.
  return compressBlock(ZSTD_FRAMES, bytes, Math.max(Math.round((10 * level) / MAX_LEVEL), 1));
}

/** Decompresses all frames. */
export function decompressZstd(bytes: Uint8Array, limitBytes: number): Buffer {
  const frames = readFrames(asBuffer(bytes), limitBytes);
  if (frames.length === 0) throw new CorruptRecordError('no compressed data');
  const atLeast = sumBy(frames, (frame) => frame.atLeast);
  const atMost = sumBy(frames, (frame) => frame.atMost);
  if (atLeast > limitBytes) throw new DecompressionLimitError(limitBytes);
  const outputBytes = Math.min(atMost, limitBytes);
  const block = {
    bytes: reduceWindows(bytes, frames, Math.max(outputBytes, USUAL_WINDOW_BYTES)),
    // Without a spare byte, the decoder fails if an empty frame follows a full output.
    maxSize: outputBytes + 1,
    isCapped: atMost > limitBytes,
  };
  const content = decompressBlocks(ZSTD_FRAMES, [block], limitBytes);
  if (!frames.some((frame) => frame.exceedsWindow)) return content;
  // If the decoder knows the size, it verifies that, but lets a match reach beyond the window.
  // Kafka and consumers keep only the window. Without the size, this decoder does so too.
  const unsized = Buffer.concat(frames.flatMap((frame) => withoutSize(block.bytes, frame)));
  return decompressBlocks(ZSTD_FRAMES, [{ ...block, bytes: unsized }], limitBytes);
}

/** Returns the parts of the frame. It loses its content size if that exceeds the window. */
function withoutSize(bytes: Uint8Array, frame: ZstdFrame): Uint8Array[] {
  const { start, end, sizeAt, sizeBytes } = frame;
  if (!frame.exceedsWindow) return [bytes.subarray(start, end)];
  const header = Buffer.from(bytes.subarray(start, sizeAt));
  header[4] = header.readUInt8(4) & ~SIZE_FLAG_MASK;
  return [header, bytes.subarray(sizeAt + sizeBytes, end)];
}

/**
 * The decoder allocates the window that a frame asks for, but needs none larger than the output.
 * Returns a changed copy if a frame asks for more than `windowBytes`, rounded up to a power of two.
 */
function reduceWindows(
  bytes: Uint8Array,
  frames: readonly ZstdFrame[],
  windowBytes: number,
): Uint8Array {
  const descriptor = (Math.ceil(Math.log2(windowBytes)) - 10) << 3;
  let copy: Buffer | undefined;
  for (const { windowAt } of frames) {
    if (windowAt === undefined || (bytes[windowAt] as number) <= descriptor) continue;
    copy ??= Buffer.from(bytes);
    copy[windowAt] = descriptor;
  }
  return copy ?? bytes;
}

/** Reads all but skippable frames. Throws `CorruptRecordError` if one is invalid or incomplete. */
function readFrames(bytes: Buffer, limitBytes: number): ZstdFrame[] {
  const frames: ZstdFrame[] = [];
  let at = 0;
  while (at < bytes.length) {
    const magic = readUInt32(bytes, at);
    if ((magic & 0xfffffff0) >>> 0 === SKIPPABLE_MAGIC) {
      at += 8 + readUInt32(bytes, at + 4);
      if (at > bytes.length) throw new CorruptRecordError('incomplete zstd frame');
      continue;
    }
    if (magic !== MAGIC) throw new CorruptRecordError('not a zstd frame');
    const frame = readFrame(bytes, at);
    // A decoder needs far longer to start a frame than to start a block.
    checkBlockCount(8 * frames.push(frame), limitBytes);
    at = frame.end;
  }
  return frames;
}

function readFrame(bytes: Buffer, start: number): ZstdFrame {
  const descriptor = readByte(bytes, start + 4);
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const windowAt = isSingleSegment ? undefined : start + 5;
  if (windowAt !== undefined && readByte(bytes, windowAt) > MAX_WINDOW) {
    throw new CorruptRecordError('the window of a zstd frame is too large');
  }
  const hasChecksum = (descriptor & 0x04) !== 0;
  const sizeFlag = descriptor >> 6;
  const sizeBytes = sizeFlag === 0 ? (isSingleSegment ? 1 : 0) : 1 << sizeFlag;
  const sizeAt =
    start + 5 + (isSingleSegment ? 0 : 1) + (DICTIONARY_ID_BYTES[descriptor & 3] as number);
  let at = sizeAt + sizeBytes;
  let atLeast = 0;
  let atMost = 0;
  for (let isLast = false; !isLast; ) {
    const header =
      readByte(bytes, at) | (readByte(bytes, at + 1) << 8) | (readByte(bytes, at + 2) << 16);
    const kind = (header >> 1) & 3;
    const size = header >> 3;
    if (size > MAX_BLOCK_BYTES) throw new CorruptRecordError('a zstd block is too large');
    if (kind !== RAW && kind !== RUN && kind !== COMPRESSED) {
      throw new CorruptRecordError('unknown type of zstd block');
    }
    at += 3 + (kind === RUN ? 1 : size);
    atLeast += kind === COMPRESSED ? 0 : size;
    atMost += kind === COMPRESSED ? MAX_BLOCK_BYTES : size;
    isLast = (header & 1) !== 0;
  }
  const end = hasChecksum ? at + 4 : at;
  if (end > bytes.length) throw new CorruptRecordError('incomplete zstd frame');
  const claimedSize = readSize(bytes, sizeAt, sizeBytes);
  const exceedsWindow = windowAt !== undefined && claimedSize > readWindow(bytes, windowAt);
  atLeast = Math.max(atLeast, claimedSize);
  return { start, end, sizeAt, sizeBytes, windowAt, exceedsWindow, atLeast, atMost };
}

/** The descriptor has an exponent, and three bits for the eighths to add. */
function readWindow(bytes: Buffer, at: number): number {
  const descriptor = readByte(bytes, at);
  return 2 ** (10 + (descriptor >> 3)) * (1 + (descriptor & 7) / 8);
}

/** Returns 0 if the frame does not declare its size. */
function readSize(bytes: Buffer, at: number, width: number): number {
  switch (width) {
    case 0:
      return 0;
    case 1:
      return bytes.readUInt8(at);
    case 2:
      return bytes.readUInt16LE(at) + 256;
    case 4:
      return bytes.readUInt32LE(at);
    default:
      return Number(bytes.readBigUInt64LE(at));
  }
}

function readByte(bytes: Buffer, at: number): number {
  const byte = bytes[at];
  if (byte === undefined) throw new CorruptRecordError('incomplete zstd frame');
  return byte;
}

function readUInt32(bytes: Buffer, at: number): number {
  if (at + 4 > bytes.length) throw new CorruptRecordError('incomplete zstd frame');
  return bytes.readUInt32LE(at);
}
