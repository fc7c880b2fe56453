/**
 * Sends bytes of a file without copying them, with Linux's sendfile(2). Node.js has no function for
 * that, so this calls the C library through the optional package `ffi-rs`. A call costs about 15 µs
 * more than one of Node's. See docs/decisions/zero-copy.md.
 */
import * as fs from 'node:fs';
import { systemErrorCode } from '../../base/system-error';
import { BLOCK_BYTES, unshare } from '../disk/unshare';

/** The part of the package's binary that is used here. */
interface Ffi {
  readonly DataType: Readonly<Record<'I32' | 'I64' | 'U64' | 'U8Array', number>>;
  readonly FFITypeTag: { readonly Array: number };
  open(library: { readonly library: string; readonly path: string }): void;
  load(call: object): number | Promise<number>;
}

const LIBRARY = 'ottla-libc';
const POSIX_FADV_SEQUENTIAL = 2;

class Libc {
  readonly #eightBytes: object;
  readonly #sendfileTypes: readonly unknown[];

  constructor(private readonly ffi: Ffi) {
    // The empty path means the running program, with whichever C library it uses.
    ffi.open({ library: LIBRARY, path: '' });
    const { I32, U64, U8Array } = ffi.DataType;
    this.#eightBytes = { ffiTypeTag: ffi.FFITypeTag.Array, type: U8Array, length: 8 };
    this.#sendfileTypes = [I32, I32, this.#eightBytes, U64];
  }

  /** Returns how many bytes `to` took, or -1 after any error, also if a socket is full. */
  sendfile(to: number, file: number, position: number, length: number): number {
    return this.#sendfile(to, file, offsetOf(position), length, false) as number;
  }

  /** Brings bytes into the page cache on another thread. Returns false if that failed. */
  async load(file: number, position: number, length: number): Promise<boolean> {
    const devNull = fs.openSync('/dev/null', fs.constants.O_WRONLY);
    const offset = offsetOf(position);
    try {
      return (await this.#sendfile(devNull, file, offset, length, true)) >= 0;
    } finally {
      fs.closeSync(devNull);
      // The other thread writes to this buffer, so it must not be collected before now.
      offset.fill(0);
    }
  }

  /** Lets the system read twice as far ahead in the file. It is only advice, so it cannot fail. */
  expectSequentialReads(file: number): void {
    const { I32, I64 } = this.ffi.DataType;
    void this.ffi.load({
      library: LIBRARY,
      funcName: 'posix_fadvise',
      retType: I32,
      paramsType: [I32, I64, I64, I32],
      paramsValue: [file, 0, 0, POSIX_FADV_SEQUENTIAL],
      freeResultMemory: false,
    });
  }

  /** The two ends of a new pipe; undefined if no descriptors are free. */
  pipe(): readonly [reading: number, writing: number] | undefined {
    const ends = Buffer.alloc(8);
    const result = this.ffi.load({
      library: LIBRARY,
      funcName: 'pipe',
      retType: this.ffi.DataType.I32,
      paramsType: [this.#eightBytes],
      paramsValue: [ends],
      freeResultMemory: false,
    });
    return result === 0 ? [ends.readInt32LE(0), ends.readInt32LE(4)] : undefined;
  }

  #sendfile(to: number, file: number, offset: Buffer, length: number, runInNewThread: boolean) {
    return this.ffi.load({
      library: LIBRARY,
      funcName: 'sendfile',
      retType: this.ffi.DataType.I64,
      paramsType: this.#sendfileTypes,
      paramsValue: [to, file, offset, length],
      freeResultMemory: false,
      runInNewThread,
    });
  }
}

function offsetOf(position: number): Buffer {
  const offset = Buffer.allocUnsafe(8);
  offset.writeBigInt64LE(BigInt(position));
  return offset;
}

let loaded: { readonly libc: Libc | undefined } | undefined;

/** Undefined if the package is not installed, has no build for this machine, or is unsafe here. */
export function systemLibc(): Libc | undefined {
  loaded ??= { libc: loadLibc() };
  return loaded.libc;
}

function loadLibc(): Libc | undefined {
  const { arch, platform, versions } = process;
  const isNode = versions.bun === undefined && versions.deno === undefined;
  if (platform !== 'linux' || !isNode || (arch !== 'x64' && arch !== 'arm64')) return undefined;
  // The package causes a segmentation fault if worker threads that use it are terminated.
  if (!process.getBuiltinModule('node:worker_threads').isMainThread) return undefined;
  // The package's own loader requests a diagnostic report, which looks up each client's host name.
  const flavor = fs.existsSync('/etc/alpine-release') ? 'musl' : 'gnu';
  try {
    const { createRequire }: typeof import('node:module') = require('node:module');
    const fromPackage = createRequire(require.resolve('ffi-rs'));
    return new Libc(fromPackage(`@yuuang/ffi-rs-linux-${arch}-${flavor}`));
  } catch {
    // The package is optional. Without it, the broker copies the bytes.
    return undefined;
  }
}

const safeDevices = new Map<number, boolean>();

/**
 * Whether bytes of this file that were sent stay as they are if the file is truncated after
 * `unshare`. It depends on the file system, so this tries it once for each, next to the file.
 */
export function isSafeToSend(file: number): boolean {
  const libc = systemLibc();
  if (libc === undefined) return false;
  const { dev } = fs.fstatSync(file);
  try {
    const isSafe = safeDevices.get(dev) ?? survivesTruncation(libc, file);
    safeDevices.set(dev, isSafe);
    return isSafe;
  } catch (error) {
    // For example, the disk is full. The caller copies, and the next file tries again.
    if (systemErrorCode(error) === undefined) throw error;
    return false;
  }
}

function survivesTruncation(system: Libc, neighbor: number): boolean {
  // If a crash leaves this file behind, ottla and Kafka remove it because of its suffix.
  const path = `${fs.readlinkSync(`/proc/self/fd/${neighbor}`)}.trial.deleted`;
  const file = fs.openSync(path, 'w+');
  const pipe = system.pipe();
  try {
    fs.unlinkSync(path);
    const sent = Buffer.alloc(BLOCK_BYTES, 1);
    fs.writeSync(file, sent, 0, BLOCK_BYTES, 0);
    if (pipe === undefined || system.sendfile(pipe[1], file, 0, BLOCK_BYTES) !== BLOCK_BYTES) {
      return false;
    }
    unshare(file, 1);
    fs.ftruncateSync(file, 1);
    const received = Buffer.alloc(BLOCK_BYTES);
    fs.readSync(pipe[0], received);
    return received.equals(sent);
  } finally {
    for (const descriptor of [file, ...(pipe ?? [])]) fs.closeSync(descriptor);
  }
}
