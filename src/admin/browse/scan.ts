/** Finds records in fetched batches and describes them. The worker thread can do this. */
import type { Offset, ProducerId, TopicPartition } from '../../base/ids';
import { jsonAt, NotJsonError, unquoted } from '../../base/json-tokens';
import type { OffloadTask } from '../../platform/platform';
import * as batch from '../../protocol/records/batch';
import { batchPositions } from '../../protocol/records/batches';
import { transactionMarkerOf } from '../../protocol/records/control';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { type BatchRecord, decompressedRecords, recordsOf } from '../../protocol/records/record';
import { exactJsonOf, isText } from '../message-json';

export interface Filter {
  /** Occurs in the key, the value, or the name or value of a header, in upper or lower case. */
  readonly text?: string | undefined;
  /** The value is JSON, and has this text at this JSON pointer. */
  readonly field?: { readonly pointer: string; readonly equals: string } | undefined;
}

/** The start of a key or a value. */
export interface Preview {
  readonly size: number;
  /** A guess. With `bytes`, `text` has hexadecimal digits. */
  readonly encoding: 'text' | 'bytes';
  readonly text: string;
  /** Bytes that start like those of a schema registry's serializers have this id. */
  readonly schemaId?: number;
}

/** `unknown`: the transaction has ended, but an earlier one is open, so Kafka does not say how. */
export type Outcome = 'committed' | 'aborted' | 'open' | 'unknown';

export interface Row extends TopicPartition {
  /** A marker ends a transaction. An unreadable row stands for a whole batch. */
  readonly kind: 'record' | 'marker' | 'unreadable';
  readonly offset: Offset;
  /** Milliseconds since 1970, or -1. */
  readonly timestamp: bigint;
  readonly key: Preview | null;
  readonly value: Preview | null;
  /** The checksum of its batch. It changes if another record takes this offset. */
  readonly crc: number;
  readonly transaction?: { readonly producerId: bigint; outcome: Outcome } | undefined;
  /** The start of the JSON text at each pointer of `columns`, or null. */
  readonly fields?: readonly (string | null)[] | undefined;
  /** Why the batch is unreadable. */
  readonly problem?: string;
  readonly detail?: ReturnType<typeof detailOf> | undefined;
}

/** Batches of one partition, and which of their records matter. */
export interface Batches extends TopicPartition {
  readonly bytes: Uint8Array;
  readonly from: Offset;
  /** The first offset that does not matter. */
  readonly to: Offset;
  /** As in a Fetch response. Undefined if the batches are behind the last stable offset. */
  readonly aborted: readonly { producerId: ProducerId; firstOffset: Offset }[] | undefined;
  readonly filter: Filter;
}

export interface Wanted {
  /** How many rows at most: the first or the last ones. */
  readonly limit: number;
  readonly keeps: 'first' | 'last';
  /** JSON pointers. */
  readonly columns?: readonly string[] | undefined;
  readonly hasDetail?: boolean;
}

interface Progress {
  /** The first offset that was not looked at. */
  next: Offset;
  /** The size of the records that were looked at, without compression. */
  bytes: number;
}

interface Found {
  /** The position of the batch. */
  readonly at: number;
  readonly outcome?: Outcome | undefined;
  readonly record: BatchRecord | CorruptRecordError;
}

/** A task ends with the batch that exceeds this, so that other tasks get their turn. */
export const SCAN_BYTES = 4 * 1024 * 1024;
const MAX_BATCH_BYTES = 32 * 1024 * 1024;
/** A larger value has no fields. */
const MAX_JSON_BYTES = 4 * 1024 * 1024;
/** A zero, and the id. */
const SCHEMA_PREFIX_BYTES = 5;
const PREVIEW_CHARACTERS = 200;
const PREVIEW_BYTES = 32;
/** Of the key, the value and the headers together. */
const DETAIL_BYTES = 2 * 1024 * 1024;
const DETAIL_HEADERS = 1000;
const MAX_EXPORTED_HEADERS = 100_000;
const EXPORT_CHARACTERS = 1024 * 1024;

/** `rows` is in the order of the offsets. With `hasMore`, earlier matches were left out. */
export const scanTask: OffloadTask<Batches & Wanted, Progress & { rows: Row[]; hasMore: boolean }> =
  {
    name: 'scan records',
    work(input) {
      const { limit, keeps } = input;
      const progress = { next: input.from, bytes: 0 };
      const found: Found[] = [];
      let count = 0;
      for (const one of find(input, progress)) {
        count += 1;
        if (found.push(one) === limit && keeps === 'first') break;
        if (found.length === 2 * limit) found.splice(0, limit);
      }
      const rows = found.slice(-limit).map((one) => rowOf(input, one));
      return { ...progress, rows, hasMore: count > limit };
    },
  };

