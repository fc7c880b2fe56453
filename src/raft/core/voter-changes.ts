/**
 * How the leader adds, removes and updates voters, one change at a time (KIP-853), and upgrades
 * kraft.version, which makes this possible.
 */
import { after, type MonotonicMs } from '../../base/times';
import type { ErrorName } from '../../protocol/errors';
import { isCaughtUp, type LeaderState, recordVoterFetch, type VoterChange } from './leader-state';
import type {
  AddVoterRequest,
  ControlRecord,
  InboundResponse,
  QuorumResponse,
  RemoveVoterRequest,
  UpdateVoterRequest,
} from './messages';
import {
  appendControlRecords,
  type Core,
  knownLeader,
  logEvent,
  respond,
  type Ticket,
  trySend,
} from './shared-state';
import { checkLeaderRequest, isOfThisCluster } from './validation';
import {
  describeReplica,
  destinationOf,
  sameVoters,
  type Voter,
  type VoterSet,
  withoutVoter,
  withUpdatedVoter,
  withVoter,
} from './voter-set';

interface Rejection {
  readonly error: ErrorName;
  readonly message: string;
}

/** First queries the new voter's supported kraft.version; `handleApiVersionsResponse` continues. */
export function handleAddVoterRequest(
  core: Core,
  ticket: Ticket,
  request: AddVoterRequest,
  nowMs: MonotonicMs,
): QuorumResponse | undefined {
  if (!isOfThisCluster(core, request.clusterId)) return rejectCluster(core, 'add-voter');
  const { state } = core;
  const leaderError = checkLeaderRequest(core, state.epoch);
  if (leaderError !== undefined || state.kind !== 'leader') {
    const error = leaderError ?? 'NOT_LEADER_OR_FOLLOWER';
    return { kind: 'add-voter', error };
  }
  const rejection = checkAddVoter(core, state, request);
  if (rejection !== undefined) return { kind: 'add-voter', ...rejection };
  const destination = destinationOf(request.voter.id, request.endpoints, core.listenerName);
  if (destination === undefined || !core.requests.isReady(destination.id, nowMs)) {
    return {
      kind: 'add-voter',
      error: 'REQUEST_TIMED_OUT',
      message: `The leader cannot contact ${describeReplica(request.voter)} right now. Try again.`,
    };
  }
  const expiresAtMs = trySend(core, destination, nowMs, () => ({ kind: 'api-versions' }));
  state.change = {
    kind: 'add',
    voter: request.voter,
    endpoints: request.endpoints,
    ackWhenCommitted: request.ackWhenCommitted,
    ticket,
    lastOffset: undefined,
    expiresAtMs,
  };
  return undefined;
}

/**
 * Adds the new voter if it supports the kraft.version and is caught up. Returns false to apply a
 * backoff.
 */
export function handleApiVersionsResponse(
  core: Core,
  fromId: number,
  response: Extract<InboundResponse, { kind: 'api-versions' | 'failed' }>,
  nowMs: MonotonicMs,
): boolean {
  const { state } = core;
  if (state.kind !== 'leader') return true;
  const { change } = state;
  if (change?.kind !== 'add' || change.lastOffset !== undefined || change.voter.id !== fromId) {
    return true;
  }
  if (response.kind === 'failed' || response.error !== 'NONE') {
    rejectNewVoter(core, state, change, {
      error: 'REQUEST_TIMED_OUT',
      message: `The new voter's ApiVersions failed with ${response.error}`,
    });
    return false;
  }
  const rejection = checkNewVoter(core, state, change, response.kraftVersions, nowMs);
  if (rejection !== undefined) {
    rejectNewVoter(core, state, change, rejection);
    return true;
  }
  const voters = withVoter(core.history.lastVoters, {
    key: change.voter,
    endpoints: change.endpoints,
    minKraftVersion: response.kraftVersions?.min ?? 0,
    maxKraftVersion: response.kraftVersions?.max ?? 0,
  });
  if (voters === undefined) {
    rejectNewVoter(core, state, change, duplicate(change.voter));
    return true;
  }
  change.lastOffset = appendVoters(core, state, voters);
  if (!change.ackWhenCommitted && change.ticket !== undefined) {
    respond(core, change.ticket, { kind: 'add-voter', error: 'NONE' });
    change.ticket = undefined;
  }
  return true;
}

