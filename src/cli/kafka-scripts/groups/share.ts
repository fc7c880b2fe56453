/**
 * `kafka-share-groups` lists, describes and deletes share groups (KIP-932), and changes their start
 * offsets. Its result lines, column widths and exit codes are those of Kafka's script.
 */
import { type ClusterClient, isRequestError } from '../../../tools/admin/cluster-client';
import { listSharePartitions } from '../../../tools/admin/group-offsets';
import { describeGroupOfType, type GroupDescription } from '../../../tools/admin/groups';
import { ExitError, FAILED } from '../../shared/output';
import { type Arguments, defineValue } from '../arguments';
import { formatJavaException, formatJavaMessage, ToolError } from '../java-errors';
import { comparePartitions, compareStrings } from '../java-order';
import { type Column, formatTable } from '../table';
import type { Print, Tool, ToolContext } from '../tool';
import {
  type ActionName,
  ALL_TOPICS_OPTION,
  createListAction,
  GROUP_OPTIONS,
  type GroupAction,
  parseActionName,
  runGroupAction,
} from './command';
import { deleteGroups, deleteStartOffsets, findUndeletableGroups } from './delete';
import {
  createGroupColumn,
  formatAssignment,
  formatCommandFailure,
  formatHost,
  MIN_NAME_WIDTH,
  omitNegative,
  PARTITION_COLUMNS,
  type TableOptions,
} from './format';
import { findGroupState } from './lookup';
import { createResetter, formatResetResult, RESET_OPTIONS } from './reset';

const STATES = ['Stable', 'Dead', 'Empty'];

export const SHARE_GROUPS: Tool = {
  summary: 'lists, describes and deletes share groups, and changes their offsets',
  options: {
    ...GROUP_OPTIONS,
    topic: defineValue('a topic, or for a reset also name:0,1; can be repeated'),
    'all-topics': ALL_TOPICS_OPTION,
    ...RESET_OPTIONS,
  },
  async run(args, context) {
    const actionName = parseActionName(args);
    args.checkNeedsOneOf('delete-offsets', ['topic']);
    args.checkNeedsOneOf('topic', ['reset-offsets', 'delete-offsets']);
    args.checkExcludes('all-topics', ['topic', 'from-file', 'delete']);
    args.checkExcludes('topic', ['from-file']);

    const action = createAction(actionName, args, context);
    try {
      await runGroupAction('share', action, args, context);
    } catch (error) {
      if (!(error instanceof ToolError || isRequestError(error))) throw error;
      // Kafka's script prints the failure and exits with 0, unless a reset cannot even begin.
      if (actionName === 'reset-offsets' && isRequestError(error)) throw error;
      await context.print(formatCommandFailure('share', formatReason(error, args)));
    }
  },
};

function createAction(name: ActionName, args: Arguments, context: ToolContext): GroupAction {
  const { print } = context;
  switch (name) {
    case 'list':
      return createListAction('share', STATES, args, print);
    case 'describe':
      return (client, groups) => describeShareGroups(client, groups, args, context);
    case 'delete':
      return async (client, groups) => {
        const undeletableGroups = await findUndeletableGroups(client, 'share', groups);
        await deleteGroups(client, { kind: 'share', groups, undeletableGroups }, print);
      };
    case 'reset-offsets':
      return createResetAction(args, print);
    case 'delete-offsets': {
      const group = args.getRequired('group');
      return (client) => deleteStartOffsets(client, group, args.getAll('topic'), print);
    }
  }
}

/** Words a failure as Kafka's script does, which depends on the options. */
function formatReason(error: Error, args: Arguments): string {
  if (error instanceof ToolError) return error.message;
  if (args.has('describe')) return formatJavaException(error, 'describeShareGroups');
  if (args.has('state')) return formatJavaException(error, 'listGroups');
  return formatJavaMessage(error, 'listGroups');
}

/** Unlike the other group tools, this one resets a single group, so it needs `--group`. */
function createResetAction(args: Arguments, print: Print): GroupAction {
  const group = args.getRequired('group');
  const resetGroup = createResetter('share', args, print);

  return async (client) => {
    const state = await findGroupState(client, 'share', group);
    if (state !== undefined && state !== 'Empty') {
      throw new ExitError(FAILED, `Share group '${group}' is not empty.`);
    }
    const rows = await resetGroup(client, group);
    await print(...formatResetResult('share', [group], rows, args));
  };
}

/** Fetches all groups first, so that it prints no table if one of them is missing. */
async function describeShareGroups(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  { print, warn }: ToolContext,
): Promise<void> {
  const descriptions: GroupDescription[] = [];
  for (const group of [...groups].sort(compareStrings)) {
    descriptions.push(await client.retry(() => describeGroupOfType(client, group, 'share')));
  }

  for (const description of descriptions) {
    if (description.state === 'Empty' && args.hasAny('members', 'state')) {
      warn(`\nShare group '${description.group}' has no active members.`);
    }
    const table = await client.retry(() => buildTable(client, description, args));
    if (table.length > 0) await print('', table.join('\n'));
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
  return buildOffsetTable(client, description.group, options);
}

async function buildOffsetTable(
  client: ClusterClient,
  group: string,
  { isVerbose }: TableOptions,
): Promise<string[]> {
  const partitions = await listSharePartitions(client, group);
  if (partitions.length === 0) return [`Share group '${group}' has no offset information.`];

  const rows = partitions.map(({ topic, partition, offset, leaderEpoch, lag }) => {
    // The start offset is -1 until the group reads the partition. Kafka then shows only dashes.
    if (offset < 0) return { topic, partition };
    return { topic, partition, offset, epoch: omitNegative(leaderEpoch), lag: omitNegative(lag) };
  });
  rows.sort(comparePartitions);
  return formatTable(rows, [
    createGroupColumn(group),
    ...PARTITION_COLUMNS,
    { heading: 'LEADER-EPOCH', width: 13, isVisible: isVerbose, getValue: (row) => row.epoch },
    { heading: 'START-OFFSET', width: 13, getValue: (row) => row.offset },
    { heading: 'LAG', getValue: (row) => row.lag },
  ]);
}

function buildMemberTable(
  { group, members }: GroupDescription,
  { isVerbose }: TableOptions,
): string[] {
  if (members.length === 0) return [];

  const rows = [...members].sort((left, right) => compareStrings(left.memberId, right.memberId));
  return formatTable(rows, [
    createGroupColumn(group),
    { heading: 'CONSUMER-ID', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.memberId },
    { heading: 'HOST', minWidth: MIN_NAME_WIDTH, getValue: formatHost },
    { heading: 'CLIENT-ID', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.clientId },
    { heading: '#PARTITIONS', width: 12, getValue: (row) => row.assignment.length },
    { heading: 'MEMBER-EPOCH', width: 13, isVisible: isVerbose, getValue: (row) => row.epoch },
    { heading: 'ASSIGNMENT', getValue: (row) => formatAssignment(row.assignment) ?? '' },
  ]);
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
    { heading: 'STATE', width: 15, getValue: (group) => group.state },
    { heading: 'GROUP-EPOCH', width: 12, isVisible: isVerbose, getValue: (group) => group.epoch },
    {
      heading: 'ASSIGNMENT-EPOCH',
      width: 17,
      isVisible: isVerbose,
      getValue: (group) => group.assignmentEpoch,
    },
    { heading: '#MEMBERS', getValue: (group) => group.members.length },
  ];
  return formatTable([description], columns);
}
