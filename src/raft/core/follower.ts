/** How followers and observers fetch the log and snapshots, and how they look for the leader. */
import type { NodeId } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { FollowerState, UnattachedState } from './epoch-state';
import type { InboundResponse, OutboundRequest } from './messages';
import { NEVER } from './request-manager';
import {
  type Core,
  logEvent,
  MAX_KRAFT_VERSION,
  MIN_KRAFT_VERSION,
  requestFlush,
  selfAsVoter,
  selfIsVoter,
  trySend,
} from './shared-state';
import { transitionToProspective } from './transitions';
import { type Destination, destinationOf, voterNeedsUpdate } from './voter-set';

/** The interval between Fetches while this node has not applied all committed records. */
const APPLYING_FETCH_INTERVAL_MS = 100;

/** When the leader's process exits, each voter delays its election by a random part of this. */
const ELECTION_SPREAD_MS = 150;

type FetchResponse = Extract<InboundResponse, { kind: 'fetch' }>;
type FetchSnapshotResponse = Extract<InboundResponse, { kind: 'fetch-snapshot' }>;

/** Returns the deadline for the next call. */
export function pollUnattached(
  core: Core,
  state: UnattachedState,
  nowMs: MonotonicMs,
): MonotonicMs {
  const isVoter = selfIsVoter(core);
  if (core.isInstalling || (isVoter && core.isShuttingDown)) return NEVER;
  if (isVoter && nowMs >= state.electionAtMs) {
    transitionToProspective(core, nowMs);
    return nowMs;
  }
  const fetchAtMs = fetchFromAnyBootstrap(core, nowMs);
  return Math.min(fetchAtMs, isVoter ? state.electionAtMs : NEVER) as MonotonicMs;
}

/** Returns the deadline for the next call. */
export function pollFollower(core: Core, state: FollowerState, nowMs: MonotonicMs): MonotonicMs {
  if (core.isShuttingDown || core.isInstalling) return NEVER;
  const isVoter = selfIsVoter(core);
  if (isVoter && nowMs >= state.fetchTimeoutAtMs) {
    logEvent(core, 'info', 'quorum leader lost', { leaderId: state.leaderId, epoch: state.epoch });
    transitionToProspective(core, nowMs);
    return nowMs;
  }
  const workAtMs =
    nowMs >= state.updateVoterAtMs
      ? updateMembership(core, state, isVoter, nowMs)
      : fetchFromBestNode(core, state, nowMs);
  return Math.min(workAtMs, isVoter ? state.fetchTimeoutAtMs : NEVER) as MonotonicMs;
}

/** The response has no error. Returns false if it was not useful. */
export function handleFetchResponse(
  core: Core,
  state: FollowerState,
  response: FetchResponse,
  nowMs: MonotonicMs,
): boolean {
  const { outcome } = response;
  switch (outcome.kind) {
    case 'diverging': {
      const offset = core.log.truncationOffset(outcome.at);
      if (offset < (core.highWatermark ?? 0)) {
        logEvent(core, 'error', 'leader asked to truncate committed records', {
          offset,
          highWatermark: core.highWatermark,
        });
        return false;
      }
      truncate(core, offset);
      logEvent(core, 'info', 'metadata log truncated', { offset, leaderId: state.leaderId });
      break;
    }
    case 'snapshot':
      if (outcome.id.epoch < 0 || outcome.id.offset < 0) {
        logEvent(core, 'error', 'leader sent a metadata snapshot without id', { ...outcome.id });
        return false;
      }
      beginSnapshot(core, state, outcome.id);
      break;
    case 'batches':
      if (!append(core, state, outcome.batches)) return false;
      if (response.highWatermark >= 0) advanceHighWatermark(core, response.highWatermark);
      break;
  }
  recordFetch(core, state, nowMs);
  return true;
}

/** The response has the next part of the snapshot, or the leader has deleted the snapshot. */
export function handleFetchSnapshotResponse(
  core: Core,
  state: FollowerState,
  response: FetchSnapshotResponse,
  nowMs: MonotonicMs,
): boolean {
  const fetching = state.fetchingSnapshot;
  if (fetching === undefined) return true;
  const { id } = fetching;
  const isGone = response.error === 'SNAPSHOT_NOT_FOUND' || response.snapshot.offset < 0;
  const isWhole = fetching.position === response.size;
  const isExpected =
    response.snapshot.offset === id.offset &&
    response.snapshot.epoch === id.epoch &&
    response.position === fetching.position &&
    fetching.position + response.bytes.length <= response.size &&
    (response.bytes.length > 0 || isWhole);
  if (isGone || response.error === 'POSITION_OUT_OF_RANGE' || !isExpected) {
    logEvent(core, isGone ? 'info' : 'error', 'metadata snapshot download cancelled', {
      ...id,
      error: response.error,
      position: fetching.position,
    });
    core.out.log.push({ kind: 'drop-snapshot', id });
    state.fetchingSnapshot = undefined;
    recordFetch(core, state, nowMs);
    return isGone;
  }
  const { position } = fetching;
  core.out.log.push({ kind: 'append-snapshot', id, position, bytes: response.bytes });
  fetching.position += response.bytes.length;
  if (fetching.position === response.size) {
    core.isInstalling = true;
    core.out.log.push({ kind: 'install-snapshot', id });
  }
  recordFetch(core, state, nowMs);
  return true;
}

