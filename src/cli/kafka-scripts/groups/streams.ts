/**
 * `kafka-streams-groups` lists, describes and deletes streams groups (KIP-1071), changes their
 * offsets and deletes their internal topics. Its result lines and exit codes are Kafka's.
 */
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
} from '../../../tools/admin/cluster-client';
import { describeGroupOfType } from '../../../tools/admin/groups';
import { deleteTopic } from '../../../tools/admin/topics';
import { FAILED } from '../../shared/output';
import { parseTopicSelections, type TopicSelection } from '../../shared/values';
import { type Arguments, defineFlag, defineValue } from '../arguments';
import { formatExecutionException, formatJavaException, ToolError } from '../java-errors';
import { sortNamesLikeHashMap } from '../java-order';
import type { Print, Tool } from '../tool';
import {
  type ActionName,
  createListAction,
  GROUP_OPTIONS,
  type GroupAction,
  parseActionName,
  runGroupAction,
  TOPIC_OPTION,
} from './command';
import {
  deleteCommittedOffsets,
  deleteGroups,
  findUndeletableGroups,
  type GroupDeletion,
} from './delete';
import { formatCommandFailure, formatError } from './format';
import { fetchInputOffsets, findGroupState } from './lookup';
import {
  createResetter,
  formatActiveGroupError,
  formatResetResult,
  RELATIVE_TARGET_OPTIONS,
  RESET_OPTIONS,
} from './reset';
import type { ResetRow } from './reset-csv';
import { describeStreamsGroups } from './streams-describe';

const STATES = ['Stable', 'Dead', 'Empty', 'Assigning', 'Reconciling', 'NotReady'];

/** The suffixes of the names that Kafka Streams gives to its own topics. */
const INTERNAL_TOPIC_SUFFIXES = [
  /-changelog$/,
  /-repartition$/,
  /-subscription-(registration|response)-topic$/,
  /-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$/,
];

interface TopicFailure {
  readonly topic: string;
  readonly reason: string;
}

export const STREAMS_GROUPS: Tool = {
  summary: 'lists, describes and deletes streams groups, and changes their offsets',
  options: {
    ...GROUP_OPTIONS,
    'input-topic': TOPIC_OPTION,
    'all-input-topics': defineFlag('all source topics in which the group has an offset'),
    ...RESET_OPTIONS,
    ...RELATIVE_TARGET_OPTIONS,
    'delete-internal-topic': defineValue('with a reset: also delete this topic; can be repeated'),
    'delete-all-internal-topics': defineFlag(
      'with a reset or --delete: also delete changelogs and repartition topics',
    ),
  },
  unsupported: ['topology'],
  async run(args, context) {
    const actionName = parseActionName(args);
    checkOptions(args);

    const action = createAction(actionName, args, context.print);
    try {
      await runGroupAction('streams', action, args, context);
      return 0;
    } catch (error) {
      if (!(error instanceof ToolError || isRequestError(error))) throw error;
      await context.print(formatCommandFailure('streams', formatReason(error, args)));
      return FAILED;
    }
  },
};

function checkOptions(args: Arguments): void {
  args.checkNeedsOneOf('delete-offsets', ['input-topic', 'all-input-topics']);
  args.checkNeedsOneOf('input-topic', ['reset-offsets', 'delete-offsets']);
  args.checkExcludes('all-input-topics', ['delete']);
  args.checkNeedsOneOf('dry-run', ['reset-offsets']);
  args.checkNeedsOneOf('execute', ['reset-offsets']);
  args.checkNeedsOneOf('delete-all-internal-topics', ['delete', 'execute']);
  args.checkNeedsOneOf('delete-internal-topic', ['execute']);
}

function createAction(name: ActionName, args: Arguments, print: Print): GroupAction {
  switch (name) {
    case 'list':
      return createListAction('streams', STATES, args, print);
    case 'describe':
      return (client, groups) => describeStreamsGroups(client, groups, args, print);
    case 'delete':
      return createDeleteAction(args, print);
    case 'reset-offsets':
      return createResetAction(args, print);
    case 'delete-offsets':
      return createDeleteOffsetsAction(args, print);
  }
}

/** Words a failure as Kafka's script does, which depends on the options. */
function formatReason(error: Error, args: Arguments): string {
  if (error instanceof ToolError) return error.message;
  if (args.has('describe')) return formatJavaException(error, 'describeStreamsGroups');
  if (args.has('state')) return formatJavaException(error, 'listGroups');
  return formatExecutionException(error, 'listGroups');
}

function createDeleteOffsetsAction(args: Arguments, print: Print): GroupAction {
  const group = args.getRequired('group');
  const explicitSelections = parseTopicSelections(args.getAll('input-topic'));
  return async (client) => {
    const selections = args.has('all-input-topics')
      ? await selectInputPartitions(client, group)
      : explicitSelections;
    await deleteCommittedOffsets(client, group, selections, print);
  };
}

async function selectInputPartitions(
  client: ClusterClient,
  group: string,
): Promise<TopicSelection[]> {
  const offsets = await client.retry(() => fetchInputOffsets(client, group));
  return [...offsets.values()];
}

