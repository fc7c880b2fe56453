/** OffsetCommit, OffsetFetch and OffsetDelete. The offsets are stored in `committed-offsets.ts`. */

import { type Uuid, ZERO_UUID } from '../base/ids';
import { MAX_INT64 } from '../base/int64';
import type { RequestOf, ResponseDraft } from '../protocol/api';
import type { OffsetCommit } from '../protocol/apis/offset-commit';
import type { OffsetDelete } from '../protocol/apis/offset-delete';
import type { OffsetFetch } from '../protocol/apis/offset-fetch';
import { CONSUMER_PROTOCOL_TYPE } from '../protocol/consumer-protocol';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { Element } from '../protocol/schema';
import type { Settings } from '../settings/settings';
import type { Now } from '../state-machine/machine';
import type { CommittedOffset, CommittedOffsets, OffsetsByTopic } from './committed-offsets';
import type { Group } from './group';
import { offsetRecord, offsetTombstone } from './offset-record';
import type { GroupRecord } from './records';

/** Each topic has a name and an id. The id is all zeros if it is unknown. */
export interface CommitRequest
  extends Pick<
    RequestOf<typeof OffsetCommit>,
    'groupId' | 'memberId' | 'groupInstanceId' | 'generationIdOrMemberEpoch' | 'retentionTimeMs'
  > {
  readonly topics: readonly CommitTopic[];
}
interface CommitTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly CommitPartition[];
}
type CommitPartition = Pick<
  Element<Element<RequestOf<typeof OffsetCommit>['topics']>['partitions']>,
  'partitionIndex' | 'committedOffset' | 'committedLeaderEpoch' | 'committedMetadata'
>;
export type CommitResponse = ResponseDraft<typeof OffsetCommit>;
/** One group of an OffsetFetch request. All topics have names; null means all topics. */
export type FetchRequest = Element<RequestOf<typeof OffsetFetch>['groups']>;
export type FetchResponse = Element<ResponseDraft<typeof OffsetFetch>['groups']>;
type FetchedPartition = Element<Element<FetchResponse['topics']>['partitions']>;
export type DeleteRequest = RequestOf<typeof OffsetDelete>;
export type DeleteResponse = ResponseDraft<typeof OffsetDelete>;

export const NO_RETENTION = -1n;
const NO_OFFSET = -1n;
const NO_EXPIRY = -1n;
const FEW_PARTITIONS = 100;
const MAX_TIMESTAMP = MAX_INT64;

/** Call this only if the client may commit offsets for the group. */
export function commitOffsets(
  request: CommitRequest,
  settings: Settings,
  now: Now,
): { readonly records: readonly GroupRecord[]; readonly response: CommitResponse } {
  const records: GroupRecord[] = [];
  const expireTimestampMs = expiryOf(request.retentionTimeMs, now);
  // A partition that a request repeats gets one record, with the last offset. Most requests are
  // too small for that to matter.
  const count = request.topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const positions = count > FEW_PARTITIONS ? new Map<string, number>() : undefined;
  const commitOne = (topic: CommitTopic, partition: CommitPartition): ErrorCode => {
    const metadata = partition.committedMetadata ?? '';
    if (metadata.length > settings.get('offset.metadata.max.bytes'))
      return Errors.OFFSET_METADATA_TOO_LARGE;
    const offset = {
      offset: partition.committedOffset,
      leaderEpoch: partition.committedLeaderEpoch,
      metadata,
      commitTimestampMs: now.wallMs,
      expireTimestampMs,
      topicId: topic.topicId,
    };
    let position = records.length;
    if (positions !== undefined) {
      const key = `${topic.name}:${partition.partitionIndex}`;
      position = positions.get(key) ?? position;
      positions.set(key, position);
    }
    records[position] = offsetRecord(request.groupId, topic.name, partition.partitionIndex, offset);
    return Errors.NONE;
  };
  return { records, response: commitResponse(request, commitOne) };
}

/** The response in which each partition has the given error code. */
export function commitResponse(
  request: CommitRequest,
  errorOf: (topic: CommitTopic, partition: CommitPartition) => ErrorCode,
): CommitResponse {
  const topics = request.topics.map((topic) => ({
    name: topic.name,
    topicId: topic.topicId,
    partitions: topic.partitions.map((partition) => ({
      partitionIndex: partition.partitionIndex,
      errorCode: errorOf(topic, partition),
    })),
  }));
  return { topics };
}

