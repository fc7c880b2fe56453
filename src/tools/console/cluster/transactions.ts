/** The endpoints that list transactions and abort one. */

import { sumBy } from '../../../base/sum';
import {
  abortTransaction,
  describeTransaction,
  OPEN_STATES,
  searchTransactions,
  type Transaction,
  type TransactionPage,
} from '../../admin/transactions';
import { HttpError } from '../../http/types';
import { readInteger, readOptional, readString } from '../arguments';
import { defineAction, defineRead } from '../endpoint';
import { type NodeFailure, toFailure } from '../failures';

const MAX_ROWS = 200;
const MAX_PARTITIONS_PER_ROW = 20;

/**
 * Lists the transactions whose id contains `filter`. Open transactions come first, oldest first.
 * Each broker contributes at most `MAX_ROWS`, which need not be its oldest, but `total` counts all
 * matches. `failures` has the brokers whose requests failed.
 */
export const transactions = defineRead('/cluster/transactions', async ({ client }, { query }) => {
  const filter = readOptional(query, 'filter', readString) ?? '';
  const { brokers } = await client.fetchMetadata([]);

  const pages: TransactionPage[] = [];
  const failures: NodeFailure[] = [];
  await Promise.all(
    brokers.map(async ({ nodeId }) => {
      try {
        pages.push(await searchTransactions(client, nodeId, filter, MAX_ROWS));
      } catch (error) {
        failures.push({ nodeId, ...toFailure(error) });
      }
    }),
  );

  const matches = pages.flatMap((page) => page.transactions).sort(compareTransactions);
  return {
    total: sumBy(pages, ({ total }) => total),
    listed: matches.slice(0, MAX_ROWS).map(toTransactionRow),
    failures,
  };
});

function isOpen({ state }: Transaction): boolean {
  return OPEN_STATES.includes(state);
}

function compareTransactions(a: Transaction, b: Transaction): number {
  if (isOpen(a) !== isOpen(b)) return isOpen(a) ? -1 : 1;
  if (isOpen(a) && a.startMs !== b.startMs) return a.startMs - b.startMs;
  return a.transactionalId < b.transactionalId ? -1 : 1;
}

function toTransactionRow(transaction: Transaction) {
  return {
    ...transaction,
    isOpen: isOpen(transaction),
    partitionCount: transaction.partitions.length,
    partitions: transaction.partitions.slice(0, MAX_PARTITIONS_PER_ROW),
  };
}

/**
 * Aborts the open transaction of `transactionalId`. `startMs` identifies the transaction that the
 * user saw, so that a later one is left alone, unless it begins between the check and the abort.
 */
export const transactionAbort = defineAction(
  '/cluster/transactions/abort',
  async ({ client }, body) => {
    const id = readString(body, 'transactionalId');
    const startMs = readInteger(body, 'startMs', 0, Number.MAX_SAFE_INTEGER);
    const transaction = await describeTransaction(client, id);
    if (transaction.state !== 'Ongoing' || transaction.startMs !== startMs) {
      throw new HttpError(409, 'That transaction has already ended. Nothing was aborted.');
    }
    await client.retry(() => abortTransaction(client, transaction));
    return null;
  },
);
