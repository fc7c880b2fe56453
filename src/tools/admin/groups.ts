/** Lists and deletes groups, and describes those of all types in the same way. */
import { OFFSETS_TOPIC, type TopicPartition } from '../../base/ids';
import { ChannelError } from '../../client/channel';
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
import { type Body, type ClusterClient, checked, sortedBy } from './cluster-client';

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
  readonly assignmentEpoch?: number;
  /** Only ottla reports it, and only since the current coordinator took over. */
  readonly lastRebalance: ResponseOf<typeof DescribeGroups>['groups'][number]['lastRebalance'];
  /** Only streams groups have one. */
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
  /** Classic groups do not report this and the following fields. */
  readonly epoch?: number;
  /** The partitions that the member will have after the rebalance. */
  readonly targetAssignment?: readonly TopicPartition[];
  /** Whether the member still uses the classic protocol. Only reported since Kafka 4.0. */
  readonly isClassic?: boolean;
  /** Only in streams groups. The threads of one instance have the same process id. */
  readonly processId?: string;
  /** `host:port` for interactive queries, if the application has `application.server`. */
  readonly endpoint?: string | null;
  readonly tasks?: Tasks;
  readonly targetTasks?: Tasks;
}

/** The groups of all types, sorted by id. */
export const listGroups = async (client: ClusterClient) =>
  sortedBy(await listGroupsUnsorted(client), ({ group }) => group);

/** In the order of the brokers' responses. */
export async function listGroupsUnsorted(client: ClusterClient) {
  return (await client.toAll(ListGroups, {})).flatMap(groupsIn);
}

