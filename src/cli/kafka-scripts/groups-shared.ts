/** What the tools for consumer groups, share groups and streams groups have in common. */
import type { TopicPartition } from '../../base/ids';
import { javaHash } from '../../base/java-hash-map';
import { CONSUMER_PROTOCOL_TYPE } from '../../protocol/consumer-protocol';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, NotFoundError, ResponseError } from '../../tools/admin/cluster-client';
import {
  describeGroup,
  describeGroupOfType,
  listGroupsUnsorted,
  type Member,
} from '../../tools/admin/groups';
import { topicsWithPartitions } from '../../tools/admin/partitions';
import { type Arguments, flag, optionalString, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS, clientProperties } from './connection';
import { ToolError } from './java-errors';
import { inHashOrder } from './java-order';
import type { ToolContext } from './tool';

/** Which of the three tools runs. The consumer groups include the classic ones. */
export type Kind = 'consumer' | 'share' | 'streams';

/** Does the work of the tool for the groups that its options name. */
export type GroupAction = (client: ClusterClient, groups: readonly string[]) => Promise<unknown>;

export const GROUP_OPTIONS = {
  ...CONNECTION_OPTIONS,
  timeout: string('milliseconds to wait for the cluster (30000)'),
  group: string('a group; can be repeated'),
  'all-groups': flag('all groups of this type'),
  list: flag('list the groups'),
  state: optionalString('show the states; with --list, a value selects some: stable,empty'),
  describe: flag('show the offsets and the lag, or --members, or --state'),
  offsets: flag('with --describe: show the offsets, which is the default'),
  members: flag('with --describe: show the members'),
  verbose: flag('with --describe: show more columns'),
  delete: flag('delete groups with their offsets'),
  'delete-offsets': flag('delete the offsets of a group in the topics'),
};
export const TOPIC_OPTION = string('name or name:0,1 for some partitions; can be repeated');

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'];

export function checkGroupOptions(args: Arguments): void {
  if (args.among(...ACTIONS).length !== 1) {
    throw new UsageError(`use exactly one of --${ACTIONS.join(', --')}`);
  }
  for (const action of ['describe', 'delete', 'reset-offsets']) {
    args.needs(action, 'group', 'all-groups');
  }
  for (const option of ['members', 'offsets', 'verbose']) args.needs(option, 'describe');
  args.needs('state', 'describe', 'list');
  args.needs('delete-offsets', 'group');
  args.forbid('group', 'all-groups', 'list');
  args.forbid('members', 'offsets', 'state');
  args.forbid('offsets', 'state');
  if (args.has('describe') && args.string('state') !== undefined) {
    throw new UsageError('with --describe, --state takes no value');
  }
}

/** Connects, and runs the action for the groups in the order of their options. */
export async function runOnGroups(
  kind: Kind,
  args: Arguments,
  { connect }: ToolContext,
  action: GroupAction,
): Promise<void> {
  const timeoutMs = String(args.integer('timeout') ?? 30_000);
  const client = await connect(clientProperties(args).set('default.api.timeout.ms', timeoutMs));
  const groups = args.has('all-groups')
    ? (await groupsOfType(client, kind)).map(({ group }) => group)
    : [...new Set(args.all('group'))];
  await action(client, groups);
}

export async function groupsOfType(client: ClusterClient, kind: Kind) {
  const groups = (await client.retry(() => listGroupsUnsorted(client))).filter((listed) =>
    kind === 'consumer'
      ? ['classic', kind].includes(listed.type) && isOfConsumers(listed)
      : listed.type === kind,
  );
  return inHashOrder(groups, ({ group }) => javaHash(group));
}

/** The values of `--state` or `--type`, spelled as in `all`. */
export function selectedValues(
  args: Arguments,
  option: string,
  all: readonly string[],
): readonly string[] {
  const given = args.string(option);
  if (!given) return all;
  return given.split(',').map((word) => {
    const found = all.find((name) => name.toLowerCase() === word.trim().toLowerCase());
    if (found !== undefined) return found;
    throw new UsageError(`--${option} needs one or more of ${all.join(',')}, not '${word}'`);
  });
}

/** `--list` for share groups and streams groups. */
export function listOf(
  kind: Kind,
  allStates: readonly string[],
  args: Arguments,
  { print }: ToolContext,
): GroupAction {
  const states = selectedValues(args, 'state', allStates);
  return async (client) => {
    const groups = await groupsOfType(client, kind);
    if (!args.has('state')) return print(...groups.map(({ group }) => group));
    const rows = groups.filter(({ state }) => states.includes(state));
    await print(
      ...columns(rows, [
        ['GROUP', AUTO_WIDTH, ({ group }) => group],
        ['STATE', 0, ({ state }) => state],
      ]),
    );
  };
}

/** Groups of other protocols, such as those of Kafka Connect, are not consumer groups. */
const isOfConsumers = ({ protocol }: { readonly protocol: string }): boolean =>
  protocol === '' || protocol === CONSUMER_PROTOCOL_TYPE;

/** Undefined if the group does not exist. Throws a ToolError if it is not a consumer group. */
export async function consumerGroup(client: ClusterClient, group: string) {
  const found = await client.retry(() => describeGroup(client, group));
  if (found === undefined || isOfConsumers(found)) return found;
  const message = `GroupId ${group} is not a consumer group (${found.protocol}).`;
  throw new ToolError(`java.lang.IllegalArgumentException: ${message}`);
}

/** Undefined if there is no such group of this type. */
export async function stateOf(client: ClusterClient, kind: 'share' | 'streams', group: string) {
  try {
    return (await client.retry(() => describeGroupOfType(client, group, kind))).state;
  } catch (error) {
    if (error instanceof ResponseError && error.code === Errors.GROUP_ID_NOT_FOUND)
      return undefined;
    throw error;
  }
}

/** A number is a fixed width, which long values exceed. With `min`, the column grows to fit. */
type Column<Row> = readonly [
  heading: string,
  width: number | { readonly min: number },
  cellOf: (row: Row) => string | number | boolean | null | undefined,
];

/** The line with the headings, and a line for each row. A missing value is a dash. */
export function columns<Row>(rows: readonly Row[], all: readonly Column<Row>[]): string[] {
  const cells = all.map(([heading, width, cellOf]) => {
    const values = rows.map((row) => String(cellOf(row) ?? '-'));
    const length =
      typeof width === 'number'
        ? width
        : values.reduce((widest, value) => Math.max(widest, value.length), width.min);
    return [heading, ...values].map((value) => value.padEnd(length));
  });
  return Array.from({ length: rows.length + 1 }, (_line, at) =>
    cells.map((column) => column[at]).join(' '),
  );
}

export const AUTO_WIDTH = { min: 15 };

export const when = <Row>(isShown: boolean, ...some: Column<Row>[]) => (isShown ? some : []);

export const hostOf = ({ host }: Member): string => `/${host}`;

export const assignmentText = (partitions: readonly TopicPartition[] = []): string | null =>
  topicsWithPartitions(partitions).sort().join(';') || null;

export const errorLine = (sentence: string): string => `\nError: ${sentence}`;

/** The originals report a failure on standard output. */
export const failureLine = (kind: Kind, reason: string): string =>
  errorLine(`Executing ${kind} group command failed due to ${reason}`);

/** Returns a broker's error for one item, so that the others continue. Throws other errors. */
export function asResponseError(error: unknown): ResponseError {
  if (error instanceof ResponseError) return error;
  if (!(error instanceof NotFoundError)) throw error;
  return new ResponseError(Errors.UNKNOWN_TOPIC_OR_PARTITION, error.message, undefined);
}
