/** The segments of one log, from oldest to newest. The last one is the active segment. */
import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { crashOnBug } from '../../platform/process/crash';
import type { StorageContext } from '../context';
import { SEGMENT_SUFFIXES, segmentPath } from '../files/names';
import { retryWhileTooManyOpenFiles } from '../files/sync';
import type { LogPosition } from '../log/types';
import type { LogDir } from '../log-dir/log-dir';
import type { ProducerSnapshots } from '../producers/snapshots';
import type { ProducerStateManager } from '../producers/state-manager';
import type { LogSettings } from '../settings';
import { LogSegment } from './segment';
import { swapSteps } from './swap';

/**
 * How many files a roll or a truncation has open at once. The log checks that it can open them
 * before it changes anything, so that a lack of file descriptors cannot stop it halfway.
 */
export const FILES_TO_CHANGE_SEGMENTS = 4;

/** Never empty while the log is open. */
export class LogSegments {
  readonly #context: StorageContext;
  readonly #dir: LogDir;
  /** The partition's directory. */
  readonly #path: string;
  readonly #list: LogSegment[];
  /** A snapshot belongs to the segment that starts at its offset, and is deleted with it. */
  readonly snapshots: ProducerSnapshots;
  /** Segments removed from the start of the log whose files still have their names. */
  readonly #toDelete: { readonly baseOffset: Offset; readonly delayMs: number }[] = [];
  #deletion: Promise<void> | undefined;
  #isClosed = false;
  /** `writeFlushedIndexes` has written the index entries below this offset. */
  #indexedOffset: Offset = 0;
  /** The next flush syncs these small files: producer snapshots and partition.metadata. */
  unsyncedFiles: string[] = [];
  /** Files were created, renamed or removed since the last flush. */
  hasUnsyncedNames = false;
  /** The log is compacted up to this offset. Undefined if no compaction has ever begun. */
  firstDirtyOffset: Offset | undefined;
  /** Set while the log is being compacted. */
  cleaning: { beforeTruncation(baseOffset: Offset): void } | undefined;

  constructor(
    context: StorageContext,
    dir: LogDir,
    path: string,
    loaded: Pick<LogSegments, 'snapshots' | 'firstDirtyOffset'> & {
      readonly segments: readonly LogSegment[];
    },
  ) {
    this.#context = context;
    this.#dir = dir;
    this.#path = path;
    this.#list = [...loaded.segments];
    this.snapshots = loaded.snapshots;
    this.firstDirtyOffset = loaded.firstDirtyOffset;
  }

  get list(): readonly LogSegment[] {
    return this.#list;
  }

  get isInMemory(): boolean {
    return this.#context.disk.memory !== undefined;
  }

  get count(): number {
    return this.#list.length;
  }

  get first(): LogSegment {
    return this.at(0);
  }

