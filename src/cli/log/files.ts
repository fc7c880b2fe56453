/** Reads the files of a log directory without changing or trusting them. */
import { basename } from 'node:path';
import type { Offset } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { systemErrorCode } from '../../base/system-error';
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

export const disk = nodeDisk();

/** Returns the message of an error that a corrupt or unreadable file caused. Throws all others. */
export function problemOf(error: unknown): string {
  const kinds = [OperatorError, CorruptRecordError, MalformedFrameError, SyntaxError];
  const isCorruption = kinds.some((kind) => error instanceof kind);
  if (!isCorruption && systemErrorCode(error) === undefined) throw error;
  return (error as Error).message;
}

/** The complete batches of a file. Throws CorruptLogError where something else follows them. */
export function* readBatches(path: string): Generator<{ position: number; bytes: Buffer }> {
  const file = disk.open(path, 'read');
  try {
    const end = file.length();
    const head = Buffer.alloc(BATCH_OVERHEAD);
    for (let position = 0; position < end; ) {
      file.read(head, 0, head.length, position);
      const size = batchSizeAt(head, 0, end - position);
      if (size === TORN || size === CORRUPT) {
        throw new CorruptLogError(
          `the batch at position ${position} is ${size === TORN ? 'incomplete' : 'invalid'}: ` +
            `the last ${end - position} bytes cannot be read`,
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

export const readOffsetIndex = (path: string) =>
  readIndex(path, OFFSET_ENTRY_BYTES, (entries, at, baseOffset) => ({
    offset: baseOffset + entries.int32(at, 0),
    position: entries.int32(at, 4),
  }));

export const readTimeIndex = (path: string) =>
  readIndex(path, TIME_ENTRY_BYTES, (entries, at, baseOffset) => ({
    timestamp: entries.int64(at, 0),
    offset: baseOffset + entries.int32(at, 8),
  }));

/** Throws CorruptLogError at an entry with an unknown version or an incomplete one. */
export function* readTransactionIndex(path: string): Generator<AbortedTransaction> {
  // Unlike the other indexes, this one is never filled with zeros in advance.
  const bytes = disk.readFile(path);
  const entries = new MemoryIndexEntries(TRANSACTION_ENTRY_BYTES, bytes);
  for (let at = 0; at < entries.count; at++) {
    const version = bytes.readInt16BE(at * TRANSACTION_ENTRY_BYTES);
    if (version !== 0) throw new CorruptLogError(`entry ${at} has the unknown version ${version}`);
    yield abortedAt(entries, at);
  }
  if (bytes.length % TRANSACTION_ENTRY_BYTES === 0) return;
  throw new CorruptLogError('the last entry is incomplete');
}

/** Throws CorruptLogError after the last complete entry if more bytes follow. */
function* readIndex<Entry>(
  path: string,
  entryBytes: number,
  entryAt: (entries: IndexEntries, at: number, baseOffset: Offset) => Entry,
): Generator<Entry> {
  const bytes = disk.readFile(path);
  const entries = new MemoryIndexEntries(entryBytes, bytes);
  entries.truncate(Math.ceil(lengthWithoutZeros(bytes) / entryBytes));
  const baseOffset = Number.parseInt(basename(path), 10) || 0;
  for (let at = 0; at < entries.count; at++) yield entryAt(entries, at, baseOffset);
  if (bytes.length % entryBytes !== 0) throw new CorruptLogError('the last entry is incomplete');
}

const ZEROS = Buffer.alloc(4096);

/** Kafka fills the indexes of active segments with 10 MiB of zeros. */
function lengthWithoutZeros(bytes: Buffer): number {
  let end = bytes.length;
  while (end >= ZEROS.length && ZEROS.compare(bytes, end - ZEROS.length, end) === 0) {
    end -= ZEROS.length;
  }
  while (bytes[end - 1] === 0) end--;
  return end;
}

export function readProducerSnapshot(path: string): readonly ProducerStateEntry[] {
  const states = decodeSnapshot(disk.readFile(path));
  if (states !== undefined) return states;
  throw new CorruptLogError('the producer snapshot has a wrong CRC, length or version');
}
