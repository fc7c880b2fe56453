/** `ottla topics`. */
import { ApiError, Errors } from '../../protocol/errors';
import { describeConfigs } from '../../tools/admin/configs';
import { emptyTopic } from '../../tools/admin/empty-topic';
import { ContentsReader, totalsOf } from '../../tools/admin/partition-contents';
import { partitionsOf } from '../../tools/admin/partitions';
import {
  addPartitions,
  createTopics,
  deleteTopic,
  describeTopic,
  listTopics,
} from '../../tools/admin/topics';
import { topicsOf } from '../commands/start-options';
import { ExitError, FAILED, printError } from '../shared/output';
import { parseInteger, parseOptionalInteger, settingsOf } from '../shared/values';
import { type AdminCommand, flag, string, strings, table } from './command';

const list: AdminCommand<{ internal?: boolean }> = {
  usage: 'list',
  describe: 'list the topics',
  options: { internal: flag('also list internal topics and _schemas') },
  async run({ internal = false }, { client, print }) {
    const rows = await client.retry(() => listTopics(client, { withInternal: internal }));
    await print(rows, table(rows, ['topic', 'partitions', 'replicationFactor', 'underReplicated']));
  },
};

const describe: AdminCommand<{ topic: string }> = {
  usage: 'describe <topic>',
  describe: 'show the partitions, offsets and settings of a topic',
  async run({ topic }, { client, print }) {
    const partitions = await client.retry(() => describeTopic(client, topic));
    const configs = await client
      .retry(() => describeConfigs(client, { type: 'topic', name: topic }))
      .catch((error: unknown) => {
        // Many users may read a topic, but not its settings.
        const isDenied =
          error instanceof ApiError && error.code === Errors.TOPIC_AUTHORIZATION_FAILED;
        if (!isDenied) throw error;
      });
    const own = configs?.filter(({ source }) => source === 'topic');
    const settings = own ? Object.fromEntries(own.map(({ name, value }) => [name, value])) : null;
    const states = await client.retry(() => partitionsOf(client, topic));
    const { messages, offsets } = totalsOf(await new ContentsReader(client).of(states));
    await print(
      { topic, partitions, messages, offsets, settings },
      table(partitions, ['partition', 'leader', 'replicas', 'isr', 'start', 'end']),
      messages === null ? `Offsets: ${offsets ?? 'unknown'}` : `Messages: ${messages}`,
      own?.map(({ name, value }) => `${name}=${value}`).join('\n') ??
        'This user may not read the settings of the topic.',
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
    partitions: string("number of partitions (the broker's default)"),
    'replication-factor': string("number of replicas (the broker's default)"),
    set: { ...strings('a topic setting, key=value; can be repeated'), alias: 'config' },
    'if-not-exists': flag('do not fail if a topic exists'),
  },
  async run(args, { client, print }) {
    const factor = args.replicationFactor;
    const topics = topicsOf(args.topics).map(({ topic, partitions }) => ({
      topic,
      partitions: partitions ?? parseOptionalInteger('--partitions', args.partitions, 1),
      replicationFactor: factor ? parseInteger('--replication-factor', factor, 2 ** 15 - 1, 1) : -1,
      settings: settingsOf(args.set ?? []),
      ifNotExists: args.ifNotExists,
    }));
    for (const topic of topics) {
      const name = topic.topic;
      const created = (await client.retry(() => createTopics(client, [topic]))).length > 0;
      const sentence = created ? `Created topic ${name}.` : `The topic ${name} already exists.`;
      await print({ topic: name, created }, sentence);
    }
  },
};

const alter: AdminCommand<{ topic: string; partitions: string }> = {
  usage: 'alter <topic>',
  describe: 'add partitions to a topic',
  options: { partitions: { ...string('the new number of partitions'), demandOption: true } },
  async run({ topic, partitions }, { client, print }) {
    const count = parseInteger('--partitions', partitions, 2 ** 31 - 1, 1);
    await client.retry(() => addPartitions(client, topic, count));
    await print({ topic, partitions: count }, `The topic ${topic} now has ${count} partitions.`);
  },
};

const empty: AdminCommand<{ topic: string; partition?: string }> = {
  usage: 'empty <topic>',
  describe: 'delete all messages of a topic, and keep the topic',
  options: { partition: string('only this partition') },
  async run({ topic, partition }, { client, print }) {
    const only = parseOptionalInteger('--partition', partition, 0);
    await emptyTopic(client, topic, only, (undo) =>
      printError(
        `The topic is compacted, so its settings change briefly. If interrupted, run: ${undo}`,
      ),
    );
    const subject = only === undefined ? 'topic' : `partition ${only} of`;
    await print({ topic, partition: only ?? null, emptied: true }, `Emptied ${subject} ${topic}.`);
  },
};

const remove: AdminCommand<{ topics: string[]; ifExists?: boolean }> = {
  usage: 'delete <topics..>',
  describe: 'delete topics with all their messages',
  options: { 'if-exists': flag('do not fail if a topic does not exist') },
  async run({ topics, ifExists }, { client, print }) {
    for (const topic of topics) {
      const deleted = await client.retry(() => deleteTopic(client, topic));
      const missing = `topic ${topic} does not exist.`;
      if (!deleted && !ifExists) throw new ExitError(FAILED, `ottla: the ${missing}`);
      await print({ topic, deleted }, deleted ? `Deleted topic ${topic}.` : `The ${missing}`);
    }
  },
};

export const TOPICS = { list, describe, create, alter, empty, delete: remove };
