/** The records that a consumer takes from the batches of a Fetch response. */
import type { Offset, ProducerId } from '../../base/ids';
import * as batch from './batch';
import { batchPositions } from './batches';
import { transactionMarkerOf } from './control';
import { type BatchRecord, readRecords } from './record';

/**
 * Leaves out records before `fetchOffset`, markers, and the records of the `aborted` transactions
 * (KIP-98). `nextOffset` is where to fetch next. Throws like `readRecords`.
 */
export function fetchedRecords(
  bytes: Uint8Array,
  fetchOffset: Offset,
  aborted: readonly { readonly producerId: ProducerId; readonly firstOffset: Offset }[],
): { records: BatchRecord[]; nextOffset: Offset } {
  const ahead = [...aborted].sort((one, other) => other.firstOffset - one.firstOffset);
  const abortingProducers = new Set<ProducerId>();
  const records: BatchRecord[] = [];
  let nextOffset = fetchOffset;
  for (const at of batchPositions(bytes)) {
    nextOffset = batch.lastOffset(bytes, at) + 1;
    for (let next = ahead.at(-1); next && next.firstOffset < nextOffset; next = ahead.at(-1)) {
      abortingProducers.add(next.producerId);
      ahead.pop();
    }
    const producerId = batch.producerId(bytes, at);
    if (transactionMarkerOf(bytes, at)?.type === 'abort') abortingProducers.delete(producerId);
    if (batch.isControl(bytes, at)) continue;
    if (batch.isTransactional(bytes, at) && abortingProducers.has(producerId)) continue;
    for (const record of readRecords(bytes, at)) {
      if (record.offset >= fetchOffset) records.push(record);
    }
  }
  return { records, nextOffset };
}
