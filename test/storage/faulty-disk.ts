/** A disk in memory that records its operations and fails on request. */
import { diskError } from '../../src/platform/disk/disk-error';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type {
  Disk,
  DiskEntry,
  DiskFile,
  DiskLock,
  DiskSpace,
  OpenMode,
} from '../../src/platform/platform';

export class FaultyDisk implements Disk {
  readonly #disk = memoryDisk();
  /** How many files are open. */
  openHandles = 0;
  openLimit = Number.POSITIVE_INFINITY;
  descriptorLimit = Number.POSITIVE_INFINITY;
  readonly #relievers = new Set<() => void>();
  /** Synced paths, in order. Directories end with a slash. */
  readonly synced: string[] = [];
  /** The path and the new length for every truncation. */
  readonly truncated: (readonly [string, number])[] = [];
  /** Longer writes fail after this many bytes. */
  writableBytes = Number.POSITIVE_INFINITY;
  /** All syncs fail. */
  isSyncFailing = false;
  /** Syncs in this directory fail. */
  failingDir: string | undefined;
  /** Syncs do not end before `releaseSyncs`. */
  isSyncHeld = false;
  #held: (() => void)[] = [];
  /** Files ask for writes on another thread. These wait in `backgroundWrites`. */
  prefersBackground = false;
  /** Call one to let it write and end. */
  readonly backgroundWrites: (() => void)[] = [];

  resolve(path: string): string {
    return this.#disk.resolve(path);
  }

  onShortage(relieve: () => void): () => void {
    this.#relievers.add(relieve);
    return () => this.#relievers.delete(relieve);
  }

  assertCanOpen(count: number): void {
    this.#needHandle('/dev/null', count);
  }

  open(path: string, mode: OpenMode): DiskFile {
    this.#needHandle(path);
    this.openHandles++;
    return new WatchedFile(this, this.#disk.open(path, mode));
  }

  exists(path: string): boolean {
    return this.#disk.exists(path);
  }

  readFile(path: string): Buffer {
    this.#needHandle(path);
    return this.#disk.readFile(path);
  }

  list(path: string): readonly DiskEntry[] {
    this.#needHandle(path);
    return this.#disk.list(path);
  }

  makeDir(path: string): void {
    this.#disk.makeDir(path);
  }

  rename(from: string, to: string): void {
    this.#disk.rename(from, to);
  }

  remove(path: string): void {
    this.#disk.remove(path);
  }

  removeDir(path: string): void {
    this.#disk.removeDir(path);
  }

  async syncDir(path: string): Promise<void> {
    this.#needHandle(path);
    await this.sync(`${path}/`);
  }

  async replace(path: string, bytes: Uint8Array): Promise<void> {
    this.#needHandle(path);
    await this.sync(path);
    await this.#disk.replace(path, bytes);
  }

  space(path: string): DiskSpace {
    return this.#disk.space(path);
  }

  lock(path: string): DiskLock | undefined {
    return this.#disk.lock(path);
  }

  async sync(path: string): Promise<void> {
    this.synced.push(path);
    const isBelow = this.failingDir !== undefined && path.startsWith(`${this.failingDir}/`);
    if (this.isSyncFailing || isBelow) throw diskError('EIO', 'fdatasync', path);
    if (this.isSyncHeld) await new Promise<void>((resolve) => this.#held.push(resolve));
  }

  #needHandle(path: string, count = 1): void {
    if (this.openHandles + count <= this.openLimit) return;
    for (const relieve of this.#relievers) relieve();
    if (this.openHandles + count > this.openLimit) throw diskError('EMFILE', 'open', path);
  }

  releaseSyncs(): void {
    for (const release of this.#held.splice(0)) release();
  }
}

class WatchedFile implements DiskFile {
  readonly #disk: FaultyDisk;
  readonly #file: DiskFile;
  #isOpen = true;

  constructor(disk: FaultyDisk, file: DiskFile) {
    this.#disk = disk;
    this.#file = file;
  }

  get path(): string {
    return this.#file.path;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    return this.#file.read(into, offset, length, position);
  }

  write(parts: readonly Uint8Array[], position: number): void {
    const all = Buffer.concat(parts);
    const { writableBytes } = this.#disk;
    this.#file.write([all.subarray(0, writableBytes)], position);
    if (all.length > writableBytes) throw diskError('ENOSPC', 'write', this.path);
  }

  prefersBackground(): boolean {
    return this.#disk.prefersBackground;
  }

  async writeInBackground(parts: readonly Uint8Array[], position: number): Promise<void> {
    await new Promise<void>((resolve) => this.#disk.backgroundWrites.push(resolve));
    this.write(parts, position);
  }

  truncate(length: number): void {
    this.#disk.truncated.push([this.path, length]);
    this.#file.truncate(length);
  }

  length(): number {
    return this.#file.length();
  }

  sync(): Promise<void> {
    return this.#disk.sync(this.path);
  }

  close(): void {
    if (this.#isOpen) this.#disk.openHandles--;
    this.#isOpen = false;
    this.#file.close();
  }
}
