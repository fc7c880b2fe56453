/**
 * The disk of a simulated process. It counts operations, so that a crash or an error can be planned
 * for each of them. When the process dies, the machine keeps the contents of that moment. Later
 * operations of the dying process have no effect.
 */
import { posix } from 'node:path';
import { type DiskErrorCode, diskError } from '../../../src/platform/disk/disk-error';
import type {
  Disk,
  DiskEntry,
  DiskFile,
  DiskLock,
  DiskSpace,
  OpenMode,
} from '../../../src/platform/platform';
import { DiskImage, ImageDir, ImageFile } from './disk-image';
import type { RandomStream } from './random-stream';
import { SimulatedFile } from './simulated-file';
import type { SimulatedProcess } from './simulated-process';
import type { Simulation } from './simulation';

/** The operations that are counted: changes, and syncs. */
export type DiskOperation = 'write' | 'truncate' | 'name' | 'sync';

export type CrashKind = 'process-crash' | 'power-loss';

export interface DiskTraits {
  /** Random numbers for durations, and for how much of an interrupted operation is completed. */
  readonly rng: RandomStream;
  /** The usual maximum duration of an fsync. */
  readonly syncUs: number;
  /** Whether reads of older bytes wait for the disk. */
  readonly hasPageCache?: boolean | undefined;
  /**
   * The usual maximum duration of a write on another thread. If unset, all writes are synchronous.
   */
  readonly writeUs?: number | undefined;
}

/** The disk of a machine, which survives its processes. */
export class MachineDisk {
  image = new DiskImage();
  /** The paths that the current process has locked. */
  readonly locked = new Set<string>();
  /** Whether fsyncs have a limited duration, so that tests can wait for the end of all work. */
  hasLimitedSyncTime = false;
}

/** The maximum duration of an fsync. It is much shorter than the time limits of the simulation. */
const LONGEST_SYNC_US = 20_000_000;

export class SimulatedDisk implements Disk {
  readonly descriptorLimit = Number.POSITIVE_INFINITY;
  readonly #simulation: Simulation;
  readonly #proc: SimulatedProcess;
  readonly #machine: MachineDisk;
  readonly #traits: DiskTraits;
  readonly #image: DiskImage;
  readonly #replacing = new Map<string, Promise<void>>();
  readonly #failures: { after: number; readonly code: DiskErrorCode; operation: DiskOperation }[] =
    [];
  #crash: { after: number; readonly crash: (beforeDying: () => void) => void } | undefined;
  #isFull = false;
  #slowness = 1;
  #operations = 0;

  constructor(
    simulation: Simulation,
    proc: SimulatedProcess,
    machine: MachineDisk,
    traits: DiskTraits,
  ) {
    this.#simulation = simulation;
    this.#proc = proc;
    this.#machine = machine;
    this.#traits = traits;
    this.#image = machine.image;
  }

  get hasPageCache(): boolean {
    return this.#traits.hasPageCache === true;
  }

  /** The number of operations of the current process. */
  get operations(): number {
    return this.#operations;
  }

  /**
   * Plans a crash during a future operation (0 is the next). `crash` gets a function that completes
   * a part of it.
   */
  crashAt(after: number, crash: (doPart: () => void) => void): void {
    this.#crash = { after, crash };
  }

  /** Plans an error for a future operation of this kind (0 is the next). */
  failAt(after: number, operation: DiskOperation, code: DiskErrorCode): void {
    this.#failures.push({ after, operation, code });
  }

  /** The number of planned errors that have not happened yet. */
  get failuresLeft(): number {
    return this.#failures.length;
  }

  /** Cancels all planned faults. */
  clearFaults(): void {
    this.#crash = undefined;
    this.#failures.length = 0;
    this.#isFull = false;
    this.#slowness = 1;
  }

  /** Multiplies the duration of an fsync. */
  slow(factor: number): void {
    this.#slowness = factor;
  }

  /** While the disk is full, operations that need more space fail. */
  setFull(isFull: boolean): void {
    this.#isFull = isFull;
  }

  resolve(path: string): string {
    return posix.resolve('/', path);
  }

  /** File descriptors only run out if `failAt` plans it. */
  onShortage(): () => void {
    return () => undefined;
  }

  assertCanOpen(): void {}

