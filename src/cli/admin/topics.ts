/** `ottla topics`: lists, describes, creates, extends, empties and deletes topics. */

import { MAX_INT32, MAX_REPLICATION_FACTOR } from '../../base/limits';
import { ApiError, Errors } from '../../protocol/errors';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { describeConfigs } from '../../tools/admin/configs';
import { emptyTopic } from '../../tools/admin/empty-topic';
import { ContentsReader, sumContents } from '../../tools/admin/partition-contents';
import { fetchPartitionStates } from '../../tools/admin/partitions';
import {
  addPartitions,
  createTopics,
  deleteTopic,
  describeTopic,
  listTopics,
} from '../../tools/admin/topics';
import { parseTopicLists } from '../commands/start-options';
import { ExitError, FAILED, printError } from '../shared/output';
import { parseInteger, parseOptionalInteger, parseSettingPairs } from '../shared/values';
import { type AdminCommand, defineFlag, defineList, defineOption, formatTable } from './command';

/** Makes CreateTopics use the broker's `default.replication.factor`. */
const USE_BROKER_DEFAULT = -1;

/** The settings that a topic overrides, by name. */
type TopicSettings = Record<string, string | null>;

const list: AdminCommand<{ internal?: boolean }> = {
  usage: 'list',
  describe: 'list the topics',
  options: { internal: defineFlag('also list internal topics and _schemas') },
  async run({ internal = false }, { client, print }) {
    const rows = await client.retry(() => listTopics(client, { withInternal: internal }));
    await print(
      rows,
      formatTable(rows, ['topic', 'partitions', 'replicationFactor', 'underReplicated']),
    );
  },
};

const describe: AdminCommand<{ topic: string }> = {
  usage: 'describe <topic>',
  describe: 'show the partitions, offsets and settings of a topic',
  async run({ topic }, { client, print }) {
    const partitions = await client.retry(() => describeTopic(client, topic));
    const settings = await fetchSettings(client, topic);
    const states = await client.retry(() => fetchPartitionStates(client, topic));
    const { messages, offsets } = sumContents(await new ContentsReader(client).read(states));
    await print(
      { topic, partitions, messages, offsets, settings },
      formatTable(partitions, ['partition', 'leader', 'replicas', 'isr', 'start', 'end']),
      // Not every offset holds a message, so the number of offsets is only a fallback.
      messages === null ? `Offsets: ${offsets ?? 'unknown'}` : `Messages: ${messages}`,
      formatSettings(settings),
    );
  },
};

interface CreateArgs {
  topics: string[];
  partitions?: string;
  replicationFactor?: string;
  set?: string[];
  ifNotExists?: boolean;
}

const create: AdminCommand<CreateArgs> = {
  usage: 'create <topics..>',
  describe: 'create topics: name or name:partitions',
  options: {
    partitions: defineOption("number of partitions (the broker's default)"),
    'replication-factor': defineOption("number of replicas (the broker's default)"),
    set: { ...defineList('a topic setting, key=value; can be repeated'), alias: 'config' },
    'if-not-exists': defineFlag('do not fail if a topic exists'),
  },
  async run(args, { client, print }) {
    const topics = parseTopicLists(args.topics).map(({ topic, partitions }) => ({
      topic,
      partitions: partitions ?? parseOptionalInteger('--partitions', args.partitions, 1),
      replicationFactor: parseReplicationFactor(args.replicationFactor),
      settings: parseSettingPairs(args.set ?? []),
      ifNotExists: args.ifNotExists,
    }));

    for (const newTopic of topics) {
      const { topic } = newTopic;
      const createdTopics = await client.retry(() => createTopics(client, [newTopic]));
      const isCreated = createdTopics.length > 0;
      const sentence = isCreated ? `Created topic ${topic}.` : `The topic ${topic} already exists.`;
      await print({ topic, created: isCreated }, sentence);
    }
  },
};

const alter: AdminCommand<{ topic: string; partitions: string }> = {
  usage: 'alter <topic>',
  describe: 'add partitions to a topic',
  options: { partitions: { ...defineOption('the new number of partitions'), demandOption: true } },
  async run({ topic, partitions }, { client, print }) {
    const count = parseInteger('--partitions', partitions, MAX_INT32, 1);
    await client.retry(() => addPartitions(client, topic, count));
    await print({ topic, partitions: count }, `The topic ${topic} now has ${count} partitions.`);
  },
};

const empty: AdminCommand<{ topic: string; partition?: string }> = {
  usage: 'empty <topic>',
  describe: 'delete all messages of a topic, and keep the topic',
  options: { partition: defineOption('only this partition') },
  async run(args, { client, print }) {
    const { topic } = args;
    const partition = parseOptionalInteger('--partition', args.partition);
    await emptyTopic(client, topic, partition, (undoCommand) =>
      printError(
        'The topic is compacted, so its settings change briefly. ' +
          `If interrupted, run: ${undoCommand}`,
      ),
    );
    const sentence =
      partition === undefined
        ? `Emptied topic ${topic}.`
        : `Emptied partition ${partition} of ${topic}.`;
    await print({ topic, partition: partition ?? null, emptied: true }, sentence);
  },
};

const remove: AdminCommand<{ topics: string[]; ifExists?: boolean }> = {
  usage: 'delete <topics..>',
  describe: 'delete topics with all their messages',
  options: { 'if-exists': defineFlag('do not fail if a topic does not exist') },
  async run({ topics, ifExists }, { client, print }) {
    for (const topic of topics) {
      const isDeleted = await client.retry(() => deleteTopic(client, topic));
      if (!isDeleted && !ifExists) {
        throw new ExitError(FAILED, `ottla: the topic ${topic} does not exist.`);
      }
      const sentence = isDeleted ? `Deleted topic ${topic}.` : `The topic ${topic} does not exist.`;
      await print({ topic, deleted: isDeleted }, sentence);
    }
  },
};

export const TOPICS = { list, describe, create, alter, empty, delete: remove };

/** Returns null if access is denied, because many users may read a topic but not its settings. */
async function fetchSettings(client: ClusterClient, name: string): Promise<TopicSettings | null> {
  try {
    const configs = await client.retry(() => describeConfigs(client, { type: 'topic', name }));
    const overrides = configs.filter(({ source }) => source === 'topic');
    return Object.fromEntries(overrides.map((config) => [config.name, config.value]));
  } catch (error) {
    if (error instanceof ApiError && error.code === Errors.TOPIC_AUTHORIZATION_FAILED) return null;
    throw error;
  }
}

function formatSettings(settings: TopicSettings | null): string {
  if (settings === null) return 'This user may not read the settings of the topic.';
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${value}`)
    .join('\n');
}

function parseReplicationFactor(text: string | undefined): number {
  if (!text) return USE_BROKER_DEFAULT;
  return parseInteger('--replication-factor', text, MAX_REPLICATION_FACTOR, 1);
}
