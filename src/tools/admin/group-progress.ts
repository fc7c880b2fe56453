/**
 * Reads the offsets and lag of groups, in batches, so it scales to thousands of them. A value that
 * cannot be read is unknown, and does not affect the others.
 */
import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import { ChannelError } from '../../client/channel';
import type { Clock } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  type ClusterMetadata,
  catchRequestError,
  checkResult,
  isRequestError,
  isRetriableError,
  type RequestError,
  ResponseError,
  toPartitionName,
} from './cluster-client';
import { fetchGroupOffsets, fetchOffsetsOfGroups, type GroupOffset } from './group-offsets';
import {
  collectSubscribedTopics,
  GROUP_DESCRIBERS,
  type GroupDescription,
  type GroupType,
} from './groups';
import {
  type Count,
  computePartitionLag,
  computeUnread,
  type GroupPosition,
  getUnreadRange,
} from './lag';
import {
  EARLIEST,
  hasLeader,
  LATEST,
  listOffsetsOnLeader,
  NO_LEADER,
  type PartitionState,
  toPartitionStates,
} from './partitions';
import type { CountResult, LogRange } from './range-counter';
import { POLLING_BUDGET, RecordCounter } from './record-counter';

/**
 * How far a group is behind in one partition. The offsets give a first estimate, and counting the
 * records then updates `unread` and `ahead` in place.
 */
export interface PartitionLag extends TopicPartition, GroupPosition {
  /** The exact value of a `GroupOffset`, or null if the group has none. */
  readonly committed: bigint | null;
  /** `NO_LEADER` if the partition is offline. Null if the partition does not exist. */
  readonly leader: NodeId | null;
  /** The lag as Kafka defines it. Null if it is unknown. */
  readonly lag: number | null;
  /** The records that the group still has to process. Null if that is unknown. */
  unread: Count | null;
  /** What follows the committed offset. Null if nothing does, or if the log was not read. */
  ahead: CountResult | null;
}

export interface GroupProgress {
  readonly description: GroupDescription;
  /** All partitions of the topics that have a subscriber or an offset in the group. */
  readonly partitions: readonly PartitionLag[];
  /** Subscribed topics that do not exist. */
  readonly missingTopics: readonly string[];
}

/** A group whose description and offsets have been fetched. */
interface GroupSnapshot {
  readonly description: GroupDescription;
  readonly offsets: Iterable<GroupOffset>;
  /** Topics to include even if they have no subscriber and no offset. */
  readonly topics?: Iterable<string>;
}

interface IndexedGroup {
  readonly description: GroupDescription;
  readonly subscribedTopics: readonly string[];
  /** All topics whose partitions the result lists. */
  readonly topics: readonly string[];
  /** Keyed by partition name. */
  readonly commits: ReadonlyMap<string, GroupOffset>;
}

/** The work for one chunk fits into one turn of the event loop, here and on the broker. */
const PARTITIONS_PER_CHUNK = 250;
const TOPICS_PER_CHUNK = 50;

/**
 * Reads the progress of one group. Rejects if its committed offsets cannot be read. Log offsets
 * that cannot be read are null, and `failure` says why. Without `readsLogs`, it fetches no records,
 * and `unread` is only an upper bound.
 */
export async function readGroupProgress(
  client: ClusterClient,
  description: GroupDescription,
  { readsLogs = true } = {},
): Promise<GroupProgress & { readonly failure: RequestError | undefined }> {
  const offsets = await fetchGroupOffsets(client, description);
  const counter = readsLogs ? new RecordCounter(client, POLLING_BUDGET) : undefined;
  const reader = new ProgressReader(client, counter);
  const [progress] = await reader.read([{ description, offsets: offsets.values() }]);
  invariant(progress !== undefined, 'the reader returns the progress of each group');
  return { ...progress, failure: reader.failure };
}

/** Reads the progress of many groups. Create one per poll: it caches metadata and start offsets. */
export class ProgressReader {
  #failure: RequestError | undefined;
  /** The value is null if the topic does not exist. */
  readonly #partitionsByTopic = new Map<string, readonly PartitionState[] | null>();
  readonly #startOffsets = new Map<PartitionState, Offset>();
  /** The reader skips these brokers, because each request would time out again. */
  readonly #unresponsiveBrokers = new Map<NodeId, ChannelError>();

  /**
   * `counter` counts the records in partitions with at most `maxCountedOffsets` unread offsets. In
   * other partitions, and without a counter, each offset counts as a record.
   */
  constructor(
    private readonly client: ClusterClient,
    private readonly counter?: RecordCounter,
    private readonly maxCountedOffsets = Infinity,
  ) {}

  /** The last error from a request for log offsets. */
  get failure(): RequestError | undefined {
    return this.#failure;
  }

  /** Returns the progress or error of a few groups of one type and coordinator, in their order. */
  async readByIds(
    coordinator: NodeId,
    type: GroupType,
    groupIds: string[],
  ): Promise<(GroupProgress | RequestError)[]> {
    const results = await this.#tryRequest(coordinator, () =>
      fetchSnapshots(this.client, coordinator, type, groupIds),
    );
    if (isRequestError(results)) return groupIds.map(() => results);