/** Caps the sum at the maximum timestamp. In Kafka it overflows, so the offset expires at once. */
function expiryOf(retentionTimeMs: bigint, now: Now): bigint {
  if (retentionTimeMs === NO_RETENTION) return NO_EXPIRY;
  const atMs = BigInt(now.wallMs) + retentionTimeMs;
  return atMs < MAX_TIMESTAMP ? atMs : MAX_TIMESTAMP;
}

/** For a group that does not exist, each partition has the offset -1. */
export function fetchOffsets(
  offsets: CommittedOffsets,
  request: FetchRequest,
  requireStable: boolean,
): FetchResponse {
  const { groupId } = request;
  const byTopic = offsets.ofGroup(groupId);
  const fetchOne = (topic: string, topicId: Uuid, partitionIndex: number): FetchedPartition => {
    if (requireStable && offsets.isPending(groupId, topic, partitionIndex)) {
      return { partitionIndex, ...NOT_COMMITTED, errorCode: Errors.UNSTABLE_OFFSET_COMMIT };
    }
    const offset = byTopic.get(topic)?.get(partitionIndex);
    if (offset === undefined || isForOtherTopic(offset, topicId)) {
      return { partitionIndex, ...NOT_COMMITTED };
    }
    return {
      partitionIndex,
      committedOffset: offset.offset,
      committedLeaderEpoch: offset.leaderEpoch,
      metadata: offset.metadata,
      errorCode: Errors.NONE,
    };
  };
  const requested = request.topics ?? allTopics(byTopic);
  const topics = requested.map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((index) => fetchOne(name, topicId, index)),
  }));
  return { groupId, topics };
}

const NOT_COMMITTED = {
  committedOffset: NO_OFFSET,
  committedLeaderEpoch: -1,
  metadata: '',
  errorCode: Errors.NONE,
};

function allTopics(
  byTopic: OffsetsByTopic,
): readonly { name: string; topicId: Uuid; partitionIndexes: readonly number[] }[] {
  return [...byTopic].map(([name, partitions]) => ({
    name,
    topicId: ZERO_UUID,
    partitionIndexes: [...partitions.keys()],
  }));
}

/** Whether the topic was deleted and created again after this offset was committed. */
export const isForOtherTopic = (offset: CommittedOffset, topicId: Uuid): boolean =>
  topicId !== ZERO_UUID && offset.topicId !== ZERO_UUID && offset.topicId !== topicId;

/** Deletes offsets of topics that the group is not subscribed to. */
export function deleteOffsets(
  offsets: CommittedOffsets,
  group: Group,
  request: DeleteRequest,
): { readonly records: readonly GroupRecord[]; readonly response: DeleteResponse } {
  const { groupId } = group;
  const records: GroupRecord[] = [];
  const topics = request.topics.map(({ name, partitions }) => {
    const isSubscribed = isSubscribedTo(group, name);
    return {
      name,
      partitions: partitions.map(({ partitionIndex }) => {
        if (isSubscribed) return { partitionIndex, errorCode: Errors.GROUP_SUBSCRIBED_TO_TOPIC };
        const isStored =
          offsets.get(groupId, name, partitionIndex) !== undefined ||
          offsets.isPending(groupId, name, partitionIndex);
        if (isStored) records.push(offsetTombstone(groupId, name, partitionIndex));
        return { partitionIndex, errorCode: Errors.NONE };
      }),
    };
  });
  return { records, response: { errorCode: Errors.NONE, topics } };
}

/** If the topics of a consumer group are unknown, it may be subscribed to any of them. */
export function isSubscribedTo(group: Group, topic: string): boolean {
  if (group.subscribedTopics !== undefined) return group.subscribedTopics.has(topic);
  return group.protocolType === CONSUMER_PROTOCOL_TYPE;
}

/** A group whose members are neither consumers nor stream threads must have no members. */
export function deleteOffsetsError(group: Group): ErrorCode {
  const readsTopics = group.protocolType === CONSUMER_PROTOCOL_TYPE || group.type === 'streams';
  return group.state === 'Empty' || readsTopics ? Errors.NONE : Errors.NON_EMPTY_GROUP;
}
