/**
 * Requests to other nodes: converts the core's requests to Kafka's messages, sends them, and
 * converts the responses back.
 */
import { METADATA_TOPIC, METADATA_TOPIC_ID, ZERO_UUID } from '../../base/ids';
import { type Channel, SOFTWARE } from '../../client/channel';
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { AddRaftVoter } from '../../protocol/apis/add-raft-voter';
import { ApiVersions } from '../../protocol/apis/api-versions';
import { BeginQuorumEpoch } from '../../protocol/apis/begin-quorum-epoch';
import { EndQuorumEpoch } from '../../protocol/apis/end-quorum-epoch';
import { Fetch } from '../../protocol/apis/fetch';
import { FetchSnapshot } from '../../protocol/apis/fetch-snapshot';
import { RemoveRaftVoter } from '../../protocol/apis/remove-raft-voter';
import { UpdateRaftVoter } from '../../protocol/apis/update-raft-voter';
import { Vote } from '../../protocol/apis/vote';
import { Errors, errorName } from '../../protocol/errors';
import type {
  AddVoterRequest,
  BeginQuorumEpochRequest,
  EndQuorumEpochRequest,
  FetchRequest,
  FetchSnapshotRequest,
  InboundResponse,
  OutboundRequest,
  RemoveVoterRequest,
  UpdateVoterRequest,
  VoteRequest,
} from '../core/messages';
import { fetchedBatches } from '../log/batches';
import { directoryIdOf, leaderFrom, metadataPartition } from './fields';

const KRAFT_VERSION = 'kraft.version';
/** The first version with the replica id in `replicaState` (KIP-903). */
const MIN_FETCH_VERSION = 15;
const UNSUPPORTED: InboundResponse = { kind: 'failed', error: 'UNSUPPORTED_VERSION' };

/**
 * Rejects with a ChannelError if there is no response. `listenerName` is the listener at the other
 * end of the channel.
 */
export function sendRequest(
  channel: Channel,
  request: OutboundRequest,
  listenerName: string,
): Promise<InboundResponse> {
  switch (request.kind) {
    case 'vote':
      return sendVote(channel, request, listenerName);
    case 'begin-quorum-epoch':
      return sendBeginQuorumEpoch(channel, request, listenerName);
    case 'end-quorum-epoch':
      return sendEndQuorumEpoch(channel, request, listenerName);
    case 'fetch':
      return sendFetch(channel, request, listenerName);
    case 'fetch-snapshot':
      return sendFetchSnapshot(channel, request, listenerName);
    case 'add-voter':
      return sendAddVoter(channel, request);
    case 'remove-voter':
      return sendRemoveVoter(channel, request);
    case 'update-voter':
      return sendUpdateVoter(channel, request, listenerName);
    case 'api-versions':
      return sendApiVersions(channel);
  }
}

/** Undefined if the other node does not support `minVersion` or a later one. */
async function exchange<A extends AnyApi>(
  channel: Channel,
  api: A,
  body: RequestDraft<A>,
  minVersion = 0,
): Promise<ResponseOf<A> | undefined> {
  const version = channel.latestUsableVersion(api);
  if (version === undefined || version < minVersion) return undefined;
  return channel.request(api, version, body);
}

async function sendVote(
  channel: Channel,
  request: VoteRequest,
  listenerName: string,
): Promise<InboundResponse> {
  const { clusterId, candidate, voter, end, epoch, isPreVote } = request;
  const partition = {
    partitionIndex: 0,
    replicaEpoch: epoch,
    replicaId: candidate.id,
    replicaDirectoryId: directoryIdOf(candidate),
    voterDirectoryId: directoryIdOf(voter),
    lastOffsetEpoch: end.epoch,
    lastOffset: end.offset,
    preVote: isPreVote,
  };
  const topics = [{ topicName: METADATA_TOPIC, partitions: [partition] }];
  const body = { clusterId, voterId: voter?.id ?? -1, topics };
  const response = await exchange(channel, Vote, body, isPreVote ? 2 : 0);
  if (response === undefined) return UNSUPPORTED;
  const found = metadataPartition(response.topics, ({ partitionIndex }) => partitionIndex);
  if (response.errorCode !== 0 || found === undefined) return failed(response.errorCode);
  const leader = leaderFrom(found, response.nodeEndpoints, listenerName);
  return { kind: 'vote', error: errorName(found.errorCode), leader, isGranted: found.voteGranted };
}

