/**
 * InitProducerId with a transactional id: a producer takes the id over, or continues after an error
 * (KIP-98, KIP-360). The new epoch fences the producer that had the id before.
 */
import type { ProducerEpoch } from '../base/ids';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { Settings } from '../settings/settings';
import { fence } from './end-transaction';
import {
  isEnding,
  isExhausted,
  NO_PARTITIONS,
  NO_PRODUCER_EPOCH,
  NO_TIMEOUT_MS,
  newTransaction,
  type ProducerResponse,
  type Transaction,
  withoutProducer,
} from './transaction';
import type { TransactionUpdate } from './update';

export interface InitRequest {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** The producer id and epoch that the client has; undefined if it has just started. */
  readonly expected:
    | { readonly producerId: bigint; readonly producerEpoch: ProducerEpoch }
    | undefined;
  /** The transaction never times out (KIP-939). */
  readonly isTwoPhaseCommit: boolean;
  /** The client wants to keep its open transaction (KIP-939). */
  readonly keepsPrepared: boolean;
}

/** Errors in the request itself, in the order in which Kafka checks them. */
export function checkInit(request: InitRequest, settings: Settings): ErrorCode {
  const { transactionalId, timeoutMs, isTwoPhaseCommit, keepsPrepared } = request;
  if (transactionalId === '') return Errors.INVALID_REQUEST;
  // `transaction.two.phase.commit.enable` is not supported.
  if (isTwoPhaseCommit) return Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  if (keepsPrepared) return Errors.UNSUPPORTED_VERSION;
  const isTimeoutValid = timeoutMs > 0 && timeoutMs <= settings.get('transaction.max.timeout.ms');
  return isTimeoutValid ? Errors.NONE : Errors.INVALID_TRANSACTION_TIMEOUT;
}

/** Call only if `checkInit` found no error. `known` is undefined for a new transactional id. */
export function initProducer(
  update: TransactionUpdate,
  known: Transaction | undefined,
  request: InitRequest,
): ProducerResponse {
  const transaction = known ?? create(update, request);
  if (transaction === undefined) return withoutProducer(Errors.COORDINATOR_LOAD_IN_PROGRESS);
  if (isEnding(transaction)) return withoutProducer(Errors.CONCURRENT_TRANSACTIONS);
  if (hasOldProducerId(transaction, request)) return withoutProducer(Errors.PRODUCER_FENCED);
  if (transaction.status === 'Ongoing') {
    return withoutProducer(abortOpen(update, transaction, request));
  }
  const { expected } = request;
  const isCurrent = expected === undefined || expected.producerEpoch === transaction.producerEpoch;
  if (isExhausted(transaction.producerEpoch) && isCurrent) {
    return withNewProducerId(update, transaction, request);
  }
  return withNextEpoch(update, transaction, request);
}

function create(update: TransactionUpdate, request: InitRequest): Transaction | undefined {
  const producerId = update.env.takeProducerId();
  return producerId === undefined ? undefined : newTransaction(request.transactionalId, producerId);
}

/**
 * Whether the client has a producer id that is no longer valid. It may have the previous one if its
 * epochs are exhausted: the response with the new producer id may have been lost.
 */
function hasOldProducerId(transaction: Transaction, { expected }: InitRequest): boolean {
  if (expected === undefined || transaction.producerEpoch === NO_PRODUCER_EPOCH) return false;
  if (expected.producerId === BigInt(transaction.producerId)) return false;
  const isPrevious = expected.producerId === BigInt(transaction.previousProducerId);
  return !(isPrevious && isExhausted(expected.producerEpoch));
}

/**
 * Aborts the open transaction first, and the client retries. A client with an older epoch may
 * not do that. (Kafka aborts for it as well, and fences it when it retries.)
 */
function abortOpen(
  update: TransactionUpdate,
  transaction: Transaction,
  { expected }: InitRequest,
): ErrorCode {
  if (expected !== undefined && expected.producerEpoch < transaction.producerEpoch) {
    return Errors.PRODUCER_FENCED;
  }
  const errorCode = fence(update, transaction, 'a producer was initialized');
  return errorCode === Errors.NONE ? Errors.CONCURRENT_TRANSACTIONS : errorCode;
}

function withNewProducerId(
  update: TransactionUpdate,
  transaction: Transaction,
  request: InitRequest,
): ProducerResponse {
  const producerId = update.env.takeProducerId();
  if (producerId === undefined) return withoutProducer(Errors.COORDINATOR_LOAD_IN_PROGRESS);
  const isKnown = request.expected !== undefined;
  const lastEpoch = isKnown ? transaction.producerEpoch : NO_PRODUCER_EPOCH;
  const next = { ...transaction, producerId, producerEpoch: 0 };
  return initialize(update, transaction, next, lastEpoch, request);
}

function withNextEpoch(
  update: TransactionUpdate,
  transaction: Transaction,
  request: InitRequest,
): ProducerResponse {
  const { transactionalId, producerEpoch } = transaction;
  const { expected } = request;
  const next = { ...transaction, producerEpoch: producerEpoch + 1 };
  if (expected === undefined) {
    return initialize(update, transaction, next, NO_PRODUCER_EPOCH, request);
  }
  const isNew = producerEpoch === NO_PRODUCER_EPOCH;
  if (isNew || expected.producerEpoch === producerEpoch) {
    return initialize(update, transaction, next, producerEpoch, request);
  }
  const lastEpoch = update.context.live.lastEpochOf(transactionalId);
  if (expected.producerEpoch === lastEpoch) {
    // A retry: the response was lost. Return the same epoch, so the producer is not fenced.
    return initialize(update, transaction, transaction, lastEpoch, request);
  }
  return withoutProducer(Errors.PRODUCER_FENCED);
}

function initialize(
  update: TransactionUpdate,
  before: Transaction,
  { producerId, producerEpoch }: Transaction,
  lastEpoch: ProducerEpoch,
  { transactionalId, timeoutMs, isTwoPhaseCommit, expected }: InitRequest,
): ProducerResponse {
  const next: Transaction = {
    ...before,
    status: 'Empty',
    producerId,
    previousProducerId: before.producerId,
    producerEpoch,
    timeoutMs: isTwoPhaseCommit ? NO_TIMEOUT_MS : timeoutMs,
    partitions: NO_PARTITIONS,
    startedAtMs: -1,
    updatedAtMs: update.env.wallMs,
  };
  update.soft({ kind: 'last-epoch', transactionalId, epoch: lastEpoch });
  const reason = expected === undefined ? 'a producer was initialized' : 'the producer continues';
  update.transition(before, next, reason, 'info');
  return { errorCode: Errors.NONE, producerId, producerEpoch };
}
