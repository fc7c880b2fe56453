/**
 * Runs the WebAssembly modules of `compress-utils` for lz4, snappy and zstd. The package's own
 * JavaScript loads them only asynchronously, and allocates a buffer for each result. So this file
 * calls their C interface (compress_utils.h).
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { invariant } from '../../../base/invariant';
import { asError } from '../../../base/system-error';
import {
  CodecUnavailableError,
  CorruptRecordError,
  DecompressionLimitError,
} from '../corrupt-record-error';
import { trackGarbage } from './garbage';

type CodecName = 'lz4' | 'snappy' | 'zstd';

/** A module, and the number of one of its algorithms. */
interface Format {
  readonly codec: CodecName;
  readonly algorithm: number;
}

export const LZ4_FRAME: Format = { codec: 'lz4', algorithm: 4 };
export const LZ4_BLOCK: Format = { codec: 'lz4', algorithm: 10 };
export const SNAPPY_BLOCK: Format = { codec: 'snappy', algorithm: 7 };
export const ZSTD_FRAMES: Format = { codec: 'zstd', algorithm: 0 };

/** A part of the compressed data that does not depend on the other parts. */
export interface Block {
  readonly bytes: Uint8Array;
  /** The decoder fails instead of writing more bytes than this. */
  readonly maxSize: number;
  /** `maxSize` comes from the limit, so a block that needs more may still be valid. */
  readonly isCapped?: boolean;
  /** The bytes are not compressed. */
  readonly isStored?: boolean;
}

/** The u32 at `sizeAt` has the capacity of the output before a call, and its size afterwards. */
type Arguments = [
  algorithm: number,
  inputAt: number,
  size: number,
  outputAt: number,
  sizeAt: number,
];

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  _initialize(): void;
  cu_alloc(bytes: number): number;
  cu_free(address: number): void;
  cu_compress_bound(inputBytes: number, algorithm: number): number;
  cu_compress(...args: [...Arguments, level: number]): number;
  cu_decompress(...args: Arguments): number;
}

/** The types of Node.js do not describe WebAssembly, and `node --jitless` does not have it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Exports };
};

const STATUS_OK = 0;
/** The second status is for data that does not declare its decompressed size. */
const STATUSES_OUTPUT_TOO_SMALL = [3, 4];
const SIZE_BYTES = 4;
/**
 * The memory of an instance never shrinks, so one that has grown beyond this is not used again.
 * It is enough for batches of the default limit, and includes a mostly unused stack of 16 MiB.
 */
const MAX_REUSED_BYTES = 64 * 1024 * 1024;

const modules = new Map<CodecName, object>();
const instances = new Map<CodecName, Instance>();
/** V8 throws these only after several garbage collections, which block the thread. */
const outOfMemoryErrors = new Map<CodecName, unknown>();

/** `level` is on the package's scale, from 1 (fastest) to 10 (smallest). */
export function compressBlock({ codec, algorithm }: Format, bytes: Uint8Array, level = 1): Buffer {
  return withInstance(codec, (instance) => {
    const { exports } = instance;
    const capacity = exports.cu_compress_bound(bytes.length, algorithm);
    const { sizeAt, inputAt, outputAt } = instance.reserve(bytes.length, capacity);
    instance.memory.set(bytes, inputAt);
    instance.memory.writeUInt32LE(capacity, sizeAt);
    const status = exports.cu_compress(algorithm, inputAt, bytes.length, outputAt, sizeAt, level);
    invariant(status === STATUS_OK, 'any bytes can be compressed');
    const size = instance.memory.readUInt32LE(sizeAt);
    return Buffer.from(instance.memory.subarray(outputAt, outputAt + size));
  });
}

/**
 * Returns the concatenated contents of the blocks, in memory that the next call may overwrite; see
 * `keepDecompressed`. Throws `DecompressionLimitError` at the first block that exceeds
 * `limitBytes`, and `CorruptRecordError` if a block is invalid.
 */
