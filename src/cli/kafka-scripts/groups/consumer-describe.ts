/**
 * `kafka-consumer-groups --describe` prints a table with the offsets, the members or the state of
 * each group. The columns, their widths and the order of the rows are those of Kafka's script.
 */
import type { LeaderEpoch, Offset, TopicPartition } from '../../../base/ids';
import { Errors } from '../../../protocol/errors';
import {
  type ClusterClient,
  ResponseError,
  toPartitionName,
} from '../../../tools/admin/cluster-client';
import { readGroupProgress } from '../../../tools/admin/group-progress';
import { describeAnyGroup, type GroupDescription, type Member } from '../../../tools/admin/groups';
import { fetchCommittedOffsets } from '../../../tools/admin/offsets';
import type { Arguments } from '../arguments';
import { comparePartitions, compareStrings, sortNamesLikeHashMap } from '../java-order';
import { type Column, formatTable } from '../table';
import type { ToolContext } from '../tool';
import {
  createGroupColumn,
  formatAssignment,
  formatHost,
  MIN_NAME_WIDTH,
  omitNegative,
  PARTITION_COLUMNS,
  type TableOptions,
} from './format';
import { findConsumerGroup } from './lookup';

interface OffsetRow extends TopicPartition {
  /** Null if the group has not committed an offset. A client can commit any int64. */
  readonly committedOffset: bigint | null;
  /** Null if the end of the log is unknown. */
  readonly endOffset: Offset | null;
  /** Undefined without `--verbose`, or if the commit has no epoch. */
  readonly leaderEpoch: LeaderEpoch | undefined;
  /** The member to which the partition is assigned. */
  readonly member: Member | undefined;
}

/** Prints a table for each group. If a group is missing, it rejects and prints nothing. */
export async function describeConsumerGroups(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  { print, warn }: ToolContext,
): Promise<void> {
  // This order decides which of several missing groups the error names.
  const descriptions: GroupDescription[] = [];
  for (const group of sortNamesLikeHashMap(groups)) {
    descriptions.push(await fetchDescription(client, group));
  }
  descriptions.sort((left, right) => compareStrings(left.group, right.group));

  for (const description of descriptions) {
    const { group, state } = description;
    if (state === 'Empty') warn(`\nConsumer group '${group}' has no active members.`);
    else if (state !== 'Stable') warn(`\nWarning: Consumer group '${group}' is rebalancing.`);

    const table = await client.retry(() => buildTable(client, description, args));
    if (table.length > 0) await print('', table.join('\n'));
  }
}

async function fetchDescription(client: ClusterClient, group: string): Promise<GroupDescription> {
  const description = await findConsumerGroup(client, group);
  if (description !== undefined) return description;

  // This request only decides the wording of the error.
  const groupOfOtherKind = await client.retry(() => describeAnyGroup(client, group));
  const message = groupOfOtherKind
    ? `Group ${group} is not a consumer group.`
    : `Group ${group} not found.`;
  throw new ResponseError(Errors.GROUP_ID_NOT_FOUND, group, message);
}

async function buildTable(
  client: ClusterClient,
  description: GroupDescription,
  args: Arguments,
): Promise<string[]> {
  const options = { isVerbose: args.has('verbose') };
  if (args.has('members')) return buildMemberTable(description, options);
  if (args.has('state')) return buildStateTable(client, description, options);
  return buildOffsetTable(client, description, options);
}

async function buildOffsetTable(
  client: ClusterClient,
  description: GroupDescription,
  { isVerbose }: TableOptions,
): Promise<string[]> {
  const rows = await fetchOffsetRows(client, description, { isVerbose });
  if (rows.length === 0) return [];

  return formatTable(rows, [
    createGroupColumn(description.group),
    ...PARTITION_COLUMNS,
    {
      heading: 'LEADER-EPOCH',
      width: 15,
      isVisible: isVerbose,
      getValue: (row) => row.leaderEpoch,
    },
    { heading: 'CURRENT-OFFSET', width: 15, getValue: (row) => row.committedOffset },
    { heading: 'LOG-END-OFFSET', width: 15, getValue: (row) => row.endOffset },
    { heading: 'LAG', width: 15, getValue: computeLag },
    { heading: 'CONSUMER-ID', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.member?.memberId },
    {
      heading: 'HOST',
      minWidth: MIN_NAME_WIDTH,
      getValue: (row) => row.member && formatHost(row.member),
    },
    { heading: 'CLIENT-ID', getValue: (row) => row.member?.clientId },
  ]);
}

