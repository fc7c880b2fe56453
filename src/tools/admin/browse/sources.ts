/**
 * Finds the partitions that the console reads (its sources), and their offsets. A failed request
 * becomes the `problem` of its partitions, so that the user still sees the records of the others.
 */
import { chunksOf } from '../../../base/chunks-of';
import { groupBy } from '../../../base/group-by';
import {
  type NodeId,
  type Offset,
  SCHEMAS_TOPIC,
  type TopicPartition,
  type Uuid,
} from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { inTurns, type Steps } from '../../../base/steps';
import { sumBy } from '../../../base/sum';
import { ChannelError } from '../../../client/channel';
import { ApiError, Errors, errorName } from '../../../protocol/errors';
import {
  type ClusterClient,
  type ClusterMetadata,
  checkResult,
  NotFoundError,
  toPartitionName,
} from '../cluster-client';
import { EARLIEST, LATEST, listOffsetsOnLeader } from '../partitions';

/** The topics and partitions that the user has chosen. */
export interface Selection {
  /** A name, or a prefix if it ends in `*` or no topic has this name. All topics by default. */
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  /** Whether "all topics" includes internal topics. */
  readonly includesInternal?: boolean;
}

/** A partition to read. Lookups and fetches update its leader, range and problem in place. */
export interface Source extends TopicPartition {
  /** The topic and the partition, as in `orders-0`. */
  readonly name: string;
  readonly topicId: Uuid;
  leader: NodeId;
  /** The first offset to read. */
  start: Offset;
  /** The offset after the last one to read. */
  end: Offset;
  /** Why the last request for this partition failed. Undefined if that request succeeded. */
  problem: string | undefined;
}

/** How many partitions could not be read, and the first of them with its problem. */
export interface ProblemSummary extends TopicPartition {
  readonly count: number;
  readonly why: string;
}

type TopicMetadata = ClusterMetadata['topics'][number];

/** With ACLs, Kafka does not reveal whether a topic exists that the user may not describe. */
const MISSING_TOPIC_ERRORS: readonly number[] = [
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
  Errors.TOPIC_AUTHORIZATION_FAILED,
  Errors.INVALID_TOPIC_EXCEPTION,
];
const MAX_PARTITIONS_PER_LOOKUP = 250;
/** A lookup by timestamp reads each log, so its requests are smaller. */
const MAX_PARTITIONS_PER_TIME_LOOKUP = 50;

/**
 * Lists the selected partitions, whose ranges are empty until `refreshRanges` sets them.
 * `listedCount` counts all partitions in the Metadata response, as a measure of this call's cost.
 */
export async function listSources(
  client: ClusterClient,
  selection: Selection,
): Promise<{ sources: Source[]; listedCount: number }> {
  const { selectedTopics, listedTopics } = await findTopics(client, selection);
  const steps = createSources(selectedTopics, selection.partition);
  return {
    sources: await inTurns(client.platform.clock, steps),
    listedCount: sumBy(listedTopics, ({ partitions }) => partitions.length),
  };
}

async function findTopics(
  client: ClusterClient,
  { topic = '*', includesInternal }: Selection,
): Promise<{ selectedTopics: readonly TopicMetadata[]; listedTopics: readonly TopicMetadata[] }> {
  const hasWildcard = topic.endsWith('*');
  const exactTopic = hasWildcard ? undefined : (await client.fetchMetadata([topic])).topics[0];
  if (exactTopic && !MISSING_TOPIC_ERRORS.includes(exactTopic.errorCode)) {
    checkResult(exactTopic, `topic ${topic}`);
    return { selectedTopics: [exactTopic], listedTopics: [exactTopic] };
  }

  const prefix = hasWildcard ? topic.slice(0, -1) : topic;
  const { topics: listedTopics } = await client.fetchMetadata(null);
  const selectedTopics = listedTopics.filter(({ name, isInternal }) => {
    if (prefix !== '') return name?.startsWith(prefix);
    const isHiddenByDefault = isInternal || name === SCHEMAS_TOPIC;
    return includesInternal || !isHiddenByDefault;
  });

  // A forbidden or invalid name is an error unless it works as a prefix. An unknown one never is.
  const isRefused = exactTopic && exactTopic.errorCode !== Errors.UNKNOWN_TOPIC_OR_PARTITION;
  if (isRefused && selectedTopics.length === 0) checkResult(exactTopic, `topic ${topic}`);
  return { selectedTopics, listedTopics };
}

