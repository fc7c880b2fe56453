/** Looks up the partitions of topics, their leaders and their offsets, and elects leaders. */

import { groupBy } from '../../base/group-by';
import type { LeaderEpoch, NodeId, Offset, TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { ResponseOf } from '../../protocol/api';
import { AlterPartitionReassignments } from '../../protocol/apis/alter-partition-reassignments';
import { ElectLeaders } from '../../protocol/apis/elect-leaders';
import { ListOffsets } from '../../protocol/apis/list-offsets';
import { Errors } from '../../protocol/errors';
import { NO_LEADER_EPOCH } from '../../protocol/records/batch';
import {
  type ClusterClient,
  type ClusterMetadata,
  checkResult,
  NotFoundError,
  nestByTopic,
  sortAlphabetically,
  toPartitionName,
} from './cluster-client';

export interface PartitionState extends TopicPartition {
  /** `NO_LEADER` if the partition is offline. */
  readonly leader: NodeId;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

/** As much of a partition's state as it takes to send a request to its leader. */
export type LeaderPartitionState = Omit<PartitionState, 'replicas' | 'isr'>;

/** A position in a partition. `relative` counts from an offset that the caller chooses. */
export type Position =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'offset' | 'relative' | 'timestampMs'; readonly value: number }
  /** An offset by partition. The other partitions start at the earliest offset. */
  | { readonly kind: 'offsets'; readonly values: Readonly<Record<number, Offset>> };

/** The offsets that a consumer can read: from `start` to before `end`. */
export interface OffsetRange extends TopicPartition {
  readonly start: Offset;
  readonly end: Offset;
}

type ListOffsetsResult = ResponseOf<typeof ListOffsets>['topics'][number]['partitions'][number];

interface OffsetQuery {
  /** Milliseconds since 1970, or a special value such as `EARLIEST` or `LATEST`. */
  readonly timestamp: number | bigint;
  readonly visibility?: Visibility;
}

interface ResolveOptions {
  /** Returns the offset from which a relative position counts. */
  readonly getOrigin: (range: OffsetRange) => Offset;
  readonly isReadCommitted?: boolean;
}

export const NO_LEADER: NodeId = -1;
/** In ListOffsets, this timestamp stands for the end of a log. */
export const LATEST = -1;
/** In ListOffsets, this timestamp stands for the start of a log. */
export const EARLIEST = -2;
/** The protocol's codes for `read_uncommitted` and `read_committed`. */
export const ISOLATION_LEVELS = { uncommitted: 0, committed: 1 } as const;

const CONSUMER_REPLICA_ID = -1;
/** With this replica id, a leader also reports the records that are not replicated yet. */
const DEBUGGING_REPLICA_ID = -2;
/** The fields of ListOffsets that decide how much of a log is visible. */
const VISIBILITIES = {
  committed: { replicaId: CONSUMER_REPLICA_ID, isolationLevel: ISOLATION_LEVELS.committed },
  uncommitted: { replicaId: CONSUMER_REPLICA_ID, isolationLevel: ISOLATION_LEVELS.uncommitted },
  unreplicated: { replicaId: DEBUGGING_REPLICA_ID, isolationLevel: ISOLATION_LEVELS.uncommitted },
};
type Visibility = keyof typeof VISIBILITIES;

/** In ElectLeaders, this type of election chooses the first replica. */
const PREFERRED_ELECTION = 0;

/** Returns false for a partition that is offline. */
export function hasLeader({ leader }: LeaderPartitionState): boolean {
  return leader >= 0;
}

/** Orders partitions by topic name, and then by number. */
export function compareTopicPartitions(left: TopicPartition, right: TopicPartition): number {
  return left.topic.localeCompare(right.topic, 'en') || left.partition - right.partition;
}

/** Formats partitions as one string per topic, such as `orders:0,1`. */
export function formatPartitionsByTopic(partitions: readonly TopicPartition[]): string[] {
  const topics = nestByTopic(
    [...partitions].sort(compareTopicPartitions),
    ({ partition }) => partition,
  );
  return topics.map((topic) => `${topic.name}:${topic.partitions.join(',')}`);
}

/** Converts a topic's metadata to its sorted partitions. A topic with an error has none. */
export function toPartitionStates(topic: ClusterMetadata['topics'][number]): PartitionState[] {
  return topic.partitions
    .map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => ({
      topic: topic.name ?? '',
      partition: partitionIndex,
      leader: leaderId,
      replicas: replicaNodes,
      isr: isrNodes,
    }))
    .sort((left, right) => left.partition - right.partition);
}

