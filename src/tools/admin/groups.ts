/**
 * Lists, describes and deletes groups. Each of Kafka's four group types has its own request for a
 * description, and this file converts all their responses to one `GroupDescription`.
 */
import { OFFSETS_TOPIC, type TopicPartition } from '../../base/ids';
import type { AnyApi, ResponseOf } from '../../protocol/api';
import { ConsumerGroupDescribe } from '../../protocol/apis/consumer-group-describe';
import { DeleteGroups } from '../../protocol/apis/delete-groups';
import { DescribeGroups } from '../../protocol/apis/describe-groups';
import { ListGroups } from '../../protocol/apis/list-groups';
import { ShareGroupDescribe } from '../../protocol/apis/share-group-describe';
import { StreamsGroupDescribe } from '../../protocol/apis/streams-group-describe';
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscribedTopics,
} from '../../protocol/consumer-protocol';
import { ApiError, Errors, MalformedFrameError } from '../../protocol/errors';
import type { MemberName } from '../../protocol/rebalances';
import {
  type Body,
  type ClusterClient,
  checkResult,
  isUnsupportedApiError,
  sortAlphabetically,
} from './cluster-client';

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

export interface GroupDescription {
  readonly group: string;
  readonly type: GroupType;
  /** `consumer`, or for example `connect`. Empty if the group only stores offsets. */
  readonly protocol: string;
  readonly state: string;
  readonly assignor: string;
  readonly members: readonly Member[];
  /** Classic groups do not report their generation. */
  readonly epoch?: number;
  /** The group epoch for which the target assignment was computed. Classic groups have none. */
  readonly assignmentEpoch?: number;
  /** Only ottla reports rebalances, and only since the current coordinator took over. */
  readonly lastRebalance: ClassicGroup['lastRebalance'];
  /** Only streams groups have one. It is empty, with epoch 0, if the broker reports none. */
  readonly topology?: { readonly epoch: number; readonly subtopologies: readonly Subtopology[] };
}

/** A part of the application that has one task for each partition of its inputs (KIP-1071). */
export interface Subtopology {
  readonly id: string;
  readonly sources: readonly string[];
  readonly repartitionSources: readonly string[];
  readonly repartitionSinks: readonly string[];
  readonly changelogs: readonly string[];
}

/** Tasks have the names that Kafka Streams logs: `0_3` is partition 3 of subtopology 0. */
export interface Tasks {
  readonly active: readonly string[];
  readonly standby: readonly string[];
  readonly warmup: readonly string[];
}

/** A member of a group. Classic groups report none of the optional fields. */
export interface Member {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly assignment: readonly TopicPartition[];
  /** A classic group reports subscriptions only while it is stable. */
  readonly subscribedTopics: readonly string[];
  /** In RE2 syntax (KIP-848). Members of classic groups resolve their patterns themselves. */
  readonly subscribedPattern: string | null;
  readonly epoch?: number;
  /** The partitions that the member will have after the rebalance. */
  readonly targetAssignment?: readonly TopicPartition[];
  /** Whether the member still uses the classic protocol. Only reported since Kafka 4.0. */
  readonly isClassic?: boolean;
  /** Only in streams groups. The threads of one instance have the same process id. */
  readonly processId?: string;
  /** `host:port` for interactive queries, if the application has `application.server`. */
  readonly endpoint?: string | null;
  /** The current tasks of a member of a streams group. */
  readonly tasks?: Tasks;
  /** The tasks that the member will have after the rebalance. */
  readonly targetTasks?: Tasks;
}

/** A group as ListGroups reports it. */
export interface GroupListing {
  readonly group: string;
  /** A `GroupType`, unless the broker has a type that this client does not know. */
  readonly type: string;
  readonly protocol: string;
  readonly state: string;
}

/** The outcome for one group. `description` is valid only if `errorCode` is NONE. */
interface DescribeResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly description: GroupDescription;
}

