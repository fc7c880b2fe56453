/**
 * Reads and changes the offsets of a group of any type. Share groups have start offsets and
 * requests of their own (KIP-932), and this file hides that difference.
 */
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { eachInTurns, inTurns, type Steps } from '../../base/steps';
import type { ResponseOf } from '../../protocol/api';
import { AlterShareGroupOffsets } from '../../protocol/apis/alter-share-group-offsets';
import { DeleteShareGroupOffsets } from '../../protocol/apis/delete-share-group-offsets';
import { DescribeShareGroupOffsets } from '../../protocol/apis/describe-share-group-offsets';
import { OffsetFetch } from '../../protocol/apis/offset-fetch';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  checkPartitionResults,
  checkResult,
  nestByTopic,
  toPartitionName,
} from './cluster-client';
import {
  checkGroupTypeEnabled,
  collectSubscribedTopics,
  type GroupDescription,
  type GroupType,
} from './groups';
import {
  commitOffsets,
  fetchCommittedOffsets,
  type NewOffset,
  type PartitionOffset,
} from './offsets';

export interface GroupOffset extends TopicPartition {
  /**
   * A bigint, because a client can commit any 64-bit number. For a share group, this is the first
   * offset that is not finished.
   */
  readonly committed: bigint;
  /** Brokers report the lag only for share groups. Null if the broker does not know it. */
  readonly lag?: number | null;
}

/** The offsets of one group. There are none if it has an error code. */
export interface GroupOffsets {
  readonly groupId: string;
  readonly errorCode: number;
  readonly offsets: readonly GroupOffset[];
}

/** The state of a share group in one partition. A value is -1 if it is unknown. */
export interface SharePartition extends TopicPartition {
  /** The start offset: the first one that is not finished. */
  readonly offset: Offset;
  readonly leaderEpoch: number;
  readonly lag: number;
}

type GroupIdentity = Pick<GroupDescription, 'group' | 'type'>;
type NumericOffset = PartitionOffset & Pick<GroupOffset, 'lag'>;
type PartitionResult = GroupOffset & { readonly errorCode: number };

interface OffsetFetchResult extends Pick<ResponseOf<typeof OffsetFetch>, 'errorCode' | 'topics'> {
  readonly groupId: string;
}

/** The first version of OffsetFetch that takes several groups. */
const MULTI_GROUP_VERSION = 8;
/** In place of a list of topics, this requests all offsets of a group. */
const ALL_TOPICS = null;

/** Fetches the offsets of groups of one type and coordinator, with one request if possible. */
export function fetchOffsetsOfGroups(
  client: ClusterClient,
  coordinator: NodeId,
  type: GroupType,
  groupIds: readonly string[],
): Promise<GroupOffsets[]> {
  if (type === 'share') return fetchShareOffsets(client, coordinator, groupIds);
  return fetchConsumerOffsets(client, coordinator, groupIds);
}

async function fetchShareOffsets(
  client: ClusterClient,
  coordinator: NodeId,
  groupIds: readonly string[],
): Promise<GroupOffsets[]> {
  const groups = groupIds.map((groupId) => ({ groupId, topics: ALL_TOPICS }));
  const response = await client.sendToBroker(coordinator, DescribeShareGroupOffsets, { groups });
  return response.groups.map((group) => {
    const results = group.topics.flatMap(({ topicName, partitions }) =>
      partitions.map(({ partitionIndex, startOffset, lag, errorCode }) => ({
        topic: topicName,
        partition: partitionIndex,
        committed: BigInt(startOffset),
        lag: lag < 0 ? null : lag,
        errorCode,
      })),
    );
    return toGroupOffsets(group, results);
  });
}

