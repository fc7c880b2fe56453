/** Keeps recently used indexes of closed segments in memory, up to a limit. */
import type { Disk } from '../../platform/platform';
import { FileIndexEntries, type IndexEntries, MemoryIndexEntries } from './index-entries';

interface Cached {
  readonly entries: IndexEntries;
  readonly bytes: number;
  readonly close: () => void;
}

/** The memory overhead of a cached index. */
const OVERHEAD_BYTES = 1024;
/** How many large indexes may keep their files open. */
const MAX_OPEN_FILES = 16;

/**
 * Removes the least recently used indexes first. An index larger than an eighth of the cache would
 * push out too many others, so it is searched in its file. That takes about 18 reads of 1 µs.
 */
export class IndexCache {
  readonly #disk: Disk;
  readonly #limitBytes: number;
  readonly #cached = new Map<string, Cached>();
  #bytes = 0;

  constructor(disk: Disk, limitBytes: number) {
    this.#disk = disk;
    this.#limitBytes = limitBytes;
  }

  /** The entries of an index file. Valid until the next call. */
  entries(path: string, entryBytes: number): IndexEntries {
    const cached = this.#cached.get(path) ?? this.#load(path, entryBytes);
    this.#cached.delete(path);
    this.#cached.set(path, cached);
    this.#evict(path);
    return cached.entries;
  }

  has(path: string): boolean {
    return this.#cached.has(path);
  }

  /** Call this when the file is changed or removed. */
  invalidate(path: string): void {
    const cached = this.#cached.get(path);
    if (cached === undefined) return;
    this.#cached.delete(path);
    this.#bytes -= cached.bytes;
    cached.close();
  }

  clear(): void {
    for (const path of [...this.#cached.keys()]) this.invalidate(path);
  }

  #load(path: string, entryBytes: number): Cached {
    const file = this.#disk.open(path, 'read');
    const length = file.length();
    let cached: Cached;
    if (length > this.#limitBytes / 8) {
      const entries = new FileIndexEntries(file, entryBytes);
      cached = { entries, bytes: this.#limitBytes / MAX_OPEN_FILES, close: () => file.close() };
    } else {
      const bytes = Buffer.allocUnsafeSlow(length);
      const read = file.read(bytes, 0, length, 0);
      file.close();
      const entries = new MemoryIndexEntries(entryBytes, bytes.subarray(0, read));
      cached = { entries, bytes: length + OVERHEAD_BYTES, close: () => undefined };
    }
    this.#bytes += cached.bytes;
    return cached;
  }

  #evict(keep: string): void {
    if (this.#bytes <= this.#limitBytes) return;
    for (const path of this.#cached.keys()) {
      if (this.#bytes <= this.#limitBytes) return;
      if (path !== keep) this.invalidate(path);
    }
  }
}
