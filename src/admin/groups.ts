/** Describes groups of both consumer protocols in the same way, with their offsets and lag. */
import type { Offset } from '../base/ids';
import { ChannelError } from '../client/channel';
import type { ResponseOf } from '../protocol/api';
import { ConsumerGroupDescribe } from '../protocol/apis/consumer-group-describe';
import { DescribeGroups } from '../protocol/apis/describe-groups';
import { OffsetFetch } from '../protocol/apis/offset-fetch';
import { CONSUMER_PROTOCOL_TYPE, decodeAssignment } from '../protocol/consumer-protocol';
import { Errors, MalformedFrameError } from '../protocol/errors';
import { type ClusterClient, checked, partitionName, type TopicPartition } from './cluster-client';
import { byPartition, offsetRanges, partitionsIn } from './partitions';

export interface GroupDescription {
  readonly group: string;
  readonly type: 'classic' | 'consumer';
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly Member[];
  /** Only ottla reports it, and only since the current coordinator took over. */
  readonly lastRebalance: ResponseOf<typeof DescribeGroups>['groups'][number]['lastRebalance'];
}

export interface Member {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly assignment: readonly TopicPartition[];
}

export interface PartitionLag extends TopicPartition {
  /** Null if the group has not committed. */
  readonly committed: Offset | null;
  /** Null if the partition has no leader. */
  readonly end: Offset | null;
  readonly lag: number | null;
  /** Of the member that has the partition. */
  readonly clientId: string | null;
}

/** Undefined if there is no such consumer group or classic group. */
export async function describeGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  return (await describeConsumerGroup(client, group)) ?? describeClassicGroup(client, group);
}

/** KIP-848. */
async function describeConsumerGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  const request = { groupIds: [group], includeAuthorizedOperations: false };
  const response = await client
    .toCoordinator('group', group, ConsumerGroupDescribe, {
      ...request,
      includeLastRebalance: true,
    })
    .catch((error: unknown) => {
      if (error instanceof ChannelError && error.failure === 'unsupported') return undefined;
      throw error;
    });
  const found = response?.groups[0];
  const code = found?.errorCode ?? Errors.UNSUPPORTED_VERSION;
  if (code === Errors.GROUP_ID_NOT_FOUND || code === Errors.UNSUPPORTED_VERSION) return undefined;
  const { groupState, assignorName, members, lastRebalance } = checked(found, `group ${group}`);
  return {
    group,
    type: 'consumer',
    state: groupState,
    assignor: assignorName,
    members: members.map(({ memberId, instanceId, clientId, clientHost, assignment }) => ({
      memberId,
      instanceId,
      clientId,
      host: addressOf(clientHost),
      assignment: assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
        partitions.map((partition) => ({ topic: topicName, partition })),
      ),
    })),
    lastRebalance,
  };
}

async function describeClassicGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  const { groups } = await client.toCoordinator('group', group, DescribeGroups, (version) => ({
    groups: [group],
    includeLastRebalance: version >= DescribeGroups.flexibleSince,
  }));
  if (groups[0]?.errorCode === Errors.GROUP_ID_NOT_FOUND) return undefined;
  const found = checked(groups[0], `group ${group}`);
  if (found.groupState === 'Dead') return undefined;
  const hasConsumers = found.protocolType === CONSUMER_PROTOCOL_TYPE;
  return {
    group,
    type: 'classic',
    state: found.groupState,
    assignor: found.protocolData,
    members: found.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: addressOf(member.clientHost),
      assignment: hasConsumers ? assignmentIn(member.memberAssignment) : [],
    })),
    lastRebalance: found.lastRebalance,
  };
}

/** Brokers put a slash before the IP address of a client, as Java prints it. */
export const addressOf = (clientHost: string): string => clientHost.replace(/^\//, '');

function assignmentIn(bytes: Uint8Array): TopicPartition[] {
  try {
    return decodeAssignment(bytes).assignedPartitions.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    );
  } catch (error) {
    // Members can agree on any format. The rest of the description is still useful.
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}

/** By `partitionName`. */
export async function committedOffsets(
  client: ClusterClient,
  group: string,
): Promise<Map<string, TopicPartition & { readonly offset: Offset }>> {
  const request = { groupId: group, topics: null };
  const response = await client.toCoordinator('group', group, OffsetFetch, request);
  const offsets = checked(response, `group ${group}`).topics.flatMap(({ name, partitions }) =>
    partitions.map((result) => ({
      topic: name,
      partition: result.partitionIndex,
      offset: Number(checked(result, `topic ${name}`).committedOffset),
    })),
  );
  const committed = offsets.filter(({ offset }) => offset >= 0);
  return new Map(committed.map((one) => [partitionName(one), one]));
}

/** Each partition that is assigned to a member or has a committed offset, sorted. */
export async function lagOf(
  client: ClusterClient,
  { group, members }: GroupDescription,
): Promise<PartitionLag[]> {
  const offsets = await committedOffsets(client, group);
  const assigned = new Map(
    members.flatMap(({ assignment, clientId }) =>
      assignment.map((one) => [partitionName(one), { ...one, clientId }] as const),
    ),
  );
  const all = new Map<string, TopicPartition>([...offsets, ...assigned]);
  const metadata = await client.metadata([...new Set([...all.values()].map(({ topic }) => topic))]);
  const led = partitionsIn(metadata).filter(
    (one) => one.leader >= 0 && all.has(partitionName(one)),
  );
  const ranges = await offsetRanges(client, led);
  const lags = [...all].map(([name, { topic, partition }]) => {
    const committed = offsets.get(name)?.offset ?? null;
    const end = ranges.get(name)?.end ?? null;
    const lag = committed === null || end === null ? null : Math.max(0, end - committed);
    return {
      topic,
      partition,
      committed,
      end,
      lag,
      clientId: assigned.get(name)?.clientId ?? null,
    };
  });
  return lags.sort(byPartition);
}
