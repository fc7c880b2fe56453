/** Reads and builds batches of the metadata log. */
import { OperatorError } from '../../base/operator-error';
import { type WallMs, wallMs } from '../../base/times';
import {
  baseOffset,
  hasValidCrc,
  isControl,
  lastOffset,
  leaderEpoch,
  magic,
  maxTimestamp,
} from '../../protocol/records/batch';
import { walkBatches } from '../../protocol/records/batches';
import { buildBatch } from '../../protocol/records/builder';
import { readRecords } from '../../protocol/records/record';
import type { FetchedBatch } from '../core/messages';
import { BatchTooLargeError, type CommittedBatch, type RecordSerde } from '../listener';
import { quorumRecordsIn } from './control-records';

/** The same limit as in Kafka. */
export const MAX_BATCH_BYTES = 8 * 1024 * 1024;

/** A snapshot merges later changes into a record, which must then still fit one batch. */
const MAX_RECORD_BYTES = MAX_BATCH_BYTES / 2;

/** The metadata log or a snapshot is corrupt. */
export class CorruptMetadataError extends OperatorError {
  override readonly name = 'CorruptMetadataError';
}

/**
 * The complete and valid batches at the start of a Fetch response. The rest is fetched again.
 * Copies the bytes, because the buffer of the response is reused.
 */
export function fetchedBatches(bytes: Uint8Array): FetchedBatch[] {
  const batches: FetchedBatch[] = [];
  const copy = Buffer.from(bytes);
  let isCorrupt = false;
  walkBatches(copy, 0, copy.length, (position, size) => {
    isCorrupt ||= magic(copy, position) !== 2 || !hasValidCrc(copy, position);
    if (isCorrupt) return;
    batches.push({
      baseOffset: baseOffset(copy, position),
      lastOffset: lastOffset(copy, position),
      epoch: leaderEpoch(copy, position),
      bytes: copy.subarray(position, position + size),
      records: isControl(copy, position) ? quorumRecordsIn(copy, position) : {},
    });
  });
  return batches;
}

/** Calls `visit` with the position of each batch. Throws if the last batch is incomplete. */
export function eachBatch(buffer: Buffer, visit: (position: number, size: number) => void): void {
  const walk = walkBatches(buffer, 0, buffer.length, visit);
  if (walk.rest !== 'none')
    throw new CorruptMetadataError('the metadata log ends with an incomplete batch');
}

/** Throws CorruptRecordError, and whatever `serde.decode` throws. */
export function readBatch<R>(
  buffer: Buffer,
  position: number,
  size: number,
  serde: RecordSerde<R>,
): CommittedBatch<R> {
  return {
    baseOffset: baseOffset(buffer, position),
    lastOffset: lastOffset(buffer, position),
    epoch: leaderEpoch(buffer, position),
    appendTimestampMs: wallMs(maxTimestamp(buffer, position)),
    sizeBytes: size,
    records: isControl(buffer, position) ? [] : readDataRecords(buffer, position, serde),
  };
}

export function readDataRecords<R>(buffer: Buffer, position: number, serde: RecordSerde<R>): R[] {
  const records: R[] = [];
  for (const { value, offset } of readRecords(buffer, position)) {
    if (value === null) throw new CorruptMetadataError(`the record at ${offset} has no value`);
    records.push(serde.decode(value));
  }
  return records;
}

export interface DataBatchOptions {
  readonly baseOffset: number;
  readonly epoch: number;
  readonly timestampMs: WallMs;
}

/** Builds an uncompressed batch of metadata records that all have the same timestamp. */
export const dataBatch = (
  values: readonly Uint8Array[],
  { baseOffset: first, epoch, timestampMs }: DataBatchOptions,
): Buffer =>
  buildBatch(
    values.map((value) => ({ timestamp: timestampMs, value })),
    { baseOffset: first, leaderEpoch: epoch },
  );

/** Builds the batches that a leader appends for these records. */
export function leaderBatches<R>(
  records: readonly R[],
  serde: RecordSerde<R>,
  options: DataBatchOptions & { readonly maxRecordsPerBatch: number },
): { readonly bytes: Buffer; readonly batch: CommittedBatch<R> }[] {
  const { epoch, timestampMs, maxRecordsPerBatch } = options;
  const batches: { readonly bytes: Buffer; readonly batch: CommittedBatch<R> }[] = [];
  for (let start = 0; start < records.length; start += maxRecordsPerBatch) {
    const part = records.slice(start, start + maxRecordsPerBatch);
    const first = options.baseOffset + start;
    const values = part.map((record) => serde.encode(record));
    if (values.some(({ length }) => length > MAX_RECORD_BYTES)) {
      throw new BatchTooLargeError(`a record has more than ${MAX_RECORD_BYTES} bytes`);
    }
    const bytes = dataBatch(values, { baseOffset: first, epoch, timestampMs });
    if (bytes.length > MAX_BATCH_BYTES) {
      throw new BatchTooLargeError(`a batch of ${bytes.length} bytes is above ${MAX_BATCH_BYTES}`);
    }
    const batch = {
      baseOffset: first,
      lastOffset: first + part.length - 1,
      epoch,
      appendTimestampMs: timestampMs,
      sizeBytes: bytes.length,
      records: part,
    };
    batches.push({ bytes, batch });
  }
  return batches;
}
