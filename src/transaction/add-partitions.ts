/** AddPartitionsToTxn and AddOffsetsToTxn: add partitions to a transaction, or verify them. */
import type { ProducerEpoch, TopicPartition } from '../base/ids';
import { type ErrorCode, Errors } from '../protocol/errors';
import { hasPartition, isEnding, type Transaction, withPartitions } from './transaction';
import type { TransactionUpdate } from './update';

export interface PartitionsRequest {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: ProducerEpoch;
  readonly partitions: readonly TopicPartition[];
}

/**
 * Starts a transaction if none is open. `clientVersion` is 2 if a broker adds the partitions for a
 * client that does not do it itself (KIP-890), else 0.
 */
export function addPartitions(
  update: TransactionUpdate,
  transaction: Transaction,
  request: PartitionsRequest,
  clientVersion: number,
): ErrorCode {
  // Check this first: the client may already have the producer id for its next transaction.
  if (isEnding(transaction)) return Errors.CONCURRENT_TRANSACTIONS;
  const error = checkProducer(transaction, request);
  if (error !== Errors.NONE) return error;
  const isOpen = transaction.status === 'Ongoing';
  const partitions = withPartitions(transaction.partitions, request.partitions);
  if (isOpen && partitions === transaction.partitions) return Errors.NONE;
  const { wallMs } = update.env;
  const next: Transaction = {
    ...transaction,
    status: 'Ongoing',
    previousProducerId: transaction.producerId,
    partitions,
    startedAtMs: isOpen ? transaction.startedAtMs : wallMs,
    updatedAtMs: wallMs,
    clientVersion,
  };
  update.transition(transaction, next, 'the producer added partitions');
  return Errors.NONE;
}

/** An error code for each partition of the request, in the same order. */
export function verifyPartitions(
  transaction: Transaction,
  request: PartitionsRequest,
): readonly ErrorCode[] {
  const error = checkProducer(transaction, request);
  if (error !== Errors.NONE) return request.partitions.map(() => error);
  if (isEnding(transaction)) {
    return request.partitions.map(() => Errors.CONCURRENT_TRANSACTIONS);
  }
  return request.partitions.map((partition) =>
    hasPartition(transaction, partition) ? Errors.NONE : Errors.TRANSACTION_ABORTABLE,
  );
}

function checkProducer(
  transaction: Transaction,
  { producerId, producerEpoch }: PartitionsRequest,
): ErrorCode {
  if (BigInt(transaction.producerId) !== producerId) return Errors.INVALID_PRODUCER_ID_MAPPING;
  return transaction.producerEpoch === producerEpoch ? Errors.NONE : Errors.PRODUCER_FENCED;
}
