/**
 * Writes the same random history to a compacted topic on any broker: plain, idempotent and
 * transactional batches with all codecs, tombstones, headers, and markers. It sends the requests
 * itself, so that the producer ids and the order of the markers are the same each time.
 */
import { strictEqual } from 'node:assert';
import type { Channel } from '../../../src/client/channel';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { DeleteRecords } from '../../../src/protocol/apis/delete-records';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Produce } from '../../../src/protocol/apis/produce';
import { WriteTxnMarkers } from '../../../src/protocol/apis/write-txn-markers';
import { Errors, errorName } from '../../../src/protocol/errors';
import { COMPRESSION_TYPES } from '../../../src/protocol/records/batch';
import {
  type BatchOptions,
  buildBatch,
  type RecordIn,
} from '../../../src/protocol/records/builder';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import type { BatchRecord } from '../../../src/protocol/records/record';
import { RandomStream } from '../../../test/simulation/engine/random-stream';
import type { Broker } from './broker';

export interface TopicPlan {
  readonly name: string;
  readonly keys: number;
  readonly neverAborts?: boolean;
  readonly settings: Readonly<Record<string, string>>;
}

interface Producer {
  readonly producerId: number;
  readonly isTransactional: boolean;
  producerEpoch: number;
  baseSequence: number;
  /** The offsets of the records of its open transaction. */
  open: number[];
}

const BATCHES_PER_ROUND = 50;
const FIRST_TIMESTAMP = Date.now() - 3_600_000;

export class History {
  readonly topic: string;
  readonly #plan: TopicPlan;
  readonly #rng: RandomStream;
  readonly #producers: Producer[] = [];
  /** Its open transaction keeps the cleaner away, so that cleanings start at known points. */
  readonly #gate = newProducer(1, true);
  /** The records that are not aborted, by offset. */
  readonly #records = new Map<number, RecordIn>();
  #startOffset = 0;

  constructor(plan: TopicPlan) {
    this.topic = plan.name;
    this.#plan = plan;
    this.#rng = new RandomStream(1, plan.name);
  }

