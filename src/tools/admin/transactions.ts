/** Lists, describes and aborts transactions (KIP-664). */
import type { NodeId, Offset } from '../../base/ids';
import type { ResponseOf } from '../../protocol/api';
import { DescribeProducers } from '../../protocol/apis/describe-producers';
import { DescribeTransactions } from '../../protocol/apis/describe-transactions';
import { InitProducerId } from '../../protocol/apis/init-producer-id';
import { ListTransactions } from '../../protocol/apis/list-transactions';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, checked, sortedBy } from './cluster-client';
import type { PartitionState } from './partitions';

export type Transaction = Awaited<ReturnType<typeof describeTransaction>>;

/** The outcome is decided and the producer may know it, but some markers are not written yet. */
export const ENDING_STATES = ['PrepareCommit', 'PrepareAbort'];
export const OPEN_STATES = ['Ongoing', ...ENDING_STATES, 'PrepareEpochFence'];

/** The transactional ids in one of these states, or all of them. They are sorted. */
export async function listTransactions(client: ClusterClient, states: readonly string[] = []) {
  const request = { stateFilters: states, producerIdFilters: [] };
  const responses = await client.toAll(ListTransactions, request);
  const all = responses.flatMap((one) => checked(one, 'transactions').transactionStates);
  return sortedBy(all, (one) => one.transactionalId).map((one) => ({
    transactionalId: one.transactionalId,
    state: one.transactionState,
    producerId: one.producerId,
  }));
}

/** `startMs` is in milliseconds since 1970, or -1 if no transaction has started. */
export async function describeTransaction(client: ClusterClient, id: string) {
  const request = { transactionalIds: [id] };
  const response = await client.toCoordinator('transaction', id, DescribeTransactions, request);
  return transactionOf(checked(response.transactionStates[0], `transaction ${id}`));
}

/**
 * Counts the transactional ids that one broker coordinates and that contain `filter`, and describes
 * `limit` of them, the open ones first.
 */
export async function transactionsOn(
  client: ClusterClient,
  broker: NodeId,
  filter: string,
  limit: number,
) {
  const request = { stateFilters: [], producerIdFilters: [] };
  const listed = checked(await client.toBroker(broker, ListTransactions, request), 'transactions');
  const all = listed.transactionStates.filter((one) => one.transactionalId.includes(filter));
  const first = (isOpen: boolean) =>
    all.filter((one) => OPEN_STATES.includes(one.transactionState) === isOpen).slice(0, limit);
  const chosen = [...first(true), ...first(false)].slice(0, limit);
  const transactionalIds = chosen.map(({ transactionalId }) => transactionalId);
  const response = await client.toBroker(broker, DescribeTransactions, { transactionalIds });
  const described = response.transactionStates
    // It has expired since the first request.
    .filter(({ errorCode }) => errorCode !== Errors.TRANSACTIONAL_ID_NOT_FOUND)
    .map((one) => transactionOf(checked(one, `transaction ${one.transactionalId}`)));
  return { total: all.length, described };
}

function transactionOf(
  found: ResponseOf<typeof DescribeTransactions>['transactionStates'][number],
) {
  return {
    transactionalId: found.transactionalId,
    state: found.transactionState,
    producerId: found.producerId,
    epoch: found.producerEpoch,
    startMs: found.transactionStartTimeMs,
    timeoutMs: found.transactionTimeoutMs,
    partitions: found.topics.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    ),
  };
}

/**
 * The open transaction that began at this offset, or undefined if it has ended. It has no id and no
 * `startMs` if no coordinator knows it, or if the caller may not describe it.
 */
export async function transactionAt(
  client: ClusterClient,
  { topic, partition, leader }: PartitionState,
  offset: Offset,
): Promise<
  { producerId: Transaction['producerId']; transactionalId?: string; startMs?: number } | undefined
> {
  const topics = [{ name: topic, partitionIndexes: [partition] }];
  const response = await client.toBroker(leader, DescribeProducers, { topics });
  const { activeProducers } = checked(response.topics[0]?.partitions[0], `topic ${topic}`);
  const { producerId } =
    activeProducers.find((one) => Number(one.currentTxnStartOffset) === offset) ?? {};
  if (producerId === undefined) return undefined;
  const request = { stateFilters: [], producerIdFilters: [BigInt(producerId)] };
  const [listed] = (await client.toAll(ListTransactions, request)).flatMap(
    (one) => checked(one, 'transactions').transactionStates,
  );
  return listed === undefined
    ? { producerId }
    : describeTransaction(client, listed.transactionalId);
}

/** Sends InitProducerId as a new producer would, so it also fences the current producer. */
export async function abortTransaction(
  client: ClusterClient,
  { transactionalId: id, timeoutMs }: Transaction,
): Promise<void> {
  const request = { transactionalId: id, transactionTimeoutMs: timeoutMs };
  const response = await client.toCoordinator('transaction', id, InitProducerId, request);
  checked(response, `transaction ${id}`);
}
