/**
 * Decides which records match a search and its conditions, and finds where they match. The console
 * and `ottla consume` share it. `base/record-filter.ts` parses the conditions.
 */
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
import { kindOfStrings, type LogicalKind, numberOf, typesAtPath } from '../../../base/value-types';
import type { Part } from '../../schemas/frame';
import type { SearchableRecord } from './formats/format';
import {
  type Content,
  isKeyOrValue,
  MAX_DECODED_CHARACTERS,
  type RecordPart,
  type TopicFormats,
  toDisplayText,
} from './formats/formats';
import {
  compileSearch,
  findOccurrences,
  MAX_MARKS,
  type Mark,
  mergeMarks,
  toContentText,
} from './text-search';

/** A record must match the search string and all conditions. */
export interface Filter {
  /** Occurs in the key, the value, or the name or value of a header. Case-insensitive. */
  readonly text?: string | undefined;
  readonly conditions: readonly Condition[];
}

/** Content with the ranges that match the filter (marks), which the console highlights. */
export interface MarkedContent extends Content {
  /** The size of the raw bytes, before decoding. For the name of a header, its string length. */
  readonly size: number;
  /** The marks are sorted and do not overlap. */
  readonly marks: readonly Mark[];
}

/** A value of a field in one record. A wildcard or a repeated header gives a field several. */
interface FieldValue {
  readonly encoding: Content['encoding'];
  readonly text: string;
  /** Where `text` starts in the key, the value or the header. */
  readonly start: number;
  /** The logical type of a string value, if the schema declares one. */
  readonly kind?: LogicalKind | 'string' | undefined;
}

type Order = 'less' | 'equal' | 'greater' | 'incomparable';

