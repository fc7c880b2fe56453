/** How the leader handles Fetch and FetchSnapshot requests (KIP-595, KIP-630). */
import type { Offset } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { ErrorName } from '../../protocol/errors';
import {
  type DelayedFetch,
  type LeaderState,
  recordVoterFetch,
  updateReplicaState,
} from './leader-state';
import { BOOTSTRAP_SNAPSHOT_ID, compareOffsetAndEpoch, type Validity } from './log-view';
import type { FetchRequest, FetchResponse, FetchSnapshotRequest, QuorumResponse } from './messages';
import { type Core, knownLeader, respond, type Ticket } from './shared-state';
import { checkLeaderRequest, isOfThisCluster, WRONG_CLUSTER } from './validation';

/**
 * Undefined if there is nothing new: the response then follows with the next records or the next
 * high watermark, or after `maxWaitMs`.
 */
export function handleFetchRequest(
  core: Core,
  ticket: Ticket,
  request: FetchRequest,
  nowMs: MonotonicMs,
): QuorumResponse | undefined {
  if (!isOfThisCluster(core, request.clusterId)) return WRONG_CLUSTER;
  const error = checkFetch(core, request) ?? checkLeaderRequest(core, request.epoch);
  const { state } = core;
  if (error !== undefined || state.kind !== 'leader') {
    return emptyFetch(core, error ?? 'NOT_LEADER_OR_FOLLOWER', undefined);
  }
  const response = createFetchResponse(core, state, request, nowMs);
  const hasNews =
    response.outcome.kind !== 'nothing' ||
    request.maxWaitMs === 0 ||
    request.highWatermark < response.highWatermark;
  if (hasNews) return response;
  const expiresAtMs = after(nowMs, request.maxWaitMs);
  state.delayedFetches.push({ ticket, request, highWatermark: state.highWatermark, expiresAtMs });
  return undefined;
}

/** Responds to the delayed Fetches for which there is something new, or that have expired. */
export function completeDelayedFetches(core: Core, state: LeaderState, nowMs: MonotonicMs): void {
  if (state.delayedFetches.length === 0) return;
  const waiting: DelayedFetch[] = [];
  for (const fetch of state.delayedFetches) {
    const hasNews =
      fetch.request.fetchOffset < core.log.endOffset || fetch.highWatermark !== state.highWatermark;
    if (hasNews)
      respond(core, fetch.ticket, createFetchResponse(core, state, fetch.request, nowMs));
    else if (nowMs >= fetch.expiresAtMs) {
      respond(core, fetch.ticket, emptyFetch(core, 'NONE', state.highWatermark));
    } else waiting.push(fetch);
  }
  state.delayedFetches = waiting;
}

/** This node no longer leads, so the followers have to fetch from the new leader. */
export function failDelayedFetches(core: Core, state: LeaderState): void {
  for (const { ticket } of state.delayedFetches) {
    respond(core, ticket, emptyFetch(core, 'NOT_LEADER_OR_FOLLOWER', undefined));
  }
  state.delayedFetches = [];
}

export function handleFetchSnapshotRequest(
  core: Core,
  request: FetchSnapshotRequest,
  nowMs: MonotonicMs,
): QuorumResponse {
  if (!isOfThisCluster(core, request.clusterId)) return WRONG_CLUSTER;
  const error = checkLeaderRequest(core, request.epoch) ?? checkSnapshot(core, request);
  const response: QuorumResponse = {
    kind: 'fetch-snapshot',
    error: error ?? 'NONE',
    leader: knownLeader(core),
    snapshot: request.snapshot,
    position: request.position,
    maxBytes: request.maxBytes,
  };
  if (error === undefined && core.state.kind === 'leader' && request.replica.id !== core.self.id) {
    recordVoterFetch(core.state, request.replica, core.settings.fetchTimeoutMs, nowMs);
  }
  return response;
}

function checkFetch(core: Core, request: FetchRequest): ErrorName | undefined {
  const isSane =
    request.maxWaitMs >= 0 &&
    request.fetchOffset >= 0 &&
    request.lastFetchedEpoch >= 0 &&
    request.lastFetchedEpoch <= request.epoch &&
    // A node that looks for the leader may reach itself through a bootstrap server.
    (request.replica.id !== core.self.id || core.state.kind !== 'leader');
  return isSane ? undefined : 'INVALID_REQUEST';
}

function checkSnapshot(core: Core, request: FetchSnapshotRequest): ErrorName | undefined {
  // The bootstrap snapshot is never sent: the first leader writes its records into the log.
  const isThere =
    core.log.hasSnapshot(request.snapshot) &&
    compareOffsetAndEpoch(request.snapshot, BOOTSTRAP_SNAPSHOT_ID) !== 0;
  if (!isThere) return 'SNAPSHOT_NOT_FOUND';
  return request.position < 0 ? 'POSITION_OUT_OF_RANGE' : undefined;
}

function createFetchResponse(
  core: Core,
  state: LeaderState,
  request: FetchRequest,
  nowMs: MonotonicMs,
): FetchResponse {
  const { fetchOffset } = request;
  const validity = validate(core, request);
  if (validity.kind === 'valid') {
    updateReplicaState(state, request.replica, fetchOffset, core.log.endOffset, nowMs);
    recordVoterFetch(state, request.replica, core.settings.fetchTimeoutMs, nowMs);
  }
  const empty = emptyFetch(core, 'NONE', state.highWatermark);
  if (validity.kind !== 'valid') return { ...empty, outcome: validity };
  if (fetchOffset >= core.log.endOffset) return empty;
  return { ...empty, outcome: { kind: 'read', from: fetchOffset, maxBytes: request.maxBytes } };
}

function validate(core: Core, request: FetchRequest): Validity {
  const latest = core.log.latestSnapshot;
  const isNew = request.fetchOffset === 0;
  // An empty replica starts with the latest snapshot.
  if (isNew && latest !== undefined && compareOffsetAndEpoch(latest, BOOTSTRAP_SNAPSHOT_ID) !== 0) {
    return { kind: 'snapshot', id: latest };
  }
  return core.log.validate(request.fetchOffset, request.lastFetchedEpoch);
}

const emptyFetch = (
  core: Core,
  error: ErrorName,
  highWatermark: Offset | undefined,
): FetchResponse => ({
  kind: 'fetch',
  error,
  leader: knownLeader(core),
  highWatermark: highWatermark ?? -1,
  startOffset: core.log.startOffset,
  outcome: { kind: 'nothing' },
});
