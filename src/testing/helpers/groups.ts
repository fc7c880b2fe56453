/** Describes groups for the helpers: their members, assignments and lag. */
import type { Offset } from '../../base/ids';
import { OFFSETS_TOPIC } from '../../base/ids';
import { ConsumerGroupDescribe } from '../../protocol/apis/consumer-group-describe';
import { DescribeGroups } from '../../protocol/apis/describe-groups';
import { ListGroups } from '../../protocol/apis/list-groups';
import { OffsetFetch } from '../../protocol/apis/offset-fetch';
import type { Partition } from '../../replication/partition/partition';
import type { Services } from '../../server/services';
import type { FirstFetches } from '../traffic/first-fetches';
import { firstErrorCode } from '../traffic/journal';
import { assignedPartitions } from '../traffic/traffic';
import { expectNoError, type Nodes, readRecordsAt } from './nodes';
import type { Group, GroupMember, PartitionLag } from './types';

/** Throws NotYet while a coordinator or a leader is not available. */
export class GroupReader {
  constructor(
    private readonly nodes: Nodes,
    private readonly firstFetches: FirstFetches,
  ) {}

  /** All groups, or only the one with this id if it exists. */
  async describe(onlyId?: string): Promise<Group[]> {
    const groups: Group[] = [];
    for (const node of this.#coordinators(onlyId)) {
      const list = checked(await this.nodes.request(node, ListGroups, 5, {}));
      for (const { groupId, groupType } of list.groups) {
        if (onlyId !== undefined && groupId !== onlyId) continue;
        const type = groupType.toLowerCase();
        const describe = type === 'consumer' ? consumerGroup : classicGroup;
        for (const { state, members } of await describe(this.nodes, node, groupId)) {
          const partitions = await this.#partitions(node, groupId, members);
          const isKnown = partitions.length > 0 && partitions.every(({ lag }) => lag !== null);
          const lag = isKnown ? partitions.reduce((sum, one) => sum + (one.lag ?? 0), 0) : null;
          groups.push({ groupId, type, state, members, lag, partitions });
        }
      }
    }
    return groups.sort((one, other) => (one.groupId < other.groupId ? -1 : 1));
  }

  #coordinators(onlyId: string | undefined): Set<Services> {
    const { nodes } = this;
    const count = nodes.image.topicByName(OFFSETS_TOPIC)?.partitions.length ?? 0;
    const only = onlyId === undefined ? undefined : nodes.newest.groups.partitionFor(onlyId);
    const indexes = only === undefined ? [...Array(count).keys()] : [only];
    return new Set(indexes.map((index) => nodes.leader(OFFSETS_TOPIC, index).node));
  }

  async #partitions(
    node: Services,
    groupId: string,
    members: GroupMember[],
  ): Promise<PartitionLag[]> {
    const { nodes } = this;
    const request = { groupId, topics: null };
    const { topics } = checked(await nodes.request(node, OffsetFetch, 7, request));
    const committed = new Map(
      topics.map(({ name, partitions }) => [
        name,
        new Map(partitions.map((one) => [one.partitionIndex, Number(one.committedOffset)])),
      ]),
    );
    const fetched = this.firstFetches.of(groupId);
    const { image } = nodes;
    const assigned = members.flatMap(({ assignment }) => Object.keys(assignment));
    const fetchedNames = [...fetched.keys()].flatMap((id) => image.topicById(id)?.name ?? []);
    // Topics that only earlier members have read would keep the lag above 0 forever.
    const names = assigned.length > 0 ? assigned : [...committed.keys(), ...fetchedNames];
    return [...new Set(names)]
      .sort()
      .flatMap((name) => image.topicByName(name) ?? [])
      .flatMap(({ name: topic, id, partitions }) =>
        Array.from({ length: partitions.length }, (_, partition) => {
          const leader = nodes.readable(topic, partition);
          const offset = committed.get(topic)?.get(partition) ?? -1;
          const committedOffset = offset < 0 ? null : offset;
          const position = committedOffset ?? fetched.get(id)?.get(partition);
          const lag = position === undefined ? null : messagesFrom(leader, position);
          return { topic, partition, committedOffset, endOffset: leader.highWatermark, lag };
        }),
      );
  }
}

/**
 * Markers and aborted records have offsets too, but most consumers never commit past them. So this
 * counts the messages in the first part of the log that has any, and only the rest by its offsets.
 */
function messagesFrom(partition: Partition, position: Offset): number {
  const end = partition.lastStableOffset;
  for (let next = position; next < end; ) {
    const { records, nextOffset } = readRecordsAt(partition, next, true);
    if (records.length > 0) return records.length + Math.max(end - nextOffset, 0);
    next = nextOffset;
  }
  return 0;
}

async function classicGroup(nodes: Nodes, node: Services, groupId: string) {
  const { groups } = checked(await nodes.request(node, DescribeGroups, 6, { groups: [groupId] }));
  return groups.map(({ groupState, members }) => ({
    state: groupState,
    members: members.map((one) => member(one, assignedPartitions(one.memberAssignment))),
  }));
}

async function consumerGroup(nodes: Nodes, node: Services, groupId: string) {
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  const { groups } = checked(await nodes.request(node, ConsumerGroupDescribe, 1, request));
  return groups.map(({ groupState, members }) => ({
    state: groupState,
    members: members.map((one) =>
      member(
        one,
        one.assignment.topicPartitions.map((each) => ({ ...each, topic: each.topicName })),
      ),
    ),
  }));
}

function member(
  { memberId, clientId }: Omit<GroupMember, 'assignment'>,
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): GroupMember {
  const entries = topics
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ topic, partitions }) => [topic, [...partitions].sort((one, other) => one - other)]);
  return { memberId, clientId, assignment: Object.fromEntries(entries) };
}

function checked<Response>(response: Response): Response {
  expectNoError('the group coordinator', firstErrorCode(response));
  return response;
}
