/**
 * Makes a log durable with fsync: data, indexes, producer snapshots, leader epochs and file names.
 * One flush serves every caller that requested it before it started; later callers share the next.
 * It also knows which records another thread is still writing.
 */
import type { Offset } from '../../base/ids';
import type { Timer } from '../../platform/platform';
import { crash, crashOnBug } from '../../platform/process/crash';
import type { StorageContext } from '../context';
import { StorageError } from '../errors';
import { awaitSyncs, retryWhileTooManyOpenFiles, syncFile, writeFile } from '../files/sync';
import type { LogDir } from '../log-dir/log-dir';
import type { LogSegments } from '../segment/segments';
import type { LogSettings } from '../settings';
import { EPOCH_FILE, encodeEpochs, type LeaderEpochCache } from './leader-epochs';

export interface LogFlusherOptions {
  readonly context: StorageContext;
  readonly dir: LogDir;
  /** The partition's directory. */
  readonly path: string;
  readonly segments: LogSegments;
  readonly epochs: LeaderEpochCache;
  readonly flushedEndOffset: Offset;
  /** Where the log ends now. */
  readonly endOffset: () => Offset;
  /** Called when `flushedEndOffset` or `reportedEndOffset` has increased. */
  readonly onFlushed: () => void;
}

/** Syncs the files of many logs at once. Resolves with false if each log must sync its own. */
export type SyncAll = () => Promise<boolean>;

/** A disk writes this many bytes completely or not at all. */
const SECTOR_BYTES = 512;

