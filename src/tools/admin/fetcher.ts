/**
 * Fetches partitions from their leaders, and keeps the position in each of them. `consumer.ts` and
 * `subscriber.ts` build on it, and decide which partitions to read and where to start.
 */
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset, TopicPartition } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { ResponseOf } from '../../protocol/api';
import { Fetch } from '../../protocol/apis/fetch';
import { ApiError, Errors } from '../../protocol/errors';
import { baseOffset } from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { deliveredBatches } from '../../protocol/records/fetched';
import { type BatchRecord, readRecords } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import { type ClusterClient, checkResult, nestByTopic, toPartitionName } from './cluster-client';
import { ISOLATION_LEVELS, type PartitionState } from './partitions';

/** The next offset to read in a partition, and where to stop. */
export interface Cursor extends TopicPartition {
  offset: Offset;
  /** The exclusive end. Without `stopsAtEnd`, the fetcher replaces it with Infinity. */
  readonly end: Offset;
}

export interface FetcherOptions {
  /** Lists the partitions to read. The fetcher calls it periodically, and after each failure. */
  listPartitions(): Promise<PartitionState[]>;
  /** Returns a cursor for each of these partitions, which are new or were out of range. */
  createCursors(partitions: readonly PartitionState[]): Promise<readonly Cursor[]>;
  /** Called if the next offset no longer exists. */
  onOffsetOutOfRange(partition: TopicPartition, offset: Offset): void;
  /** Whether to stop at the `end` of each cursor, instead of waiting for new records. */
  readonly stopsAtEnd: boolean;
  /** Whether to leave out the records of open and aborted transactions. */
  readonly isReadCommitted: boolean;
}

type FetchResponse = ResponseOf<typeof Fetch>;

/** The part of a Fetch response that concerns one partition. */
export type FetchResult = TopicPartition & FetchResponse['responses'][number]['partitions'][number];

interface FetchParameters {
  readonly maxWaitMs: number;
  readonly isReadCommitted: boolean;
}

const MAX_WAIT_MS = 250;
const MAX_PARTITION_BYTES = 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * MAX_PARTITION_BYTES;
/** How often to check for new partitions. */
const METADATA_MAX_AGE_MS = 5_000;
/** A deadline that has always passed. */
const IMMEDIATELY = -Infinity;