/** Fetches the partitions of several topics, sorted. Omits those that are missing or forbidden. */
export async function fetchPartitionsOfTopics(
  client: ClusterClient,
  topics: readonly string[],
): Promise<PartitionState[]> {
  return extractPartitions(await client.fetchMetadata([...new Set(topics)]));
}

/** Lists all partitions in a Metadata response, sorted by topic and partition. */
export function extractPartitions(metadata: ClusterMetadata): PartitionState[] {
  return sortAlphabetically(metadata.topics, ({ name }) => name ?? '').flatMap(toPartitionStates);
}

/**
 * Fetches all partitions of a topic, or just `onlyPartition`. Rejects with a NotFoundError if the
 * topic or that partition does not exist.
 */
export async function fetchPartitionStates(
  client: ClusterClient,
  topic: string,
  onlyPartition?: number,
): Promise<PartitionState[]> {
  const { topics } = await client.fetchMetadata([topic]);
  if (topics[0]?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) {
    throw new NotFoundError(`the topic ${topic} does not exist`);
  }

  const partitions = toPartitionStates(checkResult(topics[0], `topic ${topic}`));
  if (onlyPartition === undefined) return partitions;
  const state = partitions.find(({ partition }) => partition === onlyPartition);
  if (state !== undefined) return [state];
  throw new NotFoundError(`the topic ${topic} has the partitions 0 to ${partitions.length - 1}`);
}

/** Makes `leader` the preferred leader, and elects it. It must be in `replicas`, and in sync. */
export async function electLeader(
  client: ClusterClient,
  { topic, partition, replicas }: Omit<PartitionState, 'leader' | 'isr'>,
  leader: NodeId,
): Promise<void> {
  const subject = `partition ${toPartitionName({ topic, partition })}`;

  // Kafka cannot elect a named replica, only the first in the list. So the list is rotated, and
  // it keeps the new order afterwards.
  const leaderIndex = replicas.indexOf(leader);
  invariant(leaderIndex >= 0, 'the caller has checked that the new leader is a replica');
  const newReplicas = [...replicas.slice(leaderIndex), ...replicas.slice(0, leaderIndex)];
  const reassignment = await client.sendToController(AlterPartitionReassignments, {
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, replicas: newReplicas }] }],
  });
  checkResult(reassignment, subject);
  checkResult(reassignment.responses[0]?.partitions[0], subject);

  const election = await client.sendToController(ElectLeaders, {
    electionType: PREFERRED_ELECTION,
    topicPartitions: [{ topic, partitions: [partition] }],
  });
  checkResult(election, subject);
  checkResult(election.replicaElectionResults[0]?.partitionResult[0], subject);
}

/**
 * Fetches the start and end of each partition, keyed by partition name. With `isReadCommitted`, a
 * range ends before the first open transaction.
 */
export async function fetchOffsetRanges(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
  { isReadCommitted = false } = {},
): Promise<Map<string, OffsetRange>> {
  const visibility = toVisibility(isReadCommitted);
  const starts = await listOffsets(client, partitions, EARLIEST, visibility);
  const ends = await listOffsets(client, partitions, LATEST, visibility);

  const ranges = new Map<string, OffsetRange>();
  for (const { topic, partition } of partitions) {
    const name = toPartitionName({ topic, partition });
    // A partition for which the leader reports no offsets counts as empty.
    ranges.set(name, { topic, partition, start: starts.get(name) ?? 0, end: ends.get(name) ?? 0 });
  }
  return ranges;
}

