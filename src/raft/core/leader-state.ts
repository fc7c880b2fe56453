/**
 * The state of a leader: how far each voter and observer has fetched. The high watermark advances
 * here (`advanceHighWatermark`).
 */
import type { LeaderEpoch, NodeId, Offset } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { FetchRequest } from './messages';
import {
  compareReplicas,
  describeReplica,
  type Endpoint,
  majority,
  matchesReplica,
  type ReplicaKey,
  type VoterSet,
} from './voter-set';

/** DescribeQuorum no longer lists an observer that has not fetched for this long. */
const OBSERVER_SESSION_TIMEOUT_MS = 300_000;
/** An observer can become a voter if its last Fetch is not older than this. */
const CAUGHT_UP_WITHIN_MS = 3_600_000;
/** A leader resigns after this many fetch timeouts without Fetches of a majority. */
const CHECK_QUORUM_FACTOR = 1.5;

/** Another node that is or was the leader, and the time of its last response. */
export interface LeaderContact {
  readonly nodeId: NodeId;
  readonly atMs: MonotonicMs;
  /** When it began to refuse connections, if it does. */
  readonly goneAtMs?: MonotonicMs;
}

export interface LeaderState {
  readonly kind: 'leader';
  readonly epoch: LeaderEpoch;
  /** Offset of its LeaderChange record. Nothing in this epoch is committed before it. */
  readonly epochStartOffset: Offset;
  readonly self: ReplicaKey;
  /** The leader that this node followed before. */
  readonly previousLeader: LeaderContact | undefined;
  voters: Map<NodeId, ReplicaState>;
  /** By id and directory, as `describeReplica` writes them. */
  readonly observers: Map<string, ReplicaState>;
  highWatermark: Offset | undefined;
  /** Voters that fetched since `checkQuorumAtMs` was last postponed. */
  readonly fetchedVoters: Set<NodeId>;
  checkQuorumAtMs: MonotonicMs;
  beginQuorumAtMs: MonotonicMs;
  change: VoterChange | undefined;
  /**
   * Only with kraft.version 0. Until the upgrade: the voters as they described themselves in
   * UpdateRaftVoter. Afterwards: the new level.
   */
  upgrade:
    | { readonly kind: 'voters'; readonly voters: VoterSet }
    | { readonly kind: 'version'; readonly level: number }
    | undefined;
  isResignRequested: boolean;
  /** Fetches that wait for new records or a new high watermark. */
  delayedFetches: DelayedFetch[];
}

export interface DelayedFetch {
  readonly ticket: number;
  readonly request: FetchRequest;
  readonly highWatermark: Offset | undefined;
  readonly expiresAtMs: MonotonicMs;
}

/** The AddRaftVoter or RemoveRaftVoter request in progress. There is at most one. */
export type VoterChange =
  | {
      readonly kind: 'add';
      readonly voter: ReplicaKey;
      readonly endpoints: readonly Endpoint[];
      readonly ackWhenCommitted: boolean;
      /** Undefined after the response. */
      ticket: number | undefined;
      /** Offset of the record with the new voters; undefined until the ApiVersions response. */
      lastOffset: Offset | undefined;
      readonly expiresAtMs: MonotonicMs;
    }
  | {
      readonly kind: 'remove';
      readonly ticket: number;
      readonly lastOffset: Offset;
      readonly expiresAtMs: MonotonicMs;
    };

/** How far a replica has fetched. */
export interface ReplicaState {
  key: ReplicaKey;
  endpoints: readonly Endpoint[];
  /** Everything before this offset is durable on the replica. */
  endOffset: Offset | undefined;
  lastFetchAtMs: MonotonicMs | undefined;
  lastCaughtUpAtMs: MonotonicMs | undefined;
  leaderEndAtLastFetch: Offset | undefined;
}

export const newReplicaState = (key: ReplicaKey, endpoints: readonly Endpoint[]): ReplicaState => ({
  key,
  endpoints,
  endOffset: undefined,
  lastFetchAtMs: undefined,
  lastCaughtUpAtMs: undefined,
  leaderEndAtLastFetch: undefined,
});

/** A replica that is not a voter becomes an observer. */
function replicaStateOf(state: LeaderState, replica: ReplicaKey): ReplicaState {
  const voter = state.voters.get(replica.id);
  if (voter !== undefined && matchesReplica(voter.key, replica)) return voter;
  const name = describeReplica(replica);
  const observer = state.observers.get(name) ?? newReplicaState(replica, []);
  state.observers.set(name, observer);
  return observer;
}

/** Updates the leader's own durable end and the voters. True if the high watermark advanced. */
export function updateLocalState(
  state: LeaderState,
  flushedEnd: Offset,
  voters: VoterSet,
): boolean {
  const own = replicaStateOf(state, state.self);
  own.endOffset = Math.max(own.endOffset ?? 0, flushedEnd);
  adoptVoters(state, voters);
  return advanceHighWatermark(state);
}

