/** Lists, describes, creates, extends and deletes topics. */
import { type NodeId, SCHEMAS_TOPIC } from '../../base/ids';
import { CreatePartitions } from '../../protocol/apis/create-partitions';
import { CreateTopics } from '../../protocol/apis/create-topics';
import { DeleteTopics } from '../../protocol/apis/delete-topics';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, checked, partitionName, sortedBy } from './cluster-client';
import { offsetRanges, partitionsOf } from './partitions';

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

/** Sorted by name. Internal topics and `_schemas` are included only on request. */
export async function listTopics(client: ClusterClient, withInternal = false) {
  const { topics } = await client.metadata(null);
  return sortedBy(topics, ({ name }) => name ?? '')
    .filter(({ name, isInternal }) => withInternal || !(isInternal || name === SCHEMAS_TOPIC))
    .map(({ name, partitions }) => ({
      topic: name ?? '',
      partitions: partitions.length,
      replicationFactor: partitions[0]?.replicaNodes.length ?? 0,
      underReplicated: partitions.filter((one) => one.isrNodes.length < one.replicaNodes.length)
        .length,
    }));
}

/** The partitions of a topic. If one has no leader, its `leader`, `start` and `end` are null. */
export async function describeTopic(client: ClusterClient, topic: string) {
  const all = await partitionsOf(client, topic);
  const led = all.filter(({ leader }) => leader >= 0);
  const ranges = await offsetRanges(client, led);
  return all.map(({ partition, leader, replicas, isr }) => {
    const { start = null, end = null } = ranges.get(partitionName({ topic, partition })) ?? {};
    return { partition, leader: leader < 0 ? null : leader, replicas, isr, start, end };
  });
}

/** Returns the names of the topics that did not exist before. */
export async function createTopics(
  client: Pick<ClusterClient, 'toController' | 'timeoutMs'>,
  topics: readonly NewTopic[],
): Promise<string[]> {
  const response = await client.toController(CreateTopics, {
    topics: topics.map(
      ({ topic, partitions, replicationFactor, replicas = [], settings = [] }) => ({
        name: topic,
        numPartitions: partitions ?? -1,
        replicationFactor: replicationFactor ?? -1,
        assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
        configs: [...settings].map(([name, value]) => ({ name, value })),
      }),
    ),
    timeoutMs: client.timeoutMs,
  });
  const mayExist = new Set(topics.filter((one) => one.ifNotExists).map(({ topic }) => topic));
  return response.topics
    .filter((one) => !(one.errorCode === Errors.TOPIC_ALREADY_EXISTS && mayExist.has(one.name)))
    .map((one) => checked(one, `The topic ${one.name} was not created`).name);
}

/** `count` is the new number of partitions. `replicas` also lists those that exist already. */
export async function addPartitions(
  client: ClusterClient,
  topic: string,
  count: number,
  replicas?: NewTopic['replicas'],
) {
  // Fails at once if the topic does not exist.
  const { length } = await partitionsOf(client, topic);
  const assignments = replicas?.slice(length).map((brokerIds) => ({ brokerIds })) ?? null;
  const { results } = await client.toController(CreatePartitions, {
    topics: [{ name: topic, count, assignments }],
    timeoutMs: client.timeoutMs,
    validateOnly: false,
  });
  checked(results[0], `topic ${topic}`);
}

/** Returns false if the topic did not exist. */
export async function deleteTopic(client: ClusterClient, topic: string): Promise<boolean> {
  const request = { topicNames: [topic], timeoutMs: client.timeoutMs };
  const [result] = (await client.toController(DeleteTopics, request)).responses;
  if (result?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) return false;
  checked(result, `topic ${topic}`);
  return true;
}
