/** `kafka-streams-groups` (KIP-1071). */
import { groupBy } from '../../base/group-by';
import {
  type ClusterClient,
  isRequestError,
  orError,
  partitionName,
} from '../../tools/admin/cluster-client';
import {
  describeGroupOfType,
  type GroupDescription,
  type Member,
  type Tasks,
} from '../../tools/admin/groups';
import { committedOffsets } from '../../tools/admin/offsets';
import { offsetRanges, partitionsOfAll } from '../../tools/admin/partitions';
import { deleteTopic } from '../../tools/admin/topics';
import { FAILED } from '../shared/output';
import { topicSelections } from '../shared/values';
import { type Arguments, flag, string } from './arguments';
import { deleteCommittedOffsets, deleteGroups, deletionErrors } from './groups-delete';
import {
  activeGroupLine,
  csvOf,
  inputOffsets,
  RELATIVE_TARGETS,
  RESET_OPTIONS,
  type ResetRow,
  resetTable,
  resetterOf,
} from './groups-reset';
import {
  AUTO_WIDTH,
  checkGroupOptions,
  columns,
  errorLine,
  failureLine,
  GROUP_OPTIONS,
  type GroupAction,
  listOf,
  runOnGroups,
  stateOf,
  TOPIC_OPTION,
  when,
} from './groups-shared';
import { javaException, ToolError } from './java-errors';
import { inHashOrder, partitionHash } from './java-order';
import type { Tool, ToolContext } from './tool';

const STATES = ['Stable', 'Dead', 'Empty', 'Assigning', 'Reconciling', 'NotReady'];
const ALL_INTERNAL = 'delete-all-internal-topics';
/** The suffixes of the names that Kafka Streams gives to its own topics. */
const INTERNAL_ENDING = new RegExp(
  '-(changelog|repartition|subscription-(registration|response)-topic|' +
    'KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\\d+-topic)$',
);

type Print = ToolContext['print'];

export const STREAMS_GROUPS: Tool = {
  summary: 'lists, describes and deletes streams groups, and changes their offsets',
  options: {
    ...GROUP_OPTIONS,
    'input-topic': TOPIC_OPTION,
    'all-input-topics': flag('all source topics in which the group has an offset'),
    ...RESET_OPTIONS,
    ...RELATIVE_TARGETS,
    'delete-internal-topic': string('with a reset: also delete this topic; can be repeated'),
    [ALL_INTERNAL]: flag('with a reset or --delete: also delete changelogs and repartition topics'),
  },
  unsupported: ['topology'],
  async run(args, context) {
    checkGroupOptions(args);
    args.needs('delete-offsets', 'input-topic', 'all-input-topics');
    args.needs('input-topic', 'reset-offsets', 'delete-offsets');
    args.forbid('all-input-topics', 'delete');
    for (const option of ['dry-run', 'execute']) args.needs(option, 'reset-offsets');
    args.needs(ALL_INTERNAL, 'delete', 'execute');
    args.needs('delete-internal-topic', 'execute');
    const action = actionOf(args, context);
    try {
      await runOnGroups('streams', args, context, action);
      return 0;
    } catch (error) {
      await context.print(failureLine('streams', reasonOf(error, args)));
      return FAILED;
    }
  },
};

function actionOf(args: Arguments, context: ToolContext): GroupAction {
  const { print } = context;
  if (args.has('list')) return listOf('streams', STATES, args, context);
  if (args.has('describe')) return (client, groups) => describe(client, groups, args, print);
  if (args.has('delete')) return (client, groups) => remove(client, groups, args, print);
  if (args.has('reset-offsets')) return resetOf(args, print);
  const [group, given] = [args.required('group'), topicSelections(args.all('input-topic'))];
  return async (client) => {
    const inputs = args.has('all-input-topics')
      ? [...(await client.retry(() => inputOffsets(client, group))).values()]
      : undefined;
    const selections = inputs?.map(({ topic, partition }) => ({ topic, only: partition }));
    await deleteCommittedOffsets(client, group, selections ?? given, print);
  };
}

