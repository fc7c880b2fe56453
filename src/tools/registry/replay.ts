/**
 * Decodes the batches of `_schemas`, and applies their records to a state. It logs and skips what
 * is malformed or too large, because one bad record must not make the registry unusable.
 */
import type { Offset, Uuid } from '../../base/ids';
import type { Steps } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import * as batch from '../../protocol/records/batch';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { type BatchRecord, readRecords } from '../../protocol/records/record';
import { FIRST_PRODUCER_ID } from './changes';
import { isJsonObject, isTooComplex, type JsonFields } from './json';
import { isInt32AtLeast } from './model';
import { BadRecordError, RegistryFullError, State, type Writer } from './state';

/** Limits a key or a value, because parsing it blocks the event loop. */
export const MAX_RECORD_BYTES = 4 * 1024 * 1024;
/** Limits a decompressed batch, because decompressing it blocks the event loop. */
const MAX_BATCH_BYTES = 32 * 1024 * 1024;
/** Ten times what librdkafka sends by default. Skipping a million one by one takes seconds. */
const MAX_BATCH_RECORDS = 100_000;
/** gzip's highest ratio is 1,032. With zstd, 1 MiB could delay each startup by minutes. */
const MAX_COMPRESSION_RATIO = 1100;

/** Matches `"id": 123` in JSON, but not inside the text of a schema, whose quotes are escaped. */
const ID_FIELD = /"id"\s*:\s*(\d+)\D/g;
const SEARCH_STEP_BYTES = 64 * 1024;
/** The chunks that are searched for ids overlap by this much, so that no id is split. */
const SEARCH_OVERLAP_BYTES = 100;

/** What became of a batch that an ottla registry has written. */
export interface BatchOutcome {
  /** The random string in the batch's last record, by which its writer recognizes it. */
  readonly receipt: string;
  /** False if the replay has skipped any of its records. */
  readonly isApplied: boolean;
}

interface ReplayOptions {
  readonly topic: string;
  readonly log: Logger;
  readonly onReceipt: (outcome: BatchOutcome) => void;
}

/** One pass over the topic from its start, which continues as the topic grows. */
export class Replay {
  #nextOffset: Offset;
  #turnOffset: Offset;
  #hasGaps = false;
  #hasOtherWriters = false;

  constructor(
    private readonly options: ReplayOptions,
    readonly state: State,
    /** Undefined while the topic does not exist. */
    readonly topicId?: Uuid,
    readonly startOffset: Offset = 0,
  ) {
    this.#nextOffset = startOffset;
    this.#turnOffset = startOffset;
  }

  get nextOffset(): Offset {
    return this.#nextOffset;
  }

  /** The end of the last batch that an ottla registry wrote. `store.ts` explains turns. */
  get turnOffset(): Offset {
    return this.#turnOffset;
  }

  /** Whether compaction has removed records before they were read. */
  get hasGaps(): boolean {
    return this.#hasGaps;
  }

  /** Whether another product has written to the topic. */
  get hasOtherWriters(): boolean {
    return this.#hasOtherWriters;
  }

  /** Moves past the offsets before `endOffset`, whose records compaction has removed. */
  skipGap(endOffset: Offset): void {
    this.#nextOffset = endOffset;
    this.#hasGaps = true;
  }

  /** Call this after the first read from the start, whose gaps cannot have left stale entries. */
  forgetGaps(): void {
    this.#hasGaps = false;
  }

  /** Creates a replay with an empty state. It keeps the highest id, so that no id is used twice. */
  createSuccessor(topicId?: Uuid, startOffset?: Offset): Replay {
    const state = new State(this.state.maxId, this.state.maxBytes);
    return new Replay(this.options, state, topicId, startOffset);
  }

