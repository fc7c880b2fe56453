/**
 * Zstandard (RFC 8878). Uses Node's zlib from Node 22.15 on, otherwise a native module, otherwise
 * WebAssembly. The native decoder cannot limit the decompressed size, so the structure of the
 * frames is checked first.
 */
import * as zlib from 'node:zlib';
import { asBuffer } from '../bytes';
import { CorruptRecordError, DecompressionLimitError } from '../corrupt-record-error';
import { MAX_JOINED_BYTES } from './garbage';
import { readZstdFrames, type ZstdFrame } from './zstd-frame';

export interface ZstdProvider {
  readonly name: ZstdProviderName;
  /** Whether the decoder stops at a given limit. */
  readonly isBounded: boolean;
  compress(bytes: Buffer, level: number): Uint8Array;
  /** Decompresses complete frames to at most `limitBytes`. */
  decompress(bytes: Buffer, frames: readonly ZstdFrame[], limitBytes: number): Uint8Array;
}

export type ZstdProviderName = 'node' | '@toondepauw/node-zstd' | '@bokuweb/zstd-wasm';

/** No zstd provider is available on this machine, or `prepareZstd` was not awaited. */
export class ZstdUnavailableError extends Error {
  override readonly name = 'ZstdUnavailableError';
}

const DEFAULT_LEVEL = 3;

/** `level` is -131072 to 22. The default 3 is also the default of zstd and Kafka. */
export function compressZstd(
  bytes: Uint8Array,
  level = DEFAULT_LEVEL,
  provider = chosenProvider(),
): Buffer {
  return asBuffer(provider.compress(asBuffer(bytes), level));
}

/** Decompresses all frames. */
export function decompressZstd(
  bytes: Uint8Array,
  limitBytes: number,
  provider = chosenProvider(),
): Buffer {
  const frames = readZstdFrames(asBuffer(bytes), limitBytes);
  if (frames.length === 0) throw new CorruptRecordError('no compressed data');
  let atLeast = 0;
  let atMost = 0;
  for (const frame of frames) {
    atLeast += Math.max(frame.atLeast, frame.claimedSize ?? 0);
    atMost += frame.atMost;
  }
  if (atLeast > limitBytes) throw new DecompressionLimitError(limitBytes);
  let taken = provider;
  if (!provider.isBounded && atMost > limitBytes) taken = boundedProvider(limitBytes);
  // The native module needs several times the size of a large result, and frees it late.
  else if (!provider.isBounded && atMost > MAX_JOINED_BYTES) taken = wasm ?? provider;
  return asBuffer(taken.decompress(asBuffer(bytes), frames, limitBytes));
}

/** Loads a provider; `undefined` if it is not available. WebAssembly must have been prepared. */
export function loadZstdProvider(name: ZstdProviderName): ZstdProvider | undefined {
  try {
    if (name === 'node') return nodeProvider();
    if (name === '@bokuweb/zstd-wasm') return wasm;
    return nativeProvider(
      require('@toondepauw/node-zstd') as typeof import('@toondepauw/node-zstd'),
    );
  } catch {
    // Not available for this platform: the caller tries the next provider.
    return undefined;
  }
}

/**
 * Loads WebAssembly if no other provider is available. Await it on each thread before the first
 * batch. This is fast if Node has zstd; otherwise it loads the native module (about 3 ms). Returns
 * false if zstd is not available; batches with zstd are then rejected.
 */
export async function prepareZstd(): Promise<boolean> {
  if ((loadZstdProvider('node') ?? loadZstdProvider('@toondepauw/node-zstd')) !== undefined) {
    return true;
  }
  try {
    await prepareZstdWasm();
  } catch {
    return false;
  }
  return true;
}

/**
 * Like `prepareZstd`, for the thread that reads large batches. It also needs a decoder that stops
 * at a limit, because a small batch can have many blocks; see `boundedProvider`.
 */
export async function prepareBoundedZstd(): Promise<void> {
  if (loadZstdProvider('node') !== undefined) return;
  // Without WebAssembly, the native module reads what it safely can.
  await prepareZstdWasm().catch(prepareZstd);
}

/** Loads WebAssembly even if another provider is available (about 10 ms, once). */
export async function prepareZstdWasm(): Promise<void> {
  if (wasm !== undefined) return;
  const module = require('@bokuweb/zstd-wasm') as typeof import('@bokuweb/zstd-wasm');
  await module.init();
  wasm = wasmProvider(module);
}

let wasm: ZstdProvider | undefined;
let chosen: ZstdProvider | undefined;

function chosenProvider(): ZstdProvider {
  chosen ??= loadZstdProvider('node') ?? loadZstdProvider('@toondepauw/node-zstd') ?? wasm;
  if (chosen === undefined) throw new ZstdUnavailableError('zstd is not available on this machine');
  return chosen;
}