/** The committed records as lines of JSON. With a `problem`, they end before an unreadable one. */
export const exportTask: OffloadTask<Batches, Progress & { lines: string; problem?: string }> = {
  name: 'export records',
  work(input) {
    const progress = { next: input.from, bytes: 0 };
    let lines = '';
    for (const { at, outcome = 'committed', record } of find(input, progress)) {
      if (outcome !== 'committed' || batch.isControl(input.bytes, at)) continue;
      if (record instanceof CorruptRecordError)
        return { ...progress, lines, problem: record.message };
      if (countOf(record.eachHeader()) > MAX_EXPORTED_HEADERS) {
        return { ...progress, lines, problem: `more than ${MAX_EXPORTED_HEADERS} headers` };
      }
      lines += `${exactJsonOf(input, record)}\n`;
      if (lines.length >= EXPORT_CHARACTERS) break;
    }
    return { ...progress, lines };
  },
};

/** Yields the records that match, and moves `progress` behind each one first. */
function* find(input: Batches, progress: Progress): Generator<Found> {
  const { bytes, from, to, filter } = input;
  const pattern = filter.text ? patternOf(filter.text) : undefined;
  const isFiltered = pattern !== undefined || filter.field !== undefined;
  const positions = batchPositions(bytes);
  const outcomes = outcomesOf(input, positions);
  for (const at of positions) {
    if (progress.bytes >= SCAN_BYTES) return;
    const isOld = batch.magic(bytes, at) < 2;
    const end = Math.min(to, 1 + (isOld ? batch.baseOffset : batch.lastOffset)(bytes, at));
    const outcome = outcomes.get(at);
    try {
      if (batch.baseOffset(bytes, at) < to) {
        if (isOld) throw new CorruptRecordError('it has the format of Kafka before 0.11');
        for (const record of candidates(at)) {
          if (record.offset >= to) break;
          if (record.offset < from || !matches(record, pattern, filter)) continue;
          progress.next = record.offset + 1;
          yield { at, outcome, record };
        }
      }
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      progress.bytes += SCAN_BYTES;
      progress.next = end;
      yield { at, outcome, record: error };
    }
    progress.next = Math.max(progress.next, end);
    if (end === to) return;
  }

  function candidates(at: number): Iterable<BatchRecord> {
    if (batch.recordCount(bytes, at) <= 0 || (isFiltered && batch.isControl(bytes, at))) return [];
    const payload = decompressedRecords(bytes, at, MAX_BATCH_BYTES);
    const { start, end } = payload;
    progress.bytes += end - start;
    // Most batches of a search have no match, and one look at all their bytes shows that.
    const mayMatch = pattern?.test(payload.bytes.toString('latin1', start, end)) ?? true;
    return mayMatch ? recordsOf(bytes, at, payload) : [];
  }
}

/** Matches the UTF-8 bytes of the text, read as Latin-1. No character of it has a meaning. */
function patternOf(text: string): RegExp {
  const escaped = (one: string) => Buffer.from(one).toString('hex').replace(/../g, '\\x$&');
  const parts = Array.from(text, (one) => {
    const forms = new Set([one, one.toLowerCase(), one.toUpperCase()].map(escaped));
    return `(?:${[...forms].join('|')})`;
  });
  return new RegExp(parts.join(''));
}

function matches(record: BatchRecord, pattern: RegExp | undefined, { field }: Filter): boolean {
  if (pattern !== undefined && !contains(record, pattern)) return false;
  if (field === undefined) return true;
  const [found] = fieldsOf(record.value, [field.pointer]);
  return found !== undefined && unquoted(found) === field.equals;
}

function contains(record: BatchRecord, pattern: RegExp): boolean {
  const isIn = (bytes: Buffer | null) => bytes !== null && pattern.test(bytes.toString('latin1'));
  if (isIn(record.value) || isIn(record.key)) return true;
  for (const { key, value } of record.eachHeader()) {
    if (isIn(value) || isIn(Buffer.from(key))) return true;
  }
  return false;
}