async function sendBeginQuorumEpoch(
  channel: Channel,
  request: BeginQuorumEpochRequest,
  listenerName: string,
): Promise<InboundResponse> {
  const { clusterId, leaderId, epoch: leaderEpoch, voter, leaderEndpoints } = request;
  const voterDirectoryId = directoryIdOf(voter);
  const partition = { partitionIndex: 0, voterDirectoryId, leaderId, leaderEpoch };
  const response = await exchange(channel, BeginQuorumEpoch, {
    clusterId,
    voterId: voter?.id ?? -1,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    leaderEndpoints: leaderEndpoints,
  });
  return epochResponse('begin-quorum-epoch', response, listenerName);
}

async function sendEndQuorumEpoch(
  channel: Channel,
  request: EndQuorumEpochRequest,
  listenerName: string,
): Promise<InboundResponse> {
  const { clusterId, leaderId, epoch: leaderEpoch, successors, leaderEndpoints } = request;
  const partition = {
    partitionIndex: 0,
    leaderId,
    leaderEpoch,
    preferredSuccessors: successors.map(({ id }) => id),
    preferredCandidates: successors.map(({ id, directoryId }) => ({
      candidateId: id,
      candidateDirectoryId: directoryId ?? ZERO_UUID,
    })),
  };
  const response = await exchange(channel, EndQuorumEpoch, {
    clusterId,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    leaderEndpoints: leaderEndpoints,
  });
  return epochResponse('end-quorum-epoch', response, listenerName);
}

function epochResponse(
  kind: 'begin-quorum-epoch' | 'end-quorum-epoch',
  response: ResponseOf<typeof BeginQuorumEpoch> | undefined,
  listenerName: string,
): InboundResponse {
  if (response === undefined) return UNSUPPORTED;
  const found = metadataPartition(response.topics, ({ partitionIndex }) => partitionIndex);
  if (response.errorCode !== 0 || found === undefined) return failed(response.errorCode);
  const leader = leaderFrom(found, response.nodeEndpoints, listenerName);
  return { kind, error: errorName(found.errorCode), leader };
}

async function sendFetch(
  channel: Channel,
  request: FetchRequest,
  listenerName: string,
): Promise<InboundResponse> {
  const { clusterId, replica, epoch, fetchOffset, lastFetchedEpoch, maxWaitMs } = request;
  const partition = {
    partition: 0,
    currentLeaderEpoch: epoch,
    fetchOffset: BigInt(fetchOffset),
    lastFetchedEpoch,
    partitionMaxBytes: 0,
    replicaDirectoryId: directoryIdOf(replica),
    highWatermark: BigInt(request.highWatermark),
  };
  const topic = { topic: METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] };
  const body: RequestDraft<typeof Fetch> = {
    clusterId,
    replicaState: { replicaId: replica.id, replicaEpoch: -1 },
    maxWaitMs,
    minBytes: 0,
    maxBytes: request.maxBytes,
    topics: [topic],
    forgottenTopicsData: [],
  };
  const response = await exchange(channel, Fetch, body, MIN_FETCH_VERSION);
  if (response === undefined) return UNSUPPORTED;
  const found = metadataPartition(response.responses, ({ partitionIndex }) => partitionIndex);
  if (response.errorCode !== 0 || found === undefined) return failed(response.errorCode);
  const leader = leaderFrom(found.currentLeader, response.nodeEndpoints, listenerName);
  const error = errorName(found.errorCode);
  const head = { kind: 'fetch', error, leader, highWatermark: found.highWatermark } as const;
  return { ...head, outcome: fetchOutcome(found) };
}

type FetchedPartition = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number];
type FetchOutcome = Extract<InboundResponse, { kind: 'fetch' }>['outcome'];

function fetchOutcome({ divergingEpoch, snapshotId, records }: FetchedPartition): FetchOutcome {
  if (divergingEpoch.epoch >= 0) {
    const { epoch, endOffset: offset } = divergingEpoch;
    return { kind: 'diverging', at: { offset, epoch } };
  }
  if (snapshotId.epoch >= 0 || snapshotId.endOffset >= 0) {
    const { epoch, endOffset: offset } = snapshotId;
    return { kind: 'snapshot', id: { offset, epoch } };
  }
  return { kind: 'batches', batches: records === null ? [] : fetchedBatches(records) };
}