export function groupsIn(response: ResponseOf<typeof ListGroups>) {
  return checked(response, 'groups').groups.map((one) => ({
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
export const describeGroup = (client: ClusterClient, group: string) =>
  describeFirst(client, group, ['consumer', 'classic']);

/**
 * As `describeGroup`, but also finds share groups and streams groups. Rejects with an ApiError if
 * the group is of a type that has been disabled since.
 */
export async function describeAnyGroup(client: ClusterClient, group: string) {
  const found = await describeGroup(client, group);
  if (found !== undefined) return found;
  // Look up the type first. Describing either type would make an ottla broker load its code.
  const types: GroupType[] = ['share', 'streams'];
  const listed = await client.toCoordinator('group', group, ListGroups, (version) =>
    version >= 5 ? { typesFilter: types } : {},
  );
  const type = groupsIn(listed).find((one) => one.group === group)?.type;
  return describeFirst(
    client,
    group,
    types.filter((one) => one === type),
  );
}

/** Rejects with the broker's own error if the group does not exist or has another type. */
export async function describeGroupOfType(client: ClusterClient, group: string, type: GroupType) {
  const send: Send = (api, body) => client.toCoordinator('group', group, api, body);
  const [result] = await DESCRIBE[type](send, [group]);
  checkEnabled(type, result?.errorCode);
  return checked(result, `group ${group}`).description;
}

/** As `describeAnyGroup`, but it never makes a broker create `__consumer_offsets`. */
export const findGroup = async (client: ClusterClient, group: string) =>
  (await hasGroups(client)) ? describeAnyGroup(client, group) : undefined;

/** False if `__consumer_offsets` does not exist. FindCoordinator would then create it. */
export async function hasGroups(client: ClusterClient): Promise<boolean> {
  const { topics } = await client.metadata([OFFSETS_TOPIC]);
  return topics[0]?.errorCode !== Errors.UNKNOWN_TOPIC_OR_PARTITION;
}

/** The topics that the members subscribe to by name, have, or are about to get. */
export function subscriptionOf({ members }: GroupDescription): Set<string> {
  const topics = new Set<string>();
  for (const { subscribedTopics, assignment, targetAssignment = [] } of members) {
    for (const topic of subscribedTopics) topics.add(topic);
    for (const { topic } of assignment) topics.add(topic);
    for (const { topic } of targetAssignment) topics.add(topic);
  }
  return topics;
}

/** In all other states, a group is rebalancing or not ready. */
export const SETTLED_STATES = ['Stable', 'Empty'];

const HOW_TO_ENABLE: Partial<Record<GroupType, string>> = {
  share: 'run: ottla features upgrade share.version=1',
  streams:
    'keep streams in group.coordinator.rebalance.protocols and run: ' +
    'ottla features upgrade streams.version=1',
};

/** Throws if the cluster has disabled share or streams groups. Adds the fix, which brokers omit. */
export function checkEnabled(type: GroupType, errorCode: number | undefined): void {
  const fix = HOW_TO_ENABLE[type];
  if (errorCode !== Errors.UNSUPPORTED_VERSION || fix === undefined) return;
  throw new ApiError(errorCode, `the cluster has ${type} groups disabled. To enable them, ${fix}`);
}

/** After these errors, the group may be of another type. Only a classic one can have no id. */
const MAY_BE_OTHER: readonly number[] = [
  Errors.GROUP_ID_NOT_FOUND,
  Errors.UNSUPPORTED_VERSION,
  Errors.INVALID_GROUP_ID,
];

async function describeFirst(client: ClusterClient, group: string, types: readonly GroupType[]) {
  const send: Send = (api, body) => client.toCoordinator('group', group, api, body);
  for (const type of types) {
    const results = await DESCRIBE[type](send, [group]).catch((error: unknown) => {
      if (error instanceof ChannelError && error.failure === 'unsupported') return undefined;
      throw error;
    });
    checkEnabled(type, results?.[0]?.errorCode);
    if (results === undefined || MAY_BE_OTHER.includes(results[0]?.errorCode ?? 0)) continue;
    return checked(results[0], `group ${group}`).description;
  }
  return undefined;
}

/** Sends a request to the coordinator of the groups. */
type Send = <A extends AnyApi>(api: A, body: Body<A>) => Promise<ResponseOf<A>>;

/** The description is empty if there is an error code. */
interface Described {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly description: GroupDescription;
}

/** Each function describes groups of one type and one coordinator, with one request. */
export const DESCRIBE: Readonly<
  Record<GroupType, (send: Send, groupIds: string[]) => Promise<Described[]>>
> = {
  async classic(send, groupIds) {
    const { groups } = await send(DescribeGroups, (version) => ({
      groups: groupIds,
      includeLastRebalance: version >= DescribeGroups.flexibleSince,
    }));
    return groups.map((found) => {
      const isDead = found.errorCode === Errors.NONE && found.groupState === 'Dead';
      const decoded = <T>(decode: () => readonly T[]) =>
        found.protocolType === CONSUMER_PROTOCOL_TYPE ? noneIfMalformed(decode) : [];
      return described(isDead ? { ...found, errorCode: Errors.GROUP_ID_NOT_FOUND } : found, {
        type: 'classic',
        protocol: found.protocolType,
        assignor: found.protocolData,
        members: found.members.map((member) => ({
          ...clientOf(member),
          instanceId: member.groupInstanceId,
          subscribedTopics: decoded(() => decodeSubscribedTopics(member.memberMetadata)),
          subscribedPattern: null,
          assignment: decoded(() => assignmentIn(member.memberAssignment)),
        })),
        lastRebalance: found.lastRebalance,
      });
    });
  },

  /** KIP-848. */
  async consumer(send, groupIds) {
    const request = { groupIds, includeAuthorizedOperations: false, includeLastRebalance: true };
    return (await send(ConsumerGroupDescribe, request)).groups.map((found) =>
      described(found, {
        type: 'consumer',
        protocol: CONSUMER_PROTOCOL_TYPE,
        ...epochsOf(found),
        members: found.members.map((member) => ({
          ...clientOf(member),
          instanceId: member.instanceId,
          subscribedTopics: member.subscribedTopicNames,
          subscribedPattern: member.subscribedTopicRegex || null,
          assignment: partitionsIn(member.assignment.topicPartitions),
          epoch: member.memberEpoch,
          targetAssignment: partitionsIn(member.targetAssignment.topicPartitions),
          ...(member.memberType >= 0 && { isClassic: member.memberType === 0 }),
        })),
        lastRebalance: found.lastRebalance,
      }),
    );
  },

  /** KIP-932. Several members can have the same partition. */
  async share(send, groupIds) {
    const request = { groupIds, includeAuthorizedOperations: false };
    return (await send(ShareGroupDescribe, request)).groups.map((found) =>
      described(found, {
        type: 'share',
        protocol: 'share',
        ...epochsOf(found),
        members: found.members.map((member) => ({
          ...clientOf(member),
          instanceId: null,
          subscribedTopics: member.subscribedTopicNames,
          subscribedPattern: null,
          assignment: partitionsIn(member.assignment.topicPartitions),
          epoch: member.memberEpoch,
        })),
        lastRebalance: null,
      }),
    );
  },

  /** KIP-1071. The assignment of a member is the partitions that its active tasks read. */
  async streams(send, groupIds) {
    const request = { groupIds, includeAuthorizedOperations: false };
    return (await send(StreamsGroupDescribe, request)).groups.map((found) => {
      const subtopologies = (found.topology?.subtopologies ?? []).map((one) => ({
        id: one.subtopologyId,
        sources: one.sourceTopics,
        repartitionSources: one.repartitionSourceTopics.map(({ name }) => name),
        repartitionSinks: one.repartitionSinkTopics,
        changelogs: one.stateChangelogTopics.map(({ name }) => name),
      }));
      const inputs = new Map(
        subtopologies.map((one) => [one.id, [...one.sources, ...one.repartitionSources]]),
      );
      const subscribedTopics = [...new Set([...inputs.values()].flat())];
      const readBy = ({ activeTasks }: TaskAssignment) =>
        activeTasks.flatMap(({ subtopologyId, partitions }) =>
          partitionsIn(
            (inputs.get(subtopologyId) ?? []).map((topicName) => ({ topicName, partitions })),
          ),
        );
      return described(found, {
        type: 'streams',
        protocol: 'streams',
        ...epochsOf(found),
        members: found.members.map((member) => ({
          ...clientOf(member),
          instanceId: member.instanceId,
          subscribedTopics,
          subscribedPattern: null,
          assignment: readBy(member.assignment),
          epoch: member.memberEpoch,
          targetAssignment: readBy(member.targetAssignment),
          isClassic: member.isClassic,
          processId: member.processId,
          endpoint:
            member.userEndpoint && `${member.userEndpoint.host}:${member.userEndpoint.port}`,
          tasks: tasksIn(member.assignment),
          targetTasks: tasksIn(member.targetAssignment),
        })),
        lastRebalance: null,
        topology: { epoch: found.topology?.epoch ?? 0, subtopologies },
      });
    });
  },
};

type TaskAssignment = ResponseOf<
  typeof StreamsGroupDescribe
>['groups'][number]['members'][number]['assignment'];

function tasksIn({ activeTasks, standbyTasks, warmupTasks }: TaskAssignment): Tasks {
  const namesOf = (tasks: typeof activeTasks) =>
    sortedBy(tasks, ({ subtopologyId }) => subtopologyId).flatMap(({ subtopologyId, partitions }) =>
      [...partitions].sort((one, other) => one - other).map((one) => `${subtopologyId}_${one}`),
    );
  return {
    active: namesOf(activeTasks),
    standby: namesOf(standbyTasks),
    warmup: namesOf(warmupTasks),
  };
}

const described = (
  found: Omit<Described, 'description'> & Record<'groupId' | 'groupState', string>,
  { type, protocol, ...rest }: Omit<GroupDescription, 'group' | 'state'>,
): Described => ({
  errorCode: found.errorCode,
  errorMessage: found.errorMessage,
  description: { group: found.groupId, type, protocol, state: found.groupState, ...rest },
});

const epochsOf = (found: {
  assignorName: string | null;
  groupEpoch: number;
  assignmentEpoch: number;
}) => ({
  assignor: found.assignorName ?? '',
  epoch: found.groupEpoch,
  assignmentEpoch: found.assignmentEpoch,
});

const clientOf = ({ memberId, clientId, clientHost }: MemberName) => ({
  memberId,
  clientId,
  host: addressOf(clientHost),
});

const partitionsIn = (topics: readonly { topicName: string; partitions: readonly number[] }[]) =>
  topics.flatMap(({ topicName, partitions }) =>
    partitions.map((partition) => ({ topic: topicName, partition })),
  );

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
