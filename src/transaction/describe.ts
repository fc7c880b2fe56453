/** DescribeTransactions and ListTransactions (KIP-664, KIP-994). */
import { addTo } from '../base/group-by';
import type { WallMs } from '../base/times';
import type { ResponseDraft } from '../protocol/api';
import type { DescribeTransactions } from '../protocol/apis/describe-transactions';
import type { ListTransactions } from '../protocol/apis/list-transactions';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { Element } from '../protocol/schema';
import type { LiveTransactions } from './state';
import { isEnding, type Transaction } from './transaction';

export type DescribedTransaction = Element<
  ResponseDraft<typeof DescribeTransactions>['transactionStates']
>;
export type ListedTransaction = Element<
  ResponseDraft<typeof ListTransactions>['transactionStates']
>;

/** An empty set matches all transactions. */
export interface ListFilter {
  readonly statuses: ReadonlySet<string>;
  readonly producerIds: ReadonlySet<bigint>;
  /** Matches transactions that started longer ago than this; negative to match all. */
  readonly durationMs: bigint;
}

/** While a transaction is ending, shows only the partitions without their marker. */
export function describe(transaction: Transaction, live: LiveTransactions): DescribedTransaction {
  const { transactionalId, status, timeoutMs, startedAtMs, producerId, producerEpoch } =
    transaction;
  return {
    errorCode: Errors.NONE,
    transactionalId,
    transactionState: status,
    transactionTimeoutMs: timeoutMs,
    transactionStartTimeMs: startedAtMs,
    producerId,
    producerEpoch,
    topics: topicsOf(transaction, live),
  };
}

export const describeError = (
  transactionalId: string,
  errorCode: ErrorCode,
): DescribedTransaction => ({
  errorCode,
  transactionalId,
  transactionState: '',
  transactionTimeoutMs: 0,
  transactionStartTimeMs: 0,
  producerId: 0,
  producerEpoch: 0,
  topics: [],
});

export function isListed(transaction: Transaction, filter: ListFilter, wallMs: WallMs): boolean {
  const { statuses, producerIds, durationMs } = filter;
  if (producerIds.size > 0 && !producerIds.has(BigInt(transaction.producerId))) return false;
  if (statuses.size > 0 && !statuses.has(transaction.status)) return false;
  const runningMs = BigInt(wallMs - transaction.startedAtMs);
  return durationMs < 0n || runningMs > durationMs;
}

export const list = ({ transactionalId, producerId, status }: Transaction): ListedTransaction => ({
  transactionalId,
  producerId,
  transactionState: status,
});

function topicsOf(
  transaction: Transaction,
  live: LiveTransactions,
): DescribedTransaction['topics'] {
  const pending = isEnding(transaction)
    ? live.pendingMarkersOf(transaction.transactionalId)
    : undefined;
  if (pending === undefined) {
    return [...transaction.partitions].map(([topic, indexes]) => ({
      topic,
      partitions: [...indexes],
    }));
  }
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition } of [...pending.sent.values(), ...pending.failed.values()]) {
    addTo(byTopic, topic, partition);
  }
  return [...byTopic].map(([topic, partitions]) => ({ topic, partitions }));
}
