/**
 * Files on the real disk. Reads and writes are synchronous, because the page cache is faster
 * than Node's thread pool (2.5 µs instead of 7 to 8 µs for 1 KiB). What has to wait for the disk
 * is asynchronous: an fsync, and loading bytes into the page cache.
 */
import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { invariant } from '../../base/invariant';
import { isSafeToSend, systemLibc } from '../network/sendfile';
import type { Disk, DiskEntry, OpenMode } from '../platform';
import { FileDescriptors } from '../process/file-descriptors';
import { coalesceCalls } from './coalesce-calls';
import { lockFile } from './dir-lock';
import { SyncDurations } from './sync-durations';
import { syncFileSystem } from './sync-file-system';
import { ThreadPool } from './thread-pool';
import { unshare } from './unshare';
import { type ClosableFile, type SystemDisk, windowsDisk } from './windows-disk';

/** All disks of a process share this, because they share libuv's threads. */
const threads = new ThreadPool();

export function nodeDisk(
  descriptors = new FileDescriptors(),
  isWindows = process.platform === 'win32',
): Disk {
  const replacing = new Map<string, Promise<void>>();
  const syncing = new Map<string, () => Promise<void>>();
  const privatePaths = new Set<string>();
  const syncDurations = new SyncDurations();

  const syncDir = (path: string): Promise<void> => {
    let sync = syncing.get(path);
    if (sync === undefined) {
      sync = coalesceCalls(
        () => threads.count(fsyncDir(path, descriptors)).finally(() => syncing.delete(path)),
        false,
      );
      syncing.set(path, sync);
    }
    return sync();
  };
  const system: SystemDisk = {
    descriptorLimit: descriptors.limit,
    hasPageCache: true,
    syncDurations,
    resolve: (path) => resolve(path),
    onShortage: (closeUnused) => descriptors.onShortage(closeUnused),
    assertCanOpen: (count) => descriptors.assertFree(count),
    open: (path, mode) => {
      const isPrivate = mode === 'create' && privatePaths.has(dirname(path));
      const permissions = isPrivate ? PRIVATE_FILE : undefined;
      return new NodeFile(path, mode, descriptors, permissions, syncDurations);
    },
    exists: (path) => fs.existsSync(path),
    readFile: (path) => descriptors.retryOnShortage(() => readFile(path)),
    list: (path) => descriptors.retryOnShortage(() => listDir(path)),
    makeDir,
    makePrivate: (path) => {
      privatePaths.add(path);
      // On Windows, a file has the permissions of its directory, which the operator chooses.
      return isWindows || makePrivate(path);
    },
    rename: (from, to) => fs.renameSync(from, to),
    remove: (path) => fs.unlinkSync(path),
    removeDir: (path) =>
      descriptors.retryOnShortage(() => fs.rmSync(path, { recursive: true, force: true })),
    syncDir,
    syncFileSystem,
    replace: (path, bytes) => {
      const before = replacing.get(path) ?? Promise.resolve();
      const replaced = before
        .catch(() => undefined)
        .then(() => replaceFile(disk, path, bytes))
        .then(() => syncDir(dirname(path)));
      replacing.set(path, replaced);
      return replaced.finally(() => {
        if (replacing.get(path) === replaced) replacing.delete(path);
      });
    },
    space: (path) => {
      const { bsize, blocks, bavail } = fs.statfsSync(path);
      return { totalBytes: bsize * blocks, usableBytes: bsize * bavail };
    },
    lock: lockFile,
  };
  const disk = isWindows ? windowsDisk(system) : system;
  return disk;
}

/**
 * Replaces Node's recursive mkdir, which hangs if the system returns ENOENT although the parent
 * exists (as in /proc), and reports a read-only file system as ENOENT.
 */
function makeDir(path: string): void {
  try {
    fs.mkdirSync(path);
  } catch (error) {
    if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory()) return;
    const parent = dirname(path);
    const lacksParent =
      (error as NodeJS.ErrnoException).code === 'ENOENT' && !fs.existsSync(parent);
    if (!lacksParent || parent === path) throw error;
    makeDir(parent);
    makeDir(path);
  }
}

const PRIVATE_FILE = 0o600;
const PRIVATE_DIR = 0o700;

/**
 * Also restricts the files, because a copy or backup keeps their permissions, but not always those
 * of the directory.
 */
