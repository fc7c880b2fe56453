/**
 * How far groups have come. It works with thousands of groups, a few at a time. What fails stays
 * unknown, and does not hide the rest.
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
import { type Count, lagIn, type Place, unreadIn, unreadRange } from './lag';
import {
  EARLIEST,
  LATEST,
  offsetsOnLeader,
  type PartitionState,
  partitionsInTopic,
} from './partitions';
import { type Counted, POLLING_BUDGET, RecordCounter } from './record-counter';

export interface PartitionLag extends TopicPartition, Place {
  readonly committed: bigint | null;
  /** -1 if there is none. Null if the partition does not exist. */
  readonly leader: NodeId | null;
  /** Kafka's figure. */
  readonly lag: number | null;
  readonly unread: Count | null;
  /** What follows the committed offset. Null if nothing does, or if it was not looked at. */
  readonly ahead: Counted | null;
}

export interface GroupProgress {
  readonly description: GroupDescription;
  /** All partitions of the topics that have a subscriber or an offset in the group. */
  readonly partitions: readonly PartitionLag[];
  /** Members subscribe to them, but they do not exist. */
  readonly missingTopics: readonly string[];
}

/** So many topics or partitions fit into one turn of the event loop, here and on the broker. */
const ITEMS_PER_TURN = 250;

/** One group. What a leader does not tell stays unknown, and `failure` says why. */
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

/** For one look at the cluster: it asks only once for each topic. */
export class ProgressReader {
  /** The last error with which a leader did not tell an offset. */
  failure: RequestError | undefined;
  /** Null if the topic does not exist. */
  readonly #topics = new Map<string, readonly PartitionState[] | null>();
  readonly #starts = new Map<PartitionState, Offset>();
  /** Each further request to these brokers would wait for its timeout again. */
  readonly #silent = new Map<NodeId, ChannelError>();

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
    const found = await this.#ask(coordinator, async () => ({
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
        return figuresOf({ ...state, start, end }, type, commit);
      });
      // Nothing is left to read in a partition that does not exist any more.
      for (const commit of commits.values()) {
        const place = { ...commit, leader: null, start: null, end: null };
        partitions.push({ ...figuresOf(place, type, commit), unread: { count: 0, isExact: true } });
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
        // Each topic has this partition. It keeps a hidden topic from counting as read.
        const hidden = { topic: name ?? '', partition: 0, leader: -1, replicas: [], isr: [] };
        if (partitions.length === 0) partitions.push(hidden);
        this.#topics.set(name ?? '', isMissing ? null : partitions);
      }
      await nextTurn(this.client.platform.clock);
    }
  }

  /** If a leader fails, what it should have told stays unknown. */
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
          const result = await this.#ask(leader, () => read(leader, some));
          if (isRequestError(result)) this.failure = result;
        }
      }),
    );
  }

  /** Replaces the upper bounds by exact counts, as far as the counter can afford it. */
  async #count(partitions: readonly ReturnType<typeof figuresOf>[]): Promise<void> {
    const { counter, maxOffsets } = this;
    for (const some of chunksOf(partitions, ITEMS_PER_TURN)) {
      if (counter === undefined || counter.isExhausted) return;
      const ranges = some.flatMap((figures) => {
        const { topic, partition, leader } = figures;
        const range = unreadRange(figures);
        const offsets = range === null ? 0 : range.to - range.from;
        if (range === null || leader === null || offsets === 0 || offsets > maxOffsets) return [];
        return { topic, partition, leader, ...range, figures };
      });
      const counted = await counter.count(ranges);
      for (const [index, { figures }] of ranges.entries()) {
        const ahead = counted[index] as Counted;
        // Whether a share group gets these records depends on a setting of the group.
        const mayGetAborted = figures.shareLag !== undefined && ahead.aborted + ahead.open > 0;
        const unread = unreadIn(figures, ahead, mayGetAborted);
        figures.unread = unread && mayGetAborted ? { ...unread, isExact: false } : unread;
        figures.ahead = ahead;
      }
      await nextTurn(this.client.platform.clock);
    }
  }

  async #ask<T>(nodeId: NodeId, attempt: () => Promise<T>): Promise<T | RequestError> {
    const result = this.#silent.get(nodeId) ?? (await orError(attempt));
    if (result instanceof ChannelError && isTemporary(result)) this.#silent.set(nodeId, result);
    await nextTurn(this.client.platform.clock);
    return result;
  }

  #each<Item, Result>(items: Iterable<Item>, each: (item: Item) => Result): Promise<Result[]> {
    return eachInTurns(this.client.platform.clock, items, each);
  }
}

function figuresOf(
  known: Pick<PartitionLag, 'topic' | 'partition' | 'leader' | 'start' | 'end'>,
  type: GroupType,
  commit: GroupOffset | undefined,
) {
  const { topic, partition, leader, start, end } = known;
  const shareLag = type === 'share' ? (commit?.lag ?? null) : undefined;
  const place = {
    topic,
    partition,
    leader,
    committed: commit?.committed ?? null,
    start,
    end,
    shareLag,
  };
  return { ...place, lag: lagIn(place), unread: unreadIn(place), ahead: null as Counted | null };
}
