/** Parses the topics that users pass to the option `topics` or to `createTopics()`. */
import type { PlannedTopic } from '../../broker/plan/node-plan';
import {
  BOOLEAN,
  check,
  checkFields,
  int32,
  integer,
  isObject,
  NAME,
  type OptionRules,
  rule,
} from '../helpers/arguments';
import { stringifySettings } from '../options/values';
import type { TopicOptions } from '../types';

/** Topics as users write them. A string like `orders:6` includes the number of partitions. */
export type TopicList = readonly (string | TopicOptions)[];

const TOPIC_LIST = rule("an array like ['orders:6', { topic: 'invoices' }]", Array.isArray);
/** Accepts a name, optionally followed by a colon and a positive number of partitions. */
const TOPIC_STRING = rule("a string like 'orders' or 'orders:6'", (value) =>
  /^[^:]+(:0*[1-9]\d*)?$/.test(String(value)),
);
/** Kafka's protocol has a signed 16-bit field for the replication factor. */
const FITS_INT16 = rule('below 2^15', (value) => Number(value) < 2 ** 15);
const POSITIVE_INTEGER = integer(1);
const TOPIC_RULES: OptionRules<TopicOptions> = {
  topic: NAME,
  partitions: int32(1),
  // A rule returns undefined for a valid value, so this applies both rules in turn.
  replicationFactor: (value) => POSITIVE_INTEGER(value) ?? FITS_INT16(value),
  settings: rule("an object like { 'retention.ms': 1000 }", isObject),
  ifNotExists: BOOLEAN,
};

/**
 * Converts the topics to objects. As with `--topics`, a string can have several, such as
 * `orders:6,invoices`. Throws an ArgumentError if one is invalid.
 */
export function parseTopics(entries: TopicList): TopicOptions[] {
  check('topics', 'topics', entries, TOPIC_LIST);
  const topics: TopicOptions[] = [];
  for (const entry of entries) {
    if (typeof entry === 'string') {
      for (const text of entry.split(',')) topics.push(parseTopic(text.trim()));
    } else {
      topics.push(entry);
    }
  }

  for (const topic of topics) checkTopic(topic);
  return topics;
}

function checkTopic(topic: TopicOptions): void {
  checkFields('topics', 'topic', topic, TOPIC_RULES);
  // `checkFields` skips missing fields, but this one is required.
  check('topics', "the field 'topic'", topic.topic, NAME);
  // The conversion throws for an invalid value.
  stringifySettings('topics', topic.settings);
}

function parseTopic(text: string): TopicOptions {
  check('topics', 'each topic', text, TOPIC_STRING);
  const [topic = '', partitions] = text.split(':');
  return partitions === undefined ? { topic } : { topic, partitions: Number(partitions) };
}

/**
 * Returns the topics to create at startup. If a name occurs twice, the later fields win, even if
 * they are undefined. By default, a topic that exists stays as it is, so that the same options work
 * again with the same data directory. The fields of `topics` override those of `fileTopics`.
 */
export function planTopics(
  topics: TopicList = [],
  fileTopics: readonly PlannedTopic[] = [],
): PlannedTopic[] {
  const topicsByName = new Map<string, PlannedTopic>();
  for (const topic of parseTopics(topics)) {
    const earlier =
      topicsByName.get(topic.topic) ?? fileTopics.find((other) => other.topic === topic.topic);
    const settings = stringifySettings('topics', { ...earlier?.settings, ...topic.settings });
    topicsByName.set(topic.topic, {
      ifNotExists: true,
      ...earlier,
      ...topic,
      settings: Object.fromEntries(settings),
    });
  }
  return [...topicsByName.values(), ...fileTopics.filter(({ topic }) => !topicsByName.has(topic))];
}