export function decompressBlocks(
  { codec, algorithm }: Format,
  blocks: readonly Block[],
  limitBytes: number,
): Buffer {
  let inputCapacity = 0;
  let outputCapacity = 0;
  for (const { bytes, maxSize } of blocks) {
    inputCapacity = Math.max(inputCapacity, bytes.length);
    // No block starts beyond the limit.
    outputCapacity = Math.max(outputCapacity, Math.min(outputCapacity, limitBytes) + maxSize);
  }
  return withInstance(codec, (instance) => {
    const { sizeAt, inputAt, outputAt } = instance.reserve(inputCapacity, outputCapacity);
    let end = outputAt;
    for (const { bytes, maxSize, isCapped, isStored } of blocks) {
      if (isStored) {
        instance.memory.set(bytes, end);
        end += bytes.length;
      } else {
        instance.memory.set(bytes, inputAt);
        instance.memory.writeUInt32LE(maxSize, sizeAt);
        const status = instance.exports.cu_decompress(
          algorithm,
          inputAt,
          bytes.length,
          end,
          sizeAt,
        );
        if (isCapped && STATUSES_OUTPUT_TOO_SMALL.includes(status)) {
          throw new DecompressionLimitError(limitBytes);
        }
        if (status !== STATUS_OK) throw new CorruptRecordError(`invalid ${codec} block`);
        end += instance.memory.readUInt32LE(sizeAt);
      }
      if (end - outputAt > limitBytes) throw new DecompressionLimitError(limitBytes);
    }
    return instance.memory.subarray(outputAt, end);
  });
}

/** Returns the bytes in a buffer that stays valid. Copies them only if a codec would reuse it. */
export function keepDecompressed(bytes: Buffer): Buffer {
  for (const { memory } of instances.values()) {
    if (memory.buffer !== bytes.buffer) continue;
    trackGarbage(bytes.length);
    return Buffer.from(bytes);
  }
  return bytes;
}

class Instance {
  #memory = Buffer.alloc(0);
  #reservedAt = 0;
  #reservedBytes = 0;

  constructor(readonly exports: Exports) {
    exports._initialize();
  }

  /** Any call can grow the memory, which makes all earlier views of it empty. */
  get memory(): Buffer {
    if (this.#memory.length === 0) this.#memory = Buffer.from(this.exports.memory.buffer);
    return this.#memory;
  }

  /** Returns the addresses for a call. All calls share one allocation, which only grows. */
  reserve(inputBytes: number, outputBytes: number) {
    const bytes = SIZE_BYTES + inputBytes + outputBytes;
    if (bytes > this.#reservedBytes) {
      // Freeing first lets the allocator extend the same memory.
      this.exports.cu_free(this.#reservedAt);
      this.#reservedBytes = 0;
      this.#reservedAt = this.exports.cu_alloc(bytes);
      if (this.#reservedAt === 0) throw new RangeError(`a codec could not allocate ${bytes} bytes`);
      this.#reservedBytes = bytes;
    }
    const inputAt = this.#reservedAt + SIZE_BYTES;
    return { sizeAt: this.#reservedAt, inputAt, outputAt: inputAt + inputBytes };
  }
}

function withInstance(codec: CodecName, use: (instance: Instance) => Buffer): Buffer {
  const instance = instances.get(codec) ?? instantiate(codec);
  try {
    return use(instance);
  } catch (error) {
    // After a trap, the stack and the allocator of the instance may be broken.
    if (!(error instanceof CorruptRecordError)) instances.delete(codec);
    throw error;
  } finally {
    if (instance.memory.length > MAX_REUSED_BYTES) {
      instances.delete(codec);
      trackGarbage(instance.memory.length);
    }
  }
}

/**
 * Each call tries again, because a lack of file descriptors or of memory can be temporary. The
 * exception is a limit on the address space that was too low before: an instance reserves 10 GB.
 */
function instantiate(codec: CodecName): Instance {
  if (typeof WebAssembly === 'undefined') {
    const fix = 'start Node.js without --jitless';
    throw new CodecUnavailableError(codec, new Error('there is no WebAssembly'), fix);
  }
  try {
    if (outOfMemoryErrors.has(codec) && hasAddressSpaceLimit()) throw outOfMemoryErrors.get(codec);
    const module = modules.get(codec) ?? compile(codec);
    modules.set(codec, module);
    const instance = new Instance(new WebAssembly.Instance(module).exports);
    instances.set(codec, instance);
    outOfMemoryErrors.delete(codec);
    return instance;
  } catch (cause) {
    const isOutOfMemory = asError(cause).name === 'RangeError';
    if (isOutOfMemory) outOfMemoryErrors.set(codec, cause);
    const fix = isOutOfMemory
      ? 'remove any limit of `ulimit -v`, or use gzip'
      : 'remove the cause and send the batch again, or use gzip';
    throw new CodecUnavailableError(codec, cause, fix);
  }
}

function hasAddressSpaceLimit(): boolean {
  const path = '/proc/self/limits';
  return existsSync(path) && /^Max address space +\d/m.test(readFileSync(path, 'utf8'));
}

function compile(codec: CodecName): object {
  // The build copies the modules beside the bundle, because users do not install the package.
  const isBundled = __filename.endsWith('.js');
  const dir = isBundled ? __dirname : dirname(require.resolve(`compress-utils/${codec}`));
  return new WebAssembly.Module(readFileSync(join(dir, `${codec}.wasm`)));
}
