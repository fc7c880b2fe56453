/**
 * The consumer behind `kafka-console-consumer`. It either joins a group or reads one partition.
 * Unlike `consumer.ts`, it can commit offsets, and it waits for an unavailable cluster forever.
 */

import { deferred } from '../../base/deferred';
import type { Offset, TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { ApiError, Errors } from '../../protocol/errors';
import type { BatchRecord } from '../../protocol/records/record';
import { type ClusterClient, checkResult, NotFoundError, toPartitionName } from './cluster-client';
import { describeConnectError, isRetriableConnectError } from './connect-errors';
import { type Cursor, Fetcher, type FetchResult } from './fetcher';
import { GroupMember } from './group-member';
import { fetchCommittedOffsets } from './offsets';
import { fetchOffsetRanges, fetchPartitionsOfTopics, type PartitionState } from './partitions';

export interface SubscriberOptions {
  /**
   * One topic, or a pattern. A pattern needs a group, must not have the stateful flags `g` and `y`,
   * and never matches internal topics.
   */
  readonly topics: string | RegExp;
  /** Whether the cluster may create the topic if it does not exist. */
  readonly mayCreate: boolean;
  /** The group to join, or one partition to read without a group. */
  readonly source: GroupSource | PartitionSource;
  /** Where to start without a valid offset. With `none`, `poll` rejects with a NotFoundError. */
  readonly reset: 'earliest' | 'latest' | 'none';
  /** Whether to leave out the records of open and aborted transactions. */
  readonly isReadCommitted: boolean;
  /** Called for each failure after which the subscriber continues. */
  warn(message: string): void;
}

interface GroupSource {
  readonly group: string;
  readonly sessionTimeoutMs: number;
  /** Undefined disables commits. */
  readonly commitIntervalMs: number | undefined;
}

interface PartitionSource {
  readonly partition: number;
  readonly offset: StartOffset;
}

type StartOffset = Offset | 'earliest' | 'latest';

/** A record, and the partition that it comes from. */
export interface ReceivedRecord extends TopicPartition {
  readonly record: BatchRecord;
}

/** The pause after a failure, and while there is no partition to fetch. */
const BACKOFF_MS = 100;

/** Reads records with `poll`, which also sends the heartbeats and commits that are due. */
export class Subscriber {
  /** Undefined if the subscriber has no group. */
  readonly #member: GroupMember | undefined;
  readonly #commitIntervalMs: number | undefined;
  #interruptPoll: (() => void) | undefined;
  #isStopped = false;
  /** Undefined until the partitions are known, and during a rebalance. */
  #fetcher: Fetcher | undefined;
  /** Where the fetcher starts, by partition name. `options.reset` applies to other partitions. */
  readonly #startOffsets = new Map<string, StartOffset>();
  #nextCommitMs = 0;
  /** A fetch waits only after an empty one, so that idle leaders do not delay the others. */
  #wasLastFetchEmpty = false;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: SubscriberOptions,
  ) {
    const { source } = options;
    if ('group' in source) {
      this.#member = new GroupMember(client, { ...source, listTopics: () => this.#listTopics() });
      this.#commitIntervalMs = source.commitIntervalMs;
    }
  }

  /**
   * Waits for records, however long the cluster is unavailable, and returns at most `maxRecords`.
   * They count as consumed with the next call, or with `close`. Returns none after `stop`.
   */
  async poll(maxRecords: number): Promise<ReceivedRecord[]> {
    while (!this.#isStopped) {
      const results = await this.#fetchUntilInterrupted();
      const records = this.#takeRecords(results, maxRecords);
      this.#wasLastFetchEmpty = records.length === 0;
      if (records.length > 0) return records;
    }
    return [];
  }

  /** Makes the pending `poll` and all later ones return at once. */
  stop(): void {
    this.#isStopped = true;
    this.#interruptPoll?.();
  }

  /**
   * Leaves the group. Without `commits`, the records since the last commit are read again. If the
   * commit fails, it rejects without leaving, and the member's session expires instead.
   */
  async close(options: { readonly commits: boolean }): Promise<void> {
    this.stop();
    if (options.commits) await this.client.retry(() => this.#commit());
    await this.#member?.leave();
  }

  /** Resolves with no results if `stop` is called first. The fetch then ends in the background. */
  #fetchUntilInterrupted(): Promise<FetchResult[]> {
    const outcome = deferred<FetchResult[]>();
    this.#interruptPoll = () => outcome.resolve([]);
    this.#fetchOrBackOff().then(outcome.resolve, outcome.reject);
    return outcome.promise;
  }

  async #fetchOrBackOff(): Promise<FetchResult[]> {
    try {
      const results = await this.#fetch();
      // A partition without new records has a result too, so an idle topic causes no pause.
      if (results.length > 0 || this.#isStopped) return results;
    } catch (error) {
      if (!isRetriableConnectError(error)) throw error;
      if (!this.#isStopped) this.options.warn(describeConnectError(error));
    }
    await this.client.platform.clock.sleep(BACKOFF_MS);
    return [];
  }

  async #fetch(): Promise<FetchResult[]> {
    if (this.#fetcher !== undefined) {
      const status = await this.#member?.heartbeat();
      if (status === 'rejoin') await this.#revokePartitions(this.#fetcher);
    }
    // A member that has left must not join again.
    if (this.#isStopped) return [];

    if (this.#fetcher === undefined) {
      const partitions = await this.#acquirePartitions();
      this.#fetcher = this.#createFetcher(partitions);
    }
    if (this.client.platform.clock.monotonicMs() >= this.#nextCommitMs) await this.#commit();
    return this.#fetcher.fetch({ mayWait: this.#wasLastFetchEmpty });
  }

  #takeRecords(results: readonly FetchResult[], maxRecords: number): ReceivedRecord[] {
    if (this.#fetcher === undefined) return [];
    const records: ReceivedRecord[] = [];
    for (const result of results) {
      for (const record of this.#fetcher.advance(result, maxRecords - records.length)) {
        records.push({ topic: result.topic, partition: result.partition, record });
      }
    }
    return records;
  }

  async #commit(): Promise<void> {
    if (this.#member === undefined || this.#commitIntervalMs === undefined) return;
    const positions = this.#fetcher?.cursors.values() ?? [];
    const wasAccepted = await this.#member.commit(positions);
    if (!wasAccepted) {
      this.options.warn('the group rebalanced, so another member may read some messages again');
    }
    this.#nextCommitMs = this.client.platform.clock.monotonicMs() + this.#commitIntervalMs;
  }

  /** Lists the names of the subscribed topics, sorted. */
  async #listTopics(): Promise<string[]> {
    const subscription = this.options.topics;
    if (typeof subscription === 'string') {
      await this.#ensureTopicExists(subscription);
      return [subscription];
    }

    const { topics } = await this.client.fetchMetadata(null);
    const names: string[] = [];
    for (const { name, isInternal } of topics) {
      if (!isInternal && name && subscription.test(name)) names.push(name);
    }
    return names.sort();
  }

  /** Lets the cluster create the topic if that is allowed, and rejects while it is missing. */
  async #ensureTopicExists(topic: string): Promise<void> {
    const { mayCreate } = this.options;
    const { topics } = await this.client.fetchMetadata([topic], { mayCreate });
    checkResult(topics[0], `topic ${topic}`);
  }

  /**
   * Returns the partitions to read, and stores their start offsets. A subscriber with a group joins
   * it to get them.
   */
  async #acquirePartitions(): Promise<TopicPartition[]> {
    const { source } = this.options;
    if ('partition' in source) {
      const topic = this.options.topics;
      invariant(typeof topic === 'string', 'a single partition is never combined with a pattern');
      await this.#ensureTopicExists(topic);
      const partition = { topic, partition: source.partition };
      this.#startOffsets.set(toPartitionName(partition), source.offset);
      return [partition];
    }

    invariant(this.#member !== undefined, 'a subscriber with a group has a member');
    const partitions = await this.#member.join();
    for (const [name, { offset }] of await fetchCommittedOffsets(this.client, source.group)) {
      // The positions that `#revokePartitions` has kept take precedence over the group's offsets.
      if (!this.#startOffsets.has(name)) this.#startOffsets.set(name, offset);
    }
    return partitions;
  }

  /** Saves the positions before a rebalance, and discards the fetcher. */
  async #revokePartitions(fetcher: Fetcher): Promise<void> {
    await this.#commit();
    this.#startOffsets.clear();
    // Without commits, the group does not have the positions, so this member must keep them.
    if (this.#commitIntervalMs === undefined) {
      for (const [name, { offset }] of fetcher.cursors) this.#startOffsets.set(name, offset);
    }
    this.#fetcher = undefined;
  }

  #createFetcher(assignment: readonly TopicPartition[]): Fetcher {
    return new Fetcher(this.client, {
      stopsAtEnd: false,
      isReadCommitted: this.options.isReadCommitted,
      listPartitions: () => this.#findLeaders(assignment),
      createCursors: (partitions) => this.#createCursors(partitions),
      onOffsetOutOfRange: (partition) => this.#startOffsets.delete(toPartitionName(partition)),
    });
  }

  async #findLeaders(assignment: readonly TopicPartition[]): Promise<PartitionState[]> {
    const names = new Set(assignment.map(toPartitionName));
    const topics = assignment.map(({ topic }) => topic);
    const allPartitions = await fetchPartitionsOfTopics(this.client, topics);
    const partitions = allPartitions.filter((partition) => names.has(toPartitionName(partition)));
    if (partitions.length === names.size) return partitions;

    // This error is retriable, so `poll` warns and waits for the partitions to appear.
    const message = `not all of the partitions ${[...names].join(', ')} exist`;
    throw new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, message);
  }

  async #createCursors(partitions: readonly PartitionState[]): Promise<Cursor[]> {
    const { reset, isReadCommitted } = this.options;
    const ranges = await fetchOffsetRanges(this.client, partitions, { isReadCommitted });
    return Array.from(ranges, ([name, range]) => {
      const start = this.#startOffsets.get(name) ?? reset;
      if (start === 'none') throw new NotFoundError(`there is no valid offset for ${name}`);
      if (start === 'earliest') return { ...range, offset: range.start };
      if (start === 'latest') return { ...range, offset: range.end };
      return { ...range, offset: start };
    });
  }
}
