/** The offsets of groups of all types, with all 64 bits: a client can commit any number. */
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { eachInTurns, inTurns, type Steps } from '../../base/steps';
import type { ResponseOf } from '../../protocol/api';
import { AlterShareGroupOffsets } from '../../protocol/apis/alter-share-group-offsets';
import { DeleteShareGroupOffsets } from '../../protocol/apis/delete-share-group-offsets';
import { DescribeShareGroupOffsets } from '../../protocol/apis/describe-share-group-offsets';
import { OffsetFetch } from '../../protocol/apis/offset-fetch';
import { Errors } from '../../protocol/errors';
import { byTopic, type ClusterClient, checked, partitionName } from './cluster-client';
import { checkEnabled, type GroupDescription, type GroupType, subscriptionOf } from './groups';
import { commitOffsets, committedOffsets } from './offsets';

export interface GroupOffset extends TopicPartition {
  /** For a share group, the first offset that is not finished. */
  readonly committed: bigint;
  /** Only share groups have it, because they finish records in any order. Null if it is unknown. */
  readonly lag?: number | null;
}

/** The offsets of one group. There are none if it has an error code. */
export interface GroupOffsets {
  readonly groupId: string;
  readonly errorCode: number;
  readonly offsets: readonly GroupOffset[];
}

type NamedGroup = Pick<GroupDescription, 'group' | 'type'>;

/** The first version of OffsetFetch that takes several groups. */
const BATCH_VERSION = 8;

/** The offsets of groups that have the same type and coordinator, with one request if possible. */
export async function offsetsOfGroups(
  client: ClusterClient,
  coordinator: NodeId,
  type: GroupType,
  groupIds: readonly string[],
): Promise<GroupOffsets[]> {
  const groups = groupIds.map((groupId) => ({ groupId, topics: null }));
  if (type === 'share') {
    const response = await client.toBroker(coordinator, DescribeShareGroupOffsets, { groups });
    return response.groups.map(({ groupId, errorCode, topics }) =>
      offsetsIn(
        groupId,
        errorCode,
        topics.flatMap(({ topicName, partitions }) =>
          partitions.map(({ partitionIndex, startOffset, lag, errorCode }) => ({
            topic: topicName,
            partition: partitionIndex,
            committed: BigInt(startOffset),
            lag: lag < 0 ? null : lag,
            errorCode,
          })),
        ),
      ),
    );
  }
  const all: GroupOffsets[] = [];
  for (let first = groups[0]; first !== undefined; first = groups[all.length]) {
    const single = first;
    const body = (version: number) => (version >= BATCH_VERSION ? { groups } : single);
    const response = await client.toBroker(coordinator, OffsetFetch, body, BATCH_VERSION);
    const found = response.groups.length > 0 ? response.groups : [{ ...single, ...response }];
    all.push(...(await inTurns(client.platform.clock, committedIn(found))));
  }
  return all;
}

type Fetched = Pick<ResponseOf<typeof OffsetFetch>, 'errorCode' | 'topics'> & { groupId: string };

function* committedIn(groups: readonly Fetched[]): Steps<GroupOffsets[]> {
  const all: GroupOffsets[] = [];
  for (const { groupId, errorCode, topics } of groups) {
    const offsets = [];
    for (const { name: topic, partitions } of topics) {
      for (const { partitionIndex: partition, committedOffset, errorCode } of partitions) {
        offsets.push({ topic, partition, committed: committedOffset, errorCode });
        yield;
      }
    }
    all.push(offsetsIn(groupId, errorCode, offsets));
  }
  return all;
}

/** An error of a partition counts for the group, because its lag would be too low without it. */
function offsetsIn(
  groupId: string,
  groupError: number,
  partitions: readonly (GroupOffset & { readonly errorCode: number })[],
): GroupOffsets {
  const errorCode =
    groupError || (partitions.find((one) => one.errorCode)?.errorCode ?? Errors.NONE);
  const offsets = errorCode === Errors.NONE ? partitions.filter((one) => one.committed >= 0n) : [];
  return { groupId, errorCode, offsets };
}

/** By `partitionName`. */
export async function offsetsOfGroup(
  client: ClusterClient,
  { group, type }: NamedGroup,
): Promise<Map<string, GroupOffset>> {
  await client.metadata([]);
  const { id } = await client.coordinatorOf('group', group);
  const [found] = await offsetsOfGroups(client, id, type, [group]);
  checkEnabled(type, found?.errorCode);
  const { offsets } = checked(found, `group ${group}`);
  const byName = new Map<string, GroupOffset>();
  await eachInTurns(client.platform.clock, offsets, (one) => byName.set(partitionName(one), one));
  return byName;
}