/**
 * The leader refuses connections, so its process has probably exited. Voters do not wait for the
 * fetch timeout then, only for a short random time so that they do not all start an election at the
 * same moment. If the leader still works, the voters that can reach it deny the pre-vote.
 */
export function onLeaderGone(core: Core, state: FollowerState, nowMs: MonotonicMs): void {
  state.hasFetchedFromLeader = false;
  const { leaderContact } = core;
  if (leaderContact?.nodeId === state.leaderId) {
    core.leaderContact = { ...leaderContact, goneAtMs: leaderContact.goneAtMs ?? nowMs };
  }
  const atMs = after(nowMs, core.below(ELECTION_SPREAD_MS));
  if (atMs < state.fetchTimeoutAtMs) state.fetchTimeoutAtMs = atMs;
}

/** A Fetch acknowledges everything before its offset, so all of that must be durable. */
function mayFetch(core: Core): boolean {
  requestFlush(core);
  return core.flushedEnd >= core.log.endOffset && !core.isInstalling;
}

function advanceHighWatermark(core: Core, leaderHighWatermark: number): void {
  const highWatermark = Math.min(leaderHighWatermark, core.log.endOffset);
  if (highWatermark > (core.highWatermark ?? -1)) core.highWatermark = highWatermark;
  core.isCaughtUp ||= leaderHighWatermark <= core.log.endOffset;
}

function recordFetch(core: Core, state: FollowerState, nowMs: MonotonicMs): void {
  state.fetchTimeoutAtMs = after(nowMs, core.settings.fetchTimeoutMs);
  state.hasFetchedFromLeader = true;
  core.leaderContact = { nodeId: state.leaderId, atMs: nowMs };
}

function append(
  core: Core,
  state: FollowerState,
  batches: Extract<FetchResponse['outcome'], { kind: 'batches' }>['batches'],
): boolean {
  if (batches.length === 0) return true;
  const accepted = [];
  let end = core.log.end;
  for (const batch of batches) {
    // The leader of this epoch cannot have records of a later one.
    const fits =
      batch.baseOffset === end.offset && batch.epoch >= end.epoch && batch.epoch <= state.epoch;
    if (!fits) break;
    accepted.push(batch);
    end = { offset: batch.lastOffset + 1, epoch: batch.epoch };
  }
  if (accepted.length < batches.length) {
    logEvent(core, 'error', 'fetched metadata batches rejected', {
      endOffset: end.offset,
      epoch: state.epoch,
    });
  }
  if (accepted.length === 0) return false;
  core.out.log.push({ kind: 'append-fetched', batches: accepted });
  for (const { baseOffset, lastOffset, epoch, records } of accepted) {
    core.log.append(baseOffset, lastOffset, epoch);
    core.history.add(records);
  }
  return true;
}

function truncate(core: Core, offset: number): void {
  if (offset >= core.log.endOffset) return;
  core.out.log.push({ kind: 'truncate', offset });
  core.log.truncateTo(offset);
  core.history.truncateTo(offset);
  core.flushedEnd = Math.min(core.flushedEnd, offset);
}

function beginSnapshot(
  core: Core,
  state: FollowerState,
  id: { offset: number; epoch: number },
): void {
  if (core.log.hasSnapshot(id)) {
    logEvent(core, 'info', 'metadata snapshot exists already', { ...id });
    return;
  }
  logEvent(core, 'info', 'fetching metadata snapshot', { ...id, leaderId: state.leaderId });
  state.fetchingSnapshot = { id, position: 0 };
  core.out.log.push({ kind: 'begin-snapshot', id });
}

/** If the leader does not respond, a bootstrap server may know the new one. */
function fetchFromBestNode(core: Core, state: FollowerState, nowMs: MonotonicMs): MonotonicMs {
  const { requests } = core;
  const leader = leaderDestination(core, state);
  if (leader === undefined) return fetchFromAnyBootstrap(core, nowMs);
  if (requests.hasTimedOut(leader.id, nowMs)) {
    requests.reset(leader.id);
    return fetchFromAnyBootstrap(core, nowMs);
  }
  if (requests.isBackingOff(leader.id, nowMs)) return fetchFromAnyBootstrap(core, nowMs);
  if (requests.hasAnyWaiting(nowMs)) return requests.bootstrapAtMs(nowMs);
  const fetching = state.fetchingSnapshot;
  if (fetching === undefined) {
    if (!mayFetch(core)) return NEVER;
    const nextAtMs = nextFetchAtMs(core, nowMs);
    if (nextAtMs > nowMs) return nextAtMs;
    return trySend(core, leader, nowMs, () => fetchRequest(core, nowMs));
  }
  return trySend(core, leader, nowMs, () => ({
    kind: 'fetch-snapshot',
    clusterId: core.clusterId,
    replica: core.self,
    epoch: state.epoch,
    snapshot: fetching.id,
    position: fetching.position,
    maxBytes: core.settings.fetchSnapshotMaxBytes,
  }));
}