async function fetchConsumerOffsets(
  client: ClusterClient,
  coordinator: NodeId,
  groupIds: readonly string[],
): Promise<GroupOffsets[]> {
  const { clock } = client.platform;
  const groups = groupIds.map((groupId) => ({ groupId, topics: ALL_TOPICS }));
  const results: OffsetFetchResult[] = [];
  // Old brokers need a request per group, but the version is known only while one is being sent.
  for (const group of groups) {
    const response = await client.sendToBroker(
      coordinator,
      OffsetFetch,
      (version) => (version >= MULTI_GROUP_VERSION ? { groups } : group),
      MULTI_GROUP_VERSION,
    );
    const coversAllGroups = response.groups.length > 0;
    if (coversAllGroups) return inTurns(clock, convertOffsetFetchResults(response.groups));

    const { errorCode, topics } = response;
    results.push({ groupId: group.groupId, errorCode, topics });
  }
  return inTurns(clock, convertOffsetFetchResults(results));
}

function* convertOffsetFetchResults(groups: readonly OffsetFetchResult[]): Steps<GroupOffsets[]> {
  const offsets: GroupOffsets[] = [];
  for (const group of groups) {
    const results: PartitionResult[] = [];
    for (const { name: topic, partitions } of group.topics) {
      for (const { partitionIndex: partition, committedOffset, errorCode } of partitions) {
        results.push({ topic, partition, committed: committedOffset, errorCode });
        yield;
      }
    }
    offsets.push(toGroupOffsets(group, results));
  }
  return offsets;
}

function toGroupOffsets(
  { groupId, errorCode }: Omit<GroupOffsets, 'offsets'>,
  results: readonly PartitionResult[],
): GroupOffsets {
  if (errorCode !== Errors.NONE) return { groupId, errorCode, offsets: [] };

  // The error of one partition fails the whole group, whose lag would otherwise be too low.
  const failure = results.find((result) => result.errorCode !== Errors.NONE);
  if (failure !== undefined) return { groupId, errorCode: failure.errorCode, offsets: [] };

  // Brokers report -1 for a partition without an offset.
  return { groupId, errorCode, offsets: results.filter(({ committed }) => committed >= 0n) };
}

/** Fetches the offsets of one group, keyed by partition name. */
export async function fetchGroupOffsets(
  client: ClusterClient,
  { group, type }: GroupIdentity,
): Promise<Map<string, GroupOffset>> {
  // The client needs the metadata to reach the coordinator by its id.
  await client.fetchMetadata([]);
  const coordinator = await client.findCoordinator('group', group);
  const [result] = await fetchOffsetsOfGroups(client, coordinator.id, type, [group]);
  checkGroupTypeEnabled(type, result?.errorCode);
  const { offsets } = checkResult(result, `group ${group}`);

  const offsetsByName = new Map<string, GroupOffset>();
  await eachInTurns(client.platform.clock, offsets, (offset) =>
    offsetsByName.set(toPartitionName(offset), offset),
  );
  return offsetsByName;
}

/**
 * Finds the partitions for which an open transaction is about to commit an offset (KIP-447), and
 * returns their names by group id. The groups must share a coordinator with Kafka 3.0 or newer.
 */
export async function findPendingCommits(
  client: ClusterClient,
  coordinator: NodeId,
  candidates: readonly { groupId: string; partitions: readonly TopicPartition[] }[],
): Promise<Map<string, Set<string>>> {
  const groups = candidates.map((candidate) => {
    const topics = nestByTopic(candidate.partitions, ({ partition }) => partition);
    return {
      groupId: candidate.groupId,
      topics: topics.map(({ name, partitions }) => ({ name, partitionIndexes: partitions })),
    };
  });
  const request = { groups, requireStable: true };
  const response = await client.sendToBroker(
    coordinator,
    OffsetFetch,
    request,
    MULTI_GROUP_VERSION,
  );

  const namesByGroup = new Map<string, Set<string>>();
  for (const group of response.groups) {
    checkResult(group, `group ${group.groupId}`);
    const names = group.topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode === Errors.UNSTABLE_OFFSET_COMMIT)
        .map(({ partitionIndex }) => toPartitionName({ topic: name, partition: partitionIndex })),
    );
    namesByGroup.set(group.groupId, new Set(names));
  }
  return namesByGroup;
}

