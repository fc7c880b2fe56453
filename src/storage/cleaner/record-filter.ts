/**
 * The two tasks of compaction that read records, and therefore run in the worker thread: collect
 * the keys of some batches, and remove the records that are no longer needed. Both throw
 * CorruptRecordError if a batch is corrupt.
 */
import type { Offset } from '../../base/ids';
import type { WallMs } from '../../base/times';
import type { OffloadTask } from '../../platform/platform';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { copyRecords, wrapRecords } from '../../protocol/records/builder';
import { asBuffer } from '../../protocol/records/bytes';
import { DEFAULT_DECOMPRESSED_LIMIT_BYTES } from '../../protocol/records/compression/compression';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { storedMessageToBatch } from '../../protocol/records/message-set';
import {
  type BatchRecord,
  decompressedRecords,
  readRecords,
  recordsOf,
} from '../../protocol/records/record';
import { hasValidCrc } from '../segment/batch-header';
import { ABORTED, KEEPS_HEADER, UNUSED_MARKER } from './batch-classifier';
import { OffsetMap, type SharedOffsetMap } from './offset-map';

interface Batches {
  /** Complete batches. */
  readonly bytes: Uint8Array;
  /** For each batch, from `BatchClassifier`. */
  readonly flags: Uint8Array;
  readonly map: SharedOffsetMap;
  readonly firstDirtyOffset: Offset;
  /** `max.decompressed.message.bytes` */
  readonly maxRecordBytes: number;
}

interface KeysInput extends Batches {
  /** How many keys the map has. Undefined: it still has those of another cleaning. */
  readonly keyCount: number | undefined;
}

interface KeysOutput {
  readonly keyCount: number;
  /** The offset of the first record that did not fit into the map. */
  readonly fullAt?: Offset;
}

interface FilterInput extends Batches {
  /** The map knows nothing about the records from here on, so they stay. */
  readonly mapEndOffset: Offset;
  readonly now: WallMs;
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number;
}

/** The records of a batch that stay. There can be millions, so they are not kept as objects. */
interface NeededRecords {
  readonly count: number;
  readonly hasTombstone: boolean;
  readonly firstTimestamp: bigint;
  readonly maxTimestamp: bigint;
  readonly sizeInBytes: number;
  read(): Iterable<BatchRecord>;
}

export const collectKeysTask: OffloadTask<KeysInput, KeysOutput> = {
  name: 'collect-keys',
  work: collectKeys,
};

/** Returns the batches that remain. */
export const filterRecordsTask: OffloadTask<FilterInput, Uint8Array> = {
  name: 'filter-records',
  work: filterRecords,
};

function collectKeys(input: KeysInput): KeysOutput {
  const map = new OffsetMap(input.map);
  if (input.keyCount === undefined) map.clear();
  let keyCount = input.keyCount ?? 0;
  for (const [bytes, flags] of checkedBatches(input)) {
    if (flags & ABORTED || batch.isControl(bytes, 0)) continue;
    if (batch.lastOffset(bytes, 0) < input.firstDirtyOffset) continue;
    for (const { key, offset } of readRecords(bytes, 0, undefined, input.maxRecordBytes)) {
      if (key === null || offset < input.firstDirtyOffset) continue;
      if (keyCount === input.map.capacity) return { keyCount, fullAt: offset };
      if (map.put(key, offset)) keyCount++;
    }
  }
  return { keyCount };
}

function filterRecords(input: FilterInput): Uint8Array {
  const map = new OffsetMap(input.map);
  const newHorizon = Math.min(input.now + input.deleteRetentionMs, Number.MAX_SAFE_INTEGER);
  const output: Uint8Array[] = [];
  for (const [bytes, flags] of checkedBatches(input)) {
    const hasHorizon = batch.hasDeleteHorizon(bytes, 0);
    // A dirty tombstone has a horizon if it did not fit into the last map, or if the leader has
    // compacted it. It removes its old values only now, so its delete horizon is reset.
    const isDirty = batch.lastOffset(bytes, 0) >= input.firstDirtyOffset;
    const isRenewed = isDirty && !batch.isControl(bytes, 0);
    const horizon = isRenewed ? newHorizon : batch.baseTimestamp(bytes, 0);
    const isExpired = hasHorizon && horizon <= input.now;
    const records = neededRecords(bytes, flags, map, input, isExpired);
    const willExpire = flags & UNUSED_MARKER || records?.hasTombstone;
    if (records === undefined) {
      if (flags & KEEPS_HEADER) output.push(withoutRecords(bytes));
    } else if (willExpire && (!hasHorizon || isRenewed)) {
      output.push(withRecords(bytes, records, BigInt(Math.floor(newHorizon))));
    } else {
      const isUnchanged = records.count === batch.recordCount(bytes, 0);
      output.push(isUnchanged ? bytes : withRecords(bytes, records));
    }
  }
  return Buffer.concat(output);
}