/**
 * Decompresses frames whose structure allows a size above the limit, which means more than
 * `limitBytes` / 128 KiB blocks. Only WebAssembly can do that with limited memory. Without it the
 * frames are rejected as too large.
 */
function boundedProvider(limitBytes: number): ZstdProvider {
  if (wasm === undefined) throw new DecompressionLimitError(limitBytes);
  return wasm;
}

interface ZlibWithZstd {
  readonly zstdCompressSync?: (bytes: Uint8Array, options: { params: object }) => Buffer;
  readonly zstdDecompressSync?: (bytes: Uint8Array, options: object) => Buffer;
  readonly constants: { readonly ZSTD_c_compressionLevel?: number };
}

function nodeProvider(): ZstdProvider | undefined {
  const { zstdCompressSync, zstdDecompressSync, constants } = zlib as unknown as ZlibWithZstd;
  if (zstdCompressSync === undefined || zstdDecompressSync === undefined) return undefined;
  const levelName = constants.ZSTD_c_compressionLevel as number;
  return {
    name: 'node',
    isBounded: true,
    compress: (bytes, level) => zstdCompressSync(bytes, { params: { [levelName]: level } }),
    // Node 22 stops after the first frame, so decompress each frame separately.
    decompress: (bytes, frames, limitBytes) =>
      frameByFrame(frames, limitBytes, (frame, left) => {
        const chunkSize = Math.min(Math.max(frame.claimedSize ?? 0, MIN_CHUNK), MAX_CHUNK);
        const options = { maxOutputLength: Math.max(left, 1), chunkSize };
        return zstdDecompressSync(bytes.subarray(frame.start, frame.end), options);
      }),
  };
}

const MIN_CHUNK = 16 * 1024;
const MAX_CHUNK = 1024 * 1024;

function nativeProvider(native: typeof import('@toondepauw/node-zstd')): ZstdProvider {
  const encoders = new Map<number, InstanceType<typeof native.Encoder>>();
  const decoder = new native.Decoder();
  return {
    name: '@toondepauw/node-zstd',
    isBounded: false,
    compress(bytes, level) {
      const encoder = encoders.get(level) ?? new native.Encoder(level);
      encoders.set(level, encoder);
      return encoder.encodeSync(bytes);
    },
    decompress: (bytes, frames, limitBytes) =>
      frameByFrame(frames, limitBytes, (frame) =>
        decoder.decodeSync(bytes.subarray(frame.start, frame.end)),
      ),
  };
}

function wasmProvider(module: typeof import('@bokuweb/zstd-wasm')): ZstdProvider {
  return {
    name: '@bokuweb/zstd-wasm',
    isBounded: true,
    compress: (bytes, level) => module.compress(bytes, level),
    decompress: (bytes, frames, limitBytes) =>
      frameByFrame(frames, limitBytes, (frame, left) => {
        // Allocates the size in the frame header or, without one, this size.
        const defaultHeapSize = Math.max(Math.min(frame.atMost, left), 1);
        return module.decompress(bytes.subarray(frame.start, frame.end), { defaultHeapSize });
      }),
  };
}

function frameByFrame(
  frames: readonly ZstdFrame[],
  limitBytes: number,
  decompressFrame: (frame: ZstdFrame, leftBytes: number) => Uint8Array,
): Uint8Array {
  const contents: Uint8Array[] = [];
  let left = limitBytes;
  for (const frame of frames) {
    const content = orCorrupt(() => {
      try {
        return decompressFrame(frame, left);
      } catch (error) {
        if (frame.atMost > left && isTooLarge(error)) throw new DecompressionLimitError(limitBytes);
        throw error;
      }
    });
    // Decoders can return less than the size in the header without an error.
    if (frame.claimedSize !== undefined && frame.claimedSize !== content.length) {
      throw new CorruptRecordError('a zstd frame does not have the size in its header');
    }
    left -= content.length;
    if (left < 0) throw new DecompressionLimitError(limitBytes);
    contents.push(content);
  }
  return contents.length === 1 ? (contents[0] as Uint8Array) : Buffer.concat(contents);
}

/** The errors of Node (beyond `maxOutputLength`) and WebAssembly (ZSTD_error_dstSize_tooSmall). */
const isTooLarge = (error: unknown): boolean =>
  (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE' ||
  String((error as Error).message).endsWith(' -70');

function orCorrupt(decompress: () => Uint8Array): Uint8Array {
  try {
    return decompress();
  } catch (error) {
    if (error instanceof CorruptRecordError) throw error;
    throw new CorruptRecordError(`zstd: ${(error as Error).message}`);
  }
}
