/**
 * Before a producer starts a transaction in a partition, the broker asks the transaction
 * coordinator whether the partition belongs to the transaction. Clients of transaction version 2
 * leave it to the broker to add the partition (KIP-890).
 */
import type { ProducerEpoch, ProducerId, TopicPartition } from '../../../base/ids';
import { keepRecords } from '../../../protocol/buffer-pool';
import { ApiError, type ErrorCode, Errors, errorName } from '../../../protocol/errors';
import * as batch from '../../../protocol/records/batch';
import type { VerificationGuard } from '../../../storage/log/log';
import type { Services } from '../../services';
import { resolveLeaderServices } from '../records/current-leader';

/** What a client supports, according to the version of its request. */
export type TransactionSupport =
  /** No error code that is newer than INVALID_TXN_STATE. */
  | 'old'
  /** TRANSACTION_ABORTABLE, after which the client aborts the transaction and continues. */
  | 'abortable'
  /** The same, and the broker adds partitions to the transaction. */
  | 'adds-implicitly';

export const checkModeFor = (support: TransactionSupport): 'add' | 'verify' =>
  support === 'adds-implicitly' ? 'add' : 'verify';

/** The response to a client for an error code of the transaction coordinator. */
export function checkError(code: ErrorCode, support: TransactionSupport): ErrorCode {
  switch (code) {
    case Errors.PRODUCER_FENCED:
      return Errors.INVALID_PRODUCER_EPOCH;
    case Errors.TRANSACTION_ABORTABLE:
      return support === 'old' ? Errors.INVALID_TXN_STATE : Errors.TRANSACTION_ABORTABLE;
    default:
      return code;
  }
}

/** The records of a Produce request for one partition. */
interface ProducedRecords {
  readonly topic: string | undefined;
  readonly index: number;
  records: Buffer;
  readonly framingError: object | undefined;
}

/** Whether the records may be appended. */
export type Verification =
  | {
      readonly kind: 'verified';
      readonly verification: VerificationGuard | 'unchecked' | undefined;
    }
  | { readonly kind: 'rejected'; readonly errorCode: ErrorCode; readonly message: string | null };

/** Contains only records that belong to a transaction. */
export type Verifications = ReadonlyMap<ProducedRecords, Verification>;

/**
 * Returns a promise only if the coordinator has to be asked. The records are copied first, because
 * their buffer is reused meanwhile. Throws INVALID_PRODUCER_ID_MAPPING if the records come from
 * more than one producer.
 */
export function verifyTransaction(
  transactionalId: string,
  partitions: readonly ProducedRecords[],
  produceVersion: number,
  services: Services,
): Verifications | Promise<Verifications> {
  const verifier = new Verifier(transactionalId, partitions, produceVersion, services);
  if (!verifier.needsCoordinator()) return verifier.verifications;
  for (const produced of partitions) produced.records = keepRecords(produced.records);
  return verifier.askCoordinator();
}

interface TransactionalRecords extends TopicPartition {
  readonly produced: ProducedRecords;
  readonly baseSequence: number;
}

class Verifier {
  readonly verifications = new Map<ProducedRecords, Verification>();
  readonly #services: Services;
  readonly #transactionalId: string;
  readonly #support: TransactionSupport;
  readonly #records: readonly TransactionalRecords[];
  readonly #producerId: ProducerId;
  readonly #producerEpoch: ProducerEpoch;
  /** Records that start the transaction in their partition. */
  #unverified: TransactionalRecords[] = [];

  constructor(
    transactionalId: string,
    partitions: readonly ProducedRecords[],
    produceVersion: number,
    services: Services,
  ) {
    this.#services = services;
    this.#transactionalId = transactionalId;
    this.#support = supportOf(produceVersion);
    const all: TransactionalRecords[] = [];
    const producers = new Map<string, { id: ProducerId; epoch: ProducerEpoch }>();
    for (const produced of partitions) {
      const { topic, index: partition, records } = produced;
      if (topic === undefined || !exists(topic, partition, services)) continue;
      if (!isTransactional(produced)) continue;
      all.push({ topic, partition, produced, baseSequence: batch.baseSequence(records, 0) });
      const [id, epoch] = [batch.producerId(records, 0), batch.producerEpoch(records, 0)];
      producers.set(`${id}:${epoch}`, { id, epoch });
    }
    if (producers.size > 1) {
      const message = `A request can have one producer id and epoch, not ${producers.size}.`;
      throw new ApiError(Errors.INVALID_PRODUCER_ID_MAPPING, message);
    }
    const [producer] = producers.values();
    this.#producerId = producer?.id ?? batch.NO_PRODUCER_ID;
    this.#producerEpoch = producer?.epoch ?? batch.NO_PRODUCER_EPOCH;
    this.#records = all;
  }

