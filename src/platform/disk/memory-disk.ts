/**
 * A disk in memory, for embedded brokers and tests. It behaves like the real disk, including its
 * errors, but an fsync does nothing. Its paths are POSIX paths on every system.
 */
import { posix } from 'node:path';
import { invariant } from '../../base/invariant';
import type { Disk, DiskEntry, DiskFile, DiskLock, DiskSpace, OpenMode } from '../platform';
import { ChunkedBuffer } from './chunked-buffer';
import { diskError } from './disk-error';
import type { MemoryAccount } from './memory-account';

/** Roughly what the objects of a file take on the heap. It matters if segments are tiny. */
const FILE_OVERHEAD_BYTES = 1024;

export interface MemoryDiskOptions {
  /** Writes fail with ENOSPC if all files together would exceed it. */
  readonly capacityBytes?: number;
  /** Counts the memory that the files take. */
  readonly account?: MemoryAccount;
}

export function memoryDisk(options: MemoryDiskOptions = {}): Disk {
  return new MemoryDisk(options);
}

interface Dir {
  readonly kind: 'directory';
  readonly entries: Map<string, Inode>;
}

interface Contents {
  readonly kind: 'file';
  readonly bytes: ChunkedBuffer;
  /** The number of names and open files that refer to the contents. At 0 the space is free. */
  refCount: number;
}

type Inode = Dir | Contents;

export class MemoryDisk implements Disk {
  readonly memory: MemoryAccount | undefined;
  readonly descriptorLimit = Number.POSITIVE_INFINITY;
  readonly #root: Dir = { kind: 'directory', entries: new Map() };
  readonly #locked = new Set<string>();
  readonly #space: Space;

  constructor({ capacityBytes = Number.POSITIVE_INFINITY, account }: MemoryDiskOptions) {
    this.memory = account;
    this.#space = new Space(capacityBytes, account);
  }