export function handleRemoveVoterRequest(
  core: Core,
  ticket: Ticket,
  request: RemoveVoterRequest,
  nowMs: MonotonicMs,
): QuorumResponse | undefined {
  if (!isOfThisCluster(core, request.clusterId)) return rejectCluster(core, 'remove-voter');
  const { state } = core;
  const leaderError = checkLeaderRequest(core, state.epoch);
  if (leaderError !== undefined || state.kind !== 'leader') {
    const error = leaderError ?? 'NOT_LEADER_OR_FOLLOWER';
    return { kind: 'remove-voter', error };
  }
  const rejection =
    request.voter.directoryId === undefined
      ? invalid(`To remove voter ${request.voter.id}, also give its directory id.`)
      : checkChange(core, state);
  if (rejection !== undefined) return { kind: 'remove-voter', ...rejection };
  const voters = withoutVoter(core.history.lastVoters, request.voter);
  if (voters === undefined) {
    return {
      kind: 'remove-voter',
      error: 'VOTER_NOT_FOUND',
      message: `${describeReplica(request.voter)} is not a voter, or it is the only one.`,
    };
  }
  const lastOffset = appendVoters(core, state, voters);
  const expiresAtMs = after(nowMs, core.settings.requestTimeoutMs);
  state.change = { kind: 'remove', ticket, lastOffset, expiresAtMs };
  return undefined;
}

/** Responds before the change is committed: the voter repeats its request until the log has it. */
export function handleUpdateVoterRequest(
  core: Core,
  request: UpdateVoterRequest,
  nowMs: MonotonicMs,
): QuorumResponse {
  const error = isOfThisCluster(core, request.clusterId)
    ? (checkLeaderRequest(core, request.epoch) ?? checkUpdate(core, request))
    : 'INCONSISTENT_CLUSTER_ID';
  const outcome = error ?? updateVoter(core, request, nowMs);
  return { kind: 'update-voter', error: outcome, leader: knownLeader(core) };
}

/** Completes a change that is committed or timed out. Returns when to call it again, if any. */
export function pollVoterChange(
  core: Core,
  state: LeaderState,
  nowMs: MonotonicMs,
): MonotonicMs | undefined {
  const { change, highWatermark } = state;
  if (change === undefined) return undefined;
  if (change.lastOffset !== undefined && (highWatermark ?? 0) > change.lastOffset) {
    completeChange(core, state, change, { error: 'NONE' });
    return undefined;
  }
  if (nowMs < change.expiresAtMs) return change.expiresAtMs;
  completeChange(core, state, change, { error: 'REQUEST_TIMED_OUT' });
  return undefined;
}

export function failVoterChange(core: Core, state: LeaderState, error: ErrorName): void {
  if (state.change !== undefined) completeChange(core, state, state.change, { error });
}

/**
 * Upgrades kraft.version from 0 to `level` (UpdateFeatures). Fails until all voters have sent their
 * directory ids and supported levels to this leader.
 */
export function upgradeKraftVersion(
  core: Core,
  state: LeaderState,
  level: number,
  validateOnly: boolean,
): ErrorName {
  const { upgrade } = state;
  const persisted = core.history.lastKraftVersion;
  if (upgrade?.kind === 'version')
    return upgrade.level === level ? 'NONE' : 'INVALID_UPDATE_VERSION';
  if (persisted === level) return 'NONE';
  if (persisted > level || upgrade === undefined) return 'INVALID_UPDATE_VERSION';
  const { voters } = upgrade;
  for (const { key, minKraftVersion, maxKraftVersion } of voters.values()) {
    const isReady =
      key.directoryId !== undefined && minKraftVersion <= level && maxKraftVersion >= level;
    if (!isReady) return 'INVALID_UPDATE_VERSION';
  }
  if (validateOnly) return 'NONE';
  state.upgrade = { kind: 'version', level };
  const records: ControlRecord[] = [{ kind: 'kraft-version', level }];
  if (!sameVoters(voters, core.history.lastVoters)) records.push({ kind: 'voters', voters });
  appendControlRecords(core, state.epoch, records);
  return 'NONE';
}

function checkAddVoter(core: Core, state: LeaderState, request: AddVoterRequest) {
  if (request.voter.directoryId === undefined || request.voter.id < 0) {
    return invalid('A new voter needs a node id of 0 or more and a directory id.');
  }
  if (destinationOf(request.voter.id, request.endpoints, core.listenerName) === undefined) {
    return invalid(`The new voter needs an endpoint for the listener ${core.listenerName}.`);
  }
  const rejection = checkChange(core, state);
  if (rejection !== undefined) return rejection;
  return core.history.lastVoters.has(request.voter.id) ? duplicate(request.voter) : undefined;
}

/** Checks what both adding and removing a voter require. */
function checkChange(core: Core, state: LeaderState): Rejection | undefined {
  if (state.change !== undefined) {
    return timedOut('Another change of the voters is in progress.');
  }
  if (state.highWatermark === undefined) {
    return timedOut('The leader is new and has not committed a record yet.');
  }
  const { lastKraftVersion } = core.history;
  if (lastKraftVersion < 1) {
    return {
      error: 'UNSUPPORTED_VERSION',
      message: `The voters are fixed at kraft.version ${lastKraftVersion}. Upgrade it to 1 first.`,
    };
  }
  if (!votersAreCommitted(core, state)) {
    return timedOut('The current set of voters is not committed yet.');
  }
  return undefined;
}

