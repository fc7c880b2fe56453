/** Decides which records match a search and its conditions, and finds where they match. */
import type { Offset } from '../../../base/ids';
import {
  compactJson,
  compareNumbers,
  isJsonNumber,
  type JsonPath,
  jsonAt,
  NotJsonError,
  unquoted,
} from '../../../base/json-tokens';
import type { Condition, Field } from '../../../base/record-filter';
import { kindOfStrings, numberOf, typesAtPath } from '../../../base/value-types';
import type { BatchRecord } from '../../../protocol/records/record';
import { searchInChunks } from '../chunked-search';
import {
  type Content,
  MAX_DECODED_BYTES,
  type RecordPart,
  type TopicFormats,
} from './formats/formats';

/** A record must match the search string and all conditions. */
export interface Filter {
  /** Occurs in the key, the value, or the name or value of a header. Case-insensitive. */
  readonly text?: string | undefined;
  readonly conditions: readonly Condition[];
}

/** The start and the exclusive end of a match, in characters, or in bytes for binary data. */
export type Mark = readonly [number, number];

export interface Marked extends Content {
  /** The size of the raw bytes, before decoding. */
  readonly size: number;
  /** The marks are sorted and do not overlap. */
  readonly marks: readonly Mark[];
}

/** A field's value in one record. `at` is the position of `text` in the content. */
interface Value {
  readonly encoding: Content['encoding'];
  readonly text: string;
  readonly at: number;
  /** The logical type of a string value, if the schema declares one. */
  readonly kind?: ReturnType<typeof kindOfStrings>;
}

type TextPattern = Pick<RegExp, 'test'>;

const MAX_MARKS = 200;
/** A RegExp can take this many steps for each byte, so it gets only the start of a long search. */
const MAX_REGEXP_LETTERS = 16;
/** A value can have many megabytes, so it is lowercased in chunks of this length. */
const FOLDED_CHARACTERS = 32 * 1024;
/** The most UTF-8 bytes that one letter can match, because its upper case can be three letters. */
const MAX_LETTER_BYTES = 9;
const NULL: Value = { encoding: 'json', text: 'null', at: 0 };

/** For the records of one partition. */
export class Matcher {
  readonly isFiltering: boolean;
  /** The offsets of the records for which `matches` needed a schema that did not decode them. */
  readonly undecoded: Offset[] = [];
  readonly #pattern: TextPattern | undefined;
  /** The key and the value of the last record, so that each is decoded once. */
  #last: { readonly record: BatchRecord; key?: Content; value?: Content } | undefined;

  constructor(
    private readonly filter: Filter,
    private readonly partition: number,
    private readonly formats: TopicFormats,
  ) {
    this.#pattern = filter.text ? patternOf(filter.text) : undefined;
    this.isFiltering = this.#pattern !== undefined || filter.conditions.length > 0;
  }

  /** Most batches of a search have no match, and one pass over their raw bytes shows that. */
  mayMatch(records: Buffer): boolean {
    return this.#isIn(records) || this.formats.mayDecode(records);
  }

  matches(record: BatchRecord): boolean {
    const { conditions } = this.filter;
    const isMatch =
      this.#hasText(record) && conditions.every((next) => this.#satisfies(record, next));
    const parts = this.#last?.record === record ? [this.#last.key, this.#last.value] : [];
    if (parts.some((part) => part?.schema && part.decodeError)) this.undecoded.push(record.offset);
    return isMatch;
  }

  /** Undefined unless the key or the value has a schema id. */
  withSchema(record: BatchRecord, source: 'key' | 'value'): Content | undefined {
    const bytes = record[source];
    const hasSchema = bytes && this.formats.formatOf({ source }, bytes, record) === 'schema';
    return hasSchema ? this.#read(record, { source }, bytes) : undefined;
  }

  /** The start of a field as text, with commas between several values. Null if it has none. */
  textOf(record: BatchRecord, field: Field, maxLength: number): string | null {
    const strings: string[] = [];
    let length = 0;
    for (const { encoding, text } of this.#valuesOf(record, field)) {
      const start = encoding === 'json' ? compactJson(text, maxLength) : text.slice(0, maxLength);
      strings.push(encoding === 'bytes' ? Buffer.from(start, 'latin1').toString('hex') : start);
      length += start.length + 1;
      if (length >= maxLength) break;
    }
    return strings.length === 0 ? null : strings.join(', ').slice(0, maxLength);
  }