/**
 * Tombstones and unused markers are removed in two steps (KIP-534). One cleaning gives their batch
 * a delete horizon, and the first cleaning after that time removes them. So consumers have time to
 * see them. Returns undefined if no record stays.
 */
function neededRecords(
  bytes: Buffer,
  flags: number,
  map: OffsetMap,
  { mapEndOffset, maxRecordBytes }: FilterInput,
  isExpired: boolean,
): NeededRecords | undefined {
  if (flags & ABORTED || (flags & UNUSED_MARKER && isExpired)) return undefined;
  if (batch.recordCount(bytes, 0) === 0) return undefined;
  const isMarker = batch.isControl(bytes, 0);
  const payload = decompressedRecords(bytes, 0, DEFAULT_DECOMPRESSED_LIMIT_BYTES);
  function* read(): Generator<BatchRecord> {
    for (const record of recordsOf(bytes, 0, payload, maxRecordBytes)) {
      const { key, offset } = record;
      if (!isMarker && offset < mapEndOffset) {
        // Records without a key are from the time before the topic was compacted.
        if (key === null || offset < map.get(key) || (isExpired && record.value === null)) continue;
      }
      yield record;
    }
  }
  let firstTimestamp: bigint | undefined;
  const maxTimestamp = BigInt(batch.NO_TIMESTAMP);
  const needed = { count: 0, hasTombstone: false, maxTimestamp, sizeInBytes: 0, read };
  for (const { value, exactTimestamp, sizeInBytes } of read()) {
    firstTimestamp ??= exactTimestamp;
    needed.count += 1;
    needed.sizeInBytes += sizeInBytes;
    needed.hasTombstone ||= value === null;
    if (exactTimestamp > needed.maxTimestamp) needed.maxTimestamp = exactTimestamp;
  }
  return firstTimestamp === undefined ? undefined : { ...needed, firstTimestamp };
}

/** Checks the CRC, because a rewritten batch gets a new one, which would hide the corruption. */
function* checkedBatches(input: Batches): Generator<[bytes: Buffer, flags: number]> {
  const all = asBuffer(input.bytes);
  for (const [index, at] of batchPositions(all).entries()) {
    const bytes = all.subarray(at, at + batch.sizeInBytes(all, at));
    if (!hasValidCrc(bytes, 0, bytes.length)) {
      const offset = batch.baseOffset(bytes, 0);
      throw new CorruptRecordError(`the batch at offset ${offset} has a wrong checksum`);
    }
    // As in Kafka 4, compaction converts the formats from before Kafka 0.11.
    const converted = batch.magic(bytes, 0) < 2 ? storedMessageToBatch(bytes) : bytes;
    yield [converted, input.flags[index] as number];
  }
}

/** The batch keeps its first and last offset, because its sequence numbers depend on them. */
function withRecords(bytes: Buffer, records: NeededRecords, newHorizon?: bigint): Buffer {
  const header = batch.readBatchHeader(bytes, 0);
  const horizon = newHorizon ?? header.deleteHorizonMs;
  const baseTimestamp = horizon ?? records.firstTimestamp;
  const { count: recordCount, maxTimestamp, sizeInBytes } = records;
  const attributes = header.attributes | (horizon === undefined ? 0 : batch.DELETE_HORIZON_FLAG);
  return wrapRecords(
    copyRecords(records.read(), baseTimestamp, 'unchanged', sizeInBytes),
    { ...header, attributes, baseTimestamp, maxTimestamp, recordCount },
    header.compression as batch.CompressionType,
  );
}

/** As in Kafka, an empty batch has no codec and no delete horizon. */
function withoutRecords(bytes: Buffer): Buffer {
  const header = batch.readBatchHeader(bytes, 0);
  const attributes = header.attributes & ~batch.DELETE_HORIZON_FLAG;
  const baseTimestamp = BigInt(batch.NO_TIMESTAMP);
  const fields = { ...header, attributes, baseTimestamp, recordCount: 0 };
  return wrapRecords(Buffer.alloc(0), fields, 'none');
}
