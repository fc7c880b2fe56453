/**
 * The contents of a simulated disk: for each file and directory, the state in the page cache and
 * the state that would survive a power loss.
 */
import { posix } from 'node:path';
import { ChunkedBuffer } from '../../../src/platform/disk/chunked-buffer';
import { diskError } from '../../../src/platform/disk/disk-error';
import type { RandomStream } from './random-stream';

const PAGE_BYTES = 4096;
/** A disk writes whole sectors. A power loss can leave some sectors of a page unwritten. */
const SECTOR_BYTES = 512;

export type Inode = ImageFile | ImageDir;

export class ImageDir {
  readonly kind = 'directory';
  readonly entries = new Map<string, Inode>();
  /** The entries that survive a power loss. */
  readonly durableEntries = new Map<string, Inode>();
}

/** The bytes of a file: `current` in the page cache, `durable` on the disk. */
export class ImageFile {
  readonly kind = 'file';
  readonly current = new ChunkedBuffer();
  readonly #durable = new ChunkedBuffer();
  /** The pages that are not durable, with the number of their last write. */
  readonly #dirty = new Map<number, number>();
  #writes = 0;
  #syncsBegun = 0;
  #lastSyncEnded = 0;

  write(bytes: Uint8Array, position: number): void {
    const { length } = this.current;
    this.current.write(bytes, position);
    // The zeros that fill a hole are not durable either.
    this.#markDirty(Math.min(length, position), position + bytes.byteLength);
  }

  truncate(length: number): void {
    const shorter = Math.min(length, this.current.length);
    this.#markDirty(shorter, Math.max(length, this.current.length));
    this.current.truncate(length);
  }

