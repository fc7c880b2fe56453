/** A transactional id's record in `__transaction_state`, and the `Transaction` it contains. */
import { invariant } from '../base/invariant';
import { wallMs } from '../base/times';
import type { RecordOf } from '../state-machine/record-codec';
import type { TRANSACTION_RECORDS } from './records';
import {
  EPOCH_BUMP_VERSION,
  type PartitionsByTopic,
  STATUSES,
  type Transaction,
} from './transaction';

export type TransactionRecord = RecordOf<typeof TRANSACTION_RECORDS>;
type Value = NonNullable<TransactionRecord['value']>;

/**
 * While `transaction.version` is 0, records have version 0, so that old releases can read them.
 * Clients of version 2 need fields that only version 1 has.
 */
export function transactionRecord(
  transaction: Transaction,
  transactionVersion: number,
): TransactionRecord {
  const { transactionalId, clientVersion } = transaction;
  const isVersion1 = transactionVersion >= 1 || clientVersion >= EPOCH_BUMP_VERSION;
  const value: Value = {
    producerId: transaction.producerId,
    previousProducerId: isVersion1 ? transaction.previousProducerId : -1,
    nextProducerId: isVersion1 ? transaction.nextProducerId : -1,
    producerEpoch: transaction.producerEpoch,
    nextProducerEpoch: -1,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStatus: STATUSES.indexOf(transaction.status),
    transactionPartitions:
      transaction.status === 'Empty' ? null : partitionsByTopic(transaction.partitions),
    transactionLastUpdateTimestampMs: transaction.updatedAtMs,
    transactionStartTimestampMs: transaction.startedAtMs,
    clientTransactionVersion: isVersion1 ? clientVersion : 0,
  };
  return { type: 'TransactionLog', key: { transactionalId }, value, version: isVersion1 ? 1 : 0 };
}

export const transactionTombstone = (transactionalId: string): TransactionRecord => ({
  type: 'TransactionLog',
  key: { transactionalId },
  value: null,
});

export function transactionFromRecord(transactionalId: string, value: Value): Transaction {
  const status = STATUSES[value.transactionStatus];
  invariant(status !== undefined, `${value.transactionStatus} is a transaction status`);
  const { transactionStartTimestampMs: started, transactionLastUpdateTimestampMs: updated } = value;
  return {
    transactionalId,
    status,
    producerId: value.producerId,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    producerEpoch: value.producerEpoch,
    timeoutMs: value.transactionTimeoutMs,
    partitions: new Map(
      (value.transactionPartitions ?? []).map((one) => [one.topic, new Set(one.partitionIds)]),
    ),
    startedAtMs: started < 0 ? -1 : wallMs(started),
    updatedAtMs: updated < 0 ? -1 : wallMs(updated),
    clientVersion: value.clientTransactionVersion,
  };
}

const partitionsByTopic = (partitions: PartitionsByTopic) =>
  [...partitions].map(([topic, indexes]) => ({ topic, partitionIds: [...indexes] }));
