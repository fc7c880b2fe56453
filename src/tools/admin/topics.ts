/** Lists, describes, creates, extends and deletes topics. */
import { type NodeId, type Offset, SCHEMAS_TOPIC } from '../../base/ids';
import { CreatePartitions } from '../../protocol/apis/create-partitions';
import { CreateTopics } from '../../protocol/apis/create-topics';
import { DeleteTopics } from '../../protocol/apis/delete-topics';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  type ClusterMetadata,
  checkResult,
  ResponseError,
  sortAlphabetically,
  toPartitionName,
} from './cluster-client';
import { fetchOffsetRanges, fetchPartitionStates, hasLeader } from './partitions';

/** A topic to create. */
export interface NewTopic {
  readonly topic: string;
  /** By default, the broker setting `num.partitions`. */
  readonly partitions?: number | undefined;
  /** By default, the broker setting `default.replication.factor`. */
  readonly replicationFactor?: number | undefined;
  /** The brokers of each partition, instead of `partitions` and `replicationFactor`. */
  readonly replicas?: readonly (readonly NodeId[])[] | undefined;
  /** Kafka's topic settings, for example `retention.ms`. */
  readonly settings?: ReadonlyMap<string, string>;
  /** An existing topic is not an error. */
  readonly ifNotExists?: boolean | undefined;
}

export interface TopicListing {
  readonly topic: string;
  /** The number of partitions. */
  readonly partitions: number;
  readonly replicationFactor: number;
  /** The number of partitions with a replica that is out of sync. */
  readonly underReplicated: number;
}

/** If the partition has no leader, `leader`, `start` and `end` are null. */
export interface PartitionDescription {
  readonly partition: number;
  readonly leader: NodeId | null;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** The log start offset. */
  readonly start: Offset | null;
  /** The high watermark. */
  readonly end: Offset | null;
}

/** As a partition count or replication factor, this selects the broker's default (KIP-464). */
const BROKER_DEFAULT = -1;

/** Lists the topics, sorted by name. `withInternal` adds the internal topics and `_schemas`. */
export async function listTopics(
  client: ClusterClient,
  { withInternal = false } = {},
): Promise<TopicListing[]> {
  const { topics } = await client.fetchMetadata(null);
  const listings = topics
    .filter(({ name, isInternal }) => withInternal || (!isInternal && name !== SCHEMAS_TOPIC))
    .map(toTopicListing);
  return sortAlphabetically(listings, ({ topic }) => topic);
}

function toTopicListing({ name, partitions }: ClusterMetadata['topics'][number]): TopicListing {
  const underReplicatedPartitions = partitions.filter(
    ({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length,
  );
  return {
    // The name can be null only for a topic that was requested by its id.
    topic: name ?? '',
    partitions: partitions.length,
    replicationFactor: partitions[0]?.replicaNodes.length ?? 0,
    underReplicated: underReplicatedPartitions.length,
  };
}

/** Describes the partitions of a topic. Rejects with a NotFoundError if it does not exist. */
export async function describeTopic(
  client: ClusterClient,
  topic: string,
): Promise<PartitionDescription[]> {
  const partitions = await fetchPartitionStates(client, topic);
  const ranges = await fetchOffsetRanges(client, partitions.filter(hasLeader));
  return partitions.map((state) => {
    const range = ranges.get(toPartitionName(state));
    return {
      partition: state.partition,
      leader: hasLeader(state) ? state.leader : null,
      replicas: state.replicas,
      isr: state.isr,
      start: range?.start ?? null,
      end: range?.end ?? null,
    };
  });
}

const describeFailedCreation = (topic: string): string => `The topic ${topic} was not created`;

/** `createTopics` was asked for a topic that exists already. */
export class TopicExistsError extends ResponseError {
  constructor(
    readonly topic: string,
    brokerMessage: string | null,
  ) {
    super(Errors.TOPIC_ALREADY_EXISTS, describeFailedCreation(topic), brokerMessage || undefined);
  }
}

/**
 * Creates topics in one request, and returns the names of those that did not exist before. Rejects
 * if one of them fails, although the others may have been created.
 */
export async function createTopics(
  client: Pick<ClusterClient, 'sendToController' | 'timeoutMs'>,
  topics: readonly NewTopic[],
): Promise<string[]> {
  const request = { topics: topics.map(encodeNewTopic), timeoutMs: client.timeoutMs };
  const response = await client.sendToController(CreateTopics, request);

  const topicsThatMayExist = topics.filter(({ ifNotExists }) => ifNotExists);
  const namesThatMayExist = new Set(topicsThatMayExist.map(({ topic }) => topic));
  const createdNames: string[] = [];
  for (const result of response.topics) {
    const alreadyExists = result.errorCode === Errors.TOPIC_ALREADY_EXISTS;
    if (alreadyExists && namesThatMayExist.has(result.name)) continue;
    if (alreadyExists) throw new TopicExistsError(result.name, result.errorMessage);
    checkResult(result, describeFailedCreation(result.name));
    createdNames.push(result.name);
  }
  return createdNames;
}

function encodeNewTopic(newTopic: NewTopic) {
  const { topic, partitions, replicationFactor, replicas = [], settings = [] } = newTopic;
  return {
    name: topic,
    numPartitions: partitions ?? BROKER_DEFAULT,
    replicationFactor: replicationFactor ?? BROKER_DEFAULT,
    assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    configs: [...settings].map(([name, value]) => ({ name, value })),
  };
}

/**
 * Extends a topic to `totalCount` partitions. `replicas` lists the brokers of all partitions,
 * including the existing ones. Rejects with a NotFoundError if the topic does not exist.
 */
export async function addPartitions(
  client: ClusterClient,
  topic: string,
  totalCount: number,
  replicas?: NewTopic['replicas'],
): Promise<void> {
  const existingPartitions = await fetchPartitionStates(client, topic);
  const newReplicas = replicas?.slice(existingPartitions.length);
  const assignments = newReplicas?.map((brokerIds) => ({ brokerIds })) ?? null;
  const { results } = await client.sendToController(CreatePartitions, {
    topics: [{ name: topic, count: totalCount, assignments }],
    timeoutMs: client.timeoutMs,
    validateOnly: false,
  });
  checkResult(results[0], `topic ${topic}`);
}

/** Deletes a topic. Returns false if it did not exist. */
export async function deleteTopic(client: ClusterClient, topic: string): Promise<boolean> {
  const request = { topicNames: [topic], timeoutMs: client.timeoutMs };
  const [result] = (await client.sendToController(DeleteTopics, request)).responses;
  if (result?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) return false;
  checkResult(result, `topic ${topic}`);
  return true;
}
