/**
 * The follower role of a partition. It determines what to fetch next and applies
 * the leader's responses to its log. It appends records, truncates where the two logs diverge
 * (KIP-101, KIP-279, KIP-595), or starts again at the leader's log start offset.
 */
import type { LeaderEpoch, NodeId, Offset } from '../../base/ids';
import type { Logger } from '../../platform/platform';
import { Errors, errorName } from '../../protocol/errors';
import * as batch from '../../protocol/records/batch';
import { batchSizeAt, TORN } from '../../protocol/records/batches';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { hasValidLegacyCrc } from '../../protocol/records/legacy-checksum';
import { NO_BYTES } from '../../protocol/schema';
import { CorruptLogError, OffsetsOutOfOrderError, StorageError } from '../../storage/errors';
import { deleteRecordsBelow } from '../../storage/log/delete-records';
import type { EpochAndEndOffset, Log } from '../../storage/log/log';
import { Change, type Watchers } from '../purgatory';

/** What a follower fetches next. */
export interface FetchPosition {
  /** The leader epoch in which this replica follows. */
  readonly leaderEpoch: LeaderEpoch;
  readonly fetchOffset: Offset;
  /** The leader epoch of this replica's last record; -1 = it has no records. */
  readonly lastFetchedEpoch: LeaderEpoch;
  readonly startOffset: Offset;
  readonly highWatermark: Offset;
}

/** One partition of the leader's response. `records` is valid only until the call returns. */
export interface FetchedPartition {
  readonly errorCode: number;
  readonly highWatermark: Offset;
  readonly startOffset: Offset;
  readonly records: Buffer | null;
  /** An epoch of -1 = the logs do not diverge. */
  readonly divergingEpoch: EpochAndEndOffset;
}

/** The result of applying a response. */
export type FetchOutcome =
  | {
      readonly kind: 'appended';
      readonly bytes: number;
      /** How many records the follower is behind the leader's high watermark. */
      readonly lag: Offset;
    }
  /** The log was truncated to where it agrees with the leader's. Fetch again at once. */
  | { readonly kind: 'truncated' }
  /** The leader does not have the fetch offset. Ask for its log start and end offsets. */
  | { readonly kind: 'out-of-range' }
  /** The response belongs to an earlier request. */
  | { readonly kind: 'stale' }
  /** Try again after a pause. */
  | { readonly kind: 'failed'; readonly errorCode: number; readonly reason: string }
  /** The log directory is offline. */
  | { readonly kind: 'offline' }
  /** The log is corrupt, and this was logged. Do not fetch again in this leader epoch. */
  | { readonly kind: 'corrupt' };

export interface FollowerRoleOptions {
  readonly log: Log;
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly watchers: Pick<Watchers, 'changed'>;
  /** Adds topic and partition to every line. */
  readonly logger: Logger;
}

/** Follows one leader in one leader epoch. */
export class FollowerRole {
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly #log: Log;
  readonly #watchers: Pick<Watchers, 'changed'>;
  readonly #logger: Logger;
  #hasEnded = false;

  /** Throws StorageError if the log directory fails, CorruptLogError if the log is corrupt. */
  constructor({ log, leaderId, leaderEpoch, watchers, logger }: FollowerRoleOptions) {
    this.leaderId = leaderId;
    this.leaderEpoch = leaderEpoch;
    this.#log = log;
    this.#watchers = watchers;
    this.#logger = logger;
    // Remove an epoch that began at the end of this log: it has no records, and the leader may not
    // know it. A log without epochs (old format) can only rely on committed records.
    log.truncateTo(log.latestEpoch === undefined ? log.highWatermark : log.endOffset);
  }

  /** This replica no longer follows in this leader epoch. Later responses are stale. */
  end(): void {
    this.#hasEnded = true;
  }