  open(path: string, mode: OpenMode): DiskFile {
    const { dir, name } = this.#image.place(path, 'open');
    let inode = dir.entries.get(name);
    if (inode === undefined) {
      if (mode !== 'create') throw diskError('ENOENT', 'open', path);
      inode = new ImageFile();
      this.#changeNames('open', path, [{ dir, name, inode }]);
    }
    if (inode.kind === 'directory') throw diskError('EISDIR', 'open', path);
    return new SimulatedFile(path, mode, inode, this);
  }

  exists(path: string): boolean {
    return this.#image.find(path) !== undefined;
  }

  readFile(path: string): Buffer {
    const file = this.open(path, 'read');
    const bytes = Buffer.alloc(file.length());
    file.read(bytes, 0, bytes.byteLength, 0);
    file.close();
    return bytes;
  }

  list(path: string): readonly DiskEntry[] {
    return [...this.#dir(path, 'scandir').entries]
      .map(([name, inode]) => ({ name, isDir: inode.kind === 'directory' }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  makeDir(path: string): void {
    const existing = this.#image.find(path);
    if (existing?.kind === 'directory') return;
    if (existing !== undefined) throw diskError('EEXIST', 'mkdir', path);
    if (this.#image.find(posix.dirname(path))?.kind === 'file') {
      throw diskError('ENOTDIR', 'mkdir', path);
    }
    this.makeDir(posix.dirname(path));
    const { dir, name } = this.#image.place(path, 'mkdir');
    this.#changeNames('mkdir', path, [{ dir, name, inode: new ImageDir() }]);
  }

  rename(from: string, to: string): void {
    const source = this.#image.place(from, 'rename');
    const target = this.#image.place(to, 'rename');
    const moved = source.dir.entries.get(source.name);
    if (moved === undefined) throw diskError('ENOENT', 'rename', from);
    const replaced = target.dir.entries.get(target.name);
    if (replaced === moved) return;
    if (replaced?.kind === 'file' && moved.kind === 'directory') {
      throw diskError('ENOTDIR', 'rename', to);
    }
    if (replaced?.kind === 'directory') {
      if (moved.kind === 'file') throw diskError('EISDIR', 'rename', to);
      if (replaced.entries.size > 0) throw diskError('ENOTEMPTY', 'rename', to);
    }
    this.#changeNames('rename', from, [
      { ...source, inode: undefined },
      { ...target, inode: moved },
    ]);
  }

  remove(path: string): void {
    const { dir, name } = this.#image.place(path, 'unlink');
    const inode = dir.entries.get(name);
    if (inode === undefined) throw diskError('ENOENT', 'unlink', path);
    if (inode.kind === 'directory') throw diskError('EISDIR', 'unlink', path);
    this.#changeNames('unlink', path, [{ dir, name, inode: undefined }]);
  }

  removeDir(path: string): void {
    const inode = this.#image.find(path);
    if (inode === undefined) return;
    if (inode.kind === 'directory') {
      // Remove one name at a time, like the system. A crash can leave a part of the directory.
      for (const { name } of this.list(path)) this.removeDir(posix.join(path, name));
    }
    const { dir, name } = this.#image.place(path, 'rm');
    this.#changeNames('rm', path, [{ dir, name, inode: undefined }]);
  }

  async syncDir(path: string): Promise<void> {
    const dir = this.#dir(path, 'open');
    await this.runSync(path, () => this.#image.beginSync(dir));
  }

  replace(path: string, bytes: Uint8Array): Promise<void> {
    const before = this.#replacing.get(path) ?? Promise.resolve();
    const replaced = before.catch(() => undefined).then(() => this.#replace(path, bytes));
    this.#replacing.set(path, replaced);
    return replaced;
  }

  space(path: string): DiskSpace {
    if (!this.exists(path)) throw diskError('ENOENT', 'statfs', path);
    return { totalBytes: Number.POSITIVE_INFINITY, usableBytes: Number.POSITIVE_INFINITY };
  }

  lock(path: string): DiskLock | undefined {
    const { locked } = this.#machine;
    if (locked.has(path)) return undefined;
    this.open(path, 'create').close();
    // The process may have crashed while it created the file.
    if (!this.#proc.isOver) locked.add(path);
    let isHeld = true;
    return {
      isEnforced: true,
      unlock: () => {
        if (isHeld && !this.#proc.isOver) locked.delete(path);
        isHeld = false;
      },
    };
  }

  /** Counts an operation and carries it out. First it applies a planned error or crash. */
  do(operation: DiskOperation, syscall: string, path: string, work: (share: number) => void): void {
    this.#operations += 1;
    this.#simulation.note(this.#operations);
    const code = this.#failureOf(operation);
    if (code !== undefined) {
      // A failed write may have written a part.
      if (operation === 'write') work(this.#traits.rng.next() / 2 ** 32);
      throw diskError(code, syscall, path);
    }
    const crash = this.#crash;
    if (crash !== undefined && !this.#proc.isOver) {
      if (crash.after === 0) {
        const share = this.#traits.rng.pick([0, 1, this.#traits.rng.next() / 2 ** 32]);
        crash.crash(() => work(share));
      }
      crash.after -= 1;
    }
    work(1);
  }

  /** Throws if there is no space for `moreBytes`. */
  reserve(moreBytes: number, syscall: string, path: string): void {
    if (this.#isFull && moreBytes > 0) throw diskError('ENOSPC', syscall, path);
  }

  /** Ignores the size of the write, because the batches of a simulation are small. */
  prefersBackground(): boolean {
    return this.#traits.writeUs !== undefined && this.#traits.rng.chance(0.5);
  }

  /** The bytes reach the file at one moment, and the process is notified at a later one. */
  runInBackground(write: () => void): Promise<void> {
    const { rng, writeUs = 0 } = this.#traits;
    const later = (step: () => void): void => {
      const isLong = rng.chance(0.02) && !this.#machine.hasLimitedSyncTime;
      const delayUs = isLong ? writeUs * 50 : rng.between(1, writeUs);
      this.#simulation.schedule(delayUs, 'disk', this.#proc, step);
    };
    return new Promise((resolve, reject) => {
      later(() => {
        try {
          write();
          later(resolve);
        } catch (error) {
          later(() => reject(error));
        }
      });
    });
  }

  /** An fsync. When it ends, the data that existed when it began is durable. */
  runSync(path: string, begin: () => () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      let end: () => void = () => undefined;
      let failure: unknown;
      try {
        this.do('sync', 'fdatasync', path, () => {
          end = begin();
        });
      } catch (error) {
        failure = error;
      }
      const { rng, syncUs } = this.#traits;
      // Sometimes a disk takes very long.
      const isLong = rng.chance(0.02) && !this.#machine.hasLimitedSyncTime;
      const delayUs = isLong ? syncUs * 50 : rng.between(50, syncUs);
      const slowUs = Math.min(delayUs * this.#slowness, LONGEST_SYNC_US);
      this.#simulation.schedule(slowUs, 'disk', this.#proc, () => {
        if (failure !== undefined) return reject(failure);
        end();
        resolve();
      });
    });
  }

  /** Waits like a read that misses the page cache. */
  runLoad(): Promise<void> {
    const delayUs = this.#traits.rng.between(20, this.#traits.syncUs);
    return new Promise((resolve) =>
      this.#simulation.schedule(delayUs, 'disk', this.#proc, resolve),
    );
  }

  async #replace(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${path}.tmp`;
    const file = this.open(temporary, 'create');
    try {
      file.truncate(0);
      file.write([bytes], 0);
      await file.sync();
    } finally {
      file.close();
    }
    this.rename(temporary, path);
    await this.syncDir(posix.dirname(path));
  }

  #changeNames(syscall: string, path: string, changes: Parameters<DiskImage['change']>[0]): void {
    if (syscall === 'open' || syscall === 'mkdir') this.reserve(1, syscall, path);
    this.do('name', syscall, path, (share) => {
      // A change of a name happens completely or not at all.
      if (share >= 0.5) this.#image.change(changes);
    });
  }

  #dir(path: string, syscall: string): ImageDir {
    const inode = this.#image.find(path);
    if (inode === undefined) throw diskError('ENOENT', syscall, path);
    if (inode.kind === 'file') throw diskError('ENOTDIR', syscall, path);
    return inode;
  }

  #failureOf(operation: DiskOperation): DiskErrorCode | undefined {
    let code: DiskErrorCode | undefined;
    for (const failure of [...this.#failures]) {
      if (failure.operation !== operation) continue;
      if (failure.after === 0) {
        code = failure.code;
        this.#failures.splice(this.#failures.indexOf(failure), 1);
      }
      failure.after -= 1;
    }
    return code;
  }
}
