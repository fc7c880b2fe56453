/**
 * The offset checkpoints of a log directory: recovery points, start offsets, high watermarks, and
 * how far logs are compacted. Each has one line per partition, and is written only if it changes.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import type { Disk, Logger } from '../../platform/platform';
import {
  CheckpointError,
  decodeCheckpoint,
  encodeCheckpoint,
  parseNumber,
} from '../files/checkpoint-file';
import type { LogDir } from './log-dir';

export const RECOVERY_POINT_FILE = 'recovery-point-offset-checkpoint';
export const START_OFFSET_FILE = 'log-start-offset-checkpoint';
export const HIGH_WATERMARK_FILE = 'replication-offset-checkpoint';
export const CLEANER_OFFSET_FILE = 'cleaner-offset-checkpoint';

export type CheckpointFile =
  | typeof RECOVERY_POINT_FILE
  | typeof START_OFFSET_FILE
  | typeof HIGH_WATERMARK_FILE
  | typeof CLEANER_OFFSET_FILE;

export interface CheckpointEntry extends TopicPartition {
  readonly offset: Offset;
}

/** The offset of each partition, by `checkpointKey`. */
export type OffsetCheckpoint = ReadonlyMap<string, Offset>;

export const checkpointKey = ({ topic, partition }: TopicPartition): string =>
  `${topic} ${partition}`;

export class OffsetCheckpoints {
  readonly #disk: Disk;
  readonly #dir: LogDir;
  readonly #log: Logger;
  /** The contents of each file, as read or last written. */
  readonly #written = new Map<CheckpointFile, Buffer>();
  /** Files whose contents may not survive a power loss yet. */
  readonly #unsynced = new Set<CheckpointFile>();
  /** The last write of each file, which may still be running. */
  readonly #writes = new Map<CheckpointFile, Promise<void>>();

  /** The entries that the files had at startup for logs that are now missing. */
  readonly #missing = new Map<string, Map<CheckpointFile, Offset>>();
  #isBlank = false;

  constructor(disk: Disk, dir: LogDir, log: Logger) {
    this.#disk = disk;
    this.#dir = dir;
    this.#log = log;
  }

