/** Checks that are common to several request types. */
import type { LeaderEpoch, NodeId } from '../../base/ids';
import type { ErrorName } from '../../protocol/errors';
import type { QuorumResponse } from './messages';
import type { Core } from './shared-state';
import type { ReplicaKey } from './voter-set';

/** Epochs are 32-bit numbers: after this one there could be no election. */
const LAST_EPOCH = 0x7fffffff;
/**
 * No cluster has this many elections. Beyond it, a request may only name the next epoch, so that it
 * cannot use up the rest. A node that is further behind learns the epoch from responses.
 */
const MAX_EPOCH_JUMP_TARGET = 2 ** 30;

export const isOfThisCluster = (core: Core, clusterId: string | null): boolean =>
  clusterId === null || clusterId === core.clusterId;

export const WRONG_CLUSTER: QuorumResponse = { kind: 'failed', error: 'INCONSISTENT_CLUSTER_ID' };

/** For Vote, BeginQuorumEpoch and EndQuorumEpoch: the epoch must not be older than ours. */
export function checkElectionRequest(
  core: Core,
  senderId: NodeId,
  epoch: LeaderEpoch,
): ErrorName | undefined {
  if (epoch < core.state.epoch) return 'FENCED_LEADER_EPOCH';
  const isTooHigh = epoch > Math.max(MAX_EPOCH_JUMP_TARGET, core.state.epoch + 1);
  return senderId < 0 || isTooHigh || epoch >= LAST_EPOCH ? 'INVALID_REQUEST' : undefined;
}

/** For requests that only the leader of exactly this epoch serves. */
export function checkLeaderRequest(core: Core, epoch: LeaderEpoch): ErrorName | undefined {
  if (epoch < core.state.epoch) return 'FENCED_LEADER_EPOCH';
  if (epoch > core.state.epoch) return 'UNKNOWN_LEADER_EPOCH';
  if (core.state.kind !== 'leader') return 'NOT_LEADER_OR_FOLLOWER';
  return core.isShuttingDown ? 'BROKER_NOT_AVAILABLE' : undefined;
}

/** Whether a request for `voter` is for this node. Requests before KIP-853 have no voter. */
export const isForSelf = (core: Core, voter: ReplicaKey | undefined): boolean =>
  voter === undefined ||
  (voter.id === core.self.id &&
    (voter.directoryId === undefined || voter.directoryId === core.self.directoryId));
