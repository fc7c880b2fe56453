/**
 * Reads the structure of Zstandard frames (RFC 8878 §3.1) without decompressing them, to limit the
 * decompressed size first.
 */
import { CorruptRecordError, checkBlockCount } from '../corrupt-record-error';

export interface ZstdFrame {
  readonly start: number;
  readonly end: number;
  /** The minimum and maximum possible decompressed size. */
  readonly atLeast: number;
  readonly atMost: number;
  /** The size in the frame header; `undefined` if it has none. It can be wrong. */
  readonly claimedSize: number | undefined;
}

const MAGIC = 0xfd2fb528;
const SKIPPABLE_MAGIC = 0x184d2a50;
/** The maximum decompressed size of a block. */
const MAX_BLOCK_BYTES = 128 * 1024;
/**
 * The window descriptor for 128 MiB. Decoders, including those of consumers, reject larger windows
 * by default.
 */
const MAX_WINDOW = (27 - 10) << 3;
const DICTIONARY_ID_BYTES = [0, 1, 2, 4] as const;
const RAW = 0;
const RUN = 1;
const COMPRESSED = 2;

/** Reads all but skippable frames. Throws `CorruptRecordError` if one is invalid or incomplete. */
export function readZstdFrames(bytes: Buffer, limitBytes = Infinity): ZstdFrame[] {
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
  if (!isSingleSegment && readByte(bytes, start + 5) > MAX_WINDOW) {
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
  return { start, end, atLeast, atMost, claimedSize: readSize(bytes, sizeAt, sizeBytes) };
}

function readSize(bytes: Buffer, at: number, width: number): number | undefined {
  switch (width) {
    case 0:
      return undefined;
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
