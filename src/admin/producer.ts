/** Writes records to one topic. It is idempotent (KIP-98), so a retry writes no duplicates. */
import type { Offset } from '../base/ids';
import { InitProducerId } from '../protocol/apis/init-producer-id';
import { Produce } from '../protocol/apis/produce';
import { ApiError, Errors } from '../protocol/errors';
import { incrementSequence } from '../protocol/records/batch';
import { type BatchOptions, buildBatch, type RecordIn } from '../protocol/records/builder';
import { partitionOfKey } from '../protocol/records/partitioner';
import { type ClusterClient, checked, groupBy, NotFoundError } from './cluster-client';
import { type PartitionState, partitionsOf } from './partitions';

export type NewRecord = RecordIn & { readonly key: Buffer | null };

/** What a producer has written to a partition. */
export interface Written {
  readonly partition: number;
  readonly messages: number;
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

/** How long a broker gets to create a topic automatically. It does not say whether it will. */
const AUTO_CREATION_MS = 5_000;

export class Producer {
  readonly #written = new Map<number, Written>();
  readonly #partitions: readonly number[];
  /** All records without a key go here, so that they keep their order. */
  readonly #indexWithoutKey: number;

  /** With `only`, all records go to this partition. Can reject with a NotFoundError. */
  static async open(client: ClusterClient, topic: string, only?: number): Promise<Producer> {
    const { clock } = client.platform;
    const deadlineMs = clock.monotonicMs() + Math.min(AUTO_CREATION_MS, client.timeoutMs);
    const leaders = await client.retry(async () => {
      const [found] = (await client.metadata([topic], true)).topics;
      const isUnknown = found?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION;
      if (isUnknown && clock.monotonicMs() >= deadlineMs) {
        throw new NotFoundError(`the topic ${topic} does not exist: create it first`);
      }
      checked(found, `topic ${topic}`);
      return partitionsOf(client, topic, only);
    });
    return new Producer(client, topic, leaders, await client.retry(() => identify(client)));
  }

  private constructor(
    private readonly client: ClusterClient,
    private readonly topic: string,
    private leaders: readonly PartitionState[],
    private readonly identity: BatchOptions | undefined,
  ) {
    this.#partitions = leaders.map(({ partition }) => partition);
    this.#indexWithoutKey = client.platform.random.below(leaders.length);
  }

  /** Sorted by partition. */
  get written(): Written[] {
    return [...this.#written.values()].sort((one, other) => one.partition - other.partition);
  }

  /** Resolves when all in-sync replicas have the records. Wait for it before the next call. */
  async send(records: readonly NewRecord[]): Promise<void> {
    const partitions = this.#partitions;
    const batches = groupBy(records, ({ key }) =>
      key === null ? this.#indexWithoutKey : partitionOfKey(key, partitions.length),
    );
    const results = await Promise.allSettled(
      batches.map(([index, batch]) => this.#write(partitions[index] ?? 0, batch)),
    );
    // Only now, so that `written` is complete.
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  async #write(partition: number, records: readonly NewRecord[]): Promise<void> {
    const before = this.#written.get(partition);
    const baseSequence = incrementSequence(0, before?.messages ?? 0);
    const batch = buildBatch(records, this.identity && { ...this.identity, baseSequence });
    try {
      const offset = await this.#produce(partition, batch);
      this.#written.set(partition, {
        partition,
        messages: (before?.messages ?? 0) + records.length,
        firstOffset: before?.firstOffset ?? offset,
        lastOffset: offset + records.length - 1,
      });
    } catch (error) {
      const isTooLarge = error instanceof ApiError && error.code === Errors.MESSAGE_TOO_LARGE;
      if (!isTooLarge || records.length === 1) throw error;
      await this.#write(partition, records.slice(0, records.length >> 1));
      await this.#write(partition, records.slice(records.length >> 1));
    }
  }

  #produce(partition: number, batch: Buffer): Promise<Offset> {
    const { client, topic } = this;
    let attempts = 0;
    return client.retry(async () => {
      if (attempts++ > 0) this.leaders = await partitionsOf(client, topic);
      const leader = this.leaders.find((one) => one.partition === partition)?.leader ?? -1;
      const { responses } = await client.toBroker(leader, Produce, {
        acks: -1,
        timeoutMs: client.timeoutMs,
        topicData: [{ name: topic, partitionData: [{ index: partition, records: batch }] }],
      });
      const result = responses[0]?.partitionResponses[0];
      const errorMessage = result?.recordErrors[0]?.batchIndexErrorMessage ?? result?.errorMessage;
      const explained = result && { ...result, errorMessage: errorMessage ?? null };
      return checked(explained, `partition ${topic}-${partition}`).baseOffset;
    });
  }
}

/** Undefined if the user may not write idempotently, which needed its own ACL before Kafka 2.8. */
async function identify(client: ClusterClient): Promise<BatchOptions | undefined> {
  const request = { transactionalId: null, transactionTimeoutMs: client.timeoutMs };
  const response = await client.toAny(InitProducerId, request);
  if (response.errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED) return undefined;
  const { producerId, producerEpoch } = checked(response, 'producer id');
  return { producerId, producerEpoch };
}
