/**
 * The offset index (`.index`) and the time index (`.timeindex`) of a segment. While the segment is
 * active they are in memory, because Node.js cannot map files into memory. Otherwise they are in
 * their files, and the recently used ones also in the index cache.
 */
import { invariant } from '../../base/invariant';
import type { Disk } from '../../platform/platform';
import type { FileState } from '../files/names';
import { awaitSyncs, syncFile, writeFile } from '../files/sync';
import type { LogSettings } from '../settings';
import type { IndexCache } from './index-cache';
import { type IndexEntries, lastIndexWhere, MemoryIndexEntries } from './index-entries';
import type { LoadableFile, PageCache } from './page-cache';

/** A batch's last offset, relative to the base offset (int32), and the batch's position (int32). */
export const OFFSET_ENTRY_BYTES = 8;
/** Greatest timestamp so far (int64), and its batch's last offset, relative to the base (int32). */
export const TIME_ENTRY_BYTES = 12;

export class SegmentIndexes {
  readonly #disk: Disk;
  readonly #cache: IndexCache;
  readonly #pathWithoutSuffix: string;
  #loaded: { readonly offsets: MemoryIndexEntries; readonly times: MemoryIndexEntries } | undefined;
  readonly #files: { offsets?: LoadableFile; times?: LoadableFile } = {};
  #hasUnsyncedFiles = false;
  #state: FileState = '';

  constructor(disk: Disk, cache: IndexCache, pathWithoutSuffix: string) {
    this.#disk = disk;
    this.#cache = cache;
    this.#pathWithoutSuffix = pathWithoutSuffix;
  }

  get offsets(): IndexEntries {
    return this.#loaded?.offsets ?? this.#cache.entries(this.#offsetPath(), OFFSET_ENTRY_BYTES);
  }

  get times(): IndexEntries {
    return this.#loaded?.times ?? this.#cache.entries(this.#timePath(), TIME_ENTRY_BYTES);
  }

  get areInMemory(): boolean {
    return this.#loaded !== undefined;
  }

