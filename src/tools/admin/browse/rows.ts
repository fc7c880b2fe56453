/**
 * Turns the records that a scan has found into the rows of the console's message list. A record can
 * have many megabytes and millions of headers, so everything in a row has a limit.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import type { Field } from '../../../base/record-filter';
import * as batch from '../../../protocol/records/batch';
import { CorruptRecordError } from '../../../protocol/records/corrupt-record-error';
import type { BatchRecord } from '../../../protocol/records/record';
import { isText } from '../message-json';
import type { MarkedContent, Matcher } from './filter';
import { type BatchRange, isLegacyBatch, type Outcome, type RecordMatch } from './find-records';
import { type RecordPart, toDisplayText } from './formats/formats';
import type { Mark } from './text-search';

export interface Row extends TopicPartition {
  /** A marker ends a transaction. An unreadable row stands for a whole batch. */
  readonly kind: 'record' | 'marker' | 'unreadable';
  readonly offset: Offset;
  /** Milliseconds since 1970, or -1 if the record has no timestamp. */
  readonly timestamp: bigint;
  readonly key: Preview | null;
  readonly value: Preview | null;
  /** The checksum of the record's batch, which reveals if another record takes this offset. */
  readonly crc: number;
  readonly transaction?: { readonly producerId: bigint; outcome: Outcome } | undefined;
  /** The first header that matches the filter, unless the key or the value shows a match. */
  readonly header?: { name: Preview; value: Preview | null } | undefined;
  /** The start of each field of `RowOptions.columns`, or null if the record lacks the field. */
  readonly fields?: readonly (string | null)[] | undefined;
  /** Why the batch is unreadable. */
  readonly problem?: string;
  readonly detail?: RecordDetail | undefined;
}

export interface RowOptions {
  /** The fields that the user has added to the list as columns. */
  readonly columns?: readonly Field[] | undefined;
  /** Whether a row includes the whole record as `detail`. */
  readonly hasDetail?: boolean;
}

/** An excerpt of a key or a value: its start, or the part that matches the filter. */
export interface Preview extends Omit<MarkedContent, 'marks'> {
  /** If the encoding is `bytes`, the text has two hexadecimal digits per byte. */
  readonly text: string;
  /** Whether something comes before `text`. */
  readonly isExcerpt?: boolean;
  /** The matches within the excerpt. For `bytes`, they count bytes and not digits. */
  readonly marks?: readonly Mark[];
}

export interface RecordDetail {
  readonly key: PartDetail | null;
  readonly value: PartDetail | null;
  readonly headers: { key: string; marks: readonly Mark[]; value: PartDetail | null }[];
  readonly headerCount: number;
  /** Whether some bytes or headers are missing, because the record exceeds a limit. */
  readonly isCut: boolean;
  readonly sequence: number;
  readonly batch: Omit<batch.BatchHeader, 'position'>;
}

/** A key, a value or the value of a header in full. */
export interface PartDetail extends Omit<MarkedContent, 'text'> {
  readonly isText: boolean;
  readonly base64: string;
  /** The output of the format, if one has decoded the bytes. */
  readonly decoded?: string;
}

const MAX_PREVIEW_CHARACTERS = 200;
const MAX_PREVIEW_BYTES = 32;
const MAX_PREVIEW_MARKS = 10;
/** A preview moves to the first match if that starts after this fraction of its length. */
const LATE_MATCH_FRACTION = 3 / 4;
/** A preview that has moved uses this fraction of its length for the text before the match. */
const CONTEXT_FRACTION = 1 / 16;
/** The limit for the key, the value and the headers together. */
const MAX_DETAIL_BYTES = 2 * 1024 * 1024;
const MAX_DETAIL_DECODED_CHARACTERS = 2 * MAX_DETAIL_BYTES;
const MAX_DETAIL_HEADERS = 1000;
/** After this many marks, each further name or value gets only its first one. */
const MAX_DETAIL_MARKS = 1000;

/** Describes a record, a transaction marker or an unreadable batch of `input`. */
export function toRow(
  input: BatchRange & RowOptions,
  matcher: Matcher,
  { position, outcome, record }: RecordMatch,
): Row {
  const { bytes, topic, partition, columns = [] } = input;
  const emptyRow = { topic, partition, crc: batch.crc(bytes, position), key: null, value: null };
  if (record instanceof CorruptRecordError) {
    const offset = Math.max(input.from, batch.baseOffset(bytes, position));
    const timestamp = isLegacyBatch(bytes, position)
      ? BigInt(batch.NO_TIMESTAMP)
      : batch.exactMaxTimestamp(bytes, position);
    return { ...emptyRow, kind: 'unreadable', offset, timestamp, problem: record.message };
  }

  const { offset, exactTimestamp: timestamp } = record;
  const transaction = outcome && { producerId: batch.exactProducerId(bytes, position), outcome };
  const detail = input.hasDetail
    ? new DetailBuilder(matcher, record).build(batch.readBatchHeader(bytes, position))
    : undefined;
  const row = { ...emptyRow, offset, timestamp, transaction, detail };
  if (batch.isControl(bytes, position)) return { ...row, kind: 'marker' };

  const formatColumn = (field: Field) =>
    copyText(matcher.formatField(record, field, MAX_PREVIEW_CHARACTERS));
  const fields = columns.length > 0 ? columns.map(formatColumn) : undefined;
  const key = record.key && toPreview(matcher.markPart(record, { source: 'key' }, record.key));
  const value =
    record.value && toPreview(matcher.markPart(record, { source: 'value' }, record.value));
  const showsMatch = key?.marks !== undefined || value?.marks !== undefined;
  const header = showsMatch ? undefined : findMatchingHeader(matcher, record);
  return { ...row, kind: 'record', key, value, header, fields };
}

