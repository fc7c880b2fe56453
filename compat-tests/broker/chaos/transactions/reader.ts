/**
 * Reads a topic with read_committed and stores the value at each offset. It filters aborted
 * records like Kafka's own consumer. kafkajs returns some of them if several aborted transactions
 * begin before the first record of a response.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ResponseOf } from '../../../../src/protocol/api';
import { Fetch } from '../../../../src/protocol/apis/fetch';
import {
  isControl,
  isTransactional,
  lastOffset,
  producerId,
} from '../../../../src/protocol/records/batch';
import { batchPositions } from '../../../../src/protocol/records/batches';
import { transactionMarkerOf } from '../../../../src/protocol/records/control';
import { readAllRecords } from '../../../../src/protocol/records/record';
import type { Element } from '../../../../src/protocol/schema';
import type { LocalCluster } from '../../../support/local-cluster';
import { endOffsets, leadersOf } from './queries';

const PAUSE_MS = 500;
const READ_COMMITTED = 1;
const MAX_BYTES = 1 << 20;

type Fetched = Element<Element<ResponseOf<typeof Fetch>['responses']>['partitions']>;

export class CommittedReader {
  /** For each partition, the value at each offset. */
  readonly values: readonly Map<number, string>[];
  /** Offsets that were read twice with different values. */
  readonly changed: string[] = [];
  readonly #cluster: LocalCluster;
  readonly #topic: string;
  /** The next offset of each partition. */
  readonly #positions: number[];
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(cluster: LocalCluster, topic: string, partitions: number) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.values = Array.from({ length: partitions }, () => new Map());
    this.#positions = Array.from({ length: partitions }, () => 0);
  }

  get count(): number {
    return this.values.reduce((sum, { size }) => sum + size, 0);
  }

  /** Reads from the beginning, and retries after every error. */
  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Returns undefined if all committed records have been read. */
  async describeLag(): Promise<string | undefined> {
    const ends = await endOffsets(this.#cluster, this.#topic, 'committed');
    if (ends.every((end, partition) => (this.#positions[partition] ?? 0) >= end)) return undefined;
    return `a reader of ${this.#topic} is stuck at ${this.#positions} of ${ends}`;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      // Try again. Another broker may be the leader by then.
      const hasMore = await this.#readOnce().catch(() => false);
      if (!hasMore) await sleep(PAUSE_MS);
    }
  }

  /** Returns whether there were new records. */
  async #readOnce(): Promise<boolean> {
    const leaders = await leadersOf(this.#cluster, this.#topic);
    const before = this.#positions.reduce((sum, position) => sum + position);
    for (const [partition, leader] of leaders.entries()) {
      const request = {
        ...{ maxWaitMs: 0, minBytes: 0, maxBytes: MAX_BYTES, isolationLevel: READ_COMMITTED },
        topics: [{ topic: this.#topic, partitions: [this.#fetchPosition(partition)] }],
        forgottenTopicsData: [],
      };
      const { responses } = await this.#cluster.request(Fetch, 11, request, leader);
      const fetched = responses[0]?.partitions[0];
      if (fetched?.errorCode === 0) this.#consume(partition, fetched);
    }
    return this.#positions.reduce((sum, position) => sum + position) > before;
  }

  #fetchPosition(partition: number) {
    const fetchOffset = BigInt(this.#positions[partition] ?? 0);
    return { partition, fetchOffset, partitionMaxBytes: MAX_BYTES };
  }

  #consume(partition: number, { records, abortedTransactions }: Fetched): void {
    if (records === null) return;
    const upcoming = [...(abortedTransactions ?? [])].sort(
      (one, other) => one.firstOffset - other.firstOffset,
    );
    const aborted = new Set<number>();
    for (const position of batchPositions(records)) {
      const producer = producerId(records, position);
      const last = lastOffset(records, position);
      while ((upcoming[0]?.firstOffset ?? Number.POSITIVE_INFINITY) <= last) {
        aborted.add(Number(upcoming.shift()?.producerId));
      }
      if (isControl(records, position)) {
        if (transactionMarkerOf(records, position)?.type === 'abort') aborted.delete(producer);
      } else if (!isTransactional(records, position) || !aborted.has(producer)) {
        for (const { offset, value } of readAllRecords(records, position)) {
          this.#store(partition, offset, `${value}`);
        }
      }
      this.#positions[partition] = last + 1;
    }
  }

  #store(partition: number, offset: number, value: string): void {
    const values = this.values[partition] as Map<number, string>;
    const before = values.get(offset);
    if (before !== undefined && before !== value) {
      this.changed.push(`${this.#topic}-${partition} at ${offset}: ${before}, then ${value}`);
    }
    values.set(offset, value);
  }
}