  /** Verifies what it can without the coordinator. */
  needsCoordinator(): boolean {
    this.verifications.clear();
    this.#unverified = [];
    const isDisabled = !this.#services.settings.get('transaction.partition.verification.enable');
    for (const records of this.#records) {
      const { produced } = records;
      const verification = isDisabled ? 'unchecked' : undefined;
      this.verifications.set(produced, { kind: 'verified', verification });
      // Even without verification, nobody else adds the partition for clients of version 2.
      if (isDisabled && this.#support !== 'adds-implicitly') continue;
      const guard = this.#beginVerification(records);
      if (typeof guard === 'number') {
        this.verifications.set(produced, { kind: 'rejected', errorCode: guard, message: null });
      } else if (guard !== 'open') {
        this.#unverified.push(records);
        if (isDisabled) continue;
        this.verifications.set(produced, { kind: 'verified', verification: guard });
      }
    }
    return this.#unverified.length > 0;
  }

  /** `open` if the transaction has already started in the partition. */
  #beginVerification({
    topic,
    partition: index,
    baseSequence,
  }: TransactionalRecords): VerificationGuard | 'open' | ErrorCode {
    const { replicas } = resolveLeaderServices(this.#services, topic, index);
    const partition = replicas.get(topic, index);
    if (partition === undefined) return replicas.missingPartitionError(topic, index) as ErrorCode;
    const guard = partition.beginVerification({
      producerId: this.#producerId,
      producerEpoch: this.#producerEpoch,
      baseSequence,
      supportsEpochBump: this.#support === 'adds-implicitly',
    });
    return typeof guard === 'object' && 'kind' in guard ? (guard.errorCode as ErrorCode) : guard;
  }

  /**
   * While the producer's previous transaction is ending, the coordinator rejects a new one. For
   * clients of version 2 the broker retries, so that they need not send the records again.
   */
  async askCoordinator(): Promise<Verifications> {
    const { clock, settings } = this.#services;
    const startedAtMs = clock.monotonicMs();
    const limitMs = Math.min(
      settings.get('add.partitions.to.txn.retry.backoff.max.ms'),
      settings.get('request.timeout.ms'),
    );
    for (;;) {
      const codes = await this.#addOrVerify();
      const isPreviousEnding = codes.includes(Errors.CONCURRENT_TRANSACTIONS);
      const isTimeOver = clock.monotonicMs() - startedAtMs >= limitMs;
      if (!isPreviousEnding || isTimeOver || this.#support !== 'adds-implicitly') break;
      await clock.sleep(settings.get('add.partitions.to.txn.retry.backoff.ms'));
      if (!this.needsCoordinator()) break;
    }
    return this.verifications;
  }

  async #addOrVerify(): Promise<readonly ErrorCode[]> {
    const unverified = this.#unverified;
    const codes = await this.#services.transactions.verifier.addOrVerify(
      checkModeFor(this.#support),
      {
        transactionalId: this.#transactionalId,
        producerId: this.#producerId,
        producerEpoch: this.#producerEpoch,
      },
      unverified.map(({ topic, partition }) => ({ topic, partition })),
    );
    for (const [index, { produced }] of unverified.entries()) {
      const code = codes[index] ?? Errors.UNKNOWN_SERVER_ERROR;
      if (code !== Errors.NONE) this.verifications.set(produced, rejection(code, this.#support));
    }
    return codes;
  }
}

function supportOf(produceVersion: number): TransactionSupport {
  if (produceVersion >= 12) return 'adds-implicitly';
  return produceVersion >= 11 ? 'abortable' : 'old';
}

const exists = (topic: string, partition: number, services: Services): boolean =>
  services.image().topicByName(topic)?.partitions.get(partition) !== undefined;

const isTransactional = ({ records, framingError }: ProducedRecords): boolean =>
  framingError === undefined &&
  batch.isTransactional(records, 0) &&
  batch.hasProducerId(records, 0);

/**
 * Errors that a retry may solve become NOT_ENOUGH_REPLICAS, because every producer retries that
 * without refreshing its metadata.
 */
function rejection(code: ErrorCode, support: TransactionSupport): Verification {
  const errorCode = checkError(code, support);
  if (errorCode === Errors.INVALID_TXN_STATE) {
    const message = 'The producer has no open transaction that includes this partition.';
    return { kind: 'rejected', errorCode, message };
  }
  const isPreviousEnding =
    errorCode === Errors.CONCURRENT_TRANSACTIONS && support !== 'adds-implicitly';
  if (!isPreviousEnding && !UNAVAILABLE.has(errorCode)) {
    return { kind: 'rejected', errorCode, message: null };
  }
  const message = `The coordinator cannot verify the transaction yet: ${errorName(errorCode)}.`;
  return { kind: 'rejected', errorCode: Errors.NOT_ENOUGH_REPLICAS, message };
}

/** The coordinator is unavailable. */
const UNAVAILABLE: ReadonlySet<ErrorCode> = new Set([
  Errors.NETWORK_EXCEPTION,
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.COORDINATOR_NOT_AVAILABLE,
  Errors.NOT_COORDINATOR,
]);
