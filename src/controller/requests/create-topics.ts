/** CreateTopics: validates and creates topics (KIP-4, KIP-464, KIP-525). */
import { METADATA_TOPIC, SCHEMAS_REPLICAS, SCHEMAS_TOPIC } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { PartitionRegistration } from '../../metadata/image/topics';
import { partitionRecord } from '../../metadata/records/conversion';
import {
  type MetadataRecord,
  metadataRecord,
  type RecordOf,
} from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { CreateTopics } from '../../protocol/apis/create-topics';
import { Errors } from '../../protocol/errors';
import { SETTING_SOURCES } from '../../settings/definition';
import { findTopicSetting, topicSettingsOf } from '../../settings/topic-settings';
import type { ControllerContext, ControllerResult, RequestEnv } from '../context';
import {
  assignReplicas,
  manualAssignmentError,
  newPartition,
  noActiveReplicaMessage,
} from '../partitions/new-partitions';
import {
  checkRecordCount,
  isRejected,
  MAX_RECORDS_PER_REQUEST,
  overQuota,
  type Rejected,
  reject,
  rejected,
} from '../rejections';
import { topicNameError } from '../topic-names';
import { alterResource } from './alter-configs';
import { splitDuplicates } from './duplicates';

type Request = RequestOf<typeof CreateTopics>;
type RequestedTopic = Request['topics'][number];
type Result = ResponseDraft<typeof CreateTopics>['topics'][number];
type Configs = NonNullable<Result['configs']>;

/** The maximum number of partitions that a request can create. */
const MAX_PARTITIONS_PER_REQUEST = 10_000;

export function createTopics(
  context: ControllerContext,
  request: Request,
  env: RequestEnv,
): ControllerResult<ResponseDraft<typeof CreateTopics>> {
  const { unique, duplicates } = splitDuplicates(request.topics, ({ name }) => name);
  const topics = unique
    .filter(({ name }) => name !== METADATA_TOPIC)
    .map((topic) => (topic.name === SCHEMAS_TOPIC ? withRegistryDefaults(context, topic) : topic));
  checkPartitionCount(context, topics);
  // A new topic needs at least two records. Finding that out by building them takes much longer.
  if (2 * topics.length > MAX_RECORDS_PER_REQUEST) {
    checkRecordCount(2 * topics.filter(({ name }) => !validateName(context, name)).length);
  }
  const records: MetadataRecord[] = [];
  const results: Result[] = [];
  const defaults = defaultConfigs(context);
  for (const topic of topics) {
    const created = createTopic(context, topic, defaults, env);
    if (isRejected(created)) {
      results.push({ name: topic.name, ...created, configs: [] });
      continue;
    }
    records.push(...created.records);
    checkRecordCount(records.length);
    results.push(created.result);
  }
  for (const name of duplicates) {
    results.push({ name, ...rejected('INVALID_REQUEST', 'Duplicate topic name.'), configs: [] });
  }
  if (unique.length > topics.length) {
    const message = `${METADATA_TOPIC} is the name of the metadata log. Choose another name.`;
    const prohibited = rejected('INVALID_REQUEST', message);
    results.push({ name: METADATA_TOPIC, ...prohibited, configs: [] });
  }
  return { records: request.validateOnly ? [] : records, response: { topics: results } };
}

/** A consumer may auto-create `_schemas` first, but a registry needs one compacted partition. */
function withRegistryDefaults({ image }: ControllerContext, topic: RequestedTopic): RequestedTopic {
  const { numPartitions, replicationFactor } = topic;
  const compaction = { name: 'cleanup.policy', value: 'compact' };
  const hasPolicy = topic.configs.some(({ name }) => name === compaction.name);
  const configs = hasPolicy ? topic.configs : [...topic.configs, compaction];
  if (topic.assignments.length > 0 || image.brokers.size === 0) return { ...topic, configs };
  const replicas = Math.min(SCHEMAS_REPLICAS, image.brokers.size);
  return {
    ...topic,
    configs,
    numPartitions: numPartitions === -1 ? 1 : numPartitions,
    replicationFactor: replicationFactor === -1 ? replicas : replicationFactor,
  };
}