/** The member with the most partitions comes first, and unassigned partitions come last. */
async function fetchOffsetRows(
  client: ClusterClient,
  description: GroupDescription,
  { isVerbose }: TableOptions,
): Promise<OffsetRow[]> {
  const members = [...description.members].sort(
    (left, right) => right.assignment.length - left.assignment.length,
  );
  const membersByPartition = new Map<string, Member>();
  for (const member of members) {
    for (const partition of member.assignment) {
      membersByPartition.set(toPartitionName(partition), member);
    }
  }

  // The leader epochs cost a request of their own, and only `--verbose` shows them.
  const commits = isVerbose ? await fetchCommittedOffsets(client, description.group) : undefined;
  const { partitions, failure } = await readGroupProgress(client, description, {
    readsLogs: false,
  });
  if (failure !== undefined) throw failure;

  const rows: OffsetRow[] = [];
  for (const { topic, partition, committed, end } of partitions) {
    const name = toPartitionName({ topic, partition });
    const member = membersByPartition.get(name);
    if (committed === null && member === undefined) continue;
    rows.push({
      topic,
      partition,
      committedOffset: committed,
      endOffset: end,
      leaderEpoch: omitNegative(commits?.get(name)?.leaderEpoch),
      member,
    });
  }

  const getRank = ({ member }: OffsetRow): number =>
    member === undefined ? members.length : members.indexOf(member);
  return rows.sort(
    (left, right) => getRank(left) - getRank(right) || comparePartitions(left, right),
  );
}

/** As in Kafka, the lag is negative if the group has committed an offset beyond the end. */
function computeLag({ committedOffset, endOffset }: OffsetRow): bigint | null {
  if (committedOffset === null || endOffset === null) return null;
  return BigInt(endOffset) - committedOffset;
}

function buildMemberTable(description: GroupDescription, { isVerbose }: TableOptions): string[] {
  const { group, members } = description;
  const hasStaticMembers = members.some(({ instanceId }) => instanceId);
  const columns: Column<Member>[] = [
    createGroupColumn(group),
    { heading: 'CONSUMER-ID', minWidth: MIN_NAME_WIDTH, getValue: (member) => member.memberId },
    {
      heading: 'GROUP-INSTANCE-ID',
      minWidth: 17,
      isVisible: hasStaticMembers,
      getValue: (member) => member.instanceId ?? '',
    },
    { heading: 'HOST', minWidth: MIN_NAME_WIDTH, getValue: formatHost },
    { heading: 'CLIENT-ID', minWidth: MIN_NAME_WIDTH, getValue: (member) => member.clientId },
    {
      heading: '#PARTITIONS',
      // As the last column, it has a trailing space in Kafka's output.
      width: isVerbose ? 15 : 16,
      getValue: (member) => member.assignment.length,
    },
  ];
  if (isVerbose) columns.push(...createVerboseMemberColumns(description));
  return formatTable(members, columns);
}

function createVerboseMemberColumns({
  members,
  assignmentEpoch,
}: GroupDescription): Column<Member>[] {
  // A group has members of both protocols while it migrates to the one of KIP-848.
  // An undefined `isClassic` counts for neither protocol.
  const isMigrating =
    members.some(({ isClassic }) => isClassic === true) &&
    members.some(({ isClassic }) => isClassic === false);
  return [
    { heading: 'CURRENT-EPOCH', width: 15, getValue: (member) => member.epoch },
    {
      heading: 'CURRENT-ASSIGNMENT',
      minWidth: 20,
      getValue: (member) => formatAssignment(member.assignment),
    },
    { heading: 'TARGET-EPOCH', width: 15, getValue: () => assignmentEpoch },
    {
      heading: 'TARGET-ASSIGNMENT',
      minWidth: 20,
      getValue: (member) => formatAssignment(member.targetAssignment),
    },
    { heading: 'UPGRADED', isVisible: isMigrating, getValue: (member) => !member.isClassic },
  ];
}

async function buildStateTable(
  client: ClusterClient,
  description: GroupDescription,
  { isVerbose }: TableOptions,
): Promise<string[]> {
  const { id, host, port } = await client.findCoordinator('group', description.group);
  const columns: Column<GroupDescription>[] = [
    createGroupColumn(description.group),
    { heading: 'COORDINATOR (ID)', minWidth: 25, getValue: () => `${host}:${port}  (${id})` },
    { heading: 'ASSIGNMENT-STRATEGY', width: 20, getValue: (group) => group.assignor || null },
    { heading: 'STATE', width: 20, getValue: (group) => group.state },
    { heading: 'GROUP-EPOCH', width: 15, isVisible: isVerbose, getValue: (group) => group.epoch },
    {
      heading: 'TARGET-ASSIGNMENT-EPOCH',
      width: 25,
      isVisible: isVerbose,
      getValue: (group) => group.assignmentEpoch,
    },
    { heading: '#MEMBERS', getValue: (group) => group.members.length },
  ];
  return formatTable([description], columns);
}