  /** Captures the current contents when an fsync begins. Call the result when it ends. */
  beginSync(): () => void {
    const pages = [...this.#dirty].map(
      ([page, write]) => ({ page, write, bytes: pageOf(this.current, page) }) as const,
    );
    const { length } = this.current;
    this.#syncsBegun += 1;
    const number = this.#syncsBegun;
    return () => {
      // A later fsync that has already ended covers this one.
      if (number < this.#lastSyncEnded) return;
      this.#lastSyncEnded = number;
      for (const { page, write, bytes } of pages) {
        this.#durable.write(bytes, page * PAGE_BYTES);
        if (this.#dirty.get(page) === write) this.#dirty.delete(page);
      }
      this.#durable.truncate(length);
    };
  }

  /** Copies the page cache for the next process. An fsync that has not finished has no effect. */
  copy(): ImageFile {
    const copy = new ImageFile();
    copyBytes(this.current, copy.current);
    copyBytes(this.#durable, copy.#durable);
    for (const [page, write] of this.#dirty) copy.#dirty.set(page, write);
    copy.#writes = this.#writes;
    return copy;
  }

  /** Returns the file after a power loss, with a random part of the unsynced pages. */
  afterPowerLoss(rng: RandomStream): ImageFile {
    const survivor = new ImageFile();
    copyBytes(this.#durable, survivor.current);
    const lengths = [this.#durable.length, this.current.length];
    const length = rng.chance(0.2)
      ? rng.between(Math.min(...lengths), Math.max(...lengths))
      : rng.pick(lengths);
    const keptShare = rng.pick([0, 0, 0.5, 0.9, 1]);
    for (const page of [...this.#dirty.keys()].sort((a, b) => a - b)) {
      if (!rng.chance(keptShare)) continue;
      const sectors = PAGE_BYTES / SECTOR_BYTES;
      const keptSectors = rng.chance(0.1) ? rng.below(sectors) : sectors;
      const kept = pageOf(this.current, page).subarray(0, keptSectors * SECTOR_BYTES);
      survivor.current.write(kept, page * PAGE_BYTES);
    }
    survivor.current.truncate(length);
    copyBytes(survivor.current, survivor.#durable);
    return survivor;
  }

  #markDirty(start: number, end: number): void {
    this.#writes += 1;
    for (let page = Math.floor(start / PAGE_BYTES); page * PAGE_BYTES < end; page += 1) {
      this.#dirty.set(page, this.#writes);
    }
  }
}

/** A change of a name. A power loss can undo it until the directory is synced. */
interface NameChange {
  readonly dir: ImageDir;
  readonly name: string;
  readonly inode: Inode | undefined;
}

/** A rename consists of two changes, which survive together or not at all. */
type NameChanges = readonly NameChange[];

export class DiskImage {
  readonly #root: ImageDir;
  #unsynced: NameChanges[] = [];

  constructor(root = new ImageDir()) {
    this.#root = root;
  }

  find(path: string): Inode | undefined {
    let inode: Inode = this.#root;
    for (const name of segments(path)) {
      const next: Inode | undefined =
        inode.kind === 'directory' ? inode.entries.get(name) : undefined;
      if (next === undefined) return undefined;
      inode = next;
    }
    return inode;
  }

  /** Returns the directory and the name of a path. */
  place(path: string, syscall: string): { readonly dir: ImageDir; readonly name: string } {
    const dir = this.find(posix.dirname(path));
    if (dir === undefined) throw diskError('ENOENT', syscall, path);
    if (dir.kind === 'file') throw diskError('ENOTDIR', syscall, path);
    return { dir, name: posix.basename(path) };
  }

  change(changes: NameChanges): void {
    for (const { dir, name, inode } of changes) {
      if (inode === undefined) dir.entries.delete(name);
      else dir.entries.set(name, inode);
    }
    this.#unsynced.push(changes);
  }

  /** Captures the current names when an fsync of the directory begins. */
  beginSync(dir: ImageDir): () => void {
    const synced = this.#unsynced.filter((changes) => changes.some((one) => one.dir === dir));
    return () => {
      // A later fsync of the same directory may have ended first and covered these changes.
      const isUnsynced = new Set(this.#unsynced);
      for (const changes of synced) if (isUnsynced.has(changes)) makeDurable(changes);
      const isSynced = new Set(synced);
      this.#unsynced = this.#unsynced.filter((changes) => !isSynced.has(changes));
    };
  }

  /** Returns the disk after the end of the process. The page cache survives. */
  afterProcessCrash(): DiskImage {
    const copier = new Copier();
    const image = new DiskImage(copier.dir(this.#root));
    image.#unsynced = this.#unsynced.map((changes) =>
      changes.map(({ dir, name, inode }) => ({
        dir: copier.dir(dir),
        name,
        inode: inode === undefined ? undefined : copier.inode(inode),
      })),
    );
    return image;
  }

  /** Returns the disk after a power loss, with a random part of the unsynced names and bytes. */
  afterPowerLoss(rng: RandomStream): DiskImage {
    const isInOrder = rng.chance(0.5);
    const keptInOrder = rng.between(0, this.#unsynced.length);
    this.#unsynced.forEach((changes, index) => {
      if (isInOrder ? index < keptInOrder : rng.chance(0.5)) makeDurable(changes);
    });
    return new DiskImage(survivingDir(this.#root, rng));
  }
}

function makeDurable(changes: NameChanges): void {
  for (const { dir, name, inode } of changes) {
    if (inode === undefined) dir.durableEntries.delete(name);
    else dir.durableEntries.set(name, inode);
  }
}

/** Copies each inode once, even if it has several names. */
class Copier {
  readonly #copies = new Map<Inode, Inode>();

  inode(inode: Inode): Inode {
    if (inode.kind === 'directory') return this.dir(inode);
    const copy = this.#copies.get(inode) ?? inode.copy();
    this.#copies.set(inode, copy);
    return copy;
  }

  dir(dir: ImageDir): ImageDir {
    const known = this.#copies.get(dir);
    if (known?.kind === 'directory') return known;
    const copy = new ImageDir();
    this.#copies.set(dir, copy);
    for (const [name, inode] of dir.entries) copy.entries.set(name, this.inode(inode));
    for (const [name, inode] of dir.durableEntries) {
      copy.durableEntries.set(name, this.inode(inode));
    }
    return copy;
  }
}

function survivingDir(dir: ImageDir, rng: RandomStream): ImageDir {
  const survivor = new ImageDir();
  for (const name of [...dir.durableEntries.keys()].sort()) {
    const inode = dir.durableEntries.get(name) as Inode;
    const surviving =
      inode.kind === 'directory' ? survivingDir(inode, rng) : inode.afterPowerLoss(rng);
    survivor.entries.set(name, surviving);
    survivor.durableEntries.set(name, surviving);
  }
  return survivor;
}

function pageOf(bytes: ChunkedBuffer, page: number): Buffer {
  const into = Buffer.alloc(PAGE_BYTES);
  bytes.read(into, 0, PAGE_BYTES, page * PAGE_BYTES);
  return into;
}

function copyBytes(from: ChunkedBuffer, to: ChunkedBuffer): void {
  const bytes = Buffer.allocUnsafe(from.length);
  from.read(bytes, 0, bytes.byteLength, 0);
  to.write(bytes, 0);
}

const segments = (path: string): readonly string[] => path.split('/').filter((name) => name !== '');
