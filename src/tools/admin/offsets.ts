/** Reads and changes the committed offsets of a group. */
import type { Offset, TopicPartition } from '../../base/ids';
import { OffsetCommit } from '../../protocol/apis/offset-commit';
import { OffsetDelete } from '../../protocol/apis/offset-delete';
import { OffsetFetch } from '../../protocol/apis/offset-fetch';
import { byTopic, type ClusterClient, checked, partitionName } from './cluster-client';
import { offsetsAt, type PartitionState, type Position, partitionsOfAll } from './partitions';

/** By `partitionName`. The leader epoch is -1 if the consumer did not commit one. */
export async function committedOffsets(
  client: ClusterClient,
  group: string,
  only?: TopicPartition,
): Promise<
  Map<string, TopicPartition & { readonly offset: Offset; readonly leaderEpoch: number }>
> {
  const topics = only ? [{ name: only.topic, partitionIndexes: [only.partition] }] : null;
  const request = { groupId: group, topics };
  const response = await client.toCoordinator('group', group, OffsetFetch, request);
  const offsets = checked(response, `group ${group}`).topics.flatMap(({ name, partitions }) =>
    partitions.map((result) => ({
      topic: name,
      partition: result.partitionIndex,
      offset: Number(checked(result, `topic ${name}`).committedOffset),
      leaderEpoch: result.committedLeaderEpoch,
    })),
  );
  const committed = offsets.filter(({ offset }) => offset >= 0);
  return new Map(committed.map((one) => [partitionName(one), one]));
}

/**
 * The offsets that would move a group to `position`, by default in all partitions in which it has
 * committed. A relative position counts from the committed offset, or else from the start.
 * `current` replaces the committed offsets.
 */
export async function planOffsets(
  client: ClusterClient,
  group: string,
  position: Position,
  chosen?: readonly PartitionState[],
  current?: ReadonlyMap<string, TopicPartition & { readonly offset: Offset }>,
) {
  const offsets = current ?? (await committedOffsets(client, group));
  const committedIn = (one: TopicPartition) => offsets.get(partitionName(one))?.offset ?? null;
  const topics = [...offsets.values()].map(({ topic }) => topic);
  const partitions =
    chosen ?? (await partitionsOfAll(client, topics)).filter((one) => committedIn(one) !== null);
  return planMoves(client, partitions, position, committedIn);
}

/** As `planOffsets`, for these partitions, whose committed offsets the caller has already read. */
export async function planMoves<Committed extends Offset | bigint>(
  client: ClusterClient,
  partitions: readonly PartitionState[],
  position: Position,
  committedIn: (partition: TopicPartition) => Committed | null,
) {
  const planned = await offsetsAt(client, partitions, position, {
    relativeTo: (range) => Number(committedIn(range) ?? range.start),
  });
  return planned.map((one) => ({
    topic: one.topic,
    partition: one.partition,
    committed: committedIn(one),
    newOffset: one.offset,
    newLag: one.end - one.offset,
  }));
}

/** Without `member`, the group must have no members. */
export async function commitOffsets(
  client: ClusterClient,
  group: string,
  offsets: readonly (TopicPartition & { readonly newOffset: number })[],
  member?: { readonly memberId: string; readonly generationIdOrMemberEpoch: number },
): Promise<void> {
  const { topics } = await client.toCoordinator('group', group, OffsetCommit, {
    ...member,
    groupId: group,
    topics: byTopic(offsets, ({ partition, newOffset }) => ({
      partitionIndex: partition,
      committedOffset: BigInt(newOffset),
      committedMetadata: '',
    })),
  });
  for (const { name, partitions } of topics) {
    for (const result of partitions) checked(result, `partition ${name}-${result.partitionIndex}`);
  }
}

/**
 * Returns the error code of each partition, for example GROUP_SUBSCRIBED_TO_TOPIC. Rejects only if
 * the error concerns the whole group.
 */
export async function deleteOffsets(
  client: ClusterClient,
  group: string,
  partitions: readonly TopicPartition[],
): Promise<(TopicPartition & { readonly errorCode: number })[]> {
  const response = await client.toCoordinator('group', group, OffsetDelete, {
    groupId: group,
    topics: byTopic(partitions, ({ partition }) => ({ partitionIndex: partition })),
  });
  return checked(response, `group ${group}`).topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({
      topic: name,
      partition: partitionIndex,
      errorCode,
    })),
  );
}
