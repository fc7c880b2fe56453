/** `kafka-topics`. Its action `--describe` is in `describe-topics.ts`. */
import { ZERO_UUID } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { addPartitions, createTopics, deleteTopic, type NewTopic } from '../../tools/admin/topics';
import { retryUntilTimeout } from '../shared/retry';
import { type Arguments, flag, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS, ZOOKEEPER_OPTION } from './connection';
import { describeTopics, PARTITION_FILTERS } from './describe-topics';
import { javaMessage, ToolError } from './java-errors';
import { byCodeUnits } from './java-order';
import type { Tool, ToolContext } from './tool';
import { topicPattern } from './topic-pattern';

const ACTIONS = { create, alter, list, describe, delete: remove };
type Action = keyof typeof ACTIONS;

/** The options that only some actions take. */
const ONLY_WITH: Readonly<Record<string, readonly Action[]>> = {
  config: ['create'],
  partitions: ['create', 'alter'],
  'replication-factor': ['create'],
  'replica-assignment': ['create', 'alter'],
  'if-exists': ['alter', 'delete', 'describe'],
  'if-not-exists': ['create'],
  'exclude-internal': ['list', 'describe'],
  'topics-with-overrides': ['describe'],
  ...Object.fromEntries(Object.keys(PARTITION_FILTERS).map((name) => [name, ['describe']])),
};

/**
 * Kafka's tool takes seconds to start, and by then all brokers of a compose file have registered.
 * This one can be faster than the last broker, so it gives that broker some time.
 */
const LATE_BROKER_MS = 5_000;
const TOO_FEW_BROKERS: readonly number[] = [
  Errors.INVALID_REPLICATION_FACTOR,
  Errors.INVALID_REPLICA_ASSIGNMENT,
];
const MAX_REPLICATION_FACTOR = 32_767;

export const TOPICS: Tool = {
  summary: 'lists, creates, describes, extends and deletes topics',
  options: {
    ...CONNECTION_OPTIONS,
    ...ZOOKEEPER_OPTION,
    list: flag('print the names of the topics'),
    create: flag('create a topic'),
    describe: flag('print the settings and partitions of topics'),
    alter: flag('add partitions to topics'),
    delete: flag('delete topics'),
    topic: string('a name for --create, otherwise a regular expression'),
    'topic-id': string('the id of the topic to describe'),
    partitions: string('the number of partitions'),
    'replication-factor': string('the number of replicas of each partition'),
    'replica-assignment': string('the brokers of each partition: 1:2,2:3,…'),
    config: string('a setting of the new topic, name=value; can be repeated'),
    'if-exists': flag('do not fail if no topic matches'),
    'if-not-exists': flag('do not fail if the topic exists'),
    'exclude-internal': flag('exclude internal topics'),
    'topics-with-overrides': flag('describe only topics with settings, and no partitions'),
    'under-replicated-partitions': flag('describe only partitions with replicas out of sync'),
    'unavailable-partitions': flag('describe only partitions without a leader'),
    'under-min-isr-partitions': flag('describe only partitions below min.insync.replicas'),
    'at-min-isr-partitions': flag('describe only partitions at min.insync.replicas'),
    'partition-size-limit-per-response': string('how many partitions to request at a time'),
  },
  unsupported: ['delete-config', 'disable-rack-aware', 'force'],
  run: (args, context) => ACTIONS[actionOf(args)](args, context),
  failureLine: (error) =>
    `Error while executing topic command : ${javaMessage(error, 'listTopics')}`,
};

/** Checks that the options are compatible. */
function actionOf(args: Arguments): Action {
  const [action, other] = args.among(...Object.keys(ACTIONS)) as Action[];
  if (action === undefined || other !== undefined) {
    throw new UsageError('use exactly one of --list, --describe, --create, --alter and --delete');
  }
  if (action === 'alter' && args.has('config')) {
    throw new UsageError('to change settings, use kafka-configs --alter --topic NAME --add-config');
  }
  for (const [name, actions] of Object.entries(ONLY_WITH)) {
    if (!actions.includes(action)) args.forbid(name, action);
  }
  args.forbid('topics-with-overrides', ...Object.keys(PARTITION_FILTERS));
  if (action === 'create') args.forbid('replica-assignment', 'partitions', 'replication-factor');
  const mayTakeAll = action === 'list' || (action === 'describe' && !args.has('if-exists'));
  if (!mayTakeAll && !(action === 'describe' && args.has('topic-id'))) args.required('topic');
  return action;
}

