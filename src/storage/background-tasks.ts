/** Tasks that run regularly for all logs: checkpoints, retention, and expiration of producers. */
import { nextTurn } from '../base/next-turn';
import type { Clock, Timer } from '../platform/platform';
import { crash, crashOnBug } from '../platform/process/crash';
import type { StorageContext } from './context';
import { isTooManyOpenFiles, StorageError } from './errors';
import type { Log } from './log/log';
import type { LockedDir } from './log-dir/locked-dir';
import {
  type CheckpointEntry,
  type CheckpointFile,
  CLEANER_OFFSET_FILE,
  HIGH_WATERMARK_FILE,
  RECOVERY_POINT_FILE,
  START_OFFSET_FILE,
} from './log-dir/offset-checkpoints';

export interface BackgroundTaskIntervals {
  /** `log.retention.check.interval.ms` */
  readonly retentionCheckIntervalMs: number;
  /** `log.flush.offset.checkpoint.interval.ms` */
  readonly recoveryPointCheckpointIntervalMs: number;
  /** `log.flush.start.offset.checkpoint.interval.ms` */
  readonly startOffsetCheckpointIntervalMs: number;
  /** `replica.high.watermark.checkpoint.interval.ms` */
  readonly highWatermarkCheckpointIntervalMs: number;
  /** `producer.id.expiration.check.interval.ms` */
  readonly producerIdExpirationCheckIntervalMs: number;
}

export interface BackgroundTaskTargets {
  /** The logs of all directories that are online. */
  readonly logs: () => Iterable<Log>;
  readonly dirs: () => Iterable<LockedDir>;
}

/** The delay before the first retention check, as in Kafka. */
const FIRST_RETENTION_CHECK_MS = 30_000;
/** How many logs to process per turn of the event loop. Retention lists the directory of each. */
const LOGS_PER_TURN = 16;

export const CHECKPOINT_FILES = [
  START_OFFSET_FILE,
  RECOVERY_POINT_FILE,
  HIGH_WATERMARK_FILE,
  CLEANER_OFFSET_FILE,
] as const;

type Task = 'retention' | 'producers' | CheckpointFile;

export class BackgroundTasks {
  readonly #context: StorageContext;
  readonly #clock: Clock;
  readonly #targets: BackgroundTaskTargets;
  readonly #intervals: BackgroundTaskIntervals;
  readonly #timers = new Map<Task, Timer>();
  readonly #running = new Set<Promise<void>>();
  /** Directories whose checkpoints will be cleaned in the next turn of the event loop. */
  readonly #toClean = new Set<LockedDir>();
  #isStopped = true;
  #isRetentionStarted = false;

  constructor(
    context: StorageContext,
    targets: BackgroundTaskTargets,
    intervals: BackgroundTaskIntervals,
  ) {
    this.#context = context;
    this.#clock = context.clock;
    this.#targets = targets;
    this.#intervals = intervals;
  }

  /** Starts everything except retention. */
  start(): void {
    this.#isStopped = false;
    this.#schedule('producers', this.#intervals.producerIdExpirationCheckIntervalMs);
  }

