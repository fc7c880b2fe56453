/** `kafka-share-groups` (KIP-932). */
import {
  type ClusterClient,
  isRequestError,
  ResponseError,
} from '../../tools/admin/cluster-client';
import { deleteShareOffsets, sharePartitions } from '../../tools/admin/group-offsets';
import { describeGroupOfType, type GroupDescription, type Member } from '../../tools/admin/groups';
import { ExitError, FAILED } from '../shared/output';
import { type Arguments, string } from './arguments';
import { deleteGroups, deletionErrors } from './groups-delete';
import { ALL_TOPICS_OPTION, csvOf, RESET_OPTIONS, resetTable, resetterOf } from './groups-reset';
import {
  AUTO_WIDTH,
  asResponseError,
  assignmentText,
  checkGroupOptions,
  columns,
  errorLine,
  failureLine,
  GROUP_OPTIONS,
  type GroupAction,
  hostOf,
  listOf,
  runOnGroups,
  stateOf,
  when,
} from './groups-shared';
import { errorIn, javaException, javaMessage, ToolError } from './java-errors';
import { byCodeUnits } from './java-order';
import type { Tool, ToolContext } from './tool';

export const SHARE_GROUPS: Tool = {
  summary: 'lists, describes and deletes share groups, and changes their offsets',
  options: {
    ...GROUP_OPTIONS,
    topic: string('a topic, or for a reset also name:0,1; can be repeated'),
    'all-topics': ALL_TOPICS_OPTION,
    ...RESET_OPTIONS,
  },
  async run(args, context) {
    checkGroupOptions(args);
    args.needs('delete-offsets', 'topic');
    args.needs('topic', 'reset-offsets', 'delete-offsets');
    args.forbid('all-topics', 'topic', 'from-file', 'delete');
    args.forbid('topic', 'from-file');
    const action = actionOf(args, context);
    // The exit code of the original is 0 after a failure, unless a reset cannot even begin.
    await runOnGroups('share', args, context, action).catch((error: unknown) =>
      context.print(failureLine('share', reasonOf(error, args))),
    );
  },
};

function actionOf(args: Arguments, context: ToolContext): GroupAction {
  const { print } = context;
  if (args.has('list')) return listOf('share', ['Stable', 'Dead', 'Empty'], args, context);
  if (args.has('describe')) return (client, groups) => describe(client, groups, args, context);
  if (args.has('delete')) {
    return async (client, groups) =>
      deleteGroups(client, 'share', groups, print, await deletionErrors(client, 'share', groups));
  }
  const group = args.required('group');
  if (args.has('delete-offsets')) {
    return async (client) => print(...(await deleteOffsets(client, group, args.all('topic'))));
  }
  const reset = resetterOf('share', args, print);
  return async (client) => {
    if (((await stateOf(client, 'share', group)) ?? 'Empty') !== 'Empty') {
      throw new ExitError(FAILED, `Share group '${group}' is not empty.`);
    }
    const rows = await reset(client, group);
    const table = resetTable(rows, rows.length > 0 ? [group] : []);
    await print(...(args.has('export') ? csvOf(rows, args) : table));
  };
}

/** Rethrows the error if the tool must exit with code 1. */
function reasonOf(error: unknown, args: Arguments): string {
  if (error instanceof ToolError) return error.message;
  if (!isRequestError(error) || args.has('reset-offsets')) throw error;
  if (args.has('describe')) return javaException(error, 'describeShareGroups');
  return (args.has('state') ? javaException : javaMessage)(error, 'listGroups');
}

async function describe(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  { print, warn }: ToolContext,
): Promise<void> {
  const all: GroupDescription[] = [];
  for (const group of [...groups].sort(byCodeUnits)) {
    all.push(await client.retry(() => describeGroupOfType(client, group, 'share')));
  }
  const tableOf = args.has('members') ? memberTable : args.has('state') ? stateTable : offsetTable;
  for (const found of all) {
    if (found.state === 'Empty' && tableOf !== offsetTable) {
      warn(`\nShare group '${found.group}' has no active members.`);
    }
    const lines = await client.retry(async () => tableOf(found, args.has('verbose'), client));
    if (lines.length > 0) await print(`\n${lines.join('\n')}`);
  }
}

async function offsetTable({ group }: GroupDescription, isVerbose: boolean, client: ClusterClient) {
  const rows = await sharePartitions(client, group);
  if (rows.length === 0) return [`Share group '${group}' has no offset information.`];
  rows.sort((a, b) => byCodeUnits(a.topic, b.topic) || a.partition - b.partition);
  type Row = (typeof rows)[number];
  const known = (name: 'leaderEpoch' | 'offset' | 'lag') => (row: Row) =>
    Math.min(row.offset, row[name]) < 0 ? null : row[name];
  return columns(rows, [
    ['GROUP', AUTO_WIDTH, () => group],
    ['TOPIC', AUTO_WIDTH, ({ topic }) => topic],
    ['PARTITION', 10, ({ partition }) => partition],
    ...when<Row>(isVerbose, ['LEADER-EPOCH', 13, known('leaderEpoch')]),
    ['START-OFFSET', 13, known('offset')],
    ['LAG', 0, known('lag')],
  ]);
}

function memberTable({ group, members }: GroupDescription, isVerbose: boolean) {
  if (members.length === 0) return [];
  const rows = [...members].sort((a, b) => byCodeUnits(a.memberId, b.memberId));
  return columns(rows, [
    ['GROUP', AUTO_WIDTH, () => group],
    ['CONSUMER-ID', AUTO_WIDTH, ({ memberId }) => memberId],
    ['HOST', AUTO_WIDTH, hostOf],
    ['CLIENT-ID', AUTO_WIDTH, ({ clientId }) => clientId],
    ['#PARTITIONS', 12, ({ assignment }) => assignment.length],
    ...when<Member>(isVerbose, ['MEMBER-EPOCH', 13, ({ epoch }) => epoch]),
    ['ASSIGNMENT', 0, ({ assignment }) => assignmentText(assignment) ?? ''],
  ]);
}

async function stateTable(found: GroupDescription, isVerbose: boolean, client: ClusterClient) {
  const { id, host, port } = await client.coordinatorOf('group', found.group);
  return columns(
    [found],
    [
      ['GROUP', AUTO_WIDTH, ({ group }) => group],
      ['COORDINATOR (ID)', { min: 25 }, () => `${host}:${port}  (${id})`],
      ['STATE', 15, ({ state }) => state],
      ...when<GroupDescription>(
        isVerbose,
        ['GROUP-EPOCH', 12, ({ epoch }) => epoch],
        ['ASSIGNMENT-EPOCH', 17, ({ assignmentEpoch }) => assignmentEpoch],
      ),
      ['#MEMBERS', 0, ({ members }) => members.length],
    ],
  );
}

/** Returns the lines to print. */
async function deleteOffsets(client: ClusterClient, group: string, given: readonly string[]) {
  const topics = [...new Set(given)].sort(byCodeUnits);
  const results = await client
    .retry(() => deleteShareOffsets(client, group, topics))
    .catch(asResponseError);
  const statusOf = (topic: string): string => {
    const error =
      results instanceof ResponseError
        ? results
        : errorIn(results.find(({ topicName }) => topicName === topic));
    return error ? `Error: ${javaMessage(error, '')}` : 'Successful';
  };
  const table = columns(topics, [
    ['TOPIC', AUTO_WIDTH, (topic) => topic],
    ['STATUS', 0, statusOf],
  ]);
  const summary = results instanceof ResponseError ? [errorLine(javaMessage(results, ''))] : [];
  return [...summary, '', ...table];
}
