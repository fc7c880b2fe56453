/** `kafka-consumer-groups`: its options, and how it lists and deletes. */
import { type ClusterClient, NotFoundError, ResponseError } from '../admin/cluster-client';
import { deleteGroup, listGroupsUnsorted } from '../admin/groups';
import { deleteOffsets } from '../admin/offsets';
import { partitionsOf } from '../admin/partitions';
import type { TopicPartition } from '../base/ids';
import { javaHash } from '../base/java-hash-map';
import { ChannelError } from '../client/channel';
import { topicSelections } from '../command/values';
import { ApiError, Errors } from '../protocol/errors';
import { type Arguments, flag, optionalText, text, UsageError } from './arguments';
import { CONNECTION_OPTIONS, clientProperties } from './connection';
import { describeGroups } from './groups-describe';
import { RESET_OPTIONS, resetOf } from './groups-reset';
import { columns, errorLine, type GroupAction, isOfConsumers } from './groups-shared';
import { javaException, javaMessage, ToolError } from './java-errors';
import { byCodeUnits, inHashOrder } from './java-order';
import type { Tool, ToolContext } from './tool';

const STATES = [
  ...['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty'],
  ...['Assigning', 'Reconciling'],
];
const TYPES = ['Classic', 'Consumer'];
const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'];

export const GROUPS: Tool = {
  summary: 'lists, describes and deletes consumer groups, and changes their offsets',
  options: {
    ...CONNECTION_OPTIONS,
    timeout: text('milliseconds to wait for the cluster (30000)'),
    group: text('a group; can be repeated'),
    'all-groups': flag('all consumer groups'),
    topic: text('name or name:0,1 for some partitions; can be repeated'),
    list: flag('list the groups'),
    state: optionalText('show the states; with --list, a value selects some: stable,empty'),
    type: optionalText('with --list: show the types; a value selects some: classic,consumer'),
    describe: flag('show the offsets and the lag, or --members, or --state'),
    offsets: flag('with --describe: show the offsets, which is the default'),
    members: flag('with --describe: show the members'),
    verbose: flag('with --describe: show more columns'),
    delete: flag('delete groups with their offsets'),
    'delete-offsets': flag('delete the offsets of a group in the topics'),
    ...RESET_OPTIONS,
  },
  unsupported: ['validate-regex', 'zookeeper', 'new-consumer'],
  async run(args, context) {
    checkOptions(args);
    const action = actionOf(args, context);
    const timeoutMs = String(args.integer('timeout') ?? 30_000);
    const properties = clientProperties(args).set('default.api.timeout.ms', timeoutMs);
    try {
      const client = await context.connect(properties);
      const groups = args.has('all-groups')
        ? (await consumerGroups(client)).map(({ group }) => group)
        : [...new Set(args.all('group'))];
      await action(client, inHashOrder(groups));
    } catch (error) {
      // The original reports failures on standard output, and its exit code is 0.
      const reason = reasonOf(error, args);
      await context.print(errorLine(`Executing consumer group command failed due to ${reason}`));
    }
  },
};

function checkOptions(args: Arguments): void {
  if (args.among(...ACTIONS).length !== 1) {
    throw new UsageError(`use exactly one of --${ACTIONS.join(', --')}`);
  }
  for (const action of ['describe', 'delete', 'reset-offsets']) {
    args.needs(action, 'group', 'all-groups');
  }
  for (const option of ['members', 'offsets', 'verbose']) args.needs(option, 'describe');
  args.needs('state', 'describe', 'list');
  args.needs('type', 'list');
  args.needs('delete-offsets', 'group');
  args.needs('delete-offsets', 'topic');
  args.forbid('group', 'all-groups', 'list');
  args.forbid('topic', 'list', 'describe', 'delete');
  args.forbid('members', 'offsets', 'state');
  args.forbid('offsets', 'state');
  if (args.has('describe') && args.text('state') !== undefined) {
    throw new UsageError('with --describe, --state takes no value');
  }
}

/** Checks the remaining options before the tool waits for the cluster. */
function actionOf(args: Arguments, context: ToolContext): GroupAction {
  if (args.has('list')) return listOf(args, context);
  if (args.has('reset-offsets')) return resetOf(args, context);
  if (args.has('delete-offsets')) return offsetDeletionOf(args, context);
  if (args.has('delete')) return (client, groups) => deleteGroups(client, groups, context);
  return (client, groups) => describeGroups(client, groups, args, context);
}

/** Throws the error again if the cluster is not its cause. */
function reasonOf(error: unknown, args: Arguments): string {
  if (error instanceof ToolError) return error.message;
  if (!(error instanceof ApiError || error instanceof ChannelError)) throw error;
  if (!args.has('list')) return javaException(error, 'describeConsumerGroups');
  const exception = javaException(error, 'listGroups');
  return `java.util.concurrent.ExecutionException: ${exception}`;
}

