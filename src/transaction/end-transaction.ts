/**
 * EndTxn: a client commits or aborts its transaction (KIP-98). From version 5 on, each EndTxn bumps
 * the epoch, so that late records cannot become part of the next transaction (KIP-890). Also
 * fencing: the coordinator aborts a transaction with an epoch that no client has.
 */
import type { ProducerEpoch } from '../base/ids';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { Outcome } from '../state-machine/machine';
import { completed, sendAllMarkers } from './markers';
import {
  EPOCH_BUMP_VERSION,
  isEnding,
  isExhausted,
  LAST_CLIENT_EPOCH,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  nextEpoch,
  type ProducerResponse,
  type Transaction,
  withoutProducer,
} from './transaction';
import type { TransactionUpdate } from './update';

export interface EndRequest {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: ProducerEpoch;
  readonly outcome: Outcome;
  /** The `transaction.version` that the client supports: 2 from version 5 of EndTxn on, else 0. */
  readonly clientVersion: number;
}

export function endTransaction(
  update: TransactionUpdate,
  transaction: Transaction,
  request: EndRequest,
): ProducerResponse {
  return request.clientVersion >= EPOCH_BUMP_VERSION
    ? endWithNewEpoch(update, transaction, request)
    : endWithSameEpoch(update, transaction, request);
}

/** Aborts an open transaction with an epoch that no client has. That fences the old producer. */
export function fence(
  update: TransactionUpdate,
  transaction: Transaction,
  reason: string,
): ErrorCode {
  if (update.env.transactionVersion >= EPOCH_BUMP_VERSION) {
    return prepareWithNewEpoch(update, transaction, 'abort', reason, 'info').errorCode;
  }
  const { transactionalId, producerId, producerEpoch } = transaction;
  const next: Transaction = {
    ...transaction,
    status: 'PrepareAbort',
    previousProducerId: producerId,
    nextProducerId: NO_PRODUCER_ID,
    producerEpoch: nextEpoch(producerEpoch),
    updatedAtMs: update.env.wallMs,
    clientVersion: 0,
  };
  update.soft({ kind: 'last-epoch', transactionalId, epoch: NO_PRODUCER_EPOCH });
  update.transition(transaction, next, reason, 'info');
  sendAllMarkers(update, next);
  return Errors.NONE;
}

/** Before KIP-890, all transactions have the same epoch, so it does not reveal a retry. */
function endWithSameEpoch(
  update: TransactionUpdate,
  transaction: Transaction,
  { producerId, producerEpoch, outcome }: EndRequest,
): ProducerResponse {
  if (BigInt(transaction.producerId) !== producerId) {
    return withoutProducer(Errors.INVALID_PRODUCER_ID_MAPPING);
  }
  if (transaction.producerEpoch !== producerEpoch) return withoutProducer(Errors.PRODUCER_FENCED);
  if (isEnding(transaction)) return withoutProducer(Errors.CONCURRENT_TRANSACTIONS);
  if (transaction.status === statusAfter(outcome)) return withoutProducer(Errors.NONE);
  if (transaction.status !== 'Ongoing') return withoutProducer(Errors.INVALID_TXN_STATE);
  const next: Transaction = {
    ...transaction,
    status: statusWhileEnding(outcome),
    previousProducerId: transaction.producerId,
    nextProducerId: NO_PRODUCER_ID,
    updatedAtMs: update.env.wallMs,
    clientVersion: 0,
  };
  update.transition(transaction, next, `the producer requested ${outcome}`);
  sendAllMarkers(update, next);
  return withoutProducer(Errors.NONE);
}

/**
 * A request with the current epoch ends the open transaction. One with the previous epoch is a
 * retry. A client that does not know whether a transaction is open may abort, but not commit.
 */
function endWithNewEpoch(
  update: TransactionUpdate,
  transaction: Transaction,
  { producerId, producerEpoch, outcome }: EndRequest,
): ProducerResponse {
  // Check this first: the client may already have the producer id for its next transaction.
  if (isEnding(transaction)) return withoutProducer(Errors.CONCURRENT_TRANSACTIONS);
  const isRetryWithOldProducerId =
    BigInt(transaction.previousProducerId) === producerId &&
    producerEpoch === LAST_CLIENT_EPOCH &&
    transaction.producerEpoch === 0;
  if (BigInt(transaction.producerId) !== producerId && !isRetryWithOldProducerId) {
    return withoutProducer(Errors.INVALID_PRODUCER_ID_MAPPING);
  }
  const isOver = transaction.status === 'CompleteCommit' || transaction.status === 'CompleteAbort';
  // A client of version 1 did not increment the epoch: the previous epoch belongs to a fenced
  // producer.
  const wasIncremented = transaction.clientVersion >= EPOCH_BUMP_VERSION;
  const isRetry =
    isRetryWithOldProducerId || (wasIncremented && transaction.producerEpoch === producerEpoch + 1);
  if (producerEpoch !== transaction.producerEpoch && !(isOver && isRetry)) {
    return withoutProducer(Errors.PRODUCER_FENCED);
  }
  if (isOver && isRetry) {
    return transaction.status === statusAfter(outcome)
      ? withProducerOf(transaction)
      : withoutProducer(Errors.INVALID_TXN_STATE);
  }
  if (transaction.status !== 'Ongoing' && outcome === 'commit') {
    return withoutProducer(Errors.INVALID_TXN_STATE);
  }
  const reason = `the producer requested ${outcome}`;
  return prepareWithNewEpoch(update, transaction, outcome, reason, 'debug');
}

function prepareWithNewEpoch(
  update: TransactionUpdate,
  transaction: Transaction,
  outcome: Outcome,
  reason: string,
  level: 'debug' | 'info',
): ProducerResponse {
  const { transactionalId, producerId, producerEpoch } = transaction;
  const { env } = update;
  const nextProducerId = isExhausted(producerEpoch) ? env.takeProducerId() : NO_PRODUCER_ID;
  if (nextProducerId === undefined) return withoutProducer(Errors.COORDINATOR_LOAD_IN_PROGRESS);
  const next: Transaction = {
    ...transaction,
    status: statusWhileEnding(outcome),
    previousProducerId: producerId,
    nextProducerId,
    producerEpoch: nextEpoch(producerEpoch),
    startedAtMs: transaction.status === 'Ongoing' ? transaction.startedAtMs : env.wallMs,
    updatedAtMs: env.wallMs,
    clientVersion: EPOCH_BUMP_VERSION,
  };
  update.soft({ kind: 'last-epoch', transactionalId, epoch: producerEpoch });
  update.transition(transaction, next, reason, level);
  sendAllMarkers(update, next);
  return withProducerOf(completed(next));
}

const statusWhileEnding = (outcome: Outcome) =>
  outcome === 'commit' ? 'PrepareCommit' : 'PrepareAbort';
const statusAfter = (outcome: Outcome) =>
  outcome === 'commit' ? 'CompleteCommit' : 'CompleteAbort';

const withProducerOf = ({ producerId, producerEpoch }: Transaction): ProducerResponse => ({
  errorCode: Errors.NONE,
  producerId,
  producerEpoch,
});
