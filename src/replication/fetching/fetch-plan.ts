/**
 * Decides which partitions the next fetch request contains, and from which offsets. The work is
 * proportional to the number of changed partitions, not to the number of followed ones.
 */
import type { NodeId } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { FetchPosition } from '../partition/follower-role';
import type { Partition } from '../partition/partition';
import { isThrottled, type ReplicationQuotaManager } from '../quota-manager';
import type { FetchPartition, FetchSessionHandler } from './fetch-session-handler';
import type { PartitionFetchState } from './partition-fetch-state';

export interface FetchPlanOptions {
  readonly nodeId: NodeId;
  readonly quota: ReplicationQuotaManager;
  /** Whether requests carry our high watermarks, so that the leader reports new ones (KIP-1166). */
  readonly sendsHighWatermark: boolean;
  /** The session of the main connection. */
  readonly session: FetchSessionHandler;
}

export interface RequestedPartition {
  readonly state: PartitionFetchState;
  readonly position: FetchPosition;
}

export class FetchPlan {
  readonly #options: FetchPlanOptions;
  readonly #states = new Map<string, PartitionFetchState>();
  /** What the main request fetches. The session contains the same. */
  readonly #requested = new Map<string, RequestedPartition>();
  /** Partitions whose position in the main request may be outdated. */
  readonly #changed = new Set<PartitionFetchState>();
  /** Partitions that cannot be fetched before a certain time. */
  readonly #delayed = new Map<PartitionFetchState, MonotonicMs>();

  constructor(options: FetchPlanOptions) {
    this.#options = options;
  }

  get partitionCount(): number {
    return this.#states.size;
  }

  get(key: string): PartitionFetchState | undefined {
    return this.#states.get(key);
  }

  /** Replaces the state of an earlier leader epoch. */
  add(state: PartitionFetchState): void {
    this.#states.set(state.key, state);
    this.#changed.add(state);
  }

  remove(key: string): void {
    this.#states.delete(key);
    this.#exclude(key);
  }

  /** False if the partition was removed, or has a newer leader epoch. */
  has(state: PartitionFetchState): boolean {
    return this.#states.get(state.key) === state;
  }

  /** The partition's position changed, or whether it can be fetched. */
  markChanged(state: PartitionFetchState): void {
    this.#changed.add(state);
  }

  /** Rechecks all delayed partitions. */
  retryDelayed(): void {
    for (const state of this.#delayed.keys()) this.#changed.add(state);
  }

  /** Rechecks the delayed partitions that are due. Returns when the next one is due. */
  retryDue(nowMs: MonotonicMs): MonotonicMs | undefined {
    let nextMs: MonotonicMs | undefined;
    for (const [state, atMs] of this.#delayed) {
      if (atMs <= nowMs) this.#changed.add(state);
      else if (nextMs === undefined || atMs < nextMs) nextMs = atMs;
    }
    return nextMs;
  }

  get hasDelayed(): boolean {
    return this.#delayed.size > 0;
  }

  /** True if there is certainly nothing to fetch. */
  get isEmpty(): boolean {
    return this.#changed.size + this.#requested.size === 0;
  }

  /**
   * Everything that can be fetched now, for the main connection. Also updates the session. The
   * result does not change before the next call.
   */
  mainRequest(nowMs: MonotonicMs): ReadonlyMap<string, RequestedPartition> {
    const { session } = this.#options;
    for (const state of this.#changed) {
      const position = this.has(state) ? this.#positionOf(state, nowMs) : undefined;
      if (position !== undefined) {
        this.#requested.set(state.key, { state, position });
        session.set(state.key, this.toFetchPartition({ state, position }));
      } else if (this.has(state)) {
        this.#exclude(state.key);
      } else {
        this.#delayed.delete(state);
      }
    }
    this.#changed.clear();
    return this.#requested;
  }

  /** Whether there are partitions to fetch that the main request in flight does not contain. */
  hasExpress(inFlight: ReadonlyMap<string, RequestedPartition>): boolean {
    for (const state of this.#changed) if (this.#isExpress(state, inFlight)) return true;
    return false;
  }

  /** Those of them that can be fetched now, for the express connection. */
  expressRequest(
    inFlight: ReadonlyMap<string, RequestedPartition>,
    nowMs: MonotonicMs,
  ): ReadonlyMap<string, RequestedPartition> {
    const express = new Map<string, RequestedPartition>();
    for (const state of [...this.#changed]) {
      if (!this.#isExpress(state, inFlight)) continue;
      const position = this.#positionOf(state, nowMs);
      if (position !== undefined) {
        express.set(state.key, { state, position });
      } else {
        // It is delayed. The main request may still contain it with an earlier leader epoch.
        this.#changed.delete(state);
        this.#exclude(state.key);
      }
    }
    return express;
  }

  toFetchPartition({ state, position }: RequestedPartition): FetchPartition {
    const { topicId, index } = state.partition;
    const highWatermark = this.#options.sendsHighWatermark ? position.highWatermark : undefined;
    return { topicId, partition: index, position, highWatermark };
  }

  isThrottled({ settings, index }: Partition): boolean {
    return isThrottled(settings.followerThrottledReplicas, index, this.#options.nodeId);
  }

  #isExpress(
    state: PartitionFetchState,
    inFlight: ReadonlyMap<string, RequestedPartition>,
  ): boolean {
    return this.has(state) && inFlight.get(state.key)?.state !== state;
  }

  #exclude(key: string): void {
    this.#requested.delete(key);
    this.#options.session.forget(key);
  }

  /** Undefined if the partition cannot be fetched now. */
  #positionOf(state: PartitionFetchState, nowMs: MonotonicMs): FetchPosition | undefined {
    this.#delayed.delete(state);
    if (state.isFetchingOffsets) return undefined;
    if (state.pausedUntilMs !== undefined && state.pausedUntilMs > nowMs) {
      this.#delayed.set(state, state.pausedUntilMs);
      return undefined;
    }
    if (this.#isQuotaExceeded(state)) {
      this.#delayed.set(state, after(nowMs, this.#options.quota.throttleTimeMs()));
      return undefined;
    }
    return state.followerRole.fetchPosition();
  }

  /** KIP-73: while the quota is exceeded, throttled replicas that are not in sync wait. */
  #isQuotaExceeded(state: PartitionFetchState): boolean {
    if (state.lag === 0 || !this.isThrottled(state.partition)) return false;
    return this.#options.quota.isQuotaExceeded;
  }
}
