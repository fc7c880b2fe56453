/** `kafka-consumer-groups`: its options, and how it lists and resets. */
import { isRequestError } from '../../tools/admin/cluster-client';
import { topicSelections } from '../shared/values';
import { type Arguments, optionalString } from './arguments';
import { deleteCommittedOffsets, deleteGroups } from './groups-delete';
import { describeGroups } from './groups-describe';
import {
  ALL_TOPICS_OPTION,
  activeGroupLine,
  csvOf,
  RELATIVE_TARGETS,
  RESET_OPTIONS,
  type ResetRow,
  resetTable,
  resetterOf,
} from './groups-reset';
import {
  checkGroupOptions,
  columns,
  consumerGroup,
  failureLine,
  GROUP_OPTIONS,
  type GroupAction,
  groupsOfType,
  runOnGroups,
  selectedValues,
  TOPIC_OPTION,
} from './groups-shared';
import { javaException, ToolError } from './java-errors';
import { inHashOrder } from './java-order';
import type { Tool, ToolContext } from './tool';

const STATES = [
  ...['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty'],
  ...['Assigning', 'Reconciling'],
];
const TYPES = ['Classic', 'Consumer'];

export const GROUPS: Tool = {
  summary: 'lists, describes and deletes consumer groups, and changes their offsets',
  options: {
    ...GROUP_OPTIONS,
    type: optionalString('with --list: show the types; a value selects some: classic,consumer'),
    topic: TOPIC_OPTION,
    'all-topics': ALL_TOPICS_OPTION,
    ...RESET_OPTIONS,
    ...RELATIVE_TARGETS,
  },
  unsupported: ['validate-regex', 'zookeeper', 'new-consumer'],
  async run(args, context) {
    checkGroupOptions(args);
    args.needs('type', 'list');
    args.needs('delete-offsets', 'topic');
    args.forbid('topic', 'list', 'describe', 'delete');
    const action = actionOf(args, context);
    // The exit code of the original is 0 even after a failure.
    await runOnGroups('consumer', args, context, action).catch((error: unknown) =>
      context.print(failureLine('consumer', reasonOf(error, args))),
    );
  },
};

/** Checks the remaining options before the tool waits for the cluster. */
function actionOf(args: Arguments, context: ToolContext): GroupAction {
  const { print } = context;
  if (args.has('list')) return listOf(args, context);
  if (args.has('reset-offsets')) return resetOf(args, context);
  if (args.has('delete-offsets')) {
    const [group, selections] = [args.required('group'), topicSelections(args.all('topic'))];
    return (client) => deleteCommittedOffsets(client, group, selections, print);
  }
  if (args.has('delete'))
    return (client, groups) => deleteGroups(client, 'consumer', groups, print);
  return (client, groups) => describeGroups(client, inHashOrder(groups), args, context);
}

/** Rethrows the error if the cluster did not cause it. */
function reasonOf(error: unknown, args: Arguments): string {
  if (error instanceof ToolError) return error.message;
  if (!isRequestError(error)) throw error;
  if (!args.has('list')) return javaException(error, 'describeConsumerGroups');
  const exception = javaException(error, 'listGroups');
  return `java.util.concurrent.ExecutionException: ${exception}`;
}

function listOf(args: Arguments, { print }: ToolContext): GroupAction {
  const [states, types] = [
    selectedValues(args, 'state', STATES),
    selectedValues(args, 'type', TYPES),
  ];
  const shown = (['type', 'state'] as const).filter((column) => args.has(column));
  return async (client) => {
    const groups = await groupsOfType(client, 'consumer');
    if (shown.length === 0) return print(...groups.map(({ group }) => group));
    const rows = groups.flatMap((listed) => {
      const type = types.find((name) => name.toLowerCase() === listed.type);
      return type && states.includes(listed.state) ? [{ ...listed, type }] : [];
    });
    const width = rows.reduce((widest, { group }) => Math.max(widest, group.length), 15) + 10;
    await print(
      ...columns(rows, [
        ['GROUP', width, ({ group }) => group],
        ...shown.map(
          (name) => [name.toUpperCase(), 20, (row: (typeof rows)[0]) => row[name]] as const,
        ),
      ]),
    );
  };
}

function resetOf(args: Arguments, { print, warn }: ToolContext): GroupAction {
  const reset = resetterOf('consumer', args, print);
  if (args.among('dry-run', 'execute').length === 0) {
    warn('This is a preview. Add --execute to commit the offsets.');
  }
  return async (client, groups) => {
    const rows: ResetRow[] = [];
    for (const group of inHashOrder(groups)) {
      const { state = 'Empty' } = (await consumerGroup(client, group)) ?? {};
      if (state !== 'Empty') await print(activeGroupLine(group, state));
      else for (const row of await reset(client, group)) rows.push(row);
    }
    await print(...(args.has('export') ? csvOf(rows, args) : resetTable(rows, groups)));
  };
}
