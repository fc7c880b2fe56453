/** Handles the responses of other nodes. */
import type { NodeId } from '../../base/ids';
import { unreachable } from '../../base/invariant';
import { after, type MonotonicMs } from '../../base/times';
import { handleVoteResponse } from './election';
import type { FollowerState } from './epoch-state';
import { handleFetchResponse, handleFetchSnapshotResponse, onLeaderGone } from './follower';
import type { InboundResponse } from './messages';
import { updateLeaderFromResponse } from './quorum-epoch';
import { type Core, logEvent } from './shared-state';
import { transitionToCandidate } from './transitions';
import { handleApiVersionsResponse } from './voter-changes';

/** Returns false for a useless response. The next request to this node then backs off. */
export function handleResponse(
  core: Core,
  fromId: number,
  response: InboundResponse,
  nowMs: MonotonicMs,
): boolean {
  const isAvailable = response.kind !== 'failed' || response.error !== 'BROKER_NOT_AVAILABLE';
  if (isAvailable) core.unavailable.delete(fromId);
  else if (core.isShuttingDown) core.unavailable.add(fromId);
  switch (response.kind) {
    case 'failed':
      return handleFailure(core, fromId, response, nowMs);
    case 'api-versions':
      return handleApiVersionsResponse(core, fromId, response, nowMs);
    case 'add-voter':
    case 'remove-voter':
      return handleJoinResponse(core, response, nowMs);
    default:
      return handleLeaderResponse(core, fromId, response, nowMs);
  }
}

type LeaderResponse = Extract<InboundResponse, { readonly leader: unknown }>;

function handleLeaderResponse(
  core: Core,
  fromId: number,
  response: LeaderResponse,
  nowMs: MonotonicMs,
): boolean {
  const usefulness = updateLeaderFromResponse(core, response.error, response.leader, nowMs);
  if (usefulness !== 'useful') return usefulness === 'handled';
  const { state } = core;
  switch (response.kind) {
    case 'vote':
      if (response.error !== 'NONE') return unexpected(core, response);
      handleVoteResponse(core, fromId, response, nowMs);
      return true;
    case 'begin-quorum-epoch':
      return response.error === 'NONE' || unexpected(core, response);
    case 'end-quorum-epoch':
      if (response.error !== 'NONE') return unexpected(core, response);
      if (state.kind === 'resigned') state.unacknowledged.delete(fromId);
      return true;
    case 'fetch':
      // The response named a leader without an endpoint for our listener.
      if (state.kind !== 'follower') return false;
      if (response.error !== 'NONE') return unexpected(core, response);
      return handleFetchResponse(core, state, response, nowMs);
    case 'fetch-snapshot':
      if (state.kind !== 'follower') return true;
      if (isOtherError(response.error)) return unexpected(core, response);
      return handleFetchSnapshotResponse(core, state, response, nowMs);
    case 'update-voter':
      if (state.kind !== 'follower') return true;
      // A leader of an older release does not support it, so there is no need to repeat it.
      if (response.error !== 'NONE' && response.error !== 'UNSUPPORTED_VERSION') {
        return unexpected(core, response);
      }
      state.hasUpdatedLeader = true;
      state.hasFetchedFromLeader = true;
      state.fetchTimeoutAtMs = after(nowMs, core.settings.fetchTimeoutMs);
      return true;
    default:
      return unreachable(response, 'a response of an unknown kind');
  }
}

function handleFailure(
  core: Core,
  fromId: number,
  response: Extract<InboundResponse, { kind: 'failed' }>,
  nowMs: MonotonicMs,
): boolean {
  const { state } = core;
  if (response.error === 'UNSUPPORTED_VERSION' && state.kind === 'prospective') {
    logEvent(core, 'info', 'voter does not support pre-votes', { fromId, epoch: state.epoch });
    transitionToCandidate(core, nowMs);
    return true;
  }
  if (state.kind === 'follower' && response.error === 'UNSUPPORTED_VERSION')
    state.hasUpdatedLeader = true;
  if (state.kind === 'follower' && response.isGone === true && isLeader(core, state, fromId)) {
    onLeaderGone(core, state, nowMs);
  }
  if (state.kind === 'leader') handleApiVersionsResponse(core, fromId, response, nowMs);
  if (response.error !== 'BROKER_NOT_AVAILABLE') {
    const { error } = response;
    const isDenied = error === 'CLUSTER_AUTHORIZATION_FAILED';
    const hint = isDenied ? ': add the user of this node to super.users on all nodes' : '';
    logEvent(core, 'warn', `quorum request failed${hint}`, { fromId, error });
  }
  return false;
}

/** The leader may also have been reached through a bootstrap server, whose node id is unknown. */
function isLeader(core: Core, state: FollowerState, id: NodeId): boolean {
  if (id === state.leaderId) return true;
  const server = core.requests.bootstrapServer(id);
  return state.leaderEndpoints.some(
    ({ name, host, port }) =>
      name === core.listenerName && host === server?.host && port === server.port,
  );
}

/** Response to our request to join the voters. The next attempt follows after a fetch timeout. */
function handleJoinResponse(
  core: Core,
  response: Extract<InboundResponse, { kind: 'add-voter' | 'remove-voter' }>,
  nowMs: MonotonicMs,
): boolean {
  const isSettled =
    response.error === 'NONE' ||
    response.error === 'REQUEST_TIMED_OUT' ||
    response.error === (response.kind === 'add-voter' ? 'DUPLICATE_VOTER' : 'VOTER_NOT_FOUND');
  if (!isSettled) return unexpected(core, response);
  if (core.state.kind === 'follower') {
    core.state.updateVoterAtMs = after(nowMs, core.settings.fetchTimeoutMs);
  }
  return true;
}

function isOtherError(error: string): boolean {
  return error !== 'NONE' && error !== 'SNAPSHOT_NOT_FOUND' && error !== 'POSITION_OUT_OF_RANGE';
}

function unexpected(core: Core, response: InboundResponse): false {
  logEvent(core, 'warn', 'unexpected quorum response', {
    api: response.kind,
    error: response.error,
  });
  return false;
}
