/** The endpoints that list transactions and abort one. */
import {
  abortTransaction,
  describeTransaction,
  OPEN_STATES,
  type Transaction,
  transactionsOn,
} from '../../admin/transactions';
import { HttpError } from '../../http/types';
import { integer, optional, string } from '../arguments';
import { action, read } from '../endpoint';
import { type Failure, failureOf } from '../failures';

const MAX_LISTED = 200;
const MAX_PARTITIONS = 20;

/**
 * The transactional ids that contain `filter`. Open transactions come first, oldest first.
 * `failures` has the brokers that did not respond.
 */
export const transactions = read('/cluster/transactions', async ({ client }, { query }) => {
  const filter = optional(query, 'filter', string) ?? '';
  const { brokers } = await client.metadata([]);
  const failures: (Failure & { nodeId: number })[] = [];
  const results = await Promise.all(
    brokers.map(({ nodeId }) =>
      transactionsOn(client, nodeId, filter, MAX_LISTED).catch((error: unknown) => {
        failures.push({ nodeId, ...failureOf(error) });
        return { total: 0, described: [] };
      }),
    ),
  );
  const isOpen = ({ state }: Transaction) => OPEN_STATES.includes(state);
  const rank = (one: Transaction) => (isOpen(one) ? one.startMs : Number.MAX_SAFE_INTEGER);
  const listed = results
    .flatMap(({ described }) => described)
    .sort((a, b) => rank(a) - rank(b) || (a.transactionalId < b.transactionalId ? -1 : 1))
    .slice(0, MAX_LISTED)
    .map((one) => ({
      ...one,
      isOpen: isOpen(one),
      partitionCount: one.partitions.length,
      partitions: one.partitions.slice(0, MAX_PARTITIONS),
    }));
  return { total: results.reduce((sum, { total }) => sum + total, 0), listed, failures };
});

/** `startMs` names the transaction that the user saw, so that a later one is left alone. */
export const abort = action('/cluster/transactions/abort', async ({ client }, body) => {
  const id = string(body, 'transactionalId');
  const startMs = integer(body, 'startMs', 0, Number.MAX_SAFE_INTEGER);
  const transaction = await describeTransaction(client, id);
  if (transaction.state !== 'Ongoing' || transaction.startMs !== startMs) {
    throw new HttpError(409, 'That transaction has already ended. Nothing was aborted.');
  }
  await client.retry(() => abortTransaction(client, transaction));
  return null;
});
