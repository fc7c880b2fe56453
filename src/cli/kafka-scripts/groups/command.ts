/**
 * The options and steps that the tools for consumer groups, share groups and streams groups share.
 * Each tool first turns its options into a `GroupAction`, so that it reports a wrong command line
 * before it waits for the cluster. Then `runGroupAction` connects and runs that action.
 */
import type { ClusterClient } from '../../../tools/admin/cluster-client';
import {
  type Arguments,
  defineFlag,
  defineOptionalValue,
  defineValue,
  UsageError,
} from '../arguments';
import { CONNECTION_OPTIONS, readClientProperties } from '../connection';
import { formatTable } from '../table';
import type { Print, ToolContext } from '../tool';
import { MIN_NAME_WIDTH } from './format';
import { type GroupKind, listGroupsOfKind } from './lookup';

/** Does the work of a tool for the groups that `--group` or `--all-groups` selects. */
export type GroupAction = (client: ClusterClient, groups: readonly string[]) => Promise<void>;

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;
export type ActionName = (typeof ACTIONS)[number];

const DEFAULT_TIMEOUT_MS = 30_000;

export const GROUP_OPTIONS = {
  ...CONNECTION_OPTIONS,
  timeout: defineValue(`milliseconds to wait for the cluster (${DEFAULT_TIMEOUT_MS})`),
  group: defineValue('a group; can be repeated'),
  'all-groups': defineFlag('all groups of this type'),
  list: defineFlag('list the groups'),
  state: defineOptionalValue('show the states; with --list, a value selects some: stable,empty'),
  describe: defineFlag('show the offsets and the lag, or --members, or --state'),
  offsets: defineFlag('with --describe: show the offsets, which is the default'),
  members: defineFlag('with --describe: show the members'),
  verbose: defineFlag('with --describe: show more columns'),
  delete: defineFlag('delete groups with their offsets'),
  'delete-offsets': defineFlag('delete the offsets of a group in the topics'),
};

export const TOPIC_OPTION = defineValue('name or name:0,1 for some partitions; can be repeated');
export const ALL_TOPICS_OPTION = defineFlag('all partitions in which the group has an offset');

/** Returns the chosen action. Throws a UsageError for options that none of the tools combines. */
export function parseActionName(args: Arguments): ActionName {
  const [actionName, secondName] = args.filterPresent(ACTIONS);
  if (actionName === undefined || secondName !== undefined) {
    throw new UsageError(`use exactly one of --${ACTIONS.join(', --')}`);
  }
  checkCombinations(args);
  return actionName;
}

function checkCombinations(args: Arguments): void {
  for (const action of ['describe', 'delete', 'reset-offsets']) {
    args.checkNeedsOneOf(action, ['group', 'all-groups']);
  }
  for (const option of ['members', 'offsets', 'verbose']) {
    args.checkNeedsOneOf(option, ['describe']);
  }
  args.checkNeedsOneOf('state', ['describe', 'list']);
  args.checkNeedsOneOf('delete-offsets', ['group']);

  args.checkExcludes('group', ['all-groups', 'list']);
  args.checkExcludes('members', ['offsets', 'state']);
  args.checkExcludes('offsets', ['state']);
  if (args.has('describe') && args.get('state') !== undefined) {
    throw new UsageError('with --describe, --state takes no value');
  }
}

/** Connects to the cluster, and runs the action for the groups that the options select. */
export async function runGroupAction(
  kind: GroupKind,
  action: GroupAction,
  args: Arguments,
  { connect }: ToolContext,
): Promise<void> {
  const timeoutMs = args.getInteger('timeout') ?? DEFAULT_TIMEOUT_MS;
  const properties = readClientProperties(args);
  // Even the default of `--timeout` overrides the value in the file of `--command-config`.
  properties.set('default.api.timeout.ms', String(timeoutMs));

  const client = await connect(properties);
  const groups = await selectGroups(client, kind, args);
  await action(client, groups);
}

async function selectGroups(
  client: ClusterClient,
  kind: GroupKind,
  args: Arguments,
): Promise<string[]> {
  if (!args.has('all-groups')) return [...new Set(args.getAll('group'))];
  const listings = await listGroupsOfKind(client, kind);
  return listings.map(({ group }) => group);
}

/**
 * Returns the `choices` that the comma-separated value of an option names, ignoring case. Without
 * a value, it returns all of them. Throws a UsageError for an unknown name.
 */
export function parseChoices(
  args: Arguments,
  option: string,
  choices: readonly string[],
): readonly string[] {
  const text = args.get(option);
  if (!text) return choices;

  return text.split(',').map((word) => {
    const choice = choices.find((name) => name.toLowerCase() === word.trim().toLowerCase());
    if (choice !== undefined) return choice;
    throw new UsageError(`--${option} needs one or more of ${choices.join(',')}, not '${word}'`);
  });
}

/** Creates the action for `--list`. Consumer groups have their own, with other columns. */
export function createListAction(
  kind: 'share' | 'streams',
  validStates: readonly string[],
  args: Arguments,
  print: Print,
): GroupAction {
  const states = parseChoices(args, 'state', validStates);
  return async (client) => {
    const listings = await listGroupsOfKind(client, kind);
    if (!args.has('state')) return print(...listings.map(({ group }) => group));

    const rows = listings.filter(({ state }) => states.includes(state));
    const table = formatTable(rows, [
      { heading: 'GROUP', minWidth: MIN_NAME_WIDTH, getValue: (row) => row.group },
      { heading: 'STATE', getValue: (row) => row.state },
    ]);
    await print(...table);
  };
}