async function create(args: Arguments, { connect, print, warn }: ToolContext): Promise<void> {
  const topic = args.required('topic');
  const partitions = args.integer('partitions');
  const replicationFactor = args.integer('replication-factor');
  const wanted = { topic, partitions, replicationFactor, ifNotExists: args.has('if-not-exists') };
  const details = { replicas: replicasOf(args), settings: settingsOf(args) };
  if (/[._]/.test(topic)) {
    await print(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore " +
        "('_') could collide. To avoid issues it is best to use either, but not both.",
    );
  }
  if ((replicationFactor ?? 1) < 1 || (replicationFactor ?? 1) > MAX_REPLICATION_FACTOR) {
    throw new ToolError(
      `The replication factor must be between 1 and ${MAX_REPLICATION_FACTOR} inclusive`,
    );
  }
  if ((partitions ?? 1) < 1) throw new ToolError('The partitions must be greater than 0');
  const client = await connect();
  const created = await retryUntilTimeout(
    Math.min(LATE_BROKER_MS, client.timeoutMs),
    warn,
    () => client.retry(() => createTopics(client, [{ ...wanted, ...details }])),
    (error) => error instanceof ApiError && TOO_FEW_BROKERS.includes(error.code),
  );
  await print(...created.map((name) => `Created topic ${name}.`));
}

async function alter(args: Arguments, { connect }: ToolContext): Promise<void> {
  const count = args.integer('partitions');
  if (count === undefined) throw new UsageError('--alter needs --partitions');
  const replicas = replicasOf(args);
  const client = await connect();
  await forEach(await existingTopics(client, args), (name) =>
    client.retry(() => addPartitions(client, name, count, replicas)),
  );
}

async function remove(args: Arguments, { connect }: ToolContext): Promise<void> {
  const client = await connect();
  await forEach(await existingTopics(client, args), (name) =>
    client.retry(() => deleteTopic(client, name)),
  );
}

/** As in Kafka, a topic that fails does not stop the others. */
async function forEach(topics: readonly Topic[], change: (name: string) => Promise<unknown>) {
  const failures: unknown[] = [];
  for (const { name } of topics) await change(name).catch((error) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

async function list(args: Arguments, { connect, print }: ToolContext): Promise<void> {
  const topics = await matchingTopics(await connect(), args, args.string('topic'));
  await print(topics.map(({ name }) => name).join('\n'));
}

async function describe(args: Arguments, { connect, print }: ToolContext): Promise<void> {
  if (args.among('if-exists', 'topic', 'topic-id').length === 3) {
    await print(
      'Only topic id will be used when both --topic and --topic-id are specified and topicId ' +
        'is not Uuid.ZERO_UUID',
    );
  }
  const client = await connect();
  const lines = await client.retry(async () =>
    describeTopics(client, await existingTopics(client, args), args),
  );
  if (lines.length > 0) await print(lines.join('\n'));
}

interface Topic {
  readonly name: string;
  readonly topicId: string;
}

/** Sorted as in Java, where capital letters come first. */
async function matchingTopics(client: ClusterClient, args: Arguments, written = '.*') {
  const pattern = topicPattern(written);
  const { topics } = await client.retry(() => client.metadata(null));
  return topics
    .filter(({ isInternal }) => !(isInternal && args.has('exclude-internal')))
    .map(({ name, topicId }): Topic => ({ name: name ?? '', topicId }))
    .filter(({ name }) => pattern.test(name))
    .sort((one, other) => byCodeUnits(one.name, other.name));
}

/** Throws a ToolError if the options name topics, and there are none. */
async function existingTopics(client: ClusterClient, args: Arguments): Promise<Topic[]> {
  const id = args.has('describe') ? args.string('topic-id') : undefined;
  const isById = id !== undefined && id !== ZERO_UUID;
  const written = isById ? undefined : args.string('topic');
  const all = await matchingTopics(client, args, written);
  const topics = all.filter(({ topicId }) => !isById || topicId === id);
  if (topics.length > 0 || args.has('if-exists') || !(isById || written)) return topics;
  const what = isById ? `TopicId '${id}'` : `Topic '${written}'`;
  throw new ToolError(`${what} does not exist as expected`);
}

function replicasOf(args: Arguments): NewTopic['replicas'] {
  const partitions = args.string('replica-assignment')?.split(',').filter(Boolean) ?? [];
  const replicas = partitions.map((brokers) =>
    brokers.split(':').map((id) => {
      if (/^\s*\d{1,9}\s*$/.test(id)) return Number(id);
      throw new ToolError(`For input string: "${id.trim()}"`);
    }),
  );
  for (const [partition, ids] of replicas.entries()) {
    const twice = [...new Set(ids.filter((id, at) => ids.indexOf(id) < at))];
    if (twice.length > 0) {
      throw new ToolError(`Partition replica lists may not contain duplicate entries: ${twice}`);
    }
    if (ids.length === replicas[0]?.length) continue;
    throw new ToolError(
      `Partition ${partition} has different replication factor: [${ids.join(', ')}]`,
    );
  }
  return replicas.length > 0 ? replicas : undefined;
}

function settingsOf(args: Arguments): Map<string, string> {
  return new Map(
    args.all('config').map((pair) => {
      const [, name, value] = /^([^=]*)=([^=]+)$/.exec(pair) ?? [];
      if (name !== undefined && value !== undefined) return [name.trim(), value.trim()];
      throw new ToolError(
        'requirement failed: Invalid topic config: all configs to be added must be in the ' +
          'format "key=val".',
      );
    }),
  );
}