/** Rethrows the error if the cluster did not cause it. */
function reasonOf(error: unknown, args: Arguments): string {
  if (error instanceof ToolError) return error.message;
  if (!isRequestError(error)) throw error;
  if (args.has('describe')) return javaException(error, 'describeStreamsGroups');
  const exception = javaException(error, 'listGroups');
  return args.has('state') ? exception : `java.util.concurrent.ExecutionException: ${exception}`;
}

async function describe(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  print: Print,
): Promise<void> {
  const tableOf = args.has('members') ? memberTable : args.has('state') ? stateTable : offsetTable;
  for (const group of groups) {
    const found = await client.retry(() => describeGroupOfType(client, group, 'streams'));
    if (found.members.length === 0 && tableOf !== stateTable) continue;
    if (found.state === 'Empty') {
      await print(errorLine(`Streams group '${group}' has no active members.`));
    }
    const lines = await client.retry(async () => tableOf(found, args.has('verbose'), client));
    await print(lines.join('\n'));
  }
}

/** The partitions of the active tasks. Without a committed offset, all records count as lag. */
async function offsetTable(found: GroupDescription, isVerbose: boolean, client: ClusterClient) {
  const assigned = found.members.flatMap(({ assignment }) => assignment);
  const names = new Set(assigned.map(partitionName));
  const all = await partitionsOfAll(
    client,
    assigned.map(({ topic }) => topic),
  );
  const ranges = await offsetRanges(
    client,
    all.filter((partition) => names.has(partitionName(partition))),
  );
  const offsets = await committedOffsets(client, found.group);
  const rows = Array.from(ranges, ([name, range]) => {
    const { offset, leaderEpoch = -1 } = offsets.get(name) ?? {};
    return { ...range, offset, epoch: leaderEpoch < 0 ? null : leaderEpoch };
  });
  return columns(inHashOrder(rows, partitionHash), [
    ['GROUP', AUTO_WIDTH, () => found.group],
    ['TOPIC', AUTO_WIDTH, ({ topic }) => topic],
    ['PARTITION', 10, ({ partition }) => partition],
    ...when<(typeof rows)[number]>(
      isVerbose,
      ['CURRENT-OFFSET', 15, ({ offset }) => offset],
      ['LEADER-EPOCH', 15, ({ epoch }) => epoch],
      ['LOG-END-OFFSET', 15, ({ end }) => end],
    ),
    ['OFFSET-LAG', isVerbose ? 15 : 0, ({ start, end, offset }) => end - (offset ?? start)],
  ]);
}

function memberTable(found: GroupDescription, isVerbose: boolean) {
  return columns(found.members, [
    ['GROUP', AUTO_WIDTH, () => found.group],
    ...when<Member>(
      isVerbose,
      ['TARGET-ASSIGNMENT-EPOCH', 25, () => found.assignmentEpoch],
      ['TOPOLOGY-EPOCH', 14, () => found.topology?.epoch],
    ),
    ['MEMBER', AUTO_WIDTH, ({ memberId }) => memberId],
    ...when<Member>(
      isVerbose,
      ['MEMBER-PROTOCOL', 15, ({ isClassic }) => (isClassic ? 'classic' : 'streams')],
      ['MEMBER-EPOCH', 15, ({ epoch }) => epoch],
    ),
    ['PROCESS', AUTO_WIDTH, ({ processId }) => processId],
    ['CLIENT-ID', AUTO_WIDTH, ({ clientId }) => clientId],
    [
      'ASSIGNMENTS',
      0,
      ({ tasks, targetTasks }) =>
        tasksText('', tasks) + (isVerbose ? tasksText('TARGET-', targetTasks) : ''),
    ],
  ]);
}

/** For example `ACTIVE: 0:[0,1]; 1:[2]; STANDBY: 1:[0]; `. */
function tasksText(prefix: string, tasks: Tasks | undefined): string {
  const strings = (['active', 'standby', 'warmup'] as const).map((role) => {
    const bySubtopology = groupBy(tasks?.[role] ?? [], (name) => name.replace(/_\d+$/, ''));
    const parts = Array.from(
      bySubtopology,
      ([id, names]) => `${id}:[${names.map((name) => name.slice(id.length + 1))}]; `,
    );
    return parts.length === 0 ? '' : `${prefix}${role.toUpperCase()}: ${parts.join('')}`;
  });
  return strings.join('');
}