/** Without the groups of Kafka Connect, and without share groups and streams groups. */
async function consumerGroups(client: ClusterClient) {
  const groups = (await client.retry(() => listGroupsUnsorted(client))).flatMap((one) => {
    const type = TYPES.find((name) => name.toLowerCase() === one.type);
    return type && isOfConsumers(one) ? [{ ...one, type }] : [];
  });
  return inHashOrder(groups, ({ group }) => javaHash(group));
}

function listOf(args: Arguments, { print }: ToolContext): GroupAction {
  const [states, types] = [chosen(args, 'state', STATES), chosen(args, 'type', TYPES)];
  const shown = (['type', 'state'] as const).filter((column) => args.has(column));
  return async (client) => {
    const groups = await consumerGroups(client);
    if (shown.length === 0) return print(...groups.map(({ group }) => group));
    const rows = groups.filter(({ state, type }) => states.includes(state) && types.includes(type));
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

function chosen(args: Arguments, option: string, all: readonly string[]): readonly string[] {
  const given = args.text(option);
  if (!given) return all;
  return given.split(',').map((word) => {
    const found = all.find((name) => name.toLowerCase() === word.trim().toLowerCase());
    if (found !== undefined) return found;
    throw new UsageError(`--${option} needs some of ${all.join(',')}, not '${word}'`);
  });
}

async function deleteGroups(
  client: ClusterClient,
  groups: readonly string[],
  { print }: ToolContext,
): Promise<void> {
  const deleted: string[] = [];
  const failures: string[] = [];
  for (const group of groups) {
    const error = await client
      .retry(() => deleteGroup(client, group))
      .then((isDeleted) => (isDeleted ? undefined : errorOf(Errors.NON_EMPTY_GROUP)), refusal);
    const reason = error && javaException(error, 'deleteConsumerGroups');
    if (reason === undefined) deleted.push(group);
    else failures.push(`* Group '${group}' could not be deleted due to: ${reason}`);
  }
  const names = deleted.map((group) => `'${group}'`).join(', ');
  if (failures.length === 0) {
    return print(`Deletion of requested consumer groups (${names}) was successful.`);
  }
  await print(errorLine('Deletion of some consumer groups failed:'), ...failures);
  if (names !== '') await print('', `These consumer groups were deleted successfully: ${names}`);
}

function offsetDeletionOf(args: Arguments, { print }: ToolContext): GroupAction {
  const group = args.required('group');
  const selections = topicSelections(args.all('topic'));
  return async (client) => {
    const partitions: TopicPartition[] = [];
    const rows: { topic: string; partition?: number; error: ResponseError | undefined }[] = [];
    for (const { topic, only } of selections) {
      const found =
        only === undefined
          ? await client.retry(() => partitionsOf(client, topic)).catch(refusal)
          : [{ topic, partition: only }];
      if (found instanceof ResponseError) rows.push({ topic, error: found });
      else partitions.push(...found);
    }
    const results = await client
      .retry(() => deleteOffsets(client, group, partitions))
      .catch(refusal);
    let summary = `Request succeeded for deleting offsets from group ${group}.`;
    if (results instanceof ResponseError) {
      summary = errorLine(javaMessage(results, 'deleteConsumerGroupOffsets'));
      rows.push(...partitions.map((one) => ({ ...one, error: results })));
    } else {
      if (results.some(({ errorCode }) => errorCode !== Errors.NONE)) {
        summary = errorLine('Encountered some partition-level error, see the follow-up details.');
      }
      rows.push(...results.map((one) => ({ ...one, error: errorOf(one.errorCode) })));
    }
    const keyOf = ({ topic, partition = -1 }: (typeof rows)[0]) => `${topic}${partition}`;
    rows.sort((one, other) => byCodeUnits(keyOf(one), keyOf(other)));
    await print(
      summary,
      '',
      ...columns(rows, [
        ['TOPIC', { least: 15 }, ({ topic }) => topic],
        ['PARTITION', 10, ({ partition }) => partition],
        [
          'STATUS',
          15,
          ({ error }) => (error ? `Error: ${javaException(error, '')}` : 'Successful'),
        ],
      ]),
    );
  };
}

const errorOf = (code: number): ResponseError | undefined =>
  code === Errors.NONE ? undefined : new ResponseError(code, 'the group', undefined);

/** Returns an error with which a broker has refused one item, so that the others go on. */
function refusal(error: unknown): ResponseError {
  if (error instanceof ResponseError) return error;
  if (!(error instanceof NotFoundError)) throw error;
  return new ResponseError(Errors.UNKNOWN_TOPIC_OR_PARTITION, error.message, undefined);
}
