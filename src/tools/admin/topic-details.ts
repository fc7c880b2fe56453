/** Reads what Metadata omits about replicas: eligible leaders and ongoing reassignments. */
import type { NodeId } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
import { DescribeTopicPartitions } from '../../protocol/apis/describe-topic-partitions';
import { ListPartitionReassignments } from '../../protocol/apis/list-partition-reassignments';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  checkResult,
  isUnsupportedApiError,
  toPartitionName,
} from './cluster-client';

/** The replicas of a partition, with the protocol's field names. */
export interface PartitionDetails {
  readonly partitionIndex: number;
  /** -1 if the partition is offline. */
  readonly leaderId: NodeId;
  readonly replicaNodes: readonly NodeId[];
  readonly isrNodes: readonly NodeId[];
  /** The replicas outside the ISR that can safely lead (KIP-966). Absent before Kafka 3.8. */
  readonly eligibleLeaderReplicas?: readonly NodeId[] | null;
  /** The replicas that were eligible until an unclean shutdown. Absent before Kafka 3.8. */
  readonly lastKnownElr?: readonly NodeId[] | null;
}

/** What Metadata and DescribeTopicPartitions both report about a topic. */
interface TopicResult {
  readonly name: string | null;
  readonly errorCode: number;
  readonly partitions: readonly PartitionDetails[];
}

type Page = ResponseOf<typeof DescribeTopicPartitions>;
type ReassignmentsResponse = ResponseOf<typeof ListPartitionReassignments>;
type Reassignment = ReassignmentsResponse['topics'][number]['partitions'][number];

/** The default of the broker setting `max.request.partition.size.limit`. */
const DEFAULT_PAGE_SIZE = 2000;

/** Fetches the sorted partitions of each topic, with at most `pageSize` of them per response. */
export async function fetchPartitionDetails(
  client: ClusterClient,
  names: readonly string[],
  pageSize = DEFAULT_PAGE_SIZE,
): Promise<Map<string, PartitionDetails[]>> {
  // A broker would treat an empty list as all topics.
  if (names.length === 0) return new Map();

  const partitionsByTopic = new Map<string, PartitionDetails[]>(names.map((name) => [name, []]));
  for (const topic of await fetchTopicResults(client, names, pageSize)) {
    checkResult(topic, `topic ${topic.name}`);
    const partitions = partitionsByTopic.get(topic.name ?? '');
    for (const partition of topic.partitions) partitions?.push(partition);
  }
  for (const partitions of partitionsByTopic.values()) {
    partitions.sort((left, right) => left.partitionIndex - right.partitionIndex);
  }
  return partitionsByTopic;
}

/** Falls back to Metadata if the broker is too old for DescribeTopicPartitions. */
async function fetchTopicResults(
  client: ClusterClient,
  names: readonly string[],
  pageSize: number,
): Promise<readonly TopicResult[]> {
  try {
    return await fetchAllPages(client, names, pageSize);
  } catch (error) {
    if (!isUnsupportedApiError(error)) throw error;
    const { topics } = await client.fetchMetadata(names);
    return topics;
  }
}

/** A topic that spans several pages occurs several times in the result. */
async function fetchAllPages(
  client: ClusterClient,
  names: readonly string[],
  pageSize: number,
): Promise<TopicResult[]> {
  const pages: Page[] = [];
  let cursor: Page['nextCursor'] = null;
  do {
    const page: Page = await client.sendToAny(DescribeTopicPartitions, {
      topics: names.map((name) => ({ name })),
      responsePartitionLimit: pageSize,
      cursor,
    });
    pages.push(page);
    cursor = page.nextCursor;
  } while (cursor !== null);
  return pages.flatMap(({ topics }) => topics);
}

/**
 * Lists the ongoing reassignments, keyed by partition name. Returns none if the user may not
 * describe the cluster.
 */
export async function listReassignments(client: ClusterClient): Promise<Map<string, Reassignment>> {
  const request = { timeoutMs: client.timeoutMs };
  const response = await client.sendToController(ListPartitionReassignments, request);
  if (response.errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED) return new Map();
  checkResult(response, 'reassignments');

  const reassignmentsByName = new Map<string, Reassignment>();
  for (const { name: topic, partitions } of response.topics) {
    for (const reassignment of partitions) {
      const name = toPartitionName({ topic, partition: reassignment.partitionIndex });
      reassignmentsByName.set(name, reassignment);
    }
  }
  return reassignmentsByName;
}