function* createSources(
  topics: readonly TopicMetadata[],
  onlyPartition: number | undefined,
): Steps<Source[]> {
  const sources: Source[] = [];
  for (const { name: topic, topicId, partitions } of topics) {
    if (topic === null) continue;
    for (const { partitionIndex: partition, leaderId: leader } of partitions) {
      if (onlyPartition !== undefined && partition !== onlyPartition) continue;
      const name = toPartitionName({ topic, partition });
      sources.push({
        topic,
        partition,
        name,
        topicId,
        leader,
        start: 0,
        end: 0,
        problem: undefined,
      });
      yield;
    }
  }
  return sources;
}

/**
 * Sends ListOffsets for a timestamp, and calls `onOffset` for each partition that succeeds. The
 * offset is -1 if no record is that new. Sets or clears the `problem` of each partition. A failed
 * request sets it for all partitions of that leader, even those that `onOffset` has already got.
 */
export async function lookUpOffsets(
  client: ClusterClient,
  sources: readonly Source[],
  timestamp: number | bigint,
  onOffset: (source: Source, offset: Offset, timestamp: bigint) => void,
): Promise<void> {
  const isByTime = timestamp !== LATEST && timestamp !== EARLIEST;
  const chunkSize = isByTime ? MAX_PARTITIONS_PER_TIME_LOOKUP : MAX_PARTITIONS_PER_LOOKUP;

  const sendRequest = async (leader: NodeId, chunk: readonly Source[]): Promise<void> => {
    await nextTurn(client.platform.clock);
    const results = await listOffsetsOnLeader(client, leader, chunk, { timestamp });
    for (const { partition: source, result } of results) {
      source.problem = result.errorCode === Errors.NONE ? undefined : errorName(result.errorCode);
      if (source.problem === undefined) onOffset(source, result.offset, result.timestamp);
    }
  };

  const sourcesByLeader = groupBy(sources, ({ leader }) => leader);
  const lookups = Array.from(sourcesByLeader, async ([leader, leaderSources]) => {
    try {
      for (const chunk of chunksOf(leaderSources, chunkSize)) await sendRequest(leader, chunk);
    } catch (error) {
      const problem = describeRequestFailure(error);
      for (const source of leaderSources) source.problem = problem;
    }
  });
  await Promise.all(lookups);
}

/** Sets `start` and `end`. A failed lookup sets `problem`, and the range may then be outdated. */
export async function refreshRanges(
  client: ClusterClient,
  sources: readonly Source[],
): Promise<void> {
  await lookUpOffsets(client, sources, LATEST, (source, end) => {
    source.end = end;
  });
  await lookUpOffsets(client, sources.filter(hasRecords), EARLIEST, (source, start) => {
    source.start = Math.min(start, source.end);
  });
}

/** Whether the partition is readable and its range is not empty. */
export const hasRecords = ({ start, end, problem }: Source): boolean =>
  problem === undefined && start < end;

/** Describes a request error. Rethrows any other error. */
export function describeRequestFailure(error: unknown): string {
  if (error instanceof ApiError) return errorName(error.code);
  if (error instanceof ChannelError || error instanceof NotFoundError) return error.message;
  throw error;
}

/** Summarizes the partitions that could not be read. Returns null if there are none. */
export function summarizeProblems(sources: readonly Source[]): ProblemSummary | null {
  const failedSources = sources.filter(({ problem }) => problem !== undefined);
  const [example] = failedSources;
  if (example?.problem === undefined) return null;
  const { topic, partition, problem } = example;
  return { count: failedSources.length, topic, partition, why: problem };
}
