/** Elections: how a prospective node or candidate requests votes, and how a voter responds. */
import { after, type MonotonicMs, monotonicMs } from '../../base/times';
import type { ErrorName } from '../../protocol/errors';
import {
  type CandidateState,
  canGrantVote,
  clearRejections,
  isLost,
  isWon,
  type ProspectiveState,
  votersWithoutResponse,
} from './epoch-state';
import { compareOffsetAndEpoch } from './log-view';
import type { InboundResponse, QuorumResponse, VoteRequest } from './messages';
import { NEVER } from './request-manager';
import {
  type Core,
  destinationOfVoter,
  knownLeader,
  logEvent,
  requestFlush,
  trySend,
} from './shared-state';
import {
  endPreVote,
  grantVote,
  transitionToCandidate,
  transitionToLeader,
  transitionToProspective,
  transitionToUnattached,
} from './transitions';
import { checkElectionRequest, isForSelf, isOfThisCluster, WRONG_CLUSTER } from './validation';
import { describeReplica } from './voter-set';

/** A denied vote request is retried after one to two times this delay. */
const VOTE_RETRY_MS = 100;

/** Returns the deadline for the next call. */
export function pollElection(
  core: Core,
  state: ProspectiveState | CandidateState,
  nowMs: MonotonicMs,
): MonotonicMs {
  if (!core.isShuttingDown && nowMs >= state.electionAtMs) {
    logEvent(core, 'info', 'election timed out', { state: state.kind, epoch: state.epoch });
    core.timedOutElections += 1;
    if (state.kind === 'candidate') transitionToProspective(core, nowMs);
    else endPreVote(core, nowMs);
    return nowMs;
  }
  if (!core.isShuttingDown && nowMs >= state.retryAtMs) {
    if (state.kind === 'candidate') {
      transitionToProspective(core, nowMs);
      return nowMs;
    }
    clearRejections(state.election);
    state.retryAtMs = NEVER;
  }
  const requestAtMs = requestVotes(core, state, nowMs);
  if (core.isShuttingDown) return requestAtMs;
  return monotonicMs(Math.min(requestAtMs, state.retryAtMs, state.electionAtMs));
}

export function handleVoteRequest(
  core: Core,
  request: VoteRequest,
  nowMs: MonotonicMs,
): QuorumResponse {
  if (!isOfThisCluster(core, request.clusterId)) return WRONG_CLUSTER;
  const { epoch, end, candidate, isPreVote } = request;
  // A candidate's log cannot have records of the epoch that it wants to lead. A pre-vote names the
  // current epoch, which can have some.
  const isLegal =
    end.offset >= 0 &&
    end.epoch >= 0 &&
    end.epoch < epoch + (isPreVote ? 1 : 0) &&
    candidate.id !== core.self.id;
  const error = isLegal ? checkElectionRequest(core, candidate.id, epoch) : 'INVALID_REQUEST';
  if (error !== undefined) return voteResponse(core, error, false);
  if (epoch > core.state.epoch) transitionToUnattached(core, epoch, undefined, nowMs);
  if (!isForSelf(core, request.voter)) {
    return voteResponse(core, 'INVALID_VOTER_KEY', false);
  }
  const isUpToDate = compareOffsetAndEpoch(end, core.log.end) >= 0;
  const isGranted = canGrantVote(core.state, candidate, isUpToDate, isPreVote);
  const { state } = core;
  const isUnbound =
    (state.kind === 'unattached' || state.kind === 'prospective') && state.voted === undefined;
  if (isGranted && !isPreVote && isUnbound) grantVote(core, candidate, nowMs);
  // A node that has lost only its connection to the leader requests several pre-votes a second.
  logEvent(core, isGranted || !isPreVote ? 'info' : 'debug', 'vote requested', {
    candidate: describeReplica(candidate),
    epoch,
    isPreVote,
    isGranted,
  });
  return voteResponse(core, 'NONE', isGranted);
}

/** The caller has handled errors and newer epochs. */
export function handleVoteResponse(
  core: Core,
  fromId: number,
  response: Extract<InboundResponse, { kind: 'vote' }>,
  nowMs: MonotonicMs,
): void {
  const { state } = core;
  if (state.kind !== 'prospective' && state.kind !== 'candidate') return;
  if (!state.election.voters.has(fromId)) return;
  state.election.votes.set(fromId, response.isGranted ? 'granted' : 'rejected');
  if (isWon(state.election)) {
    if (state.kind === 'prospective') transitionToCandidate(core, nowMs);
    else transitionToLeader(core, nowMs);
    return;
  }
  if (isLost(state.election)) {
    logEvent(core, 'info', 'election lost', { state: state.kind, epoch: state.epoch });
    if (state.kind === 'prospective') {
      endPreVote(core, nowMs);
      return;
    }
  }
  if (!response.isGranted) scheduleRetry(core, state, nowMs);
}

function scheduleRetry(
  core: Core,
  state: ProspectiveState | CandidateState,
  nowMs: MonotonicMs,
): void {
  if (state.kind === 'prospective') {
    // The voter may lose its leader soon and then grant the pre-vote.
    state.retryAtMs = after(nowMs, VOTE_RETRY_MS + core.below(VOTE_RETRY_MS));
  } else if (state.retryAtMs === NEVER) {
    // Two nodes were candidates at the same time. Random delays keep them from doing so again.
    const mostMs = Math.max(core.settings.electionBackoffMaxMs, 1);
    const delayMs = Math.min(VOTE_RETRY_MS * 2 ** core.lostElections, mostMs);
    core.lostElections += 1;
    state.retryAtMs = after(nowMs, delayMs + core.below(delayMs));
  }
}

function requestVotes(
  core: Core,
  state: ProspectiveState | CandidateState,
  nowMs: MonotonicMs,
): MonotonicMs {
  let retryAtMs = NEVER;
  if (isLost(state.election)) return retryAtMs;
  // Voters compare their logs with the end that we send, and vote for us again after our restart.
  // So everything before this end must be durable: a power loss must not shorten the log
  // afterwards.
  requestFlush(core);
  if (core.flushedEnd < core.log.endOffset) return retryAtMs;
  for (const voter of votersWithoutResponse(state.election)) {
    const destination = destinationOfVoter(core, voter.id);
    if (destination === undefined) continue;
    const atMs = trySend(core, destination, nowMs, () => ({
      kind: 'vote',
      clusterId: core.clusterId,
      epoch: state.epoch,
      candidate: core.self,
      voter,
      end: core.log.end,
      isPreVote: state.kind === 'prospective',
    }));
    if (atMs < retryAtMs) retryAtMs = atMs;
  }
  return retryAtMs;
}

function voteResponse(core: Core, error: ErrorName, isGranted: boolean): QuorumResponse {
  return { kind: 'vote', error, leader: knownLeader(core), isGranted };
}
