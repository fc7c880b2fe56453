/**
 * How a node learns about leaders and epochs: from BeginQuorumEpoch and EndQuorumEpoch, and from
 * the current leader in every response.
 */
import type { LeaderEpoch, NodeId } from '../../base/ids';
import { after, type MonotonicMs } from '../../base/times';
import type { ErrorName } from '../../protocol/errors';
import type {
  BeginQuorumEpochRequest,
  CurrentLeader,
  EndQuorumEpochRequest,
  QuorumResponse,
} from './messages';
import { type Core, currentLeader, knownLeader, logEvent } from './shared-state';
import { transitionToFollower, transitionToUnattached } from './transitions';
import { checkElectionRequest, isForSelf, isOfThisCluster, WRONG_CLUSTER } from './validation';
import { type Endpoint, endpointsOf, matchesReplica } from './voter-set';

export function handleBeginQuorumEpochRequest(
  core: Core,
  request: BeginQuorumEpochRequest,
  nowMs: MonotonicMs,
): QuorumResponse {
  if (!isOfThisCluster(core, request.clusterId)) return WRONG_CLUSTER;
  const { leaderId, epoch, leaderEndpoints } = request;
  let error = checkElectionRequest(core, leaderId, epoch);
  if (error === undefined) {
    const isAccepted = updateLeader(core, { leaderId, epoch, endpoints: leaderEndpoints }, nowMs);
    if (!isAccepted) error = 'UNKNOWN_SERVER_ERROR';
    else if (!isForSelf(core, request.voter)) error = 'INVALID_VOTER_KEY';
  }
  return epochResponse(core, 'begin-quorum-epoch', error);
}

/** The leader resigns. The higher this node ranks as successor, the sooner its election starts. */
export function handleEndQuorumEpochRequest(
  core: Core,
  request: EndQuorumEpochRequest,
  nowMs: MonotonicMs,
): QuorumResponse {
  if (!isOfThisCluster(core, request.clusterId)) return WRONG_CLUSTER;
  // This node shuts down too and cannot take over, so the leader does not have to wait for it.
  if (core.isShuttingDown) return { kind: 'failed', error: 'BROKER_NOT_AVAILABLE' };
  const { leaderId, epoch, leaderEndpoints } = request;
  let error = checkElectionRequest(core, leaderId, epoch);
  if (error === undefined) {
    const isAccepted = updateLeader(core, { leaderId, epoch, endpoints: leaderEndpoints }, nowMs);
    if (!isAccepted) error = 'UNKNOWN_SERVER_ERROR';
  }
  const { state } = core;
  if (error === undefined && state.kind === 'follower' && state.leaderId === leaderId) {
    // From now on this node grants pre-votes.
    state.hasFetchedFromLeader = false;
    state.fetchTimeoutAtMs = after(nowMs, electionBackoffMs(core, request));
  }
  return epochResponse(core, 'end-quorum-epoch', error);
}

/**
 * Handles the error, leader and epoch of a response. If the result is `useful`, the caller handles
 * the rest of the response. If it is `handled`, the caller has nothing left to do. If it is
 * `unusable`, the caller ignores the response, and backs off before it asks the same node again.
 */
export function updateLeaderFromResponse(
  core: Core,
  error: ErrorName,
  leader: CurrentLeader,
  nowMs: MonotonicMs,
): 'handled' | 'unusable' | 'useful' {
  // Without the backoff, this node would repeat the request in a busy loop.
  if (leader.epoch < core.state.epoch || error === 'UNKNOWN_LEADER_EPOCH') return 'unusable';
  const isStale =
    leader.epoch > core.state.epoch ||
    error === 'FENCED_LEADER_EPOCH' ||
    error === 'NOT_LEADER_OR_FOLLOWER';
  if (isStale) {
    const before = core.state;
    return updateLeader(core, leader, nowMs) && core.state !== before ? 'handled' : 'unusable';
  }
  if (isNewLeader(core, leader)) {
    if (!updateLeader(core, leader, nowMs)) return 'unusable';
    // One Fetch can find the leader and return its first records.
    return error === 'NONE' ? 'useful' : 'handled';
  }
  if (error === 'INVALID_VOTER_KEY') {
    logEvent(core, 'info', 'voter has another directory id', { epoch: core.state.epoch });
    return 'handled';
  }
  const isRejected =
    error === 'BROKER_NOT_AVAILABLE' ||
    error === 'INVALID_REQUEST' ||
    error === 'UNKNOWN_SERVER_ERROR' ||
    error === 'KAFKA_STORAGE_ERROR';
  if (error === 'INVALID_REQUEST') logEvent(core, 'error', 'quorum request rejected', { error });
  return isRejected ? 'unusable' : 'useful';
}

/** Follows a leader that is new to this node. False if this epoch has another leader already. */
function updateLeader(core: Core, leader: CurrentLeader, nowMs: MonotonicMs): boolean {
  const { state } = core;
  const { leaderId, epoch } = leader;
  if (!isConsistent(core, leaderId, epoch)) {
    logEvent(core, 'error', 'two leaders in one epoch', {
      leaderId,
      epoch,
      knownLeaderId: currentLeader(core),
      knownEpoch: state.epoch,
    });
    return false;
  }
  const endpoints = endpointsOfLeader(core, leader);
  const isNewer = epoch > state.epoch;
  if (leaderId === undefined || endpoints.length === 0) {
    if (isNewer) transitionToUnattached(core, epoch, leaderId, nowMs);
  } else if (isNewer || isNewLeader(core, leader)) {
    transitionToFollower(core, epoch, leaderId, endpoints, nowMs);
  }
  return true;
}

/** The leader of this epoch, which this node did not know yet, or only without endpoints. */
function isNewLeader(core: Core, leader: CurrentLeader): boolean {
  const { leaderId, epoch } = leader;
  if (leaderId === undefined || leaderId === core.self.id || epoch !== core.state.epoch)
    return false;
  const known = knownLeader(core);
  return (
    known.leaderId === undefined || endpointsOfLeader(core, leader).length > known.endpoints.length
  );
}

function isConsistent(core: Core, leaderId: NodeId | undefined, epoch: LeaderEpoch): boolean {
  if (leaderId === undefined) return true;
  if (leaderId === core.self.id) {
    // This node knows in which epochs it leads.
    return epoch <= core.state.epoch && currentLeader(core) === core.self.id;
  }
  const known = currentLeader(core);
  return epoch !== core.state.epoch || known === undefined || known === leaderId;
}

/** From the message, or else from the voters in the log or the configuration. */
function endpointsOfLeader(
  core: Core,
  { leaderId, endpoints }: CurrentLeader,
): readonly Endpoint[] {
  if (leaderId === undefined || endpoints.length > 0) return endpoints;
  return endpointsOf(core.history.lastVoters, leaderId);
}

function electionBackoffMs(core: Core, { successors }: EndQuorumEpochRequest): number {
  const { electionBackoffMaxMs } = core.settings;
  const rank = successors.findIndex((successor) => matchesReplica(successor, core.self));
  if (rank === 0) return 0;
  if (rank < 0) return electionBackoffMaxMs;
  const baseMs = Math.floor(electionBackoffMaxMs / 2 ** (successors.length - 1));
  return Math.min(electionBackoffMaxMs, baseMs * 2 ** (rank - 1));
}

function epochResponse(
  core: Core,
  kind: 'begin-quorum-epoch' | 'end-quorum-epoch',
  error: ErrorName | undefined,
): QuorumResponse {
  return { kind, error: error ?? 'NONE', leader: knownLeader(core) };
}
