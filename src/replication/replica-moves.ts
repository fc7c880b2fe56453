/**
 * Moves replicas between the log directories of this broker (KIP-113). A move copies the log while
 * the partition stays in use. When the copy is complete and the controller knows the new directory,
 * the partition continues with the copy.
 */
import type { NodeId, Uuid } from '../base/ids';
import { nextTurn } from '../base/next-turn';
import { directoryOf } from '../metadata/image/topics';
import type { Clock, Logger } from '../platform/platform';
import { crash } from '../platform/process/crash';
import { CorruptLogError, isTooManyOpenFiles, StorageError } from '../storage/errors';
import { TOO_MANY_OPEN_FILES_RETRY_MS } from '../storage/files/sync';
import { loadForRead } from '../storage/log/load';
import type { Log } from '../storage/log/log';
import type { LogDir } from '../storage/log-dir/log-dir';
import type { LogManager } from '../storage/log-manager';
import { appendFetched, truncationOffset } from './partition/follower-role';
import type { Partition } from './partition/partition';
import type { ReplicationQuotaManager } from './quota-manager';

export interface ReplicaMovesOptions {
  readonly nodeId: NodeId;
  readonly logs: LogManager;
  readonly clock: Clock;
  readonly logger: Logger;
  /** `replica.alter.log.dirs.io.max.bytes.per.second` */
  readonly quota: ReplicationQuotaManager;
  /** Tells the controller that the replica is in that directory. */
  readonly assign: (partition: Partition, directoryId: Uuid) => void;
  /** The move is complete or has failed. The partition may have a new log. */
  readonly ended: (partition: Partition) => void;
}

interface Move {
  readonly partition: Partition;
  readonly log: Log;
  readonly future: Log;
}

/** How much is copied in one turn of the event loop. */
const CHUNK_BYTES = 1024 * 1024;
/** How often a complete copy polls for new records while it waits for the controller. */
const FOLLOW_INTERVAL_MS = 20;
/**
 * A move ends when the copy is as durable as the log. With constant writes and `flush.messages=1`
 * that may never happen. Then it ends after this many flushes, and flushes the last records next.
 */
const FLUSH_ATTEMPTS = 100;

export class ReplicaMoves {
  readonly #moves = new Map<Partition, Move>();
  #isClosed = false;

  constructor(private readonly options: ReplicaMovesOptions) {}

  /** The incomplete copy of a partition that is being moved. */
  futureOf(partition: Partition): Log | undefined {
    return this.#moves.get(partition)?.future;
  }

