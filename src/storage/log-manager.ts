/**
 * All logs of a broker, in all its log folders (Kafka's LogManager): opens them at the start,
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
import { deletedFolderName, futureFolderName } from './files/names';
import type { Log } from './log/log';
import { createLog, openLogInTurns, openLogSync } from './log/open';
import { PARTITION_METADATA_FILE } from './log/partition-metadata';
import type { LogOptions } from './log/types';
import { closeAllLogs } from './log-dir/close-logs';
import { type FoundLog, LockedFolder } from './log-dir/locked-dir';
import type { LogFolder } from './log-dir/log-dir';
import {
  CLEANER_OFFSET_FILE,
  checkpointKey,
  RECOVERY_POINT_FILE,
} from './log-dir/offset-checkpoints';
import { LogTable } from './log-table';
import type { LogSettings } from './settings';

export type { StoragePlatform } from './context';

export interface LogManagerOptions extends BackgroundTaskIntervals, StorageSettings {
  /** The folders in `log.dirs` and `metadata.log.dir`, as absolute paths. */
  readonly folders: readonly string[];
  /** `metadata.log.dir` if it is not in `log.dirs`. It gets no replicas. */
  readonly metadataOnlyFolder?: string | undefined;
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

/** A replica that was moving to `folder` when the broker stopped. */
export interface InterruptedMove extends TopicPartition {
  readonly folder: LogFolder;
  /** The incomplete copy. */
  readonly path: string;
}

/** How many logs to open in one turn of the event loop if they need no recovery: about 2 ms. */
const LOGS_PER_TURN = 16;

