/**
 * Aborts transactions that have timed out, and removes transactional ids that have expired. Works
 * incrementally, to limit both the size of a batch and the time spent in one turn.
 */
import { Errors } from '../protocol/errors';
import { PART_BYTES } from '../state-machine/machine';
import { fence } from './end-transaction';
import type { LiveTransactions, TransactionState } from './state';
import { EXPIRATION_TIMER } from './timers';
import { isUnfinished, type Transaction } from './transaction';
import { transactionTombstone } from './transaction-record';
import type { TransactionUpdate } from './update';

/** The number of transactional ids that one part checks. */
const PART_IDS = 2_000;
/** The pause before the next part. */
const PART_PAUSE_MS = 10;
/** Roughly the size of a record without names and partitions. */
const RECORD_BYTES = 100;
const PARTITION_BYTES = 8;

/** Sets the timer for the next check if there are more transactions open. */
export function abortTimedOut(update: TransactionUpdate): void {
  const { state, live } = update.context;
  update.timeoutCheckExpired();
  const { partBytes = PART_BYTES } = update.env;
  let openCount = live.deadlines.size;
  let bytes = 0;
  for (const transaction of timedOut(state, live, update.env.nowMs)) {
    if (bytes >= partBytes) {
      update.startTimeoutCheck(PART_PAUSE_MS);
      return;
    }
    bytes += sizeOf(transaction);
    const reason = `it was open for longer than its timeout of ${transaction.timeoutMs} ms`;
    if (fence(update, transaction, reason) === Errors.NONE) openCount -= 1;
  }
  if (openCount > 0) update.startTimeoutCheck();
}

/** Sets the timer for the next search for expired transactional ids. */
export function scheduleExpiration(update: TransactionUpdate): void {
  update.setTimer(
    EXPIRATION_TIMER,
    update.context.settings.get('transaction.remove.expired.transaction.cleanup.interval.ms'),
  );
}

/** Checks some transactional ids. Sets the timer for the next part, or for the next search. */
export function removeExpiredIds(update: TransactionUpdate): void {
  const { state, live } = update.context;
  const { partBytes = PART_BYTES } = update.env;
  const progress = live.expiration ?? { transactionalIds: [...state.transactionalIds()], next: 0 };
  const { transactionalIds } = progress;
  let { next } = progress;
  let bytes = 0;
  const end = Math.min(transactionalIds.length, next + PART_IDS);
  for (; next < end && bytes < partBytes; next++) {
    const transaction = state.get(transactionalIds[next] ?? '');
    if (transaction === undefined || !isExpired(update, transaction)) continue;
    remove(update, transaction);
    bytes += sizeOf(transaction);
  }
  const isComplete = next >= transactionalIds.length;
  update.soft({
    kind: 'expiration',
    progress: isComplete ? undefined : { transactionalIds, next },
  });
  if (isComplete) scheduleExpiration(update);
  else update.setTimer(EXPIRATION_TIMER, PART_PAUSE_MS);
}

function* timedOut(
  state: TransactionState,
  live: LiveTransactions,
  nowMs: number,
): Generator<Transaction> {
  for (const [transactionalId, deadlineMs] of live.deadlines) {
    const transaction = state.get(transactionalId);
    if (transaction?.status === 'Ongoing' && deadlineMs < nowMs) yield transaction;
  }
}

function isExpired({ context, env }: TransactionUpdate, transaction: Transaction): boolean {
  const { status, updatedAtMs } = transaction;
  return (
    !isUnfinished(status) &&
    updatedAtMs <= env.wallMs - context.settings.get('transactional.id.expiration.ms')
  );
}

function remove(update: TransactionUpdate, transaction: Transaction): void {
  const { transactionalId, status, producerId, producerEpoch } = transaction;
  update.write(transactionTombstone(transactionalId));
  update.soft({ kind: 'removed', transactionalId });
  const fields = { transactionalId, from: status, to: 'Dead', producerId, producerEpoch };
  const reason = 'the transactional id expired';
  update.log('info', 'transaction state changed', { ...fields, reason });
}

function sizeOf({ transactionalId, partitions }: Transaction): number {
  let bytes = RECORD_BYTES + transactionalId.length;
  for (const [topic, indexes] of partitions) bytes += topic.length + PARTITION_BYTES * indexes.size;
  return bytes;
}
