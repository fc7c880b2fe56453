/**
 * The transitions between the states of a node, and its initial state (KIP-595, KIP-996):
 *
 * - unattached → prospective (election timeout), follower (leader found), unattached (newer epoch)
 * - prospective → candidate (pre-vote won), follower or unattached (lost, timeout, newer epoch)
 * - candidate → leader (won), prospective (timeout), follower or unattached (newer epoch)
 * - leader → resigned (no majority, or on request), follower or unattached (newer epoch)
 * - follower → prospective (leader lost; voters only), follower or unattached (newer epoch)
 * - resigned → unattached (election timeout, in the next epoch), follower (leader found)
 *
 * An observer is only ever unattached or follower. A node keeps its vote within an epoch.
 */
import type { LeaderEpoch, NodeId } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { after, type MonotonicMs } from '../../base/times';
import {
  type CandidateState,
  type ElectionState,
  type EpochState,
  grantingVoters,
  isLost,
  isWon,
  leaderOf,
  newElection,
  type UnattachedState,
  votedFor,
} from './epoch-state';
import { failDelayedFetches } from './leader-fetch';
import { checkQuorumAt, type LeaderState, newReplicaState } from './leader-state';
import type { ControlRecord } from './messages';
import { NEVER } from './request-manager';
import {
  appendControlRecords,
  type Core,
  logEvent,
  randomElectionTimeoutMs,
  selfAsVoter,
  selfIsVoter,
  setState,
  setStateDurably,
} from './shared-state';
import { failVoterChange } from './voter-changes';
import {
  type Endpoint,
  endpointsOf,
  matchesReplica,
  type ReplicaKey,
  type VoterSet,
  voterNeedsUpdate,
  withUpdatedVoter,
} from './voter-set';

export function transitionToUnattached(
  core: Core,
  epoch: LeaderEpoch,
  leaderId: NodeId | undefined,
  nowMs: MonotonicMs,
): void {
  const { state } = core;
  invariant(
    epoch > state.epoch || (epoch === state.epoch && state.kind === 'prospective'),
    'a node is unattached only in a new epoch or after a lost pre-vote',
  );
  const voted = epoch === state.epoch ? votedFor(state, core.self) : undefined;
  const electionAtMs = nextElectionAtMs(core, nowMs);
  transition(core, { kind: 'unattached', epoch, leaderId, voted, electionAtMs });
}

export function transitionToFollower(
  core: Core,
  epoch: LeaderEpoch,
  leaderId: NodeId,
  leaderEndpoints: readonly Endpoint[],
  nowMs: MonotonicMs,
): void {
  const { state } = core;
  invariant(leaderId !== core.self.id, 'a node does not follow itself');
  invariant(leaderEndpoints.length > 0, 'a follower knows the endpoints of its leader');
  invariant(
    epoch > state.epoch || (epoch === state.epoch && state.kind !== 'leader'),
    'a leader follows nobody in its own epoch',
  );
  const { fetchTimeoutMs } = core.settings;
  core.lostElections = 0;
  // After a failed pre-vote, a node returns to its old leader, which may be dead.
  if (state.kind !== 'prospective' || epoch > state.epoch) core.timedOutElections = 0;
  transition(core, {
    kind: 'follower',
    epoch,
    leaderId,
    leaderEndpoints,
    voted: epoch === state.epoch ? votedFor(state, core.self) : undefined,
    fetchTimeoutAtMs: after(nowMs, fetchTimeoutMs),
    updateVoterAtMs: after(nowMs, fetchTimeoutMs),
    hasFetchedFromLeader: false,
    hasUpdatedLeader: false,
    fetchingSnapshot: undefined,
  });
}

export function transitionToProspective(core: Core, nowMs: MonotonicMs): void {
  const { state } = core;
  invariant(selfIsVoter(core), 'only voters stand for election');
  invariant(
    state.kind !== 'leader' && state.kind !== 'prospective',
    'a leader does not start an election',
  );
  const leaderEndpoints = state.kind === 'follower' ? state.leaderEndpoints : [];
  const election = newElection(core.history.lastVoters, core.self.id);
  transition(core, {
    kind: 'prospective',
    epoch: state.epoch,
    // After resigning, this is the node itself.
    leaderId: leaderOf(state, core.self.id),
    leaderEndpoints,
    voted: votedFor(state, core.self),
    election,
    electionAtMs: after(nowMs, randomElectionTimeoutMs(core)),
    retryAtMs: NEVER,
  });
  if (isWon(election)) transitionToCandidate(core, nowMs);
}