    const snapshots = results.filter((result): result is GroupSnapshot => !isRequestError(result));
    const allProgress = await this.read(snapshots);
    return results.map((result) => {
      if (isRequestError(result)) return result;
      const progress = allProgress[snapshots.indexOf(result)];
      invariant(progress !== undefined, 'the reader returns the progress of each group');
      return progress;
    });
  }

  /** Returns the progress of each group, in order. Rejects if no broker sends metadata. */
  async read(snapshots: readonly GroupSnapshot[]): Promise<GroupProgress[]> {
    const groups: IndexedGroup[] = [];
    for (const snapshot of snapshots) groups.push(await this.#indexGroup(snapshot));

    const topics = [...new Set(groups.flatMap((group) => group.topics))];
    await this.#loadTopics(topics.filter((topic) => !this.#partitionsByTopic.has(topic)));

    const onlinePartitions = this.#getPartitions(topics).filter(hasLeader);
    const newPartitions = onlinePartitions.filter((state) => !this.#startOffsets.has(state));
    for (const [state, offset] of await this.#fetchOffsets(newPartitions, EARLIEST)) {
      this.#startOffsets.set(state, offset);
    }
    // Ends are not cached: one that is older than the committed offsets would make the lag too low.
    const endOffsets = await this.#fetchOffsets(onlinePartitions, LATEST);

    const progress: GroupProgress[] = [];
    for (const group of groups) progress.push(await this.#estimateProgress(group, endOffsets));
    await this.#countUnreadRecords(progress.flatMap(({ partitions }) => partitions));
    return progress;
  }

  get #clock(): Clock {
    return this.client.platform.clock;
  }

  async #indexGroup(snapshot: GroupSnapshot): Promise<IndexedGroup> {
    const { description, offsets, topics: extraTopics = [] } = snapshot;
    const subscribedTopics = [...collectSubscribedTopics(description)];
    const topics = new Set([...subscribedTopics, ...extraTopics]);
    const commits = new Map<string, GroupOffset>();
    await eachInTurns(this.#clock, offsets, (offset) => {
      commits.set(toPartitionName(offset), offset);
      topics.add(offset.topic);
    });
    return { description, subscribedTopics, topics: [...topics], commits };
  }

  async #loadTopics(names: readonly string[]): Promise<void> {
    for (const chunk of chunksOf(names, TOPICS_PER_CHUNK)) {
      const { topics } = await this.client.fetchMetadata(chunk);
      for (const topic of topics) {
        this.#partitionsByTopic.set(topic.name ?? '', listExpectedPartitions(topic));
      }
      await nextTurn(this.#clock);
    }
  }

  #getPartitions(topics: readonly string[]): PartitionState[] {
    return topics.flatMap((topic) => this.#partitionsByTopic.get(topic) ?? []);
  }

  /** Fetches the offsets at `timestamp`. Leaves out those that fail, and sets `failure`. */
  async #fetchOffsets(
    partitions: readonly PartitionState[],
    timestamp: number,
  ): Promise<Map<PartitionState, Offset>> {
    const offsets = new Map<PartitionState, Offset>();
    const fetchChunk = async (leader: NodeId, chunk: PartitionState[]): Promise<void> => {
      const results = await listOffsetsOnLeader(this.client, leader, chunk, { timestamp });
      for (const { partition, result } of results) {
        const { errorCode, offset } = result;
        if (errorCode === Errors.NONE) {
          offsets.set(partition, offset);
        } else {
          this.#failure = new ResponseError(errorCode, `partition ${toPartitionName(partition)}`);
        }
      }
    };

    const partitionsByLeader = groupBy(partitions, ({ leader }) => leader);
    const fetches = Array.from(partitionsByLeader, async ([leader, leaderPartitions]) => {
      for (const chunk of chunksOf(leaderPartitions, PARTITIONS_PER_CHUNK)) {
        const outcome = await this.#tryRequest(leader, () => fetchChunk(leader, chunk));
        if (isRequestError(outcome)) this.#failure = outcome;
      }
    });
    await Promise.all(fetches);
    return offsets;
  }

  /** Computes the progress from offsets alone. */
  async #estimateProgress(
    { description, subscribedTopics, topics, commits }: IndexedGroup,
    endOffsets: ReadonlyMap<PartitionState, Offset>,
  ): Promise<GroupProgress> {
    const unmatchedCommits = new Map(commits);
    const partitions = await eachInTurns(this.#clock, this.#getPartitions(topics), (state) => {
      const name = toPartitionName(state);
      const commit = commits.get(name);
      unmatchedCommits.delete(name);
      const start = this.#startOffsets.get(state) ?? null;
      const end = endOffsets.get(state) ?? null;
      return toPartitionLag({ ...state, start, end }, description.type, commit);
    });

    // The remaining commits belong to deleted partitions, in which nothing is left to read.
    for (const commit of unmatchedCommits.values()) {
      const deletedLog = { ...commit, leader: null, start: null, end: null };
      const partitionLag = toPartitionLag(deletedLog, description.type, commit);
      partitions.push({ ...partitionLag, unread: { count: 0, isExact: true } });
    }

    const missingTopics = subscribedTopics.filter(
      (topic) => this.#partitionsByTopic.get(topic) === null,
    );
    return { description, partitions, missingTopics };
  }

  /** Replaces the upper bounds by exact counts, as far as the counter's budget allows. */
  async #countUnreadRecords(partitions: readonly PartitionLag[]): Promise<void> {
    const { counter } = this;
    if (counter === undefined) return;

    for (const chunk of chunksOf(partitions, PARTITIONS_PER_CHUNK)) {
      if (counter.isExhausted) return;
      const ranges = this.#selectRangesToCount(chunk);
      const results = await counter.count(ranges);
      for (const [index, { partitionLag }] of ranges.entries()) {
        const result = results[index];
        invariant(result !== undefined, 'the counter returns a result for each range');
        partitionLag.unread = refineUnreadCount(partitionLag, result);
        partitionLag.ahead = result;
      }
      await nextTurn(this.#clock);
    }
  }

  #selectRangesToCount(
    partitions: readonly PartitionLag[],
  ): (LogRange & { partitionLag: PartitionLag })[] {
    const ranges = [];
    for (const partitionLag of partitions) {
      const { topic, partition, leader } = partitionLag;
      const range = getUnreadRange(partitionLag);
      if (range === null || leader === null) continue;
      const offsetCount = range.to - range.from;
      if (offsetCount === 0 || offsetCount > this.maxCountedOffsets) continue;
      ranges.push({ topic, partition, leader, ...range, partitionLag });
    }
    return ranges;
  }

  /** Returns the result or error of `send`, or the earlier error if the broker is unresponsive. */
  async #tryRequest<T>(nodeId: NodeId, send: () => Promise<T>): Promise<T | RequestError> {
    const result = this.#unresponsiveBrokers.get(nodeId) ?? (await catchRequestError(send));
    if (result instanceof ChannelError && isRetriableError(result)) {
      this.#unresponsiveBrokers.set(nodeId, result);
    }
    await nextTurn(this.#clock);
    return result;
  }
}

