/**
 * The leader role of a partition. It records its followers' fetches, advances the
 * high watermark, asks the controller for ISR changes and throttles replication (KIP-73).
 */
import type { BrokerEpoch, NodeId, Offset, Uuid } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { MonotonicMs } from '../../base/times';
import type { PartitionRegistration } from '../../metadata/image/topics';
import type { Clock, Logger } from '../../platform/platform';
import { Errors, errorName } from '../../protocol/errors';
import type { Log } from '../../storage/log/log';
import type { AlterPartitionManager } from '../alter-partition-manager';
import { Change, type Watchers } from '../purgatory';
import { isThrottled, type ReplicationQuotaManager } from '../quota-manager';
import { type BrokerLiveness, type FollowerFetch, LeaderState } from './leader-state';
import type { PartitionRead } from './reads';
import type { PartitionSettings } from './settings';

/** The context that all leaders on this broker share. */
export interface LeaderContext {
  readonly nodeId: NodeId;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly brokers: BrokerLiveness;
  /** `replica.lag.time.max.ms`. */
  readonly replicaLagTimeMaxMs: number;
  /** The epoch of this broker's registration; -1 = not registered yet. */
  readonly brokerEpoch: () => BrokerEpoch;
  readonly alterPartitionManager: Pick<AlterPartitionManager, 'submit'>;
  /** Limits what followers outside the ISR get from throttled partitions (KIP-73). */
  readonly leaderQuota: ReplicationQuotaManager;
}

export interface LeaderRoleOptions {
  readonly context: LeaderContext;
  readonly topicId: Uuid;
  readonly index: number;
  readonly log: Log;
  readonly watchers: Pick<Watchers, 'changed'>;
  /** Adds topic and partition to every line. */
  readonly logger: Logger;
  /** The current settings. */
  readonly settings: () => PartitionSettings;
}

/** Lasts as long as this broker is the leader, possibly over several leader epochs. */
export class LeaderRole {
  #options: LeaderRoleOptions;
  #state: LeaderState;
  #registration: PartitionRegistration;
  #hasEnded = false;

  /** Throws StorageError if the log directory fails. */
  constructor(options: LeaderRoleOptions, registration: PartitionRegistration, nowMs: MonotonicMs) {
    this.#options = options;
    this.#registration = registration;
    this.#state = new LeaderState(options.context.nodeId, options.log.endOffset);
    this.#startEpoch(registration);
    this.#update(registration, nowMs);
  }

  get state(): LeaderState {
    return this.#state;
  }

  /** The metadata image changed and this broker still leads. Throws StorageError as above. */
  applyRegistration(registration: PartitionRegistration, nowMs: MonotonicMs): void {
    if (registration.leaderEpoch > this.#registration.leaderEpoch) {
      const { endOffset } = this.#options.log;
      this.#state = this.#state.nextEpoch(endOffset, registration.isr, nowMs);
      this.#startEpoch(registration);
    }
    this.#update(registration, nowMs);
  }

  /** The log has moved to another directory. */
  replaceLog(log: Log): void {
    this.#options = { ...this.#options, log };
    // Without a record of this epoch, the copy does not contain it.
    log.startEpoch(this.#registration.leaderEpoch);
  }

  /** This broker no longer leads. Later responses of the controller are ignored. */
  end(): void {
    this.#hasEnded = true;
  }

  #startEpoch({ leaderEpoch, isRecovering, replicas }: PartitionRegistration): void {
    const { log, logger } = this.#options;
    // Stored before the first record: followers may know later epochs than our records have.
    log.startEpoch(leaderEpoch);
    // A partition with a single replica loses nothing by an unclean election.
    if (!isRecovering || replicas.length === 1) return;
    const { endOffset } = log;
    // The controller warns of this, with one line for all partitions.
    logger.debug('unclean leader election, records may be lost', { leaderEpoch, endOffset });
  }

