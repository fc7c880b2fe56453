/**
 * `kafka-streams-groups --describe` prints a table with the offsets, the members or the state of
 * each group. The columns, their widths and the order of the rows are those of Kafka's script.
 */
import { groupBy } from '../../../base/group-by';
import { type ClusterClient, toPartitionName } from '../../../tools/admin/cluster-client';
import {
  describeGroupOfType,
  type GroupDescription,
  type Member,
  type Tasks,
} from '../../../tools/admin/groups';
import { fetchCommittedOffsets } from '../../../tools/admin/offsets';
import {
  fetchOffsetRanges,
  fetchPartitionsOfTopics,
  type PartitionState,
} from '../../../tools/admin/partitions';
import type { Arguments } from '../arguments';
import { hashPartition, sortLikeHashMap } from '../java-order';
import { type Column, formatTable } from '../table';
import type { Print } from '../tool';
import {
  createGroupColumn,
  formatError,
  MIN_NAME_WIDTH,
  omitNegative,
  PARTITION_COLUMNS,
  type TableOptions,
} from './format';

const TASK_ROLES = ['active', 'standby', 'warmup'] as const;
/** Matches the `_3` in the task name `0_3`, which means partition 3 of subtopology 0. */
const PARTITION_SUFFIX = /_\d+$/;

/** Prints a table for each group. A group without members appears only with `--state`. */
export async function describeStreamsGroups(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  print: Print,
): Promise<void> {
  for (const group of groups) {
    const description = await client.retry(() => describeGroupOfType(client, group, 'streams'));
    if (description.members.length === 0 && !args.has('state')) continue;
    if (description.state === 'Empty') {
      await print(formatError(`Streams group '${group}' has no active members.`));
    }

    const table = await client.retry(() => buildTable(client, description, args));
    await print(table.join('\n'));
  }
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
  { group, members }: GroupDescription,
  { isVerbose }: TableOptions,
): Promise<string[]> {
  const partitions = await fetchActivePartitions(client, members);
  const rangesByPartition = await fetchOffsetRanges(client, partitions);
  const commits = await fetchCommittedOffsets(client, group);
  const rows = Array.from(rangesByPartition, ([name, range]) => {
    const commit = commits.get(name);
    // Without a committed offset, all records count as lag.
    const lag = range.end - (commit?.offset ?? range.start);
    return { ...range, offset: commit?.offset, epoch: omitNegative(commit?.leaderEpoch), lag };
  });

  return formatTable(sortLikeHashMap(rows, hashPartition), [
    createGroupColumn(group),
    ...PARTITION_COLUMNS,
    { heading: 'CURRENT-OFFSET', width: 15, isVisible: isVerbose, getValue: (row) => row.offset },
    { heading: 'LEADER-EPOCH', width: 15, isVisible: isVerbose, getValue: (row) => row.epoch },
    { heading: 'LOG-END-OFFSET', width: 15, isVisible: isVerbose, getValue: (row) => row.end },
    // Kafka pads the last column only with `--verbose`.
    { heading: 'OFFSET-LAG', width: isVerbose ? 15 : 0, getValue: (row) => row.lag },
  ]);
}

/** Fetches the partitions that the active tasks of the members read. */
async function fetchActivePartitions(
  client: ClusterClient,
  members: readonly Member[],
): Promise<PartitionState[]> {
  const assignment = members.flatMap((member) => member.assignment);
  const assignedNames = new Set(assignment.map(toPartitionName));
  const topics = assignment.map(({ topic }) => topic);
  const partitions = await fetchPartitionsOfTopics(client, topics);
  return partitions.filter((partition) => assignedNames.has(toPartitionName(partition)));
}

function buildMemberTable(
  { group, members, assignmentEpoch, topology }: GroupDescription,
  { isVerbose }: TableOptions,
): string[] {
  const formatAssignments = ({ tasks, targetTasks }: Member): string =>
    isVerbose ? formatTasks(tasks) + formatTasks(targetTasks, 'TARGET-') : formatTasks(tasks);

  return formatTable(members, [
    createGroupColumn(group),
    {
      heading: 'TARGET-ASSIGNMENT-EPOCH',
      width: 25,
      isVisible: isVerbose,
      getValue: () => assignmentEpoch,
    },
    { heading: 'TOPOLOGY-EPOCH', width: 14, isVisible: isVerbose, getValue: () => topology?.epoch },
    { heading: 'MEMBER', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.memberId },
    {
      heading: 'MEMBER-PROTOCOL',
      width: 15,
      isVisible: isVerbose,
      getValue: (row) => (row.isClassic ? 'classic' : 'streams'),
    },
    { heading: 'MEMBER-EPOCH', width: 15, isVisible: isVerbose, getValue: (row) => row.epoch },
    { heading: 'PROCESS', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.processId },
    { heading: 'CLIENT-ID', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.clientId },
    { heading: 'ASSIGNMENTS', getValue: formatAssignments },
  ]);
}

/** Formats tasks by role and subtopology, such as `ACTIVE: 0:[0,1]; 1:[2]; STANDBY: 1:[0]; `. */
function formatTasks(tasks: Tasks | undefined, rolePrefix = ''): string {
  if (tasks === undefined) return '';

  let text = '';
  for (const role of TASK_ROLES) {
    if (tasks[role].length === 0) continue;
    text += `${rolePrefix}${role.toUpperCase()}: `;
    const namesBySubtopology = groupBy(tasks[role], (name) => name.replace(PARTITION_SUFFIX, ''));
    for (const [subtopology, names] of namesBySubtopology) {
      const partitions = names.map((name) => name.slice(`${subtopology}_`.length));
      text += `${subtopology}:[${partitions.join(',')}]; `;
    }
  }
  return text;
}

async function buildStateTable(
  client: ClusterClient,
  description: GroupDescription,
  { isVerbose }: TableOptions,
): Promise<string[]> {
  const { id, host, port } = await client.findCoordinator('group', description.group);
  const columns: Column<GroupDescription>[] = [
    createGroupColumn(description.group),
    { heading: 'COORDINATOR (ID)', minWidth: 25, getValue: () => `${host}:${port} (${id})` },
    { heading: 'ASSIGNOR', minWidth: MIN_NAME_WIDTH, getValue: (group) => group.assignor },
    { heading: 'STATE', width: 25, getValue: (group) => group.state },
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