async function sendFetchSnapshot(
  channel: Channel,
  request: FetchSnapshotRequest,
  listenerName: string,
): Promise<InboundResponse> {
  const { clusterId, replica, epoch, snapshot, position, maxBytes } = request;
  const partition = {
    partition: 0,
    currentLeaderEpoch: epoch,
    snapshotId: { endOffset: snapshot.offset, epoch: snapshot.epoch },
    position,
    replicaDirectoryId: directoryIdOf(replica),
  };
  const response = await exchange(channel, FetchSnapshot, {
    clusterId,
    replicaId: replica.id,
    maxBytes,
    topics: [{ name: METADATA_TOPIC, partitions: [partition] }],
  });
  if (response === undefined) return UNSUPPORTED;
  const found = metadataPartition(response.topics, ({ index }) => index);
  if (response.errorCode !== 0 || found === undefined) return failed(response.errorCode);
  return {
    kind: 'fetch-snapshot',
    error: errorName(found.errorCode),
    leader: leaderFrom(found.currentLeader, response.nodeEndpoints, listenerName),
    snapshot: { offset: found.snapshotId.endOffset, epoch: found.snapshotId.epoch },
    position: found.position,
    size: found.size,
    bytes: found.unalignedRecords ?? Buffer.alloc(0),
  };
}

async function sendAddVoter(channel: Channel, request: AddVoterRequest): Promise<InboundResponse> {
  const { clusterId, timeoutMs, voter, endpoints, ackWhenCommitted } = request;
  const body = {
    clusterId,
    timeoutMs,
    voterId: voter.id,
    voterDirectoryId: directoryIdOf(voter),
    listeners: endpoints,
    ackWhenCommitted,
  };
  const response = await exchange(channel, AddRaftVoter, body, ackWhenCommitted ? 0 : 1);
  if (response === undefined) return UNSUPPORTED;
  return { kind: 'add-voter', error: errorName(response.errorCode) };
}

async function sendRemoveVoter(
  channel: Channel,
  request: RemoveVoterRequest,
): Promise<InboundResponse> {
  const { clusterId, voter } = request;
  const voterDirectoryId = directoryIdOf(voter);
  const body = { clusterId, voterId: voter.id, voterDirectoryId };
  const response = await exchange(channel, RemoveRaftVoter, body);
  if (response === undefined) return UNSUPPORTED;
  return { kind: 'remove-voter', error: errorName(response.errorCode) };
}

async function sendUpdateVoter(
  channel: Channel,
  request: UpdateVoterRequest,
  listenerName: string,
): Promise<InboundResponse> {
  const { clusterId, epoch, voter, endpoints, minKraftVersion, maxKraftVersion } = request;
  const response = await exchange(channel, UpdateRaftVoter, {
    clusterId,
    currentLeaderEpoch: epoch,
    voterId: voter.id,
    voterDirectoryId: directoryIdOf(voter),
    listeners: endpoints,
    kRaftVersionFeature: {
      minSupportedVersion: minKraftVersion,
      maxSupportedVersion: maxKraftVersion,
    },
  });
  if (response === undefined) return UNSUPPORTED;
  const { host, port, leaderId } = response.currentLeader;
  const endpoint = { nodeId: leaderId, host, port };
  const leader = leaderFrom(response.currentLeader, [endpoint], listenerName);
  return { kind: 'update-voter', error: errorName(response.errorCode), leader };
}

async function sendApiVersions(channel: Channel): Promise<InboundResponse> {
  const response = await exchange(channel, ApiVersions, SOFTWARE);
  if (response === undefined) return UNSUPPORTED;
  const found = response.supportedFeatures.find(({ name }) => name === KRAFT_VERSION);
  const kraftVersions = found && { min: found.minVersion, max: found.maxVersion };
  return { kind: 'api-versions', error: errorName(response.errorCode), kraftVersions };
}

/** For a response with an error for the whole request, or without the metadata partition. */
const failed = (code: number): InboundResponse => ({
  kind: 'failed',
  error: code === Errors.NONE ? 'UNKNOWN_SERVER_ERROR' : errorName(code),
});