/** Searches only as many headers as a detail can show. A later match gets no preview. */
function findMatchingHeader(matcher: Matcher, record: BatchRecord): Row['header'] {
  if (!matcher.isFiltering) return undefined;
  let headerCount = 0;
  for (const { key, value: bytes } of record.eachHeader()) {
    headerCount += 1;
    if (headerCount > MAX_DETAIL_HEADERS) break;
    const name = matcher.markHeaderName(key);
    const value = bytes && matcher.markPart(record, { source: 'header', name: key }, bytes);
    if (name.marks.length > 0 || (value !== null && value.marks.length > 0)) {
      return { name: toPreview(name), value: value && toPreview(value) };
    }
  }
  return undefined;
}

function toPreview({ text, marks, ...attributes }: MarkedContent): Preview {
  const length = attributes.encoding === 'bytes' ? MAX_PREVIEW_BYTES : MAX_PREVIEW_CHARACTERS;
  const [matchStart = 0] = marks[0] ?? [];
  const isMatchLate = matchStart >= LATE_MATCH_FRACTION * length;
  const start = isMatchLate ? matchStart - Math.ceil(CONTEXT_FRACTION * length) : 0;

  const excerpt = copyText(text.slice(start, start + length));
  const excerptMarks = marks
    .slice(0, MAX_PREVIEW_MARKS)
    .filter(([from]) => from < start + length)
    .map(([from, to]): Mark => [from - start, Math.min(to - start, excerpt.length)]);
  return {
    ...attributes,
    text: toDisplayText(excerpt, attributes.encoding),
    ...(start > 0 && { isExcerpt: true }),
    ...(excerptMarks.length > 0 && { marks: excerptMarks }),
  };
}

/** Detaches a slice from its parent string, which V8 would otherwise keep in memory. */
function copyText<Text extends string | null>(text: Text): Text {
  // `structuredClone` would not do, because new versions of Node.js return a string unchanged.
  return JSON.parse(JSON.stringify(text));
}

/** Builds the detail of one record, whose key, value and headers use up a common budget. */
class DetailBuilder {
  // Each of these is negative once its limit is exceeded.
  #bytesLeft = MAX_DETAIL_BYTES;
  #charactersLeft = MAX_DETAIL_DECODED_CHARACTERS;
  #marksLeft = MAX_DETAIL_MARKS;

  constructor(
    private readonly matcher: Matcher,
    private readonly record: BatchRecord,
  ) {}

  build({ position: _, ...batchHeader }: batch.BatchHeader): RecordDetail {
    const key = this.#takePart({ source: 'key' }, this.record.key);
    const value = this.#takePart({ source: 'value' }, this.record.value);
    const headers = this.#takeHeaders();
    const { headerCount, sequence } = this.record;
    const isCut = this.#bytesLeft < 0 || this.#charactersLeft < 0 || headers.length < headerCount;
    return { key, value, headers, headerCount, isCut, sequence, batch: batchHeader };
  }

  #takeHeaders(): RecordDetail['headers'] {
    const headers = [];
    for (const { key, value: bytes } of this.record.eachHeader()) {
      // A name is sent as text, so each of its characters counts as one byte.
      this.#bytesLeft -= key.length;
      if (this.#bytesLeft < 0 || headers.length === MAX_DETAIL_HEADERS) break;
      const marks = this.#takeMarks(this.matcher.markHeaderName(key).marks);
      const value = this.#takePart({ source: 'header', name: key }, bytes);
      headers.push({ key, marks, value });
    }
    return headers;
  }

  #takePart(part: RecordPart, bytes: Buffer | null): PartDetail | null {
    if (bytes === null) return null;
    const { text, ...attributes } = this.matcher.markPart(this.record, part, bytes);
    const marks = this.#takeMarks(attributes.marks);
    const base64 = bytes.toString('base64', 0, Math.max(0, this.#bytesLeft));
    this.#bytesLeft -= bytes.length;
    const detail = { ...attributes, marks, isText: isText(bytes), base64 };
    if (!attributes.isDecoded) return detail;

    const decoded = text.slice(0, Math.max(0, this.#charactersLeft));
    this.#charactersLeft -= text.length;
    return { ...detail, decoded };
  }

  #takeMarks(marks: readonly Mark[]): readonly Mark[] {
    this.#marksLeft -= marks.length;
    return this.#marksLeft < 0 ? marks.slice(0, 1) : marks;
  }
}
