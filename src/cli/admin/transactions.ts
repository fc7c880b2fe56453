/** `ottla txns`: lists, describes and aborts transactions with the requests of KIP-664. */
import { type ClusterClient, toPartitionName } from '../../tools/admin/cluster-client';
import {
  abortTransaction,
  describeTransaction,
  listTransactions,
  OPEN_STATES,
  type Transaction,
} from '../../tools/admin/transactions';
import { ExitError, FAILED } from '../shared/output';
import { type AdminCommand, defineFlag, formatIsoTime, formatTable } from './command';

interface TransactionRow extends Omit<Transaction, 'startMs' | 'partitions'> {
  /** The start time in ISO 8601, or null if the coordinator reports none. */
  readonly started: string | null;
  /** Names such as `orders-0`. */
  readonly partitions: readonly string[];
}

const list: AdminCommand<{ open?: boolean }> = {
  usage: 'list',
  describe: 'list the transactional ids',
  options: { open: defineFlag('only those with an open transaction') },
  async run({ open = false }, { client, print }) {
    // An empty filter matches all states.
    const stateFilter = open ? OPEN_STATES : [];
    const rows = await client.retry(() => listTransactions(client, stateFilter));
    await print(rows, formatTable(rows, ['transactionalId', 'state', 'producerId']));
  },
};

const describe: AdminCommand<{ id: string }> = {
  usage: 'describe <id>',
  describe: 'show the transaction of a transactional id',
  async run({ id }, { client, print }) {
    const transaction = await fetchRow(client, id);
    await print(transaction, formatTransactionTable([transaction]));
  },
};

const abort: AdminCommand<{ id: string }> = {
  usage: 'abort <id>',
  describe: 'abort an open transaction and fence its producer',
  async run({ id }, { client, print }) {
    const transaction = await client.retry(() => describeTransaction(client, id));
    const { state } = transaction;
    if (state !== 'Ongoing') {
      throw new ExitError(FAILED, `ottla: ${id} has no transaction to abort: it is ${state}.`);
    }
    await client.retry(() => abortTransaction(client, transaction));
    await print({ transactionalId: id, aborted: true }, `Aborted the transaction of ${id}.`);
  },
};

export const TRANSACTIONS = { list, describe, abort };

/** Describes all open transactions of the cluster. */
export async function describeOpenTransactions(client: ClusterClient): Promise<TransactionRow[]> {
  const listings = await client.retry(() => listTransactions(client, OPEN_STATES));
  return Promise.all(listings.map(({ transactionalId }) => fetchRow(client, transactionalId)));
}

/** Formats transactions as `ottla txns describe` prints them. */
export const formatTransactionTable = (rows: readonly TransactionRow[]): string =>
  formatTable(rows, [
    'transactionalId',
    'state',
    'producerId',
    'epoch',
    'started',
    'timeoutMs',
    'partitions',
  ]);

async function fetchRow(client: ClusterClient, id: string): Promise<TransactionRow> {
  const { startMs, partitions, ...transaction } = await client.retry(() =>
    describeTransaction(client, id),
  );
  return {
    ...transaction,
    started: formatIsoTime(startMs),
    partitions: partitions.map(toPartitionName),
  };
}