  #update(registration: PartitionRegistration, nowMs: MonotonicMs): void {
    this.#registration = registration;
    this.#state.update(registration, nowMs);
    this.advanceHighWatermark();
  }

  /** A follower has all records below its fetch offset. This may commit them or expand the ISR. */
  recordFetch(id: NodeId, fetch: FollowerFetch): void {
    const { log, context, watchers } = this.#options;
    const lowBefore = this.lowWatermark;
    const hasMoved = this.#state.fetched(id, fetch, log.endOffset, context.clock.monotonicMs());
    if (this.#state.canJoinIsr(id, log.highWatermark, context.brokers)) {
      this.#changeIsr([...this.#state.isr, id]);
    }
    if (hasMoved) this.advanceHighWatermark();
    if (this.lowWatermark > lowBefore) watchers.changed(Change.logStart);
  }

  /** The lowest log start offset of all live replicas. */
  get lowWatermark(): Offset {
    const { log, context } = this.#options;
    return this.#state.lowWatermark(log.startOffset, context.brokers);
  }

  /** Records were appended from `offset` on. */
  appended(offset: Offset): void {
    if (this.#state.followers.size === 0) {
      // Without followers, nothing depends on the time, and the records are committed when written.
      this.#commit(this.#options.log.reportedEndOffset);
      return;
    }
    const nowMs = this.#options.context.clock.monotonicMs();
    this.#state.appended(offset, nowMs);
    this.advanceHighWatermark(nowMs);
  }

  /** Recomputes the high watermark. It never decreases. */
  advanceHighWatermark(nowMs = this.#options.context.clock.monotonicMs()): void {
    const { log, context, settings } = this.#options;
    const state = this.#state;
    const ownEnd = log.reportedEndOffset;
    const { minInsyncReplicas } = settings();
    const next = state.highWatermark(
      ownEnd,
      minInsyncReplicas,
      context.replicaLagTimeMaxMs,
      context.brokers,
      nowMs,
    );
    if (next === undefined || next <= log.highWatermark) return;
    invariant(next <= ownEnd, 'the leader has written all committed records');
    invariant(!state.isUnderMinIsr(minInsyncReplicas), 'an ISR that is too small commits nothing');
    for (const id of state.maximalIsr) {
      const endOffset = state.follower(id)?.endOffset ?? ownEnd;
      invariant(endOffset >= next, 'each replica that may be in the ISR has all committed records');
    }
    this.#commit(next);
  }

  #commit(offset: Offset): void {
    const { log, watchers } = this.#options;
    if (offset <= log.highWatermark) return;
    log.setHighWatermark(offset);
    watchers.changed(Change.highWatermark | Change.lastStable);
  }

  /** Removes followers from the ISR that have lagged for longer than `replica.lag.time.max.ms`. */
  shrinkIsr(nowMs: MonotonicMs): void {
    const { log, context, logger } = this.#options;
    const { endOffset, highWatermark } = log;
    const outOfSync = this.#state.outOfSync(endOffset, context.replicaLagTimeMaxMs, nowMs);
    if (outOfSync.length === 0) return;
    const isr = [...this.#state.isr];
    const endOf = (id: NodeId): Offset => this.#state.follower(id)?.endOffset ?? -1;
    logger.info('shrinking the ISR because replicas are lagging', {
      isr,
      endOffset,
      highWatermark,
      lagging: outOfSync.map((id) => ({ id, endOffset: endOf(id) })),
    });
    this.#changeIsr(isr.filter((id) => !outOfSync.includes(id)));
  }

  /** Asks the controller to change the ISR. The change takes effect with the metadata image. */
  #changeIsr(isr: readonly NodeId[]): void {
    const { context, topicId, index, logger } = this.#options;
    const { leaderEpoch, partitionEpoch } = this.#registration;
    const ownEpoch = context.brokerEpoch();
    const state = this.#state;
    this.#checkIsr(isr);
    const pending = state.beginIsrChange(isr);
    context.alterPartitionManager.submit({
      topicId,
      partition: index,
      leaderEpoch,
      partitionEpoch,
      // With the broker epochs, the controller can reject replicas that restarted since (KIP-903).
      isr: isr.map((id) => ({
        brokerId: id,
        brokerEpoch: id === context.nodeId ? ownEpoch : (state.follower(id)?.brokerEpoch ?? -1),
      })),
      isCurrent: () => !this.#hasEnded && this.#state === state && state.pending === pending,
      completed: (errorCode, epochInResponse) => {
        logger.debug('controller responded to an ISR change', {
          isr,
          error: errorName(errorCode),
          partitionEpoch: epochInResponse,
        });
        if (!isDefinitelyRejected(errorCode, epochInResponse, partitionEpoch)) return;
        state.cancelIsrChange();
        this.advanceHighWatermark();
      },
    });
  }

  /** Checks only what this leader changes. The rest of the ISR comes from the controller. */
  #checkIsr(isr: readonly NodeId[]): void {
    const { log, context } = this.#options;
    const state = this.#state;
    const isLeaving = state.isr.has(context.nodeId) && !isr.includes(context.nodeId);
    invariant(!isLeaving, 'a leader never removes itself from the ISR');
    for (const id of isr.filter((member) => !state.isr.has(member))) {
      const endOffset = state.follower(id)?.endOffset ?? -1;
      invariant(endOffset >= log.highWatermark, 'a new ISR member has all committed records');
      invariant(endOffset >= state.epochStartOffset, 'a new ISR member has all earlier epochs');
    }
  }

  /** KIP-73: counts a throttled replica's bytes, and removes them if the quota is exceeded. */
  applyQuota(id: NodeId, read: PartitionRead): PartitionRead {
    if (!this.#isThrottled()) return read;
    if (this.isQuotaExceededFor(id)) {
      read.slice?.release();
      return { ...read, slice: undefined, sizeInBytes: 0 };
    }
    this.#options.context.leaderQuota.record(read.sizeInBytes);
    return read;
  }

  /** Only replicas outside the ISR wait: a slow ISR member would delay every acks=all write. */
  isQuotaExceededFor(id: NodeId): boolean {
    if (!this.#isThrottled() || this.#state.isr.has(id)) return false;
    return this.#options.context.leaderQuota.isQuotaExceeded;
  }

  #isThrottled(): boolean {
    const { settings, index, context } = this.#options;
    return isThrottled(settings().leaderThrottledReplicas, index, context.nodeId);
  }
}

/**
 * Whether the response proves that no controller will ever make this ISR change. That is so if the
 * ISR was already as requested, or if a controller that knows the same partition epoch rejected the
 * change. In all other cases the next metadata image decides.
 */
function isDefinitelyRejected(
  errorCode: number,
  epochInResponse: number,
  partitionEpoch: number,
): boolean {
  if (errorCode === Errors.NONE) return epochInResponse === partitionEpoch;
  return errorCode === Errors.INELIGIBLE_REPLICA || errorCode === Errors.OPERATION_NOT_ATTEMPTED;
}
