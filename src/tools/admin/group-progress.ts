/**
 * Reads the offsets and lag of groups, in batches, so it scales to thousands of them. A value that
 * cannot be read is unknown, and does not affect the others.
 */
import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { eachInTurns } from '../../base/steps';
import { ChannelError } from '../../client/channel';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  checked,
  isRequestError,
  isTemporary,
  orError,
  partitionName,
  type RequestError,
  ResponseError,
} from './cluster-client';
import { type GroupOffset, offsetsOfGroup, offsetsOfGroups } from './group-offsets';
import { DESCRIBE, type GroupDescription, type GroupType, subscriptionOf } from './groups';
import { type Count, type GroupPosition, lagIn, unreadIn, unreadRange } from './lag';
import {
  EARLIEST,
  LATEST,
  offsetsOnLeader,
  type PartitionState,
  partitionsInTopic,
} from './partitions';
import { type Counted, POLLING_BUDGET, RecordCounter } from './record-counter';

export interface PartitionLag extends TopicPartition, GroupPosition {
  readonly committed: bigint | null;
  /** -1 if there is none. Null if the partition does not exist. */
  readonly leader: NodeId | null;
  /** The lag as Kafka defines it. */
  readonly lag: number | null;
  readonly unread: Count | null;
  /** What follows the committed offset. Null if nothing does, or if it was not read. */
  readonly ahead: Counted | null;
}

export interface GroupProgress {
  readonly description: GroupDescription;
  /** All partitions of the topics that have a subscriber or an offset in the group. */
  readonly partitions: readonly PartitionLag[];
  /** Subscribed topics that do not exist. */
  readonly missingTopics: readonly string[];
}

/** This many topics or partitions fit into one turn of the event loop, here and on the broker. */
const ITEMS_PER_TURN = 250;

/** The progress of one group. Offsets that cannot be read are unknown, and `failure` says why. */
export async function progressOf(
  client: ClusterClient,
  description: GroupDescription,
  readsLogs = true,
) {
  const offsets = (await offsetsOfGroup(client, description)).values();
  const reader = new ProgressReader(
    client,
    readsLogs ? new RecordCounter(client, POLLING_BUDGET) : undefined,
  );
  const [progress] = await reader.of([{ description, offsets }]);
  return { ...(progress as GroupProgress), failure: reader.failure };
}

/** Create one per poll: it caches the metadata of each topic. */
export class ProgressReader {
  /** The last error from a request for offsets. */
  failure: RequestError | undefined;
  /** Null if the topic does not exist. */
  readonly #topics = new Map<string, readonly PartitionState[] | null>();
  readonly #starts = new Map<PartitionState, Offset>();
  /** Brokers that did not respond. They are skipped, because each request would time out again. */
  readonly #unresponsive = new Map<NodeId, ChannelError>();

  /**
   * The `counter` reads the partitions in which at most `maxOffsets` are unread. Without it, unread
   * records are counted from offsets.
   */
  constructor(
    private readonly client: ClusterClient,
    private readonly counter?: RecordCounter,
    private readonly maxOffsets = Infinity,
  ) {}