  /**
   * Undefined if the file is missing, has no bytes or is corrupt. Recovery then reads more than
   * necessary, and logs start at their first segment, as in Kafka.
   */
  read(file: CheckpointFile): OffsetCheckpoint | undefined {
    const path = this.#pathOf(file);
    if (!this.#disk.exists(path)) return undefined;
    const bytes = this.#disk.readFile(path);
    // Kafka creates the files before it has anything to write.
    if (bytes.length === 0) return undefined;
    try {
      const offsets = decodeOffsets(bytes);
      this.#written.set(file, bytes);
      return offsets;
    } catch (error) {
      if (!(error instanceof CheckpointError)) throw error;
      this.#log.warn('checkpoint is corrupt and ignored', { path, error });
      // This makes the next write replace it, even if there are no entries.
      this.#written.set(file, Buffer.alloc(0));
      return undefined;
    }
  }

  /**
   * Finds the logs that had records according to the files, but do not exist any more. Their lines
   * stay in the files until `clearMissingLogs`, so that every startup detects the loss.
   */
  findMissingLogs(exists: (key: string) => boolean): void {
    for (const [file, bytes] of this.#written) {
      for (const [key, offset] of bytes.length === 0 ? [] : decodeOffsets(bytes)) {
        if (exists(key) || (offset === 0 && file !== CLEANER_OFFSET_FILE)) continue;
        this.#missing.set(key, (this.#missing.get(key) ?? new Map()).set(file, offset));
      }
    }
  }

  /** Without an argument, whether any log is missing. */
  hasMissingLog(partition?: TopicPartition): boolean {
    return partition ? this.#missing.has(checkpointKey(partition)) : this.#missing.size > 0;
  }

  /**
   * Call it for a directory without logs. If it has no recovery points either, it is new or was
   * wiped. It stays blank until `clearMissingLogs`, so that every startup detects that.
   */
  checkIfBlank(): void {
    this.#isBlank = !this.#disk.exists(this.#pathOf(RECOVERY_POINT_FILE));
  }

  get isBlank(): boolean {
    return this.#isBlank;
  }

  clearMissingLogs(): void {
    this.#missing.clear();
    this.#isBlank = false;
  }

  /** The file survives a power loss when this resolves. */
  async write(file: CheckpointFile, entries: readonly CheckpointEntry[]): Promise<void> {
    const all = [...entries];
    for (const [key, offsets] of this.#missing) {
      const [topic = '', partition] = key.split(' ');
      const offset = offsets.get(file);
      if (offset !== undefined) all.push({ topic, partition: Number(partition), offset });
    }
    const bytes = encodeOffsets(all);
    const written = this.#written.get(file);
    // Recovery must be able to tell a new directory from one whose checkpoints were deleted.
    const marksUse = file === RECOVERY_POINT_FILE && !this.#isBlank;
    const isNeeded = marksUse || written !== undefined || all.length > 0;
    if (this.#dir.isOffline || !isNeeded) return;
    const isChanged = !written?.equals(bytes) || this.#unsynced.has(file);
    if (isChanged) {
      this.#dir.assertAvailable(this.#disk);
      this.#written.set(file, bytes);
      this.#unsynced.delete(file);
    }
    try {
      if (isChanged) this.#writes.set(file, this.#disk.replace(this.#pathOf(file), bytes));
      await this.#writes.get(file);
    } catch (error) {
      this.#unsynced.add(file);
      throw this.#dir.toStorageError(`writing ${this.#pathOf(file)}`, error);
    }
  }

  /**
   * Removes what the checkpoints say about an old log before a new log with the same name is
   * created. Otherwise recovery would apply the old offsets to the new log. Returns true if a file
   * changed: then call `write` to make that durable.
   */
  remove(partition: TopicPartition): boolean {
    const key = checkpointKey(partition);
    this.#missing.delete(key);
    for (const [file, written] of this.#written) {
      if (!written.includes(`\n${key} `)) continue;
      // Offset 0 is right for the new log too. In the cleaner's file it says that there are gaps.
      if (file !== CLEANER_OFFSET_FILE && written.includes(`\n${key} 0\n`)) continue;
      const kept = [...decodeOffsets(written)].filter(([other]) => other !== key);
      this.#overwrite(file, encodeCheckpoint(kept.map(([other, offset]) => `${other} ${offset}`)));
    }
    return this.#unsynced.size > 0;
  }

  #overwrite(file: CheckpointFile, bytes: Buffer): void {
    const path = this.#pathOf(file);
    try {
      const opened = this.#disk.open(`${path}.new`, 'create');
      try {
        opened.write([bytes], 0);
        opened.truncate(bytes.length);
      } finally {
        opened.close();
      }
      this.#disk.rename(`${path}.new`, path);
    } catch (error) {
      throw this.#dir.toStorageError(`writing ${path}`, error);
    }
    this.#written.set(file, bytes);
    this.#unsynced.add(file);
  }

  #pathOf(file: CheckpointFile): string {
    return `${this.#dir.path}/${file}`;
  }
}

/** One line for each partition: `topic partition offset`. */
export function encodeOffsets(entries: readonly CheckpointEntry[]): Buffer {
  return encodeCheckpoint(entries.map((entry) => `${checkpointKey(entry)} ${entry.offset}`));
}

export function decodeOffsets(bytes: Buffer): OffsetCheckpoint {
  const offsets = new Map<string, Offset>();
  for (const [topic, partition, offset] of decodeCheckpoint(bytes, 3)) {
    offsets.set(`${topic} ${parseNumber(partition)}`, parseNumber(offset));
  }
  return offsets;
}
