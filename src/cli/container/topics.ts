/** `KAFKA_CREATE_TOPICS` of wurstmeister/kafka. */

import type { KafkaNode } from '../../broker/node';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import type { Logger, Platform } from '../../platform/platform';
import { ApiError, Errors } from '../../protocol/errors';
import { MAX_PARTITIONS, parseInteger } from '../shared/values';

const MAX_REPLICAS = 2 ** 15 - 1;
const CREATE_TIMEOUT_MS = 60_000;
const RETRY_MS = 250;

/**
 * Parses a list of `name:partitions:replicas:cleanup.policy`. That image passes the policy to a
 * shell, so people add `--config name=value` after it. It ignores any further field. Throws
 * ExitError if a number is invalid.
 */
export function topicsToCreate(variables: NodeJS.ProcessEnv, log: Logger): PlannedTopic[] {
  const { KAFKA_CREATE_TOPICS: text = '', KAFKA_CREATE_TOPICS_SEPARATOR: given } = variables;
  // As in a shell, each of its characters is a separator.
  const separators = [...(given || ',')];
  const items = separators.reduce(
    (parts, separator) => parts.flatMap((part) => part.split(separator)),
    [text.replace(/["']/g, '')],
  );
  return items.flatMap((item) => {
    if (item.trim() === '') return [];
    const fields = item.split(':').map((field) => field.trim());
    const [name = '', partitions, replicas, policyAndSettings = '', ...ignored] = fields;
    if (ignored.some((field) => field !== '')) {
      log.warn('KAFKA_CREATE_TOPICS ignores the fields after the cleanup policy', {
        topic: name,
        ignored,
        fix: "to add a setting, write ' --config name=value' after the policy",
      });
    }
    const [policy, ...more] = policyAndSettings.split(/\s*--config[=\s]\s*/);
    const pairs = [...(policy ? [`cleanup.policy=${policy}`] : []), ...more];
    const settings = Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s)));
    const flag = `KAFKA_CREATE_TOPICS ${name}:`;
    return {
      topic: name,
      partitions: parseInteger(flag, partitions || '1', MAX_PARTITIONS, 1),
      ifNotExists: true,
      settings,
      ...(replicas ? { replicationFactor: parseInteger(flag, replicas, MAX_REPLICAS, 1) } : {}),
    };
  });
}

/** For a single node, whose topics can have only one replica. */
export const withoutReplicas = (topics: readonly PlannedTopic[]): PlannedTopic[] =>
  topics.map(({ replicationFactor: _replicas, ...topic }) => topic);

/**
 * Resolves with the topics that need more brokers than there are. As in the image, a topic that
 * cannot be created for another reason does not stop the broker.
 */
export async function createTopics(
  node: KafkaNode,
  topics: readonly PlannedTopic[],
  log: Logger,
): Promise<PlannedTopic[]> {
  if (topics.length === 0) return [];
  const admin: typeof import('../../tools/admin/topics') = require('../../tools/admin/topics');
  const client = { toController: node.sendToController.bind(node), timeoutMs: CREATE_TIMEOUT_MS };
  const waiting: PlannedTopic[] = [];
  for (const topic of topics) {
    const settings = new Map(Object.entries(topic.settings ?? {}));
    try {
      await admin.createTopics(client, [{ ...topic, settings }]);
    } catch (error) {
      if (error instanceof ApiError && error.code === Errors.INVALID_REPLICATION_FACTOR) {
        waiting.push(topic);
      } else {
        log.error('cannot create a topic of KAFKA_CREATE_TOPICS', { topic: topic.topic, error });
      }
    }
  }
  return waiting;
}

/** Retries until the other brokers have started. They may wait for this one first. */
export async function createTopicsLater(
  node: KafkaNode,
  topics: readonly PlannedTopic[],
  { clock, log }: Platform,
): Promise<void> {
  let waiting = topics;
  while (waiting.length > 0) {
    const names = waiting.map(({ topic }) => topic);
    log.recurring('warn', 'waiting for enough brokers to create the topics', { names });
    await clock.sleep(RETRY_MS);
    waiting = await createTopics(node, waiting, log);
  }
}
