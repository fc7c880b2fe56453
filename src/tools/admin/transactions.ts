/** Lists, describes and aborts transactions (KIP-664). */
import type { NodeId, Offset, ProducerEpoch, ProducerId, TopicPartition } from '../../base/ids';
import type { RequestDraft, ResponseOf } from '../../protocol/api';
import { DescribeProducers } from '../../protocol/apis/describe-producers';
import { DescribeTransactions } from '../../protocol/apis/describe-transactions';
import { InitProducerId } from '../../protocol/apis/init-producer-id';
import { ListTransactions } from '../../protocol/apis/list-transactions';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, checkResult, sortAlphabetically } from './cluster-client';
import type { PartitionState } from './partitions';

export interface TransactionListing {
  readonly transactionalId: string;
  /** Kafka's name of the state, for example `Ongoing`. */
  readonly state: string;
  readonly producerId: ProducerId;
}

/** A transactional id with its current or latest transaction. */
export interface Transaction extends TransactionListing {
  readonly epoch: ProducerEpoch;
  /** In milliseconds since 1970, or -1 if no transaction has started. */
  readonly startMs: number;
  readonly timeoutMs: number;
  readonly partitions: readonly TopicPartition[];
}

/**
 * A transaction that is open in a partition. The optional fields are missing if no coordinator
 * knows the producer, or if the user may not describe the transaction.
 */
export interface OpenTransaction {
  readonly producerId: ProducerId;
  readonly transactionalId?: string;
  readonly startMs?: number;
}

export interface TransactionPage {
  /** The number of matching transactional ids, regardless of the limit. */
  readonly total: number;
  readonly transactions: Transaction[];
}

type DescribeResult = ResponseOf<typeof DescribeTransactions>['transactionStates'][number];

/** In these states, the producer may know the outcome, but some markers are not written yet. */
export const ENDING_STATES: readonly string[] = ['PrepareCommit', 'PrepareAbort'];
/** In these states, a transaction can hold back consumers with `read_committed`. */
export const OPEN_STATES: readonly string[] = ['Ongoing', ...ENDING_STATES, 'PrepareEpochFence'];

const NO_FILTERS: RequestDraft<typeof ListTransactions> = {
  stateFilters: [],
  producerIdFilters: [],
};

/** Lists the transactional ids in one of these states, or all of them, sorted by id. */
export async function listTransactions(
  client: ClusterClient,
  states: readonly string[] = [],
): Promise<TransactionListing[]> {
  const responses = await client.sendToAll(ListTransactions, {
    ...NO_FILTERS,
    stateFilters: states,
  });
  return sortAlphabetically(
    responses.flatMap(toListings),
    ({ transactionalId }) => transactionalId,
  );
}

/** Describes a transactional id. Rejects with TRANSACTIONAL_ID_NOT_FOUND if it does not exist. */
export async function describeTransaction(client: ClusterClient, id: string): Promise<Transaction> {
  const request = { transactionalIds: [id] };
  const response = await client.sendToCoordinator('transaction', id, DescribeTransactions, request);
  return toTransaction(checkResult(response.transactionStates[0], `transaction ${id}`));
}

/**
 * Counts the transactional ids that one broker coordinates and that contain `searchText`, and
 * describes `limit` of them, the open ones first.
 */
export async function searchTransactions(
  client: ClusterClient,
  broker: NodeId,
  searchText: string,
  limit: number,
): Promise<TransactionPage> {
  const listings = toListings(await client.sendToBroker(broker, ListTransactions, NO_FILTERS));
  const matches = listings.filter(({ transactionalId }) => transactionalId.includes(searchText));
  const openMatches = matches.filter(({ state }) => OPEN_STATES.includes(state));
  const otherMatches = matches.filter(({ state }) => !OPEN_STATES.includes(state));
  const transactionalIds = [...openMatches, ...otherMatches]
    .slice(0, limit)
    .map(({ transactionalId }) => transactionalId);

  const response = await client.sendToBroker(broker, DescribeTransactions, { transactionalIds });
  const transactions = response.transactionStates
    // An id can expire between the two requests.
    .filter(({ errorCode }) => errorCode !== Errors.TRANSACTIONAL_ID_NOT_FOUND)
    .map((result) => toTransaction(checkResult(result, `transaction ${result.transactionalId}`)));
  return { total: matches.length, transactions };
}

/** Finds the open transaction that began at `offset`. Returns undefined if it has ended. */
export async function findOpenTransaction(
  client: ClusterClient,
  { topic, partition, leader }: PartitionState,
  offset: Offset,
): Promise<OpenTransaction | undefined> {
  const topics = [{ name: topic, partitionIndexes: [partition] }];
  const response = await client.sendToBroker(leader, DescribeProducers, { topics });
  const { activeProducers } = checkResult(response.topics[0]?.partitions[0], `topic ${topic}`);
  const producer = activeProducers.find(
    ({ currentTxnStartOffset }) => Number(currentTxnStartOffset) === offset,
  );
  if (producer === undefined) return undefined;

  // The leader has only the producer id, which does not reveal the coordinator.
  const request = { ...NO_FILTERS, producerIdFilters: [BigInt(producer.producerId)] };
  const listResponses = await client.sendToAll(ListTransactions, request);
  // A producer id belongs to at most one transactional id.
  const [listing] = listResponses.flatMap(toListings);
  if (listing === undefined) return { producerId: producer.producerId };
  return describeTransaction(client, listing.transactionalId);
}

/** Aborts a transaction with InitProducerId, as a new producer would. This fences the old one. */
export async function abortTransaction(
  client: ClusterClient,
  { transactionalId: id, timeoutMs }: Transaction,
): Promise<void> {
  const request = { transactionalId: id, transactionTimeoutMs: timeoutMs };
  const response = await client.sendToCoordinator('transaction', id, InitProducerId, request);
  checkResult(response, `transaction ${id}`);
}

function toListings(response: ResponseOf<typeof ListTransactions>): TransactionListing[] {
  return checkResult(response, 'transactions').transactionStates.map((result) => ({
    transactionalId: result.transactionalId,
    state: result.transactionState,
    producerId: result.producerId,
  }));
}

function toTransaction(result: DescribeResult): Transaction {
  return {
    transactionalId: result.transactionalId,
    state: result.transactionState,
    producerId: result.producerId,
    epoch: result.producerEpoch,
    startMs: result.transactionStartTimeMs,
    timeoutMs: result.transactionTimeoutMs,
    partitions: result.topics.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    ),
  };
}
