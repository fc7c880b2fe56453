/** Metadata transactions (KIP-868): their records all take effect when the last is committed. */
import { supports } from '../metadata/features';
import { type MetadataRecord, metadataRecord } from '../metadata/records/metadata-record';

/** The maximum number of records in a batch of the metadata log, as in Kafka. */
export const MAX_RECORDS_PER_BATCH = 10_000;

export const inTransaction = (
  name: string,
  records: readonly MetadataRecord[],
): readonly MetadataRecord[] => [
  metadataRecord('BeginTransactionRecord', 0, { name }),
  ...records,
  metadataRecord('EndTransactionRecord', 0, {}),
];

/**
 * Puts records that need several batches in a transaction. If the controller fails between two
 * batches, the next controller aborts the transaction. Before metadata.version 3.6-IV1 there are no
 * transactions, and the batches already written stay, as in Kafka. Therefore the records are always
 * ordered so that the cluster is in a valid state after each of them.
 */
export function inTransactionIfLarge(
  records: readonly MetadataRecord[],
  metadataVersion: number,
): readonly MetadataRecord[] {
  const fitsOneBatch = records.length <= MAX_RECORDS_PER_BATCH;
  if (fitsOneBatch || !supports.transactions(metadataVersion)) return records;
  return inTransaction('Changes that need several batches', records);
}
