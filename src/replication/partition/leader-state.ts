/**
 * The leader's state of a partition: the progress of each follower, which determines the high
 * watermark and the low watermark. Pure: time and the state of other brokers are arguments.
 */
import type { BrokerEpoch, NodeId, Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { type MonotonicMs, monotonicMs } from '../../base/times';
import type { PartitionRegistration } from '../../metadata/image/topics';

/** What the leader knows about one follower. */
export interface ReplicaState {
  /** Exclusive; -1 until the follower's first fetch in this leader epoch. */
  readonly endOffset: Offset;
  readonly startOffset: Offset;
  /** When the follower last had every record of the leader; see `appended`. */
  readonly caughtUpAtMs: MonotonicMs;
  /** -1 if its fetches contain none; undefined until its first fetch. */
  readonly brokerEpoch: BrokerEpoch | undefined;
  readonly fetchedAtMs: MonotonicMs;
  /** The leader's log end offset at that fetch. */
  readonly leaderEndAtFetch: Offset;
}

/** What a follower reports with each fetch. */
export interface FollowerFetch {
  readonly endOffset: Offset;
  readonly startOffset: Offset;
  readonly brokerEpoch: BrokerEpoch;
}

/** What the leader must know about other brokers, from the metadata image. */
export interface BrokerLiveness {
  /** Registered and not fenced. */
  isAlive(node: NodeId): boolean;
  /** Alive, not shutting down, and still registered with `brokerEpoch` (-1 = any). */
  isEligible(node: NodeId, brokerEpoch: BrokerEpoch | undefined): boolean;
  /** The broker has registered again since `brokerEpoch` (-1 = not given). */
  isStale(node: NodeId, brokerEpoch: BrokerEpoch): boolean;
}

/** An ISR change that was sent to the controller. Compared by identity. */
export interface PendingIsrChange {
  readonly isr: readonly NodeId[];
}

const UNKNOWN: Offset = -1;
const NEVER = monotonicMs(Number.NEGATIVE_INFINITY);

/** The state of one partition's leader in one leader epoch. */
export class LeaderState {
  #followers = new Map<NodeId, ReplicaState>();
  #isr: ReadonlySet<NodeId> = new Set();
  /** The committed ISR and the replicas that a pending change adds (KIP-497). */
  #maximalIsr: ReadonlySet<NodeId> = new Set();
  #pending: PendingIsrChange | undefined;
  #replicaCount = 0;

  constructor(
    private readonly nodeId: NodeId,
    /** The log end offset when this leader epoch began. */
    readonly epochStartOffset: Offset,
  ) {}

  /**
   * The state for the next leader epoch of the same leader. It keeps the followers' offsets, but a
   * fetch of the earlier epoch does not let a follower join the ISR.
   */
  nextEpoch(epochStartOffset: Offset, isr: readonly NodeId[], nowMs: MonotonicMs): LeaderState {
    const next = new LeaderState(this.nodeId, epochStartOffset);
    for (const [id, follower] of this.#followers) {
      const at = isr.includes(id) ? nowMs : NEVER;
      next.#followers.set(id, {
        ...follower,
        caughtUpAtMs: at,
        fetchedAtMs: at,
        leaderEndAtFetch: epochStartOffset,
      });
    }
    return next;
  }

  /** Applies replicas and ISR from the metadata image. This ends a pending ISR change. */
  update(registration: Pick<PartitionRegistration, 'replicas' | 'isr'>, nowMs: MonotonicMs): void {
    const known = this.#followers;
    this.#followers = new Map();
    for (const id of registration.replicas) {
      if (id === this.nodeId) continue;
      const isInSync = registration.isr.includes(id);
      this.#followers.set(id, known.get(id) ?? newFollower(isInSync, nowMs));
    }
    this.#isr = new Set(registration.isr);
    this.#maximalIsr = this.#isr;
    this.#pending = undefined;
    this.#replicaCount = registration.replicas.length;
  }

  /** The ISR change that is not in the metadata image yet. There is at most one. */
  get pending(): PendingIsrChange | undefined {
    return this.#pending;
  }

  /**
   * Begins an ISR change. Added replicas count from now on; removed ones count until the change is
   * in the metadata image (KIP-497).
   */
  beginIsrChange(isr: readonly NodeId[]): PendingIsrChange {
    invariant(this.#pending === undefined, 'only one ISR change is pending at a time');
    this.#pending = { isr };
    this.#maximalIsr = new Set([...this.#isr, ...isr]);
    return this.#pending;
  }

  /** The controller did not make the pending ISR change and never will. */
  cancelIsrChange(): void {
    this.#pending = undefined;
    this.#maximalIsr = this.#isr;
  }

  /**
   * Whether a follower can join the ISR: it is eligible, has all committed records, and has reached
   * the start of this leader epoch. The last condition matters because records of earlier epochs
   * may be committed above the high watermark that this leader knows.
   */
  canJoinIsr(id: NodeId, highWatermark: Offset, brokers: BrokerLiveness): boolean {
    if (this.#pending !== undefined || this.#isr.has(id)) return false;
    const follower = this.#followers.get(id);
    if (follower === undefined || follower.endOffset < highWatermark) return false;
    if (follower.endOffset < this.epochStartOffset) return false;
    return brokers.isEligible(id, follower.brokerEpoch);
  }

  /** ISR members that have lagged longer than `lagTimeMaxMs`; none while a change is pending. */
  outOfSync(leaderEnd: Offset, lagTimeMaxMs: number, nowMs: MonotonicMs): readonly NodeId[] {
    if (this.#pending !== undefined) return [];
    return [...this.#isr].filter((id) => {
      if (id === this.nodeId) return false;
      const follower = this.#followers.get(id);
      return follower === undefined || !this.isCaughtUp(follower, leaderEnd, lagTimeMaxMs, nowMs);
    });
  }

  /** The followers in the ISR from which a consumer can read at `offset` (KIP-392). */
  *inSyncFollowersAt(offset: Offset): IterableIterator<[NodeId, ReplicaState]> {
    for (const [id, follower] of this.#followers) {
      const hasOffset = follower.startOffset <= offset && follower.endOffset >= offset;
      if (hasOffset && this.#isr.has(id)) yield [id, follower];
    }
  }

  follower(id: NodeId): ReplicaState | undefined {
    return this.#followers.get(id);
  }

  get followers(): ReadonlyMap<NodeId, ReplicaState> {
    return this.#followers;
  }

  get isr(): ReadonlySet<NodeId> {
    return this.#isr;
  }

  get maximalIsr(): ReadonlySet<NodeId> {
    return this.#maximalIsr;
  }

  /** `min.insync.replicas`, but never more than the partition has replicas. */
  effectiveMinIsr(minInsyncReplicas: number): number {
    return Math.min(minInsyncReplicas, this.#replicaCount);
  }

  isUnderMinIsr(minInsyncReplicas: number): boolean {
    return this.#isr.size < this.effectiveMinIsr(minInsyncReplicas);
  }

  /** Records a follower's fetch. True if the follower's end offset changed. */
  fetched(id: NodeId, fetch: FollowerFetch, leaderEnd: Offset, nowMs: MonotonicMs): boolean {
    const before = this.#followers.get(id);
    if (before === undefined) return false;
    let caughtUpAtMs = before.caughtUpAtMs;
    if (fetch.endOffset >= leaderEnd) caughtUpAtMs = laterOf(caughtUpAtMs, nowMs);
    else if (fetch.endOffset >= before.leaderEndAtFetch) {
      // It now has every record that the leader had at its previous fetch.
      caughtUpAtMs = laterOf(caughtUpAtMs, before.fetchedAtMs);
    }
    this.#followers.set(id, {
      endOffset: fetch.endOffset,
      startOffset: fetch.startOffset,
      caughtUpAtMs,
      brokerEpoch: fetch.brokerEpoch,
      fetchedAtMs: nowMs,
      leaderEndAtFetch: leaderEnd,
    });
    return before.endOffset !== fetch.endOffset;
  }

  /**
   * Records were appended from `offset` on. An ISR member that had everything before was caught up
   * until now: while a partition is idle, only fetches from outside the ISR are recorded.
   */
  appended(offset: Offset, nowMs: MonotonicMs): void {
    for (const [id, follower] of this.#followers) {
      if (follower.endOffset !== offset || !this.#isr.has(id)) continue;
      this.#followers.set(id, { ...follower, caughtUpAtMs: laterOf(follower.caughtUpAtMs, nowMs) });
    }
  }

  /**
   * The high watermark: the lowest end offset of the replicas in the maximal ISR and of those that
   * are about to join it. Undefined if the ISR is too small; then the high watermark does not move.
   */
  highWatermark(
    ownEnd: Offset,
    minInsyncReplicas: number,
    lagTimeMaxMs: number,
    brokers: BrokerLiveness,
    nowMs: MonotonicMs,
  ): Offset | undefined {
    if (this.isUnderMinIsr(minInsyncReplicas)) return undefined;
    let lowest = ownEnd;
    for (const [id, follower] of this.#followers) {
      if (follower.endOffset >= lowest) continue;
      const isCounted =
        this.#maximalIsr.has(id) ||
        (this.isCaughtUp(follower, ownEnd, lagTimeMaxMs, nowMs) &&
          brokers.isEligible(id, follower.brokerEpoch));
      if (isCounted) lowest = follower.endOffset;
    }
    return lowest;
  }

  /** The follower has every record, or had every record at most `lagTimeMaxMs` ago. */
  isCaughtUp(
    follower: ReplicaState,
    leaderEnd: Offset,
    lagTimeMaxMs: number,
    nowMs: MonotonicMs,
  ): boolean {
    return follower.endOffset === leaderEnd || nowMs - follower.caughtUpAtMs <= lagTimeMaxMs;
  }

  /** The lowest log start offset of all live replicas: everything below it is deleted. */
  lowWatermark(ownStart: Offset, brokers: BrokerLiveness): Offset {
    let lowest = ownStart;
    for (const [id, follower] of this.#followers) {
      if (follower.startOffset < lowest && brokers.isAlive(id)) lowest = follower.startOffset;
    }
    return lowest;
  }
}

/** A follower that has not fetched yet. If it is in the ISR, it counts as caught up for now. */
function newFollower(isInSync: boolean, nowMs: MonotonicMs): ReplicaState {
  return {
    endOffset: UNKNOWN,
    startOffset: UNKNOWN,
    caughtUpAtMs: isInSync ? nowMs : NEVER,
    brokerEpoch: undefined,
    fetchedAtMs: NEVER,
    leaderEndAtFetch: UNKNOWN,
  };
}

const laterOf = (one: MonotonicMs, other: MonotonicMs): MonotonicMs => (one > other ? one : other);