function createTopic(
  context: ControllerContext,
  topic: RequestedTopic,
  defaults: Configs,
  env: RequestEnv,
): { readonly records: readonly MetadataRecord[]; readonly result: Result } | Rejected {
  const { name } = topic;
  const error = validateName(context, name) ?? rejectNullConfigs(topic);
  if (error !== undefined) return error;
  const configs = configRecords(context, topic);
  if (isRejected(configs)) return configs;
  const partitions = partitionsOf(context, topic, env);
  if (isRejected(partitions)) return partitions;
  if (env.partitionQuota?.allows(partitions.length) === false) return overQuota();
  const topicId = env.random.uuid();
  const level = context.metadataVersion;
  const [first] = partitions;
  invariant(first !== undefined, 'a topic needs at least one partition');
  return {
    // Configs come before partitions, so that brokers create the logs with them.
    records: [
      metadataRecord('TopicRecord', 0, { name, topicId }),
      ...configs,
      ...partitions.map((partition, index) => partitionRecord(topicId, index, partition, level)),
    ],
    result: {
      name,
      topicId,
      errorCode: Errors.NONE,
      errorMessage: null,
      topicConfigErrorCode: Errors.NONE,
      numPartitions: partitions.length,
      replicationFactor: first.replicas.length,
      configs: withOwnConfigs(context, defaults, topic),
    },
  };
}

/** As in Kafka, the broker's default settings are only validated if the request sets a config. */
function configRecords(
  context: ControllerContext,
  { name, configs }: RequestedTopic,
): readonly RecordOf<'ConfigRecord'>[] | Rejected {
  if (configs.length === 0) return [];
  const alterations = configs.map((config) => ({ ...config, operation: 'SET' as const }));
  return alterResource(context, { type: 'topic', name }, alterations);
}

function validateName(context: ControllerContext, name: string): Rejected | undefined {
  if (context.image.topicByName(name) !== undefined) {
    return rejected('TOPIC_ALREADY_EXISTS', `Topic '${name}' already exists.`);
  }
  const colliding = context.indexes.collidingWith(name);
  if (colliding !== undefined) {
    const message = `Topic '${name}' collides with existing topic: ${colliding}`;
    return rejected('INVALID_TOPIC_EXCEPTION', message);
  }
  const message = topicNameError(name);
  return message === undefined ? undefined : rejected('INVALID_TOPIC_EXCEPTION', message);
}

function rejectNullConfigs(topic: RequestedTopic): Rejected | undefined {
  const nulls = topic.configs.filter(({ value }) => value === null).map(({ name }) => name);
  if (nulls.length === 0) return undefined;
  // Kafka's PlaintextAdminIntegrationTest compares this message.
  const message = `Null value not supported for topic configs: ${nulls.join(',')}`;
  return rejected('INVALID_CONFIG', message);
}

function partitionsOf(
  context: ControllerContext,
  topic: RequestedTopic,
  env: RequestEnv,
): readonly PartitionRegistration[] | Rejected {
  if (topic.assignments.length > 0) return manualPartitions(context, topic);
  const { numPartitions, replicationFactor } = topic;
  if (replicationFactor < -1 || replicationFactor === 0) {
    return rejected(
      'INVALID_REPLICATION_FACTOR',
      `The replication factor is ${replicationFactor}. Use 1 or more, or -1 for the default.`,
    );
  }
  if (numPartitions < -1 || numPartitions === 0) {
    return rejected(
      'INVALID_PARTITIONS',
      `The partition count is ${numPartitions}. Use 1 or more, or -1 for the default.`,
    );
  }
  const { settings } = context;
  const count = numPartitions === -1 ? settings.numPartitions : numPartitions;
  const factor = replicationFactor === -1 ? settings.defaultReplicationFactor : replicationFactor;
  const replicas = assignReplicas(context, count, factor, env);
  if (typeof replicas === 'string') return rejected('INVALID_REPLICATION_FACTOR', replicas);
  const partitions: PartitionRegistration[] = [];
  for (const each of replicas) {
    const partition = newPartition(context, each);
    if (partition === undefined) {
      return rejected(
        'INVALID_REPLICATION_FACTOR',
        noActiveReplicaMessage(partitions.length, each),
      );
    }
    partitions.push(partition);
  }
  return partitions;
}

