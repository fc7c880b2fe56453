/** The context that all logs of a broker share: the platform, caches, and limits. */
import type { Offset } from '../base/ids';
import type { WallMs } from '../base/times';
import type { Clock, Disk, Logger, LogId, Random } from '../platform/platform';
import { DelayedDeletion } from './files/delayed-deletion';
import { OpenFiles } from './files/open-files';
import { IndexCache } from './segment/index-cache';
import { PageCache } from './segment/page-cache';
import { ReadBuffer } from './segment/read-buffer';
import { type BackgroundWriteMode, BackgroundWrites } from './segment/write-queue';
import type { LogSettings } from './settings';

/** The parts of the platform that storage uses. */
export interface StoragePlatform {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface StorageSettings {
  /** `producer.id.expiration.ms` */
  readonly producerIdExpirationMs: number;
  /** How many `.log` files may be open. */
  readonly maxOpenFiles?: number | undefined;
  readonly backgroundWrites?: BackgroundWriteMode | undefined;
}

export interface StorageContextOptions extends StorageSettings {
  /** A recovery point, start offset or high watermark changed. */
  readonly onCheckpointsChanged?: () => void;
  /** A log was truncated below its recovery point, so the checkpoint must be written now. */
  readonly onRecoveryPointDecreased?: () => void;
}

/** Converts the timestamp of a record before its age is calculated; see `TimeShift`. */
type BrokerTimeOf = (offset: Offset, timestamp: number) => number;
export const SAME_TIME: BrokerTimeOf = (_offset, timestamp) => timestamp;

/** The time from which retention counts, for a segment's last offset and greatest timestamp. */
export type RetentionTimeOf = (offset: Offset, timestamp: number, modifiedAt: WallMs) => number;

/** How much memory the indexes of closed segments may use. */
const INDEX_CACHE_BYTES = 32 * 1024 * 1024;
/** Enough for one log, such as the metadata log. */
const MAX_OPEN_FILES = 16;

export class StorageContext {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly openFiles: OpenFiles;
  readonly indexes: IndexCache;
  readonly readBuffer: ReadBuffer;
  readonly backgroundWrites: BackgroundWrites;
  /** Undefined if reads never wait, as with a disk in memory. */
  readonly pageCache: PageCache | undefined;
  producerIdExpirationMs: number;
  readonly checkpointsChanged: () => void;
  readonly recoveryPointDecreased: () => void;
  readonly #deletion: DelayedDeletion;
  readonly #stopClosingFiles: () => void;

  constructor(platform: StoragePlatform, options: StorageContextOptions) {
    this.disk = platform.disk;
    this.clock = platform.clock;
    this.random = platform.random;
    this.log = platform.log;
    this.openFiles = new OpenFiles(this.disk, options.maxOpenFiles ?? MAX_OPEN_FILES);
    this.#stopClosingFiles = this.disk.onShortage(() => this.openFiles.closeAll());
    this.indexes = new IndexCache(this.disk, INDEX_CACHE_BYTES);
    this.backgroundWrites = new BackgroundWrites(options.backgroundWrites);
    this.readBuffer = new ReadBuffer();
    this.pageCache = this.disk.hasPageCache ? new PageCache(this.clock) : undefined;
    this.#deletion = new DelayedDeletion(this.disk, this.clock, this.log);
    this.producerIdExpirationMs = options.producerIdExpirationMs;
    this.checkpointsChanged = options.onCheckpointsChanged ?? (() => undefined);
    this.recoveryPointDecreased = options.onRecoveryPointDecreased ?? (() => undefined);
  }

  brokerTimeIn(log: LogId): BrokerTimeOf {
    const { shift } = this.clock;
    if (shift === undefined) return SAME_TIME;
    return (offset, timestamp) => shift.toBrokerTime(log, offset, timestamp);
  }

  retentionTimeIn(log: LogId, { countsRetentionFromAppend }: LogSettings): RetentionTimeOf {
    const { shift } = this.clock;
    const brokerTimeOf = this.brokerTimeIn(log);
    if (shift === undefined || !countsRetentionFromAppend) return brokerTimeOf;
    return (offset, timestamp, modifiedAt) => {
      // A log does not store the time of an append, so this takes the lower of two upper bounds.
      const appendedAt = Math.min(modifiedAt, shift.getLatestAppendTime(log, offset));
      // A record with a future timestamp must be retained as long as it is in Kafka.
      return Math.max(appendedAt, brokerTimeOf(offset, timestamp));
    };
  }

  /** Deletes a file or directory after `delayMs`, without blocking the broker. */
  deleteLater(path: string, kind: 'file' | 'directory', delayMs: number): void {
    this.#deletion.schedule(path, kind, delayMs);
  }

  /** Like `deleteLater` without a delay, but frees the name at once by renaming it to `trash`. */
  discard(path: string, kind: 'file' | 'directory', trash: string): void {
    this.#deletion.discard(path, kind, trash);
  }

  close(): void {
    this.#stopClosingFiles();
    this.#deletion.stop();
    this.indexes.clear();
  }
}
