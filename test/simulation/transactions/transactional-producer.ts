/**
 * The producer of one process. It behaves like Kafka's clients: with version 1, it adds partitions
 * itself and keeps its epoch; with version 2, brokers add them and each transaction has a new epoch
 * (KIP-890).
 *
 * With version 1, a late request can change the next transaction, as in Kafka. So this producer
 * requests a new epoch whenever a response was lost.
 */
import { type Channel, ChannelError } from '../../../src/client/channel';
import type { Clock } from '../../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  EndTxn,
  InitProducerId,
  Produce,
  TxnOffsetCommit,
} from '../../../src/protocol/apis';
import { Errors, errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { type ClusterView, expectNoError } from '../clients/cluster-view';
import { deliver, OutOfOrder } from '../clients/delivery';
import { expectMember, type Identity } from '../clients/membership';
import { OUTPUT_TOPIC } from './plan';

/** The producer is fenced by a newer one, or because its transaction expired. */
export class Fenced extends Error {
  override readonly name = 'Fenced';
}

/** The transaction must be aborted. Then the producer can continue. */
export class MustAbort extends Error {
  override readonly name = 'MustAbort';
}

/** A response was lost. Only a new epoch makes delayed requests harmless. */
export class MustBumpEpoch extends Error {
  override readonly name = 'MustBeginAnew';
}

/** The request versions of a client. */
export interface ApiVersionSet {
  readonly addsPartitions: boolean;
  readonly produce: number;
  readonly txnOffsetCommit: number;
  readonly endTxn: number;
}

export const API_VERSION_SETS = {
  /** Before KIP-890. */
  old: { addsPartitions: true, produce: 9, txnOffsetCommit: 3, endTxn: 3 },
  /** Version 1, with clients that know TRANSACTION_ABORTABLE. */
  abortable: { addsPartitions: true, produce: 11, txnOffsetCommit: 4, endTxn: 4 },
  /** Version 2. */
  implicit: { addsPartitions: false, produce: 12, txnOffsetCommit: 5, endTxn: 5 },
} as const satisfies Record<string, ApiVersionSet>;

export interface ProducerEvents {
  /** Called with the producer id and epoch when they are new. */
  given(producerId: number, producerEpoch: number): void;
  acknowledged(partition: number, baseOffset: number, values: readonly string[]): void;
}

export interface ProducerOptions {
  readonly cluster: ClusterView;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly transactionalId: string;
  readonly timeoutMs: number;
  readonly events: ProducerEvents;
}

interface Batch {
  readonly bytes: Buffer;
  readonly values: readonly string[];
}

const ACKS_ALL = -1;
const EPOCH_ERRORS: ReadonlySet<number> = new Set([
  Errors.INVALID_PRODUCER_EPOCH,
  Errors.PRODUCER_FENCED,
]);

export class TransactionalProducer {
  readonly transactionalId: string;
  readonly #cluster: ClusterView;
  readonly #clock: Pick<Clock, 'wallMs'>;
  readonly #timeoutMs: number;
  readonly #events: ProducerEvents;
  /** It has ended a transaction of version 1 in this epoch. */
  #hasKeptEpoch = false;
  readonly #sequences = new Map<number, number>();
  readonly #added = new Set<number>();
  #apiVersions: ApiVersionSet = API_VERSION_SETS.implicit;
  #producerId = -1;
  #producerEpoch = -1;

  constructor({ cluster, clock, transactionalId, timeoutMs, events }: ProducerOptions) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.transactionalId = transactionalId;
    this.#timeoutMs = timeoutMs;
    this.#events = events;
  }

  /**
   * Initializes the transactional id. With `keepsProducerId`, it sends its current producer id and
   * epoch (KIP-360).
   */
  async begin(keepsProducerId: boolean): Promise<void> {
    const expected = keepsProducerId ? this.#own : {};
    const body = { transactionalId: this.transactionalId, transactionTimeoutMs: this.#timeoutMs };
    await this.#cluster.retry(async () => {
      const channel = await this.#coordinator();
      const answer = await channel.request(InitProducerId, 4, { ...body, ...expected });
      if (keepsProducerId) this.#expectOwn(answer.errorCode, 'InitProducerId');
      expectNoError(answer.errorCode, 'InitProducerId');
      this.#take(answer.producerId, answer.producerEpoch);
    });
  }

  /**
   * Begins a transaction. The broker learns of it with the first partition. When it changes to
   * version 2, it requests a new epoch like Kafka's client. Otherwise, a partition in which the
   * previous transaction is still open would add the new records to that one.
   */
  async open(apiVersions: ApiVersionSet): Promise<void> {
    if (this.#hasKeptEpoch && !apiVersions.addsPartitions) await this.begin(true);
    this.#apiVersions = apiVersions;
    this.#added.clear();
  }

  /** Adds the partitions to the transaction, if clients must do that in this version. */
  async add(partitions: readonly number[]): Promise<void> {
    const missing = partitions.filter((partition) => !this.#added.has(partition));
    if (!this.#apiVersions.addsPartitions || missing.length === 0) return;
    const { producerId, producerEpoch } = this.#own;
    await this.#requestWithRetries(
      AddPartitionsToTxn,
      3,
      () => this.#coordinator(),
      {
        v3AndBelowTransactionalId: this.transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: OUTPUT_TOPIC, partitions: missing }],
      },
      ({ resultsByTopicV3AndBelow }) => {
        for (const { resultsByPartition } of resultsByTopicV3AndBelow) {
          for (const { partitionErrorCode } of resultsByPartition) {
            this.#expectOwn(partitionErrorCode, 'AddPartitionsToTxn');
          }
        }
      },
    );
    for (const partition of missing) this.#added.add(partition);
  }

  /** Sends batches to one partition, all at once. */
  async send(partition: number, batches: readonly (readonly string[])[]): Promise<void> {
    const made = batches.map((values) => this.#createBatch(partition, values));
    const place = { topic: OUTPUT_TOPIC, partition };
    await deliver(this.#cluster, place, made, (channel, batch) =>
      this.#produce(channel, partition, batch),
    );
  }

  /** Commits a group's offsets in the transaction. */
  async sendOffsets(
    group: string,
    topic: string,
    member: Identity,
    offsets: ReadonlyMap<number, number>,
  ): Promise<void> {
    const { transactionalId } = this;
    if (this.#apiVersions.addsPartitions) {
      const named = { transactionalId, groupId: group, ...this.#own };
      await this.#requestWithRetries(
        AddOffsetsToTxn,
        3,
        () => this.#coordinator(),
        named,
        ({ errorCode }) => this.#expectOwn(errorCode, 'AddOffsetsToTxn'),
      );
    }
    const partitions = [...offsets].map(([partitionIndex, offset]) => ({
      partitionIndex,
      committedOffset: BigInt(offset),
      committedMetadata: '',
    }));
    const body = {
      transactionalId,
      groupId: group,
      ...this.#own,
      generationIdOrMemberEpoch: member.generationId,
      memberId: member.memberId,
      topics: [{ name: topic, partitions }],
    };
    const version = this.#apiVersions.txnOffsetCommit;
    const coordinator = () => this.#cluster.coordinator(group);
    await this.#requestWithRetries(TxnOffsetCommit, version, coordinator, body, ({ topics }) => {
      for (const { errorCode } of topics.flatMap((one) => [...one.partitions])) {
        this.#expectInTransaction(errorCode, 'TxnOffsetCommit', expectMember);
      }
    });
  }

  /** Ends the transaction. Throws `MustAbort` if it should be committed but was already aborted. */
  async end(isCommit: boolean): Promise<void> {
    const body = { transactionalId: this.transactionalId, ...this.#own, committed: isCommit };
    const coordinator = () => this.#coordinator();
    const answer = await this.#requestWithRetries(
      EndTxn,
      this.#apiVersions.endTxn,
      coordinator,
      body,
      ({ errorCode }) => {
        if (errorCode === Errors.INVALID_TXN_STATE && isCommit) {
          throw new MustAbort('the transaction is over');
        }
        this.#expectOwn(errorCode, 'EndTxn');
      },
    );
    if (answer.producerId >= 0) this.#take(answer.producerId, answer.producerEpoch);
    else this.#hasKeptEpoch = true;
  }

  get #own() {
    return { producerId: BigInt(this.#producerId), producerEpoch: this.#producerEpoch };
  }

  #coordinator(): Promise<Channel> {
    return this.#cluster.coordinator(this.transactionalId, 'transaction');
  }

  #take(producerId: number, producerEpoch: number): void {
    if (producerId === this.#producerId && producerEpoch === this.#producerEpoch) return;
    this.#producerId = producerId;
    this.#producerEpoch = producerEpoch;
    this.#hasKeptEpoch = false;
    this.#sequences.clear();
    this.#events.given(producerId, producerEpoch);
  }

  #createBatch(partition: number, values: readonly string[]): Batch {
    const baseSequence = this.#sequences.get(partition) ?? 0;
    this.#sequences.set(partition, baseSequence + values.length);
    const timestamp = this.#clock.wallMs();
    const records = values.map((value) => ({ timestamp, value }));
    const producer = { ...this.#own, baseSequence, isTransactional: true };
    return { values, bytes: buildBatch(records, producer) };
  }

  async #produce(channel: Channel, partition: number, batch: Batch): Promise<void> {
    const answer = await this.#request(channel, Produce, this.#apiVersions.produce, {
      transactionalId: this.transactionalId,
      acks: ACKS_ALL,
      timeoutMs: 5000,
      topicData: [
        { name: OUTPUT_TOPIC, partitionData: [{ index: partition, records: batch.bytes }] },
      ],
    });
    const result = answer.responses[0]?.partitionResponses[0];
    if (result === undefined) throw new Error('Produce returned no result for the partition');
    const { errorCode, baseOffset } = result;
    // The broker caches only five batches. For an older duplicate it does not know the offset.
    if (errorCode === Errors.DUPLICATE_SEQUENCE_NUMBER) return;
    if (errorCode === Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      throw new OutOfOrder(`${this.transactionalId} got OUT_OF_ORDER_SEQUENCE_NUMBER`);
    }
    this.#expectInTransaction(errorCode, 'Produce');
    this.#events.acknowledged(partition, baseOffset, batch.values);
  }

  /** Sends the request until there is a response without a temporary error. */
  async #requestWithRetries<A extends AnyApi>(
    api: A,
    version: number,
    channel: () => Promise<Channel>,
    body: RequestDraft<A>,
    check: (answer: ResponseOf<A>) => void,
  ): Promise<ResponseOf<A>> {
    const answer = await this.#cluster.retry(async () => {
      const given = await this.#request(await channel(), api, version, body);
      check(given);
      return given;
    });
    return answer as ResponseOf<A>;
  }

  async #request<A extends AnyApi>(
    channel: Channel,
    api: A,
    version: number,
    body: RequestDraft<A>,
  ): Promise<ResponseOf<A>> {
    try {
      return await channel.request(api, version, body);
    } catch (error) {
      const isLost = error instanceof ChannelError && this.#apiVersions.addsPartitions;
      throw isLost ? new MustBumpEpoch(`${api.name} got no response`, { cause: error }) : error;
    }
  }

  #expectOwn(errorCode: number, what: string): void {
    if (EPOCH_ERRORS.has(errorCode)) throw new Fenced(`${what} got ${errorName(errorCode)}`);
    expectNoError(errorCode, what);
  }

  /** A partition cannot distinguish a fenced producer from one whose transaction expired. */
  #expectInTransaction(errorCode: number, what: string, expect = expectNoError): void {
    if (EPOCH_ERRORS.has(errorCode)) {
      throw new MustAbort(`${what} got ${errorName(errorCode)}`);
    }
    expect(errorCode, what);
  }
}
