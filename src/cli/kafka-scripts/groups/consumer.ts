/**
 * `kafka-consumer-groups` lists, describes and deletes consumer groups, and changes their offsets.
 * Its output and exit codes are those of Kafka's script.
 */
import { isRequestError } from '../../../tools/admin/cluster-client';
import type { GroupListing } from '../../../tools/admin/groups';
import { parseTopicSelections } from '../../shared/values';
import { type Arguments, defineOptionalValue } from '../arguments';
import { formatExecutionException, formatJavaException, ToolError } from '../java-errors';
import { sortNamesLikeHashMap } from '../java-order';
import { formatTable, measureWidth } from '../table';
import type { Print, Tool, ToolContext } from '../tool';
import {
  type ActionName,
  ALL_TOPICS_OPTION,
  GROUP_OPTIONS,
  type GroupAction,
  parseActionName,
  parseChoices,
  runGroupAction,
  TOPIC_OPTION,
} from './command';
import { describeConsumerGroups } from './consumer-describe';
import { deleteCommittedOffsets, deleteGroups } from './delete';
import { formatCommandFailure, MIN_NAME_WIDTH } from './format';
import { findConsumerGroup, listGroupsOfKind } from './lookup';
import {
  createResetter,
  formatActiveGroupError,
  formatResetResult,
  RELATIVE_TARGET_OPTIONS,
  RESET_OPTIONS,
} from './reset';
import type { ResetRow } from './reset-csv';

const STATES = [
  'PreparingRebalance',
  'CompletingRebalance',
  'Stable',
  'Dead',
  'Empty',
  'Assigning',
  'Reconciling',
];
const TYPES = ['Classic', 'Consumer'];
/** In the table of `--list`, Kafka adds this many spaces to the column of the groups. */
const GROUP_COLUMN_PADDING = 10;

export const CONSUMER_GROUPS: Tool = {
  summary: 'lists, describes and deletes consumer groups, and changes their offsets',
  options: {
    ...GROUP_OPTIONS,
    type: defineOptionalValue(
      'with --list: show the types; a value selects some: classic,consumer',
    ),
    topic: TOPIC_OPTION,
    'all-topics': ALL_TOPICS_OPTION,
    ...RESET_OPTIONS,
    ...RELATIVE_TARGET_OPTIONS,
  },
  unsupported: ['validate-regex', 'zookeeper', 'new-consumer'],
  async run(args, context) {
    const actionName = parseActionName(args);
    args.checkNeedsOneOf('type', ['list']);
    args.checkNeedsOneOf('delete-offsets', ['topic']);
    args.checkExcludes('topic', ['list', 'describe', 'delete']);

    const action = createAction(actionName, args, context);
    try {
      await runGroupAction('consumer', action, args, context);
    } catch (error) {
      if (!(error instanceof ToolError || isRequestError(error))) throw error;
      // Kafka's script prints the failure, and still exits with 0.
      await context.print(formatCommandFailure('consumer', formatReason(error, actionName)));
    }
  },
};

function createAction(name: ActionName, args: Arguments, context: ToolContext): GroupAction {
  const { print } = context;
  switch (name) {
    case 'list':
      return createConsumerListAction(args, print);
    case 'describe':
      return (client, groups) => describeConsumerGroups(client, groups, args, context);
    case 'delete':
      return async (client, groups) => {
        await deleteGroups(client, { kind: 'consumer', groups }, print);
      };
    case 'reset-offsets':
      return createResetAction(args, context);
    case 'delete-offsets': {
      const group = args.getRequired('group');
      const selections = parseTopicSelections(args.getAll('topic'));
      return (client) => deleteCommittedOffsets(client, group, selections, print);
    }
  }
}

/** Words a failure as Kafka's script does, which depends on the action. */
function formatReason(error: Error, actionName: ActionName): string {
  if (error instanceof ToolError) return error.message;
  if (actionName === 'list') return formatExecutionException(error, 'listGroups');
  return formatJavaException(error, 'describeConsumerGroups');
}

function createConsumerListAction(args: Arguments, print: Print): GroupAction {
  const states = parseChoices(args, 'state', STATES);
  const types = parseChoices(args, 'type', TYPES);

  return async (client) => {
    const listings = await listGroupsOfKind(client, 'consumer');
    if (!args.hasAny('type', 'state')) return print(...listings.map(({ group }) => group));

    const rows: GroupListing[] = [];
    for (const listing of listings) {
      // The admin client has the type in lower case, but Kafka prints it capitalized.
      const type = types.find((name) => name.toLowerCase() === listing.type);
      if (type !== undefined && states.includes(listing.state)) rows.push({ ...listing, type });
    }
    await print(...formatListTable(rows, args));
  };
}

function formatListTable(rows: readonly GroupListing[], args: Arguments): string[] {
  const groups = rows.map(({ group }) => group);
  const groupWidth = measureWidth(groups, MIN_NAME_WIDTH) + GROUP_COLUMN_PADDING;
  return formatTable(rows, [
    { heading: 'GROUP', width: groupWidth, getValue: (row) => row.group },
    { heading: 'TYPE', width: 20, isVisible: args.has('type'), getValue: (row) => row.type },
    { heading: 'STATE', width: 20, isVisible: args.has('state'), getValue: (row) => row.state },
  ]);
}

function createResetAction(args: Arguments, { print, warn }: ToolContext): GroupAction {
  const resetGroup = createResetter('consumer', args, print);
  if (!args.hasAny('dry-run', 'execute')) {
    warn('This is a preview. Add --execute to commit the offsets.');
  }

  return async (client, groups) => {
    const rowsPerGroup: ResetRow[][] = [];
    for (const group of sortNamesLikeHashMap(groups)) {
      const description = await findConsumerGroup(client, group);
      // A reset creates a group that does not exist yet.
      if (description === undefined || description.state === 'Empty') {
        rowsPerGroup.push(await resetGroup(client, group));
      } else {
        await print(formatActiveGroupError(group, description.state));
      }
    }
    await print(...formatResetResult('consumer', groups, rowsPerGroup.flat(), args));
  };
}
