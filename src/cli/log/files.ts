/** Reads the files of a log directory without changing or trusting them. */
import { basename } from 'node:path';
import type { Offset } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { nodeDisk } from '../../platform/disk/node-disk';
import { MalformedFrameError } from '../../protocol/errors';
import { BATCH_OVERHEAD } from '../../protocol/records/batch';
import { batchSizeAt, CORRUPT, TORN } from '../../protocol/records/batches';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { CorruptLogError } from '../../storage/errors';
import type { AbortedTransaction } from '../../storage/producers/ongoing-transactions';
import { decodeSnapshot } from '../../storage/producers/snapshots';
import type { ProducerStateEntry } from '../../storage/producers/state-manager';
import { type IndexEntries, MemoryIndexEntries } from '../../storage/segment/index-entries';
import { OFFSET_ENTRY_BYTES, TIME_ENTRY_BYTES } from '../../storage/segment/indexes';
import { abortedAt, TRANSACTION_ENTRY_BYTES } from '../../storage/segment/transaction-index';

/** The real disk, from which `ottla log` only reads. */
export const disk = nodeDisk();

export interface StoredBatch {
  /** Where the batch begins in its file, in bytes. */
  readonly position: number;
  readonly bytes: Buffer;
}

/** The entry of an offset index: where in the segment the batch with this last offset begins. */
export interface OffsetIndexEntry {
  readonly offset: Offset;
  readonly position: number;
}

/** The entry of a time index: the greatest timestamp up to this offset, in milliseconds. */
export interface TimeIndexEntry {
  readonly timestamp: number;
  readonly offset: Offset;
}

/** CorruptLogError is an OperatorError. */
const CORRUPTION_ERRORS = [OperatorError, CorruptRecordError, MalformedFrameError];
const TRANSACTION_ENTRY_VERSION = 0;
const INT32_BYTES = 4;
const INT64_BYTES = 8;
/** Comparing whole pages is much faster than looking at each byte of an index's padding. */
const ZERO_PAGE = Buffer.alloc(4096);

/** Returns the message of an error that a corrupt or unreadable file caused. Throws all others. */
export function describeReadError(error: unknown): string {
  const isCorruption = CORRUPTION_ERRORS.some((errorClass) => error instanceof errorClass);
  if (!isCorruption && systemErrorCode(error) === undefined) throw error;
  return errorMessage(error);
}

/** Parses a JSON file. Throws CorruptLogError if its syntax is invalid. */
export function readJsonFile(path: string): unknown {
  const text = disk.readFile(path).toString();
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new CorruptLogError(errorMessage(error));
  }
}

/** Yields the complete batches of a file. Throws CorruptLogError if something else follows them. */
export function* readBatches(path: string): Generator<StoredBatch> {
  const file = disk.open(path, 'read');
  try {
    const fileSize = file.length();
    const header = Buffer.alloc(BATCH_OVERHEAD);
    for (let position = 0; position < fileSize; ) {
      // Near the end, this fills only a part of `header`. `batchSizeAt` is told how much remains.
      file.read(header, 0, header.length, position);
      const size = batchSizeAt(header, 0, fileSize - position);
      if (size === TORN || size === CORRUPT) {
        const state = size === TORN ? 'incomplete' : 'invalid';
        throw new CorruptLogError(
          `the batch at position ${position} is ${state}: ` +
            `the last ${fileSize - position} bytes cannot be read`,
        );
      }
      const bytes = Buffer.alloc(size);
      file.read(bytes, 0, size, position);
      yield { position, bytes };
      position += size;
    }
  } finally {
    file.close();
  }
}

/** Yields the entries of an offset index. Throws CorruptLogError if the last is incomplete. */
export function readOffsetIndex(path: string): Generator<OffsetIndexEntry> {
  return readIndex(path, OFFSET_ENTRY_BYTES, (entries, slot, baseOffset) => ({
    offset: baseOffset + entries.int32(slot, 0),
    position: entries.int32(slot, INT32_BYTES),
  }));
}

/** Yields the entries of a time index. Throws CorruptLogError if the last is incomplete. */
export function readTimeIndex(path: string): Generator<TimeIndexEntry> {
  return readIndex(path, TIME_ENTRY_BYTES, (entries, slot, baseOffset) => ({
    timestamp: entries.int64(slot, 0),
    offset: baseOffset + entries.int32(slot, INT64_BYTES),
  }));
}

/**
 * Yields the aborted transactions of a segment. Throws CorruptLogError at an entry that is
 * incomplete or has an unknown version.
 */
export function* readTransactionIndex(path: string): Generator<AbortedTransaction> {
  // Unlike the other indexes, this one is never filled with zeros in advance.
  const bytes = disk.readFile(path);
  const entries = new MemoryIndexEntries(TRANSACTION_ENTRY_BYTES, bytes);
  for (let slot = 0; slot < entries.count; slot++) {
    const version = bytes.readInt16BE(slot * TRANSACTION_ENTRY_BYTES);
    if (version !== TRANSACTION_ENTRY_VERSION) {
      throw new CorruptLogError(`entry ${slot} has the unknown version ${version}`);
    }
    yield abortedAt(entries, slot);
  }
  requireCompleteEntries(bytes, TRANSACTION_ENTRY_BYTES);
}

function* readIndex<Entry>(
  path: string,
  entryBytes: number,
  decodeEntry: (entries: IndexEntries, slot: number, baseOffset: Offset) => Entry,
): Generator<Entry> {
  const bytes = disk.readFile(path);
  const entries = new MemoryIndexEntries(entryBytes, bytes);
  // The last entry can itself end with zeros, so the count is rounded up.
  entries.truncate(Math.ceil(findPaddingStart(bytes) / entryBytes));
  // A renamed file has no base offset in its name. Its offsets then stay relative.
  const baseOffset = Number.parseInt(basename(path), 10) || 0;
  for (let slot = 0; slot < entries.count; slot++) yield decodeEntry(entries, slot, baseOffset);
  requireCompleteEntries(bytes, entryBytes);
}

function requireCompleteEntries(bytes: Buffer, entryBytes: number): void {
  if (bytes.length % entryBytes !== 0) throw new CorruptLogError('the last entry is incomplete');
}

/** Returns where the trailing zeros begin. Kafka pads the indexes of active segments to 10 MiB. */
function findPaddingStart(bytes: Buffer): number {
  let end = bytes.length;
  while (end >= ZERO_PAGE.length && ZERO_PAGE.compare(bytes, end - ZERO_PAGE.length, end) === 0) {
    end -= ZERO_PAGE.length;
  }
  while (end > 0 && bytes[end - 1] === 0) end--;
  return end;
}

/** Returns the producers in a snapshot. Throws CorruptLogError if it cannot be decoded. */
export function readProducerSnapshot(path: string): readonly ProducerStateEntry[] {
  const states = decodeSnapshot(disk.readFile(path));
  if (states !== undefined) return states;
  throw new CorruptLogError('the producer snapshot has a wrong CRC, length or version');
}
