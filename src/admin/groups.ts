/** Lists and deletes groups, and describes those of both consumer protocols in the same way. */
import type { TopicPartition } from '../base/ids';
import { ChannelError } from '../client/channel';
import type { ResponseOf } from '../protocol/api';
import { ConsumerGroupDescribe } from '../protocol/apis/consumer-group-describe';
import { DeleteGroups } from '../protocol/apis/delete-groups';
import { DescribeGroups } from '../protocol/apis/describe-groups';
import { ListGroups } from '../protocol/apis/list-groups';
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscribedTopics,
} from '../protocol/consumer-protocol';
import { Errors, MalformedFrameError } from '../protocol/errors';
import { type ClusterClient, checked, sortedBy } from './cluster-client';

export interface GroupDescription {
  readonly group: string;
  readonly type: 'classic' | 'consumer';
  /** `consumer`, or for example `connect`. Empty if the group only stores offsets. */
  readonly protocol: string;
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly Member[];
  /** Only groups of the type `consumer` report their epochs. */
  readonly epoch?: number;
  readonly assignmentEpoch?: number;
  /** Only ottla reports it, and only since the current coordinator took over. */
  readonly lastRebalance: ResponseOf<typeof DescribeGroups>['groups'][number]['lastRebalance'];
}

export interface Member {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly assignment: readonly TopicPartition[];
  /** A classic group reports them only while it is stable. */
  readonly subscribedTopics: readonly string[];
  /** In RE2 syntax (KIP-848). Members of classic groups resolve their patterns themselves. */
  readonly subscribedPattern: string | null;
  /** Only groups of the type `consumer` report this and the following fields. */
  readonly epoch?: number;
  /** The partitions that the member will have after the rebalance. */
  readonly targetAssignment?: readonly TopicPartition[];
  /** Whether the member still uses the classic protocol. Brokers before Kafka 4.0 do not say it. */
  readonly isClassic?: boolean;
}

/** The groups of all kinds, sorted by id. */
export const listGroups = async (client: ClusterClient) =>
  sortedBy(await listGroupsUnsorted(client), ({ group }) => group);

/** In the order of the brokers' responses. */
export async function listGroupsUnsorted(client: ClusterClient) {
  const groups = (await client.toAll(ListGroups, {})).flatMap(
    (one) => checked(one, 'groups').groups,
  );
  return groups.map((one) => ({
    group: one.groupId,
    type: one.groupType.toLowerCase() || 'classic',
    protocol: one.protocolType,
    state: one.groupState,
  }));
}

/** Deletes a group with its offsets. Returns false, and deletes nothing, if it has members. */
export async function deleteGroup(client: ClusterClient, group: string): Promise<boolean> {
  const request = { groupsNames: [group] };
  const [result] = (await client.toCoordinator('group', group, DeleteGroups, request)).results;
  if (result?.errorCode === Errors.NON_EMPTY_GROUP) return false;
  checked(result, `group ${group}`);
  return true;
}

/** Undefined if there is no such consumer group or classic group. */
export async function describeGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  return (await describeConsumerGroup(client, group)) ?? describeClassicGroup(client, group);
}

/** After these errors, the group may be a classic one. Only such a group can have the empty id. */
const MAY_BE_CLASSIC: readonly number[] = [
  Errors.GROUP_ID_NOT_FOUND,
  Errors.UNSUPPORTED_VERSION,
  Errors.INVALID_GROUP_ID,
];

/** KIP-848. */
async function describeConsumerGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  const request = {
    groupIds: [group],
    includeAuthorizedOperations: false,
    includeLastRebalance: true,
  };
  const response = await client
    .toCoordinator('group', group, ConsumerGroupDescribe, request)
    .catch((error: unknown) => {
      if (error instanceof ChannelError && error.failure === 'unsupported') return undefined;
      throw error;
    });
  const found = response?.groups[0];
  const code = found?.errorCode ?? Errors.UNSUPPORTED_VERSION;
  if (MAY_BE_CLASSIC.includes(code)) return undefined;
  const described = checked(found, `group ${group}`);
  return {
    group,
    type: 'consumer',
    protocol: CONSUMER_PROTOCOL_TYPE,
    state: described.groupState,
    assignor: described.assignorName,
    epoch: described.groupEpoch,
    assignmentEpoch: described.assignmentEpoch,
    members: described.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: addressOf(member.clientHost),
      subscribedTopics: member.subscribedTopicNames,
      subscribedPattern: member.subscribedTopicRegex || null,
      assignment: partitionsIn(member.assignment.topicPartitions),
      epoch: member.memberEpoch,
      targetAssignment: partitionsIn(member.targetAssignment.topicPartitions),
      ...(member.memberType >= 0 && { isClassic: member.memberType === 0 }),
    })),
    lastRebalance: described.lastRebalance,
  };
}

const partitionsIn = (topics: readonly { topicName: string; partitions: readonly number[] }[]) =>
  topics.flatMap(({ topicName, partitions }) =>
    partitions.map((partition) => ({ topic: topicName, partition })),
  );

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
  const decoded = <T>(decode: () => readonly T[]) =>
    found.protocolType === CONSUMER_PROTOCOL_TYPE ? noneIfMalformed(decode) : [];
  return {
    group,
    type: 'classic',
    protocol: found.protocolType,
    state: found.groupState,
    assignor: found.protocolData,
    members: found.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: addressOf(member.clientHost),
      subscribedTopics: decoded(() => decodeSubscribedTopics(member.memberMetadata)),
      subscribedPattern: null,
      assignment: decoded(() => assignmentIn(member.memberAssignment)),
    })),
    lastRebalance: found.lastRebalance,
  };
}

/** Brokers put a slash before the IP address of a client, as Java prints it. */
export const addressOf = (clientHost: string): string => clientHost.replace(/^\//, '');

export const assignmentIn = (bytes: Uint8Array): TopicPartition[] =>
  decodeAssignment(bytes).assignedPartitions.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );

function noneIfMalformed<T>(decode: () => readonly T[]): readonly T[] {
  try {
    return decode();
  } catch (error) {
    // Members can agree on any format. The rest of the description is still useful.
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}
