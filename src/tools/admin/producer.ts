/**
 * Writes messages to one topic, and never writes one twice. With a producer id (KIP-98), it retries
 * any request. Without one, it retries only those that wrote nothing.
 */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import { InitProducerId } from '../../protocol/apis/init-producer-id';
import { Produce } from '../../protocol/apis/produce';
import { ApiError, Errors, errorName } from '../../protocol/errors';
import { type CompressionType, incrementSequence } from '../../protocol/records/batch';
import { type BatchOptions, buildBatch } from '../../protocol/records/builder';
import { partitionOfKey } from '../../protocol/records/partitioner';
import { type ClusterClient, checked, NotFoundError } from './cluster-client';
import type { MessagePosition, NewMessage } from './messages';
import { type PartitionState, partitionsOf } from './partitions';

/** What a producer has written to a partition. */
export interface Written {
  readonly partition: number;
  readonly messages: number;
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

interface OpenOptions {
  /** All messages go to this partition. */
  readonly only?: number | undefined;
  readonly compression?: CompressionType;
  /** How long to wait for a topic that does not exist yet. */
  readonly creationMs?: number;
}

/** How long to wait for the automatic creation of a topic. Brokers do not say whether it is on. */
const AUTO_CREATION_MS = 5_000;
const MESSAGES_PER_BATCH = 2_000;
/** With default settings, a broker would reject a larger batch and log a warning. */
const MAX_BATCH_BYTES = 1024 * 1024;
const SIZE_ERRORS: readonly number[] = [Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE];
/** With these errors, the messages can be in the log. */
const UNCERTAIN_ERRORS: readonly number[] = [
  Errors.REQUEST_TIMED_OUT,
  Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
];

export class Producer {
  readonly #written = new Map<number, Written>();
  readonly #partitions: readonly number[];

  /**
   * Opens a producer with an id. All messages without a key go to one partition, so that they keep
   * their order. Can reject with a NotFoundError.
   */
  static async open(
    client: ClusterClient,
    topic: string,
    options: OpenOptions = {},
  ): Promise<Producer> {
    const { only, compression, creationMs = AUTO_CREATION_MS } = options;
    const { clock } = client.platform;
    const deadlineMs = clock.monotonicMs() + Math.min(creationMs, client.timeoutMs);
    const leaders = await client.retry(async () => {
      const [found] = (await client.metadata([topic], true)).topics;
      const isUnknown = found?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION;
      if (isUnknown && clock.monotonicMs() >= deadlineMs) {
        throw new NotFoundError(`the topic ${topic} does not exist: create it first`);
      }
      checked(found, `topic ${topic}`);
      return partitionsOf(client, topic, only);
    });
    const withoutKey = client.platform.random.below(leaders.length);
    const identity = await client.retry(() => identify(client));
    return new Producer(client, topic, leaders, () => withoutKey, identity, compression);
  }

  /** A message without a key goes to the partition `withoutKey()` modulo their number. */
  constructor(
    private readonly client: ClusterClient,
    private readonly topic: string,
    private leaders: readonly PartitionState[],
    private readonly withoutKey: () => number,
    private readonly identity?: BatchOptions,
    private readonly compression: CompressionType = 'none',
  ) {
    this.#partitions = leaders.map(({ partition }) => partition);
  }

  /** Sorted by partition. */
  get written(): Written[] {
    return [...this.#written.values()].sort((one, other) => one.partition - other.partition);
  }

  /** Resolves with the messages' positions once they are replicated. Calls must not overlap. */
  async send(messages: readonly NewMessage[]): Promise<MessagePosition[]> {
    const placed = messages.map((message) => ({
      message,
      partition: this.#partitionOf(message),
      offset: -1,
    }));
    const results = await Promise.allSettled(
      [...groupBy(placed, ({ partition }) => partition)].map(async ([partition, all]) => {
        for (let start = 0, size = MESSAGES_PER_BATCH; start < all.length; ) {
          const batch = all.slice(start, start + size);
          const contents = batch.map(({ message }) => message);
          const first = await this.#write(partition, contents);
          if (first === 'too large') size = Math.ceil(batch.length / 2);
          else {
            for (const [at, one] of batch.entries()) one.offset = first + at;
            start += batch.length;
          }
        }
      }),
    );
    // A failure is reported only now, so that `written` is complete.
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    return placed.map(({ partition, offset }) => ({ partition, offset }));
  }

  #partitionOf({ key, partition }: NewMessage): number {
    const { length } = this.#partitions;
    if (partition === undefined) {
      const index = key === null ? this.withoutKey() % length : partitionOfKey(key, length);
      return this.#partitions[index] ?? 0;
    }
    if (this.#partitions.includes(partition)) return partition;
    const size = `${length} partition${length === 1 ? '' : 's'}`;
    throw new NotFoundError(`there is no partition ${partition}; topic ${this.topic} has ${size}`);
  }

  /** Returns the first offset. */
  async #write(partition: number, messages: readonly NewMessage[]): Promise<Offset | 'too large'> {
    const before = this.#written.get(partition);
    const baseSequence = incrementSequence(0, before?.messages ?? 0);
    const identity = this.identity && { ...this.identity, baseSequence };
    const batch = buildBatch(messages, { ...identity, compression: this.compression });
    if (batch.length > MAX_BATCH_BYTES && messages.length > 1) return 'too large';
    try {
      const offset = await this.#produce(partition, batch);
      this.#written.set(partition, {
        partition,
        messages: (before?.messages ?? 0) + messages.length,
        firstOffset: before?.firstOffset ?? offset,
        lastOffset: offset + messages.length - 1,
      });
      return offset;
    } catch (error) {
      const isTooLarge = error instanceof ApiError && SIZE_ERRORS.includes(error.code);
      if (isTooLarge && messages.length > 1) return 'too large';
      throw error;
    }
  }

  #produce(partition: number, batch: Buffer): Promise<Offset> {
    const { client, topic } = this;
    const name = `${topic}-${partition}`;
    const failUnlessIdempotent = (reason: string): void => {
      if (this.identity !== undefined) return;
      const message = `the replicas of ${name} have not all confirmed the messages (${reason})`;
      throw new ApiError(Errors.UNKNOWN_SERVER_ERROR, message);
    };
    let attempts = 0;
    return client.retry(async () => {
      if (attempts++ > 0) this.leaders = await partitionsOf(client, topic);
      const leader = this.leaders.find((one) => one.partition === partition)?.leader ?? -1;
      const topicData = [{ name: topic, partitionData: [{ index: partition, records: batch }] }];
      const { responses } = await client
        .toBroker(leader, Produce, { acks: -1, timeoutMs: client.timeoutMs, topicData })
        .catch((error: unknown) => {
          const wasSent =
            error instanceof ChannelError && ['closed', 'timed-out'].includes(error.failure);
          if (wasSent) failUnlessIdempotent(error.message);
          throw error;
        });
      const result = responses[0]?.partitionResponses[0];
      if (
        result?.errorCode &&
        (result.baseOffset >= 0 || UNCERTAIN_ERRORS.includes(result.errorCode))
      ) {
        failUnlessIdempotent(errorName(result.errorCode));
      }
      const errorMessage = result?.recordErrors[0]?.batchIndexErrorMessage ?? result?.errorMessage;
      const explained = result && { ...result, errorMessage: errorMessage ?? null };
      return checked(explained, `partition ${name}`).baseOffset;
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
