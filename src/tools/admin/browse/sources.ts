/** The partitions that a reader covers, and their offsets. Each one fails on its own. */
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
import { ChannelError } from '../../../client/channel';
import { ApiError, Errors, errorName } from '../../../protocol/errors';
import {
  type ClusterClient,
  type ClusterMetadata,
  checked,
  NotFoundError,
} from '../cluster-client';
import { EARLIEST, LATEST, offsetsOnLeader } from '../partitions';

export interface Selection {
  /** All topics by default. It is a prefix if it ends in `*`, or if no topic has this name. */
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  /** Whether "all topics" includes internal topics. */
  readonly hasInternal?: boolean;
}

export interface Source extends TopicPartition {
  /** The result of `partitionName`. */
  readonly name: string;
  readonly topicId: Uuid;
  leader: NodeId;
  /** The offsets to read: from `start` to before `end`. */
  start: Offset;
  end: Offset;
  /** Why the last request for it failed. */
  problem: string | undefined;
}

/** With ACLs, Kafka does not reveal whether a topic exists that the user may not describe. */
const NO_SUCH_TOPIC: readonly number[] = [
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
  Errors.TOPIC_AUTHORIZATION_FAILED,
  Errors.INVALID_TOPIC_EXCEPTION,
];
/** Limits the partitions per request, because a lookup by timestamp reads each log. */
const PARTITIONS_PER_REQUEST = { ends: 250, times: 50 };

/** The sources have no offsets yet. `listed` counts the partitions in the Metadata response. */
export async function sourcesOf(client: ClusterClient, selection: Selection) {
  const { topic = '*', partition, hasInternal } = selection;
  const prefix = topic.replace(/\*$/, '');
  const [named] = prefix === topic ? (await client.metadata([topic])).topics : [];
  const isAbsent = named === undefined || NO_SUCH_TOPIC.includes(named.errorCode);
  const topics = isAbsent ? (await client.metadata(null)).topics : [named];
  const chosen = topics.filter(
    ({ name, isInternal }) =>
      name?.startsWith(prefix) &&
      (hasInternal || prefix || !(isInternal || name === SCHEMAS_TOPIC)),
  );
  const isUnknown = named?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION;
  if (named && !isUnknown && (!isAbsent || chosen.length === 0)) checked(named, `topic ${topic}`);
  return {
    sources: await inTurns(client.platform.clock, sourcesIn(chosen, partition)),
    listed: topics.reduce((sum, { partitions }) => sum + partitions.length, 0),
  };
}

function* sourcesIn(topics: ClusterMetadata['topics'], only: number | undefined): Steps<Source[]> {
  const sources: Source[] = [];
  for (const { name: topicName, topicId, partitions } of topics) {
    const topic = topicName ?? '';
    for (const { partitionIndex: partition, leaderId: leader } of partitions) {
      if (partition !== (only ?? partition)) continue;
      const name = `${topic}-${partition}`;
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
 * Sends ListOffsets for a timestamp, and calls `found` for each partition that succeeds. The
 * offset is -1 if no record is that new. Sets or clears the `problem` of each partition.
 */
export async function lookUp(
  client: ClusterClient,
  sources: readonly Source[],
  timestamp: number | bigint,
  found: (source: Source, offset: Offset, timestamp: bigint) => void,
): Promise<void> {
  const ask = async (leader: NodeId, led: readonly Source[]): Promise<void> => {
    for (const { partition: source, result } of await offsetsOnLeader(
      client,
      leader,
      led,
      timestamp,
    )) {
      source.problem = result.errorCode === Errors.NONE ? undefined : errorName(result.errorCode);
      if (source.problem === undefined) found(source, result.offset, result.timestamp);
    }
  };
  const isEnd = timestamp === LATEST || timestamp === EARLIEST;
  const size = PARTITIONS_PER_REQUEST[isEnd ? 'ends' : 'times'];
  const requests = Array.from(
    groupBy(sources, ({ leader }) => leader),
    async ([leader, all]) => {
      try {
        for (let at = 0; at < all.length; at += size) {
          await nextTurn(client.platform.clock);
          await ask(leader, all.slice(at, at + size));
        }
      } catch (error) {
        const problem = problemOf(error);
        for (const source of all) source.problem = problem;
      }
    },
  );
  await Promise.all(requests);
}

/** Sets `start` and `end`. A partition with a problem keeps its old range. */
export async function findRanges(client: ClusterClient, sources: readonly Source[]): Promise<void> {
  await lookUp(client, sources, LATEST, (source, end) => {
    source.end = end;
  });
  await lookUp(client, sources.filter(hasRecords), EARLIEST, (source, start) => {
    source.start = Math.min(start, source.end);
  });
}

export const hasRecords = ({ start, end, problem }: Source): boolean =>
  problem === undefined && start < end;

/** Describes a request error. Rethrows any other error. */
export function problemOf(error: unknown): string {
  if (error instanceof ApiError) return errorName(error.code);
  if (error instanceof ChannelError || error instanceof NotFoundError) return error.message;
  throw error;
}

/** How many partitions could not be read, and the first of them. Null if all could. */
export function problemsIn(sources: readonly Source[]) {
  const failed = sources.filter(({ problem }) => problem !== undefined);
  const [first] = failed;
  if (first === undefined) return null;
  return {
    count: failed.length,
    topic: first.topic,
    partition: first.partition,
    why: first.problem,
  };
}