function votersAreCommitted(core: Core, state: LeaderState): boolean {
  const last = core.history.lastVotersInLog;
  return last !== undefined && last.offset < (state.highWatermark ?? 0);
}

function checkNewVoter(
  core: Core,
  state: LeaderState,
  change: Extract<VoterChange, { kind: 'add' }>,
  supported: { readonly min: number; readonly max: number } | undefined,
  nowMs: MonotonicMs,
): Rejection | undefined {
  const level = core.history.lastKraftVersion;
  const { min, max } = supported ?? { min: 0, max: 0 };
  if (level < min || level > max) {
    return invalid(
      `The quorum uses kraft.version ${level}, but ${describeReplica(change.voter)} supports ` +
        `${min} to ${max}.`,
    );
  }
  if (isCaughtUp(state, change.voter, nowMs)) return undefined;
  return {
    error: 'REQUEST_TIMED_OUT',
    message: `${describeReplica(change.voter)} has not caught up with the leader. Try again later.`,
  };
}

function checkUpdate(core: Core, request: UpdateVoterRequest): ErrorName | undefined {
  const { voter, endpoints, minKraftVersion, maxKraftVersion } = request;
  const isSane =
    voter.directoryId !== undefined &&
    voter.id >= 0 &&
    destinationOf(voter.id, endpoints, core.listenerName) !== undefined &&
    minKraftVersion >= 0 &&
    maxKraftVersion >= minKraftVersion;
  return isSane ? undefined : 'INVALID_REQUEST';
}

function updateVoter(core: Core, request: UpdateVoterRequest, nowMs: MonotonicMs): ErrorName {
  const { state } = core;
  if (state.kind !== 'leader') return 'NOT_LEADER_OR_FOLLOWER';
  if (state.change !== undefined || state.highWatermark === undefined) return 'REQUEST_TIMED_OUT';
  const level = core.history.lastKraftVersion;
  const isDynamic = level > 0;
  if (isDynamic ? !votersAreCommitted(core, state) : state.upgrade?.kind !== 'voters') {
    return 'REQUEST_TIMED_OUT';
  }
  if (level < request.minKraftVersion || level > request.maxKraftVersion) return 'INVALID_REQUEST';
  const { voter: key, endpoints, minKraftVersion, maxKraftVersion } = request;
  const voter: Voter = { key, endpoints, minKraftVersion, maxKraftVersion };
  const known = state.upgrade?.kind === 'voters' ? state.upgrade.voters : core.history.lastVoters;
  const voters = withUpdatedVoter(known, voter, !isDynamic);
  if (voters === undefined) return 'VOTER_NOT_FOUND';
  if (isDynamic) appendVoters(core, state, voters);
  else state.upgrade = { kind: 'voters', voters };
  recordVoterFetch(state, key, core.settings.fetchTimeoutMs, nowMs);
  return 'NONE';
}

function appendVoters(core: Core, state: LeaderState, voters: VoterSet): number {
  logEvent(core, 'info', 'quorum voters changed', {
    voters: [...voters.values()].map(({ key }) => describeReplica(key)),
  });
  return appendControlRecords(core, state.epoch, [{ kind: 'voters', voters }]);
}

function rejectNewVoter(
  core: Core,
  state: LeaderState,
  change: Extract<VoterChange, { kind: 'add' }>,
  rejection: Rejection,
): void {
  logEvent(core, 'info', 'voter not added', { voter: describeReplica(change.voter), ...rejection });
  completeChange(core, state, change, rejection);
}

function completeChange(
  core: Core,
  state: LeaderState,
  change: VoterChange,
  outcome: { readonly error: ErrorName; readonly message?: string },
): void {
  state.change = undefined;
  if (change.ticket === undefined) return;
  const kind = change.kind === 'add' ? 'add-voter' : 'remove-voter';
  respond(core, change.ticket, { kind, ...outcome });
}

function rejectCluster(core: Core, kind: 'add-voter' | 'remove-voter'): QuorumResponse {
  return { kind, error: 'INCONSISTENT_CLUSTER_ID', message: `The cluster id is ${core.clusterId}` };
}

const timedOut = (reason: string): Rejection => ({
  error: 'REQUEST_TIMED_OUT',
  message: `${reason} Try again.`,
});
const invalid = (message: string): Rejection => ({ error: 'INVALID_REQUEST', message });
const duplicate = (voter: { id: number }): Rejection => ({
  error: 'DUPLICATE_VOTER',
  message: `Node ${voter.id} is already a voter. To replace its directory, remove the voter first.`,
});
