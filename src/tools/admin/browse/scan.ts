/** Finds records in fetched batches and describes them. A worker thread or process can do this. */
import type { Offset, ProducerId, TopicPartition } from '../../../base/ids';
import { compactJson } from '../../../base/json-tokens';
import type { Field } from '../../../base/record-filter';
import type { OffloadTask } from '../../../platform/platform';
import * as batch from '../../../protocol/records/batch';
import { batchPositions } from '../../../protocol/records/batches';
import { transactionMarkerOf } from '../../../protocol/records/control';
import { CorruptRecordError } from '../../../protocol/records/corrupt-record-error';
import { type BatchRecord, decompressedRecords, recordsOf } from '../../../protocol/records/record';
import { exactJsonOf, isText } from '../message-json';
import { type Filter, type Mark, type Marked, Matcher } from './filter';
import { type Content, type FormatChoice, type RecordPart, TopicFormats } from './formats/formats';
import type * as WithSchemas from './formats/schemas';

/** An excerpt of a key or a value: its start, or the part that matches the filter. */
export interface Preview extends Omit<Content, 'text'> {
  readonly size: number;
  /** If the encoding is `bytes`, it has two hexadecimal digits per byte. */
  readonly text: string;
  /** Whether something comes before `text`. */
  readonly isExcerpt?: boolean;
  readonly marks?: readonly Mark[];
}

/** `unknown`: the transaction has ended, but an earlier one is open, so the outcome is hidden. */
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
  /** The first header that matches the filter, unless the key or the value shows a match. */
  readonly header?: { name: Preview; value: Preview | null } | undefined;
  /** The start of each field of `columns`, or null. */
  readonly fields?: readonly (string | null)[] | undefined;
  /** Why the batch is unreadable. */
  readonly problem?: string;
  readonly detail?: ReturnType<typeof detailOf> | undefined;
}

/** Batches of one partition, and the range of offsets to scan. */
export interface Batches extends TopicPartition {
  readonly bytes: Uint8Array;
  readonly from: Offset;
  /** Exclusive. */
  readonly to: Offset;
  /** As in a Fetch response. Undefined if the batches are after the last stable offset. */
  readonly aborted: readonly { producerId: ProducerId; firstOffset: Offset }[] | undefined;
  readonly filter: Filter;
  readonly formats: readonly FormatChoice[];
  /** Undefined without a schema registry. */
  readonly schemas?: WithSchemas.Schemas;
}

export interface RecordSelection {
  /** How many rows at most: the first or the last ones. */
  readonly limit: number;
  readonly keeps: 'first' | 'last';
  readonly columns?: readonly Field[] | undefined;
  /** The filter then only marks what matches. */
  readonly includesAll?: boolean;
  readonly hasDetail?: boolean;
}

