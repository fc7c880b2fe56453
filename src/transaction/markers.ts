/**
 * Completes a transaction whose outcome is decided. Once the decision is committed, the leader of
 * each partition gets a marker. Failed markers are resent until each partition has its marker.
 */
import type { TopicPartition } from '../base/ids';
import { Errors, errorName } from '../protocol/errors';
import type { Marker, SendResult } from '../state-machine/machine';
import { nameOf } from './state';
import { markerId, markersTimer } from './timers';
import {
  EPOCH_BUMP_VERSION,
  isEnding,
  NO_PARTITIONS,
  NO_PRODUCER_ID,
  partitionsOf,
  type Transaction,
} from './transaction';
import type { TransactionUpdate } from './update';

export type MarkerOutcome =
  | { readonly kind: 'response'; readonly errorCode: number }
  /** The partition no longer exists. */
  | { readonly kind: 'deleted' };

const FIRST_RETRY_MS = 50;
const MAX_RETRY_MS = 1_000;

/** Completes the transaction at once if it has no partitions. */
export function sendAllMarkers(update: TransactionUpdate, transaction: Transaction): void {
  const partitions = [...partitionsOf(transaction)];
  if (partitions.length === 0) complete(update, transaction);
  else send(update, transaction, partitions);
}

/** The state after all markers are written. The next producer id takes over if epochs run out. */
export function completed(transaction: Transaction): Transaction {
  const { status, producerId, nextProducerId, clientVersion } = transaction;
  const hasNext = clientVersion >= EPOCH_BUMP_VERSION && nextProducerId !== NO_PRODUCER_ID;
  return {
    ...transaction,
    status: status === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    previousProducerId: producerId,
    nextProducerId: NO_PRODUCER_ID,
    ...(hasNext ? { producerId: nextProducerId, producerEpoch: 0 } : {}),
    partitions: NO_PARTITIONS,
  };
}

export function onMarkerResponse(
  update: TransactionUpdate,
  transaction: Transaction,
  partition: TopicPartition,
  result: SendResult,
): void {
  const { transactionalId } = transaction;
  const pending = update.context.live.pendingMarkersOf(transactionalId);
  const name = nameOf(partition);
  if (!isEnding(transaction) || pending === undefined || !pending.sent.has(name)) return;
  const { needsNoRetry, reason } = evaluate(result);
  const log = (level: 'info' | 'debug', event: string): void => {
    const { producerId, producerEpoch, status } = transaction;
    const fields = { transactionalId, producerId, producerEpoch, status, partition: name, reason };
    update.log(level, event, fields);
  };
  if (needsNoRetry) {
    if (reason !== undefined) log('info', 'partition needs no transaction marker');
    update.soft({ kind: 'marker-written', transactionalId, partition: name });
    if (pending.sent.size === 1 && pending.failed.size === 0) complete(update, transaction);
    return;
  }
  log(pending.retries === 0 ? 'info' : 'debug', 'transaction marker failed, it will be sent again');
  update.soft({ kind: 'marker-failed', transactionalId, partition: name });
  if (pending.failed.size > 0) return;
  update.setTimer(markersTimer(transactionalId), retryDelayMs(pending.retries));
}

/** Sends the failed markers again, to the current leaders of the partitions. */
export function resendMarkers(update: TransactionUpdate, transaction: Transaction): void {
  const pending = update.context.live.pendingMarkersOf(transaction.transactionalId);
  if (!isEnding(transaction) || pending === undefined) return;
  send(update, transaction, [...pending.failed.values()]);
}

function send(
  update: TransactionUpdate,
  transaction: Transaction,
  partitions: readonly TopicPartition[],
): void {
  const { transactionalId, producerId, producerEpoch } = transaction;
  const marker: Marker = {
    producerId,
    producerEpoch,
    outcome: transaction.status === 'PrepareCommit' ? 'commit' : 'abort',
    coordinatorEpoch: update.context.leadership.leaderEpoch,
    transactionVersion: transaction.clientVersion,
  };
  update.soft({ kind: 'markers-sent', transactionalId, partitions });
  for (const partition of partitions) {
    const to = { kind: 'partition-leader', ...partition } as const;
    const id = markerId(transactionalId, partition);
    update.effect({ kind: 'send', id, to, request: marker });
  }
}

function complete(update: TransactionUpdate, transaction: Transaction): void {
  const { transactionalId } = transaction;
  update.soft({ kind: 'markers-complete', transactionalId });
  const next = { ...completed(transaction), updatedAtMs: update.env.wallMs };
  update.transition(transaction, next, 'all partitions have their markers');
}

/** `reason`: why the marker was not written; undefined if it was. */
function evaluate(result: SendResult): {
  readonly needsNoRetry: boolean;
  readonly reason: string | undefined;
} {
  if (result.kind === 'failed') return { needsNoRetry: false, reason: result.reason };
  const outcome = result.response as MarkerOutcome;
  if (outcome.kind === 'deleted') {
    return { needsNoRetry: true, reason: 'the partition was deleted' };
  }
  if (outcome.errorCode === Errors.NONE) return { needsNoRetry: true, reason: undefined };
  const needsNoRetry = NEEDS_NO_MARKER.has(outcome.errorCode);
  return { needsNoRetry, reason: errorName(outcome.errorCode) };
}

/**
 * Either the producer has written to the partition with a newer epoch, so this transaction is no
 * longer open there, or the partition's message format has no transactions. (After the first of
 * these errors Kafka stops sending markers, and the transactional id is blocked until the
 * coordinator moves.)
 */
const NEEDS_NO_MARKER: ReadonlySet<number> = new Set([
  Errors.INVALID_PRODUCER_EPOCH,
  Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  Errors.UNSUPPORTED_VERSION,
]);

const retryDelayMs = (retries: number): number =>
  Math.min(FIRST_RETRY_MS * 2 ** Math.min(retries, 16), MAX_RETRY_MS);