export function transitionToCandidate(core: Core, nowMs: MonotonicMs): void {
  const { state } = core;
  invariant(state.kind === 'prospective', 'a candidate has won the pre-vote');
  invariant(selfIsVoter(core), 'only voters stand for election');
  const election = newElection(core.history.lastVoters, core.self.id);
  transition(core, {
    kind: 'candidate',
    epoch: state.epoch + 1,
    election,
    electionAtMs: after(nowMs, randomElectionTimeoutMs(core)),
    retryAtMs: NEVER,
  });
  if (isWon(election)) transitionToLeader(core, nowMs);
}

export function transitionToLeader(core: Core, nowMs: MonotonicMs): void {
  const { state, history } = core;
  invariant(state.kind === 'candidate' && isWon(state.election), 'a leader has won an election');
  invariant(selfIsVoter(core), 'only voters lead');
  const voters = history.lastVoters;
  const leader = newLeader(core, state, nowMs);
  const records = firstRecords(core, voters, state);
  core.lostElections = 0;
  core.timedOutElections = 0;
  core.leaderContact = undefined;
  transition(core, leader);
  appendControlRecords(core, state.epoch, records);
}

/** `successors`: the voters that should lead next, the most suitable first. */
export function transitionToResigned(
  core: Core,
  successors: readonly ReplicaKey[],
  nowMs: MonotonicMs,
): void {
  const { state } = core;
  invariant(state.kind === 'leader', 'only a leader resigns');
  const others = [...core.history.lastVoters.keys()].filter((id) => id !== core.self.id);
  transition(core, {
    kind: 'resigned',
    epoch: state.epoch,
    successors,
    unacknowledged: new Set(others),
    electionAtMs: after(nowMs, randomElectionTimeoutMs(core)),
  });
}

/** The pre-vote failed: returns to the known leader, if it has endpoints. */
export function endPreVote(core: Core, nowMs: MonotonicMs): void {
  const { state } = core;
  invariant(state.kind === 'prospective', 'only a prospective node gives up');
  if (state.leaderId !== undefined && state.leaderEndpoints.length > 0) {
    transitionToFollower(core, state.epoch, state.leaderId, state.leaderEndpoints, nowMs);
  } else {
    transitionToUnattached(core, state.epoch, state.leaderId, nowMs);
  }
}

/** Votes for the candidate. The state stays the same, with a new election timeout. */
export function grantVote(core: Core, candidate: ReplicaKey, nowMs: MonotonicMs): void {
  const { state } = core;
  invariant(
    (state.kind === 'unattached' || state.kind === 'prospective') && state.voted === undefined,
    'a node votes once per epoch',
  );
  invariant(candidate.id !== core.self.id, 'a node does not request a vote from itself');
  const electionAtMs = after(nowMs, randomElectionTimeoutMs(core));
  if (state.kind === 'unattached') {
    setStateDurably(core, { ...state, voted: candidate, electionAtMs });
  } else {
    const election = newElection(core.history.lastVoters, core.self.id);
    setStateDurably(core, { ...state, voted: candidate, election, electionAtMs });
  }
}

function newLeader(core: Core, state: CandidateState, nowMs: MonotonicMs): LeaderState {
  const { lastVoters, lastKraftVersion } = core.history;
  const ownUpdated = withUpdatedVoter(lastVoters, selfAsVoter(core), true);
  invariant(ownUpdated !== undefined, 'a leader is a voter');
  return {
    kind: 'leader',
    epoch: state.epoch,
    epochStartOffset: core.log.endOffset,
    self: core.self,
    previousLeader: core.leaderContact,
    voters: new Map(
      [...lastVoters.values()].map(({ key, endpoints }) => [
        key.id,
        newReplicaState(key, endpoints),
      ]),
    ),
    observers: new Map(),
    // The old value may be higher than what this leader can confirm now, and must never decrease.
    highWatermark: undefined,
    fetchedVoters: new Set(),
    checkQuorumAtMs: checkQuorumAt(nowMs, core.settings.fetchTimeoutMs),
    beginQuorumAtMs: nowMs,
    change: undefined,
    upgrade: lastKraftVersion === 0 ? { kind: 'voters', voters: ownUpdated } : undefined,
    isResignRequested: false,
    delayedFetches: [],
  };
}

/** LeaderChange and, in a dynamic quorum, the voters if the log's are missing or outdated. */
function firstRecords(core: Core, voters: VoterSet, state: CandidateState): ControlRecord[] {
  const records: ControlRecord[] = [
    {
      kind: 'leader-change',
      leaderId: core.self.id,
      voters: [...voters.keys()],
      grantingVoters: grantingVoters(state.election),
    },
  ];
  const { lastKraftVersion, lastVotersInLog } = core.history;
  if (lastKraftVersion === 0) return records;
  invariant(lastVotersInLog !== undefined, 'a dynamic quorum has its voters in log or snapshot');
  // Offset -1: the voters are from the bootstrap snapshot, which other nodes may not have.
  if (lastVotersInLog.offset >= 0 && !voterNeedsUpdate(voters, selfAsVoter(core))) return records;
  const updated = withUpdatedVoter(voters, selfAsVoter(core));
  invariant(updated !== undefined, 'a leader is a voter');
  records.push({ kind: 'kraft-version', level: lastKraftVersion });
  records.push({ kind: 'voters', voters: updated });
  return records;
}