/** A null key, value or header value. Its identity distinguishes it from a null inside JSON. */
const NULL_PART: FieldValue = { encoding: 'json', text: 'null', start: 0 };
const OBJECT_OR_ARRAY_START = /^\s*[[{]/;

/** Applies a filter to the records of one partition. */
export class Matcher {
  /** False if the filter is empty, so that every record matches. */
  readonly isFiltering: boolean;
  readonly #undecodedOffsets: Offset[] = [];
  readonly #searchText: string;
  readonly #containsSearchText: (bytes: Buffer) => boolean;
  /** The key and the value of the last record, so that each is decoded once. */
  #cache: { readonly record: SearchableRecord; key?: Content; value?: Content } | undefined;

  constructor(
    private readonly filter: Filter,
    private readonly partition: number,
    private readonly formats: TopicFormats,
  ) {
    this.#searchText = filter.text ?? '';
    this.#containsSearchText = filter.text ? compileSearch(filter.text) : () => true;
    this.isFiltering = this.#searchText !== '' || filter.conditions.length > 0;
  }

  /** The offsets of the evaluated records whose schema failed to decode a needed part. */
  get undecodedOffsets(): readonly Offset[] {
    return this.#undecodedOffsets;
  }

  /** Checks the raw records of a batch in one pass. This rules out most batches of a search. */
  mayMatch(records: Buffer): boolean {
    return this.#containsSearchText(records) || this.formats.mayDecode(records);
  }

  /** Returns whether a record matches, and updates `undecodedOffsets`. */
  evaluate(record: SearchableRecord): boolean {
    const isMatch =
      this.#matchesSearch(record) &&
      this.filter.conditions.every((condition) => this.#matchesCondition(record, condition));
    // The cache has only the parts that the filter has needed.
    const cache = this.#cache;
    if (cache?.record === record && (hasSchemaError(cache.key) || hasSchemaError(cache.value))) {
      this.#undecodedOffsets.push(record.offset);
    }
    return isMatch;
  }

  /** Reads the key or the value if its format is `schema`. Otherwise returns undefined. */
  readWithSchema(record: SearchableRecord, source: Part): Content | undefined {
    const bytes = record[source];
    const hasSchema = bytes && this.formats.findFormat({ source }, bytes, record) === 'schema';
    return hasSchema ? this.#read(record, { source }, bytes) : undefined;
  }

  /** Returns the start of a field's values with commas between them, or null if it has none. */
  formatField(record: SearchableRecord, field: Field, maxLength: number): string | null {
    const excerpts: string[] = [];
    let estimatedLength = 0;
    for (const { encoding, text } of this.#readValues(record, field)) {
      const excerpt = encoding === 'json' ? compactJson(text, maxLength) : text.slice(0, maxLength);
      excerpts.push(toDisplayText(excerpt, encoding));
      // The extra character makes empty values count too, so that many of them end the loop.
      estimatedLength += excerpt.length + 1;
      if (estimatedLength >= maxLength) break;
    }
    return excerpts.length === 0 ? null : excerpts.join(', ').slice(0, maxLength);
  }

  /** Reads a part of the record, and marks what the search and the conditions find in it. */
  markPart(record: SearchableRecord, part: RecordPart, bytes: Buffer): MarkedContent {
    const content = this.#read(record, part, bytes);
    const marks = findOccurrences(content, this.#searchText);
    for (const condition of this.filter.conditions) {
      const { source, name } = condition.field;
      if (source !== part.source || name !== part.name) continue;
      marks.push(...markCondition(content, condition));
    }
    // The result goes to the browser, which has no use for the schema's types.
    const { type: _, ...untypedContent } = content;
    return { ...untypedContent, size: bytes.length, marks: mergeMarks(marks) };
  }

  /** Marks the search string in the name of a header. */
  markHeaderName(name: string): MarkedContent {
    const content = { encoding: 'text', text: name } as const;
    return { ...content, size: name.length, marks: findOccurrences(content, this.#searchText) };
  }

  #read(record: SearchableRecord, part: RecordPart, bytes: Buffer): Content {
    const { source } = part;
    if (!isKeyOrValue(source)) return this.formats.read(part, bytes, record);
    if (this.#cache?.record !== record) this.#cache = { record };
    this.#cache[source] ??= this.formats.read(part, bytes, record);
    return this.#cache[source];
  }

  #matchesSearch(record: SearchableRecord): boolean {
    if (this.#searchText === '') return true;
    if (this.#searchPart(record, { source: 'value' }, record.value)) return true;
    if (this.#searchPart(record, { source: 'key' }, record.key)) return true;
    for (const { key: name, value } of record.eachHeader()) {
      if (this.#searchPart(record, { source: 'header', name }, value)) return true;
      if (this.#containsSearchText(Buffer.from(name))) return true;
    }
    return false;
  }

  /** Searches the decoded text if a format decodes the part, and otherwise its raw bytes. */
  #searchPart(record: SearchableRecord, part: RecordPart, bytes: Buffer | null): boolean {
    if (bytes === null) return false;
    if (!this.formats.findFormat(part, bytes, record)) return this.#containsSearchText(bytes);
    const { isDecoded, text } = this.#read(record, part, bytes);
    return this.#containsSearchText(isDecoded ? Buffer.from(text) : bytes);
  }

  /** If a field has several values, one must match, and for `!=` none may be equal. */
  #matchesCondition(record: SearchableRecord, condition: Condition): boolean {
    const { field, operator } = condition;
    if (operator === 'exists') return this.#hasField(record, field);
    if (operator === 'missing') return !this.#hasField(record, field);
    if (operator === '!=') return this.#hasOnlyOtherValues(record, condition);
    for (const value of this.#readValues(record, field)) {
      if (matchesValue(value, condition)) return true;
    }
    return false;
  }

  #hasField(record: SearchableRecord, field: Field): boolean {
    const [firstValue] = this.#readValues(record, field);
    // A null key or value counts as missing, but a header exists even if its value is null.
    return firstValue === NULL_PART ? field.source === 'header' : firstValue !== undefined;
  }

  #hasOnlyOtherValues(record: SearchableRecord, condition: Condition): boolean {
    let hasValue = false;
    for (const value of this.#readValues(record, condition.field)) {
      if (compareWithOperand(value, condition) === 'equal') return false;
      hasValue = true;
    }
    return hasValue;
  }

  *#readValues(record: SearchableRecord, field: Field): Generator<FieldValue> {
    const { source } = field;
    if (isKeyOrValue(source)) {
      yield* this.#readPartValues(record, field, record[source]);
    } else if (source === 'header') {
      for (const { key, value } of record.eachHeader()) {
        if (key === field.name) yield* this.#readPartValues(record, field, value);
      }
    } else {
      const { offset, exactTimestamp: timestamp } = record;
      const numbers = { partition: this.partition, offset, timestamp };
      yield { encoding: 'json', text: String(numbers[source]), start: 0 };
    }
  }

  #readPartValues(
    record: SearchableRecord,
    field: Field,
    bytes: Buffer | null,
  ): Iterable<FieldValue> {
    if (bytes === null) return field.path.length === 0 ? [NULL_PART] : [];
    return findValues(this.#read(record, field, bytes), field.path);
  }
}

function hasSchemaError(content: Content | undefined): boolean {
  return Boolean(content?.schema && content.decodeError);
}

function markCondition(content: Content, condition: Condition): Mark[] {
  const { field, operator, operand } = condition;
  if (operator === '!=' || operator === 'exists' || operator === 'missing') return [];

  const marks: Mark[] = [];
  for (const value of findValues(content, field.path)) {
    if (marks.length >= MAX_MARKS) break;
    if (!matchesValue(value, condition)) continue;
    const valueMarks = operator === 'contains' ? findOccurrences(value, operand) : [];
    // A match without a position highlights the whole value.
    if (valueMarks.length === 0) valueMarks.push([0, value.text.length]);
    for (const [start, end] of valueMarks) marks.push([value.start + start, value.start + end]);
  }
  return marks;
}

/** Yields the values at `path`. An empty path stands for the whole content, even if not JSON. */
function* findValues(content: Content, path: JsonPath): Generator<FieldValue> {
  const { encoding, text, isDecoded, type } = content;
  const kind = type && kindOfStrings(typesAtPath([type], path));
  if (path.length === 0) {
    yield { encoding, text, start: 0, kind };
    return;
  }
  const isReadable = isDecoded || (encoding === 'text' && text.length <= MAX_DECODED_CHARACTERS);
  if (!isReadable || !OBJECT_OR_ARRAY_START.test(text)) return;

  // The text may turn out not to be JSON, so nothing is yielded before its end. There can be
  // millions of values, and two arrays of numbers need less memory than an object for each.
  const starts: number[] = [];
  const ends: number[] = [];
  try {
    for (const value of jsonAt(text, path)) {
      starts.push(value.at);
      ends.push(value.at + value.text.length);
    }
  } catch (error) {
    // Only JSON has fields.
    if (error instanceof NotJsonError) return;
    throw error;
  }
  for (const [index, start] of starts.entries()) {
    yield { encoding: 'json', text: text.slice(start, ends[index]), start, kind };
  }
}

/** Evaluates `contains`, `=` and the four ordering operators for one value. */
function matchesValue(value: FieldValue, condition: Condition): boolean {
  const { operator, operand } = condition;
  if (operator === 'contains') {
    if (value === NULL_PART) return false;
    const content = { encoding: value.encoding, text: toPlainText(value) };
    return operand === '' || findOccurrences(content, operand).length > 0;
  }
  const order = compareWithOperand(value, condition);
  if (order === 'incomparable') return false;
  if (order === 'less') return operator === '<' || operator === '<=';
  if (order === 'greater') return operator === '>' || operator === '>=';
  return operator === '=' || operator === '<=' || operator === '>=';
}

/**
 * Orders a value relative to an operand. A number also compares with a numeric string, because
 * headers are strings, and many programs write 64-bit numbers in quotes.
 */
function compareWithOperand(value: FieldValue, { operator, operand, isQuoted }: Condition): Order {
  const isString = value.encoding !== 'json' || value.text.startsWith('"');
  const text = toPlainText(value);
  const kind = isString ? value.kind : undefined;
  // A string with a logical type, such as a date, compares as the number that it stands for.
  if (kind !== undefined && kind !== 'string') {
    const order = orderNumbers(numberOf(kind, text), numberOf(kind, operand));
    if (order !== 'incomparable') return order;
  }

  // If the schema declares a string, 1.1 and 1.10 are not equal.
  const isTextEquality = kind === 'string' && (operator === '=' || operator === '!=');
  if (!isQuoted && !isTextEquality && isJsonNumber(operand)) return orderNumbers(text, operand);

  // Other JSON, such as `true`, has no order, and equals only the same text without quotes.
  if (!isString) return !isQuoted && text === operand ? 'equal' : 'incomparable';
  // Without quotes, `null` never means the string "null".
  if (!isQuoted && operand === 'null') return 'incomparable';

  const operandText = toContentText(operand, value.encoding);
  if (text === operandText) return 'equal';
  return text < operandText ? 'less' : 'greater';
}

function orderNumbers(left: string, right: string): Order {
  const sign = compareNumbers(left, right);
  if (Number.isNaN(sign)) return 'incomparable';
  if (sign === 0) return 'equal';
  return sign < 0 ? 'less' : 'greater';
}

function toPlainText({ encoding, text }: FieldValue): string {
  return encoding === 'json' ? unquoted(text.trim()) : text;
}