export interface Progress {
  /** The first offset that was not scanned. */
  next: Offset;
  /** The uncompressed size of the scanned records. */
  bytes: number;
  /** The ids in the batches, if a schema was missing. The task should run again with them. */
  readonly needed?: WithSchemas.NeededIds;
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
const PREVIEW_CHARACTERS = 200;
const PREVIEW_BYTES = 32;
const PREVIEW_MARKS = 10;
/** The limit for the key, the value and the headers together. */
const DETAIL_BYTES = 2 * 1024 * 1024;
const DETAIL_DECODED_CHARACTERS = 2 * DETAIL_BYTES;
const DETAIL_HEADERS = 1000;
/** After this many, each further header gets only its first mark. */
const DETAIL_MARKS = 1000;
const MAX_EXPORTED_HEADERS = 100_000;
const MAX_LINE_CHARACTERS = 8 * 1024 * 1024;
const EXPORT_CHARACTERS = 1024 * 1024;

/**
 * `rows` is in the order of the offsets. With `hasMore`, earlier matches were left out. `undecoded`
 * counts the records since then that the filter could not check.
 */
export const scanTask = taskOf('scan records', (input: Batches & RecordSelection, matcher) => {
  const { limit, keeps } = input;
  const progress = { next: input.from, bytes: 0 };
  const found: Found[] = [];
  let count = 0;
  for (const match of find(input, input.includesAll ? undefined : matcher, progress)) {
    count += 1;
    if (found.push(match) === limit && keeps === 'first') break;
    if (found.length === 2 * limit) found.splice(0, limit);
  }
  const rows = found.slice(-limit).map((match) => rowOf(input, matcher, match));
  const hasMore = count > limit;
  const first = hasMore ? (rows[0] as Row).offset : 0;
  const missed = matcher.undecoded.filter((offset) => offset >= first);
  return { ...progress, rows, hasMore, undecoded: missed.length, undecodedOffset: missed[0] };
});

/** The committed records as lines of JSON. With a `problem`, they end before an unreadable one. */
export const exportTask = taskOf('export records', (input: Batches, matcher) => {
  const progress = { next: input.from, bytes: 0 };
  let lines = '';
  let problem: string | undefined;
  for (const { at, outcome = 'committed', record } of find(input, matcher, progress)) {
    if (outcome !== 'committed' || batch.isControl(input.bytes, at)) continue;
    if (record instanceof CorruptRecordError) problem = record.message;
    else if (record.headerCount > MAX_EXPORTED_HEADERS) {
      problem = `more than ${MAX_EXPORTED_HEADERS} headers`;
    } else {
      const line = record.sizeInBytes <= MAX_LINE_CHARACTERS && lineOf(input, matcher, record);
      if (line && line.length <= MAX_LINE_CHARACTERS) lines += line;
      else problem = 'the record has more than 8 MiB as JSON. Use ottla consume --json';
    }
    if (problem !== undefined || lines.length >= EXPORT_CHARACTERS) break;
  }
  return { ...progress, lines, problem, undecoded: matcher.undecoded.length };
});

function lineOf(place: TopicPartition, matcher: Matcher, record: BatchRecord): string {
  const decoded: { key?: string; value?: string } = {};
  let schemas = '';
  for (const part of ['key', 'value'] as const) {
    const { schema, decodeError, text = '' } = matcher.withSchema(record, part) ?? {};
    if (schema === undefined) continue;
    schemas += `,"${part}Schema":${JSON.stringify({ ...schema, problem: decodeError })}`;
    if (decodeError === undefined) decoded[part] = compactJson(text);
  }
  return `${exactJsonOf(place, record, decoded).slice(0, -1)}${schemas}}\n`;
}

function taskOf<Input extends Batches, Output extends Progress>(
  name: string,
  scan: (input: Input, matcher: Matcher) => Output,
): OffloadTask<Input, Output & Progress> {
  const work = (input: Input) => {
    const { topic, partition, filter, schemas } = input;
    const decoder =
      schemas && new (require('./formats/schemas') as typeof WithSchemas).SchemaDecoder(schemas);
    const formats = new TopicFormats(topic, input.formats, decoder);
    const run = () => scan(input, new Matcher(filter, partition, formats));
    const output = decoder?.withTimeLimit(run) ?? run();
    if (!decoder?.needsSchemas) return output;
    // With more schemas, the filter can reach records and parts that it has not read this time.
    return { ...output, needed: decoder.idsIn(allRecords(input)) };
  };
  return { name, isSlow: true, work };
}

function* allRecords(input: Batches): Generator<BatchRecord> {
  for (const { record } of find(input, undefined, { next: input.from, bytes: 0 })) {
    if (!(record instanceof CorruptRecordError)) yield record;
  }
}

/** Yields the records that match, and moves `progress` past each one first. */
function* find(input: Batches, matcher: Matcher | undefined, progress: Progress): Generator<Found> {
  const { bytes, from, to } = input;
  const positions = batchPositions(bytes);
  const outcomes = outcomesOf(input, positions);
  for (const at of positions) {
    if (progress.bytes >= SCAN_BYTES) return;
    const isOld = batch.magic(bytes, at) < 2;
    const end = Math.min(to, 1 + (isOld ? batch.baseOffset : batch.lastOffset)(bytes, at));
    const outcome = outcomes.get(at);
    try {
      if (batch.baseOffset(bytes, at) < to) {
        if (isOld) throw new CorruptRecordError('it uses a message format older than Kafka 0.11');
        for (const record of candidates(at)) {
          if (record.offset >= to) break;
          if (record.offset < from || matcher?.matches(record) === false) continue;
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
    if (batch.recordCount(bytes, at) <= 0) return [];
    if (matcher?.isFiltering && batch.isControl(bytes, at)) return [];
    const payload = decompressedRecords(bytes, at, MAX_BATCH_BYTES);
    const { start, end } = payload;
    progress.bytes += end - start;
    const mayMatch = matcher?.mayMatch(payload.bytes.subarray(start, end)) ?? true;
    return mayMatch ? recordsOf(bytes, at, payload) : [];
  }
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

function rowOf(
  input: Batches & RecordSelection,
  matcher: Matcher,
  { at, outcome, record }: Found,
): Row {
  const { bytes, topic, partition, columns = [] } = input;
  const row = { topic, partition, crc: batch.crc(bytes, at), key: null, value: null };
  if (record instanceof CorruptRecordError) {
    const offset = Math.max(input.from, batch.baseOffset(bytes, at));
    const timestamp = batch.magic(bytes, at) < 2 ? -1n : batch.exactMaxTimestamp(bytes, at);
    return { ...row, kind: 'unreadable', offset, timestamp, problem: record.message };
  }
  const { offset, exactTimestamp: timestamp } = record;
  const transaction = outcome && { producerId: batch.exactProducerId(bytes, at), outcome };
  const detail = input.hasDetail ? detailOf(bytes, at, matcher, record) : undefined;
  const common = { ...row, offset, timestamp, transaction, detail };
  if (batch.isControl(bytes, at)) return { ...common, kind: 'marker' };
  const fields =
    columns.length === 0
      ? undefined
      : columns.map((field) => copyOf(matcher.textOf(record, field, PREVIEW_CHARACTERS)));
  const key = previewOf(matcher.marked(record, { source: 'key' }, record.key));
  const value = previewOf(matcher.marked(record, { source: 'value' }, record.value));
  const header = key?.marks || value?.marks ? undefined : markedHeader(matcher, record);
  return { ...common, kind: 'record', key, value, header, fields };
}

function markedHeader(matcher: Matcher, record: BatchRecord): Row['header'] {
  if (!matcher.isFiltering) return undefined;
  let count = 0;
  for (const header of record.eachHeader()) {
    if (count++ === DETAIL_HEADERS) break;
    const name = matcher.markedName(header.key);
    const value = matcher.marked(record, { source: 'header', name: header.key }, header.value);
    if (name.marks.length > 0 || value?.marks.length) {
      return { name: previewOf(name) as Preview, value: previewOf(value) };
    }
  }
  return undefined;
}

function previewOf(content: Marked | null): Preview | null {
  if (content === null) return null;
  const { text: whole, marks: all, ...facts } = content;
  const length = content.encoding === 'bytes' ? PREVIEW_BYTES : PREVIEW_CHARACTERS;
  const [first = 0] = all[0] ?? [];
  const start = first < 0.75 * length ? 0 : first - Math.ceil(length / 16);
  const excerpt = copyOf(whole.slice(start, start + length));
  const marks = all
    .slice(0, PREVIEW_MARKS)
    .filter(([from]) => from < start + length)
    .map(([from, to]): Mark => [from - start, Math.min(to - start, excerpt.length)]);
  return {
    ...facts,
    text: content.encoding === 'bytes' ? Buffer.from(excerpt, 'latin1').toString('hex') : excerpt,
    ...(start > 0 && { isExcerpt: true }),
    ...(marks.length > 0 && { marks }),
  };
}

/** A slice of a string keeps the whole string in memory, which can be megabytes for each row. */
const copyOf = <Text extends string | null>(text: Text): Text => structuredClone(text);

/**
 * Bytes are in base64, and `decoded` is the output of their format. With `isCut`, some bytes or
 * some headers are missing.
 */
function detailOf(bytes: Uint8Array, at: number, matcher: Matcher, record: BatchRecord) {
  let room = DETAIL_BYTES;
  let decodedRoom = DETAIL_DECODED_CHARACTERS;
  let markCount = 0;
  const fewer = (marks: readonly Mark[]) => {
    markCount += marks.length;
    return markCount > DETAIL_MARKS ? marks.slice(0, 1) : marks;
  };
  const whole = (place: RecordPart, part: Buffer | null) => {
    const content = matcher.marked(record, place, part);
    if (part === null || content === null) return null;
    const { text, ...facts } = content;
    const base64 = part.toString('base64', 0, Math.max(0, room));
    const decoded = facts.isDecoded ? text.slice(0, Math.max(0, decodedRoom)) : undefined;
    room -= part.length;
    if (facts.isDecoded) decodedRoom -= text.length;
    return {
      ...facts,
      marks: fewer(facts.marks),
      isText: isText(part),
      base64,
      ...(decoded !== undefined && { decoded }),
    };
  };
  const key = whole({ source: 'key' }, record.key);
  const value = whole({ source: 'value' }, record.value);
  const headers = [];
  for (const { key: name, value } of record.eachHeader()) {
    room -= name.length;
    if (room < 0 || headers.length === DETAIL_HEADERS) break;
    const marks = fewer(matcher.markedName(name).marks);
    headers.push({ key: name, marks, value: whole({ source: 'header', name }, value) });
  }
  const { headerCount } = record;
  const { position: _, ...header } = batch.readBatchHeader(bytes, at);
  const isCut = room < 0 || decodedRoom < 0 || headers.length < headerCount;
  return { key, value, headers, headerCount, isCut, sequence: record.sequence, batch: header };
}