/** Reads in two steps: `fetch` gets the bytes, and `advance` decodes them and moves a cursor. */
export class Fetcher {
  readonly #cursors = new Map<string, Cursor>();
  #partitions: PartitionState[] = [];
  /** The monotonic time at which to look up the partitions again. */
  #refreshAtMs = IMMEDIATELY;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: FetcherOptions,
  ) {}

  /** Whether every cursor has reached its end. Only meaningful after the first fetch. */
  get isDone(): boolean {
    return this.#unfinishedPartitions.length === 0;
  }

  /** The current positions, keyed by partition name. */
  get cursors(): ReadonlyMap<string, Readonly<Cursor>> {
    return this.#cursors;
  }

  /**
   * Fetches once from all leaders. With `mayWait`, a leader without new records waits briefly for
   * some. Moves no cursor, so a failure loses no record.
   */
  fetch({ mayWait }: { readonly mayWait: boolean }): Promise<FetchResult[]> {
    const halfTimeoutMs = Math.floor(this.client.timeoutMs / 2);
    const maxWaitMs = mayWait ? Math.min(MAX_WAIT_MS, halfTimeoutMs) : 0;
    return this.#fetchAll({ maxWaitMs, isReadCommitted: this.options.isReadCommitted });
  }

  /**
   * Yields the new records in a result of `fetch`, and then moves the cursor past them. To stop
   * early, pass `maxRecords`: leaving the loop does not move the cursor. A cursor that is out of
   * range is dropped, and the next `fetch` creates a new one.
   */
  *advance(result: FetchResult, maxRecords = Infinity): Generator<BatchRecord> {
    const cursor = this.#findCursor(result);
    if (cursor === undefined) return;
    if (result.errorCode === Errors.OFFSET_OUT_OF_RANGE) {
      this.options.onOffsetOutOfRange(result, cursor.offset);
      this.#cursors.delete(toPartitionName(result));
      this.#refreshAtMs = IMMEDIATELY;
      return;
    }

    const bytes = result.records ?? NO_BYTES;
    const batches = deliveredBatches(bytes, cursor.offset, result.abortedTransactions ?? []);
    let recordCount = 0;
    for (const position of batches.positions) {
      for (const record of readRecords(bytes, position)) {
        // Brokers send whole batches, so the first one can start before the cursor.
        if (record.offset < cursor.offset) continue;
        if (recordCount >= maxRecords || record.offset >= cursor.end) {
          cursor.offset = record.offset;
          return;
        }
        recordCount += 1;
        yield record;
      }
    }
    cursor.offset = batches.nextOffset;
  }

  /**
   * Finishes the partitions whose remaining offsets compaction has removed. If an open transaction
   * follows the gap, a `read_committed` Fetch stays empty, so this uses `read_uncommitted`.
   */
  async skipFinalGaps(): Promise<void> {
    for (const result of await this.#fetchAll({ maxWaitMs: 0, isReadCommitted: false })) {
      const cursor = this.#findCursor(result);
      const bytes = result.records ?? NO_BYTES;
      if (cursor === undefined || batchPositions(bytes).length === 0) continue;
      if (baseOffset(bytes, 0) >= cursor.end) cursor.offset = cursor.end;
    }
  }

  get #unfinishedPartitions(): PartitionState[] {
    return this.#partitions.filter((partition) => {
      const cursor = this.#findCursor(partition);
      return cursor === undefined || cursor.offset < cursor.end;
    });
  }

  #findCursor(partition: TopicPartition): Cursor | undefined {
    return this.#cursors.get(toPartitionName(partition));
  }

  #getCursor(partition: PartitionState): Cursor {
    const cursor = this.#findCursor(partition);
    invariant(cursor !== undefined, 'a refresh gives each partition a cursor before it is fetched');
    return cursor;
  }

  async #fetchAll(parameters: FetchParameters): Promise<FetchResult[]> {
    try {
      if (this.client.platform.clock.monotonicMs() >= this.#refreshAtMs) await this.#refresh();

      // The first partitions of a request can fill the response, so the order rotates.
      const firstPartition = this.#partitions.shift();
      if (firstPartition !== undefined) this.#partitions.push(firstPartition);

      const partitionsByLeader = groupBy(this.#unfinishedPartitions, ({ leader }) => leader);
      const fetches = Array.from(partitionsByLeader, ([leader, partitions]) =>
        this.#fetchFromLeader(leader, partitions, parameters),
      );
      return (await Promise.all(fetches)).flat();
    } catch (error) {
      // A leader may have changed.
      this.#refreshAtMs = IMMEDIATELY;
      throw error;
    }
  }

  /** Finds the leaders, and gives each partition a cursor. */
  async #refresh(): Promise<void> {
    const { options } = this;
    this.#partitions = await options.listPartitions();
    const newPartitions = this.#partitions.filter((state) => this.#findCursor(state) === undefined);
    for (const cursor of await options.createCursors(newPartitions)) {
      const end = options.stopsAtEnd ? cursor.end : Infinity;
      this.#cursors.set(toPartitionName(cursor), { ...cursor, end });
    }
    this.#refreshAtMs = this.client.platform.clock.monotonicMs() + METADATA_MAX_AGE_MS;
  }

  async #fetchFromLeader(
    leader: NodeId,
    states: readonly PartitionState[],
    { maxWaitMs, isReadCommitted }: FetchParameters,
  ): Promise<FetchResult[]> {
    const topics = nestByTopic(states, (state) => ({
      partition: state.partition,
      fetchOffset: BigInt(this.#getCursor(state).offset),
      partitionMaxBytes: MAX_PARTITION_BYTES,
    }));
    const response = await this.client.sendToBroker(leader, Fetch, {
      maxWaitMs,
      minBytes: 1,
      maxBytes: MAX_RESPONSE_BYTES,
      isolationLevel: isReadCommitted ? ISOLATION_LEVELS.committed : ISOLATION_LEVELS.uncommitted,
      topics: topics.map(({ name, partitions }) => ({ topic: name, partitions })),
    });
    const topicNames = topics.map(({ name }) => name).join(',');
    checkResult(response, `topic ${topicNames}`);

    const results = toFetchResults(response);
    for (const result of results) {
      // `advance` handles this error.
      if (result.errorCode === Errors.OFFSET_OUT_OF_RANGE) continue;
      checkResult(result, `partition ${toPartitionName(result)}`);
      const readableEnd = isReadCommitted ? result.lastStableOffset : result.highWatermark;
      if (this.options.stopsAtEnd) this.#checkNotTruncated(result, readableEnd);
    }
    return results;
  }

  /** Keeps the reader from waiting forever for an end that no longer exists. */
  #checkNotTruncated(partition: TopicPartition, readableEnd: Offset): void {
    const cursor = this.#findCursor(partition);
    if (cursor !== undefined && readableEnd < cursor.end) {
      const message = `partition ${toPartitionName(partition)} was truncated`;
      throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, message);
    }
  }
}

/** Flattens a Fetch response into one result per partition. Checks no error codes. */
export function toFetchResults(response: FetchResponse): FetchResult[] {
  return response.responses.flatMap(({ topic, partitions }) =>
    partitions.map((result) => ({ ...result, topic, partition: result.partitionIndex })),
  );
}
