/**
 * Builds the output of `kafka-topics --describe`: a summary of each topic, and a line for each of
 * its partitions. Topics and settings appear in the order of the hash maps in Kafka's script.
 * The table of topics fits its entries (`inHashMapOrder`), and that of settings has a default size.
 */
import { type NodeId, type Uuid, ZERO_UUID } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { inHashMapOrder, javaHash } from '../../base/java-hash-map';
import { type ClusterClient, toPartitionName } from '../../tools/admin/cluster-client';
import { describeConfigs } from '../../tools/admin/configs';
import { NO_LEADER } from '../../tools/admin/partitions';
import {
  fetchPartitionDetails,
  listReassignments,
  type PartitionDetails,
} from '../../tools/admin/topic-details';
import type { Arguments } from './arguments';
import { sortLikeHashMap } from './java-order';

export interface Topic {
  readonly name: string;
  readonly topicId: Uuid;
}

interface TopicSettings {
  /** The settings that do not come from a default, as `name=value`. */
  readonly overrides: readonly string[];
  /** The value of `min.insync.replicas`, or undefined if the broker does not report it. */
  readonly minIsr: number | undefined;
}

interface TopicDescription extends Topic, TopicSettings {
  readonly partitions: readonly Partition[];
}

interface Reassignment {
  readonly addingReplicas: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
}

interface Partition extends PartitionDetails {
  /** Undefined unless the replicas are being moved. */
  readonly reassignment: Reassignment | undefined;
}

type FieldValue = string | number | readonly (string | number)[];
type PartitionFilter = (partition: Partition, minIsr: number | undefined) => boolean;

const FILTERS_BY_OPTION: Readonly<Record<string, PartitionFilter>> = {
  'under-replicated-partitions': (partition) =>
    partition.isrNodes.length < getReplicationFactor(partition),
  'unavailable-partitions': (partition) => !hasLeader(partition),
  'under-min-isr-partitions': (partition, minIsr) =>
    !hasLeader(partition) || (minIsr !== undefined && partition.isrNodes.length < minIsr),
  'at-min-isr-partitions': (partition, minIsr) => partition.isrNodes.length === minIsr,
};

/** The options that select partitions. With several of them, a partition must match any one. */
export const PARTITION_FILTER_OPTIONS = Object.keys(FILTERS_BY_OPTION);

/** Fetches the partitions and settings of the topics, and resolves with the lines to print. */
export async function describeTopics(
  client: ClusterClient,
  topics: readonly Topic[],
  args: Arguments,
): Promise<string[]> {
  const names = topics.map(({ name }) => name);
  const pageSize = args.getInteger('partition-size-limit-per-response');
  const detailsByTopic = await fetchPartitionDetails(client, names, pageSize);
  const reassignmentsByPartition = await listReassignments(client);

  const descriptions: TopicDescription[] = [];
  for (const topic of inHashMapOrder(topics, ({ name }) => javaHash(name))) {
    const details = detailsByTopic.get(topic.name);
    invariant(details !== undefined, 'The details have an entry for every requested topic.');
    const partitions = details.map((partition) => {
      const key = toPartitionName({ topic: topic.name, partition: partition.partitionIndex });
      return { ...partition, reassignment: reassignmentsByPartition.get(key) };
    });
    const settings = await fetchSettings(client, topic.name);
    descriptions.push({ ...topic, ...settings, partitions });
  }
  return descriptions.flatMap((description) => formatTopic(description, args));
}

async function fetchSettings(client: ClusterClient, topic: string): Promise<TopicSettings> {
  const configs = await describeConfigs(client, { type: 'topic', name: topic });
  const overrides = sortLikeHashMap(configs, ({ name }) => javaHash(name))
    .filter(({ source }) => source !== 'default')
    .map(({ name, value }) => `${name}=${value}`);
  const minIsrText = configs.find(({ name }) => name === 'min.insync.replicas')?.value;
  return { overrides, minIsr: minIsrText ? Number(minIsrText) : undefined };
}

function formatTopic(topic: TopicDescription, args: Arguments): string[] {
  if (args.has('topics-with-overrides')) {
    return topic.overrides.length > 0 ? [formatSummary(topic)] : [];
  }

  const toLine = (partition: Partition): string => formatPartition(topic.name, partition, args);
  const filters = Object.entries(FILTERS_BY_OPTION)
    .filter(([option]) => args.has(option))
    .map(([, filter]) => filter);
  if (filters.length === 0) return [formatSummary(topic), ...topic.partitions.map(toLine)];

  return topic.partitions
    .filter((partition) => filters.some((matches) => matches(partition, topic.minIsr)))
    .map(toLine);
}

function formatSummary({ name, topicId, partitions, overrides }: TopicDescription): string {
  // As in Kafka, the replication factor of a topic is that of its first partition.
  const [firstPartition] = partitions;
  return formatFields({
    Topic: name,
    TopicId: topicId === ZERO_UUID ? undefined : topicId,
    PartitionCount: partitions.length,
    ReplicationFactor: firstPartition && getReplicationFactor(firstPartition),
    Configs: overrides,
  });
}

function formatPartition(topic: string, partition: Partition, args: Arguments): string {
  // Kafka looks up a topic id with an older request, which has no eligible leader replicas (ELR).
  // Old brokers omit them too, whereas null stands for an empty list.
  const hasElr = !args.has('topic-id') && partition.eligibleLeaderReplicas !== undefined;
  const fields = formatFields({
    Topic: topic,
    Partition: partition.partitionIndex,
    Leader: hasLeader(partition) ? partition.leaderId : 'none',
    Replicas: partition.replicaNodes,
    Isr: partition.isrNodes,
    'Adding Replicas': partition.reassignment?.addingReplicas,
    'Removing Replicas': partition.reassignment?.removingReplicas,
    Elr: hasElr ? (partition.eligibleLeaderReplicas ?? []) : 'N/A',
    LastKnownElr: hasElr ? (partition.lastKnownElr ?? []) : 'N/A',
  });
  return `\t${fields}`;
}

/** Joins the fields that have a value with tabs. Commas separate the items of an array. */
function formatFields(fields: Readonly<Record<string, FieldValue | undefined>>): string {
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${Array.isArray(value) ? value.join(',') : value}`)
    .join('\t');
}

function hasLeader({ leaderId }: Partition): boolean {
  return leaderId !== NO_LEADER;
}

/** Replicas that a reassignment is still adding do not count. */
function getReplicationFactor({ replicaNodes, reassignment }: Partition): number {
  return replicaNodes.filter((id) => !reassignment?.addingReplicas.includes(id)).length;
}