/** Sends a request to the coordinator of the groups. */
type Send = <A extends AnyApi>(api: A, body: Body<A>) => Promise<ResponseOf<A>>;
type Describer = (send: Send, groupIds: string[]) => Promise<DescribeResult[]>;

type ClassicGroup = ResponseOf<typeof DescribeGroups>['groups'][number];
type ConsumerGroup = ResponseOf<typeof ConsumerGroupDescribe>['groups'][number];
type ShareGroup = ResponseOf<typeof ShareGroupDescribe>['groups'][number];
type StreamsGroup = ResponseOf<typeof StreamsGroupDescribe>['groups'][number];
type TaskAssignment = StreamsGroup['members'][number]['assignment'];

/** The states in which a group is ready and is not rebalancing. */
export const SETTLED_STATES: readonly string[] = ['Stable', 'Empty'];

/** Each function describes groups of one type and one coordinator, with one request. */
export const GROUP_DESCRIBERS: Readonly<Record<GroupType, Describer>> = {
  classic: describeClassicGroups,
  consumer: describeConsumerGroups,
  share: describeShareGroups,
  streams: describeStreamsGroups,
};

/** After these errors, the group may have another type. */
const WRONG_TYPE_ERRORS: readonly number[] = [
  Errors.GROUP_ID_NOT_FOUND,
  Errors.UNSUPPORTED_VERSION,
  // The newer requests reject an empty id, which a classic group can have.
  Errors.INVALID_GROUP_ID,
];

const DISABLED_MESSAGES: Partial<Record<GroupType, string>> = {
  share:
    'the cluster has share groups disabled. To enable them, ' +
    'run: ottla features upgrade share.version=1',
  streams:
    'the cluster has streams groups disabled. To enable them, keep streams in ' +
    'group.coordinator.rebalance.protocols and run: ottla features upgrade streams.version=1',
};

/** The first version of ListGroups that has group types. */
const GROUP_TYPES_VERSION = 5;
/** Codes of `memberType` in ConsumerGroupDescribe. */
const MEMBER_TYPES = { unknown: -1, classic: 0 };

/** Lists the groups of all types, sorted by id. */
export async function listGroups(client: ClusterClient): Promise<GroupListing[]> {
  return sortAlphabetically(await listGroupsUnsorted(client), ({ group }) => group);
}

/** Lists the groups of all types, in the order of the brokers' responses. */
export async function listGroupsUnsorted(client: ClusterClient): Promise<GroupListing[]> {
  const responses = await client.sendToAll(ListGroups, {});
  return responses.flatMap(toGroupListings);
}

/** Converts the response of one broker. Throws a ResponseError if it has an error code. */
export function toGroupListings(response: ResponseOf<typeof ListGroups>): GroupListing[] {
  return checkResult(response, 'groups').groups.map((group) => ({
    group: group.groupId,
    // Brokers that report no type have only classic groups.
    type: group.groupType.toLowerCase() || 'classic',
    protocol: group.protocolType,
    state: group.groupState,
  }));
}

/** Deletes a group with its offsets. Returns false, and deletes nothing, if it has members. */
export async function deleteGroup(client: ClusterClient, group: string): Promise<boolean> {
  const request = { groupsNames: [group] };
  const { results } = await client.sendToCoordinator('group', group, DeleteGroups, request);
  if (results[0]?.errorCode === Errors.NON_EMPTY_GROUP) return false;
  checkResult(results[0], `group ${group}`);
  return true;
}

/** Describes a consumer group or classic group. Returns undefined if there is none. */
export async function describeConsumerOrClassicGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  const description = await tryDescribe(client, group, 'consumer');
  return description ?? tryDescribe(client, group, 'classic');
}

/**
 * Describes a group of any type. Returns undefined if there is none. Rejects with an ApiError if
 * the cluster has disabled the group's type.
 */