  /** The memory of the files directly in each directory, in bytes, by the directory's base name. */
  dirSizes(): ReadonlyMap<string, number> {
    const sizes = new Map<string, number>();
    const visit = (dirName: string, dir: Dir): void => {
      let bytes = 0;
      for (const [name, inode] of dir.entries) {
        if (inode.kind === 'directory') visit(name, inode);
        else bytes += memoryOf(inode);
      }
      sizes.set(dirName, bytes);
    };
    visit('', this.#root);
    return sizes;
  }

  /** Removes all files and directories. */
  clear(): void {
    this.#space.release(this.#root);
    this.#root.entries.clear();
  }

  resolve(path: string): string {
    return posix.resolve('/', path);
  }

  /** Files in memory need no file descriptors. */
  onShortage(): () => void {
    return () => undefined;
  }

  assertCanOpen(): void {}

  open(path: string, mode: OpenMode): DiskFile {
    const { dir, name } = this.#locate(path, 'open');
    let contents = dir.entries.get(name);
    if (contents === undefined) {
      if (mode !== 'create') throw diskError('ENOENT', 'open', path);
      contents = { kind: 'file', bytes: new ChunkedBuffer(), refCount: 1 };
      dir.entries.set(name, contents);
      this.memory?.add(memoryOf(contents));
    }
    if (contents.kind === 'directory') throw diskError('EISDIR', 'open', path);
    return new MemoryFile(path, mode, contents, this.#space);
  }

  exists(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  readFile(path: string): Buffer {
    const file = this.open(path, 'read');
    const bytes = Buffer.alloc(file.length());
    file.read(bytes, 0, bytes.byteLength, 0);
    file.close();
    return bytes;
  }

  list(path: string): readonly DiskEntry[] {
    const dir = this.#find(path);
    if (dir === undefined) throw diskError('ENOENT', 'scandir', path);
    if (dir.kind === 'file') throw diskError('ENOTDIR', 'scandir', path);
    return [...dir.entries]
      .map(([name, inode]) => ({ name, isDir: inode.kind === 'directory' }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  makeDir(path: string): void {
    let dir = this.#root;
    const names = segments(path);
    for (const [at, name] of names.entries()) {
      let next = dir.entries.get(name);
      if (next?.kind === 'file') {
        throw diskError(at === names.length - 1 ? 'EEXIST' : 'ENOTDIR', 'mkdir', path);
      }
      if (next === undefined) {
        next = { kind: 'directory', entries: new Map() };
        dir.entries.set(name, next);
      }
      dir = next;
    }
  }

  rename(from: string, to: string): void {
    const source = this.#locate(from, 'rename');
    const target = this.#locate(to, 'rename');
    const moved = source.dir.entries.get(source.name);
    if (moved === undefined) throw diskError('ENOENT', 'rename', from);
    const replaced = target.dir.entries.get(target.name);
    if (replaced === moved) return;
    if (replaced !== undefined) assertReplaceable(moved, replaced, to);
    source.dir.entries.delete(source.name);
    target.dir.entries.set(target.name, moved);
    if (replaced !== undefined) this.#space.release(replaced);
  }

  remove(path: string): void {
    const { dir, name } = this.#locate(path, 'unlink');
    const inode = dir.entries.get(name);
    if (inode === undefined) throw diskError('ENOENT', 'unlink', path);
    if (inode.kind === 'directory') throw diskError('EISDIR', 'unlink', path);
    dir.entries.delete(name);
    this.#space.release(inode);
  }

  removeDir(path: string): void {
    const inode = this.#find(path);
    if (inode === undefined) return;
    const { dir, name } = this.#locate(path, 'rm');
    dir.entries.delete(name);
    this.#space.release(inode);
  }

  async syncDir(path: string): Promise<void> {
    if (this.#find(path) === undefined) throw diskError('ENOENT', 'open', path);
  }

  async replace(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${path}.tmp`;
    const file = this.open(temporary, 'create');
    try {
      file.truncate(0);
      file.write([bytes], 0);
    } finally {
      file.close();
    }
    this.rename(temporary, path);
  }

  space(path: string): DiskSpace {
    if (!this.exists(path)) throw diskError('ENOENT', 'statfs', path);
    const { capacityBytes, usedBytes } = this.#space;
    return { totalBytes: capacityBytes, usableBytes: capacityBytes - usedBytes };
  }

  lock(path: string): DiskLock | undefined {
    const key = posix.normalize(path);
    if (this.#locked.has(key)) return undefined;
    this.open(path, 'create').close();
    this.#locked.add(key);
    let isHeld = true;
    return {
      isEnforced: true,
      unlock: () => {
        if (isHeld) this.#locked.delete(key);
        isHeld = false;
      },
    };
  }

  #find(path: string): Inode | undefined {
    let inode: Inode = this.#root;
    for (const name of segments(path)) {
      const next: Inode | undefined =
        inode.kind === 'directory' ? inode.entries.get(name) : undefined;
      if (next === undefined) return undefined;
      inode = next;
    }
    return inode;
  }

  #locate(path: string, syscall: string): { readonly dir: Dir; readonly name: string } {
    const dir = this.#find(posix.dirname(path));
    if (dir === undefined) throw diskError('ENOENT', syscall, path);
    if (dir.kind === 'file') throw diskError('ENOTDIR', syscall, path);
    return { dir, name: posix.basename(path) };
  }
}

class MemoryFile implements DiskFile {
  #isClosed = false;

  constructor(
    readonly path: string,
    readonly mode: OpenMode,
    readonly contents: Contents,
    readonly space: Space,
  ) {
    contents.refCount += 1;
  }

  read(into: Uint8Array, offset: number, length: number, position: number): number {
    this.#assertOpen();
    return this.contents.bytes.read(into, offset, length, position);
  }

  write(parts: readonly Uint8Array[], position: number): void {
    this.#assertWritable('write');
    let at = position;
    for (const part of parts) {
      this.#grow(at + part.byteLength, 'write');
      const bytesBefore = memoryOf(this.contents);
      this.contents.bytes.write(part, at);
      this.space.account?.add(memoryOf(this.contents) - bytesBefore);
      at += part.byteLength;
    }
  }

  truncate(length: number): void {
    this.#assertWritable('ftruncate');
    this.#grow(length, 'ftruncate');
    this.space.usedBytes -= Math.max(this.contents.bytes.length - length, 0);
    const bytesBefore = memoryOf(this.contents);
    this.contents.bytes.truncate(length);
    this.space.account?.add(memoryOf(this.contents) - bytesBefore);
  }

  length(): number {
    this.#assertOpen();
    return this.contents.bytes.length;
  }

  sync(): Promise<void> {
    this.#assertOpen();
    return Promise.resolve();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.space.release(this.contents);
  }

  #grow(end: number, syscall: string): void {
    const moreBytes = Math.max(end - this.contents.bytes.length, 0);
    if (this.space.usedBytes + moreBytes > this.space.capacityBytes) {
      throw diskError('ENOSPC', syscall, this.path);
    }
    this.space.usedBytes += moreBytes;
  }

  #assertOpen(): void {
    invariant(!this.#isClosed, 'a closed file must not be used');
  }

  #assertWritable(syscall: string): void {
    this.#assertOpen();
    if (this.mode === 'read') throw diskError('EBADF', syscall, this.path);
  }
}

class Space {
  usedBytes = 0;

  constructor(
    readonly capacityBytes: number,
    readonly account: MemoryAccount | undefined,
  ) {}

  release(inode: Inode): void {
    if (inode.kind === 'directory') {
      for (const child of inode.entries.values()) this.release(child);
      return;
    }
    inode.refCount -= 1;
    if (inode.refCount > 0) return;
    this.usedBytes -= inode.bytes.length;
    this.account?.add(-memoryOf(inode));
    // A reference to a closed file must not keep its chunks alive.
    inode.bytes.truncate(0);
  }
}

const memoryOf = ({ bytes }: Contents): number => FILE_OVERHEAD_BYTES + bytes.allocatedBytes;

function assertReplaceable(moved: Inode, replaced: Inode, to: string): void {
  if (replaced.kind === 'file') {
    if (moved.kind === 'directory') throw diskError('ENOTDIR', 'rename', to);
    return;
  }
  if (moved.kind === 'file') throw diskError('EISDIR', 'rename', to);
  if (replaced.entries.size > 0) throw diskError('ENOTEMPTY', 'rename', to);
}

const segments = (path: string): readonly string[] => path.split('/').filter((name) => name !== '');
