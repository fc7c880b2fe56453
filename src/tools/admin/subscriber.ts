/** A consumer that either joins a group or reads one assigned partition. */
import { deferred } from '../../base/deferred';
import type { Offset, TopicPartition } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import type { BatchRecord } from '../../protocol/records/record';
import { type ClusterClient, checked, NotFoundError, partitionName } from './cluster-client';
import { describeConnectError, isRetriableConnectError } from './connect-errors';
import { type Fetched, Fetcher } from './fetcher';
import { GroupMember } from './group-member';
import { committedOffsets } from './offsets';
import { offsetRanges, type PartitionState, partitionsOfAll } from './partitions';

export interface SubscriberOptions {
  /** A pattern never matches internal topics. */
  readonly topics: string | RegExp;
  readonly mayCreate: boolean;
  /** The group to join, or one partition to read without a group. */
  readonly source: GroupSource | { readonly partition: number; readonly offset: Start };
  /** Where to start without a valid offset. With `none`, that is a NotFoundError. */
  readonly reset: 'earliest' | 'latest' | 'none';
  readonly isReadCommitted: boolean;
  /** Called for each failure after which the subscriber continues. */
  warn(message: string): void;
}

interface GroupSource {
  readonly group: string;
  readonly sessionTimeoutMs: number;
  /** Undefined if it never commits. */
  readonly commitIntervalMs: number | undefined;
}

type Start = Offset | 'earliest' | 'latest';

export interface Received extends TopicPartition {
  readonly record: BatchRecord;
}

const PAUSE_MS = 100;

export class Subscriber {
  readonly #member: GroupMember | undefined;
  readonly #commitIntervalMs: number | undefined;
  /** Ends the pending `poll`. */
  #interrupt = (): void => undefined;
  #isStopped = false;
  /** Undefined until the partitions are known, and during a rebalance. */
  #fetcher: Fetcher | undefined;
  /** By `partitionName`. */
  #starts = new Map<string, Start>();
  #commitAtMs = 0;
  #isIdle = false;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: SubscriberOptions,
  ) {
    const { source } = options;
    if (!('group' in source)) return;
    this.#member = new GroupMember(client, { ...source, topics: () => this.#topics() });
    this.#commitIntervalMs = source.commitIntervalMs;
  }

  /**
   * Waits for records, however long the cluster is unavailable, and returns at most `max`. They
   * count as consumed with the next call, or with `close`. Returns none after `stop`.
   */
  async poll(max: number): Promise<Received[]> {
    while (!this.#isStopped) {
      const turn = deferred<Fetched[]>();
      this.#interrupt = () => turn.resolve([]);
      this.#fetch()
        .catch((error: Error) => {
          if (!isRetriableConnectError(error)) throw error;
          if (!this.#isStopped) this.options.warn(describeConnectError(error));
          return this.#pause();
        })
        .then(turn.resolve, turn.reject);
      const received: Received[] = [];
      for (const result of await turn.promise) {
        const { topic, partition } = result;
        const records = this.#fetcher?.advance(result, max - received.length) ?? [];
        for (const record of records) received.push({ topic, partition, record });
      }
      this.#isIdle = received.length === 0;
      if (!this.#isIdle) return received;
    }
    return [];
  }

  stop(): void {
    this.#isStopped = true;
    this.#interrupt();
  }

  /** Leaves the group. Without `commits`, the records since the last commit are read again. */
  async close({ commits }: { readonly commits: boolean }): Promise<void> {
    this.stop();
    if (commits) await this.client.retry(() => this.#commit());
    await this.#member?.leave();
  }

  async #fetch(): Promise<Fetched[]> {
    if (this.#fetcher !== undefined && (await this.#member?.mustJoin())) {
      await this.#commit();
      // Without commits, only this member knows its positions.
      const kept = this.#commitIntervalMs === undefined ? this.#fetcher.cursors : [];
      this.#starts = new Map(Array.from(kept, ([name, { offset }]) => [name, offset]));
      this.#fetcher = undefined;
    }
    // A member that has left must not join again.
    if (this.#isStopped) return [];
    this.#fetcher ??= this.#newFetcher(await this.#assignment());
    if (this.client.platform.clock.monotonicMs() >= this.#commitAtMs) await this.#commit();
    const results = await this.#fetcher.fetch(this.#isIdle);
    return results.length > 0 ? results : this.#pause();
  }

  async #pause(): Promise<Fetched[]> {
    await this.client.platform.clock.sleep(PAUSE_MS);
    return [];
  }

  async #commit(): Promise<void> {
    if (this.#commitIntervalMs === undefined) return;
    if (!(await this.#member?.commit(this.#fetcher?.cursors.values() ?? []))) {
      this.options.warn('the group rebalanced, so another member may read some messages again');
    }
    this.#commitAtMs = this.client.platform.clock.monotonicMs() + this.#commitIntervalMs;
  }

  /** The names of the subscribed topics, sorted. */
  async #topics(): Promise<string[]> {
    const { topics, mayCreate } = this.options;
    if (typeof topics === 'string') {
      checked((await this.client.metadata([topics], mayCreate)).topics[0], `topic ${topics}`);
      return [topics];
    }
    const all = (await this.client.metadata(null)).topics.filter((one) => !one.isInternal);
    return all.flatMap(({ name }) => (name && topics.test(name) ? [name] : [])).sort();
  }

  /** Also finds out where to start. */
  async #assignment(): Promise<TopicPartition[]> {
    const { source } = this.options;
    if ('partition' in source) {
      const [topic = ''] = await this.#topics();
      const only = { topic, partition: source.partition };
      this.#starts.set(partitionName(only), source.offset);
      return [only];
    }
    const assigned = (await this.#member?.join()) ?? [];
    for (const [name, { offset }] of await committedOffsets(this.client, source.group)) {
      if (!this.#starts.has(name)) this.#starts.set(name, offset);
    }
    return assigned;
  }

  #newFetcher(assigned: readonly TopicPartition[]): Fetcher {
    const names = new Set(assigned.map(partitionName));
    const topics = assigned.map(({ topic }) => topic);
    return new Fetcher(this.client, {
      follows: true,
      isReadCommitted: this.options.isReadCommitted,
      partitions: async () => {
        const all = await partitionsOfAll(this.client, topics);
        const found = all.filter((one) => names.has(partitionName(one)));
        if (found.length === names.size) return found;
        const message = `not all of the partitions ${[...names].join(', ')} exist`;
        throw new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION, message);
      },
      starts: (added) => this.#startsIn(added),
      lostPosition: (partition) => this.#starts.delete(partitionName(partition)),
    });
  }

  async #startsIn(added: readonly PartitionState[]) {
    const { reset, isReadCommitted } = this.options;
    const ranges = await offsetRanges(this.client, added, isReadCommitted);
    return Array.from(ranges, ([name, range]) => {
      const start = this.#starts.get(name) ?? reset;
      if (start === 'none') throw new NotFoundError(`there is no valid offset for ${name}`);
      const ends = { earliest: range.start, latest: range.end };
      return { ...range, offset: typeof start === 'number' ? start : ends[start] };
    });
  }
}
