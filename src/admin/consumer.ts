/** Reads one topic without a group, so it commits nothing and disturbs no other consumer. */
import { groupBy } from '../base/group-by';
import type { Offset } from '../base/ids';
import type { ResponseOf } from '../protocol/api';
import { Fetch } from '../protocol/apis/fetch';
import { ApiError, Errors } from '../protocol/errors';
import { baseOffset } from '../protocol/records/batch';
import { batchPositions } from '../protocol/records/batches';
import { fetchedRecords } from '../protocol/records/fetched';
import { NO_BYTES } from '../protocol/schema';
import { type ClusterClient, checked } from './cluster-client';
import type { Message } from './messages';
import { offsetsAt, type PartitionState, type Position, partitionsOf } from './partitions';

export interface ConsumeOptions {
  readonly topic: string;
  /** All partitions by default. */
  readonly partition: number | undefined;
  /** A relative position counts from the end. */
  readonly from: Position;
  /** Waits for new records and partitions. Otherwise stops at the end that the topic had first. */
  readonly follows: boolean;
  /** Leaves out records of open and aborted transactions. */
  readonly isCommitted: boolean;
  /** Called if the next offset no longer exists. Reading continues at the partition's start. */
  readonly lostPosition: (partition: number, offset: Offset) => void;
}

const MAX_WAIT_MS = 250;
const MAX_PARTITION_BYTES = 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * MAX_PARTITION_BYTES;
/** How often to look for new partitions. */
const METADATA_MAX_AGE_MS = 5_000;

/**
 * Yields the messages of each partition in order. Rejects like `ClusterClient.retry`. A process
 * without a broker must call `prepareZstd()` first.
 */
export async function* consume(
  client: ClusterClient,
  options: ConsumeOptions,
): AsyncGenerator<Message[]> {
  const consumer = new Consumer(client, options);
  let isIdle = false;
  do {
    const maxWaitMs: number = isIdle ? Math.min(MAX_WAIT_MS, client.timeoutMs >> 1) : 0;
    const results: Fetched[] = await client.retry(() => consumer.fetch(maxWaitMs));
    isIdle = results.every(({ records }) => !records?.length);
    for (const result of results) {
      const messages = consumer.advance(result);
      if (messages.length > 0) yield messages;
    }
    if (isIdle && !options.follows) await client.retry(() => consumer.skipFinalGaps());
  } while (!consumer.isDone);
}

type Fetched = ResponseOf<typeof Fetch>['responses'][number]['partitions'][number];

class Consumer {
  /** By partition: the next offset to read, and where to stop. */
  readonly #cursors = new Map<number, { offset: Offset; readonly end: Offset }>();
  #partitions: PartitionState[] = [];
  #refreshAtMs = 0;
  #from: Position;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: ConsumeOptions,
  ) {
    this.#from = options.from;
  }

  get isDone(): boolean {
    return this.#unfinished.length === 0;
  }

  /** Fetches once from all leaders. Moves no cursor, so a failure loses no record. */
  async fetch(maxWaitMs: number, isCommitted = this.options.isCommitted): Promise<Fetched[]> {
    try {
      if (this.client.platform.clock.monotonicMs() >= this.#refreshAtMs) await this.#refresh();
      // The first partitions of a request can fill the response, so they take turns.
      this.#partitions.push(...this.#partitions.splice(0, 1));
      const byLeader = groupBy(this.#unfinished, ({ leader }) => leader);
      const fetches = Array.from(byLeader, ([leader, led]) =>
        this.#fetchFrom(leader, led, maxWaitMs, isCommitted),
      );
      return (await Promise.all(fetches)).flat();
    } catch (error) {
      this.#refreshAtMs = 0;
      throw error;
    }
  }

  /** Returns the new messages in a result of `fetch`, and moves the cursor behind them. */
  advance({ partitionIndex, errorCode, records, abortedTransactions }: Fetched): Message[] {
    const cursor = this.#cursors.get(partitionIndex);
    if (cursor === undefined) return [];
    if (errorCode === Errors.OFFSET_OUT_OF_RANGE) {
      this.options.lostPosition(partitionIndex, cursor.offset);
      this.#cursors.delete(partitionIndex);
      this.#refreshAtMs = 0;
      return [];
    }
    const read = fetchedRecords(records ?? NO_BYTES, cursor.offset, abortedTransactions ?? []);
    cursor.offset = read.nextOffset;
    const partition = partitionIndex;
    return read.records
      .filter(({ offset }) => offset < cursor.end)
      .map(({ key, value, headers, offset, timestamp }) => ({
        key,
        value,
        headers,
        partition,
        offset,
        timestamp,
      }));
  }

  /**
   * Finishes the partitions whose remaining offsets compaction has removed. If an open transaction
   * follows them, only a Fetch of uncommitted records shows that.
   */
  async skipFinalGaps(): Promise<void> {
    for (const { partitionIndex, records } of await this.fetch(0, false)) {
      const cursor = this.#cursors.get(partitionIndex);
      if (cursor === undefined || records === null || batchPositions(records).length === 0)
        continue;
      if (baseOffset(records, 0) >= cursor.end) cursor.offset = cursor.end;
    }
  }

  get #unfinished(): PartitionState[] {
    return this.#partitions.filter(({ partition }) => {
      const cursor = this.#cursors.get(partition);
      return cursor === undefined || cursor.offset < cursor.end;
    });
  }

  /** Finds the leaders, and gives each partition a cursor. */
  async #refresh(): Promise<void> {
    const { client } = this;
    const { topic, partition: only, follows, isCommitted } = this.options;
    this.#partitions = await partitionsOf(client, topic, only);
    const added = this.#partitions.filter(({ partition }) => !this.#cursors.has(partition));
    const starts = await offsetsAt(client, added, this.#from, {
      relativeTo: ({ end }) => end,
      isCommitted,
    });
    for (const { partition, offset, end } of starts) {
      this.#cursors.set(partition, { offset, end: follows ? Number.POSITIVE_INFINITY : end });
    }
    this.#from = { kind: 'earliest' };
    this.#refreshAtMs = client.platform.clock.monotonicMs() + METADATA_MAX_AGE_MS;
  }

  async #fetchFrom(
    leader: number,
    led: readonly PartitionState[],
    maxWaitMs: number,
    isCommitted: boolean,
  ): Promise<Fetched[]> {
    const { topic } = this.options;
    const partitions = led.map(({ partition }) => ({
      partition,
      fetchOffset: BigInt(this.#cursors.get(partition)?.offset ?? 0),
      partitionMaxBytes: MAX_PARTITION_BYTES,
    }));
    const response = await this.client.toBroker(leader, Fetch, {
      maxWaitMs,
      minBytes: 1,
      maxBytes: MAX_RESPONSE_BYTES,
      isolationLevel: Number(isCommitted),
      topics: [{ topic, partitions }],
    });
    const results = checked(response, `topic ${topic}`).responses.flatMap((one) => one.partitions);
    for (const result of results) {
      if (result.errorCode === Errors.OFFSET_OUT_OF_RANGE) continue;
      const name = `partition ${topic}-${result.partitionIndex}`;
      const { highWatermark, lastStableOffset } = checked(result, name);
      const end = this.#cursors.get(result.partitionIndex)?.end ?? 0;
      // Without this check, the reader would wait forever for an end that no longer exists.
      if (!this.options.follows && (isCommitted ? lastStableOffset : highWatermark) < end) {
        throw new ApiError(Errors.OFFSET_NOT_AVAILABLE, `${name} has become shorter`);
      }
    }
    return results;
  }
}
