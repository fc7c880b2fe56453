/**
 * DescribeQuorum 0–2: the leader of the quorum, the high watermark, and the log end offset of each
 * replica (KIP-595, KIP-836, KIP-853). Brokers forward the request to the leader.
 */
import { METADATA_TOPIC, ZERO_UUID } from '../../../base/ids';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { DescribeQuorum } from '../../../protocol/apis/describe-quorum';
import { type ErrorCode, Errors } from '../../../protocol/errors';
import type { ReplicaState } from '../../../raft/core/leader-state';
import type { QuorumStatus } from '../../../raft/core/raft';
import { metadataPartition } from '../../../raft/wire/fields';
import { serve } from '../../handler';
import type { Services } from '../../services';

type Response = ResponseDraft<typeof DescribeQuorum>;

/** In this API, Kafka sends an empty string instead of null. */
const NO_ERROR_MESSAGE = '';

export const describeQuorum = serve({
  api: DescribeQuorum,
  requires: { cluster: 'describe' },
  needsRequestBytes: true,
  handle(request, context, services) {
    const found = metadataPartition(request.topics, ({ partitionIndex }) => partitionIndex);
    if (found === undefined) {
      const message = `Only partition 0 of ${METADATA_TOPIC} has a quorum.`;
      return errorResponse(request, Errors.UNKNOWN_TOPIC_OR_PARTITION, message);
    }
    const status = services.quorum.status();
    if (status !== undefined) return describe(status, context.apiVersion, services);
    if (context.session.listenerType === 'broker') {
      return services.controller.forward(DescribeQuorum, request, context, services);
    }
    const message = 'This controller is not the leader of the quorum.';
    return errorResponse(request, Errors.NOT_LEADER_OR_FOLLOWER, message);
  },
});

function errorResponse(
  request: RequestOf<typeof DescribeQuorum>,
  errorCode: ErrorCode,
  errorMessage: string,
): Response {
  return {
    errorCode: Errors.NONE,
    errorMessage: NO_ERROR_MESSAGE,
    topics: request.topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode,
        errorMessage,
        leaderId: -1,
        leaderEpoch: -1,
        highWatermark: -1,
        currentVoters: [],
        observers: [],
      })),
    })),
  };
}

function describe(status: QuorumStatus, apiVersion: number, services: Services): Response {
  const isDynamic = apiVersion >= 2;
  const nowMs = services.clock.monotonicMs();
  const nowWallMs = services.clock.wallMs();
  const atWallMs = (atMs: number | undefined) =>
    atMs === undefined ? -1 : Math.round(nowWallMs - (nowMs - atMs));
  const stateOf = ({ key, endOffset, lastFetchAtMs, lastCaughtUpAtMs }: ReplicaState) => {
    const isLeader = key.id === status.leaderId;
    return {
      replicaId: key.id,
      ...(isDynamic ? { replicaDirectoryId: key.directoryId ?? ZERO_UUID } : {}),
      logEndOffset: endOffset ?? -1,
      lastFetchTimestamp: isLeader ? nowWallMs : atWallMs(lastFetchAtMs),
      lastCaughtUpTimestamp: isLeader ? nowWallMs : atWallMs(lastCaughtUpAtMs),
    };
  };
  const partition = {
    partitionIndex: 0,
    errorCode: Errors.NONE,
    errorMessage: NO_ERROR_MESSAGE,
    leaderId: status.leaderId,
    leaderEpoch: status.epoch,
    highWatermark: status.highWatermark,
    currentVoters: status.voters.map(stateOf),
    observers: status.observers.map(stateOf),
  };
  return {
    errorCode: Errors.NONE,
    errorMessage: NO_ERROR_MESSAGE,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    ...(isDynamic ? { nodes: status.voters.map(nodeOf) } : {}),
  };
}

const nodeOf = ({ key, endpoints }: ReplicaState) => ({
  nodeId: key.id,
  listeners: endpoints.map(({ name, host, port }) => ({ name, host, port })),
});