/** A replica fetched from `offset`, so it has all before it. True if the high watermark rose. */
export function updateReplicaState(
  state: LeaderState,
  replica: ReplicaKey,
  offset: Offset,
  leaderEnd: Offset,
  nowMs: MonotonicMs,
): boolean {
  if (replica.id < 0) return false;
  const replicaState = replicaStateOf(state, replica);
  if (offset >= leaderEnd) replicaState.lastCaughtUpAtMs = nowMs;
  else if (
    replicaState.leaderEndAtLastFetch !== undefined &&
    replicaState.leaderEndAtLastFetch > 0 &&
    offset >= replicaState.leaderEndAtLastFetch
  ) {
    replicaState.lastCaughtUpAtMs = replicaState.lastFetchAtMs;
  }
  replicaState.leaderEndAtLastFetch = leaderEnd;
  replicaState.lastFetchAtMs = nowMs;
  replicaState.endOffset = offset;
  return state.voters.get(replica.id) === replicaState && advanceHighWatermark(state);
}

/** Records that a voter has fetched. When a majority has, the leader stays for another period. */
export function recordVoterFetch(
  state: LeaderState,
  replica: ReplicaKey,
  fetchTimeoutMs: number,
  nowMs: MonotonicMs,
): void {
  const voter = state.voters.get(replica.id);
  if (voter !== undefined && matchesReplica(voter.key, replica))
    state.fetchedVoters.add(replica.id);
  const own = state.voters.has(state.self.id) ? 1 : 0;
  if (state.fetchedVoters.size < majority(state.voters) - own) return;
  state.fetchedVoters.clear();
  state.checkQuorumAtMs = checkQuorumAt(nowMs, fetchTimeoutMs);
}

export const checkQuorumAt = (nowMs: MonotonicMs, fetchTimeoutMs: number): MonotonicMs =>
  after(nowMs, fetchTimeoutMs * CHECK_QUORUM_FACTOR);

/** The other voters, those with the longest log first. */
export function preferredSuccessors(state: LeaderState): ReplicaKey[] {
  return byDescendingEnd(state)
    .filter(({ key }) => !matchesReplica(key, state.self))
    .map(({ key }) => key);
}

/** Voters that have not fetched for `periodMs`. They may not know this leader. */
export function votersThatStoppedFetching(
  state: LeaderState,
  periodMs: number,
  nowMs: MonotonicMs,
): ReplicaKey[] {
  return [...state.voters.values()]
    .filter(
      ({ key, lastFetchAtMs }) =>
        key.id !== state.self.id &&
        (lastFetchAtMs === undefined || nowMs - lastFetchAtMs >= periodMs),
    )
    .map(({ key }) => key);
}

export function isCaughtUp(state: LeaderState, replica: ReplicaKey, nowMs: MonotonicMs): boolean {
  const observer = state.observers.get(describeReplica(replica));
  return (
    observer?.lastCaughtUpAtMs !== undefined &&
    observer.lastFetchAtMs !== undefined &&
    nowMs - observer.lastFetchAtMs < CAUGHT_UP_WITHIN_MS
  );
}

/** Removes observers that have not fetched for a long time, and returns the others. */
export function activeObservers(state: LeaderState, nowMs: MonotonicMs): ReplicaState[] {
  for (const [name, { key, lastFetchAtMs }] of state.observers) {
    const silentMs = nowMs - (lastFetchAtMs ?? Number.NEGATIVE_INFINITY);
    if (silentMs >= OBSERVER_SESSION_TIMEOUT_MS && !matchesReplica(key, state.self)) {
      state.observers.delete(name);
    }
  }
  return [...state.observers.values()];
}

function adoptVoters(state: LeaderState, voters: VoterSet): void {
  const before = new Map(state.voters);
  const updated = new Map<NodeId, ReplicaState>();
  for (const { key, endpoints } of voters.values()) {
    const known = state.voters.get(key.id);
    const replicaState =
      known !== undefined && matchesReplica(known.key, key)
        ? known
        : (state.observers.get(describeReplica(key)) ?? newReplicaState(key, endpoints));
    if (replicaState === known) before.delete(key.id);
    state.observers.delete(describeReplica(key));
    replicaState.key = key;
    replicaState.endpoints = endpoints;
    updated.set(key.id, replicaState);
  }
  state.voters = updated;
  for (const replicaState of before.values()) {
    replicaState.endpoints = [];
    state.observers.set(describeReplica(replicaState.key), replicaState);
  }
}

function advanceHighWatermark(state: LeaderState): boolean {
  const decisive = byDescendingEnd(state)[Math.floor(state.voters.size / 2)]?.endOffset;
  // Records of earlier epochs are committed only together with one of this epoch (Raft, 5.4.2).
  if (decisive === undefined || decisive <= state.epochStartOffset) return false;
  if (state.highWatermark !== undefined && decisive <= state.highWatermark) return false;
  state.highWatermark = decisive;
  return true;
}

function byDescendingEnd(state: LeaderState): ReplicaState[] {
  return [...state.voters.values()].sort(
    (one, other) =>
      (other.endOffset ?? -1) - (one.endOffset ?? -1) || compareReplicas(one.key, other.key),
  );
}