async function stateTable(found: GroupDescription, isVerbose: boolean, client: ClusterClient) {
  const { id, host, port } = await client.coordinatorOf('group', found.group);
  return columns(
    [found],
    [
      ['GROUP', AUTO_WIDTH, ({ group }) => group],
      ['COORDINATOR (ID)', { min: 25 }, () => `${host}:${port} (${id})`],
      ['ASSIGNOR', AUTO_WIDTH, ({ assignor }) => assignor],
      ['STATE', 25, ({ state }) => state],
      ...when<GroupDescription>(
        isVerbose,
        ['GROUP-EPOCH', 15, ({ epoch }) => epoch],
        ['TARGET-ASSIGNMENT-EPOCH', 25, ({ assignmentEpoch }) => assignmentEpoch],
      ),
      ['#MEMBERS', 0, ({ members }) => members.length],
    ],
  );
}

function resetOf(args: Arguments, print: Print): GroupAction {
  const reset = resetterOf('streams', args, print);
  return async (client, groups) => {
    const rows: ResetRow[] = [];
    for (const group of inHashOrder(groups)) {
      const state = await stateOf(client, 'streams', group);
      if (state !== undefined && state !== 'Empty') {
        await print(activeGroupLine(group, state));
        continue;
      }
      for (const row of await reset(client, group)) rows.push(row);
      // Without a streams group, the name may be mistyped, or belong to another type of group.
      if (state === undefined) continue;
      const topics = args.has(ALL_INTERNAL)
        ? await internalTopics(client, group, print)
        : args.all('delete-internal-topic');
      const [failure] = (await deleteTopics(client, topics)).values();
      if (failure === undefined) continue;
      const reason = failure === MISSING ? 'because the topics do not exist.' : `due to ${failure}`;
      await print(errorLine(`Deleting internal topics for group '${group}' failed ${reason}`));
    }
    await print(...(args.has('export') ? csvOf(rows, args) : resetTable(rows, groups, true)));
  };
}

async function remove(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  print: Print,
): Promise<void> {
  const errors = await deletionErrors(client, 'streams', groups);
  const topicsByGroup = new Map<string, readonly string[]>();
  for (const group of args.has(ALL_INTERNAL) ? groups : []) {
    if (!errors.has(group)) topicsByGroup.set(group, await internalTopics(client, group, print));
  }
  const deleted = await deleteGroups(client, 'streams', groups, print, errors);
  const owners = deleted.filter((group) => topicsByGroup.get(group)?.length);
  const failures: string[] = [];
  for (const group of owners) {
    for (const [topic, reason] of await deleteTopics(client, topicsByGroup.get(group) ?? [])) {
      failures.push(`* The topic '${topic}' could not be deleted due to: ${reason}`);
    }
  }
  if (failures.length > 0) {
    await print('Deletion of some associated internal topics failed:', ...failures);
  } else if (owners.length > 0) {
    const whose = `the streams groups ('${owners.join("', '")}')`;
    await print(`Deletion of associated internal topics of ${whose} was successful.`);
  }
}

/** The internal topics that Kafka Streams has named. A topology can also use other topics. */
async function internalTopics(client: ClusterClient, group: string, print: Print) {
  const { topology } = await client.retry(() => describeGroupOfType(client, group, 'streams'));
  const parts = topology?.subtopologies ?? [];
  const topics = new Set(parts.flatMap((part) => [...part.repartitionSources, ...part.changelogs]));
  for (const source of parts.flatMap(({ sources }) => sources)) topics.delete(source);
  for (const topic of topics) {
    if (topic.startsWith(`${group}-`) && INTERNAL_ENDING.test(topic)) continue;
    topics.delete(topic);
    const result = `will not be deleted with the group '${group}'.`;
    await print(
      errorLine(`The internal topic '${topic}' is not inferred as internal and thus ${result}`),
    );
  }
  return [...topics];
}

const MISSING = 'the topic does not exist';

/** Returns the reasons of the failures, by topic. */
async function deleteTopics(client: ClusterClient, topics: readonly string[]) {
  const failures = new Map<string, string>();
  for (const topic of topics) {
    const result = await orError(() => client.retry(() => deleteTopic(client, topic)));
    if (result !== true)
      failures.set(topic, result ? javaException(result, 'deleteTopics') : MISSING);
  }
  return failures;
}
