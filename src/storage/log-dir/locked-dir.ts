/** A log directory that this process has locked, with its checkpoints and the partitions in it. */

import { DirLockedError } from '../../base/dir-locked-error';
import { type BrokerEpoch, METADATA_TOPIC, type Uuid } from '../../base/ids';
import type { Disk, DiskLock } from '../../platform/platform';
import type { StorageContext } from '../context';
import { isTemporaryFile, type PartitionDirName, parsePartitionDir } from '../files/names';
import type { LogOptions } from '../log/types';
import type { LogSettings } from '../settings';
import { LogDir, UNKNOWN_DIRECTORY_ID } from './log-dir';
import { MetaPropertiesError, readMetaProperties } from './meta-properties';
import {
  CLEANER_OFFSET_FILE,
  checkpointKey,
  HIGH_WATERMARK_FILE,
  OffsetCheckpoints,
  RECOVERY_POINT_FILE,
  START_OFFSET_FILE,
} from './offset-checkpoints';

/** Exists only while the broker is stopped, and only after a clean shutdown. */
export const CLEAN_SHUTDOWN_FILE = '.kafka_cleanshutdown';

export interface FoundLog extends PartitionDirName {
  readonly path: string;
}

export class LockedDir {
  readonly dir: LogDir;
  readonly checkpoints: OffsetCheckpoints;
  readonly #context: StorageContext;
  readonly #lock: DiskLock | undefined;
  #wasClean = false;
  #brokerEpoch: BrokerEpoch | undefined;

  private constructor(context: StorageContext, dir: LogDir, lock?: DiskLock) {
    this.dir = dir;
    this.checkpoints = new OffsetCheckpoints(context.disk, dir, context.log);
    this.#context = context;
    this.#lock = lock;
  }

  /**
   * A directory that is not formatted, corrupt or cannot be written to is offline from the
   * beginning. Throws TooManyOpenFilesError, and a DirLockedError that advises changing `setting`.
   */
  static lock(context: StorageContext, path: string, setting = 'log.dirs'): LockedDir {
    let dir = new LogDir(path, UNKNOWN_DIRECTORY_ID);
    try {
      dir = new LogDir(path, readDirectoryId(context.disk, path));
      return new LockedDir(context, dir, takeLock(context, path, setting));
    } catch (error) {
      const action = `opening ${path}`;
      const failure =
        error instanceof MetaPropertiesError
          ? dir.fail(action, error)
          : dir.toStorageError(action, error);
      if (!dir.isOffline) throw failure;
      return new LockedDir(context, dir);
    }
  }

  /** From the last clean shutdown. Undefined if there was none. */
  get brokerEpoch(): BrokerEpoch | undefined {
    return this.#brokerEpoch;
  }

  /** Also removes the file, so that the next startup recognizes a crash. */
  async readCleanShutdownFile(): Promise<void> {
    const { disk } = this.#context;
    const path = `${this.dir.path}/${CLEAN_SHUTDOWN_FILE}`;
    if (!disk.exists(path)) return;
    this.#brokerEpoch = decodeCleanShutdown(disk.readFile(path));
    this.#wasClean = true;
    disk.remove(path);
    await disk.syncDir(this.dir.path);
  }

  /** Call it only when all logs in the directory are flushed and closed. */
  async writeCleanShutdownFile(brokerEpoch: BrokerEpoch): Promise<void> {
    const path = `${this.dir.path}/${CLEAN_SHUTDOWN_FILE}`;
    await this.#context.disk.replace(path, encodeCleanShutdown(brokerEpoch));
  }

  /** Removes the files that a crash left behind while they were being written. */
  removeTemporaryFiles(): void {
    const { disk } = this.#context;
    for (const { name, isDir } of disk.list(this.dir.path)) {
      if (!isDir && isTemporaryFile(name)) disk.remove(`${this.dir.path}/${name}`);
    }
  }

  /** The directories of all partitions except the metadata log, which raft opens. */
  findLogs(): FoundLog[] {
    const found: FoundLog[] = [];
    for (const { name, isDir } of this.#context.disk.list(this.dir.path)) {
      if (!isDir) continue;
      const parsed = parsePartitionDir(name);
      const path = `${this.dir.path}/${name}`;
      if (parsed === undefined) {
        this.#context.log.warn('directory is not a partition and is ignored', { path });
      } else if (parsed.topic !== METADATA_TOPIC) {
        found.push({ path, ...parsed });
      }
    }
    return found;
  }

  /** Reads the checkpoints. Returns a function that gives the options to open a log with. */
  readLogOptions(settingsOf: (topic: string) => LogSettings): (found: FoundLog) => LogOptions {
    const recoveryPoints = this.checkpoints.read(RECOVERY_POINT_FILE);
    const startOffsets = this.checkpoints.read(START_OFFSET_FILE);
    const highWatermarks = this.checkpoints.read(HIGH_WATERMARK_FILE);
    const firstDirtyOffsets = this.checkpoints.read(CLEANER_OFFSET_FILE);
    // The cleaner checkpoint exists only after a compaction, which writes lines into both files.
    const areBothEmpty = recoveryPoints?.size === 0 && firstDirtyOffsets?.size === 0;
    const isCheckpointMissing = recoveryPoints === undefined || areBothEmpty;
    return ({ topic, partition, path }) => {
      const key = checkpointKey({ topic, partition });
      return {
        topic,
        partition,
        path,
        settings: settingsOf(topic),
        recoveryPoint: recoveryPoints?.get(key) ?? 0,
        startOffset: startOffsets?.get(key) ?? 0,
        highWatermark: highWatermarks?.get(key) ?? 0,
        firstDirtyOffset: firstDirtyOffsets?.get(key),
        isCheckpointMissing,
        isClean: this.#wasClean,
      };
    };
  }

  unlock(): void {
    this.#lock?.unlock();
  }
}

function takeLock({ disk, log }: StorageContext, path: string, setting: string): DiskLock {
  const lock = disk.lock(`${path}/.lock`);
  if (lock === undefined) throw new DirLockedError(path, setting);
  if (!lock.isEnforced) {
    log.warn(
      'log directory cannot be locked on this system, make sure that no other process uses it',
      { path },
    );
  }
  return lock;
}

function readDirectoryId(disk: Disk, path: string): Uuid {
  const directoryId = readMetaProperties(disk, path)?.directoryId;
  if (directoryId !== undefined) return directoryId;
  // This throws the reason if the path is not a directory or cannot be read.
  disk.list(path);
  throw new MetaPropertiesError(`The log directory ${path} is not formatted.`);
}

export function encodeCleanShutdown(brokerEpoch: BrokerEpoch): Buffer {
  return Buffer.from(JSON.stringify({ version: 0, brokerEpoch }));
}

/** The shutdown was clean even if the file contains no epoch: then this returns undefined. */
export function decodeCleanShutdown(bytes: Buffer): BrokerEpoch | undefined {
  try {
    const { brokerEpoch } = JSON.parse(bytes.toString('utf8')) as { brokerEpoch?: unknown };
    return Number.isSafeInteger(brokerEpoch) ? (brokerEpoch as BrokerEpoch) : undefined;
  } catch {
    return undefined;
  }
}