  /**
   * Moves the partition to the directory. Does nothing if it is already there or being moved there.
   * Returns false if the name of the topic is too long. Throws StorageError.
   */
  start(partition: Partition, dir: LogDir): boolean {
    const { log } = partition;
    // A large request can still be running when the node stops.
    if (this.#isClosed) throw new StorageError('the broker is stopping');
    if (log === undefined) throw new StorageError('the log directory of the partition is offline');
    if (this.futureOf(partition)?.dir === dir) return true;
    this.cancel(partition);
    if (log.dir === dir) return true;
    const future = this.options.logs.createFuture(log, dir);
    if (future === undefined) return false;
    const move = { partition, log, future };
    this.#moves.set(partition, move);
    this.#log('moving a replica to another log directory', move);
    this.#run(move).catch((error: unknown) => crash(this.options.clock, error));
    return true;
  }

  /** Stops a move and deletes the copy. */
  cancel(partition: Partition): void {
    const move = this.#moves.get(partition);
    if (move === undefined) return;
    this.#moves.delete(partition);
    this.options.logs.deleteFuture(move.log);
  }

  /** Stops all moves. The next startup restarts them. */
  close(): void {
    this.#isClosed = true;
    this.#moves.clear();
  }

  async #run(move: Move): Promise<void> {
    while (this.#isCurrent(move)) {
      try {
        await this.#continue(move);
      } catch (error) {
        if (isTooManyOpenFiles(error) && !move.log.isClosed) {
          await this.options.clock.sleep(TOO_MANY_OPEN_FILES_RETRY_MS);
        } else if (error instanceof StorageError || error instanceof CorruptLogError) {
          if (this.#isCurrent(move)) this.#fail(move, error);
        } else {
          throw error;
        }
      }
    }
  }

  /** Copies until the copy is complete, then replaces the log. */
  async #continue(move: Move): Promise<void> {
    const { clock, quota } = this.options;
    const { log, future } = move;
    // After a power loss, the directory that the controller knows decides between the logs of a
    // move. So it must not learn of this move before the previous one is durable.
    await log.dir.checkpointsCleaned();
    let flushes = 0;
    // Only a flush writes the leader epochs to their file.
    let savedEpoch: number | undefined;
    const isDurable = (): boolean =>
      future.latestEpoch === savedEpoch &&
      (future.flushedEndOffset >= log.flushedEndOffset || flushes >= FLUSH_ATTEMPTS);
    while (this.#isCurrent(move)) {
      const loading = loadForRead(log, Math.max(future.endOffset, log.startOffset), CHUNK_BYTES);
      if (loading !== undefined) await loading;
      if (!this.#isCurrent(move)) return;
      if (quota.isQuotaExceeded) {
        await clock.sleep(quota.throttleTimeMs());
        continue;
      }
      const bytes = this.#copy(move);
      if (future.endOffset !== log.endOffset) {
        await (bytes > 0 ? nextTurn(clock) : clock.sleep(FOLLOW_INTERVAL_MS));
      } else if (!this.#isAssigned(move)) {
        this.options.assign(move.partition, future.dir.directoryId);
        await clock.sleep(FOLLOW_INTERVAL_MS);
      } else if (flushes > 0 && isDurable()) {
        this.#finish(move);
      } else {
        flushes++;
        savedEpoch = future.latestEpoch;
        await future.flush();
      }
    }
  }

  /** Copies the next records. Returns their size in bytes. */
  #copy({ log, future }: Move): number {
    future.updateSettings(log.settings);
    truncateToCommonEnd(future, log);
    const from = Math.max(future.endOffset, log.startOffset);
    const read = log.readBytes(from, { maxBytes: CHUNK_BYTES, atLeastOneBatch: true });
    if (read === undefined || read.bytes.length === 0) return 0;
    appendFetched(future, read.bytes);
    this.options.quota.record(read.bytes.length);
    return read.bytes.length;
  }

  /** Whether the controller knows that the replica will be in the new directory. */
  #isAssigned({ partition, future }: Move): boolean {
    const { registration } = partition;
    if (registration === undefined) return false;
    if (registration.directories.length === 0) return true;
    return directoryOf(registration, this.options.nodeId) === future.dir.directoryId;
  }

  /** In the same turn of the event loop as the last copy, so that no record is missing. */
  #finish(move: Move): void {
    const { logs, clock, ended } = this.options;
    const { partition, future } = move;
    const log = logs.replaceWithFuture(move.log, future);
    this.#moves.delete(partition);
    partition.replaceLog(log, clock.monotonicMs());
    this.#log('moved a replica to another log directory', move);
    ended(partition);
  }

  #fail({ partition, log, future }: Move, error: Error): void {
    const { logger } = this.options;
    const { topic, index } = partition;
    const { path } = future;
    logger.error('cannot move a replica to another log directory', {
      ...{ topic, partition: index, path, error },
    });
    this.cancel(partition);
    if (log.isClosed) partition.goOffline();
    this.options.ended(partition);
  }

  #isCurrent(move: Move): boolean {
    const isCurrent = this.#moves.get(move.partition) === move;
    if (isCurrent && move.partition.log === undefined) this.cancel(move.partition);
    return isCurrent && move.partition.log !== undefined;
  }

  #log(event: string, { partition, future }: Move): void {
    const { topic, index } = partition;
    this.options.logger.info(event, { topic, partition: index, dir: future.dir.path });
  }
}

/** The log may have been truncated since the last copy, or its oldest records deleted. */
function truncateToCommonEnd(future: Log, log: Log): void {
  const { latestEpoch } = future;
  const common = latestEpoch === undefined ? undefined : log.endOffsetForEpoch(latestEpoch);
  if (common !== undefined) {
    const end = truncationOffset(future, common);
    if (end < future.endOffset) future.truncateTo(end);
  } else if (
    future.endOffset > log.endOffset ||
    (latestEpoch ?? -1) > (log.latestEpoch ?? Infinity)
  ) {
    // The log has lost the whole last epoch of the copy.
    future.truncateFullyAndStartAt(log.startOffset);
  }
  if (future.endOffset < log.startOffset) future.truncateFullyAndStartAt(log.startOffset);
}
