/** One of the directories in `log.dirs`. Starts online, and goes offline when its disk fails. */
import { METADATA_PARTITION, type TopicPartition, type Uuid } from '../../base/ids';
import { errorMessage, isOutOfDescriptors, systemErrorCode } from '../../base/system-error';
import type { Disk } from '../../platform/platform';
import {
  ignoreStorageError,
  isTooManyOpenFiles,
  StorageError,
  TooManyOpenFilesError,
} from '../errors';
import { partitionDirName } from '../files/names';
import { FlushQueue } from './flush-queue';
import { META_PROPERTIES_FILE } from './meta-properties';

export interface LogDirListener {
  dirFailed(error: StorageError): void;
}

/** The id of a directory whose meta.properties cannot be read. KIP-858 calls it LOST. */
export const UNKNOWN_DIRECTORY_ID: Uuid = 'AAAAAAAAAAAAAAAAAAAAAg';

export class LogDir {
  /** Absolute. */
  readonly path: string;
  /** The `directory.id` in its meta.properties, or UNKNOWN_DIRECTORY_ID. */
  readonly directoryId: Uuid;
  /** It is in `cordoned.log.dirs`, and gets no new replicas (KIP-1066). */
  isCordoned = false;
  readonly flushes = new FlushQueue();
  readonly #listeners = new Set<LogDirListener>();
  #failure: StorageError | undefined;
  #cleaning: Promise<void> = Promise.resolve();
  #moves: Promise<unknown> = Promise.resolve();
  #retryCleaning: (() => Promise<void>) | undefined;

  constructor(path: string, directoryId: Uuid) {
    this.path = path;
    this.directoryId = directoryId;
  }

  get isOffline(): boolean {
    return this.#failure !== undefined;
  }

  /** Why the directory is offline. */
  get failure(): StorageError | undefined {
    return this.#failure;
  }

  /**
   * After a log was deleted: `write` writes the checkpoints without it. Until that is done, a new
   * log with the same name must not report records as durable, because after a crash it would get
   * the offsets of the old log. Calls run one after another; a later one also repairs a failed one.
   */
  cleanCheckpoints(write: () => Promise<void>): void {
    this.#retryCleaning = write;
    this.#cleaning = this.#cleaning.then(write, write);
    // `checkpointsCleaned` reports a failure.
    this.#cleaning.catch(() => undefined);
  }

  /** A log has moved here. `isDurable` resolves when a power loss cannot bring the old one back. */
  logMovedHere(isDurable: Promise<unknown>): void {
    this.#moves = this.#moves.then(() => isDurable);
  }

  /**
   * Resolves when nothing is left of deleted and moved logs that startup could mistake for a
   * current log or its checkpoints. Retries once if files can't be opened.
   */
  async checkpointsCleaned(): Promise<void> {
    try {
      await Promise.all([this.#cleaning, this.#moves]);
    } catch (error) {
      if (!isTooManyOpenFiles(error) || this.#retryCleaning === undefined) throw error;
      this.cleanCheckpoints(this.#retryCleaning);
      await Promise.all([this.#cleaning, this.#moves]);
    }
  }

  /**
   * A disk error during `work` takes the directory offline, and the broker continues without it. If
   * too many files are open, it rejects, because that concerns all directories.
   */
  async whileOnline(work: () => Promise<void>): Promise<void> {
    if (this.isOffline) return;
    try {
      await work();
    } catch (error) {
      if (error instanceof StorageError && this.isOffline) return;
      if (systemErrorCode(error) === undefined) throw error;
      const failure = this.toStorageError(`using ${this.path}`, error);
      if (!this.isOffline) throw failure;
    }
  }

  /**
   * Throws StorageError unless the directory is online and still at its path. It can be deleted, or
   * its disk unmounted, while the broker runs, and another broker may then use the same path. Files
   * that are open still work, but what is written to them is lost.
   */
  assertAvailable(disk: Disk): void {
    if (this.#failure !== undefined) throw this.#failure;
    const path = `${this.path}/${META_PROPERTIES_FILE}`;
    const action = `checking ${this.path}`;
    let properties: Buffer;
    try {
      properties = disk.readFile(path);
    } catch (error) {
      throw this.toStorageError(action, error);
    }
    if (properties.includes(this.directoryId)) return;
    throw this.fail(action, new Error(`${path} contains another directory.id`));
  }

  /** Like `assertAvailable`, but returns false instead of throwing. */
  checkAvailable(disk: Disk): boolean {
    try {
      this.assertAvailable(disk);
    } catch (error) {
      ignoreStorageError(error);
    }
    return !this.isOffline;
  }

  /**
   * The path for a new log. File names are usually case-insensitive on Windows and macOS, but the
   * topics `a` and `A` must not share a directory. Throws StorageError if the name is too long.
   */
  pathFor(
    partition: TopicPartition,
    disk: Disk,
    logs: { hasPathLike(path: string): boolean },
  ): string {
    const isTaken = (name: string): boolean =>
      (name.toLowerCase() === METADATA_PARTITION || logs.hasPathLike(`${this.path}/${name}`)) &&
      disk.exists(`${this.path}/${META_PROPERTIES_FILE.toUpperCase()}`);
    const name = partitionDirName(partition, isTaken);
    if (name !== undefined) return `${this.path}/${name}`;
    throw new StorageError(
      `${this.path} is case-insensitive, and ${partition.topic} collides with another topic. ` +
        'Use a shorter name, so that a suffix fits.',
    );
  }

  addListener(listener: LogDirListener): void {
    this.#listeners.add(listener);
  }

  removeListener(listener: LogDirListener): void {
    this.#listeners.delete(listener);
  }

  /**
   * Takes the directory offline until the next startup and notifies the listeners. `action` says
   * what the broker was doing. Returns the error to throw, which is always the first failure.
   */
  fail(action: string, cause: unknown): StorageError {
    if (this.#failure !== undefined) return this.#failure;
    const failure = new StorageError(`${action} failed: ${errorMessage(cause)}`, { cause });
    this.#failure = failure;
    for (const listener of [...this.#listeners]) listener.dirFailed(failure);
    return failure;
  }

  /**
   * Returns what to throw for `error`. A disk error takes the directory offline. If too many files
   * are open, only the current call fails. Non-system errors are returned unchanged.
   */
  toStorageError(action: string, error: unknown): unknown {
    if (systemErrorCode(error) === undefined) return error;
    if (!isOutOfDescriptors(error)) return this.fail(action, error);
    const advice = 'Too many files and connections are open: raise the limit (ulimit -n).';
    const message = `${action} failed: ${errorMessage(error)}. ${advice}`;
    return new TooManyOpenFilesError(message, { cause: error });
  }
}
