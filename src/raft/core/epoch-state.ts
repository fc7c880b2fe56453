/**
 * The states that a node can have in the quorum, and in which of them it grants a vote.
 * `transitions.ts` changes from one state to another.
 */
import type { LeaderEpoch, NodeId } from '../../base/ids';
import type { MonotonicMs } from '../../base/times';
import type { LeaderState } from './leader-state';
import type { OffsetAndEpoch } from './log-view';
import { type Endpoint, majority, type ReplicaKey, type VoterSet } from './voter-set';

export type EpochState =
  | UnattachedState
  | ProspectiveState
  | CandidateState
  | FollowerState
  | LeaderState
  | ResignedState;

/** Knows the epoch and possibly its leader, but not where to fetch from. */
export interface UnattachedState {
  readonly kind: 'unattached';
  readonly epoch: LeaderEpoch;
  readonly leaderId: NodeId | undefined;
  readonly voted: ReplicaKey | undefined;
  /** `NEVER` if this node is not a voter. */
  readonly electionAtMs: MonotonicMs;
}

/** Asks the voters in a pre-vote whether they would elect it; the epoch stays (KIP-996). */
export interface ProspectiveState {
  readonly kind: 'prospective';
  readonly epoch: LeaderEpoch;
  readonly leaderId: NodeId | undefined;
  readonly leaderEndpoints: readonly Endpoint[];
  readonly voted: ReplicaKey | undefined;
  readonly election: Election;
  readonly electionAtMs: MonotonicMs;
  /** When to retry the voters that denied the pre-vote. */
  retryAtMs: MonotonicMs;
}

/** Has started an epoch and voted for itself. */
export interface CandidateState {
  readonly kind: 'candidate';
  readonly epoch: LeaderEpoch;
  readonly election: Election;
  readonly electionAtMs: MonotonicMs;
  /** When to begin a new pre-vote, after a voter denied its vote. */
  retryAtMs: MonotonicMs;
}

/** Fetches from the leader. Observers (nodes that are not voters) do so too. */
export interface FollowerState {
  readonly kind: 'follower';
  readonly epoch: LeaderEpoch;
  readonly leaderId: NodeId;
  readonly leaderEndpoints: readonly Endpoint[];
  readonly voted: ReplicaKey | undefined;
  /** When to consider the leader lost, if no Fetch succeeds before. */
  fetchTimeoutAtMs: MonotonicMs;
  /** When to check again whether to send UpdateRaftVoter, or AddRaftVoter to join. */
  updateVoterAtMs: MonotonicMs;
  hasFetchedFromLeader: boolean;
  hasUpdatedLeader: boolean;
  fetchingSnapshot: FetchingSnapshot | undefined;
}

interface FetchingSnapshot {
  readonly id: OffsetAndEpoch;
  /** How many bytes were received. */
  position: number;
}

/** Was the leader of this epoch and asks the other voters to elect a new one. */
export interface ResignedState {
  readonly kind: 'resigned';
  readonly epoch: LeaderEpoch;
  readonly successors: readonly ReplicaKey[];
  /** Voters that have not responded to EndQuorumEpoch yet. */
  readonly unacknowledged: Set<NodeId>;
  readonly electionAtMs: MonotonicMs;
}

/** The votes of one election or pre-vote. */
export interface Election {
  readonly voters: VoterSet;
  readonly votes: Map<NodeId, 'granted' | 'rejected'>;
}

export const newElection = (voters: VoterSet, self: NodeId): Election => ({
  voters,
  votes: new Map([[self, 'granted']]),
});

export const isWon = (election: Election): boolean =>
  count(election, 'granted') >= majority(election.voters);

export const isLost = (election: Election): boolean =>
  election.voters.size - count(election, 'rejected') < majority(election.voters);

export const grantingVoters = (election: Election): NodeId[] =>
  [...election.votes].filter(([, vote]) => vote === 'granted').map(([id]) => id);

/** A pre-vote is not binding, so a voter that denied it may grant it later. */
export function clearRejections(election: Election): void {
  for (const [id, vote] of election.votes) if (vote === 'rejected') election.votes.delete(id);
}

export function* votersWithoutResponse(election: Election): Generator<ReplicaKey> {
  for (const voter of election.voters.values()) {
    if (!election.votes.has(voter.key.id)) yield voter.key;
  }
}

export function leaderOf(state: EpochState, self: NodeId): NodeId | undefined {
  switch (state.kind) {
    case 'unattached':
    case 'prospective':
    case 'follower':
      return state.leaderId;
    case 'leader':
    case 'resigned':
      return self;
    case 'candidate':
      return undefined;
  }
}

export function votedFor(state: EpochState, self: ReplicaKey): ReplicaKey | undefined {
  switch (state.kind) {
    case 'unattached':
    case 'prospective':
    case 'follower':
      return state.voted;
    case 'candidate':
      return self;
    case 'leader':
    case 'resigned':
      return undefined;
  }
}

/** What a node must persist across restarts so that no epoch has two leaders. */
export interface ElectionState {
  readonly epoch: LeaderEpoch;
  readonly leaderId: NodeId | undefined;
  readonly voted: ReplicaKey | undefined;
  /** Written to the files of static quorums (version 0), and never read. */
  readonly voters: readonly NodeId[];
  /** Determines the version of the file: 0 for static quorums, else 1. */
  readonly kraftVersion: number;
}

export const electionStateOf = (
  state: EpochState,
  self: ReplicaKey,
  voters: VoterSet,
  kraftVersion: number,
): ElectionState => ({
  epoch: state.epoch,
  leaderId: leaderOf(state, self.id),
  voted: votedFor(state, self),
  voters: [...voters.keys()],
  kraftVersion,
});

/**
 * Whether a node in this state grants its vote. It votes for one candidate per epoch. A pre-vote
 * does not bind it; it denies one only if it knows a leader that works, or if its log is more up to
 * date.
 */
export function canGrantVote(
  state: EpochState,
  candidate: ReplicaKey,
  isLogUpToDate: boolean,
  isPreVote: boolean,
): boolean {
  switch (state.kind) {
    case 'unattached':
    case 'prospective':
      if (isPreVote) return isLogUpToDate;
      if (state.voted !== undefined) return isSameCandidate(state.voted, candidate);
      return state.leaderId === undefined && isLogUpToDate;
    case 'follower':
      return isPreVote && !state.hasFetchedFromLeader && isLogUpToDate;
    case 'candidate':
    case 'resigned':
      return isPreVote && isLogUpToDate;
    case 'leader':
      return false;
  }
}

function isSameCandidate(voted: ReplicaKey, candidate: ReplicaKey): boolean {
  return (
    voted.id === candidate.id &&
    (voted.directoryId === undefined || voted.directoryId === candidate.directoryId)
  );
}

const count = (election: Election, vote: 'granted' | 'rejected'): number => {
  let sum = 0;
  for (const given of election.votes.values()) if (given === vote) sum++;
  return sum;
};
