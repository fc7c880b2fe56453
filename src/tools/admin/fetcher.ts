/** Fetches partitions from their leaders, and keeps the position in each of them. */
import { groupBy } from '../../base/group-by';
import type { Offset, TopicPartition } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
import { Fetch } from '../../protocol/apis/fetch';
import { ApiError, Errors } from '../../protocol/errors';
import { baseOffset } from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { deliveredBatches } from '../../protocol/records/fetched';
import { type BatchRecord, readRecords } from '../../protocol/records/record';
import { NO_BYTES } from '../../protocol/schema';
import { byTopic, type ClusterClient, checked, partitionName } from './cluster-client';
import type { PartitionState } from './partitions';

/** The next offset to read in a partition, and where to stop. */
export interface Cursor extends TopicPartition {
  offset: Offset;
  readonly end: Offset;
}

export interface FetcherOptions {
  /** What to read. It is called again from time to time, and after each failure. */
  partitions(): Promise<PartitionState[]>;
  /** Where to start in partitions that are new, or whose position was lost. */
  starts(added: readonly PartitionState[]): Promise<readonly Cursor[]>;
  /** Called if the next offset no longer exists. */
  lostPosition(partition: TopicPartition, offset: Offset): void;
  /** Does not stop at the `end` of a cursor. */
  readonly follows: boolean;
  /** Leaves out records of open and aborted transactions. */
  readonly isReadCommitted: boolean;
}

export type Fetched = TopicPartition &
  ResponseOf<typeof Fetch>['responses'][number]['partitions'][number];

const MAX_WAIT_MS = 250;
const MAX_PARTITION_BYTES = 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * MAX_PARTITION_BYTES;
/** How often to check for new partitions. */
const METADATA_MAX_AGE_MS = 5_000;

export class Fetcher {
  /** By `partitionName`. */
  readonly #cursors = new Map<string, Cursor>();
  #partitions: PartitionState[] = [];
  #refreshAtMs = 0;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: FetcherOptions,
  ) {}

  get isDone(): boolean {
    return this.#unfinished.length === 0;
  }

  get cursors(): ReadonlyMap<string, Readonly<Cursor>> {
    return this.#cursors;
  }

  /** Fetches once from all leaders. Moves no cursor, so a failure loses no record. */
  async fetch(
    mayWait: boolean,
    isReadCommitted = this.options.isReadCommitted,
  ): Promise<Fetched[]> {
    const maxWaitMs = mayWait ? Math.min(MAX_WAIT_MS, this.client.timeoutMs >> 1) : 0;
    try {
      if (this.client.platform.clock.monotonicMs() >= this.#refreshAtMs) await this.#refresh();
      // The first partitions of a request can fill the response, so the order rotates.
      this.#partitions.push(...this.#partitions.splice(0, 1));
      const byLeader = groupBy(this.#unfinished, ({ leader }) => leader);
      const fetches = Array.from(byLeader, ([leader, led]) =>
        this.#fetchFrom(leader, led, maxWaitMs, isReadCommitted),
      );
      return (await Promise.all(fetches)).flat();
    } catch (error) {
      this.#refreshAtMs = 0;
      throw error;
    }
  }

  /** Yields up to `max` new records in a result of `fetch`, then moves the cursor past them. */
  *advance(result: Fetched, max = Number.POSITIVE_INFINITY): Generator<BatchRecord> {
    const { errorCode, records, abortedTransactions } = result;
    const cursor = this.#cursors.get(partitionName(result));
    if (cursor === undefined) return;
    if (errorCode === Errors.OFFSET_OUT_OF_RANGE) {
      this.options.lostPosition(result, cursor.offset);
      this.#cursors.delete(partitionName(result));
      this.#refreshAtMs = 0;
      return;
    }
    const bytes = records ?? NO_BYTES;
    const read = deliveredBatches(bytes, cursor.offset, abortedTransactions ?? []);
    let count = 0;
    for (const at of read.positions) {
      for (const record of readRecords(bytes, at)) {
        if (record.offset < cursor.offset) continue;
        if (count++ >= max || record.offset >= cursor.end) {
          cursor.offset = record.offset;
          return;
        }
        yield record;
      }
    }
    cursor.offset = read.nextOffset;
  }

  /**
   * Finishes the partitions whose remaining offsets compaction has removed. If an open transaction
   * follows them, only a `read_uncommitted` Fetch shows that.
   */
  async skipFinalGaps(): Promise<void> {
    for (const { records, ...result } of await this.fetch(false, false)) {
      const cursor = this.#cursors.get(partitionName(result));
      if (cursor === undefined || records === null || batchPositions(records).length === 0)
        continue;
      if (baseOffset(records, 0) >= cursor.end) cursor.offset = cursor.end;
    }
  }

  get #unfinished(): PartitionState[] {
    return this.#partitions.filter((partition) => {
      const cursor = this.#cursors.get(partitionName(partition));
      return cursor === undefined || cursor.offset < cursor.end;
    });
  }

  /** Finds the leaders, and gives each partition a cursor. */
  async #refresh(): Promise<void> {
    const { options } = this;
    this.#partitions = await options.partitions();
    const added = this.#partitions.filter((one) => !this.#cursors.has(partitionName(one)));
    for (const start of await options.starts(added)) {
      const end = options.follows ? Number.POSITIVE_INFINITY : start.end;
      this.#cursors.set(partitionName(start), { ...start, end });
    }
    this.#refreshAtMs = this.client.platform.clock.monotonicMs() + METADATA_MAX_AGE_MS;
  }

  async #fetchFrom(
    leader: number,
    led: readonly PartitionState[],
    maxWaitMs: number,
    isReadCommitted: boolean,
  ): Promise<Fetched[]> {
    const topics = byTopic(led, (one) => ({
      partition: one.partition,
      fetchOffset: BigInt(this.#cursors.get(partitionName(one))?.offset ?? 0),
      partitionMaxBytes: MAX_PARTITION_BYTES,
    })).map(({ name, partitions }) => ({ topic: name, partitions }));
    const response = await this.client.toBroker(leader, Fetch, {
      maxWaitMs,
      minBytes: 1,
      maxBytes: MAX_RESPONSE_BYTES,
      isolationLevel: Number(isReadCommitted),
      topics,
    });
    const { responses } = checked(response, `topic ${topics.map(({ topic }) => topic)}`);
    const results = responses.flatMap(({ topic, partitions }) =>
      partitions.map((one) => ({ ...one, topic, partition: one.partitionIndex })),
    );
    for (const result of results) {
      if (result.errorCode === Errors.OFFSET_OUT_OF_RANGE) continue;
      const name = `partition ${partitionName(result)}`;
      const { highWatermark, lastStableOffset } = checked(result, name);
      const end = this.#cursors.get(partitionName(result))?.end ?? 0;
      // Without this check, the reader would wait forever for an end that no longer exists.
      if (!this.options.follows && (isReadCommitted ? lastStableOffset : highWatermark) < end) {
        throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, `${name} was truncated`);
      }
    }
    return results;
  }
}
