/**
 * All logs of a broker, in all its log directories (Kafka's LogManager): opens them at startup,
 * creates and deletes them, and closes them at shutdown. The metadata log is not among them; raft
 * opens it.
 */
import type { BrokerEpoch, TopicPartition, Uuid } from '../base/ids';
import { invariant } from '../base/invariant';
import { nextTurn } from '../base/next-turn';
import {
  type BackgroundTaskIntervals,
  BackgroundTasks,
  CHECKPOINT_FILES,
} from './background-tasks';
import { type CleanerOptions, LogCleaner } from './cleaner/log-cleaner';
import { StorageContext, type StoragePlatform, type StorageSettings } from './context';
import { CorruptLogError, ignoreStorageError, StorageError } from './errors';
import { deletedDirName, futureDirName } from './files/names';
import type { Log } from './log/log';
import { createLog, openLogInTurns, openLogSync } from './log/open';
import { PARTITION_METADATA_FILE } from './log/partition-metadata';
import type { LogOptions } from './log/types';
import { closeAllLogs } from './log-dir/close-logs';
import { type FoundLog, LockedDir } from './log-dir/locked-dir';
import type { LogDir } from './log-dir/log-dir';
import {
  CLEANER_OFFSET_FILE,
  checkpointKey,
  RECOVERY_POINT_FILE,
} from './log-dir/offset-checkpoints';
import { LogTable } from './log-table';
import type { LogSettings } from './settings';

export type { StoragePlatform } from './context';

export interface LogManagerOptions extends BackgroundTaskIntervals, StorageSettings {
  /** The directories in `log.dirs` and `metadata.log.dir`, as absolute paths. */
  readonly dirs: readonly string[];
  /** `metadata.log.dir` if it is not in `log.dirs`. It gets no replicas. */
  readonly metadataOnlyDir?: string | undefined;
  /** The settings of a topic, as far as they are known when its logs are opened or created. */
  readonly settingsOf: (topic: string) => LogSettings;
  /** Without it no log is compacted: `log.cleaner.enable=false`. */
  readonly cleaner?: CleanerOptions | undefined;
}

export interface LoadProgress {
  readonly logsOpened: number;
  readonly logsTotal: number;
  /** How much was read to recover logs after a crash. */
  readonly bytesScanned: number;
}

/** A replica that was moving to `dir` when the broker stopped. */
export interface InterruptedMove extends TopicPartition {
  readonly dir: LogDir;
  /** The incomplete copy. */
  readonly path: string;
}

/** How many logs to open in one turn of the event loop if they need no recovery: about 2 ms. */
const LOGS_PER_TURN = 16;

export class LogManager {
  readonly #context: StorageContext;
  readonly #options: LogManagerOptions;
  readonly #offlineListeners: ((dir: LogDir) => void)[] = [];
  readonly #tasks: BackgroundTasks;
  readonly #cleaner: LogCleaner | undefined;
  readonly #logs = new LogTable();
  /** The logs that move to another directory, and their copies, which are not in `#logs`. */
  readonly #futures = new Map<Log, Log>();
  readonly #interruptedMoves: InterruptedMove[] = [];
  #locked: LockedDir[] = [];
  #isOpen = false;
  #hasUnreadDir = false;