  /** Reads a part of the record, and marks what the search and the conditions find in it. */
  marked(record: BatchRecord, place: RecordPart, bytes: Buffer | null): Marked | null {
    if (bytes === null) return null;
    const content = this.#read(record, place, bytes);
    const marks = occurrences(content, this.filter.text ?? '');
    for (const condition of this.filter.conditions) {
      const { field, operator, operand } = condition;
      if (field.source !== place.source || field.name !== place.name) continue;
      if (operator === '!=' || operator === 'exists' || operator === 'missing') continue;
      const limit = marks.length + MAX_MARKS;
      for (const value of valuesIn(content, field.path)) {
        if (marks.length >= limit) break;
        if (!satisfies(value, condition)) continue;
        const inside = operator === 'contains' ? occurrences(value, operand) : [];
        if (inside.length === 0) inside.push([0, value.text.length]);
        marks.push(...inside.map(([from, to]): Mark => [value.at + from, value.at + to]));
      }
    }
    const { type: _, ...shown } = content;
    return { ...shown, size: bytes.length, marks: merged(marks) };
  }

  markedName(text: string): Marked {
    const content = { encoding: 'text', text } as const;
    return { ...content, size: text.length, marks: occurrences(content, this.filter.text ?? '') };
  }

  #read(record: BatchRecord, place: RecordPart, bytes: Buffer): Content {
    const { source } = place;
    if (source !== 'key' && source !== 'value') return this.formats.read(place, bytes, record);
    if (this.#last?.record !== record) this.#last = { record };
    this.#last[source] ??= this.formats.read(place, bytes, record);
    return this.#last[source];
  }

  /** Whether the bytes contain the search string. */
  #isIn(bytes: Buffer): boolean {
    const pattern = this.#pattern;
    const maxMatchBytes = MAX_LETTER_BYTES * (this.filter.text?.length ?? 0);
    return (
      pattern === undefined || searchInChunks(bytes, maxMatchBytes, (chunk) => pattern.test(chunk))
    );
  }

  #hasText(record: BatchRecord): boolean {
    if (this.#pattern === undefined) return true;
    const isIn = (place: RecordPart, bytes: Buffer | null): boolean => {
      if (bytes === null) return false;
      const content =
        this.formats.formatOf(place, bytes, record) && this.#read(record, place, bytes);
      return this.#isIn(content?.isDecoded ? Buffer.from(content.text) : bytes);
    };
    if (isIn({ source: 'value' }, record.value) || isIn({ source: 'key' }, record.key)) return true;
    for (const { key: name, value } of record.eachHeader()) {
      if (isIn({ source: 'header', name }, value)) return true;
      if (this.#isIn(Buffer.from(name))) return true;
    }
    return false;
  }

  /** If a field has several values, one must match, and for `!=` none may be equal. */
  #satisfies(record: BatchRecord, condition: Condition): boolean {
    const { field, operator } = condition;
    let exists = false;
    for (const value of this.#valuesOf(record, field)) {
      // A record without a key has the key null, which does not count as existing.
      if (operator === 'exists' || operator === 'missing') {
        return (value !== NULL || field.source === 'header') === (operator === 'exists');
      }
      if (satisfies(value, condition)) return operator !== '!=';
      exists = true;
    }
    return operator === 'missing' || (operator === '!=' && exists);
  }

  *#valuesOf(record: BatchRecord, field: Field): Generator<Value> {
    const { source, name, path } = field;
    const valuesOf = (bytes: Buffer | null): Iterable<Value> => {
      if (bytes === null) return path.length === 0 ? [NULL] : [];
      return valuesIn(this.#read(record, field, bytes), path);
    };
    if (source === 'key' || source === 'value') yield* valuesOf(record[source]);
    else if (source === 'header') {
      for (const { key, value } of record.eachHeader()) if (key === name) yield* valuesOf(value);
    } else {
      const { offset, exactTimestamp: timestamp } = record;
      const number = { partition: this.partition, offset, timestamp }[source];
      yield { encoding: 'json', text: String(number), at: 0 };
    }
  }
}