  startRetention(): void {
    if (this.#isStopped || this.#isRetentionStarted) return;
    this.#isRetentionStarted = true;
    const { retentionCheckIntervalMs } = this.#intervals;
    this.#schedule('retention', Math.min(FIRST_RETENTION_CHECK_MS, retentionCheckIntervalMs));
  }

  /** An offset has changed. Without changes no checkpoint is written. */
  scheduleCheckpoints(): void {
    if (this.#isStopped) return;
    this.#schedule(HIGH_WATERMARK_FILE, this.#intervals.highWatermarkCheckpointIntervalMs);
    this.#schedule(START_OFFSET_FILE, this.#intervals.startOffsetCheckpointIntervalMs);
    this.#schedule(RECOVERY_POINT_FILE, this.#intervals.recoveryPointCheckpointIntervalMs);
  }

  checkpointNow(file: CheckpointFile): void {
    if (!this.#isStopped) this.#run(this.#writeCheckpoints(file));
  }

  /** Resolves when the running tasks have ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    await Promise.all(this.#running);
  }

  /** Writes one checkpoint of one directory. It survives a power loss when this resolves. */
  async writeCheckpoint({ dir, checkpoints }: LockedDir, file: CheckpointFile) {
    if (dir.isOffline) return;
    const entries: CheckpointEntry[] = [];
    for (const log of this.#targets.logs()) {
      if (log.dir === dir) addEntry(entries, file, log);
    }
    await checkpoints.write(file, entries);
  }

  /** Writes all checkpoints of a directory, without deleted logs. See `LogDir.cleanCheckpoints`. */
  async cleanCheckpoints(locked: LockedDir): Promise<void> {
    await Promise.all(CHECKPOINT_FILES.map((file) => this.writeCheckpoint(locked, file)));
  }

  /** Does `cleanCheckpoints` once for all logs that are deleted or created in this turn. */
  scheduleCleaning(locked: LockedDir): void {
    if (this.#toClean.has(locked)) return;
    this.#toClean.add(locked);
    locked.dir.cleanCheckpoints(async () => {
      await nextTurn(this.#clock);
      this.#toClean.delete(locked);
      await this.cleanCheckpoints(locked);
    });
  }

  async #writeCheckpoints(file: CheckpointFile): Promise<void> {
    const dirs = [...this.#targets.dirs()];
    await Promise.all(dirs.map((locked) => this.writeCheckpoint(locked, file)));
  }

  #schedule(task: Task, delayMs: number): void {
    if (this.#timers.has(task)) return;
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#timers.delete(task);
      this.#run(this.#perform(task));
    });
    this.#timers.set(task, timer);
  }

  #run(work: Promise<void>): void {
    const settled = work.then(
      () => undefined,
      (error: unknown) => {
        if (isTooManyOpenFiles(error)) this.scheduleCheckpoints();
        // After a StorageError the directory is offline and has logged why.
        else if (!(error instanceof StorageError)) crash(this.#clock, error);
      },
    );
    this.#running.add(settled);
    void settled.then(() => this.#running.delete(settled));
  }

  async #perform(task: Task): Promise<void> {
    switch (task) {
      case 'retention':
        await this.#forEachLog((log) => log.deleteOldSegments(this.#clock.wallMs()));
        if (!this.#isStopped) this.#schedule(task, this.#intervals.retentionCheckIntervalMs);
        return;
      case 'producers':
        await this.#forEachLog((log) => log.removeExpiredProducers(this.#clock.wallMs()));
        if (!this.#isStopped) {
          this.#schedule(task, this.#intervals.producerIdExpirationCheckIntervalMs);
        }
        return;
      case RECOVERY_POINT_FILE:
        await this.#forEachLog((log) => log.writeFlushedIndexes());
        await this.#writeCheckpoints(task);
        return;
      default:
        await this.#writeCheckpoints(task);
    }
  }

  async #forEachLog(work: (log: Log) => void): Promise<void> {
    let count = 0;
    for (const log of [...this.#targets.logs()]) {
      if (this.#isStopped) return;
      if (log.failure !== undefined || log.isClosed) continue;
      this.#attempt(log, work);
      count++;
      if (count % LOGS_PER_TURN === 0) await nextTurn(this.#clock);
    }
  }

  /** If it fails for one log, the task continues with the others. */
  #attempt(log: Log, work: (log: Log) => void): void {
    try {
      work(log);
    } catch (error) {
      crashOnBug(this.#clock, error);
      this.#context.log.error('background task failed for a log', { path: log.path, error });
    }
  }
}

function addEntry(entries: CheckpointEntry[], file: CheckpointFile, log: Log): void {
  const { topic, partition } = log;
  if (file === RECOVERY_POINT_FILE) {
    // Until a fully truncated log is flushed, a power loss can bring back its old segments.
    const offset = log.flushedEndOffset > log.firstSegmentOffset ? log.flushedEndOffset : 0;
    entries.push({ topic, partition, offset });
  } else if (file === CLEANER_OFFSET_FILE) {
    const offset = log.segments.firstDirtyOffset;
    if (offset !== undefined) entries.push({ topic, partition, offset });
  } else if (file === HIGH_WATERMARK_FILE) {
    entries.push({ topic, partition, offset: log.highWatermark });
  } else if (log.startOffset > log.firstSegmentOffset) {
    entries.push({ topic, partition, offset: log.startOffset });
  }
}
