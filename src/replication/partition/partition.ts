/**
 * One replica of a partition on this broker: its log, its role as leader or follower, and its high
 * watermark. All methods are synchronous. They return Kafka's error codes; a failed disk gives
 * KAFKA_STORAGE_ERROR.
 */
import type { LeaderEpoch, NodeId, Offset, Uuid } from '../../base/ids';
import type { MonotonicMs } from '../../base/times';
import { NO_LEADER, type PartitionRegistration } from '../../metadata/image/topics';
import type { Logger } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import { CorruptLogError, isTooManyOpenFiles, StorageError } from '../../storage/errors';
import type {
  AppendOptions,
  AppendOrigin,
  EpochAndEndOffset,
  Log,
  OffsetAndTimestamp,
  VerificationGuard,
  VerificationRequest,
} from '../../storage/log/log';
import { Change, type Purgatory, type Watchers } from '../purgatory';
import { FollowerRole } from './follower-role';
import { type LeaderContext, LeaderRole } from './leader-role';
import type { LeaderState, ReplicaState } from './leader-state';
import {
  deleteRecordsBefore,
  type ExpectedLeader,
  type FollowerReadRequest,
  failedRead,
  findOffset,
  ok,
  type PartitionRead,
  type ReadRequest,
  type Rejected,
  type Result,
  readableBytes,
  readLog,
  rejected,
  storageErrorCode,
  type VisibleOffsets,
  type WaitingRead,
} from './reads';
import type { PartitionSettings } from './settings';

/** The context that all partitions on this broker share. */
export interface PartitionContext extends LeaderContext {
  readonly logger: Logger;
  readonly purgatory: Purgatory;
  /** A follower's last records are flushed, so that it can fetch again. */
  readonly readyToFetch: (partition: Partition) => void;
}

export type AppendOutcome =
  | {
      readonly kind: 'appended';
      readonly baseOffset: Offset;
      /** Inclusive. */
      readonly lastOffset: Offset;
      /** -1, except with `message.timestamp.type=LogAppendTime` and for duplicates (like Kafka). */
      readonly logAppendTimeMs: number;
    }
  | Rejected;

export class Partition {
  /** Requests that wait for a change of this partition. */
  readonly watchers: Watchers;
  readonly #logger: Logger;
  #registration: PartitionRegistration | undefined;
  #leaderRole: LeaderRole | undefined;
  #followerRole: FollowerRole | undefined;
  #log: Log | undefined;
  #settings: PartitionSettings;
  #lacksRole = false;

  constructor(
    private readonly context: PartitionContext,
    readonly topic: string,
    readonly topicId: Uuid,
    readonly index: number,
    settings: PartitionSettings,
    log: Log | undefined,
  ) {
    this.watchers = context.purgatory.newWatchers();
    this.#logger = context.logger.with({ topic, partition: index });
    this.#settings = settings;
    if (log !== undefined) this.#useLog(log);
  }

  #useLog(log: Log): void {
    this.#log = log;
    log.setListener({
      flushed: () => this.#flushed(),
      failed: () => {
        // Another directory may have the log by now.
        if (this.#log === log) this.goOffline();
      },
      startOffsetIncreased: () => this.watchers.changed(Change.logStart),
    });
  }

