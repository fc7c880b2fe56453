/** Builds the records for a dead-letter topic (KIP-1191). */
import type { Offset } from '../base/ids';
import * as batch from '../protocol/records/batch';
import { walkBatches } from '../protocol/records/batches';
import { buildBatch, type RecordIn } from '../protocol/records/builder';
import {
  CodecUnavailableError,
  CorruptRecordError,
} from '../protocol/records/corrupt-record-error';
import { type BatchRecord, readRecords } from '../protocol/records/record';
import type { DeadLetterRange } from './persister';

/** A record that a group could not process. */
export type DeadLetterSource = Pick<DeadLetterRange, 'deliveryCount' | 'cause'> & {
  readonly offset: Offset;
};

export interface DeadLetterBatchInput {
  readonly groupId: string;
  /** Where the records come from. */
  readonly topic: string;
  readonly partition: number;
  /** At least one, in ascending order. */
  readonly records: readonly DeadLetterSource[];
  /** The batches from which keys and values are copied. Undefined if the group wants no copies. */
  readonly source: Uint8Array | undefined;
  readonly timestamp: number;
  /** The `max.message.bytes` of the dead-letter topic. It also limits decompression. */
  readonly maxBytes: number;
}

export interface DeadLetterBatch {
  /** One batch, with a dead letter for each of the first `count` records. */
  readonly batch: Uint8Array;
  readonly count: number;
  /** How many dead letters lack key and value, because the original is deleted or too large. */
  readonly missingCopies: number;
}

const MESSAGES = {
  rejected: 'Offset rejected by client.',
  'delivery-limit': 'Offset delivery count exceeded the threshold.',
} as const;

/** A batch of several dead letters is limited to this size, even if the topic allows more. */
const SHARED_BATCH_BYTES = 1024 * 1024;
/** An upper bound for the lengths and deltas of a dead letter and its six headers. */
const DEAD_LETTER_OVERHEAD = 48;

/** Copying can decompress large batches, so it belongs on the worker thread. */
export const buildDeadLetterBatchTask = {
  name: 'build-dead-letters',
  work: buildDeadLetterBatch,
} as const;

export function buildDeadLetterBatch(input: DeadLetterBatchInput): DeadLetterBatch {
  const { records, source, timestamp, maxBytes } = input;
  const originals = source && originalsIn(source, input);
  const deadLetters: RecordIn[] = [];
  let missingCopies = 0;
  let bytes = batch.BATCH_OVERHEAD;
  for (const record of records) {
    const headers = headersOf(record, input);
    const original = originals?.take(record.offset);
    const copy = original && { timestamp, headers, key: original.key, value: original.value };
    const fits = copy !== undefined && fitsAlone(copy, maxBytes);
    const deadLetter = fits ? copy : { timestamp, headers, key: null, value: null };
    bytes += sizeOf(deadLetter);
    if (deadLetters.length > 0 && bytes > Math.min(maxBytes, SHARED_BATCH_BYTES)) break;
    deadLetters.push(deadLetter);
    if (source !== undefined && !fits) missingCopies++;
  }
  return { batch: buildBatch(deadLetters), count: deadLetters.length, missingCopies };
}

/** The original's own headers are never copied, as in Kafka. */
function headersOf({ offset, deliveryCount, cause }: DeadLetterSource, from: DeadLetterBatchInput) {
  const values = {
    topic: from.topic,
    partition: from.partition,
    offset,
    group: from.groupId,
    'delivery.count': deliveryCount,
    message: MESSAGES[cause],
  };
  return Object.entries(values).map(([name, value]) => ({
    key: `__dlq.errors.${name}`,
    value: Buffer.from(String(value)),
  }));
}

type DeadLetter = Pick<BatchRecord, 'timestamp' | 'key' | 'value' | 'headers'>;

/** Slightly more than the encoded size. */
const sizeOf = ({ key, value, headers }: DeadLetter): number =>
  headers.reduce(
    (sum, header) => sum + header.key.length + (header.value?.length ?? 0),
    DEAD_LETTER_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0),
  );

const fitsAlone = (deadLetter: DeadLetter, maxBytes: number): boolean =>
  batch.BATCH_OVERHEAD + sizeOf(deadLetter) <= maxBytes ||
  buildBatch([deadLetter]).length <= maxBytes;

/** Finds records by ascending offsets. Decompresses only the batches that have one of them. */
function originalsIn(source: Uint8Array, { maxBytes }: DeadLetterBatchInput) {
  const positions: number[] = [];
  walkBatches(source, 0, source.length, (position) => positions.push(position));
  positions.reverse();
  let records: Iterator<BatchRecord, void> | undefined;
  let current: BatchRecord | undefined;
  return {
    take(offset: Offset): BatchRecord | undefined {
      let position = positions.at(-1);
      while (position !== undefined && batch.lastOffset(source, position) < offset) {
        positions.pop();
        position = positions.at(-1);
        records = undefined;
      }
      if (position === undefined || batch.isControl(source, position)) return undefined;
      records ??= readRecords(source, position, maxBytes);
      try {
        while (current === undefined || current.offset < offset) {
          const next = records.next();
          if (next.done === true) return undefined;
          current = next.value;
        }
      } catch (error) {
        // The batch is corrupt, exceeds the limit or needs a missing codec.
        // The caller reports that.
        const isUnreadable =
          error instanceof CorruptRecordError || error instanceof CodecUnavailableError;
        if (!isUnreadable) throw error;
      }
      return current?.offset === offset ? current : undefined;
    },
  };
}