  /** Like `PageCache.load`, for what `offsets` or `times` has to read. */
  loadFile(
    index: 'offsets' | 'times',
    pageCache: PageCache,
    isRecent = false,
  ): Promise<unknown> | undefined {
    if (this.#loaded !== undefined) return undefined;
    const path = () => (index === 'offsets' ? this.#offsetPath() : this.#timePath());
    if (this.#cache.has(path())) return undefined;
    // The whole file is read at once, so it counts as one block.
    this.#files[index] ??= { size: 1, load: () => loadFile(this.#disk, path()) };
    return pageCache.load(this.#files[index], 0, 1, isRecent);
  }

  /** Starts with empty indexes in memory. The next `write` replaces the files. */
  clear(): void {
    this.#loaded = {
      offsets: new MemoryIndexEntries(OFFSET_ENTRY_BYTES),
      times: new MemoryIndexEntries(TIME_ENTRY_BYTES),
    };
  }

  /** Reads the indexes into memory, so that entries can be added. */
  load(): void {
    this.#loaded ??= {
      offsets: this.#read(this.#offsetPath(), OFFSET_ENTRY_BYTES),
      times: this.#read(this.#timePath(), TIME_ENTRY_BYTES),
    };
  }

  /** Releases the memory. Call `write` first. */
  unload(): void {
    this.#loaded = undefined;
  }

  /** `segment.index.bytes` is reached. The time index keeps room for the entry `write` adds. */
  areFull({ segmentIndexBytes }: LogSettings): boolean {
    const loaded = this.#loaded;
    if (loaded === undefined) return false;
    return (
      loaded.offsets.count >= Math.floor(segmentIndexBytes / OFFSET_ENTRY_BYTES) ||
      loaded.times.count >= Math.floor(segmentIndexBytes / TIME_ENTRY_BYTES) - 1
    );
  }

  /** Adds an entry to both indexes in memory, unless they are full. Offsets are relative. */
  add(
    relativeOffset: number,
    position: number,
    maxTimestamp: number,
    relativeOffsetOfMaxTimestamp: number,
    settings: LogSettings,
  ): void {
    if (this.#loaded === undefined || this.areFull(settings)) return;
    addOffsetEntry(this.#loaded.offsets, relativeOffset, position);
    addTimeEntry(this.#loaded.times, maxTimestamp, relativeOffsetOfMaxTimestamp);
  }

  /** Removes the entries at or above the offset from the indexes in memory. */
  truncate(relativeOffset: number): void {
    if (this.#loaded === undefined) return;
    truncateOffsetEntries(this.#loaded.offsets, relativeOffset);
    truncateTimeEntries(this.#loaded.times, relativeOffset);
  }

  /** Writes the in-memory indexes to disk. As in Kafka, the last time entry is the maximum. */
  write(maxTimestamp: number, relativeOffsetOfMaxTimestamp: number): void {
    if (this.#loaded === undefined) return;
    addTimeEntry(this.#loaded.times, maxTimestamp, relativeOffsetOfMaxTimestamp);
    this.invalidate();
    writeFile(this.#disk, this.#offsetPath(), this.#loaded.offsets.bytes());
    writeFile(this.#disk, this.#timePath(), this.#loaded.times.bytes());
    this.#hasUnsyncedFiles = true;
  }

  get hasUnsyncedFiles(): boolean {
    return this.#hasUnsyncedFiles;
  }

  async sync(): Promise<void> {
    if (!this.#hasUnsyncedFiles) return;
    this.#hasUnsyncedFiles = false;
    const paths = [this.#offsetPath(), this.#timePath()];
    try {
      await awaitSyncs(paths.map((path) => syncFile(this.#disk, path)));
    } catch (error) {
      this.#hasUnsyncedFiles = true;
      throw error;
    }
  }

  /** Removes the files from the index cache. */
  invalidate(): void {
    this.#cache.invalidate(this.#offsetPath());
    this.#cache.invalidate(this.#timePath());
  }

  setFileState(state: FileState): void {
    this.invalidate();
    this.#state = state;
  }

  #offsetPath(): string {
    return `${this.#pathWithoutSuffix}.index${this.#state}`;
  }

  #timePath(): string {
    return `${this.#pathWithoutSuffix}.timeindex${this.#state}`;
  }

  #read(path: string, entryBytes: number): MemoryIndexEntries {
    this.#cache.invalidate(path);
    return new MemoryIndexEntries(entryBytes, this.#disk.readFile(path));
  }
}

async function loadFile(disk: Disk, path: string): Promise<void> {
  const file = disk.open(path, 'read');
  try {
    await file.load?.(0, file.length());
  } finally {
    file.close();
  }
}

/** The position of the batch with the offset, or of an earlier batch. */
export function positionForOffset(index: IndexEntries, relativeOffset: number): number {
  const entry = lastIndexWhere(index.count, (at) => index.int32(at, 0) <= relativeOffset);
  return entry < 0 ? 0 : index.int32(entry, 4);
}

/** The position of the batch with the offset, or of a later batch. Undefined if none is indexed. */
export function positionAfterOffset(index: IndexEntries, relativeOffset: number) {
  const entry = lastIndexWhere(index.count, (at) => index.int32(at, 0) < relativeOffset) + 1;
  return entry < index.count ? index.int32(entry, 4) : undefined;
}

/** The last indexed position at or below `position` at which a batch starts. */
export function boundaryAtMost(index: IndexEntries, position: number): number {
  const entry = lastIndexWhere(index.count, (at) => index.int32(at, 4) <= position);
  return entry < 0 ? 0 : index.int32(entry, 4);
}

export function addOffsetEntry(
  index: MemoryIndexEntries,
  relativeOffset: number,
  position: number,
): void {
  const last = index.count - 1;
  invariant(
    last < 0 || index.int32(last, 0) < relativeOffset,
    'offsets increase in an offset index',
  );
  const at = index.add();
  index.setInt32(at, relativeOffset);
  index.setInt32(at + 4, position);
}

export function truncateOffsetEntries(index: MemoryIndexEntries, relativeOffset: number): void {
  index.truncate(lastIndexWhere(index.count, (at) => index.int32(at, 0) < relativeOffset) + 1);
}

/** Every record up to the returned relative offset is older than `timestamp`; -1 if unknown. */
export function offsetBefore(index: IndexEntries, timestamp: number): number {
  const entry = lastIndexWhere(index.count, (at) => index.int64(at, 0) < timestamp);
  return entry < 0 ? -1 : index.int32(entry, 8);
}

/** A record up to the returned relative offset has at least `timestamp`; undefined if unknown. */
export function offsetAfter(index: IndexEntries, timestamp: number): number | undefined {
  const entry = lastIndexWhere(index.count, (at) => index.int64(at, 0) < timestamp) + 1;
  return entry < index.count ? index.int32(entry, 8) : undefined;
}

/** The last entry has the greatest timestamp. */
export function lastTimeEntry(
  index: IndexEntries,
): { readonly timestamp: number; readonly relativeOffset: number } | undefined {
  const last = index.count - 1;
  if (last < 0) return undefined;
  return { timestamp: index.int64(last, 0), relativeOffset: index.int32(last, 8) };
}

/**
 * Whether a faulty disk may have put zeros at the end. They can begin within an entry, in the
 * middle of its timestamp or after it. Only the first entry can really have the relative offset 0.
 */
export function mayEndInZeros(index: IndexEntries): boolean {
  const last = lastTimeEntry(index);
  return last?.relativeOffset === 0 && (index.count > 1 || last.timestamp % 2 ** 32 === 0);
}

/** Does nothing unless `timestamp` is greater than that of the last entry. */
export function addTimeEntry(
  index: MemoryIndexEntries,
  timestamp: number,
  relativeOffset: number,
): void {
  const last = index.count - 1;
  if (timestamp <= (last < 0 ? -1 : index.int64(last, 0))) return;
  const at = index.add();
  index.setInt64(at, timestamp);
  index.setInt32(at + 8, relativeOffset);
}

export function truncateTimeEntries(index: MemoryIndexEntries, relativeOffset: number): void {
  // A binary search could stop at the zeros of a damaged index, and keep entries that must go.
  let count = 0;
  while (count < index.count && index.int32(count, 8) < relativeOffset) count++;
  index.truncate(count);
}
