/** The partitions of topics: their leaders and offsets. */
import { groupBy } from '../../base/group-by';
import type { LeaderEpoch, NodeId, Offset, TopicPartition } from '../../base/ids';
import { AlterPartitionReassignments } from '../../protocol/apis/alter-partition-reassignments';
import { ElectLeaders } from '../../protocol/apis/elect-leaders';
import { ListOffsets } from '../../protocol/apis/list-offsets';
import { Errors } from '../../protocol/errors';
import {
  byTopic,
  type ClusterClient,
  type ClusterMetadata,
  checked,
  NotFoundError,
  partitionName,
  sortedBy,
} from './cluster-client';

export interface PartitionState extends TopicPartition {
  /** -1 if there is none. */
  readonly leader: NodeId;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
}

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

/** The timestamps that stand for the ends of a log in ListOffsets. */
export const LATEST = -1;
export const EARLIEST = -2;
/** Parameters for ListOffsets. The debugging replica id also sees unreplicated records. */
const READERS = {
  committed: { replicaId: -1, isolationLevel: 1 },
  uncommitted: { replicaId: -1, isolationLevel: 0 },
  debugging: { replicaId: -2, isolationLevel: 0 },
};

/** Sorted by topic and partition. Topics with errors have no partitions. */
export const partitionsIn = ({ topics }: ClusterMetadata): PartitionState[] =>
  sortedBy(topics, ({ name }) => name ?? '').flatMap(partitionsInTopic);

/** Sorted by partition. */
export const partitionsInTopic = ({
  name,
  partitions,
}: ClusterMetadata['topics'][number]): PartitionState[] =>
  partitions
    .map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => ({
      topic: name ?? '',
      partition: partitionIndex,
      leader: leaderId,
      replicas: replicaNodes,
      isr: isrNodes,
    }))
    .sort((one, other) => one.partition - other.partition);

export const byPartition = (one: TopicPartition, other: TopicPartition): number =>
  one.topic.localeCompare(other.topic, 'en') || one.partition - other.partition;

/** The partitions of those of the topics that exist, sorted. */
export const partitionsOfAll = async (client: ClusterClient, topics: readonly string[]) =>
  partitionsIn(await client.metadata([...new Set(topics)]));

/** All partitions of a topic, or `only` this one. Rejects with a NotFoundError if there is none. */
export async function partitionsOf(
  client: ClusterClient,
  topic: string,
  only?: number,
): Promise<PartitionState[]> {
  const metadata = await client.metadata([topic]);
  if (metadata.topics[0]?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) {
    throw new NotFoundError(`the topic ${topic} does not exist`);
  }
  checked(metadata.topics[0], `topic ${topic}`);
  const all = partitionsIn(metadata);
  if (only === undefined) return all;
  if (only < all.length) return all.slice(only, only + 1);
  throw new NotFoundError(`the topic ${topic} has the partitions 0 to ${all.length - 1}`);
}

/** Makes an in-sync replica the preferred leader, and elects it. */
export async function electLeader(
  client: ClusterClient,
  { topic, partition, replicas }: Omit<PartitionState, 'leader' | 'isr'>,
  leader: NodeId,
): Promise<void> {
  const subject = `partition ${topic}-${partition}`;
  const at = replicas.indexOf(leader);
  const rotated = [...replicas.slice(at), ...replicas.slice(0, at)];
  const topics = [{ name: topic, partitions: [{ partitionIndex: partition, replicas: rotated }] }];
  const reordered = await client.toController(AlterPartitionReassignments, { topics });
  checked(checked(reordered, subject).responses[0]?.partitions[0], subject);
  const topicPartitions = [{ topic, partitions: [partition] }];
  const elected = await client.toController(ElectLeaders, { electionType: 0, topicPartitions });
  checked(checked(elected, subject).replicaElectionResults[0]?.partitionResult[0], subject);
}

