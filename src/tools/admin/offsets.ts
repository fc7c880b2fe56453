/**
 * Reads, commits and deletes the offsets of a consumer group, and plans resets. `group-offsets.ts`
 * has the functions that also work for share groups.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import { OffsetCommit } from '../../protocol/apis/offset-commit';
import { OffsetDelete } from '../../protocol/apis/offset-delete';
import { OffsetFetch } from '../../protocol/apis/offset-fetch';
import {
  type ClusterClient,
  checkPartitionResults,
  checkResult,
  nestByTopic,
  toPartitionName,
} from './cluster-client';
import {
  fetchPartitionsOfTopics,
  type PartitionState,
  type Position,
  resolvePosition,
} from './partitions';

export interface PartitionOffset extends TopicPartition {
  readonly offset: Offset;
}

export interface CommittedOffset extends PartitionOffset {
  /** -1 if the consumer did not commit one. */
  readonly leaderEpoch: number;
}

/** An offset to commit. */
export interface NewOffset extends TopicPartition {
  readonly newOffset: Offset;
}

/** What a reset would do in one partition. `Committed` is bigint where commits must be exact. */
export interface OffsetMove<Committed = Offset> extends NewOffset {
  /** The offset before the reset, or null if the group has none. */
  readonly committed: Committed | null;
  readonly newLag: number;
}

interface GroupReset {
  readonly position: Position;
  /** Undefined selects all existing partitions in which the group has an offset. */
  readonly partitions: readonly PartitionState[] | undefined;
  /** The group's offsets before the reset, keyed by partition name. */
  readonly currentOffsets: ReadonlyMap<string, PartitionOffset>;
}

/**
 * Fetches all offsets of a group, or that of `onlyPartition`, keyed by partition name. A commit
 * above 2^53 is rounded, so use `fetchGroupOffsets` where its exact value matters.
 */
export async function fetchCommittedOffsets(
  client: ClusterClient,
  group: string,
  onlyPartition?: TopicPartition,
): Promise<Map<string, CommittedOffset>> {
  // In the request, null stands for all topics.
  const topics = onlyPartition
    ? [{ name: onlyPartition.topic, partitionIndexes: [onlyPartition.partition] }]
    : null;
  const request = { groupId: group, topics };
  const response = await client.sendToCoordinator('group', group, OffsetFetch, request);
  checkResult(response, `group ${group}`);

  const offsets = new Map<string, CommittedOffset>();
  for (const { name: topic, partitions } of response.topics) {
    for (const result of partitions) {
      checkResult(result, `topic ${topic}`);
      const commit = {
        topic,
        partition: result.partitionIndex,
        offset: Number(result.committedOffset),
        leaderEpoch: result.committedLeaderEpoch,
      };
      // Brokers report -1 for a partition without a commit.
      if (commit.offset >= 0) offsets.set(toPartitionName(commit), commit);
    }
  }
  return offsets;
}

/** Selects the partitions that a reset affects, and computes their moves. Commits nothing. */
export async function planGroupReset(
  client: ClusterClient,
  { position, partitions, currentOffsets }: GroupReset,
): Promise<OffsetMove[]> {
  const getCommitted = (partition: TopicPartition) =>
    currentOffsets.get(toPartitionName(partition))?.offset ?? null;
  if (partitions !== undefined) return planMoves(client, partitions, position, getCommitted);

  const topics = [...currentOffsets.values()].map(({ topic }) => topic);
  const allPartitions = await fetchPartitionsOfTopics(client, topics);
  const committedPartitions = allPartitions.filter((state) => getCommitted(state) !== null);
  return planMoves(client, committedPartitions, position, getCommitted);
}

/**
 * Computes the move to `position` in each partition. A relative position counts from the committed
 * offset, or else from the start of the log.
 */
export async function planMoves<Committed extends Offset | bigint>(
  client: ClusterClient,
  partitions: readonly PartitionState[],
  position: Position,
  getCommitted: (partition: TopicPartition) => Committed | null,
): Promise<OffsetMove<Committed>[]> {
  const targets = await resolvePosition(client, partitions, position, {
    getOrigin: (range) => Number(getCommitted(range) ?? range.start),
  });
  return targets.map((target) => ({
    topic: target.topic,
    partition: target.partition,
    committed: getCommitted(target),
    newOffset: target.offset,
    newLag: target.end - target.offset,
  }));
}

/** Commits offsets on behalf of `member`. Without one, the group must have no members. */
export async function commitOffsets(
  client: ClusterClient,
  group: string,
  offsets: readonly NewOffset[],
  member?: { readonly memberId: string; readonly generationIdOrMemberEpoch: number },
): Promise<void> {
  const { topics } = await client.sendToCoordinator('group', group, OffsetCommit, {
    ...member,
    groupId: group,
    topics: nestByTopic(offsets, ({ partition, newOffset }) => ({
      partitionIndex: partition,
      committedOffset: BigInt(newOffset),
      committedMetadata: '',
    })),
  });
  for (const { name, partitions } of topics) {
    checkPartitionResults(name, partitions);
  }
}

/**
 * Deletes a group's offsets, and returns the error code of each partition, for example
 * GROUP_SUBSCRIBED_TO_TOPIC. Rejects only if the error concerns the whole group.
 */
export async function deleteOffsets(
  client: ClusterClient,
  group: string,
  partitions: readonly TopicPartition[],
): Promise<(TopicPartition & { readonly errorCode: number })[]> {
  const response = await client.sendToCoordinator('group', group, OffsetDelete, {
    groupId: group,
    topics: nestByTopic(partitions, ({ partition }) => ({ partitionIndex: partition })),
  });
  checkResult(response, `group ${group}`);
  return response.topics.flatMap((topic) =>
    topic.partitions.map(({ partitionIndex, errorCode }) => ({
      topic: topic.name,
      partition: partitionIndex,
      errorCode,
    })),
  );
}