function createResetAction(args: Arguments, print: Print): GroupAction {
  const resetGroup = createResetter('streams', args, print);
  return async (client, groups) => {
    const rowsPerGroup: ResetRow[][] = [];
    for (const group of sortNamesLikeHashMap(groups)) {
      const state = await findGroupState(client, 'streams', group);
      if (state !== undefined && state !== 'Empty') {
        await print(formatActiveGroupError(group, state));
        continue;
      }

      rowsPerGroup.push(await resetGroup(client, group));
      // Without a streams group, the name may be mistyped, so no topic is deleted.
      if (state !== undefined) await deleteTopicsAfterReset(client, group, args, print);
    }
    await print(...formatResetResult('streams', groups, rowsPerGroup.flat(), args));
  };
}

/**
 * Deletes the internal topics that the options name, even if the reset moved no offset, and reports
 * only the first failure. `checkOptions` allows these options for a reset only with `--execute`.
 */
async function deleteTopicsAfterReset(
  client: ClusterClient,
  group: string,
  args: Arguments,
  print: Print,
): Promise<void> {
  const topics = args.has('delete-all-internal-topics')
    ? await planTopicDeletion(client, group, print)
    : args.getAll('delete-internal-topic');
  const [failure] = await deleteTopics(client, topics);
  if (failure === undefined) return;

  await print(formatError(`Cannot delete '${failure.topic}' after the reset: ${failure.reason}`));
}

function createDeleteAction(args: Arguments, print: Print): GroupAction {
  return async (client, groups) => {
    const undeletableGroups = await findUndeletableGroups(client, 'streams', groups);

    // The topology that names the internal topics disappears with the group, so read it first.
    const topicsByGroup = new Map<string, readonly string[]>();
    if (args.has('delete-all-internal-topics')) {
      for (const group of groups) {
        if (undeletableGroups.has(group)) continue;
        topicsByGroup.set(group, await planTopicDeletion(client, group, print));
      }
    }

    const deletion: GroupDeletion = { kind: 'streams', groups, undeletableGroups };
    const deletedGroups = await deleteGroups(client, deletion, print);
    await deleteTopicsOfGroups(client, deletedGroups, topicsByGroup, print);
  };
}

async function deleteTopicsOfGroups(
  client: ClusterClient,
  groups: readonly string[],
  topicsByGroup: ReadonlyMap<string, readonly string[]>,
  print: Print,
): Promise<void> {
  const groupsWithTopics: string[] = [];
  const failures: TopicFailure[] = [];
  for (const group of groups) {
    const topics = topicsByGroup.get(group) ?? [];
    if (topics.length === 0) continue;
    groupsWithTopics.push(group);
    failures.push(...(await deleteTopics(client, topics)));
  }

  if (failures.length > 0) {
    const lines = failures.map(({ topic, reason }) => `* Cannot delete '${topic}': ${reason}`);
    await print('Deletion of some associated internal topics failed:', ...lines);
  } else if (groupsWithTopics.length > 0) {
    const names = groupsWithTopics.map((group) => `'${group}'`).join(', ');
    // The exit code is 0 after a failure too, so shell scripts need this result line.
    await print(
      `Deletion of associated internal topics of the streams groups (${names}) was successful.`,
    );
  }
}

/**
 * Lists the changelogs and repartition topics that Kafka Streams has named. A topology can also use
 * a user's topic for these purposes. Such a topic must stay, so this prints a message instead.
 */
async function planTopicDeletion(
  client: ClusterClient,
  group: string,
  print: Print,
): Promise<string[]> {
  const { topology } = await client.retry(() => describeGroupOfType(client, group, 'streams'));
  const subtopologies = topology?.subtopologies ?? [];
  const sourceTopics = new Set(subtopologies.flatMap(({ sources }) => sources));
  const candidates = subtopologies
    .flatMap(({ repartitionSources, changelogs }) => [...repartitionSources, ...changelogs])
    .filter((topic) => !sourceTopics.has(topic));

  const internalTopics: string[] = [];
  for (const topic of new Set(candidates)) {
    if (hasInternalName(topic, group)) {
      internalTopics.push(topic);
    } else {
      const message =
        `The topic '${topic}' stays, because its name is not that of an internal topic of ` +
        `'${group}'. If nothing else uses it, delete it with kafka-topics.`;
      await print(formatError(message));
    }
  }
  return internalTopics;
}

function hasInternalName(topic: string, group: string): boolean {
  return (
    topic.startsWith(`${group}-`) && INTERNAL_TOPIC_SUFFIXES.some((suffix) => suffix.test(topic))
  );
}

/** Tries to delete every topic, and resolves with the failures. */
async function deleteTopics(
  client: ClusterClient,
  topics: readonly string[],
): Promise<TopicFailure[]> {
  const failures: TopicFailure[] = [];
  for (const topic of topics) {
    const outcome = await catchRequestError(() => client.retry(() => deleteTopic(client, topic)));
    if (outcome === false) {
      failures.push({ topic, reason: 'the topic does not exist' });
    } else if (isRequestError(outcome)) {
      failures.push({ topic, reason: formatJavaException(outcome, 'deleteTopics') });
    }
  }
  return failures;
}