function makePrivate(path: string): boolean {
  try {
    const isDir = fs.statSync(path).isDirectory();
    fs.chmodSync(path, isDir ? PRIVATE_DIR : PRIVATE_FILE);
    for (const entry of isDir ? fs.readdirSync(path, { withFileTypes: true }) : []) {
      if (entry.isFile()) fs.chmodSync(`${path}/${entry.name}`, PRIVATE_FILE);
    }
    return true;
  } catch {
    return false;
  }
}

const FLAGS = {
  read: fs.constants.O_RDONLY,
  write: fs.constants.O_RDWR,
  create: fs.constants.O_RDWR | fs.constants.O_CREAT,
} as const;

class NodeFile implements ClosableFile {
  readonly #descriptor: number;
  /** Fails forever after one failure, because the kernel may have dropped the unwritten data. */
  readonly #sync: () => Promise<void>;
  #waitingSyncs = 0;
  #runningLoads = 0;
  #hasLoadedMuch = false;
  /** Undefined until the first `sendTo`. */
  #isSafeToSend: boolean | undefined;
  #isClosed = false;
  /** Set if `closeNow` did the work of the waiting fsyncs. */
  #lastSync: { readonly error: unknown } | undefined;

  constructor(
    readonly path: string,
    mode: OpenMode,
    descriptors: FileDescriptors,
    permissions: number | undefined,
    private readonly syncDurations: SyncDurations,
  ) {
    this.#descriptor = descriptors.open(path, FLAGS[mode], permissions);
    this.#sync = coalesceCalls(() => threads.count(this.#fdatasync()), true);
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    this.#assertOpen();
    return fs.readSync(this.#descriptor, into, offset, length, position);
  }

  async load(position: number, length: number): Promise<void> {
    this.#assertOpen();
    this.#runningLoads += 1;
    try {
      const libc = length >= MIN_LOAD_WITHOUT_COPY_BYTES ? systemLibc() : undefined;
      if (libc && !this.#hasLoadedMuch) {
        this.#hasLoadedMuch = true;
        libc.expectSequentialReads(this.#descriptor);
      }
      if (libc && (await threads.count(libc.load(this.#descriptor, position, length)))) return;
      for (let at = 0; at < length && !this.#isClosed; at += DISCARDED_BYTES) {
        const count = Math.min(DISCARDED_BYTES, length - at);
        await threads.count(readAndDiscard(this.#descriptor, position + at, count));
      }
    } finally {
      this.#runningLoads -= 1;
      this.#closeIfUnused();
    }
  }

  sendTo(socket: number, position: number, length: number): number | undefined {
    this.#assertOpen();
    const libc = systemLibc();
    this.#isSafeToSend ??= isSafeToSend(this.#descriptor);
    if (libc === undefined || !this.#isSafeToSend) return undefined;
    return Math.max(0, libc.sendfile(socket, this.#descriptor, position, length));
  }

  unshare(position: number): void {
    this.#assertOpen();
    if (process.platform !== 'linux' || position === 0) return;
    unshare(this.#descriptor, position);
  }

  write(parts: readonly Uint8Array[], position: number): void {
    this.#assertOpen();
    const only = parts[0];
    if (parts.length === 1 && only !== undefined) this.#writeOne(only, 0, position);
    else this.#writeMany(parts, position);
  }

  prefersBackground(bytes: number): boolean {
    return threads.shouldTakeWrite(bytes);
  }

  async writeInBackground(parts: readonly Uint8Array[], position: number): Promise<void> {
    this.#assertOpen();
    if (!threads.hasFreeThread) return this.write(parts, position);
    const write = writeOnThread(this.#descriptor, parts, position);
    this.#writeRest(parts, position, await threads.watch(write, parts.length));
  }

  truncate(length: number): void {
    this.#assertOpen();
    fs.ftruncateSync(this.#descriptor, length);
  }

  length(): number {
    this.#assertOpen();
    return fs.fstatSync(this.#descriptor).size;
  }

  sync(): Promise<void> {
    this.#assertOpen();
    this.#waitingSyncs += 1;
    return this.#sync().finally(() => {
      this.#waitingSyncs -= 1;
      this.#closeIfUnused();
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#closeIfUnused();
  }

  closeNow(): void {
    this.close();
    if (!this.#isBusy() || this.#lastSync !== undefined) return;
    try {
      if (this.#waitingSyncs > 0) fs.fdatasyncSync(this.#descriptor);
      this.#lastSync = { error: null };
    } catch (error) {
      this.#lastSync = { error };
    }
    fs.closeSync(this.#descriptor);
  }

  /** The system may already have given the number of a closed descriptor to another file. */
  #assertOpen(): void {
    invariant(!this.#isClosed, 'a closed file must not be used');
  }

  #writeOne(bytes: Uint8Array, from: number, position: number): void {
    let written = from;
    while (written < bytes.byteLength) {
      const left = bytes.byteLength - written;
      written += fs.writeSync(this.#descriptor, bytes, written, left, position + written - from);
    }
  }

  #writeMany(parts: readonly Uint8Array[], position: number): void {
    const length = parts.reduce((sum, part) => sum + part.byteLength, 0);
    if (length === 0) return;
    const written = fs.writevSync(this.#descriptor, parts as Uint8Array[], position);
    this.#writeRest(parts, position, written);
  }

  /** After a short write, the disk is probably full. Writing the rest throws the reason. */
  #writeRest(parts: readonly Uint8Array[], position: number, written: number): void {
    let start = 0;
    for (const part of parts) {
      const done = Math.min(Math.max(written - start, 0), part.byteLength);
      this.#writeOne(part, done, position + start + done);
      start += part.byteLength;
    }
  }

  /** Waits for fsyncs and loads, which would otherwise run on a closed descriptor. */
  #closeIfUnused(): void {
    if (!this.#isClosed || this.#isBusy() || this.#lastSync !== undefined) return;
    fs.closeSync(this.#descriptor);
  }

  #isBusy(): boolean {
    return this.#waitingSyncs > 0 || this.#runningLoads > 0;
  }

  #fdatasync(): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      const startMs = performance.now();
      const end = (own: unknown): void => {
        if (this.#lastSync === undefined) this.syncDurations.add(performance.now() - startMs);
        const error = this.#lastSync === undefined ? own : this.#lastSync.error;
        if (error) reject(error);
        else resolve();
      };
      if (this.#lastSync === undefined) fs.fdatasync(this.#descriptor, end);
      else end(null);
    });
  }
}

/** Below this size, a copy costs less than a call of the C library. */
const MIN_LOAD_WITHOUT_COPY_BYTES = 256 * 1024;
const DISCARDED_BYTES = 512 * 1024;
/** These bytes are never read, so all threads can write to them at once. */
let discarded: Buffer | undefined;

function readAndDiscard(descriptor: number, position: number, length: number): Promise<void> {
  discarded ??= Buffer.allocUnsafeSlow(DISCARDED_BYTES);
  const into = discarded;
  return new Promise((resolve, reject) => {
    fs.read(descriptor, into, 0, length, position, (error) => (error ? reject(error) : resolve()));
  });
}

function writeOnThread(descriptor: number, parts: readonly Uint8Array[], position: number) {
  return new Promise<number>((resolve, reject) => {
    fs.writev(descriptor, parts as Uint8Array[], position, (error, written) =>
      error ? reject(error) : resolve(written),
    );
  });
}

const smallFile = Buffer.allocUnsafeSlow(4096);

/** For small files, twice as fast as Node's function. Startup reads three for each partition. */
function readFile(path: string): Buffer {
  const descriptor = fs.openSync(path, fs.constants.O_RDONLY);
  try {
    for (let length = 0; length < smallFile.length; ) {
      const count = fs.readSync(descriptor, smallFile, length, smallFile.length - length, null);
      if (count === 0) return Buffer.from(smallFile.subarray(0, length));
      length += count;
    }
    return Buffer.concat([smallFile, fs.readFileSync(descriptor)]);
  } finally {
    fs.closeSync(descriptor);
  }
}

function listDir(path: string): readonly DiskEntry[] {
  return fs
    .readdirSync(path, { withFileTypes: true })
    .map((entry) => ({ name: entry.name, isDir: entry.isDirectory() }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function replaceFile(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  const file = disk.open(temporary, 'create');
  try {
    file.truncate(0);
    file.write([bytes], 0);
    await file.sync();
  } finally {
    file.close();
  }
  disk.rename(temporary, path);
}

function fsyncDir(path: string, descriptors: FileDescriptors): Promise<void> {
  // Windows cannot fsync a directory; its file system journals names anyway.
  if (process.platform === 'win32') return Promise.resolve();
  return new Promise((resolve, reject) => {
    const descriptor = descriptors.open(path, fs.constants.O_RDONLY);
    fs.fsync(descriptor, (error) => {
      fs.closeSync(descriptor);
      if (error) reject(error);
      else resolve();
    });
  });
}
