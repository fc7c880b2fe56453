/**
 * Counts the records in ranges of logs. Subtracting offsets is not enough, because transaction
 * markers, aborted records and the gaps of compaction also have offsets. This file schedules the
 * fetches within a budget, and `range-counter.ts` counts the batches that they return.
 */
import { chunksOf } from '../../base/chunks-of';
import { addTo, groupBy } from '../../base/group-by';
import type { NodeId } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import type { RequestDraft } from '../../protocol/api';
import { Fetch } from '../../protocol/apis/fetch';
import { Errors } from '../../protocol/errors';
import {
  type ClusterClient,
  catchRequestError,
  isRequestError,
  type RequestError,
  ResponseError,
  toPartitionName,
} from './cluster-client';
import { type FetchResult, toFetchResults } from './fetcher';
import { type CountResult, type LogRange, RangeCounter } from './range-counter';

/** How much a counter may read. */
export interface Budget {
  /** The total size of the fetched batches. */
  readonly bytes: number;
  /** The number of Fetch requests. */
  readonly requests: number;
  /** A range that seems to be larger than this is read only up to its first committed record. */
  readonly rangeBytes: number;
}

const MIB = 1024 * 1024;
/** This budget suits a page that polls every few seconds. */
export const POLLING_BUDGET: Budget = { bytes: 8 * MIB, requests: 256, rangeBytes: MIB };
/** This budget reads as much as it takes to tell whether a range is empty. */
export const EMPTINESS_CHECK_BUDGET: Budget = {
  bytes: Infinity,
  requests: Infinity,
  rangeBytes: MIB,
};

/** The first fetch is small: most ranges are either short or too long to read completely. */
const FIRST_FETCH_BYTES = 16 * 1024;
const MAX_RESPONSE_BYTES = 512 * 1024;
const RANGES_PER_REQUEST = 25;

/**
 * Counts ranges until its budget is spent, so create one per poll. Offsets that it cannot read, or
 * that exceed the budget, stay `unseen`.
 */
export class RecordCounter {
  #failure: RequestError | undefined;
  readonly #countersByRange = new Map<string, RangeCounter>();
  /** The counter skips these brokers, because each request would time out again. */
  readonly #unresponsiveBrokers = new Set<NodeId>();
  #fetchedBytes = 0;
  #requestCount = 0;

  constructor(
    private readonly client: ClusterClient,
    private readonly budget: Budget,
  ) {}

  /** The last error of a request or of a partition. */
  get failure(): RequestError | undefined {
    return this.#failure;
  }

  /** Whether the budget is spent, so that `count` would send no more requests. */
  get isExhausted(): boolean {
    return this.#fetchedBytes >= this.budget.bytes || this.#requestCount >= this.budget.requests;
  }

  /**
   * Returns a result for each range, in order. Ranges with the same partition and offsets share the
   * result of the first one, also across calls, and even if that result is incomplete.
   */
  async count(ranges: readonly LogRange[]): Promise<CountResult[]> {
    const counters: RangeCounter[] = [];
    const newCountersByLeader = new Map<NodeId, RangeCounter[]>();
    for (const range of ranges) {
      const key = `${toPartitionName(range)} ${range.from} ${range.to}`;
      let counter = this.#countersByRange.get(key);
      if (counter === undefined) {
        counter = new RangeCounter(range);
        this.#countersByRange.set(key, counter);
        if (range.from < range.to) addTo(newCountersByLeader, range.leader, counter);
      }
      counters.push(counter);
    }

    await Promise.all(
      Array.from(newCountersByLeader, ([leader, newCounters]) =>
        this.#readInRounds(leader, newCounters),
      ),
    );
    return counters.map((counter) => counter.getResult());
  }

  /** Works in rounds, so that each range gets its first bytes before any gets more. */
  async #readInRounds(leader: NodeId, counters: readonly RangeCounter[]): Promise<void> {
    let activeCounters = counters;
    while (activeCounters.length > 0) {
      const countersByIsolation = groupBy(activeCounters, (counter) => counter.isolationLevel);
      for (const [isolationLevel, group] of countersByIsolation) {
        for (const chunk of chunksOf(group, RANGES_PER_REQUEST)) {
          if (this.isExhausted || this.#unresponsiveBrokers.has(leader)) return;
          await this.#readOnce(leader, chunk, isolationLevel);
          await nextTurn(this.client.platform.clock);
        }
      }
      activeCounters = activeCounters.filter((counter) =>
        counter.needsFetch(this.budget.rangeBytes),
      );
    }
  }

  /** Sends one Fetch, and stops the counters for which another would be useless. */
  async #readOnce(
    leader: NodeId,
    counters: readonly RangeCounter[],
    isolationLevel: number,
  ): Promise<void> {
    // A request can name a partition only once, so all but its last range wait for a later round.
    const countersByName = new Map(
      counters.map((counter) => [toPartitionName(counter.range), counter]),
    );
    const request = createFetchRequest([...countersByName.values()], isolationLevel);
    const results = await this.#tryFetch(leader, request);

    const successfulNames = new Set<string>();
    let hasAnyAdvanced = false;
    for (const result of results) {
      const name = toPartitionName(result);
      this.#fetchedBytes += result.records?.length ?? 0;
      if (result.errorCode !== Errors.NONE) {
        this.#failure = new ResponseError(result.errorCode, `partition ${name}`);
        continue;
      }
      successfulNames.add(name);
      const hasAdvanced = countersByName.get(name)?.add(result);
      if (hasAdvanced) hasAnyAdvanced = true;
    }

    // A partition gets no batch if others have filled the response. If none got one, none will.
    for (const [name, counter] of countersByName) {
      if (!hasAnyAdvanced || !successfulNames.has(name)) counter.stop();
    }
  }

  /** Records the error and returns no results if the request fails. */
  async #tryFetch(leader: NodeId, request: RequestDraft<typeof Fetch>): Promise<FetchResult[]> {
    this.#requestCount += 1;
    const response = await catchRequestError(() =>
      this.client.sendToBroker(leader, Fetch, request),
    );
    if (!isRequestError(response)) return toFetchResults(response);

    this.#failure = response;
    if (response instanceof ChannelError) this.#unresponsiveBrokers.add(leader);
    return [];
  }
}

function createFetchRequest(
  counters: readonly RangeCounter[],
  isolationLevel: number,
): RequestDraft<typeof Fetch> {
  const countersByTopic = groupBy(counters, ({ range }) => range.topic);
  const topics = Array.from(countersByTopic, ([topic, topicCounters]) => ({
    topic,
    partitions: topicCounters.map(({ range, nextOffset, bytesRead }) => ({
      partition: range.partition,
      fetchOffset: BigInt(nextOffset),
      partitionMaxBytes: bytesRead === 0 ? FIRST_FETCH_BYTES : MAX_RESPONSE_BYTES,
    })),
  }));
  return { maxWaitMs: 0, minBytes: 1, maxBytes: MAX_RESPONSE_BYTES, isolationLevel, topics };
}