/**
 * By group id, the `partitionName` of those given partitions whose next offset is in an open
 * transaction (KIP-447). The groups must have the same coordinator, with Kafka 3.0 or newer.
 */
export async function pendingOffsets(
  client: ClusterClient,
  coordinator: NodeId,
  requested: readonly { groupId: string; partitions: readonly TopicPartition[] }[],
): Promise<Map<string, Set<string>>> {
  const groups = requested.map(({ groupId, partitions }) => ({
    groupId,
    topics: byTopic(partitions, ({ partition }) => partition).map(({ name, partitions }) => ({
      name,
      partitionIndexes: partitions,
    })),
  }));
  const request = { groups, requireStable: true };
  const response = await client.toBroker(coordinator, OffsetFetch, request, BATCH_VERSION);
  const pending = new Map<string, Set<string>>();
  for (const group of response.groups) {
    const names = checked(group, `group ${group.groupId}`).topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode === Errors.UNSTABLE_OFFSET_COMMIT)
        .map(({ partitionIndex }) => partitionName({ topic: name, partition: partitionIndex })),
    );
    pending.set(group.groupId, new Set(names));
  }
  return pending;
}

/** As `committedOffsets`, but a share group has its start offsets instead, with their lag. */
export async function currentOffsets(
  client: ClusterClient,
  named: NamedGroup,
): Promise<Map<string, TopicPartition & Pick<GroupOffset, 'lag'> & { readonly offset: Offset }>> {
  if (named.type !== 'share') return committedOffsets(client, named.group);
  const offsets = await offsetsOfGroup(client, named);
  return new Map(
    Array.from(offsets, ([name, one]) => [name, { ...one, offset: Number(one.committed) }]),
  );
}

/**
 * The topics in which a reset moves all partitions by default. A partition without an offset counts
 * too, because its records are unread. Kafka's `--all-topics` skips it.
 */
export async function topicsToReset(
  client: ClusterClient,
  description: GroupDescription,
  offsets: Iterable<TopicPartition>,
): Promise<string[]> {
  const { group, type, topology } = description;
  const topics = subscriptionOf(description);
  for (const { topic } of type === 'share' ? await sharePartitions(client, group) : offsets) {
    topics.add(topic);
  }
  for (const { sources } of topology?.subtopologies ?? []) {
    for (const topic of sources) topics.add(topic);
  }
  return [...topics];
}

/** The group must have no members. If it does not exist, it is created. */
export async function setOffsets(
  client: ClusterClient,
  { group, type }: NamedGroup,
  offsets: readonly (TopicPartition & { readonly newOffset: Offset })[],
): Promise<void> {
  if (type !== 'share') return commitOffsets(client, group, offsets);
  const topics = byTopic(offsets, ({ partition, newOffset }) => ({
    partitionIndex: partition,
    startOffset: BigInt(newOffset),
  })).map(({ name, partitions }) => ({ topicName: name, partitions }));
  const request = { groupId: group, topics };
  const response = await client.toCoordinator('group', group, AlterShareGroupOffsets, request);
  for (const { topicName, partitions } of checked(response, `group ${group}`).responses) {
    for (const one of partitions) checked(one, `partition ${topicName}-${one.partitionIndex}`);
  }
}

/**
 * Each partition for which a share group has state, including unread ones. A value is -1 if it is
 * unknown. `offset` is the start offset.
 */
export async function sharePartitions(client: ClusterClient, group: string) {
  const request = { groups: [{ groupId: group, topics: null }] };
  const { groups } = await client.toCoordinator('group', group, DescribeShareGroupOffsets, request);
  checkEnabled('share', groups[0]?.errorCode);
  return checked(groups[0], `group ${group}`).topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((result) => {
      const { partitionIndex, startOffset, leaderEpoch, lag } = checked(result, `topic ${topic}`);
      return { topic, partition: partitionIndex, offset: startOffset, leaderEpoch, lag };
    }),
  );
}

/** Returns the error code of each topic. Rejects only if the error concerns the whole group. */
export async function deleteShareOffsets(
  client: ClusterClient,
  group: string,
  topics: readonly string[],
) {
  const request = { groupId: group, topics: topics.map((topicName) => ({ topicName })) };
  const response = await client.toCoordinator('group', group, DeleteShareGroupOffsets, request);
  checkEnabled('share', response.errorCode);
  return checked(response, `group ${group}`).responses;
}