function fetchFromAnyBootstrap(core: Core, nowMs: MonotonicMs): MonotonicMs {
  if (!mayFetch(core)) return NEVER;
  const server = core.requests.readyBootstrapServer(nowMs);
  if (server === undefined) return core.requests.bootstrapAtMs(nowMs);
  return trySend(core, server, nowMs, () => fetchRequest(core, nowMs));
}

/**
 * A leader responds at once to a replica that reports an older high watermark. A replica that still
 * applies committed records reports one, so it would fetch in a busy loop. It pauses between
 * Fetches that start at the same offset.
 */
function nextFetchAtMs(core: Core, nowMs: MonotonicMs): MonotonicMs {
  const { appliedEnd, highWatermark, lastFetch } = core;
  const isApplied = appliedEnd === undefined || appliedEnd >= (highWatermark ?? 0);
  if (isApplied || lastFetch === undefined || lastFetch.offset !== core.log.endOffset) return nowMs;
  return after(lastFetch.atMs, APPLYING_FETCH_INTERVAL_MS);
}

function fetchRequest(core: Core, nowMs: MonotonicMs): OutboundRequest {
  const { offset, epoch } = core.log.end;
  const { highWatermark = -1, appliedEnd = highWatermark } = core;
  core.lastFetch = { offset, atMs: nowMs };
  return {
    kind: 'fetch',
    clusterId: core.clusterId,
    replica: core.self,
    epoch: core.state.epoch,
    fetchOffset: offset,
    lastFetchedEpoch: epoch,
    highWatermark: Math.min(highWatermark, appliedEnd),
    maxWaitMs: core.settings.fetchMaxWaitMs,
    maxBytes: core.settings.fetchMaxBytes,
  };
}

/** A voter updates its own entry; with auto-join, another controller joins the voters (KIP-853). */
function updateMembership(
  core: Core,
  state: FollowerState,
  isVoter: boolean,
  nowMs: MonotonicMs,
): MonotonicMs {
  const request = isVoter ? updateVoterRequest(core, state) : joinRequest(core);
  const leader = leaderDestination(core, state);
  if (request === undefined || leader === undefined) {
    state.updateVoterAtMs = after(nowMs, core.settings.fetchTimeoutMs);
    return fetchFromBestNode(core, state, nowMs);
  }
  if (!core.requests.isReady(leader.id, nowMs)) return core.requests.readyAtMs(leader.id, nowMs);
  state.updateVoterAtMs = after(nowMs, core.settings.fetchTimeoutMs);
  return trySend(core, leader, nowMs, () => request);
}

function updateVoterRequest(core: Core, state: FollowerState): OutboundRequest | undefined {
  const isDynamic = core.history.lastKraftVersion > 0;
  // In a static quorum the log contains no voters, so each leader has to be told.
  const isNeeded = isDynamic
    ? voterNeedsUpdate(core.history.lastVoters, selfAsVoter(core))
    : !state.hasUpdatedLeader;
  if (!isNeeded) return undefined;
  return {
    kind: 'update-voter',
    clusterId: core.clusterId,
    epoch: state.epoch,
    voter: core.self,
    endpoints: core.endpoints,
    minKraftVersion: MIN_KRAFT_VERSION,
    maxKraftVersion: MAX_KRAFT_VERSION,
  };
}

function joinRequest(core: Core): OutboundRequest | undefined {
  const { settings, history, self, clusterId } = core;
  const mayJoin = settings.autoJoinIsEnabled && core.canBecomeVoter && history.lastKraftVersion > 0;
  if (!mayJoin) return undefined;
  const stale = history.lastVoters.get(self.id);
  // This node has a new disk, so its old entry must be removed first.
  if (stale !== undefined) return { kind: 'remove-voter', clusterId, voter: stale.key };
  return {
    kind: 'add-voter',
    clusterId,
    timeoutMs: settings.requestTimeoutMs,
    voter: self,
    endpoints: core.endpoints,
    ackWhenCommitted: false,
  };
}

const leaderDestination = (core: Core, state: FollowerState): Destination | undefined =>
  destinationOf(state.leaderId as NodeId, state.leaderEndpoints, core.listenerName);