  /** What a consumer must end up with. */
  get table(): Map<string, string> {
    const visible = [...this.#records].filter(([offset]) => offset >= this.#startOffset);
    return tableOf(visible.map(([, record]) => record));
  }

  async createTopic(channel: Channel): Promise<void> {
    const configs = Object.entries({
      'cleanup.policy': 'compact',
      'internal.segment.bytes': '1500',
      'index.interval.bytes': '200',
      'min.cleanable.dirty.ratio': '0',
      'delete.retention.ms': '0',
      ...this.#plan.settings,
    }).map(([name, value]) => ({ name, value }));
    const topic = { name: this.topic, numPartitions: 1, replicationFactor: 1, configs };
    const request = { topics: [{ ...topic, assignments: [] }], timeoutMs: 60_000 };
    expectNone((await channel.request(CreateTopics, 5, request)).topics[0]);
  }

  async isLed(channel: Channel): Promise<boolean> {
    return (await this.#fetch(channel, this.#startOffset))?.errorCode === Errors.NONE;
  }

  /** Writes several segments. The cleaner leaves them alone until `release`. */
  async writeRound(broker: Broker): Promise<void> {
    const { channel } = broker;
    const rng = this.#rng;
    await this.#produce(channel, this.#gate);
    // That batch may have closed a segment. The cleaner must not race with the next ones.
    await broker.until('the cleaner is idle', () => broker.isCompacted(this.topic));
    // Older producers stop writing, so their last batches stay in the log.
    for (const isTransactional of [false, true, true]) {
      this.#producers.push(newProducer(100 + this.#producers.length, isTransactional));
    }
    const active = this.#producers.slice(-5);
    for (let batch = 0; batch < BATCHES_PER_ROUND; batch++) {
      const producer = rng.pick([undefined, undefined, ...active]);
      if (producer?.isTransactional && rng.chance(0.35)) await this.#end(channel, producer);
      else await this.#produce(channel, producer);
    }
    for (const producer of active) if (producer.open.length > 0) await this.#end(channel, producer);
  }

  release(channel: Channel): Promise<void> {
    return this.#end(channel, this.#gate);
  }

  async deleteRecords(channel: Channel, offset: number): Promise<void> {
    const partitions = [{ partitionIndex: 0, offset: BigInt(offset) }];
    const request = { topics: [{ name: this.topic, partitions }], timeoutMs: 60_000 };
    expectNone((await channel.request(DeleteRecords, 1, request)).topics[0]?.partitions[0]);
    this.#startOffset = offset;
  }

  /** Reads all committed records. */
  async read(channel: Channel): Promise<BatchRecord[]> {
    const all: BatchRecord[] = [];
    for (let offset = this.#startOffset; ; ) {
      const fetched = expectNone(await this.#fetch(channel, offset));
      const bytes = Buffer.from(fetched.records ?? []);
      if (bytes.length === 0) {
        strictEqual(
          offset,
          fetched.highWatermark,
          `${this.topic} is stable only up to ${fetched.lastStableOffset}`,
        );
        return all;
      }
      const read = fetchedRecords(bytes, offset, fetched.abortedTransactions ?? []);
      all.push(...read.records);
      offset = read.nextOffset;
    }
  }

  async #fetch(channel: Channel, offset: number) {
    const partitions = [{ partition: 0, fetchOffset: BigInt(offset), partitionMaxBytes: 1000 }];
    const { responses } = await channel.request(Fetch, 10, {
      ...{ maxWaitMs: 0, minBytes: 1, isolationLevel: 1, forgottenTopicsData: [] },
      topics: [{ topic: this.topic, partitions }],
    });
    return responses[0]?.partitions[0];
  }

  async #produce(channel: Channel, producer: Producer | undefined): Promise<void> {
    const rng = this.#rng;
    const records = Array.from({ length: rng.between(1, 5) }, () => ({
      timestamp: FIRST_TIMESTAMP + rng.below(100_000),
      key: `k${rng.below(this.#plan.keys)}`,
      value: rng.chance(0.2) ? null : `v${rng.next()}`,
      headers: rng.chance(0.3) ? [{ key: 'h', value: rng.pick([null, 'x']) }] : [],
    }));
    const options: BatchOptions = { ...producer, compression: rng.pick(COMPRESSION_TYPES) };
    const partitionData = [{ index: 0, records: buildBatch(records, options) }];
    const { responses } = await channel.request(Produce, 9, {
      transactionalId: producer?.isTransactional ? `t${producer.producerId}` : null,
      ...{ acks: -1, timeoutMs: 60_000, topicData: [{ name: this.topic, partitionData }] },
    });
    const { baseOffset } = expectNone(responses[0]?.partitionResponses[0]);
    for (const [at, record] of records.entries()) {
      this.#records.set(baseOffset + at, record);
      if (producer?.isTransactional) producer.open.push(baseOffset + at);
    }
    if (producer !== undefined) producer.baseSequence += records.length;
  }

  /** Some markers increase the epoch, as all do from transaction version 2 on. */
  async #end(channel: Channel, producer: Producer): Promise<void> {
    const transactionResult = this.#rng.chance(0.6) || this.#plan.neverAborts === true;
    if (this.#rng.chance(0.4)) {
      producer.producerEpoch++;
      producer.baseSequence = 0;
    }
    const { producerId, producerEpoch } = producer;
    const topics = [{ name: this.topic, partitionIndexes: [0] }];
    const { markers } = await channel.request(WriteTxnMarkers, 1, {
      markers: [{ producerId, producerEpoch, transactionResult, topics, coordinatorEpoch: 0 }],
    });
    expectNone(markers[0]?.topics[0]?.partitions[0]);
    if (!transactionResult) for (const offset of producer.open) this.#records.delete(offset);
    producer.open = [];
  }
}

function newProducer(producerId: number, isTransactional: boolean): Producer {
  return { producerId, isTransactional, producerEpoch: 0, baseSequence: 0, open: [] };
}

/** The newest value of each key that is not deleted. */
export function tableOf(records: Iterable<Pick<RecordIn, 'key' | 'value'>>): Map<string, string> {
  const table = new Map<string, string>();
  for (const { key, value } of records) {
    if (value === null) table.delete(`${key}`);
    else table.set(`${key}`, `${value}`);
  }
  return table;
}

function expectNone<Result extends { errorCode: number }>(result: Result | undefined): Result {
  strictEqual(result && errorName(result.errorCode), 'NONE');
  return result as Result;
}