function fieldsOf(value: Buffer | null, pointers: readonly string[]): (string | undefined)[] {
  const isReadable = value !== null && value.length <= MAX_JSON_BYTES;
  const source = isReadable
    ? value.toString('utf8', schemaIdOf(value) ? SCHEMA_PREFIX_BYTES : 0)
    : '';
  try {
    if (/^\s*[[{]/.test(source)) return jsonAt(source, pointers);
  } catch (error) {
    // A value that is not JSON has no fields.
    if (!(error instanceof NotJsonError)) throw error;
  }
  return pointers.map(() => undefined);
}

/** For the position of each transactional batch. */
function outcomesOf({ bytes, aborted }: Batches, positions: readonly number[]) {
  const outcomes = new Map<number, Outcome>();
  const transactional = positions.filter(
    (at) => batch.magic(bytes, at) === 2 && batch.isTransactional(bytes, at),
  );
  const ahead = [...(aborted ?? [])].sort((one, other) => other.firstOffset - one.firstOffset);
  const aborting = new Set<ProducerId>();
  const withoutMarker = new Map<ProducerId, number[]>();
  for (const at of transactional) {
    while ((ahead.at(-1)?.firstOffset ?? Infinity) <= batch.lastOffset(bytes, at)) {
      aborting.add(ahead.pop()?.producerId as ProducerId);
    }
    const producerId = batch.producerId(bytes, at);
    const own = withoutMarker.get(producerId) ?? [];
    withoutMarker.set(producerId, own);
    own.push(at);
    const marker = transactionMarkerOf(bytes, at)?.type;
    if (marker !== undefined) {
      for (const one of own.splice(0))
        outcomes.set(one, marker === 'abort' ? 'aborted' : 'committed');
      if (marker === 'abort') aborting.delete(producerId);
    } else if (aborted === undefined) outcomes.set(at, 'unknown');
    else outcomes.set(at, aborting.has(producerId) ? 'aborted' : 'committed');
  }
  return outcomes;
}

function rowOf(input: Batches & Wanted, { at, outcome, record }: Found): Row {
  const { bytes, topic, partition, columns = [] } = input;
  const row = { topic, partition, crc: batch.crc(bytes, at), key: null, value: null };
  if (record instanceof CorruptRecordError) {
    const offset = Math.max(input.from, batch.baseOffset(bytes, at));
    const timestamp = batch.magic(bytes, at) < 2 ? -1n : batch.exactMaxTimestamp(bytes, at);
    return { ...row, kind: 'unreadable', offset, timestamp, problem: record.message };
  }
  const { offset, exactTimestamp: timestamp, key, value } = record;
  const transaction = outcome && { producerId: batch.exactProducerId(bytes, at), outcome };
  const detail = input.hasDetail ? detailOf(bytes, at, record) : undefined;
  const common = { ...row, offset, timestamp, transaction, detail };
  if (batch.isControl(bytes, at)) return { ...common, kind: 'marker' };
  const fields =
    columns.length === 0
      ? undefined
      : fieldsOf(value, columns).map((one) => one?.slice(0, PREVIEW_CHARACTERS) ?? null);
  return { ...common, kind: 'record', key: previewOf(key), value: previewOf(value), fields };
}

function schemaIdOf(bytes: Buffer): number | undefined {
  const id = bytes.length > SCHEMA_PREFIX_BYTES && bytes[0] === 0 ? bytes.readInt32BE(1) : 0;
  // Small 64-bit numbers start with zeros too, but registries count their ids from 1.
  return id > 0 ? id : undefined;
}

function previewOf(bytes: Buffer | null): Preview | null {
  if (bytes === null) return null;
  const size = bytes.length;
  if (isText(bytes)) {
    const text = bytes.toString('utf8', 0, 4 * PREVIEW_CHARACTERS).slice(0, PREVIEW_CHARACTERS);
    return { size, encoding: 'text', text };
  }
  const schemaId = schemaIdOf(bytes);
  const text = bytes.toString('hex', 0, PREVIEW_BYTES);
  return { size, encoding: 'bytes', text, ...(schemaId !== undefined && { schemaId }) };
}

function countOf(items: Iterable<unknown>): number {
  let count = 0;
  for (const _ of items) count += 1;
  return count;
}

/** Bytes are in base64. With `isCut`, some of them or some headers are missing. */
function detailOf(bytes: Uint8Array, at: number, record: BatchRecord) {
  let room = DETAIL_BYTES;
  const whole = (part: Buffer | null) => {
    if (part === null) return null;
    const base64 = part.toString('base64', 0, Math.max(0, room));
    room -= part.length;
    return { ...(previewOf(part) as Preview), base64 };
  };
  const key = whole(record.key);
  const value = whole(record.value);
  const headers = [];
  for (const header of record.eachHeader()) {
    room -= header.key.length;
    if (room < 0 || headers.length === DETAIL_HEADERS) break;
    headers.push({ key: header.key, value: whole(header.value) });
  }
  const headerCount = countOf(record.eachHeader());
  const { position: _, ...header } = batch.readBatchHeader(bytes, at);
  const isCut = room < 0 || headers.length < headerCount;
  return { key, value, headers, headerCount, isCut, sequence: record.sequence, batch: header };
}