  /** Applies the batches that start at these positions in `bytes`. */
  *applyBatches(bytes: Uint8Array, positions: readonly number[]): Steps {
    for (const position of positions) {
      const endOffset = batch.lastOffset(bytes, position) + 1;
      // Fewer records than offsets mean that compaction has removed some, in or before this batch.
      if (batch.recordCount(bytes, position) < endOffset - this.#nextOffset) this.#hasGaps = true;

      const writer = batch.producerId(bytes, position) >= FIRST_PRODUCER_ID ? 'registry' : 'other';
      try {
        yield* this.#applyRecords(decodeBatch(bytes, position), writer);
      } catch (error) {
        if (!isBadData(error)) throw error;
        // Unlike a skipped record, the undecoded part of a batch reserves no ids, because we have
        // no values to search. An id in it may therefore be assigned again.
        this.#logSkippedData(this.#nextOffset, error);
      }

      this.#nextOffset = endOffset;
      if (writer === 'registry') this.#turnOffset = endOffset;
      else this.#hasOtherWriters = true;
    }
  }

  *#applyRecords(records: Iterable<BatchRecord>, writer: Writer): Steps {
    let areAllApplied = true;
    for (const record of records) {
      try {
        const receipt = yield* this.#applyRecord(record, writer);
        if (receipt !== undefined) this.options.onReceipt({ receipt, isApplied: areAllApplied });
      } catch (error) {
        if (!isBadData(error)) throw error;
        areAllApplied = false;
        this.#logSkippedData(record.offset, error);
        if (record.value !== null) yield* this.#reserveIds(record.value);
      }
      yield;
    }
  }

  /** Applies one record, and returns its receipt if it has one. */
  *#applyRecord(record: BatchRecord, writer: Writer): Steps<string | undefined> {
    const key = yield* parseFields(record.key);
    // Karapace writes an empty value instead of null.
    const value = record.value?.length ? yield* parseFields(record.value) : null;
    // ottla ends each batch with a NOOP record, which has the receipt and the highest id.
    if (key.keytype === 'NOOP') {
      if (isInt32AtLeast(value?.maxId, 1)) this.state.reserveId(value.maxId);
      return typeof value?.receipt === 'string' ? value.receipt : undefined;
    }

    // Redpanda's writers put the expected offset into the key. At any other, the write is void.
    const expectedOffset = key.seq ?? record.offset;
    const hasLostRace = value !== null && expectedOffset !== record.offset;
    if (!hasLostRace) yield* this.state.apply(key, value, record.timestamp, writer);
    return undefined;
  }

  /** Finds the id in a skipped record without parsing it, because its writer may have used it. */
  *#reserveIds(value: Buffer): Steps {
    for (let start = 0; start < value.length; start += SEARCH_STEP_BYTES) {
      const end = start + SEARCH_STEP_BYTES + SEARCH_OVERLAP_BYTES;
      for (const [, digits] of value.toString('latin1', start, end).matchAll(ID_FIELD)) {
        const id = Number(digits);
        if (isInt32AtLeast(id, 1)) this.state.reserveId(id);
      }
      yield;
    }
  }

  #logSkippedData(offset: Offset, error: Error): void {
    const { topic, log } = this.options;
    const fields = { topic, offset, reason: errorMessage(error) };
    // Separate limits keep malformed records from hiding that the registry is full.
    const rateLimitKey = error instanceof RegistryFullError ? 'full' : 'bad';
    log.warnOncePerMinute('the schema registry skips a record', fields, rateLimitKey);
  }
}

function decodeBatch(bytes: Uint8Array, position: number): Iterable<BatchRecord> {
  if (batch.recordCount(bytes, position) > MAX_BATCH_RECORDS) {
    throw new BadRecordError(`its batch has more than ${MAX_BATCH_RECORDS} records`);
  }
  if (batch.isControl(bytes, position)) return [];

  const maxExpandedBytes = MAX_COMPRESSION_RATIO * batch.sizeInBytes(bytes, position);
  return readRecords(bytes, position, Math.min(MAX_BATCH_BYTES, maxExpandedBytes));
}

function* parseFields(bytes: Buffer | null): Steps<JsonFields> {
  if (bytes === null) throw new BadRecordError('expected a JSON object');
  if (bytes.length > MAX_RECORD_BYTES) {
    throw new BadRecordError(`more than ${MAX_RECORD_BYTES} bytes`);
  }
  const text = bytes.toString();
  if (yield* isTooComplex(text)) throw new BadRecordError('too many values');

  let fields: unknown;
  try {
    fields = JSON.parse(text);
  } catch (error) {
    throw new BadRecordError(errorMessage(error));
  }
  if (isJsonObject(fields)) return fields;
  throw new BadRecordError('expected a JSON object');
}

/** Whether the contents of the topic have caused an error, and not a bug. */
function isBadData(error: unknown): error is Error {
  return error instanceof BadRecordError || error instanceof CorruptRecordError;
}
