/** Creates the topics in `KAFKA_CREATE_TOPICS` at startup, as wurstmeister/kafka does. */

import { MAX_REPLICATION_FACTOR } from '../../base/limits';
import type { KafkaNode } from '../../broker/node';
import type { PlannedTopic } from '../../broker/plan/node-plan';
import type { Logger, Platform } from '../../platform/platform';
import { ApiError, Errors } from '../../protocol/errors';
import { MAX_PARTITIONS, parseInteger } from '../shared/values';
import type { Variables } from './container';

const CREATE_TIMEOUT_MS = 60_000;
const RETRY_MS = 250;
/** Matches `--config ` and `--config=`, with the white space around them. */
const CONFIG_OPTION = /\s*--config[=\s]\s*/;

/**
 * Parses `KAFKA_CREATE_TOPICS`, a list of `name:partitions:replicas:cleanup.policy`. Throws an
 * ExitError if a number is invalid.
 */
export function parseTopicsToCreate(variables: Variables, log: Logger): PlannedTopic[] {
  // In the list form of `environment`, Compose keeps quotes as part of the value.
  const unquotedText = (variables.KAFKA_CREATE_TOPICS ?? '').replace(/["']/g, '');
  // As in a shell's IFS, each character is a separator.
  const separators = variables.KAFKA_CREATE_TOPICS_SEPARATOR || ',';
  let entries = [unquotedText];
  for (const separator of separators) entries = entries.flatMap((text) => text.split(separator));

  return entries.filter((entry) => entry.trim() !== '').map((entry) => parseTopic(entry, log));
}

function parseTopic(entry: string, log: Logger): PlannedTopic {
  const fields = entry.split(':').map((field) => field.trim());
  const [name = '', partitions, replicas, policyField = '', ...extraFields] = fields;
  if (extraFields.some((field) => field !== '')) {
    log.warn('KAFKA_CREATE_TOPICS ignores the fields after the cleanup policy', {
      topic: name,
      ignored: extraFields,
      fix: "to add a setting, write ' --config name=value' after the policy",
    });
  }

  const errorLabel = `KAFKA_CREATE_TOPICS ${name}:`;
  const topic = {
    topic: name,
    partitions: parseInteger(errorLabel, partitions || '1', MAX_PARTITIONS, 1),
    ifNotExists: true,
    settings: parseTopicSettings(policyField),
  };
  if (!replicas) return topic;
  return {
    ...topic,
    replicationFactor: parseInteger(errorLabel, replicas, MAX_REPLICATION_FACTOR, 1),
  };
}

/** wurstmeister/kafka passes the policy to a shell, so people append `--config name=value`. */
function parseTopicSettings(policyField: string): Record<string, string> {
  const [policy, ...assignments] = policyField.split(CONFIG_OPTION);
  if (policy) assignments.unshift(`cleanup.policy=${policy}`);
  // The group captures all after the first `=`. A name without `=` gets no value.
  return Object.fromEntries(assignments.map((assignment) => assignment.split(/=(.*)/s)));
}

/** Adapts topics to a single node, which can hold only one replica of each. */
export function dropReplicationFactors(topics: readonly PlannedTopic[]): PlannedTopic[] {
  return topics.map(({ replicationFactor: _replicas, ...topic }) => topic);
}

/**
 * Creates the topics, and resolves with those that need more brokers than there are. As in
 * wurstmeister/kafka, any other failure is only logged and does not stop the broker.
 */
export async function tryCreateTopics(
  node: KafkaNode,
  topics: readonly PlannedTopic[],
  log: Logger,
): Promise<PlannedTopic[]> {
  if (topics.length === 0) return [];
  // Loading the admin code only here keeps other containers' startup fast.
  const admin: typeof import('../../tools/admin/topics') = require('../../tools/admin/topics');
  const client = {
    sendToController: node.sendToController.bind(node),
    timeoutMs: CREATE_TIMEOUT_MS,
  };

  const pendingTopics: PlannedTopic[] = [];
  for (const topic of topics) {
    const settings = new Map(Object.entries(topic.settings ?? {}));
    try {
      await admin.createTopics(client, [{ ...topic, settings }]);
    } catch (error) {
      if (error instanceof ApiError && error.code === Errors.INVALID_REPLICATION_FACTOR) {
        pendingTopics.push(topic);
      } else {
        log.error('cannot create a topic of KAFKA_CREATE_TOPICS', { topic: topic.topic, error });
      }
    }
  }
  return pendingTopics;
}

/**
 * Retries the topics until enough brokers have started. Startup must not await this, because the
 * other brokers may wait for this one to be ready.
 */
export async function retryPendingTopics(
  node: KafkaNode,
  topics: readonly PlannedTopic[],
  { clock, log }: Platform,
): Promise<void> {
  let pendingTopics = topics;
  while (pendingTopics.length > 0) {
    const names = pendingTopics.map(({ topic }) => topic);
    log.recurring('warn', 'waiting for enough brokers to create the topics', { names });
    await clock.sleep(RETRY_MS);
    pendingTopics = await tryCreateTopics(node, pendingTopics, log);
  }
}