function* valuesIn({ encoding, text, isDecoded, type }: Content, path: JsonPath): Generator<Value> {
  const kind = type && kindOfStrings(typesAtPath([type], path));
  if (path.length === 0) return yield { encoding, text, at: 0, kind };
  const isReadable = isDecoded || (encoding === 'text' && text.length <= MAX_DECODED_BYTES);
  if (!isReadable || !/^\s*[[{]/.test(text)) return;
  // The text may turn out not to be JSON, so values are buffered until its end.
  const bounds: number[] = [];
  try {
    for (const found of jsonAt(text, path)) bounds.push(found.at, found.at + found.text.length);
  } catch (error) {
    // Only JSON has fields.
    if (error instanceof NotJsonError) return;
    throw error;
  }
  for (let index = 0; index < bounds.length; index += 2) {
    const at = bounds[index] as number;
    yield { encoding: 'json', text: text.slice(at, bounds[index + 1]), at, kind };
  }
}

/** For `!=`, it says whether the value is equal. */
function satisfies(value: Value, condition: Condition): boolean {
  const { operator, operand } = condition;
  if (operator === 'contains') {
    const content = { encoding: value.encoding, text: plainText(value) };
    return value !== NULL && (operand === '' || occurrences(content, operand).length > 0);
  }
  const order = compare(value, condition);
  if (order === 0) return operator !== '<' && operator !== '>';
  return order < 0 ? operator.startsWith('<') : order > 0 && operator.startsWith('>');
}

/**
 * NaN if the two cannot be compared. A number also compares with a numeric string, because headers
 * are strings, and many programs write 64-bit numbers in quotes.
 */
function compare(value: Value, { operator, operand, isQuoted }: Condition): number {
  const isString = value.encoding !== 'json' || value.text.startsWith('"');
  const text = plainText(value);
  const kind = isString ? value.kind : undefined;
  if (kind !== undefined && kind !== 'string') {
    const order = compareNumbers(numberOf(kind, text), numberOf(kind, operand));
    if (!Number.isNaN(order)) return order;
  }
  // The strings 1.1 and 1.10 are not equal.
  const isForText = kind === 'string' && (operator === '=' || operator === '!=');
  if (!isQuoted && !isForText && isJsonNumber(operand)) return compareNumbers(text, operand);
  if (!isString) return !isQuoted && text === operand ? 0 : Number.NaN;
  if (!isQuoted && operand === 'null') return Number.NaN;
  const other = spelled(operand, value);
  return text === other ? 0 : text < other ? -1 : 1;
}

const plainText = ({ encoding, text }: Value): string =>
  encoding === 'json' ? unquoted(text.trim()) : text;

/** The text as it would be in the content. */
const spelled = (text: string, { encoding }: Pick<Content, 'encoding'>): string =>
  encoding === 'bytes' ? Buffer.from(text).toString('latin1') : text;

/** Lowercases each character on its own, without changing its position. */
const folded = (text: string): string =>
  text.replaceAll('\u0130', 'i').toLowerCase().replaceAll('\u03c2', '\u03c3');

function occurrences(content: Pick<Content, 'encoding' | 'text'>, wanted: string): Mark[] {
  if (wanted === '') return [];
  const part = folded(spelled(wanted, content));
  const marks: Mark[] = [];
  for (let start = 0; start < content.text.length && marks.length < MAX_MARKS; ) {
    const chunk = folded(content.text.slice(start, start + FOLDED_CHARACTERS + part.length));
    for (let at = chunk.indexOf(part); at >= 0 && marks.length < MAX_MARKS; ) {
      marks.push([start + at, start + at + part.length]);
      at = chunk.indexOf(part, at + part.length);
    }
    start = Math.max(start + FOLDED_CHARACTERS, marks.at(-1)?.[1] ?? 0);
  }
  return marks;
}

function merged(marks: Mark[]): Mark[] {
  const result: [number, number][] = [];
  for (const [from, to] of marks.sort(([a], [b]) => a - b)) {
    const last = result.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to);
    else result.push([from, to]);
  }
  return result;
}

/** Matches the UTF-8 bytes of the text, read as Latin-1. All special characters are escaped. */
function patternOf(text: string): TextPattern {
  const letters = [...text];
  const escaped = (form: string) => Buffer.from(form).toString('hex').replace(/../g, '\\x$&');
  const parts = letters.slice(0, MAX_REGEXP_LETTERS).map((letter) => {
    const forms = new Set([letter, letter.toLowerCase(), letter.toUpperCase()].map(escaped));
    return `(?:${[...forms].join('|')})`;
  });
  const start = new RegExp(parts.join(''));
  if (letters.length <= MAX_REGEXP_LETTERS) return start;
  const whole = folded(text);
  return {
    test: (bytes) =>
      start.test(bytes) && folded(Buffer.from(bytes, 'latin1').toString()).includes(whole),
  };
}
