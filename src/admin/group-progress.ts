/**
 * How far groups have come. It works with thousands of groups, a few at a time. What fails stays
 * unknown, and does not hide the rest.
 */
import { chunksOf } from '../base/chunks-of';
import { groupBy } from '../base/group-by';
import type { NodeId, Offset, TopicPartition } from '../base/ids';
import { nextTurn } from '../base/next-turn';
import { eachInTurns } from '../base/steps';
import { ChannelError } from '../client/channel';
import { Errors } from '../protocol/errors';
import { type Backlog, BacklogReader, type Probe } from './backlog';
import {
  type ClusterClient,
  checked,
  isRequestError,
  isTemporary,
  orError,
  partitionName,
  type RequestError,
} from './cluster-client';
import { type GroupOffset, offsetsOfGroups } from './group-offsets';
import { DESCRIBE, type GroupDescription, type GroupType } from './groups';
import { LATEST, offsetsOnLeader, type PartitionState, partitionsInTopic } from './partitions';

export interface PartitionFigures extends TopicPartition {
  /** Null if the group has not committed. */
  readonly committed: bigint | null;
  /** The high watermark. Null if no leader has told it. */
  readonly end: Offset | null;
  /** Kafka's figure, as in `lag.ts`. */
  readonly lag: number | null;
  /** Null if there is no lag, or if it was not looked at. */
  readonly backlog: Backlog | null;
}

export interface GroupProgress {
  readonly description: GroupDescription;
  /** Each partition that is assigned to a member or has a committed offset. */
  readonly partitions: readonly PartitionFigures[];
  /** Members subscribe to them, but they do not exist. */
  readonly missingTopics: readonly string[];
}

/** So many topics or partitions fit into one turn of the event loop, here and on the broker. */
const ITEMS_PER_TURN = 250;
const MAX_PROBES = 2_000;
/** Each one reads from a log. */
const PROBES_PER_REQUEST = 25;

/** For one look at the cluster: it asks only once for each topic. */
export class ProgressReader {
  /** Null if the topic does not exist. */
  readonly #topics = new Map<string, ReadonlyMap<number, PartitionState> | null>();
  /** Each further request to these brokers would wait for its timeout again. */
  readonly #silent = new Map<NodeId, ChannelError>();
  readonly #backlogs: BacklogReader;

  /** The backlog of a group is read only if none of its partitions lags by more than `maxLag`. */
  constructor(
    private readonly client: ClusterClient,
    private readonly maxLag: number,
  ) {
    this.#backlogs = new BacklogReader(client);
  }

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

  /** Rejects only if no broker describes the topics. */
  async of(
    groups: readonly { description: GroupDescription; offsets: Iterable<GroupOffset> }[],
  ): Promise<GroupProgress[]> {
    const all = [];
    const topics = new Set<string>();
    for (const { description, offsets } of groups) {
      const read = new Map<string, TopicPartition & Partial<GroupOffset>>();
      const subscribed = new Set<string>();
      const add = (one: TopicPartition) => {
        read.set(partitionName(one), one);
        topics.add(one.topic);
      };
      for (const { assignment, subscribedTopics } of description.members) {
        await this.#each(assignment, add);
        for (const topic of subscribedTopics) subscribed.add(topic);
      }
      await this.#each(offsets, add);
      for (const topic of subscribed) topics.add(topic);
      all.push({ description, partitions: [...read.values()], subscribed: [...subscribed] });
    }
    await this.#readTopics([...topics].filter((topic) => !this.#topics.has(topic)));
    // An end that was read before these offsets would make the lag too low.
    const ends = await this.#readEnds(all.flatMap((one) => one.partitions));
    const progress = [];
    for (const { description, partitions, subscribed } of all) {
      progress.push({
        description,
        partitions: await this.#each(partitions, (one) => figuresOf(one, description.type, ends)),
        missingTopics: subscribed.filter((topic) => this.#topics.get(topic) === null),
      });
    }
    await this.#addBacklogs(
      // The start offset of a share group can be far before its first unfinished record.
      progress.flatMap(({ partitions, description }) =>
        description.type !== 'share' && partitions.every(({ lag }) => (lag ?? 0) <= this.maxLag)
          ? partitions
          : [],
      ),
    );
    return progress;
  }

  async #readTopics(names: readonly string[]): Promise<void> {
    for (const some of chunksOf(names, ITEMS_PER_TURN / 5)) {
      const metadata = await this.client.metadata(some);
      for (const topic of metadata.topics) {
        const { name, errorCode } = topic;
        const partitions = new Map<number, PartitionState>();
        await this.#each(partitionsInTopic(topic), (one) => partitions.set(one.partition, one));
        const isMissing =
          errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION ||
          errorCode === Errors.INVALID_TOPIC_EXCEPTION;
        this.#topics.set(name ?? '', isMissing ? null : partitions);
      }
      await nextTurn(this.client.platform.clock);
    }
  }

  /** Undefined unless the partition has a leader. */
  #stateOf({ topic, partition }: TopicPartition): PartitionState | undefined {
    const state = this.#topics.get(topic)?.get(partition);
    return state !== undefined && state.leader >= 0 ? state : undefined;
  }

  /** By `partitionName`. A partition is missing if no leader has told its end. */
  async #readEnds(partitions: readonly TopicPartition[]): Promise<Map<string, Offset>> {
    const ends = new Map<string, Offset>();
    const states = new Set<PartitionState>();
    await this.#each(partitions, (one) => {
      const state = this.#stateOf(one);
      if (state !== undefined) states.add(state);
    });
    await this.#askLeaders([...states], async (leader, led) => {
      for (const [one, found] of await offsetsOnLeader(this.client, leader, led, LATEST)) {
        if (found.errorCode === Errors.NONE) ends.set(partitionName(one), found.offset);
      }
    });
    return ends;
  }

  async #addBacklogs(
    partitions: (PartitionFigures & { backlog: Backlog | null })[],
  ): Promise<void> {
    const probes = new Map<Probe, { backlog: Backlog | null }>();
    await this.#each(partitions, (one) => {
      const state = one.lag && probes.size < MAX_PROBES ? this.#stateOf(one) : undefined;
      if (state === undefined || one.end === null) return;
      probes.set({ ...state, offset: Number(one.committed), end: one.end }, one);
    });
    await this.#askLeaders([...probes.keys()], async (_leader, led) => {
      for (const some of chunksOf(led, PROBES_PER_REQUEST)) await this.#backlogs.read(some);
    });
    await this.#each(probes, ([probe, one]) => {
      one.backlog = this.#backlogs.get(probe) ?? null;
    });
  }

  /** If a leader fails, what it should have told stays unknown. */
  async #askLeaders<Item extends PartitionState>(
    items: readonly Item[],
    ask: (leader: NodeId, led: Item[]) => Promise<void>,
  ): Promise<void> {
    const byLeader = groupBy(items, ({ leader }) => leader);
    await Promise.all(
      Array.from(byLeader, async ([leader, led]) => {
        for (const some of chunksOf(led, ITEMS_PER_TURN))
          await this.#ask(leader, () => ask(leader, some));
      }),
    );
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
  one: TopicPartition & Partial<GroupOffset>,
  type: GroupType,
  ends: ReadonlyMap<string, Offset>,
) {
  const { topic, partition, committed = null } = one;
  const end = ends.get(partitionName(one)) ?? null;
  const distance = committed === null || end === null ? null : Math.max(0, end - Number(committed));
  const lag = type === 'share' ? (one.lag ?? null) : distance;
  return { topic, partition, committed, end, lag, backlog: null as Backlog | null };
}
