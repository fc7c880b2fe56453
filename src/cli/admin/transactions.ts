/** `ottla txns` (KIP-664). */
import { type ClusterClient, partitionName } from '../../tools/admin/cluster-client';
import {
  abortTransaction,
  describeTransaction,
  listTransactions,
  OPEN_STATES,
} from '../../tools/admin/transactions';
import { ExitError, FAILED } from '../shared/output';
import { type AdminCommand, flag, table, timeOf } from './command';

const list: AdminCommand<{ open?: boolean }> = {
  usage: 'list',
  describe: 'list the transactional ids',
  options: { open: flag('only those with an open transaction') },
  async run({ open = false }, { client, print }) {
    const rows = await client.retry(() => listTransactions(client, open ? OPEN_STATES : []));
    await print(rows, table(rows, ['transactionalId', 'state', 'producerId']));
  },
};

const describe: AdminCommand<{ id: string }> = {
  usage: 'describe <id>',
  describe: 'show the transaction of a transactional id',
  async run({ id }, { client, print }) {
    const transaction = await rowOf(client, id);
    await print(transaction, transactionTable([transaction]));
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

type Row = Awaited<ReturnType<typeof rowOf>>;

export async function openTransactions(client: ClusterClient): Promise<Row[]> {
  const open = await client.retry(() => listTransactions(client, OPEN_STATES));
  return Promise.all(open.map((one) => rowOf(client, one.transactionalId)));
}

export const transactionTable = (rows: readonly Row[]): string =>
  table(rows, [
    'transactionalId',
    'state',
    'producerId',
    'epoch',
    'started',
    'timeoutMs',
    'partitions',
  ]);

async function rowOf(client: ClusterClient, id: string) {
  const { startMs, partitions, ...rest } = await client.retry(() =>
    describeTransaction(client, id),
  );
  return { ...rest, started: timeOf(startMs), partitions: partitions.map(partitionName) };
}