  /**
   * Undefined while the last records are not written or flushed. A fetch would confirm them to the
   * leader, and its response could truncate a file that another thread writes to.
   */
  fetchPosition(): FetchPosition | undefined {
    const log = this.#log;
    if (this.#hasEnded || log.reportedEndOffset < log.endOffset) return undefined;
    return {
      leaderEpoch: this.leaderEpoch,
      fetchOffset: log.endOffset,
      lastFetchedEpoch: log.latestEpoch ?? -1,
      startOffset: log.startOffset,
      highWatermark: log.highWatermark,
    };
  }

  /** Applies the leader's response to a fetch from `position`. */
  applyFetch(position: FetchPosition, fetched: FetchedPartition): FetchOutcome {
    return this.#apply(position, () => this.#applyFetched(fetched));
  }

  /** Continues after `position` was outside the leader's range, `leaderStart` to `leaderEnd`. */
  applyLeaderRange(position: FetchPosition, leaderStart: Offset, leaderEnd: Offset): FetchOutcome {
    return this.#apply(position, () => {
      // The leader's log can end before ours after an unclean election.
      if (leaderEnd < this.#log.endOffset) this.#truncate(leaderEnd);
      // It can start after the end of ours if this broker was down for long.
      else if (leaderStart > this.#log.endOffset) this.#restartAt(leaderStart);
      return { kind: 'truncated' };
    });
  }

  /** Ignores responses to earlier requests and turns expected errors into outcomes. */
  #apply(position: FetchPosition, apply: () => FetchOutcome): FetchOutcome {
    if (this.#hasEnded || position.leaderEpoch !== this.leaderEpoch) return { kind: 'stale' };
    if (this.#log.isClosed || this.#log.failure !== undefined) return { kind: 'offline' };
    if (position.fetchOffset !== this.#log.endOffset) return { kind: 'stale' };
    try {
      return apply();
    } catch (error) {
      if (error instanceof StorageError) return { kind: 'offline' };
      if (error instanceof CorruptLogError) return this.#onCorruptLog(error);
      // The leader sent records that cannot be appended. None of them was.
      const isOutOfOrder = error instanceof OffsetsOutOfOrderError;
      if (!isOutOfOrder && !(error instanceof CorruptRecordError)) throw error;
      return { kind: 'failed', errorCode: Errors.CORRUPT_MESSAGE, reason: error.message };
    }
  }

  /** A retry would fail again. Like Kafka, the replica waits for the next leader epoch. */
  #onCorruptLog(error: CorruptLogError): FetchOutcome {
    this.#hasEnded = true;
    this.#logger.error('partition log is corrupt, stopped fetching until the next leader epoch', {
      leaderId: this.leaderId,
      leaderEpoch: this.leaderEpoch,
      endOffset: this.#log.endOffset,
      error,
    });
    return { kind: 'corrupt' };
  }

  #applyFetched(fetched: FetchedPartition): FetchOutcome {
    const { errorCode, divergingEpoch, records } = fetched;
    if (errorCode === Errors.OFFSET_OUT_OF_RANGE) return { kind: 'out-of-range' };
    if (errorCode !== Errors.NONE) {
      return { kind: 'failed', errorCode, reason: errorName(errorCode) };
    }
    if (divergingEpoch.epoch >= 0) return this.#truncateToDivergence(divergingEpoch);
    const checked = checkRecords(records, this.leaderEpoch);
    if (checked.kind === 'corrupt') {
      return { kind: 'failed', errorCode: Errors.CORRUPT_MESSAGE, reason: checked.reason };
    }
    const bytes = checked.bytes.length;
    appendFetched(this.#log, checked.bytes);
    if (bytes > 0) this.#watchers.changed(Change.end);
    this.#advanceTo(fetched);
    const lag = Math.max(0, fetched.highWatermark - this.#log.endOffset);
    return { kind: 'appended', bytes, lag };
  }

  #truncateToDivergence(diverging: EpochAndEndOffset): FetchOutcome {
    const { endOffset, latestEpoch } = this.#log;
    this.#truncate(truncationOffset(this.#log, diverging));
    const isSame = this.#log.endOffset === endOffset && this.#log.latestEpoch === latestEpoch;
    if (!isSame) return { kind: 'truncated' };
    // The next response would be the same. Report a failure, so that the fetcher pauses.
    const reason = `the leader's log diverges, but there is nothing to truncate at ${endOffset}`;
    return { kind: 'failed', errorCode: Errors.UNKNOWN_SERVER_ERROR, reason };
  }

