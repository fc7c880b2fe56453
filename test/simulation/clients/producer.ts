/**
 * A simulated producer. It sends batches to random partitions, with several batches in flight. It
 * ends when all of them are acknowledged.
 */
import type { Platform } from '../../../src/platform/platform';
import { InitProducerId, Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import type { CompressionType } from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { createValue, type History, shortValue } from '../world/history';
import { FinishingClient } from './client';
import { type ClusterView, expectNoError } from './cluster-view';
import { deliver, OutOfOrder } from './delivery';

export interface ProducerPlan {
  readonly name: string;
  readonly topic: string;
  readonly partitions: number;
  readonly isIdempotent: boolean;
  /** The maximum number of batches in flight per partition. */
  readonly maxInFlight: number;
  readonly maxRecordsPerBatch: number;
  readonly maxPadding: number;
  readonly maxPauseMs: number;
  readonly compression: CompressionType;
  /** Each request starts with an unknown partition, so its records may need a second turn. */
  readonly addsUnknownPartition?: boolean;
}

interface Batch {
  readonly partition: number;
  readonly baseSequence: number;
  readonly values: readonly string[];
  readonly bytes: Buffer;
}

const PRODUCE_VERSION = 9;
const ACKS_ALL = -1;
const UNKNOWN_PARTITION = { index: -1, records: null };

export class SimulatedProducer extends FinishingClient {
  readonly #platform: Platform;
  readonly #cluster: ClusterView;
  readonly #history: History;
  readonly #plan: ProducerPlan;
  readonly #sequences = new Map<number, number>();
  #identity: { readonly producerId: number; readonly producerEpoch: number } | undefined;
  #sent = 0;

  constructor(platform: Platform, cluster: ClusterView, history: History, plan: ProducerPlan) {
    super();
    this.#platform = platform;
    this.#cluster = cluster;
    this.#history = history;
    this.#plan = plan;
    if (plan.isIdempotent) history.expectNoDuplicates(plan.name);
  }

  /** Produces until it is told to finish. Rejects if it sees a violation. */
  async run(): Promise<void> {
    const { random, clock } = this.#platform;
    if (this.#plan.isIdempotent) await this.#identify();
    while (!this.isFinishing) {
      const partition = random.below(this.#plan.partitions);
      const batches = Array.from({ length: 1 + random.below(this.#plan.maxInFlight) }, () =>
        this.#createBatch(partition),
      );
      await this.#deliver(batches);
      await clock.sleep(random.below(this.#plan.maxPauseMs));
    }
    this.rest();
  }

  async #identify(): Promise<void> {
    this.#identity = await this.#cluster.retry(async () => {
      const channel = await this.#cluster.any();
      const body = { transactionalId: null, transactionTimeoutMs: 60_000 };
      const answer = await channel.request(InitProducerId, 4, body);
      expectNoError(answer.errorCode, 'InitProducerId');
      this.#history.producerIdAssigned(answer.producerId, answer.producerEpoch);
      return answer;
    });
  }

  #createBatch(partition: number): Batch {
    const { name, maxRecordsPerBatch, maxPadding, compression } = this.#plan;
    const { random, clock } = this.#platform;
    const timestamp = clock.wallMs();
    const values = Array.from({ length: 1 + random.below(maxRecordsPerBatch) }, () => {
      this.#sent += 1;
      return createValue(name, this.#sent, random.below(maxPadding + 1));
    });
    const baseSequence = this.#sequences.get(partition) ?? 0;
    this.#sequences.set(partition, baseSequence + values.length);
    const producer = this.#identity === undefined ? {} : { ...this.#identity, baseSequence };
    const records = values.map((value) => ({ timestamp, value }));
    const bytes = buildBatch(records, { ...producer, compression });
    return { partition, baseSequence, values, bytes };
  }

  async #deliver(batches: readonly Batch[]): Promise<void> {
    const { topic, addsUnknownPartition } = this.#plan;
    const { partition } = batches[0] as Batch;
    const others = addsUnknownPartition ? [UNKNOWN_PARTITION] : [];
    await deliver(this.#cluster, { topic, partition }, batches, async (channel, batch) => {
      const partitionData = [...others, { index: partition, records: batch.bytes }];
      const answer = await channel.request(Produce, PRODUCE_VERSION, {
        acks: ACKS_ALL,
        timeoutMs: 5000,
        topicData: [{ name: topic, partitionData }],
      });
      const result = answer.responses[0]?.partitionResponses[others.length];
      if (result === undefined) throw new Error('Produce returned no result for the partition');
      this.#take(batch, result.errorCode, result.baseOffset);
    });
  }

  #take(batch: Batch, errorCode: number, baseOffset: number): void {
    // The broker caches only five batches. For an older duplicate it does not know the offset.
    if (errorCode === Errors.DUPLICATE_SEQUENCE_NUMBER && this.#plan.isIdempotent) return;
    if (errorCode === Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      throw new OutOfOrder(`${this.#plan.name} got OUT_OF_ORDER_SEQUENCE_NUMBER`);
    }
    expectNoError(errorCode, 'Produce');
    batch.values.forEach((value, index) => {
      this.#history.acknowledged(
        `${this.#plan.topic}-${batch.partition}`,
        baseOffset + index,
        shortValue(value),
      );
    });
  }
}