/** By `partitionName`. With `isReadCommitted`, a range ends before the first open transaction. */
export async function offsetRanges(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
  isReadCommitted = false,
): Promise<Map<string, OffsetRange>> {
  const reader = isReadCommitted ? 'committed' : 'uncommitted';
  const starts = await listOffsets(client, partitions, EARLIEST, reader);
  const ends = await listOffsets(client, partitions, LATEST, reader);
  return new Map(
    partitions.map(({ topic, partition }) => {
      const name = partitionName({ topic, partition });
      return [name, { topic, partition, start: starts.get(name) ?? 0, end: ends.get(name) ?? 0 }];
    }),
  );
}

/** By `partitionName`. After a write with `acks=1`, this offset can exceed the high watermark. */
export const logEndOffsets = (client: ClusterClient, partitions: readonly LeaderPartitionState[]) =>
  listOffsets(client, partitions, LATEST, 'debugging');

/** The offset of a position in each partition, but not before its start or after its end. */
export async function offsetsAt(
  client: ClusterClient,
  partitions: readonly PartitionState[],
  position: Position,
  options: {
    readonly relativeTo: (range: OffsetRange) => Offset;
    readonly isReadCommitted?: boolean;
  },
): Promise<(OffsetRange & { readonly offset: Offset })[]> {
  const { relativeTo, isReadCommitted = false } = options;
  const ranges = await offsetRanges(client, partitions, isReadCommitted);
  const reader = isReadCommitted ? 'committed' : 'uncommitted';
  const atTime =
    position.kind === 'timestampMs'
      ? await listOffsets(client, partitions, position.value, reader)
      : undefined;
  const wantedIn = (range: OffsetRange): Offset => {
    if (position.kind === 'earliest') return range.start;
    if (position.kind === 'offset') return position.value;
    if (position.kind === 'offsets') return position.values[range.partition] ?? range.start;
    if (position.kind === 'relative') return relativeTo(range) + position.value;
    return atTime?.get(partitionName(range)) ?? range.end;
  };
  return [...ranges.values()].map((range) => ({
    ...range,
    offset: Math.min(Math.max(wantedIn(range), range.start), range.end),
  }));
}

/** By `partitionName`. A partition is missing if it has no record at or after the timestamp. */
export async function listOffsets(
  client: ClusterClient,
  partitions: readonly LeaderPartitionState[],
  timestamp: number,
  reader: keyof typeof READERS,
): Promise<Map<string, Offset>> {
  const requests = [...groupBy(partitions, ({ leader }) => leader)].map(([leader, led]) =>
    offsetsOnLeader(client, leader, led, timestamp, reader),
  );
  const offsets = new Map<string, Offset>();
  for (const [one, found] of (await Promise.all(requests)).flat()) {
    const name = partitionName(one);
    const { offset } = checked(found, `partition ${name}`);
    if (offset >= 0) offsets.set(name, offset);
  }
  return offsets;
}

/** Sends one ListOffsets. Returns each partition with its result, which can have an error code. */
export async function offsetsOnLeader<
  Item extends TopicPartition & { readonly currentLeaderEpoch?: LeaderEpoch },
>(
  client: ClusterClient,
  leader: NodeId,
  partitions: readonly Item[],
  timestamp: number | bigint,
  reader: keyof typeof READERS = 'uncommitted',
) {
  const { topics } = await client.toBroker(leader, ListOffsets, {
    ...READERS[reader],
    timeoutMs: client.timeoutMs,
    topics: byTopic(partitions, ({ partition, currentLeaderEpoch = -1 }) => ({
      partitionIndex: partition,
      currentLeaderEpoch,
      timestamp: BigInt(timestamp),
    })),
  });
  const requested = new Map(partitions.map((one) => [partitionName(one), one]));
  return topics.flatMap(({ name: topic, partitions: answers }) =>
    answers.flatMap((found) => {
      const one = requested.get(partitionName({ topic, partition: found.partitionIndex }));
      return one === undefined ? [] : [[one, found] as const];
    }),
  );
}

/** One string per topic, such as `orders:0,1`. */
export const topicsWithPartitions = (partitions: readonly TopicPartition[]): string[] =>
  byTopic([...partitions].sort(byPartition), ({ partition }) => partition).map(
    ({ name, partitions }) => `${name}:${partitions}`,
  );