  /** Adopts the leader's high watermark and log start offset, as far as this log reaches. */
  #advanceTo({ highWatermark, startOffset }: FetchedPartition): void {
    const log = this.#log;
    const before = log.highWatermark;
    // It never decreases: a newly elected leader may know a lower one.
    log.setHighWatermark(Math.max(before, Math.min(highWatermark, log.endOffset)));
    if (log.highWatermark > before) {
      this.#watchers.changed(Change.highWatermark | Change.lastStable);
    }
    if (startOffset > log.startOffset && startOffset <= log.highWatermark) {
      deleteRecordsBelow(log, startOffset);
      this.#watchers.changed(Change.logStart);
    }
  }

  #restartAt(offset: Offset): void {
    this.#logger.warn('fetch offset is below the log start of the leader, resetting the log', {
      endOffset: this.#log.endOffset,
      leaderStartOffset: offset,
    });
    this.#log.truncateFullyAndStartAt(offset);
    this.#watchers.changed(Change.logStart);
  }

  #truncate(to: Offset): void {
    const { endOffset, highWatermark } = this.#log;
    if (to < endOffset) {
      const level = to < highWatermark ? 'warn' : 'info';
      this.#logger.log(level, 'truncating the log where it diverges from the leader', {
        leaderId: this.leaderId,
        leaderEpoch: this.leaderEpoch,
        from: endOffset,
        to,
        highWatermark,
      });
    }
    this.#log.truncateTo(to);
    if (to < highWatermark) this.#watchers.changed(Change.highWatermark | Change.lastStable);
  }
}

/**
 * Where to truncate after the leader responded that `diverging.epoch` is the last common epoch and
 * ends at `diverging.endOffset`. If this log does not have that epoch, it is truncated to the end
 * of the next lower one, and the next fetch finds out more (KIP-279).
 */
export function truncationOffset(
  log: Pick<Log, 'endOffset' | 'endOffsetForEpoch'>,
  diverging: EpochAndEndOffset,
): Offset {
  const own = log.endOffsetForEpoch(diverging.epoch);
  // This log has no later epoch, so only the leader's offset counts.
  if (own === undefined) return Math.min(diverging.endOffset, log.endOffset);
  if (own.epoch !== diverging.epoch) return Math.min(own.endOffset, log.endOffset);
  return Math.min(own.endOffset, diverging.endOffset, log.endOffset);
}

/** The batches of a response that can be appended. */
export type CheckedRecords =
  | { readonly kind: 'valid'; readonly bytes: Buffer }
  | { readonly kind: 'corrupt'; readonly reason: string };

/**
 * Checks the batches of a response. It leaves out an incomplete last batch, because a leader may
 * cut a response anywhere. It also leaves out everything from the first batch with a later leader
 * epoch, because a response may contain records of two leaders (KAFKA-18723).
 */
export function checkRecords(records: Buffer | null, leaderEpoch: LeaderEpoch): CheckedRecords {
  if (records === null) return { kind: 'valid', bytes: NO_BYTES };
  let end = 0;
  while (end < records.length) {
    const size = batchSizeAt(records, end, records.length);
    if (size === TORN) break;
    if (size < 0) return { kind: 'corrupt', reason: `there is no batch at byte ${end}` };
    if (!hasValidChecksum(records, end, size)) {
      const offset = batch.baseOffset(records, end);
      return { kind: 'corrupt', reason: `the batch at offset ${offset} has a wrong checksum` };
    }
    if (batch.magic(records, end) === 2 && batch.leaderEpoch(records, end) > leaderEpoch) break;
    end += size;
  }
  return { kind: 'valid', bytes: records.subarray(0, end) };
}

function hasValidChecksum(records: Buffer, at: number, size: number): boolean {
  if (batch.magic(records, at) === 2) return batch.hasValidCrc(records, at);
  return hasValidLegacyCrc(records, at, size);
}

/** Appends batches that were read from another log, which may start inside the first batch. */
export function appendFetched(log: Log, bytes: Buffer): void {
  if (bytes.length === 0) return;
  const baseOffset = batch.baseOffset(bytes, 0);
  const isEmpty = log.startOffset === log.endOffset;
  // If the leader's log starts inside the first batch, this log must start at that batch.
  if (isEmpty && baseOffset < log.startOffset) log.truncateFullyAndStartAt(baseOffset);
  log.appendAsFollower(bytes);
}