export class LogManager {
  readonly #context: StorageContext;
  readonly #options: LogManagerOptions;
  readonly #offlineListeners: ((folder: LogFolder) => void)[] = [];
  readonly #tasks: BackgroundTasks;
  readonly #cleaner: LogCleaner | undefined;
  readonly #logs = new LogTable();
  /** The logs that move to another folder, and their copies, which are not in `#logs`. */
  readonly #futures = new Map<Log, Log>();
  readonly #interruptedMoves: InterruptedMove[] = [];
  #locked: LockedFolder[] = [];
  #isOpen = false;
  #hasUnreadFolder = false;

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
    const targets = { logs: () => this.all(), folders: () => this.#locked };
    this.#tasks = new BackgroundTasks(this.#context, targets, options);
    const writeCheckpoints = async ({ folder }: Log): Promise<void> => {
      const locked = this.#locked.find((other) => other.folder === folder);
      if (locked !== undefined) await this.#tasks.cleanCheckpoints(locked);
    };
    const isMoving = (log: Log): boolean => this.#futures.has(log);
    this.#cleaner =
      options.cleaner &&
      new LogCleaner(this.#context, options.cleaner, { ...targets, writeCheckpoints, isMoving });
  }

  /**
   * Locks the folders, except those that `addFolder` gets later. After that raft can use its
   * folder, even before `open`. A folder that cannot be used is offline. Throws FolderLockedError;
   * then no folder is locked.
   */
  lock(except: readonly string[] = []): void {
    try {
      for (const path of this.#options.folders) if (!except.includes(path)) this.addFolder(path);
    } catch (error) {
      this.unlock();
      throw error;
    }
  }

  /** Locks one of the folders in the options. After `open`, it must not contain logs. */
  addFolder(path: string): void {
    const locked = LockedFolder.lock(this.#context, path);
    const position = ({ folder }: LockedFolder) => this.#options.folders.indexOf(folder.path);
    this.#locked = [...this.#locked, locked].sort((one, other) => position(one) - position(other));
    const { folder } = locked;
    if (folder.failure !== undefined) this.#folderFailed(folder, folder.failure);
    folder.addListener({ folderFailed: (error) => this.#folderFailed(folder, error) });
    if (this.#isOpen) this.#tasks.scheduleCleaning(locked);
  }

  /** Unlocks the folders. Call it only if they were not opened. */
  unlock(): void {
    for (const locked of this.#locked) locked.unlock();
    this.#locked = [];
  }

  /** `producer.id.expiration.ms` can change while the broker runs. */
  setProducerIdExpirationMs(expirationMs: number): void {
    this.#context.producerIdExpirationMs = expirationMs;
  }

  get folders(): readonly LogFolder[] {
    return this.#locked.map(({ folder }) => folder);
  }

  /** Whether a folder was offline after `open`. It can have logs that `get` does not know. */
  get hasUnreadFolder(): boolean {
    return this.#hasUnreadFolder;
  }

  /** The folders in `log.dirs`. */
  get replicaFolders(): readonly LogFolder[] {
    return this.folders.filter(({ path }) => path !== this.#options.metadataOnlyFolder);
  }

  /** From the last clean shutdown. Undefined if there was none, or if records may be missing. */
  get previousBrokerEpoch(): BrokerEpoch | undefined {
    if (this.#locked.some(({ checkpoints }) => checkpoints.hasVanished())) return undefined;
    // A folder that waits for `addFolder` is empty. It may replace a disk that was lost.
    if (this.#locked.length < this.#options.folders.length) return undefined;
    const [first, ...others] = this.#locked.map(({ brokerEpoch }) => brokerEpoch);
    return others.every((epoch) => epoch === first) ? first : undefined;
  }

  /**
   * Opens every log and recovers those in folders that were not shut down cleanly. Then starts the
   * background tasks, except retention. A folder that fails goes offline. Throws StorageError if
   * all folders have failed.
   */
  async open(progress: (progress: LoadProgress) => void = () => undefined): Promise<void> {
    const found: { locked: LockedFolder; log: FoundLog; options: LogOptions }[] = [];
    for (const locked of this.#locked) {
      await locked.folder.whileOnline(async () => {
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
      await locked.folder.whileOnline(async () => {
        const options =
          log.state === 'current' ? given : this.#adoptCopy(log, locked.folder, given);
        if (options === undefined) {
          this.#skip(log, locked.folder, given.settings);
          return;
        }
        const opened = await openLogInTurns(this.#context, locked.folder, options, (bytes) => {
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
      if (!locked.folder.isOffline) locked.checkpoints.findVanished((key) => keys.has(key));
      await this.#tasks.cleanCheckpoints(locked).catch(ignoreStorageError);
    }
    this.#assertAnyOnline();
    this.#hasUnreadFolder = this.folders.some(({ isOffline }) => isOffline);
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

  /** Calls `listener` once for each folder that goes offline. */
  onFolderOffline(listener: (folder: LogFolder) => void): void {
    this.#offlineListeners.push(listener);
  }

  /** Includes logs in folders that are offline. */
  get count(): number {
    return this.#logs.count;
  }

  /** The logs in folders that are online. */
  *all(): Generator<Log> {
    for (const log of this.#logs.values()) if (log.failure === undefined) yield log;
  }

  /**
   * If its folder is offline, the methods of the log throw StorageError. A partition can have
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
   * The folder that had records of a partition that has no log now. The `assigned` folder also
   * counts if it is blank, because a disk can be formatted again with the same `directory.id`.
   */
  folderThatLost(partition: TopicPartition, assigned: Uuid | undefined): LogFolder | undefined {
    const hasLost = ({ folder, checkpoints }: LockedFolder): boolean =>
      checkpoints.hasVanished(partition) ||
      (checkpoints.isBlank && folder.directoryId === assigned);
    return this.#locked.find(hasLost)?.folder;
  }

  /** Vanished logs were deleted or may be created again. Blank folders are in use from now on. */
  forgetLosses(): void {
    for (const locked of this.#locked) {
      if (locked.checkpoints.isBlank) this.#tasks.scheduleCleaning(locked);
      locked.checkpoints.forgetVanished();
    }
  }

  /**
   * Creates an empty log in the folder with `directoryId`, or else in the online folder with the
   * fewest logs that is not cordoned. Throws StorageError if no folder is online.
   */
  create(partition: TopicPartition, topicId: Uuid, directoryId?: Uuid): Log {
    invariant(this.#logs.get(partition) === undefined, 'a log is created once');
    const folder = this.#chooseFolder(directoryId);
    const path = folder.pathFor(partition, this.#context.disk, this.#logs);
    const settings = this.#options.settingsOf(partition.topic);
    this.#removeLeftovers(folder, path, partition);
    try {
      const log = createLog(this.#context, folder, partition, path, topicId, settings);
      this.#logs.add(log);
      this.#tasks.scheduleCheckpoints();
      return log;
    } catch (error) {
      if (this.replicaFolders.every(({ isOffline }) => isOffline)) throw error;
      if (!folder.isOffline || directoryId !== undefined) throw error;
      // The disk is full or broken. The next start must not find the log in two folders.
      this.#context.deleteLater(path, 'folder', 0);
      return this.create(partition, topicId);
    }
  }

  /** Copies that were not complete when the broker stopped. */
  get interruptedMoves(): readonly InterruptedMove[] {
    return this.#interruptedMoves;
  }

  /** Deletes an incomplete copy. */
  forgetInterruptedMove(move: InterruptedMove): void {
    this.#interruptedMoves.splice(this.#interruptedMoves.indexOf(move), 1);
    this.#discard(move);
  }

  /**
   * Creates an empty copy of the log in another folder. Complete it with `appendAsFollower`, then
   * call `replaceWithFuture`. Undefined if the name of the topic is too long.
   */
  createFuture(log: Log, folder: LogFolder): Log | undefined {
    const { topic, partition, topicId, settings } = log;
    const name = futureFolderName(log, this.#randomHex());
    if (name === undefined || topicId === undefined) return undefined;
    folder.assertAvailable(this.#context.disk);
    const path = `${folder.path}/${name}`;
    const future = createLog(this.#context, folder, { topic, partition }, path, topicId, settings);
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
   * folder is renamed first. After a crash or an error in between, the next start adopts the copy.
   * If a power loss undoes only the first rename, the next start finds both: see `logsOf`.
   */
  replaceWithFuture(log: Log, future: Log): Log {
    const { topic, partition, startOffset, highWatermark, settings } = log;
    const { folder } = future;
    // The new segment comes with a snapshot of the producers, so that opening the log is quick.
    future.roll();
    future.writeIndexes();
    folder.assertAvailable(this.#context.disk);
    const oldPath = this.#closeAndRename(log, 'delete');
    this.#futures.delete(log);
    future.closeWithoutFlush();
    const path = this.#renameCopy(future, folder);
    const moved = openLogSync(this.#context, folder, {
      ...{ topic, partition, path, settings, startOffset, highWatermark },
      recoveryPoint: future.flushedEndOffset,
      isClean: true,
      isMoved: true,
    });
    this.#logs.add(moved);
    const isDurable = Promise.all(
      [log.folder, folder].map((changed) =>
        changed.whileOnline(() => this.#context.disk.syncFolder(changed.path)),
      ),
    ).catch(ignoreStorageError);
    folder.logMovedHere(isDurable);
    moved.flush().catch(ignoreStorageError);
    this.#deleteAfter(isDurable, oldPath, log);
    return moved;
  }

  /** Renames the partition's folder to `…-delete` and deletes it after `file.delete.delay.ms`. */
  delete(log: Log): void {
    const path = this.#closeAndRename(log, 'delete');
    this.#context.log.info('deleted a log', { path: log.path });
    this.#deleteAfter(log.folder.checkpointsCleaned(), path, log);
  }

  /** For a log that does not belong to a current topic. Renames its folder to `…-stray`. */
  moveToStray(log: Log): void {
    const path = this.#closeAndRename(log, 'stray');
    this.#context.log.warn('log does not belong to this cluster, renamed it', { path });
  }

  /** Takes folders offline that somebody has deleted or unmounted. */
  checkFolders(): void {
    for (const folder of this.folders) folder.checkAvailable(this.#context.disk);
  }

  /** Applies new settings to all logs of a topic. */
  updateSettings(topic: string, settings: LogSettings): void {
    for (const log of this.#logs.ofTopic(topic)) log.updateSettings(settings);
  }

  /**
   * Flushes and closes all logs and unlocks the folders. Close the metadata log first. Does not
   * reject if a folder fails: the next start recovers its logs.
   */
  async close(
    brokerEpoch: BrokerEpoch,
    progress: (closed: number, total: number) => void = () => undefined,
  ): Promise<void> {
    this.checkFolders();
    await this.#stopTasks();
    try {
      const unclean = await closeAllLogs(
        this.#context,
        this.folders,
        this.#logs.values(),
        progress,
      );
      for (const locked of this.#locked) {
        if (!this.#isOpen || unclean.has(locked.folder)) continue;
        await locked.folder
          .whileOnline(async () => {
            for (const file of CHECKPOINT_FILES) await this.#tasks.writeCheckpoint(locked, file);
            if (!locked.folder.isOffline) await locked.writeCleanShutdownFile(brokerEpoch);
          })
          .catch(ignoreStorageError);
      }
    } finally {
      await this.#release();
    }
  }

  /** Closes everything as a crash would, without flushing. The next start recovers the logs. */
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
    for (const folder of this.folders) await folder.checkpointsCleaned().catch(ignoreStorageError);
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
        `${path}/${PARTITION_METADATA_FILE} is missing or damaged, so the topic id of this log ` +
          'is unknown. Restore the file, or move the folder out of the log folder.',
      );
      throw log.folder.fail(`opening ${path}`, cause);
    } else {
      this.#logs.add(log);
    }
  }

  /**
   * For folders of deleted and stray logs, and of replicas that were being moved between folders.
   */
  #skip(found: FoundLog, folder: LogFolder, settings: LogSettings): void {
    const { state, path } = found;
    if (state === 'delete') {
      this.#context.deleteLater(path, 'folder', settings.fileDeleteDelayMs);
    } else if (state === 'future') {
      this.#interruptedMoves.push({ ...found, folder });
    } else {
      this.#context.log.warn('log is not in use and is ignored', { path, state });
    }
  }

  /** A copy whose original is gone becomes the log. Returns the options to open it with. */
  #adoptCopy(found: FoundLog, folder: LogFolder, options: LogOptions): LogOptions | undefined {
    if (found.state !== 'future' || this.#logs.get(found) !== undefined) return undefined;
    // The original could be in an offline folder.
    if (this.folders.some(({ isOffline }) => isOffline)) return undefined;
    const path = this.#renameCopy(found, folder);
    this.#context.log.warn('completed an interrupted move to another log folder', { path });
    return { ...options, path, isClean: false };
  }

  #renameCopy(copy: Log | FoundLog, folder: LogFolder): string {
    const path = folder.pathFor(copy, this.#context.disk, this.#logs);
    try {
      this.#context.disk.rename(copy.path, path);
    } catch (error) {
      throw folder.fail(`renaming ${copy.path}`, error);
    }
    return path;
  }

  #chooseFolder(directoryId: Uuid | undefined): LogFolder {
    const { disk } = this.#context;
    const requested = this.folders.find((folder) => folder.directoryId === directoryId);
    if (requested?.isOffline === false) {
      requested.assertAvailable(disk);
      return requested;
    }
    const online = this.replicaFolders.filter((folder) => folder.checkAvailable(disk));
    // The controller may assign a replica just before the last folder is cordoned.
    const [least = online[0]] = online
      .filter(({ isCordoned }) => !isCordoned)
      .sort((one, other) => this.#logs.countIn(one) - this.#logs.countIn(other));
    if (least === undefined) throw new StorageError('no log folder is online');
    return least;
  }

  /** Returns the new path of the partition's folder. */
  #closeAndRename(log: Log, kind: 'delete' | 'stray'): string {
    this.#logs.remove(log);
    log.closeWithoutFlush();
    const { folder } = log;
    if (folder.failure !== undefined) throw folder.failure;
    const path = this.#rename(folder, log.path, log, kind);
    for (const locked of this.#locked) {
      if (locked.folder === folder) this.#tasks.scheduleCleaning(locked);
    }
    this.#tasks.scheduleCheckpoints();
    return path;
  }

  /** An older log with the same name must not get in the way of a new one, nor its checkpoints. */
  #removeLeftovers(folder: LogFolder, path: string, partition: TopicPartition): void {
    if (this.#context.disk.exists(path)) {
      const stray = this.#rename(folder, path, partition, 'stray');
      this.#context.log.warn('renamed an unknown folder to create a log', { path, stray });
    }
    for (const locked of this.#locked) {
      const { isOffline } = locked.folder;
      if (!isOffline && locked.checkpoints.remove(partition)) this.#tasks.scheduleCleaning(locked);
    }
  }

  #rename(
    folder: LogFolder,
    from: string,
    partition: TopicPartition,
    kind: 'delete' | 'stray',
  ): string {
    const path = `${folder.path}/${deletedFolderName(partition, this.#randomHex(), kind)}`;
    const { disk, log } = this.#context;
    try {
      disk.rename(from, path);
    } catch (error) {
      folder.assertAvailable(disk);
      if (disk.exists(from)) throw folder.fail(`renaming ${from}`, error);
      log.warn('folder of a log is missing, somebody has removed it', { path: from });
    }
    return path;
  }

  /** Deletes a copy or an incomplete log. No start must find half of it under its name. */
  #discard(log: Log | InterruptedMove): void {
    const trash = `${log.folder.path}/${deletedFolderName(log, this.#randomHex(), 'delete')}`;
    this.#context.discard(log.path, 'folder', trash);
  }

  /** Until the new name of a deleted log is durable, a power loss could bring back half of it. */
  #deleteAfter(isRenamed: Promise<unknown>, path: string, { settings }: Log): void {
    const { fileDeleteDelayMs } = settings;
    const schedule = (): void => this.#context.deleteLater(path, 'folder', fileDeleteDelayMs);
    isRenamed.then(schedule, schedule);
  }

  #randomHex(): string {
    return this.#context.random.bytes(16).toString('hex');
  }

  #folderFailed(folder: LogFolder, error: Error): void {
    const { path } = folder;
    this.#context.log.error('log folder is offline until the next start', { path, error });
    this.#logs.folderFailed();
    this.#context.clock.nextTurn(() => {
      for (const listener of this.#offlineListeners) listener(folder);
    });
  }

  #assertAnyOnline(): void {
    const failures = this.replicaFolders.map(({ failure }) => failure);
    const [first] = failures;
    if (first !== undefined && failures.every((failure) => failure !== undefined)) throw first;
  }
}
