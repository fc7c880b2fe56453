/**
 * Writes messages to one topic, and never writes one twice. With a producer id (KIP-98), it retries
 * any request. Without one, it retries only those that wrote nothing.
 */
import { groupBy } from '../../base/group-by';
import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { pluralize } from '../../base/pluralize';
import { ChannelError } from '../../client/channel';
import type { ResponseOf } from '../../protocol/api';
import { InitProducerId } from '../../protocol/apis/init-producer-id';
import { Produce } from '../../protocol/apis/produce';
import { ApiError, Errors, errorName } from '../../protocol/errors';
import { type CompressionType, incrementSequence } from '../../protocol/records/batch';
import { type BatchOptions, buildBatch } from '../../protocol/records/builder';
import { partitionOfKey } from '../../protocol/records/partitioner';
import {
  type ClusterClient,
  checkResult,
  NotFoundError,
  ResponseError,
  toPartitionName,
} from './cluster-client';
import type { MessagePosition, NewMessage } from './messages';
import { fetchPartitionStates, NO_LEADER, type PartitionState } from './partitions';

/** What a producer has written to a partition. */
export interface WriteSummary {
  readonly partition: number;
  readonly messages: number;
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

type ProducerIdentity = Required<Pick<BatchOptions, 'producerId' | 'producerEpoch'>>;

interface ProducerOptions {
  /** Chooses the partition of a message without a key, modulo the number of partitions. */
  readonly chooseKeylessIndex: () => number;
  /** Without an identity, the producer is not idempotent. */
  readonly identity?: ProducerIdentity | undefined;
  /** The default is `none`. */
  readonly compression?: CompressionType | undefined;
}

interface OpenOptions {
  /** All messages go to this partition. */
  readonly onlyPartition?: number | undefined;
  /** The default is `none`. */
  readonly compression?: CompressionType;
  /** How long to wait for a topic that does not exist yet. */
  readonly creationTimeoutMs?: number;
}

/** A message with its partition. It gets its offset when it has been written. */
interface PendingMessage {
  readonly message: NewMessage;
  readonly partition: number;
  offset: Offset | undefined;
}

const ACKS_ALL = -1;
/** How long to wait for the automatic creation of a topic. Brokers do not say whether it is on. */
const AUTO_CREATION_MS = 5_000;
const MAX_BATCH_MESSAGES = 2_000;
/** With default settings, a broker would reject a larger batch and log a warning. */
const MAX_BATCH_BYTES = 1024 * 1024;
const SIZE_ERRORS: readonly number[] = [Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE];
/** Despite these errors, the leader may have appended the batch. */
const UNCERTAIN_ERRORS: readonly number[] = [
  Errors.REQUEST_TIMED_OUT,
  Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
];

/** Partitions messages, splits them into batches, and sends these with `acks=all`. */
export class Producer {
  readonly #summariesByPartition = new Map<number, WriteSummary>();
  /** The partitions to write to. They stay the same even if the topic grows. */
  readonly #partitions: readonly number[];

  /**
   * Opens a producer, with an id if the user's ACLs allow it. All messages without a key go to one
   * partition, so that they keep their order. Rejects with a NotFoundError if the topic or the
   * partition does not exist.
   */
  static async open(
    client: ClusterClient,
    topic: string,
    options: OpenOptions = {},
  ): Promise<Producer> {
    const partitionStates = await waitForTopic(client, topic, options);
    // Metadata can list a topic without partitions, which `send` reports.
    const keylessIndex = client.platform.random.below(Math.max(partitionStates.length, 1));
    const identity = await client.retry(() => requestProducerId(client));
    return new Producer(client, topic, partitionStates, {
      chooseKeylessIndex: () => keylessIndex,
      identity,
      compression: options.compression,
    });
  }

  constructor(
    private readonly client: ClusterClient,
    private readonly topic: string,
    /** Each retry refreshes these, because a leader may have moved. */
    private partitionStates: readonly PartitionState[],
    private readonly options: ProducerOptions,
  ) {
    this.#partitions = partitionStates.map(({ partition }) => partition);
  }