  /** A few groups of one type and one coordinator, in the same order. */
  async ofGroups(
    coordinator: NodeId,
    type: GroupType,
    groupIds: string[],
  ): Promise<(GroupProgress | RequestError)[]> {
    const { client } = this;
    const found = await this.#request(coordinator, async () => ({
      described: await DESCRIBE[type](
        (api, body) => client.toBroker(coordinator, api, body),
        groupIds,
      ),
      offsets: await offsetsOfGroups(client, coordinator, type, groupIds),
    }));
    if (isRequestError(found)) return groupIds.map(() => found);
    const described = new Map(found.described.map((one) => [one.description.group, one]));
    const offsets = new Map(found.offsets.map((one) => [one.groupId, one]));
    const groups = await Promise.all(
      groupIds.map((group) =>
        orError(() => ({
          description: checked(described.get(group), `group ${group}`).description,
          offsets: checked(offsets.get(group), `group ${group}`).offsets,
        })),
      ),
    );
    const readable = groups.flatMap((one) => (isRequestError(one) ? [] : one));
    const progress = (await this.of(readable)).values();
    return groups.map((one) =>
      isRequestError(one) ? one : (progress.next().value as GroupProgress),
    );
  }

  /** The groups also read their `topics`. Rejects only if no broker describes the topics. */
  async of(
    groups: readonly {
      description: GroupDescription;
      offsets: Iterable<GroupOffset>;
      topics?: Iterable<string>;
    }[],
  ): Promise<GroupProgress[]> {
    const all = [];
    for (const { description, offsets, topics = [] } of groups) {
      const subscribed = [...subscriptionOf(description)];
      const read = new Set([...subscribed, ...topics]);
      const commits = new Map<string, GroupOffset>();
      await this.#each(offsets, (offset) => {
        commits.set(partitionName(offset), offset);
        read.add(offset.topic);
      });
      all.push({ description, subscribed, read: [...read], commits });
    }
    const topics = [...new Set(all.flatMap(({ read }) => read))];
    await this.#readTopics(topics.filter((topic) => !this.#topics.has(topic)));
    const statesOf = (names: string[]) => names.flatMap((topic) => this.#topics.get(topic) ?? []);
    const led = statesOf(topics).filter(({ leader }) => leader >= 0);
    const ends = new Map<PartitionState, Offset>();
    const unstarted = led.filter((state) => !this.#starts.has(state));
    await this.#readOffsets(unstarted, EARLIEST, this.#starts);
    // An end that was read before the committed offsets would make the lag too low.
    await this.#readOffsets(led, LATEST, ends);
    const progress = [];
    for (const { description, subscribed, read, commits } of all) {
      const { type } = description;
      const partitions = await this.#each(statesOf(read), (state) => {
        const commit = commits.get(partitionName(state));
        commits.delete(partitionName(state));
        const [start = null, end = null] = [this.#starts.get(state), ends.get(state)];
        return partitionLagOf({ ...state, start, end }, type, commit);
      });
      // Nothing is left to read in a partition that does not exist any more.
      for (const commit of commits.values()) {
        const position = { ...commit, leader: null, start: null, end: null };
        partitions.push({
          ...partitionLagOf(position, type, commit),
          unread: { count: 0, isExact: true },
        });
      }
      const missingTopics = subscribed.filter((topic) => this.#topics.get(topic) === null);
      progress.push({ description, partitions, missingTopics });
    }
    await this.#count(progress.flatMap(({ partitions }) => partitions));
    return progress;
  }

  async #readTopics(names: readonly string[]): Promise<void> {
    for (const some of chunksOf(names, ITEMS_PER_TURN / 5)) {
      for (const topic of (await this.client.metadata(some)).topics) {
        const { name, errorCode } = topic;
        const isMissing =
          errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION ||
          errorCode === Errors.INVALID_TOPIC_EXCEPTION;
        const partitions = partitionsInTopic(topic);
        // Every topic has partition 0. This placeholder keeps a hidden topic from looking read.
        const hidden = { topic: name ?? '', partition: 0, leader: -1, replicas: [], isr: [] };
        if (partitions.length === 0) partitions.push(hidden);
        this.#topics.set(name ?? '', isMissing ? null : partitions);
      }
      await nextTurn(this.client.platform.clock);
    }
  }

  /** If a leader fails, its offsets stay unknown. */
  async #readOffsets(
    states: readonly PartitionState[],
    timestamp: number,
    offsets: Map<PartitionState, Offset>,
  ): Promise<void> {
    const read = async (leader: NodeId, some: PartitionState[]) => {
      for (const [state, found] of await offsetsOnLeader(this.client, leader, some, timestamp)) {
        if (found.errorCode === Errors.NONE) offsets.set(state, found.offset);
        else
          this.failure = new ResponseError(
            found.errorCode,
            `partition ${partitionName(state)}`,
            undefined,
          );
      }
    };
    const byLeader = groupBy(states, ({ leader }) => leader);
    await Promise.all(
      Array.from(byLeader, async ([leader, led]) => {
        for (const some of chunksOf(led, ITEMS_PER_TURN)) {
          const result = await this.#request(leader, () => read(leader, some));
          if (isRequestError(result)) this.failure = result;
        }
      }),
    );
  }

  /** Replaces the upper bounds by exact counts, as far as the counter's budget allows. */
  async #count(partitions: readonly ReturnType<typeof partitionLagOf>[]): Promise<void> {
    const { counter, maxOffsets } = this;
    for (const some of chunksOf(partitions, ITEMS_PER_TURN)) {
      if (counter === undefined || counter.isExhausted) return;
      const ranges = some.flatMap((state) => {
        const { topic, partition, leader } = state;
        const range = unreadRange(state);
        const offsets = range === null ? 0 : range.to - range.from;
        if (range === null || leader === null || offsets === 0 || offsets > maxOffsets) return [];
        return { topic, partition, leader, ...range, state };
      });
      const counted = await counter.count(ranges);
      for (const [index, { state }] of ranges.entries()) {
        const ahead = counted[index] as Counted;
        // Whether a share group gets these records depends on a setting of the group.
        const mayGetAborted = state.shareLag !== undefined && ahead.aborted + ahead.open > 0;
        const unread = unreadIn(state, ahead, mayGetAborted);
        state.unread = unread && mayGetAborted ? { ...unread, isExact: false } : unread;
        state.ahead = ahead;
      }
      await nextTurn(this.client.platform.clock);
    }
  }

  async #request<T>(nodeId: NodeId, attempt: () => Promise<T>): Promise<T | RequestError> {
    const result = this.#unresponsive.get(nodeId) ?? (await orError(attempt));
    if (result instanceof ChannelError && isTemporary(result))
      this.#unresponsive.set(nodeId, result);
    await nextTurn(this.client.platform.clock);
    return result;
  }

  #each<Item, Result>(items: Iterable<Item>, each: (item: Item) => Result): Promise<Result[]> {
    return eachInTurns(this.client.platform.clock, items, each);
  }
}

function partitionLagOf(
  known: Pick<PartitionLag, 'topic' | 'partition' | 'leader' | 'start' | 'end'>,
  type: GroupType,
  commit: GroupOffset | undefined,
) {
  const { topic, partition, leader, start, end } = known;
  const shareLag = type === 'share' ? (commit?.lag ?? null) : undefined;
  const position = {
    topic,
    partition,
    leader,
    committed: commit?.committed ?? null,
    start,
    end,
    shareLag,
  };
  return {
    ...position,
    lag: lagIn(position),
    unread: unreadIn(position),
    ahead: null as Counted | null,
  };
}
