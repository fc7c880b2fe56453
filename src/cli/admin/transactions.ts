/** `ottla txns` (KIP-664). */
import { type ClusterClient, checked, partitionName } from '../../admin/cluster-client';
import { DescribeTransactions } from '../../protocol/apis/describe-transactions';
import { InitProducerId } from '../../protocol/apis/init-producer-id';
import { ListTransactions } from '../../protocol/apis/list-transactions';
import { ExitError, FAILED } from '../output';
import { type AdminCommand, flag, sortedBy, table, timeOf } from './command';

const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence'];

const list: AdminCommand<{ open?: boolean }> = {
  usage: 'list',
  describe: 'list the transactional ids',
  options: { open: flag('only those with an open transaction') },
  async run({ open = false }, { client, print }) {
    const rows = await listTransactions(client, open);
    await print(rows, table(rows, ['transactionalId', 'state', 'producerId']));
  },
};

const describe: AdminCommand<{ id: string }> = {
  usage: 'describe <id>',
  describe: 'show the transaction of a transactional id',
  async run({ id }, { client, print }) {
    const transaction = await describeTransaction(client, id);
    await print(transaction, transactionTable([transaction]));
  },
};

const abort: AdminCommand<{ id: string }> = {
  usage: 'abort <id>',
  describe: 'abort an open transaction and fence its producer',
  async run({ id }, { client, print }) {
    const { state, timeoutMs } = await describeTransaction(client, id);
    if (state !== 'Ongoing') {
      throw new ExitError(FAILED, `ottla: ${id} has no transaction to abort: it is ${state}.`);
    }
    // This is what a new producer with the same id does.
    const request = { transactionalId: id, transactionTimeoutMs: timeoutMs };
    await client.retry(async () => {
      const response = await client.toCoordinator('transaction', id, InitProducerId, request);
      checked(response, `transaction ${id}`);
    });
    await print({ transactionalId: id, aborted: true }, `Aborted the transaction of ${id}.`);
  },
};

export const TRANSACTIONS = { list, describe, abort };

type Transaction = Awaited<ReturnType<typeof describeTransaction>>;

export async function openTransactions(client: ClusterClient): Promise<Transaction[]> {
  const open = await listTransactions(client, true);
  return Promise.all(open.map((one) => describeTransaction(client, one.transactionalId)));
}

export const transactionTable = (rows: readonly Transaction[]): string =>
  table(rows, [
    'transactionalId',
    'state',
    'producerId',
    'epoch',
    'started',
    'timeoutMs',
    'partitions',
  ]);

async function listTransactions(client: ClusterClient, isOnlyOpen: boolean) {
  const request = { stateFilters: isOnlyOpen ? OPEN_STATES : [], producerIdFilters: [] };
  const all = await client.retry(async () => {
    const responses = await client.toAll(ListTransactions, request);
    return responses.flatMap((one) => checked(one, 'transactions').transactionStates);
  });
  return sortedBy(all, (one) => one.transactionalId).map((one) => ({
    transactionalId: one.transactionalId,
    state: one.transactionState,
    producerId: one.producerId,
  }));
}

async function describeTransaction(client: ClusterClient, id: string) {
  const found = await client.retry(async () => {
    const request = { transactionalIds: [id] };
    const response = await client.toCoordinator('transaction', id, DescribeTransactions, request);
    return checked(response.transactionStates[0], `transaction ${id}`);
  });
  return {
    transactionalId: id,
    state: found.transactionState,
    producerId: found.producerId,
    epoch: found.producerEpoch,
    started: timeOf(found.transactionStartTimeMs),
    timeoutMs: found.transactionTimeoutMs,
    partitions: found.topics.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => partitionName({ topic, partition })),
    ),
  };
}
