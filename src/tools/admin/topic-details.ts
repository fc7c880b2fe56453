/** All that brokers know about the replicas of topics, also during a reassignment. */
import type { NodeId } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import type { ResponseOf } from '../../protocol/api';
import { DescribeTopicPartitions } from '../../protocol/apis/describe-topic-partitions';
import { ListPartitionReassignments } from '../../protocol/apis/list-partition-reassignments';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, checked, partitionName } from './cluster-client';

export interface PartitionDetails {
  readonly partitionIndex: number;
  /** -1 if there is none. */
  readonly leaderId: NodeId;
  readonly replicaNodes: readonly NodeId[];
  readonly isrNodes: readonly NodeId[];
  /** Brokers before Kafka 3.8 do not report these two (KIP-966). */
  readonly eligibleLeaderReplicas?: readonly NodeId[] | null;
  readonly lastKnownElr?: readonly NodeId[] | null;
}

/** The partitions of each topic, sorted. One response has at most `pageSize` of them. */
export async function partitionDetails(
  client: ClusterClient,
  names: readonly string[],
  pageSize = 2000,
): Promise<Map<string, PartitionDetails[]>> {
  const details = new Map<string, PartitionDetails[]>(names.map((name) => [name, []]));
  // A broker treats an empty list as all topics.
  if (names.length === 0) return details;
  const parts = await pagesOf(client, names, pageSize).catch(async (error: unknown) => {
    if (!isUnsupported(error)) throw error;
    return (await client.metadata(names)).topics;
  });
  for (const part of parts) {
    const all = details.get(part.name ?? '');
    for (const partition of checked(part, `topic ${part.name}`).partitions) all?.push(partition);
  }
  for (const all of details.values()) {
    all.sort((one, other) => one.partitionIndex - other.partitionIndex);
  }
  return details;
}

async function pagesOf(client: ClusterClient, names: readonly string[], pageSize: number) {
  const pages = [];
  let cursor: { topicName: string; partitionIndex: number } | null = null;
  do {
    const page: Page = await client.toAny(DescribeTopicPartitions, {
      topics: names.map((name) => ({ name })),
      responsePartitionLimit: pageSize,
      cursor,
    });
    pages.push(page.topics);
    cursor = page.nextCursor;
  } while (cursor !== null);
  return pages.flat();
}

type Page = ResponseOf<typeof DescribeTopicPartitions>;

/** Ongoing reassignments, by `partitionName`. None if the user may not describe the cluster. */
export async function reassignments(client: ClusterClient) {
  const response = await client.toController(ListPartitionReassignments, {
    timeoutMs: client.timeoutMs,
  });
  const isHidden = response.errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED;
  const topics = isHidden ? [] : checked(response, 'reassignments').topics;
  return new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => [partitionName({ topic: name, partition: one.partitionIndex }), one]),
    ),
  );
}

const isUnsupported = (error: unknown): boolean =>
  error instanceof ChannelError && error.failure === 'unsupported';