  /** The log has moved to another directory. It has the same records. */
  replaceLog(log: Log, nowMs: MonotonicMs): void {
    this.#useLog(log);
    this.#leaderRole?.replaceLog(log);
    // The old log no longer reports the writes that producers wait for.
    if (this.#leaderRole !== undefined) this.#flushed();
    if (this.#followerRole === undefined || this.#registration === undefined) return;
    // A follower starts again, because responses that are still to come belong to the old log.
    this.#endRole();
    this.applyRegistration(this.#registration, nowMs);
  }

  /** Undefined if its log directory failed. All requests then get KAFKA_STORAGE_ERROR. */
  get log(): Log | undefined {
    return this.#log;
  }

  get isOffline(): boolean {
    return this.#log === undefined;
  }

  get isLeader(): boolean {
    return this.#leaderRole !== undefined;
  }

  /** What the leader knows about its followers; undefined if this broker does not lead. */
  get leaderState(): LeaderState | undefined {
    return this.#leaderRole?.state;
  }

  /** Undefined if this broker leads, or if there is no leader. */
  get followerRole(): FollowerRole | undefined {
    return this.#followerRole;
  }

  /** Too many files were open to take the role. Call `applyRegistration` again later. */
  get lacksRole(): boolean {
    return this.#lacksRole;
  }

  get settings(): PartitionSettings {
    return this.#settings;
  }

  /** The partition in the metadata image; undefined before the first role. */
  get registration(): PartitionRegistration | undefined {
    return this.#registration;
  }

  /** -1 = there is no leader. */
  get leaderId(): NodeId {
    return this.#registration?.leader ?? NO_LEADER;
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#registration?.leaderEpoch ?? -1;
  }

  get highWatermark(): Offset {
    return this.#log?.highWatermark ?? -1;
  }

  /** The high watermark, or the start of the first open transaction if that is lower. */
  get lastStableOffset(): Offset {
    return this.#log?.lastStableOffset ?? -1;
  }

  get startOffset(): Offset {
    return this.#log?.startOffset ?? -1;
  }

  get endOffset(): Offset {
    return this.#log?.endOffset ?? -1;
  }

  get isUnderMinIsr(): boolean {
    return this.leaderState?.isUnderMinIsr(this.#settings.minInsyncReplicas) ?? false;
  }

  /** Becomes leader or follower as the metadata image says. Ignores an older partition epoch. */
  applyRegistration(registration: PartitionRegistration, nowMs: MonotonicMs): void {
    const before = this.#registration;
    if (before !== undefined && registration.partitionEpoch < before.partitionEpoch) return;
    const isNewEpoch = registration.leaderEpoch > (before?.leaderEpoch ?? -1);
    this.#registration = registration;
    this.#lacksRole = false;
    const log = this.#log;
    if (log === undefined) return;
    try {
      if (registration.leader === this.context.nodeId) this.#lead(log, registration, nowMs);
      else this.#follow(log, registration, isNewEpoch);
    } catch (error) {
      // A failed log directory reports itself after this turn.
      if (error instanceof CorruptLogError)
        this.#logger.error('partition log is corrupt', { error });
      else if (!(error instanceof StorageError)) throw error;
      this.#endRole();
      this.#lacksRole = isTooManyOpenFiles(error);
    }
    this.watchers.changed(Change.role);
  }

  #lead(log: Log, registration: PartitionRegistration, nowMs: MonotonicMs): void {
    if (this.#leaderRole !== undefined) {
      this.#leaderRole.applyRegistration(registration, nowMs);
      return;
    }
    this.#endRole();
    const { context, topicId, index, watchers } = this;
    const logger = this.#logger;
    const settings = () => this.#settings;
    const options = { context, topicId, index, log, watchers, logger, settings };
    this.#leaderRole = new LeaderRole(options, registration, nowMs);
  }

  #follow(log: Log, { leader, leaderEpoch }: PartitionRegistration, isNewEpoch: boolean): void {
    if (!isNewEpoch && this.#followerRole !== undefined) return;
    this.#endRole();
    if (leader === NO_LEADER) return;
    const { watchers } = this;
    const logger = this.#logger;
    this.#followerRole = new FollowerRole({ log, leaderId: leader, leaderEpoch, watchers, logger });
  }

  #endRole(): void {
    this.#leaderRole?.end();
    this.#leaderRole = undefined;
    this.#followerRole?.end();
    this.#followerRole = undefined;
  }

  applySettings(settings: PartitionSettings): void {
    this.#settings = settings;
    this.#leaderRole?.advanceHighWatermark();
    // Writes may wait for a flush that is no longer required.
    this.watchers.changed(Change.flushed);
  }

  /** The log directory failed, or this broker lost its replica. Waiting requests complete. */
  goOffline(): void {
    this.#log = undefined;
    this.#endRole();
    this.watchers.changed(Change.role);
  }

  #flushed(): void {
    this.watchers.changed(Change.flushed);
    if (this.#leaderRole !== undefined) this.#leaderRole.advanceHighWatermark();
    else this.context.readyToFetch(this);
  }

  /** The error code for a client with a stale view of the leader, in Kafka's order of checks. */
  checkLeaderEpoch(expected: ExpectedLeader): number {
    if (this.#log === undefined) return Errors.KAFKA_STORAGE_ERROR;
    if (expected.leaderEpoch !== -1) {
      if (expected.leaderEpoch < this.leaderEpoch) return Errors.FENCED_LEADER_EPOCH;
      if (expected.leaderEpoch > this.leaderEpoch) return Errors.UNKNOWN_LEADER_EPOCH;
    }
    if (expected.isLeaderRequired && !this.isLeader) return Errors.NOT_LEADER_OR_FOLLOWER;
    return Errors.NONE;
  }

  /** The error code if this replica cannot append now. */
  checkAppend(isAllAcks: boolean): number {
    if (this.#log === undefined) return Errors.KAFKA_STORAGE_ERROR;
    if (!this.isLeader) return Errors.NOT_LEADER_OR_FOLLOWER;
    return isAllAcks && this.isUnderMinIsr ? Errors.NOT_ENOUGH_REPLICAS : Errors.NONE;
  }

  /**
   * Appends batches that a coordinator on this broker built, like an acks=all write. Changes
   * offsets and epochs in `batches`.
   */
  appendAsCoordinator(batches: Buffer, checks?: AppendOptions): AppendOutcome {
    return this.#append(batches, 'coordinator', true, checks);
  }

  /**
   * Appends one validated batch of a client. Changes offsets and epochs in `batch`. A batch that
   * starts a transaction needs a verification, or it is rejected with INVALID_TXN_STATE.
   */
  appendAsLeader(batch: Buffer, isAllAcks: boolean, checks?: AppendOptions): AppendOutcome {
    return this.#append(batch, 'client', isAllAcks, checks);
  }

  #append(
    batches: Buffer,
    origin: AppendOrigin,
    isAllAcks: boolean,
    checks: AppendOptions | undefined,
  ): AppendOutcome {
    const errorCode = this.checkAppend(isAllAcks);
    const log = this.#log;
    if (errorCode !== Errors.NONE || log === undefined) return rejected(errorCode, '');
    try {
      const result = log.appendAsLeader(batches, this.leaderEpoch, origin, checks);
      if (result.outcome === 'rejected') return rejected(result.errorCode, result.message);
      const { baseOffset, lastOffset, maxTimestamp, outcome } = result;
      if (outcome === 'appended') {
        this.watchers.changed(Change.end);
        this.#leaderRole?.appended(baseOffset);
      }
      const isLogAppendTime = this.#settings.validation.timestampType === 'LogAppendTime';
      const logAppendTimeMs = outcome === 'duplicate' || isLogAppendTime ? maxTimestamp : -1;
      return { kind: 'appended', baseOffset, lastOffset, logAppendTimeMs };
    } catch (error) {
      return rejected(storageErrorCode(error), 'the log directory failed');
    }
  }

  /** Like `Log.beginVerification`, but rejected if this broker does not lead. */
  beginVerification(request: VerificationRequest): VerificationGuard | 'open' | Rejected {
    const errorCode = this.checkAppend(false);
    const log = this.#log;
    if (errorCode !== Errors.NONE || log === undefined) return rejected(errorCode, '');
    const begun = log.beginVerification(request);
    if (begun === 'open' || !('outcome' in begun)) return begun;
    return rejected(begun.errorCode, begun.message);
  }

  /**
   * The error code for an acks=all write up to `lastOffset`; undefined while in-sync replicas do
   * not have all of it.
   */
  allAcksResult(lastOffset: Offset): number | undefined {
    if (this.#log === undefined) return Errors.KAFKA_STORAGE_ERROR;
    const { leaderState } = this;
    if (leaderState === undefined) return Errors.NOT_LEADER_OR_FOLLOWER;
    if (this.#log.highWatermark <= lastOffset) return undefined;
    const minIsr = leaderState.effectiveMinIsr(this.#settings.minInsyncReplicas);
    if (leaderState.maximalIsr.size < minIsr) return Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
    return Errors.NONE;
  }

  /** The same for acks=1. With `flush.messages=1` it is undefined until the write is durable. */
  leaderAckResult(lastOffset: Offset): number | undefined {
    if (this.#log === undefined) return Errors.KAFKA_STORAGE_ERROR;
    if (!this.isLeader) return Errors.NOT_LEADER_OR_FOLLOWER;
    return this.#log.reportedEndOffset > lastOffset ? Errors.NONE : undefined;
  }

  read(request: ReadRequest): PartitionRead {
    const errorCode = this.checkLeaderEpoch(request);
    const log = this.#log;
    if (errorCode !== Errors.NONE || log === undefined) return failedRead(errorCode);
    return readLog(log, request, this.#bound(request.upTo), this.#visibleOffsets());
  }

  #visibleOffsets(): VisibleOffsets {
    const { highWatermark, lastStableOffset, startOffset } = this;
    return { highWatermark, lastStableOffset, startOffset };
  }

  #bound(upTo: ReadRequest['upTo']): Offset {
    switch (upTo) {
      case 'end':
        return this.endOffset;
      case 'high-watermark':
        return this.highWatermark;
      case 'last-stable':
        return this.lastStableOffset;
    }
  }

  /** How many bytes a waiting read could return now. Infinity if it would return an error. */
  readableBytes(waiting: WaitingRead): number {
    const log = this.#log;
    if (log === undefined || this.checkLeaderEpoch(waiting) !== Errors.NONE) return Infinity;
    return readableBytes(log, waiting, this.#bound(waiting.upTo));
  }

  /** Like `readableBytes`, but 0 while the replication quota for that follower is exceeded. */
  readableBytesForFollower(id: NodeId, waiting: WaitingRead): number {
    const bytes = this.readableBytes(waiting);
    const isThrottled = bytes !== Infinity && this.#leaderRole?.isQuotaExceededFor(id) === true;
    return isThrottled ? 0 : bytes;
  }

  /** Reads for a follower on another broker, and records its progress. */
  readForFollower(id: NodeId, request: FollowerReadRequest): PartitionRead {
    const errorCode = this.checkLeaderEpoch(request);
    const leaderRole = this.#leaderRole;
    if (errorCode !== Errors.NONE || leaderRole === undefined) return failedRead(errorCode);
    const follower = leaderRole.state.follower(id);
    if (follower === undefined) {
      // A follower that gives an epoch may know a newer assignment than we do: let it try again.
      return failedRead(
        request.leaderEpoch === -1 ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.UNKNOWN_LEADER_EPOCH,
      );
    }
    if (this.context.brokers.isStale(id, request.brokerEpoch)) {
      return failedRead(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    const read = this.read(request);
    if (read.errorCode !== Errors.NONE || read.divergingEpoch !== undefined) return read;
    // This broker may have become the leader while the request waited. Then record the fetch too:
    // the follower may not fetch again before there are new records.
    const isUnknown = follower.brokerEpoch === undefined;
    if (request.isFirstRead || isUnknown) {
      leaderRole.recordFetch(id, {
        endOffset: Number(request.fetchOffset),
        startOffset: request.startOffset,
        brokerEpoch: request.brokerEpoch,
      });
    }
    // This fetch may have advanced the high watermark. The response already contains the new one.
    const hasAdvanced = this.highWatermark > read.highWatermark;
    return leaderRole.applyQuota(id, hasAdvanced ? { ...read, ...this.#visibleOffsets() } : read);
  }

  /** Removes lagging followers from the ISR; called at intervals. */
  shrinkIsr(nowMs: MonotonicMs): void {
    this.#leaderRole?.shrinkIsr(nowMs);
  }

  /** Recomputes the high watermark, which also depends on the time and on other brokers. */
  advanceHighWatermark(): void {
    this.#leaderRole?.advanceHighWatermark();
  }

  /** The in-sync followers from which a consumer can read at `offset`; none if we do not lead. */
  inSyncFollowersAt(offset: bigint): Iterable<[NodeId, ReplicaState]> {
    return this.leaderState?.inSyncFollowersAt(Number(offset)) ?? [];
  }

  /**
   * ListOffsets. Undefined if no record has such a timestamp. `isolation` is undefined for requests
   * of replicas, which see the log up to its end. A search by timestamp starts at `from`.
   */
  offsetForTimestamp(
    timestamp: number,
    isolation: 'high-watermark' | 'last-stable' | undefined,
    expected: ExpectedLeader,
    from: Offset = 0,
  ): Result<OffsetAndTimestamp | undefined> {
    const errorCode = this.checkLeaderEpoch(expected);
    const log = this.#log;
    if (errorCode !== Errors.NONE || log === undefined) return rejected(errorCode, '');
    const bound = isolation === undefined ? log.endOffset : this.#bound(isolation);
    const epochStartOffset = this.leaderState?.epochStartOffset ?? 0;
    const isHighWatermarkBehind = isolation !== undefined && epochStartOffset > log.highWatermark;
    return findOffset(log, timestamp, bound, isHighWatermarkBehind, this.leaderEpoch, from);
  }

  /** The lookup of ListOffsets 0, see `Log.segmentOffsets`. Consumers see the high watermark. */
  segmentOffsets(
    timestamp: number,
    isConsumer: boolean,
    expected: ExpectedLeader,
  ): Result<readonly Offset[]> {
    const errorCode = this.checkLeaderEpoch(expected);
    const log = this.#log;
    if (errorCode !== Errors.NONE || log === undefined) return rejected(errorCode, '');
    const bound = isConsumer ? log.highWatermark : log.endOffset;
    const offsets = log.segmentOffsets(timestamp).map((offset) => Math.min(offset, bound));
    return ok([...new Set(offsets)]);
  }

  /** OffsetForLeaderEpoch. Undefined if the epoch is unknown. */
  endOffsetForEpoch(
    epoch: LeaderEpoch,
    expected: ExpectedLeader,
  ): Result<EpochAndEndOffset | undefined> {
    const errorCode = this.checkLeaderEpoch(expected);
    if (errorCode !== Errors.NONE) return rejected(errorCode, '');
    return ok(this.#log?.endOffsetForEpoch(epoch));
  }

  /**
   * DeleteRecords: deletes all records below `offset` (-1 = the high watermark). The deletion is
   * complete on all live replicas when the low watermark reaches `required`. With `isForced`, it
   * also works for a topic that is only compacted.
   */
  deleteRecords(
    offset: bigint,
    isForced = false,
  ): Result<{ lowWatermark: Offset; required: Offset }> {
    const log = this.#log;
    if (log === undefined) return rejected(Errors.KAFKA_STORAGE_ERROR, '');
    if (!this.isLeader) return rejected(Errors.NOT_LEADER_OR_FOLLOWER, '');
    if (!isForced && !this.#settings.log.isDeleting && this.#settings.log.isCompacting) {
      return rejected(Errors.POLICY_VIOLATION, 'cleanup.policy does not include delete');
    }
    const { startOffset } = log;
    const deleted = deleteRecordsBefore(log, offset);
    if (deleted.kind === 'rejected') return deleted;
    if (log.startOffset > startOffset) this.watchers.changed(Change.logStart);
    return ok({ lowWatermark: this.lowWatermark, required: deleted.value });
  }

  /** The lowest log start offset of all live replicas. On followers, their own. */
  get lowWatermark(): Offset {
    return this.#leaderRole?.lowWatermark ?? this.startOffset;
  }
}