  /** What the brokers have confirmed so far, sorted by partition. */
  get written(): WriteSummary[] {
    const summaries = [...this.#summariesByPartition.values()];
    return summaries.sort((left, right) => left.partition - right.partition);
  }

  /**
   * Resolves with the messages' positions once they are replicated. Calls must not overlap, because
   * sequence numbers count the confirmed messages. If it rejects, some messages may be written.
   * An idempotent producer would then reuse their sequence numbers, so open a new one.
   */
  async send(messages: readonly NewMessage[]): Promise<MessagePosition[]> {
    const pendingMessages: PendingMessage[] = messages.map((message) => ({
      message,
      partition: this.#choosePartition(message),
      offset: undefined,
    }));
    const queues = groupBy(pendingMessages, ({ partition }) => partition);

    // All partitions finish before a failure is reported, so that the summaries are complete.
    const results = await Promise.allSettled(
      Array.from(queues, ([partition, queue]) => this.#writeQueue(partition, queue)),
    );
    const failure = results.find((result) => result.status === 'rejected');
    if (failure !== undefined) throw failure.reason;
    return pendingMessages.map(({ partition, offset }) => {
      invariant(offset !== undefined, 'without a failure, each message has been written');
      return { partition, offset };
    });
  }

  #choosePartition({ key, partition }: NewMessage): number {
    if (partition === undefined) return this.#choosePartitionByKey(key);
    if (this.#partitions.includes(partition)) return partition;

    const size = pluralize(this.#partitions.length, 'partition');
    throw new NotFoundError(`there is no partition ${partition}; topic ${this.topic} has ${size}`);
  }

  #choosePartitionByKey(key: Buffer | null): number {
    const count = this.#partitions.length;
    const index =
      key === null ? this.options.chooseKeylessIndex() % count : partitionOfKey(key, count);
    const partition = this.#partitions[index];
    if (partition !== undefined) return partition;
    throw new NotFoundError(`the topic ${this.topic} has no partitions`);
  }

  /** Writes messages in order and sets their offsets. Halves the batches until they fit. */
  async #writeQueue(partition: number, queue: readonly PendingMessage[]): Promise<void> {
    let messagesPerBatch = MAX_BATCH_MESSAGES;
    let writtenCount = 0;
    while (writtenCount < queue.length) {
      const batch = queue.slice(writtenCount, writtenCount + messagesPerBatch);
      const messages = batch.map(({ message }) => message);
      const baseOffset = await this.#writeBatch(partition, messages);
      if (baseOffset === 'too large') {
        messagesPerBatch = Math.ceil(batch.length / 2);
        continue;
      }
      for (const [index, entry] of batch.entries()) entry.offset = baseOffset + index;
      writtenCount += batch.length;
    }
  }

  /** Returns the offset of the first message, or `too large` if the caller must split the batch. */
  async #writeBatch(
    partition: number,
    messages: readonly NewMessage[],
  ): Promise<Offset | 'too large'> {
    const summary = this.#summariesByPartition.get(partition);
    const previousCount = summary?.messages ?? 0;
    // Sequence numbers start at 0 and wrap around.
    const baseSequence = incrementSequence(0, previousCount);
    const { identity, compression = 'none' } = this.options;
    const idempotenceFields = identity && { ...identity, baseSequence };
    const batch = buildBatch(messages, { ...idempotenceFields, compression });
    const canSplit = messages.length > 1;
    if (batch.length > MAX_BATCH_BYTES && canSplit) return 'too large';

    try {
      const baseOffset = await this.#produceWithRetries(partition, batch);
      this.#summariesByPartition.set(partition, {
        partition,
        messages: previousCount + messages.length,
        firstOffset: summary?.firstOffset ?? baseOffset,
        lastOffset: baseOffset + messages.length - 1,
      });
      return baseOffset;
    } catch (error) {
      const isTooLarge = error instanceof ApiError && SIZE_ERRORS.includes(error.code);
      if (isTooLarge && canSplit) return 'too large';
      throw error;
    }
  }

  #produceWithRetries(partition: number, batch: Buffer): Promise<Offset> {
    let isRetry = false;
    return this.client.retry(async () => {
      if (isRetry) this.partitionStates = await fetchPartitionStates(this.client, this.topic);
      isRetry = true;
      const response = await this.#sendProduce(partition, batch);
      return this.#readBaseOffset(partition, response);
    });
  }

  async #sendProduce(partition: number, batch: Buffer): Promise<ResponseOf<typeof Produce>> {
    const state = this.partitionStates.find((candidate) => candidate.partition === partition);
    const leader = state?.leader ?? NO_LEADER;
    try {
      return await this.client.sendToBroker(leader, Produce, {
        acks: ACKS_ALL,
        timeoutMs: this.client.timeoutMs,
        topicData: [{ name: this.topic, partitionData: [{ index: partition, records: batch }] }],
      });
    } catch (error) {
      const mayHaveArrived =
        error instanceof ChannelError && ['closed', 'timed-out'].includes(error.failure);
      if (mayHaveArrived) this.#failUnlessIdempotent(partition, error.message);
      throw error;
    }
  }

  /** Returns the offset at which the leader has appended the batch, or throws its error. */
  #readBaseOffset(partition: number, response: ResponseOf<typeof Produce>): Offset {
    const subject = `partition ${toPartitionName({ topic: this.topic, partition })}`;
    const result = response.responses[0]?.partitionResponses[0];
    if (result !== undefined && result.errorCode !== Errors.NONE) {
      const mayBeAppended = result.baseOffset >= 0 || UNCERTAIN_ERRORS.includes(result.errorCode);
      if (mayBeAppended) this.#failUnlessIdempotent(partition, errorName(result.errorCode));

      // The error of a record is more specific than that of its batch.
      const message = result.recordErrors[0]?.batchIndexErrorMessage ?? result.errorMessage;
      throw new ResponseError(result.errorCode, subject, message || undefined);
    }
    return checkResult(result, subject).baseOffset;
  }

  /** Throws an error that is not retriable, because a retry could write the batch twice. */
  #failUnlessIdempotent(partition: number, reason: string): void {
    if (this.options.identity !== undefined) return;
    const name = toPartitionName({ topic: this.topic, partition });
    throw new ApiError(
      Errors.UNKNOWN_SERVER_ERROR,
      `the replicas of ${name} have not all confirmed the messages (${reason})`,
    );
  }
}

