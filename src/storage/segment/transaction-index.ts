/**
 * The transaction index (`.txnindex`) of a segment: the aborted transactions whose marker is in the
 * segment, in the order of their markers. The file exists only if there is at least one. Format of
 * an entry: version 0 (int16), then producer id, first offset, last offset and last stable offset
 * (int64 each).
 */
import type { Offset } from '../../base/ids';
import type { Disk } from '../../platform/platform';
import { syncFile, writeFile } from '../files/sync';
import type { AbortedTransaction } from '../producers/ongoing-transactions';
import type { IndexCache } from './index-cache';
import { type IndexEntries, lastIndexWhere, MemoryIndexEntries } from './index-entries';

export const TRANSACTION_ENTRY_BYTES = 34;

/** Positions of the fields in an entry. */
const PRODUCER_ID = 2;
const FIRST_OFFSET = 10;
const LAST_OFFSET = 18;
const LAST_STABLE_OFFSET = 26;

export class TransactionIndex {
  readonly #disk: Disk;
  readonly #cache: IndexCache;
  #path: string;
  /** In memory if there are changes that are not in the file yet. */
  #changed: MemoryIndexEntries | undefined;
  /** Undefined: not checked yet. */
  #hasFile: boolean | undefined;
  #isUnsynced = false;

  constructor(disk: Disk, cache: IndexCache, path: string) {
    this.#disk = disk;
    this.#cache = cache;
    this.#path = path;
  }

  /** Reads the index into memory, so that entries can be added. */
  load(): void {
    this.#change();
  }

  /** Call it in the order of the markers. */
  add(aborted: AbortedTransaction): void {
    const entries = this.#change();
    const at = entries.add();
    entries.setInt16(at, 0);
    entries.setInt64(at + PRODUCER_ID, aborted.producerId);
    entries.setInt64(at + FIRST_OFFSET, aborted.firstOffset);
    entries.setInt64(at + LAST_OFFSET, aborted.lastOffset);
    entries.setInt64(at + LAST_STABLE_OFFSET, aborted.lastStableOffset);
  }

  /**
   * Adds the transactions with records in [from, until) to `found`. Returns true if later segments
   * cannot have more of them, because every transaction below `until` had ended.
   */
  collect(from: Offset, until: Offset, found: AbortedTransaction[]): boolean {
    const entries = this.#entries();
    if (entries === undefined) return false;
    const isBefore = (entry: number): boolean => entries.int64(entry, LAST_OFFSET) < from;
    for (let entry = lastIndexWhere(entries.count, isBefore) + 1; entry < entries.count; entry++) {
      const aborted = abortedAt(entries, entry);
      if (aborted.firstOffset < until) found.push(aborted);
      if (aborted.lastStableOffset >= until) return true;
    }
    return false;
  }

  /** Whether the file is intact and fits a segment with offsets in [baseOffset, endOffset). */
  isValid(baseOffset: Offset, endOffset: Offset): boolean {
    const bytes = this.#disk.readFile(this.#path);
    if (bytes.length % TRANSACTION_ENTRY_BYTES !== 0) return false;
    const entries = new MemoryIndexEntries(TRANSACTION_ENTRY_BYTES, bytes);
    let least = baseOffset;
    for (let entry = 0; entry < entries.count; entry++) {
      const { firstOffset, lastOffset } = abortedAt(entries, entry);
      if (bytes.readInt16BE(entry * TRANSACTION_ENTRY_BYTES) !== 0) return false;
      if (lastOffset < least || lastOffset >= endOffset || firstOffset > lastOffset) return false;
      least = lastOffset + 1;
    }
    return true;
  }

  /** Removes the transactions whose marker is at or above `offset`. */
  truncate(offset: Offset): void {
    const entries = this.#entries();
    if (entries === undefined) return;
    const isKept = (entry: number): boolean => entries.int64(entry, LAST_OFFSET) < offset;
    const kept = lastIndexWhere(entries.count, isKept) + 1;
    if (kept < entries.count) this.#change().truncate(kept);
  }

  /** Removes all entries. The caller then adds every aborted transaction again. */
  clear(): void {
    this.#changed = new MemoryIndexEntries(TRANSACTION_ENTRY_BYTES);
  }

  /** Writes the changes to the file. Returns true if it created the file. */
  write(): boolean {
    const entries = this.#changed;
    if (entries === undefined) return false;
    const isNew = !this.#checkFile();
    if (isNew && entries.count === 0) {
      this.#changed = undefined;
      return false;
    }
    this.#cache.invalidate(this.#path);
    writeFile(this.#disk, this.#path, entries.bytes());
    // Do this last: if the write fails, these entries exist only in memory.
    this.#changed = undefined;
    this.#hasFile = true;
    this.#isUnsynced = true;
    return isNew;
  }

  get hasUnsyncedFile(): boolean {
    return this.#isUnsynced;
  }

  async sync(): Promise<void> {
    if (!this.#isUnsynced) return;
    this.#isUnsynced = false;
    try {
      await syncFile(this.#disk, this.#path);
    } catch (error) {
      this.#isUnsynced = true;
      throw error;
    }
  }

  /** Removes the file from the index cache. */
  invalidate(): void {
    if (this.#hasFile === true) this.#cache.invalidate(this.#path);
  }

  setPath(path: string): void {
    this.invalidate();
    this.#path = path;
  }

  #entries(): IndexEntries | undefined {
    if (this.#changed !== undefined) return this.#changed;
    return this.#checkFile() ? this.#cache.entries(this.#path, TRANSACTION_ENTRY_BYTES) : undefined;
  }

  #change(): MemoryIndexEntries {
    this.#changed ??= new MemoryIndexEntries(
      TRANSACTION_ENTRY_BYTES,
      this.#checkFile() ? this.#disk.readFile(this.#path) : undefined,
    );
    return this.#changed;
  }

  #checkFile(): boolean {
    this.#hasFile ??= this.#disk.exists(this.#path);
    return this.#hasFile;
  }
}

export function abortedAt(entries: IndexEntries, entry: number): AbortedTransaction {
  return {
    producerId: entries.int64(entry, PRODUCER_ID),
    firstOffset: entries.int64(entry, FIRST_OFFSET),
    lastOffset: entries.int64(entry, LAST_OFFSET),
    lastStableOffset: entries.int64(entry, LAST_STABLE_OFFSET),
  };
}