function toVisibility(isReadCommitted: boolean): Visibility {
  return isReadCommitted ? 'committed' : 'uncommitted';
}

/**
 * Fetches the log end offsets, keyed by partition name. After a write with `acks=1`, they can
 * exceed the high watermark.
 */
export function fetchLogEndOffsets(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
): Promise<Map<string, Offset>> {
  return listOffsets(client, partitions, LATEST, 'unreplicated');
}

/** Finds the offset of `position` in each partition, clamped to the partition's start and end. */
export async function resolvePosition(
  client: ClusterClient,
  partitions: readonly PartitionState[],
  position: Position,
  { getOrigin, isReadCommitted = false }: ResolveOptions,
): Promise<(OffsetRange & { readonly offset: Offset })[]> {
  const ranges = await fetchOffsetRanges(client, partitions, { isReadCommitted });
  let offsetsAtTime = new Map<string, Offset>();
  if (position.kind === 'timestampMs') {
    const visibility = toVisibility(isReadCommitted);
    offsetsAtTime = await listOffsets(client, partitions, position.value, visibility);
  }

  function getTargetOffset(range: OffsetRange): Offset {
    switch (position.kind) {
      case 'earliest':
        return range.start;
      case 'latest':
        return range.end;
      case 'offset':
        return position.value;
      case 'offsets':
        return position.values[range.partition] ?? range.start;
      case 'relative':
        return getOrigin(range) + position.value;
      case 'timestampMs':
        return offsetsAtTime.get(toPartitionName(range)) ?? range.end;
    }
  }

  return [...ranges.values()].map((range) => ({
    ...range,
    offset: Math.min(Math.max(getTargetOffset(range), range.start), range.end),
  }));
}

/**
 * Fetches the offsets at `timestamp` from all leaders, keyed by partition name. Leaves out the
 * partitions that have no record at or after that time.
 */
export async function listOffsets(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
  timestamp: number,
  visibility: Visibility,
): Promise<Map<string, Offset>> {
  const partitionsByLeader = groupBy(partitions, ({ leader }) => leader);
  const responses = await Promise.all(
    Array.from(partitionsByLeader, ([leader, leaderPartitions]) =>
      listOffsetsOnLeader(client, leader, leaderPartitions, { timestamp, visibility }),
    ),
  );

  const offsets = new Map<string, Offset>();
  for (const { partition, result } of responses.flat()) {
    const name = toPartitionName(partition);
    const { offset } = checkResult(result, `partition ${name}`);
    if (offset >= 0) offsets.set(name, offset);
  }
  return offsets;
}

/** Sends one ListOffsets. Returns each partition with its result, which can have an error code. */
export async function listOffsetsOnLeader<
  Partition extends TopicPartition & { readonly currentLeaderEpoch?: LeaderEpoch },
>(
  client: ClusterClient,
  leader: NodeId,
  partitions: readonly Partition[],
  { timestamp, visibility = 'uncommitted' }: OffsetQuery,
): Promise<{ partition: Partition; result: ListOffsetsResult }[]> {
  const { topics } = await client.sendToBroker(leader, ListOffsets, {
    ...VISIBILITIES[visibility],
    timeoutMs: client.timeoutMs,
    topics: nestByTopic(partitions, ({ partition, currentLeaderEpoch = NO_LEADER_EPOCH }) => ({
      partitionIndex: partition,
      currentLeaderEpoch,
      timestamp: BigInt(timestamp),
    })),
  });

  const partitionsByName = new Map(
    partitions.map((partition) => [toPartitionName(partition), partition]),
  );
  const results = [];
  for (const topic of topics) {
    for (const result of topic.partitions) {
      const name = toPartitionName({ topic: topic.name, partition: result.partitionIndex });
      const partition = partitionsByName.get(name);
      if (partition !== undefined) results.push({ partition, result });
    }
  }
  return results;
}