export async function describeAnyGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  const description = await describeConsumerOrClassicGroup(client, group);
  if (description !== undefined) return description;

  // Look up the type first. A request to describe a share group or streams group would make an
  // ottla broker load the code for that type, even if it has no such group.
  const response = await client.sendToCoordinator('group', group, ListGroups, (version) =>
    version >= GROUP_TYPES_VERSION ? { typesFilter: ['share', 'streams'] } : {},
  );
  const type = toGroupListings(response).find((listing) => listing.group === group)?.type;
  if (type !== 'share' && type !== 'streams') return undefined;
  return tryDescribe(client, group, type);
}

/** Describes a group. Rejects with the broker's error if it is missing or has another type. */
export async function describeGroupOfType(
  client: ClusterClient,
  group: string,
  type: GroupType,
): Promise<GroupDescription> {
  const result = await requestDescription(client, group, type);
  return checkResult(result, `group ${group}`).description;
}

/** Works like `describeAnyGroup`, but never makes a broker create `__consumer_offsets`. */
export async function findGroup(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription | undefined> {
  return (await hasOffsetsTopic(client)) ? describeAnyGroup(client, group) : undefined;
}

/** Returns whether `__consumer_offsets` exists. If not, FindCoordinator would create it. */
export async function hasOffsetsTopic(client: ClusterClient): Promise<boolean> {
  const { topics } = await client.fetchMetadata([OFFSETS_TOPIC]);
  return topics[0]?.errorCode !== Errors.UNKNOWN_TOPIC_OR_PARTITION;
}

/** Collects the topics that the members subscribe to by name, are assigned, or are about to get. */
export function collectSubscribedTopics({ members }: GroupDescription): Set<string> {
  const topics = new Set<string>();
  for (const { subscribedTopics, assignment, targetAssignment = [] } of members) {
    for (const topic of subscribedTopics) topics.add(topic);
    for (const { topic } of assignment) topics.add(topic);
    for (const { topic } of targetAssignment) topics.add(topic);
  }
  return topics;
}

/** Throws if `errorCode` says that the group type is disabled. Adds the fix, which brokers omit. */
export function checkGroupTypeEnabled(type: GroupType, errorCode: number | undefined): void {
  const message = DISABLED_MESSAGES[type];
  if (errorCode === Errors.UNSUPPORTED_VERSION && message !== undefined) {
    throw new ApiError(errorCode, message);
  }
}

/** Removes the slash that brokers put before the IP address of a client, as Java prints it. */
export function toClientAddress(clientHost: string): string {
  return clientHost.replace(/^\//, '');
}

/** Decodes the assignment of a classic consumer. Throws a MalformedFrameError for other bytes. */
export function decodeAssignedPartitions(bytes: Uint8Array): TopicPartition[] {
  return decodeAssignment(bytes).assignedPartitions.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

/** Returns undefined if the group does not have this type, or the broker does not know the type. */
async function tryDescribe(
  client: ClusterClient,
  group: string,
  type: GroupType,
): Promise<GroupDescription | undefined> {
  try {
    const result = await requestDescription(client, group, type);
    if (result !== undefined && WRONG_TYPE_ERRORS.includes(result.errorCode)) return undefined;
    return checkResult(result, `group ${group}`).description;
  } catch (error) {
    if (isUnsupportedApiError(error)) return undefined;
    throw error;
  }
}

/** Rejects if the type is disabled, and leaves all other error codes to the caller. */
async function requestDescription(
  client: ClusterClient,
  group: string,
  type: GroupType,
): Promise<DescribeResult | undefined> {
  const send: Send = (api, body) => client.sendToCoordinator('group', group, api, body);
  const [result] = await GROUP_DESCRIBERS[type](send, [group]);
  checkGroupTypeEnabled(type, result?.errorCode);
  return result;
}

async function describeClassicGroups(send: Send, groupIds: string[]): Promise<DescribeResult[]> {
  const { groups } = await send(DescribeGroups, (version) => ({
    groups: groupIds,
    // This extension of ottla is a tagged field, which only flexible versions can carry.
    includeLastRebalance: version >= DescribeGroups.flexibleSince,
  }));
  return groups.map((group) => {
    const result = toDescribeResult(group, {
      type: 'classic',
      protocol: group.protocolType,
      assignor: group.protocolData,
      members: group.members.map((member) => ({
        ...toMemberIdentity(member),
        instanceId: member.groupInstanceId,
        subscribedTopics: tryDecode(group, member.memberMetadata, decodeSubscribedTopics),
        subscribedPattern: null,
        assignment: tryDecode(group, member.memberAssignment, decodeAssignedPartitions),
      })),
      lastRebalance: group.lastRebalance,
    });
    // Older brokers report a missing group with this state instead of an error.
    const isMissing = group.errorCode === Errors.NONE && group.groupState === 'Dead';
    return isMissing ? { ...result, errorCode: Errors.GROUP_ID_NOT_FOUND } : result;
  });
}

/** Decodes a member's bytes. Returns an empty list unless they follow the consumer protocol. */
function tryDecode<T>(
  group: ClassicGroup,
  bytes: Uint8Array,
  decode: (bytes: Uint8Array) => readonly T[],
): readonly T[] {
  if (group.protocolType !== CONSUMER_PROTOCOL_TYPE) return [];
  try {
    return decode(bytes);
  } catch (error) {
    // Members can agree on any format. The rest of the description is still useful.
    if (error instanceof MalformedFrameError) return [];
    throw error;
  }
}

/** Describes groups that use the consumer protocol of KIP-848. */
async function describeConsumerGroups(send: Send, groupIds: string[]): Promise<DescribeResult[]> {
  const request = { groupIds, includeAuthorizedOperations: false, includeLastRebalance: true };
  const { groups } = await send(ConsumerGroupDescribe, request);
  return groups.map((group) =>
    toDescribeResult(group, {
      type: 'consumer',
      protocol: CONSUMER_PROTOCOL_TYPE,
      ...toAssignorAndEpochs(group),
      members: group.members.map(toConsumerMember),
      lastRebalance: group.lastRebalance,
    }),
  );
}

function toConsumerMember(member: ConsumerGroup['members'][number]): Member {
  const commonFields = {
    ...toMemberIdentity(member),
    instanceId: member.instanceId,
    subscribedTopics: member.subscribedTopicNames,
    subscribedPattern: member.subscribedTopicRegex || null,
    assignment: flattenPartitions(member.assignment.topicPartitions),
    epoch: member.memberEpoch,
    targetAssignment: flattenPartitions(member.targetAssignment.topicPartitions),
  };
  if (member.memberType === MEMBER_TYPES.unknown) return commonFields;
  return { ...commonFields, isClassic: member.memberType === MEMBER_TYPES.classic };
}

/** Describes share groups (KIP-932), in which several members can have the same partition. */
async function describeShareGroups(send: Send, groupIds: string[]): Promise<DescribeResult[]> {
  const request = { groupIds, includeAuthorizedOperations: false };
  const { groups } = await send(ShareGroupDescribe, request);
  return groups.map((group) =>
    toDescribeResult(group, {
      type: 'share',
      protocol: 'share',
      ...toAssignorAndEpochs(group),
      members: group.members.map((member) => ({
        ...toMemberIdentity(member),
        instanceId: null,
        subscribedTopics: member.subscribedTopicNames,
        subscribedPattern: null,
        assignment: flattenPartitions(member.assignment.topicPartitions),
        epoch: member.memberEpoch,
      })),
      lastRebalance: null,
    }),
  );
}

/** Describes streams groups (KIP-1071), whose members get tasks instead of partitions. */
async function describeStreamsGroups(send: Send, groupIds: string[]): Promise<DescribeResult[]> {
  const request = { groupIds, includeAuthorizedOperations: false };
  const { groups } = await send(StreamsGroupDescribe, request);
  return groups.map((group) => {
    const subtopologies = (group.topology?.subtopologies ?? []).map((subtopology) => ({
      id: subtopology.subtopologyId,
      sources: subtopology.sourceTopics,
      repartitionSources: subtopology.repartitionSourceTopics.map(({ name }) => name),
      repartitionSinks: subtopology.repartitionSinkTopics,
      changelogs: subtopology.stateChangelogTopics.map(({ name }) => name),
    }));
    return toDescribeResult(group, {
      type: 'streams',
      protocol: 'streams',
      ...toAssignorAndEpochs(group),
      members: toStreamsMembers(group, subtopologies),
      lastRebalance: null,
      topology: { epoch: group.topology?.epoch ?? 0, subtopologies },
    });
  });
}

/** The assignment of each member is the partitions that its active tasks read. */
function toStreamsMembers(group: StreamsGroup, subtopologies: readonly Subtopology[]): Member[] {
  const inputsBySubtopology = new Map<string, string[]>();
  for (const { id, sources, repartitionSources } of subtopologies) {
    inputsBySubtopology.set(id, [...sources, ...repartitionSources]);
  }
  const allInputs = [...inputsBySubtopology.values()].flat();
  const subscribedTopics = [...new Set(allInputs)];

  const listInputPartitions = ({ activeTasks }: TaskAssignment): TopicPartition[] =>
    activeTasks.flatMap(({ subtopologyId, partitions }) => {
      const inputs = inputsBySubtopology.get(subtopologyId) ?? [];
      return flattenPartitions(inputs.map((topicName) => ({ topicName, partitions })));
    });

  return group.members.map((member) => ({
    ...toMemberIdentity(member),
    instanceId: member.instanceId,
    subscribedTopics,
    subscribedPattern: null,
    assignment: listInputPartitions(member.assignment),
    epoch: member.memberEpoch,
    targetAssignment: listInputPartitions(member.targetAssignment),
    isClassic: member.isClassic,
    processId: member.processId,
    endpoint: member.userEndpoint && `${member.userEndpoint.host}:${member.userEndpoint.port}`,
    tasks: toTasks(member.assignment),
    targetTasks: toTasks(member.targetAssignment),
  }));
}

function toTasks({ activeTasks, standbyTasks, warmupTasks }: TaskAssignment): Tasks {
  return {
    active: toTaskNames(activeTasks),
    standby: toTaskNames(standbyTasks),
    warmup: toTaskNames(warmupTasks),
  };
}

function toTaskNames(tasks: TaskAssignment['activeTasks']): string[] {
  const sortedTasks = sortAlphabetically(tasks, (task) => task.subtopologyId);
  return sortedTasks.flatMap(({ subtopologyId, partitions }) => {
    const sortedPartitions = [...partitions].sort((left, right) => left - right);
    return sortedPartitions.map((partition) => `${subtopologyId}_${partition}`);
  });
}

function toDescribeResult(
  group: ClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup,
  { type, protocol, ...details }: Omit<GroupDescription, 'group' | 'state'>,
): DescribeResult {
  return {
    errorCode: group.errorCode,
    errorMessage: group.errorMessage,
    // Naming `type` and `protocol` here puts them before `state` in JSON.
    description: { group: group.groupId, type, protocol, state: group.groupState, ...details },
  };
}

function toAssignorAndEpochs(group: ConsumerGroup | ShareGroup | StreamsGroup) {
  return {
    assignor: group.assignorName ?? '',
    epoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
  };
}

function toMemberIdentity({ memberId, clientId, clientHost }: MemberName) {
  return { memberId, clientId, host: toClientAddress(clientHost) };
}

function flattenPartitions(
  topics: readonly { topicName: string; partitions: readonly number[] }[],
): TopicPartition[] {
  return topics.flatMap(({ topicName, partitions }) =>
    partitions.map((partition) => ({ topic: topicName, partition })),
  );
}