function nextElectionAtMs(core: Core, nowMs: MonotonicMs): MonotonicMs {
  const { state } = core;
  if (!selfIsVoter(core)) return NEVER;
  // Keep the remaining timeout; otherwise each higher epoch would postpone our election.
  const keepsTime =
    state.kind === 'candidate' ||
    state.kind === 'unattached' ||
    state.kind === 'resigned' ||
    (state.kind === 'prospective' && !isLost(state.election));
  if (keepsTime && state.electionAtMs !== NEVER) return state.electionAtMs;
  return after(nowMs, randomElectionTimeoutMs(core));
}

/** Changes the state and cleans up the old one. */
function transition(core: Core, next: EpochState): void {
  const { state } = core;
  if (state.kind === 'follower' && state.fetchingSnapshot !== undefined && !core.isInstalling) {
    core.out.log.push({ kind: 'drop-snapshot', id: state.fetchingSnapshot.id });
  }
  // These two states keep epoch and vote, so there is nothing to save.
  if (next.kind === 'prospective' || next.kind === 'resigned') setState(core, next);
  else setStateDurably(core, next);
  core.requests.resetAll();
  if (state.kind !== 'leader') return;
  failDelayedFetches(core, state);
  failVoterChange(core, state, 'NOT_LEADER_OR_FOLLOWER');
  logEvent(core, 'info', 'quorum leadership ended', { epoch: state.epoch });
}

export function setInitialState(
  core: Core,
  saved: ElectionState | undefined,
  nowMs: MonotonicMs,
): void {
  setStateDurably(core, chooseInitialState(core, saved, nowMs));
}

/**
 * In a new cluster, the voter with the lowest id starts an election at once; otherwise all voters
 * would wait for the election timeout. If there is a leader already, the pre-vote finds it.
 */
function startsFirstElection(core: Core): boolean {
  return core.log.endOffset === 0 && Math.min(...core.history.lastVoters.keys()) === core.self.id;
}

function chooseInitialState(
  core: Core,
  saved: ElectionState | undefined,
  nowMs: MonotonicMs,
): EpochState {
  const electionAtMs = after(nowMs, randomElectionTimeoutMs(core));
  const unattached = (epoch: number): UnattachedState => ({
    kind: 'unattached',
    epoch,
    leaderId: undefined,
    voted: undefined,
    electionAtMs: selfIsVoter(core) ? electionAtMs : NEVER,
  });
  if (saved === undefined) {
    const state = unattached(core.log.lastEpoch);
    return startsFirstElection(core) ? { ...state, electionAtMs: nowMs } : state;
  }
  const { epoch, leaderId, voted } = saved;
  if (epoch < core.log.lastEpoch) {
    logEvent(core, 'warn', 'quorum-state file is older than the log', {
      epoch,
      logEpoch: core.log.lastEpoch,
    });
    return unattached(core.log.lastEpoch);
  }
  if (leaderId === core.self.id) {
    // This node must not lead in the same epoch again: where a power loss removed records, it would
    // write different ones at the same offsets. It has also already voted in this epoch.
    const others = [...core.history.lastVoters.keys()].filter((id) => id !== core.self.id);
    const unacknowledged = new Set(others);
    return { kind: 'resigned', epoch, successors: [], unacknowledged, electionAtMs };
  }
  // A node that is no longer a voter keeps its vote, but is not a candidate.
  if (voted !== undefined && matchesReplica(voted, core.self) && selfIsVoter(core)) {
    const election = newElection(core.history.lastVoters, core.self.id);
    return { kind: 'candidate', epoch, election, electionAtMs, retryAtMs: NEVER };
  }
  const leaderEndpoints =
    leaderId === undefined ? [] : endpointsOf(core.history.lastVoters, leaderId);
  if (leaderId === undefined || leaderEndpoints.length === 0) {
    return { ...unattached(epoch), leaderId, voted };
  }
  const timesOutAtMs = after(nowMs, core.settings.fetchTimeoutMs);
  return {
    kind: 'follower',
    epoch,
    leaderId,
    leaderEndpoints,
    voted,
    fetchTimeoutAtMs: timesOutAtMs,
    updateVoterAtMs: timesOutAtMs,
    hasFetchedFromLeader: false,
    hasUpdatedLeader: false,
    fetchingSnapshot: undefined,
  };
}
