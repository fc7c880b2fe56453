/** The records that a consumer takes from the batches of a Fetch response. */
import type { Offset, ProducerId } from '../../base/ids';
import * as batch from './batch';
import { batchPositions } from './batches';
import { transactionMarkerOf } from './control';
import { type BatchRecord, readRecords } from './record';

type Aborted = readonly { readonly producerId: ProducerId; readonly firstOffset: Offset }[];

/**
 * Leaves out records before `fetchOffset`, markers, and the records of the `aborted` transactions
 * (KIP-98). `nextOffset` is where to fetch next. Throws like `readRecords`.
 */
export function fetchedRecords(
  bytes: Uint8Array,
  fetchOffset: Offset,
  aborted: Aborted,
): { records: BatchRecord[]; nextOffset: Offset } {
  const { positions, nextOffset } = deliveredBatches(bytes, fetchOffset, aborted);
  const records: BatchRecord[] = [];
  for (const at of positions) {
    for (const record of readRecords(bytes, at)) {
      if (record.offset >= fetchOffset) records.push(record);
    }
  }
  return { records, nextOffset };
}

/** The positions of the batches from which `fetchedRecords` takes its records. */
export function deliveredBatches(
  bytes: Uint8Array,
  fetchOffset: Offset,
  aborted: Aborted,
): { positions: number[]; nextOffset: Offset } {
  const ahead = [...aborted].sort((one, other) => other.firstOffset - one.firstOffset);
  const abortingProducers = new Set<ProducerId>();
  const positions: number[] = [];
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
    positions.push(at);
  }
  return { positions, nextOffset };
}