interface Flush {
  /** The flush covers the records below this offset. A truncation of the log lowers the offset. */
  upTo: Offset;
  readonly done: Promise<void>;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class LogFlusher {
  readonly #options: LogFlusherOptions;
  #flushedEndOffset: Offset;
  #running: Flush | undefined;
  #next: Flush | undefined;
  #isDirNew = false;
  #isClosing = false;
  #isStopped = false;
  #timer: Timer | undefined;
  /** The first offset of each write on another thread, oldest first. One that fails stays. */
  #writes: Map<Promise<void>, Offset> | undefined;

  constructor(options: LogFlusherOptions) {
    this.#options = options;
    this.#flushedEndOffset = options.flushedEndOffset;
  }

  /** Everything below this offset survives a power loss. */
  get flushedEndOffset(): Offset {
    return this.#flushedEndOffset;
  }

  /** See `Log.reportedEndOffset`. */
  reportedEndOffset({ flushMessages }: LogSettings): Offset {
    const end = flushMessages <= 1 ? this.#flushedEndOffset : this.#options.endOffset();
    if (this.#writes === undefined) return end;
    return Math.min(end, this.#writes.values().next().value ?? end);
  }

  /** The records from `baseOffset` on do not count until `write` has resolved. */
  waitForWrite(write: Promise<void>, baseOffset: Offset): void {
    const { context, dir, path } = this.#options;
    this.#writes ??= new Map();
    if (this.#writes.has(write)) return;
    this.#writes.set(write, baseOffset);
    const onWritten = (): void => {
      if (this.#isStopped || dir.failure !== undefined) return;
      this.#writes?.delete(write);
      if (this.#writes?.size === 0) this.#writes = undefined;
      this.#notify();
    };
    write.then(onWritten, (cause: unknown) => {
      crashOnBug(context.clock, cause);
      if (!this.#isStopped) dir.fail(`appending to ${path}`, cause);
    });
  }

  /** The partition's directory itself was created. */
  dirCreated(): void {
    this.#isDirNew = true;
    this.#options.segments.hasUnsyncedNames = true;
  }

  /**
   * Recovery lowers the recovery point. Without a flush of the recovered segments, each further
   * crash would add one more segment to recover.
   */
  logLoaded(settings: LogSettings): void {
    this.flushIfDue(settings);
    this.flushInBackground(this.#options.segments.active.baseOffset);
  }

  /** Resolves when everything below `upTo` survives a power loss. */
  flush(upTo: Offset): Promise<void> {
    if (upTo <= this.#flushedEndOffset) return Promise.resolve();
    if (this.#running !== undefined && this.#running.upTo >= upTo) return this.#running.done;
    return this.#flushNext(upTo);
  }

  /** For callers that don't wait. The log directory goes offline if it fails. */
  flushInBackground(upTo: Offset): void {
    this.flush(upTo).catch(() => undefined);
  }

  /** Starts the flush that `flush.messages` requires now, or schedules the one for `flush.ms`. */
  flushIfDue({ flushMessages, flushMs }: LogSettings): void {
    const { context, endOffset } = this.#options;
    const unflushed = endOffset() - this.#flushedEndOffset;
    if (unflushed <= 0) return;
    if (unflushed >= flushMessages) {
      this.flushInBackground(endOffset());
    } else if (flushMs < Number.POSITIVE_INFINITY) {
      this.#timer ??= context.clock.setTimer(flushMs, () => {
        this.#timer = undefined;
        this.flushInBackground(endOffset());
      });
    }
  }

  /**
   * Before the log is closed: flushes even if all records are durable, because index files and
   * producer snapshots were written. Rejects if too many files are open, instead of waiting.
   */
  async flushToClose(upTo: Offset, syncAll?: SyncAll): Promise<void> {
    this.#isClosing = true;
    if (this.#writes !== undefined) {
      // The next process may truncate the files, so no write may outlive this one's log.
      await Promise.allSettled(this.#writes.keys());
      const { dir, path } = this.#options;
      if (this.#writes !== undefined) throw dir.failure ?? new StorageError(`${path} is closed`);
    }
    if (this.#running === undefined && this.#next === undefined) {
      // Each startup begins a new epoch in every log. Without records, loading drops it anyway.
      const { epochs } = this.#options;
      if (!epochs.hasUnsavedChangesBelow(upTo)) epochs.markSaved();
      if (
        !this.#hasUnsyncedChanges() ||
        (syncAll !== undefined && (await this.#syncWith(syncAll)))
      ) {
        this.#increaseFlushedEndOffset(upTo);
        return;
      }
    }
    await this.#flushNext(upTo);
  }

  /** The log was truncated. A running flush does not cover what is appended after `endOffset`. */
  truncated(endOffset: Offset): void {
    this.#flushedEndOffset = Math.min(this.#flushedEndOffset, endOffset);
    if (this.#running !== undefined) this.#running.upTo = Math.min(this.#running.upTo, endOffset);
    if (this.#next !== undefined) this.#next.upTo = Math.min(this.#next.upTo, endOffset);
  }

  /** The log has no records below `offset`, so none of them can be lost. */
  startsAt(offset: Offset): void {
    this.#flushedEndOffset = Math.max(this.#flushedEndOffset, offset);
  }

  /** The log was closed or deleted. A later failure does not take the log directory offline. */
  stop(): void {
    this.#timer?.cancel();
    this.#isStopped = true;
  }

  #hasUnsyncedChanges(): boolean {
    const { segments, epochs } = this.#options;
    if (segments.hasUnsyncedNames || epochs.hasUnsavedChanges) return true;
    return segments.list.some((segment) => segment.hasUnsyncedChanges);
  }

  /** Resolves with false if the log still needs a flush of its own. */
  async #syncWith(syncAll: SyncAll): Promise<boolean> {
    try {
      this.#writeEpochsInPlace();
      return !this.#options.epochs.hasUnsavedChanges && (await syncAll());
    } catch (cause) {
      throw this.#failureOf(cause);
    }
  }

  /** Replacing the file needs two fsyncs in a row. If a crash corrupts it, recovery rebuilds it. */
  #writeEpochsInPlace(): void {
    const { context, path, segments, epochs } = this.#options;
    if (!epochs.hasUnsavedChanges) return;
    const bytes = encodeEpochs(epochs.entries);
    if (bytes.length > SECTOR_BYTES) return;
    writeFile(context.disk, `${path}/${EPOCH_FILE}`, bytes);
    segments.fileWritten(`${path}/${EPOCH_FILE}`);
    epochs.markSaved();
  }

  #flushNext(upTo: Offset): Promise<void> {
    this.#next ??= newFlush(upTo);
    this.#next.upTo = Math.max(this.#next.upTo, upTo);
    const { done } = this.#next;
    if (this.#running === undefined) this.#startNext();
    return done;
  }

  #startNext(): void {
    if (this.#next !== undefined) this.#options.dir.flushes.add(this.#runNext);
  }

  readonly #runNext = async (): Promise<void> => {
    const flush = this.#next;
    if (flush === undefined || this.#running !== undefined) return;
    this.#next = undefined;
    this.#running = flush;
    await this.#sync(flush.upTo).then(
      () => this.#finish(flush, undefined),
      (cause: unknown) => this.#finish(flush, this.#failureOf(cause)),
    );
  };

  #finish(flush: Flush, failure: Error | undefined): void {
    this.#running = undefined;
    if (failure === undefined) {
      this.#increaseFlushedEndOffset(flush.upTo);
      flush.resolve();
    } else {
      flush.reject(failure);
    }
    this.#startNext();
  }

  #increaseFlushedEndOffset(offset: Offset): void {
    if (offset <= this.#flushedEndOffset) return;
    this.#flushedEndOffset = offset;
    this.#notify();
  }

  #notify(): void {
    try {
      this.#options.onFlushed();
    } catch (error) {
      crash(this.#options.context.clock, error);
    }
  }

  /**
   * Appended records must become durable without another call. So while too many files are open,
   * this retries. Clients that wait for the flush get a timeout meanwhile, and retry.
   */
  #sync(upTo: Offset): Promise<void> {
    const { context, path } = this.#options;
    return retryWhileTooManyOpenFiles(
      context,
      path,
      () => this.#syncOnce(upTo),
      () => this.#isClosing,
    );
  }

  async #syncOnce(upTo: Offset): Promise<void> {
    const { context, dir, path, segments, epochs } = this.#options;
    if (dir.failure !== undefined) throw dir.failure;
    // The log may have been closed while this flush waited for the previous one. Its files may
    // have new names, and their old names may belong to another log.
    if (this.#isStopped) throw new StorageError(`${path} is closed`);
    if (this.#isDirNew) this.#writeEpochsInPlace();
    const syncs: Promise<void>[] = [];
    for (const segment of segments.list) {
      const isWanted = segment.baseOffset < upTo || segment.size === 0;
      if (isWanted && segment.hasUnsyncedChanges) syncs.push(segment.sync());
    }
    const files = segments.unsyncedFiles.splice(0);
    const hadUnsyncedNames = segments.hasUnsyncedNames;
    const wasDirNew = this.#isDirNew;
    const hadUnsavedEpochs = epochs.hasUnsavedChanges;
    segments.hasUnsyncedNames = false;
    this.#isDirNew = false;
    epochs.markSaved();
    for (const file of files) syncs.push(this.#syncFile(file));
    if (hadUnsavedEpochs) {
      syncs.push(context.disk.replace(`${path}/${EPOCH_FILE}`, encodeEpochs(epochs.entries)));
    }
    if (hadUnsyncedNames) syncs.push(context.disk.syncDir(path));
    if (wasDirNew) {
      syncs.push(context.disk.syncDir(dir.path), dir.checkpointsCleaned());
    }
    try {
      await awaitSyncs(syncs);
    } catch (error) {
      segments.unsyncedFiles.push(...files);
      segments.hasUnsyncedNames ||= hadUnsyncedNames;
      this.#isDirNew ||= wasDirNew;
      if (hadUnsavedEpochs) epochs.markUnsaved();
      throw error;
    }
  }

  async #syncFile(path: string): Promise<void> {
    const { disk } = this.#options.context;
    // A producer snapshot may have been deleted since it was written.
    if (disk.exists(path)) await syncFile(disk, path);
  }

  /** The error for callers of `flush`. Unless the log is closed, the log directory goes offline. */
  #failureOf(cause: unknown): Error {
    const { context, dir, path } = this.#options;
    crashOnBug(context.clock, cause);
    if (this.#isStopped) return new StorageError(`${path} is closed`, { cause });
    const failure = dir.toStorageError(`fsync of ${path}`, cause);
    return failure instanceof StorageError ? failure : dir.fail(`fsync of ${path}`, cause);
  }
}

function newFlush(upTo: Offset): Flush {
  let resolve = (): void => undefined;
  let reject = (_: Error): void => undefined;
  const done = new Promise<void>((onDone, onFailure) => {
    resolve = onDone;
    reject = onFailure;
  });
  return { upTo, done, resolve, reject };
}