  get active(): LogSegment {
    return this.at(this.#list.length - 1);
  }

  get sizeInBytes(): number {
    let size = 0;
    for (const segment of this.#list) size += segment.size;
    return size;
  }

  at(index: number): LogSegment {
    const segment = this.#list[index];
    invariant(segment !== undefined, 'a log has at least one segment');
    return segment;
  }

  /** The index of the segment that contains `offset`. Offsets below all segments give 0. */
  indexOf(offset: Offset): number {
    let low = 0;
    let high = this.#list.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.at(middle).baseOffset <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Where the batch with `offset` starts, or where the log ends. */
  positionOf(offset: Offset, endOffset: Offset): LogPosition {
    const isEnd = offset >= endOffset;
    const segment = isEnd ? this.active : this.at(this.indexOf(offset));
    const position = isEnd ? segment.size : segment.positionOf(offset);
    return { segment: segment.baseOffset, position };
  }

  /** Adds an empty active segment. */
  create(baseOffset: Offset, settings: LogSettings): void {
    const last = this.#list[this.#list.length - 1];
    invariant(
      last === undefined || last.baseOffset < baseOffset,
      'a new segment starts after the others',
    );
    this.#list.push(LogSegment.create(this.#context, this.#path, baseOffset, settings));
    this.hasUnsyncedNames = true;
  }

  /** Deletes one segment that is not at the start of the log. */
  delete(segment: LogSegment, { fileDeleteDelayMs }: LogSettings): void {
    this.#remove(this.#list.indexOf(segment), 1);
    this.#deleteFiles(segment.baseOffset, fileDeleteDelayMs);
  }

  /** Deletes all segments from an index on. The next flush makes that durable. */
  deleteFrom(index: number, { fileDeleteDelayMs }: LogSettings): void {
    // The segment before them becomes the active one, which is always dirty.
    const activeOffset = this.#list[index - 1]?.baseOffset ?? 0;
    this.cleaning?.beforeTruncation(activeOffset);
    this.firstDirtyOffset &&= Math.min(this.firstDirtyOffset, activeOffset);
    for (const { baseOffset } of this.#remove(index, this.count)) {
      this.#deleteFiles(baseOffset, fileDeleteDelayMs);
    }
  }

  /**
   * Deletes the oldest segments one after another, and syncs the directory each time. Otherwise a
   * power loss could bring back an older segment but not the one after it, and recovery would treat
   * that gap as a lost tail.
   */
  deleteOldest(count: number, { fileDeleteDelayMs }: LogSettings): void {
    for (const { baseOffset } of this.#remove(0, count)) {
      this.#toDelete.push({ baseOffset, delayMs: fileDeleteDelayMs });
    }
    this.#deletion ??= this.#deleteInOrder();
  }

  /**
   * Readers get `cleaned` instead of the `old` segments from now on. Its files must be durable.
   * Returns the steps that do the same on disk. Sync the directory after each of them.
   */
  replace(
    old: readonly LogSegment[],
    cleaned: LogSegment,
    { fileDeleteDelayMs }: LogSettings,
  ): Generator<void, void> {
    const { baseOffset } = cleaned;
    const endOffset = (cleaned.lastBatch()?.lastOffset ?? baseOffset - 1) + 1;
    const at = this.indexOf(baseOffset);
    invariant(
      old.every((segment, index) => segment === this.#list[at + index] && segment !== this.active),
      'compaction replaces closed segments of the log',
    );
    this.#remove(at, old.length);
    this.#list.splice(at, 0, cleaned);
    return swapSteps(this.#context.disk, {
      ...{ dir: this.#path, baseOffset, endOffset },
      replaced: old.map((segment) => segment.baseOffset),
      deleteSegment: (offset) => this.#deleteFiles(offset, fileDeleteDelayMs),
      renamed: (states) => cleaned.setFileStates(states),
    });
  }

  /** Resolves when `deleteOldest` is done. Never rejects: a failure takes the directory offline. */
  async deletionsDone(): Promise<void> {
    await this.#deletion;
  }

  /** A small file was written that the next flush must sync. */
  fileWritten(path: string): void {
    this.unsyncedFiles.push(path);
    this.hasUnsyncedNames = true;
  }

  /** Writes a producer snapshot unless there is one for the same offset. */
  takeSnapshot(producers: ProducerStateManager): void {
    const { endOffset } = producers;
    if (endOffset <= (this.snapshots.latest ?? -1)) return;
    this.snapshots.write(endOffset, producers.all());
    this.fileWritten(this.snapshots.pathOf(endOffset));
  }

  /** Writes the indexes of the active segment. */
  writeIndexes(): void {
    if (this.active.writeIndexes()) this.hasUnsyncedNames = true;
  }

  /** Like `writeIndexes`, but only if more records were flushed since the last call. */
  writeFlushedIndexes(flushedEndOffset: Offset): void {
    const indexed = Math.max(this.#indexedOffset, this.active.baseOffset);
    if (flushedEndOffset <= indexed) return;
    this.writeIndexes();
    this.#indexedOffset = flushedEndOffset;
  }

  close(): void {
    this.#isClosed = true;
    for (const segment of this.#list) segment.close();
  }

  /** Fetch responses that are being sent can still read the files. */
  #remove(from: number, count: number): readonly LogSegment[] {
    const removed = this.#list.splice(from, count);
    for (const segment of removed) {
      segment.close();
      this.snapshots.remove(segment.baseOffset);
    }
    this.hasUnsyncedNames = true;
    return removed;
  }

  async #deleteInOrder(): Promise<void> {
    try {
      for (let next = this.#toDelete.shift(); next !== undefined; next = this.#toDelete.shift()) {
        // The directory of a closed log may have been renamed.
        if (this.#isClosed || this.#dir.isOffline) return;
        this.#deleteFiles(next.baseOffset, next.delayMs);
        await retryWhileTooManyOpenFiles(
          this.#context,
          this.#path,
          () => this.#context.disk.syncDir(this.#path),
          () => this.#isClosed,
        );
      }
    } catch (error) {
      crashOnBug(this.#context.clock, error);
      if (!this.#isClosed) this.#dir.fail(`deleting segments of ${this.#path}`, error);
    } finally {
      this.#deletion = undefined;
    }
  }

  /** Renames the files to `….deleted`, which the next startup ignores, and deletes them later. */
  #deleteFiles(baseOffset: Offset, delayMs: number): void {
    for (const suffix of SEGMENT_SUFFIXES) {
      const path = segmentPath(this.#path, baseOffset, suffix);
      if (!this.#context.disk.exists(path)) continue;
      const renamed = `${path}.deleted`;
      this.#context.disk.rename(path, renamed);
      this.#context.deleteLater(renamed, 'file', delayMs);
    }
  }
}
