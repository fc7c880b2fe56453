/**
 * The leader commits records, announces itself, and resigns. `leader-fetch.ts` serves its
 * followers; `leader-state.ts` advances the high watermark.
 */
import { after, type MonotonicMs } from '../../base/times';
import type { ResignedState } from './epoch-state';
import { completeDelayedFetches } from './leader-fetch';
import {
  type LeaderState,
  preferredSuccessors,
  updateLocalState,
  votersThatStoppedFetching,
} from './leader-state';
import { NEVER } from './request-manager';
import { type Core, destinationOfVoter, logEvent, requestFlush, trySend } from './shared-state';
import { transitionToResigned, transitionToUnattached } from './transitions';
import { pollVoterChange } from './voter-changes';
import { isVoter } from './voter-set';

/** Returns the deadline for the next call. */
export function pollLeader(core: Core, state: LeaderState, nowMs: MonotonicMs): MonotonicMs {
  const lostQuorum = state.voters.size > 1 && nowMs >= state.checkQuorumAtMs;
  if (lostQuorum) {
    logEvent(core, 'warn', 'leader lost contact with the majority of voters', {
      epoch: state.epoch,
      fetchedVoters: [...state.fetchedVoters],
      voters: [...state.voters.keys()],
    });
  }
  if (core.isShuttingDown || state.isResignRequested || lostQuorum) {
    transitionToResigned(core, preferredSuccessors(state), nowMs);
    return nowMs;
  }
  const changeAtMs = commit(core, state, nowMs);
  if (isRemoved(core, state)) {
    logEvent(core, 'info', 'leader was removed from the voters', { epoch: state.epoch });
    transitionToResigned(core, preferredSuccessors(state), nowMs);
    return nowMs;
  }
  requestFlush(core);
  return Math.min(
    changeAtMs ?? NEVER,
    sendBeginQuorumEpoch(core, state, nowMs),
    state.voters.size > 1 ? state.checkQuorumAtMs : NEVER,
    ...state.delayedFetches.map(({ expiresAtMs }) => expiresAtMs),
  ) as MonotonicMs;
}

/** Advances the high watermark and completes what waits for it; this may append more records. */
function commit(core: Core, state: LeaderState, nowMs: MonotonicMs): MonotonicMs | undefined {
  for (;;) {
    const before = state.highWatermark;
    const end = core.log.endOffset;
    updateLocalState(state, core.flushedEnd, core.history.lastVoters);
    if (state.highWatermark !== undefined) {
      core.highWatermark = Math.max(core.highWatermark ?? 0, state.highWatermark);
      core.isCaughtUp = true;
    }
    const changeAtMs = pollVoterChange(core, state, nowMs);
    completeDelayedFetches(core, state, nowMs);
    if (state.highWatermark === before && core.log.endOffset === end) return changeAtMs;
  }
}

/** A removed leader keeps leading until the new voters are committed (KIP-853). */
function isRemoved(core: Core, state: LeaderState): boolean {
  const voters = core.history.lastVotersInLog;
  if (voters === undefined || isVoter(core.history.lastVoters, core.self)) return false;
  return (state.highWatermark ?? 0) > voters.offset;
}

/** Announces the leader to voters that do not fetch from it. */
function sendBeginQuorumEpoch(core: Core, state: LeaderState, nowMs: MonotonicMs): MonotonicMs {
  if (state.voters.size === 1 && state.voters.has(core.self.id)) return NEVER;
  if (nowMs < state.beginQuorumAtMs) return state.beginQuorumAtMs;
  const periodMs = Math.floor(core.settings.fetchTimeoutMs / 2);
  for (const voter of votersThatStoppedFetching(state, periodMs, nowMs)) {
    const destination = destinationOfVoter(core, voter.id);
    if (destination === undefined) continue;
    trySend(core, destination, nowMs, () => ({
      kind: 'begin-quorum-epoch',
      clusterId: core.clusterId,
      leaderId: core.self.id,
      epoch: state.epoch,
      voter,
      leaderEndpoints: core.endpoints,
    }));
  }
  state.beginQuorumAtMs = after(nowMs, periodMs);
  return state.beginQuorumAtMs;
}

/** Asks the other voters to elect a new leader. Returns the deadline for the next call. */
export function pollResigned(core: Core, state: ResignedState, nowMs: MonotonicMs): MonotonicMs {
  let retryAtMs = NEVER;
  for (const id of state.unacknowledged) {
    const destination = destinationOfVoter(core, id);
    if (destination === undefined) continue;
    const atMs = trySend(core, destination, nowMs, () => ({
      kind: 'end-quorum-epoch',
      clusterId: core.clusterId,
      leaderId: core.self.id,
      epoch: state.epoch,
      successors: state.successors,
      leaderEndpoints: core.endpoints,
    }));
    if (atMs < retryAtMs) retryAtMs = atMs;
  }
  if (core.isShuttingDown) return retryAtMs;
  if (nowMs < state.electionAtMs) return Math.min(retryAtMs, state.electionAtMs) as MonotonicMs;
  // Use a new epoch, because in this one our responses would still name this node as the leader.
  transitionToUnattached(core, state.epoch + 1, undefined, nowMs);
  return nowMs;
}