function manualPartitions(
  context: ControllerContext,
  topic: RequestedTopic,
): readonly PartitionRegistration[] | Rejected {
  const given = (what: string, value: number): Rejected =>
    rejected('INVALID_REQUEST', `The ${what} is ${value}. Use -1 if you assign the replicas.`);
  if (topic.replicationFactor !== -1) return given('replication factor', topic.replicationFactor);
  if (topic.numPartitions !== -1) return given('partition count', topic.numPartitions);
  const byIndex = new Map<number, PartitionRegistration>();
  let factor: number | undefined;
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      return rejected(
        'INVALID_REPLICA_ASSIGNMENT',
        `The assignment repeats partition ${partitionIndex}. List each partition once.`,
      );
    }
    const error = manualAssignmentError(context, brokerIds, factor);
    if (error !== undefined) return error;
    factor = brokerIds.length;
    const partition = newPartition(context, brokerIds);
    if (partition === undefined) {
      return rejected(
        'INVALID_REPLICA_ASSIGNMENT',
        noActiveReplicaMessage(partitionIndex, brokerIds),
      );
    }
    byIndex.set(partitionIndex, partition);
  }
  const partitions = [...byIndex.keys()].map((_, index) => byIndex.get(index));
  if (partitions.every((partition) => partition !== undefined)) return partitions;
  return rejected(
    'INVALID_REPLICA_ASSIGNMENT',
    `The assignment skips partition ${partitions.indexOf(undefined)}. Count from 0, without gaps.`,
  );
}

/** The configs of a topic that sets none, for the response (KIP-525). */
function defaultConfigs(context: ControllerContext): Configs {
  const layers = context.layersWith(new Map());
  return topicSettingsOf(context.settings.given)
    .definitions.filter(({ isInternal }) => isInternal !== true)
    .map((definition) => {
      const { value, source } = findTopicSetting(definition, layers);
      return configOf(definition.name, value, SETTING_SOURCES[source]);
    })
    .sort(byName);
}

/** All topics of a request share the entries of the defaults, because there can be thousands. */
function withOwnConfigs(
  context: ControllerContext,
  defaults: Configs,
  { configs }: RequestedTopic,
): Configs {
  if (configs.length === 0) return defaults;
  const own = new Map(configs.map(({ name, value }) => [name, value]));
  const all = defaults.filter(({ name }) => !own.has(name));
  const table = topicSettingsOf(context.settings.given);
  for (const [name, value] of own) {
    if (table.has(name)) all.push(configOf(name, value, SETTING_SOURCES.topic));
  }
  return all.sort(byName);
}

const configOf = (name: string, value: string | null, configSource: number): Configs[number] => ({
  name,
  value,
  readOnly: false,
  configSource,
  isSensitive: false,
});

const byName = (a: Configs[number], b: Configs[number]): number => (a.name < b.name ? -1 : 1);

function checkPartitionCount(context: ControllerContext, topics: readonly RequestedTopic[]): void {
  let total = 0;
  for (const { assignments, numPartitions } of topics) {
    if (assignments.length > 0) total += assignments.length;
    else if (numPartitions === -1) total += context.settings.numPartitions;
    else total += Math.max(0, numPartitions);
  }
  if (total <= MAX_PARTITIONS_PER_REQUEST) return;
  const limit = `One request can create at most ${MAX_PARTITIONS_PER_REQUEST} partitions`;
  reject('POLICY_VIOLATION', `${limit}, but this one asks for ${total}.`);
}