  constructor(platform: StoragePlatform, options: LogManagerOptions) {
    this.#options = options;
    this.#context = new StorageContext(platform, {
      ...options,
      onCheckpointsChanged: () => this.#tasks.scheduleCheckpoints(),
      onRecoveryPointDecreased: () => {
        this.#tasks.checkpointNow(RECOVERY_POINT_FILE);
        this.#tasks.checkpointNow(CLEANER_OFFSET_FILE);
      },
    });
    const targets = { logs: () => this.all(), dirs: () => this.#locked };
    this.#tasks = new BackgroundTasks(this.#context, targets, options);
    const writeCheckpoints = async ({ dir }: Log): Promise<void> => {
      const locked = this.#locked.find((other) => other.dir === dir);
      if (locked !== undefined) await this.#tasks.cleanCheckpoints(locked);
    };
    const isMoving = (log: Log): boolean => this.#futures.has(log);
    this.#cleaner =
      options.cleaner &&
      new LogCleaner(this.#context, options.cleaner, { ...targets, writeCheckpoints, isMoving });
  }

  /**
   * Locks the directories, except those that `addDir` gets later. After that raft can use its
   * directory, even before `open`. A directory that cannot be used is offline. Throws
   * DirLockedError; then no directory is locked.
   */
  lock(except: readonly string[] = []): void {
    try {
      for (const path of this.#options.dirs) if (!except.includes(path)) this.addDir(path);
    } catch (error) {
      this.unlock();
      throw error;
    }
  }

  /** Locks one of the directories in the options. After `open`, it must not contain logs. */
  addDir(path: string): void {
    const setting = path === this.#options.metadataOnlyDir ? 'metadata.log.dir' : 'log.dirs';
    const locked = LockedDir.lock(this.#context, path, setting);
    const position = ({ dir }: LockedDir) => this.#options.dirs.indexOf(dir.path);
    this.#locked = [...this.#locked, locked].sort((one, other) => position(one) - position(other));
    const { dir } = locked;
    if (dir.failure !== undefined) this.#dirFailed(dir, dir.failure);
    dir.addListener({ dirFailed: (error) => this.#dirFailed(dir, error) });
    if (this.#isOpen) this.#tasks.scheduleCleaning(locked);
  }

  /** Unlocks the directories. Call it only if they were not opened. */
  unlock(): void {
    for (const locked of this.#locked) locked.unlock();
    this.#locked = [];
  }

  /** `producer.id.expiration.ms` can change while the broker runs. */
  setProducerIdExpirationMs(expirationMs: number): void {
    this.#context.producerIdExpirationMs = expirationMs;
  }

  get dirs(): readonly LogDir[] {
    return this.#locked.map(({ dir }) => dir);
  }

  /** Whether a directory was offline after `open`. It can have logs that `get` does not know. */
  get hasUnreadDir(): boolean {
    return this.#hasUnreadDir;
  }

  /** The directories in `log.dirs`. */
  get replicaDirs(): readonly LogDir[] {
    return this.dirs.filter(({ path }) => path !== this.#options.metadataOnlyDir);
  }

  /** From the last clean shutdown. Undefined if there was none, or if records may be missing. */
  get previousBrokerEpoch(): BrokerEpoch | undefined {
    if (this.#locked.some(({ checkpoints }) => checkpoints.hasMissingLog())) return undefined;
    // A directory that waits for `addDir` is empty. It may replace a disk that was lost.
    if (this.#locked.length < this.#options.dirs.length) return undefined;
    const [first, ...others] = this.#locked.map(({ brokerEpoch }) => brokerEpoch);
    return others.every((epoch) => epoch === first) ? first : undefined;
  }

  /**
   * Opens every log and recovers those in directories that were not shut down cleanly. Then starts
   * the background tasks, except retention. A directory that fails goes offline. Throws
   * StorageError if all directories have failed.
   */
  async open(progress: (progress: LoadProgress) => void = () => undefined): Promise<void> {
    const found: { locked: LockedDir; log: FoundLog; options: LogOptions }[] = [];
    for (const locked of this.#locked) {
      await locked.dir.whileOnline(async () => {
        await locked.readCleanShutdownFile();
        locked.removeTemporaryFiles();
        const optionsOf = locked.readLogOptions(this.#options.settingsOf);
        const logs = locked.findLogs();
        if (logs.length === 0) locked.checkpoints.checkIfBlank();
        for (const log of logs) found.push({ locked, log, options: optionsOf(log) });
      });
    }
    const state = { logsOpened: 0, logsTotal: found.length, bytesScanned: 0 };
    // Copies come last, when it is known whether their originals exist.
    found.sort(
      (one, other) => Number(one.log.state === 'future') - Number(other.log.state === 'future'),
    );
    for (const { locked, log, options: given } of found) {
      await locked.dir.whileOnline(async () => {
        const options = log.state === 'current' ? given : this.#adoptCopy(log, locked.dir, given);
        if (options === undefined) {
          this.#skip(log, locked.dir, given.settings);
          return;
        }
        const opened = await openLogInTurns(this.#context, locked.dir, options, (bytes) => {
          state.bytesScanned += bytes;
          progress({ ...state });
        });
        this.#addOpened(opened, options);
      });
      state.logsOpened++;
      progress({ ...state });
      if (state.logsOpened % LOGS_PER_TURN === 0) await nextTurn(this.#context.clock);
    }
    // After a crash, the checkpoints can still have a log that was being deleted or created.
    const existing = found.filter(({ log, options }) => !options.isClean || this.#logs.get(log));
    const keys = new Set(existing.map(({ log }) => checkpointKey(log)));
    for (const locked of this.#locked) {
      if (!locked.dir.isOffline) locked.checkpoints.findMissingLogs((key) => keys.has(key));
      await this.#tasks.cleanCheckpoints(locked).catch(ignoreStorageError);
    }
    this.#assertAnyOnline();
    this.#hasUnreadDir = this.dirs.some(({ isOffline }) => isOffline);
    this.#isOpen = true;
    this.#tasks.start();
  }

  /**
   * Starts retention and compaction. Call it whenever the logs got the settings of their topics.
   * Before that they have the broker's defaults, which could delete records that a topic keeps.
   */
  startRetention(): void {
    this.#tasks.startRetention();
    this.#cleaner?.start();
  }

  /** Compacts `forced` and all logs that are due, without waiting for `log.cleaner.backoff.ms`. */
  async compactNow(forced?: readonly Log[]): Promise<void> {
    await this.#cleaner?.cleanNow(forced);
  }

  /** Calls `listener` once for each directory that goes offline. */
  onDirOffline(listener: (dir: LogDir) => void): void {
    this.#offlineListeners.push(listener);
  }

  /** Includes logs in directories that are offline. */
  get count(): number {
    return this.#logs.count;
  }

  /** The logs in directories that are online. */
  *all(): Generator<Log> {
    for (const log of this.#logs.values()) if (log.failure === undefined) yield log;
  }

  /**
   * If its directory is offline, the methods of the log throw StorageError. A partition can have
   * several logs with different topic ids. Call `moveToStray` for a wrong one, then `get` returns
   * the next.
   */
  get(topic: string, partition: number): Log | undefined {
    return this.#logs.get({ topic, partition });
  }

  /**
   * The logs of a partition with that topic id. If there are several, only the metadata image tells
   * which one is the replica. Call `moveToStray` for the others.
   */
  logsOf(partition: TopicPartition, topicId: Uuid | undefined): readonly Log[] {
    return this.#logs.logsOf(partition, topicId);
  }

  /**
   * The directory that had records of a partition that has no log now. The `assigned` directory
   * also counts if it is blank, because a disk can be formatted again with the same `directory.id`.
   */
  dirOfMissingLog(partition: TopicPartition, assigned: Uuid | undefined): LogDir | undefined {
    const hasLost = ({ dir, checkpoints }: LockedDir): boolean =>
      checkpoints.hasMissingLog(partition) || (checkpoints.isBlank && dir.directoryId === assigned);
    return this.#locked.find(hasLost)?.dir;
  }

  /** Missing logs were deleted or may be recreated. Blank directories are in use from now on. */
  clearMissingLogs(): void {
    for (const locked of this.#locked) {
      if (locked.checkpoints.isBlank) this.#tasks.scheduleCleaning(locked);
      locked.checkpoints.clearMissingLogs();
    }
  }

  /**
   * Creates an empty log in the directory with `directoryId`, or else in the online directory with
   * the fewest logs that is not cordoned. Throws StorageError if no directory is online.
   */
  create(partition: TopicPartition, topicId: Uuid, directoryId?: Uuid): Log {
    invariant(this.#logs.get(partition) === undefined, 'a log is created once');
    const dir = this.#chooseDir(directoryId);
    const path = dir.pathFor(partition, this.#context.disk, this.#logs);
    const settings = this.#options.settingsOf(partition.topic);
    this.#removeLeftovers(dir, path, partition);
    try {
      const log = createLog(this.#context, dir, partition, path, topicId, settings);
      this.#logs.add(log);
      this.#tasks.scheduleCheckpoints();
      return log;
    } catch (error) {
      if (this.replicaDirs.every(({ isOffline }) => isOffline)) throw error;
      if (!dir.isOffline || directoryId !== undefined) throw error;
      // The disk is full or broken. The next startup must not find the log in two directories.
      this.#context.deleteLater(path, 'directory', 0);
      return this.create(partition, topicId);
    }
  }

  /** Copies that were not complete when the broker stopped. */
  get interruptedMoves(): readonly InterruptedMove[] {
    return this.#interruptedMoves;
  }

  /** Deletes an incomplete copy. */
  discardInterruptedMove(move: InterruptedMove): void {
    this.#interruptedMoves.splice(this.#interruptedMoves.indexOf(move), 1);
    this.#discard(move);
  }

  /**
   * Creates an empty copy of the log in another directory. Complete it with `appendAsFollower`,
   * then call `replaceWithFuture`. Undefined if the name of the topic is too long.
   */
  createFuture(log: Log, dir: LogDir): Log | undefined {
    const { topic, partition, topicId, settings } = log;
    const name = futureDirName(log, this.#randomHex());
    if (name === undefined || topicId === undefined) return undefined;
    dir.assertAvailable(this.#context.disk);
    const path = `${dir.path}/${name}`;
    const future = createLog(this.#context, dir, { topic, partition }, path, topicId, settings);
    this.#futures.set(log, future);
    return future;
  }

  /** Deletes the copy of a log, unless `replaceWithFuture` has made it the only one. */
  deleteFuture(log: Log): void {
    const future = this.#futures.get(log);
    if (future === undefined) return;
    this.#futures.delete(log);
    future.closeWithoutFlush();
    this.#discard(future);
  }

  /**
   * Deletes a log and uses its complete copy instead. Returns the new log. As in Kafka, the old
   * directory is renamed first. After a crash or an error in between, the next startup adopts the
   * copy. If a power loss undoes only the first rename, the next startup finds both: see `logsOf`.
   */
  replaceWithFuture(log: Log, future: Log): Log {
    const { topic, partition, startOffset, highWatermark, settings } = log;
    const { dir } = future;
    // The new segment comes with a snapshot of the producers, so that opening the log is quick.
    future.roll();
    future.writeIndexes();
    dir.assertAvailable(this.#context.disk);
    const oldPath = this.#closeAndRename(log, 'delete');
    this.#futures.delete(log);
    future.closeWithoutFlush();
    const path = this.#renameCopy(future, dir);
    const moved = openLogSync(this.#context, dir, {
      ...{ topic, partition, path, settings, startOffset, highWatermark },
      recoveryPoint: future.flushedEndOffset,
      isClean: true,
      isMoved: true,
    });
    this.#logs.add(moved);
    const isDurable = Promise.all(
      [log.dir, dir].map((changed) =>
        changed.whileOnline(() => this.#context.disk.syncDir(changed.path)),
      ),
    ).catch(ignoreStorageError);
    dir.logMovedHere(isDurable);
    moved.flush().catch(ignoreStorageError);
    this.#deleteAfter(isDurable, oldPath, log);
    return moved;
  }

  /** Renames the partition directory to `…-delete` and deletes it after `file.delete.delay.ms`. */
  delete(log: Log): void {
    const path = this.#closeAndRename(log, 'delete');
    this.#context.log.info('deleted a log', { path: log.path });
    this.#deleteAfter(log.dir.checkpointsCleaned(), path, log);
  }

  /** For a log that does not belong to a current topic. Renames its directory to `…-stray`. */
  moveToStray(log: Log): void {
    if (log.segments.isInMemory) {
      // No operator could inspect or remove the directory.
      this.delete(log);
      return;
    }
    const path = this.#closeAndRename(log, 'stray');
    this.#context.log.warn('log does not belong to this cluster, renamed it', { path });
  }

  /** Takes directories offline that were deleted or unmounted. */
  checkDirs(): void {
    for (const dir of this.dirs) dir.checkAvailable(this.#context.disk);
  }

  /** Applies new settings to all logs of a topic. */
  updateSettings(topic: string, settings: LogSettings): void {
    for (const log of this.#logs.ofTopic(topic)) log.updateSettings(settings);
  }

  /**
   * Flushes and closes all logs and unlocks the directories. Close the metadata log first. Does not
   * reject if a directory fails: the next startup recovers its logs.
   */
  async close(
    brokerEpoch: BrokerEpoch,
    progress: (closed: number, total: number) => void = () => undefined,
  ): Promise<void> {
    this.checkDirs();
    await this.#stopTasks();
    try {
      const unclean = await closeAllLogs(this.#context, this.dirs, this.#logs.values(), progress);
      for (const locked of this.#locked) {
        if (!this.#isOpen || unclean.has(locked.dir)) continue;
        await locked.dir
          .whileOnline(async () => {
            for (const file of CHECKPOINT_FILES) await this.#tasks.writeCheckpoint(locked, file);
            if (!locked.dir.isOffline) await locked.writeCleanShutdownFile(brokerEpoch);
          })
          .catch(ignoreStorageError);
      }
    } finally {
      await this.#release();
    }
  }

  /** Closes everything as a crash would, without flushing. The next startup recovers the logs. */
  async closeWithoutFlush(): Promise<void> {
    await this.#stopTasks();
    for (const log of this.#logs.values()) log.closeWithoutFlush();
    await this.#release();
  }

  async #stopTasks(): Promise<void> {
    for (const future of this.#futures.values()) future.closeWithoutFlush();
    this.#futures.clear();
    await this.#cleaner?.stop();
    await this.#tasks.stop();
    for (const dir of this.dirs) await dir.checkpointsCleaned().catch(ignoreStorageError);
  }

  async #release(): Promise<void> {
    await this.#context.backgroundWrites.ended();
    this.#context.close();
    this.unlock();
    this.#isOpen = false;
  }

  #addOpened(log: Log, { isClean, recoveryPoint }: LogOptions): void {
    const { path, topicId } = log;
    if (topicId !== undefined) {
      this.#logs.add(log);
    } else if (log.startOffset === 0 && log.endOffset === 0) {
      this.#context.log.info('deleted a log that was not created completely', { path });
      log.closeWithoutFlush();
      this.#discard(log);
    } else if (isClean || recoveryPoint > 0) {
      // The topic id was durable. Without it the log would count as stray, and its records be lost.
      log.closeWithoutFlush();
      const cause = new CorruptLogError(
        `${path}/${PARTITION_METADATA_FILE} is missing or corrupt, so the topic id of this log ` +
          'is unknown. Restore the file, or move the directory out of the log directory.',
      );
      throw log.dir.fail(`opening ${path}`, cause);
    } else {
      this.#logs.add(log);
    }
  }

  /** For directories of deleted and stray logs, and of unfinished moves between log directories. */
  #skip(found: FoundLog, dir: LogDir, settings: LogSettings): void {
    const { state, path } = found;
    if (state === 'delete') {
      this.#context.deleteLater(path, 'directory', settings.fileDeleteDelayMs);
    } else if (state === 'future') {
      this.#interruptedMoves.push({ ...found, dir });
    } else {
      this.#context.log.warn('log is not in use and is ignored', { path, state });
    }
  }

  /** A copy whose original is gone becomes the log. Returns the options to open it with. */
  #adoptCopy(found: FoundLog, dir: LogDir, options: LogOptions): LogOptions | undefined {
    if (found.state !== 'future' || this.#logs.get(found) !== undefined) return undefined;
    // The original could be in an offline directory.
    if (this.dirs.some(({ isOffline }) => isOffline)) return undefined;
    const path = this.#renameCopy(found, dir);
    this.#context.log.warn('completed an interrupted move to another log directory', { path });
    return { ...options, path, isClean: false };
  }

  #renameCopy(copy: Log | FoundLog, dir: LogDir): string {
    const path = dir.pathFor(copy, this.#context.disk, this.#logs);
    try {
      this.#context.disk.rename(copy.path, path);
    } catch (error) {
      throw dir.fail(`renaming ${copy.path}`, error);
    }
    return path;
  }

  #chooseDir(directoryId: Uuid | undefined): LogDir {
    const { disk } = this.#context;
    const requested = this.dirs.find((dir) => dir.directoryId === directoryId);
    if (requested?.isOffline === false) {
      requested.assertAvailable(disk);
      return requested;
    }
    const online = this.replicaDirs.filter((dir) => dir.checkAvailable(disk));
    // The controller may assign a replica just before the last directory is cordoned.
    const [least = online[0]] = online
      .filter(({ isCordoned }) => !isCordoned)
      .sort((one, other) => this.#logs.countIn(one) - this.#logs.countIn(other));
    if (least === undefined) throw new StorageError('no log directory is online');
    return least;
  }

  /** Returns the new path of the partition's directory. */
  #closeAndRename(log: Log, kind: 'delete' | 'stray'): string {
    this.#logs.remove(log);
    log.closeWithoutFlush();
    const { dir } = log;
    if (dir.failure !== undefined) throw dir.failure;
    const path = this.#rename(dir, log.path, log, kind);
    for (const locked of this.#locked) {
      if (locked.dir === dir) this.#tasks.scheduleCleaning(locked);
    }
    this.#tasks.scheduleCheckpoints();
    return path;
  }

  /** Removes the files and checkpoint entries of an older log with the same name. */
  #removeLeftovers(dir: LogDir, path: string, partition: TopicPartition): void {
    if (this.#context.disk.exists(path)) {
      const stray = this.#rename(dir, path, partition, 'stray');
      this.#context.log.warn('renamed an unknown directory to create a log', { path, stray });
    }
    for (const locked of this.#locked) {
      const { isOffline } = locked.dir;
      if (!isOffline && locked.checkpoints.remove(partition)) this.#tasks.scheduleCleaning(locked);
    }
  }

  #rename(dir: LogDir, from: string, partition: TopicPartition, kind: 'delete' | 'stray'): string {
    const path = `${dir.path}/${deletedDirName(partition, this.#randomHex(), kind)}`;
    const { disk, log } = this.#context;
    try {
      disk.rename(from, path);
    } catch (error) {
      dir.assertAvailable(disk);
      if (disk.exists(from)) throw dir.fail(`renaming ${from}`, error);
      log.warn('directory of a log is missing, it was removed externally', { path: from });
    }
    return path;
  }

  /** Deletes a copy or an incomplete log. Startup must never find a partial log under its name. */
  #discard(log: Log | InterruptedMove): void {
    const trash = `${log.dir.path}/${deletedDirName(log, this.#randomHex(), 'delete')}`;
    this.#context.discard(log.path, 'directory', trash);
  }

  /** Until the new name of a deleted log is durable, a power loss could bring back half of it. */
  #deleteAfter(isRenamed: Promise<unknown>, path: string, { settings }: Log): void {
    const { fileDeleteDelayMs } = settings;
    const schedule = (): void => this.#context.deleteLater(path, 'directory', fileDeleteDelayMs);
    isRenamed.then(schedule, schedule);
  }

  #randomHex(): string {
    return this.#context.random.bytes(16).toString('hex');
  }

  #dirFailed(dir: LogDir, error: Error): void {
    const { path } = dir;
    this.#context.log.error('log directory is offline until the next startup', { path, error });
    this.#logs.dirFailed();
    this.#context.clock.nextTurn(() => {
      for (const listener of this.#offlineListeners) listener(dir);
    });
  }

  #assertAnyOnline(): void {
    const failures = this.replicaDirs.map(({ failure }) => failure);
    const [first] = failures;
    if (first !== undefined && failures.every((failure) => failure !== undefined)) throw first;
  }
}