async function fetchSnapshots(
  client: ClusterClient,
  coordinator: NodeId,
  type: GroupType,
  groupIds: string[],
): Promise<(GroupSnapshot | RequestError)[]> {
  const descriptions = await GROUP_DESCRIBERS[type](
    (api, body) => client.sendToBroker(coordinator, api, body),
    groupIds,
  );
  const offsets = await fetchOffsetsOfGroups(client, coordinator, type, groupIds);

  const descriptionsById = new Map(
    descriptions.map((result) => [result.description.group, result]),
  );
  const offsetsById = new Map(offsets.map((result) => [result.groupId, result]));
  const toSnapshot = (groupId: string): GroupSnapshot => ({
    description: checkResult(descriptionsById.get(groupId), `group ${groupId}`).description,
    offsets: checkResult(offsetsById.get(groupId), `group ${groupId}`).offsets,
  });
  // This sends no request. It turns the error code of one group into that group's result.
  return Promise.all(groupIds.map((groupId) => catchRequestError(() => toSnapshot(groupId))));
}

/** Returns at least one partition, or null if the topic does not exist. */
function listExpectedPartitions(topic: ClusterMetadata['topics'][number]): PartitionState[] | null {
  const isMissing =
    topic.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION ||
    topic.errorCode === Errors.INVALID_TOPIC_EXCEPTION;
  if (isMissing) return null;
  if (topic.partitions.length > 0) return toPartitionStates(topic);

  // Another error, such as a missing ACL, hides the partitions. Every topic has partition 0, and
  // this placeholder makes the group's unread count unknown instead of 0.
  return [{ topic: topic.name ?? '', partition: 0, leader: NO_LEADER, replicas: [], isr: [] }];
}

function toPartitionLag(
  log: Pick<PartitionLag, 'topic' | 'partition' | 'leader' | 'start' | 'end'>,
  type: GroupType,
  commit: GroupOffset | undefined,
): PartitionLag {
  const { topic, partition, leader, start, end } = log;
  const committed = commit?.committed ?? null;
  // Only a share group has a `shareLag`, which is null if the broker does not know it.
  const shareLag = type === 'share' ? (commit?.lag ?? null) : undefined;
  const position = { topic, partition, leader, committed, start, end, shareLag };
  return {
    ...position,
    lag: computePartitionLag(position),
    unread: computeUnread(position),
    ahead: null,
  };
}

function refineUnreadCount(position: GroupPosition, contents: CountResult): Count | null {
  const isShareGroup = position.shareLag !== undefined;
  const hasUncommittedRecords = contents.aborted + contents.open > 0;
  if (!isShareGroup || !hasUncommittedRecords) return computeUnread(position, contents);

  // A setting of the share group decides whether it gets these records, so this is an upper bound.
  const unread = computeUnread(position, contents, { countsAbortedAndOpen: true });
  return unread === null ? null : { ...unread, isExact: false };
}
