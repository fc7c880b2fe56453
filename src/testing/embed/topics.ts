/** The option `topics`, and the helper `createTopics`. */
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import * as admin from '../../tools/admin/topics';
import type { LeftoverTopics } from '../clients/leftover-topics';
import {
  BOOLEAN,
  check,
  checkFields,
  int32,
  integer,
  isObject,
  NAME,
  type OptionNames,
  rule,
} from '../helpers/arguments';
import { isClusterFailure } from '../helpers/failures';
import { stringifySettings } from '../options/values';
import type { TopicOptions } from '../types';

type Topics = readonly (string | TopicOptions)[];

const CREATE_TIMEOUT_MS = 60_000;
const IF_IT_EXISTS =
  'Set the option ifNotExists, or call reset() with the option deleteTopics between tests.';
const TOPICS = rule("an array like ['orders:6', { topic: 'invoices' }]", Array.isArray);
const TOPIC_STRING = rule("a string like 'orders' or 'orders:6'", (value) =>
  /^[^:]+(:0*[1-9]\d*)?$/.test(String(value)),
);
const OPTION_NAMES: OptionNames<TopicOptions> = {
  topic: NAME,
  partitions: int32(1),
  replicationFactor: (value) =>
    integer(1)(value) ?? (Number(value) < 2 ** 15 ? undefined : 'below 2^15'),
  settings: rule("an object like { 'retention.ms': 1000 }", isObject),
  ifNotExists: BOOLEAN,
};

/** Checks the topics, and parses strings like `orders:6,invoices` as `--topics` does. */
export function topicOptions(topics: Topics): TopicOptions[] {
  check('topics', 'topics', topics, TOPICS);
  const all = Array.from(topics).flatMap((entry) =>
    typeof entry === 'string' ? entry.split(',').map((text) => parseTopic(text.trim())) : [entry],
  );
  for (const topic of all) {
    checkFields('topics', 'topic', topic, OPTION_NAMES);
    check('topics', "the field 'topic'", topic.topic, NAME);
    stringifySettings('topics', topic.settings);
  }
  return all;
}

function parseTopic(text: string): TopicOptions {
  check('topics', 'each topic', text, TOPIC_STRING);
  const [topic = '', partitions] = text.split(':');
  return partitions === undefined ? { topic } : { topic, partitions: Number(partitions) };
}

/**
 * Returns the topics to create at startup. If a name occurs twice, the later fields win. A topic
 * that exists stays as it is, so that the same options work again with the same data directory.
 */
export function planTopics(topics: Topics = []): PlannedTopic[] {
  const topicsByName = new Map<string, PlannedTopic>();
  for (const topic of topicOptions(topics)) {
    const earlier = topicsByName.get(topic.topic);
    const settings = stringifySettings('topics', { ...earlier?.settings, ...topic.settings });
    topicsByName.set(topic.topic, {
      ifNotExists: true,
      ...earlier,
      ...topic,
      settings: Object.fromEntries(settings),
    });
  }
  return [...topicsByName.values()];
}

/** Rejects with an Error that names the topic that could not be created, and the reason. */
export async function createTopics(
  node: KafkaNode,
  topics: Topics,
  leftovers?: LeftoverTopics,
): Promise<void> {
  const newTopics = topicOptions(topics).map((topic) => ({
    ...topic,
    settings: stringifySettings('topics', topic.settings),
  }));
  if (newTopics.length === 0) return;
  const client = { toController: node.sendToController.bind(node), timeoutMs: CREATE_TIMEOUT_MS };
  await admin.createTopics(client, newTopics).catch((error: unknown) => {
    if (!isClusterFailure(error)) throw error;
    const { message } = error;
    const existing = newTopics.find(({ topic }) => message.includes(`'${topic}' already exists`));
    const advice = existing && (leftovers?.explain(existing.topic) ?? IF_IT_EXISTS);
    throw new OperatorError(advice ? `${message} ${advice}` : message, { cause: error });
  });
}