/** Lets the cluster create the topic if necessary, and returns the partitions to write to. */
function waitForTopic(
  client: ClusterClient,
  topic: string,
  options: OpenOptions,
): Promise<PartitionState[]> {
  const { clock } = client.platform;
  const timeoutMs = Math.min(options.creationTimeoutMs ?? AUTO_CREATION_MS, client.timeoutMs);
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  return client.retry(async () => {
    const { topics } = await client.fetchMetadata([topic], { mayCreate: true });
    const isMissing = topics[0]?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION;
    if (isMissing && clock.monotonicMs() >= deadlineMs) {
      throw new NotFoundError(`the topic ${topic} does not exist: create it first`);
    }
    // Until the deadline, a missing topic throws a retriable error here.
    checkResult(topics[0], `topic ${topic}`);
    return fetchPartitionStates(client, topic, options.onlyPartition);
  });
}

/** Returns undefined if the user lacks the ACL that idempotent writes needed before Kafka 2.8. */
async function requestProducerId(client: ClusterClient): Promise<ProducerIdentity | undefined> {
  const request = { transactionalId: null, transactionTimeoutMs: client.timeoutMs };
  const response = await client.sendToAny(InitProducerId, request);
  if (response.errorCode === Errors.CLUSTER_AUTHORIZATION_FAILED) return undefined;
  const { producerId, producerEpoch } = checkResult(response, 'producer id');
  return { producerId, producerEpoch };
}