/**
 * Fetches a group's offsets as plain numbers, keyed by partition name. For a share group, these are
 * its start offsets with their lag. Unlike `fetchGroupOffsets`, it rounds commits above 2^53.
 */
export async function fetchNumericOffsets(
  client: ClusterClient,
  identity: GroupIdentity,
): Promise<Map<string, NumericOffset>> {
  if (identity.type !== 'share') return fetchCommittedOffsets(client, identity.group);

  const offsets = new Map<string, NumericOffset>();
  for (const [name, start] of await fetchGroupOffsets(client, identity)) {
    offsets.set(name, { ...start, offset: Number(start.committed) });
  }
  return offsets;
}

/**
 * Lists the topics in which a reset moves all partitions by default. A partition without an offset
 * counts too, because its records are unread. Kafka's `--all-topics` skips it. For a share group,
 * the partitions with state replace `offsets`.
 */
export async function listTopicsToReset(
  client: ClusterClient,
  description: GroupDescription,
  offsets: Iterable<TopicPartition>,
): Promise<string[]> {
  const { group, type, topology } = description;
  const topics = collectSubscribedTopics(description);
  const partitionsWithState = type === 'share' ? await listSharePartitions(client, group) : offsets;
  for (const { topic } of partitionsWithState) topics.add(topic);
  for (const { sources } of topology?.subtopologies ?? []) {
    for (const topic of sources) topics.add(topic);
  }
  return [...topics];
}

/** Moves a group without members to new offsets. Creates the group if it does not exist. */
export async function setOffsets(
  client: ClusterClient,
  { group, type }: GroupIdentity,
  offsets: readonly NewOffset[],
): Promise<void> {
  if (type !== 'share') return commitOffsets(client, group, offsets);

  const topics = nestByTopic(offsets, ({ partition, newOffset }) => ({
    partitionIndex: partition,
    startOffset: BigInt(newOffset),
  }));
  const response = await client.sendToCoordinator('group', group, AlterShareGroupOffsets, {
    groupId: group,
    topics: topics.map(({ name, partitions }) => ({ topicName: name, partitions })),
  });
  checkResult(response, `group ${group}`);
  for (const { topicName, partitions } of response.responses) {
    checkPartitionResults(topicName, partitions);
  }
}

/** Lists the partitions for which a share group has state, including those it has not read. */
export async function listSharePartitions(
  client: ClusterClient,
  group: string,
): Promise<SharePartition[]> {
  const request = { groups: [{ groupId: group, topics: ALL_TOPICS }] };
  const { groups } = await client.sendToCoordinator(
    'group',
    group,
    DescribeShareGroupOffsets,
    request,
  );
  checkGroupTypeEnabled('share', groups[0]?.errorCode);
  const { topics } = checkResult(groups[0], `group ${group}`);

  return topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((result) => {
      checkResult(result, `topic ${topic}`);
      const { partitionIndex, startOffset, leaderEpoch, lag } = result;
      return { topic, partition: partitionIndex, offset: startOffset, leaderEpoch, lag };
    }),
  );
}

/**
 * Deletes a share group's offsets in these topics, and returns the error code of each topic.
 * Rejects only if the error concerns the whole group.
 */
export async function deleteShareOffsets(
  client: ClusterClient,
  group: string,
  topics: readonly string[],
): Promise<ResponseOf<typeof DeleteShareGroupOffsets>['responses']> {
  const request = { groupId: group, topics: topics.map((topicName) => ({ topicName })) };
  const response = await client.sendToCoordinator('group', group, DeleteShareGroupOffsets, request);
  checkGroupTypeEnabled('share', response.errorCode);
  return checkResult(response, `group ${group}`).responses;
}
