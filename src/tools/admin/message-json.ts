/**
 * Converts between a message and one line of JSON. `ottla consume --json` and the console's export
 * write this format, and `ottla produce` and the console's import read it.
 */
import { isUtf8 } from 'node:buffer';
import { groupBy } from '../../base/group-by';
import type { TopicPartition } from '../../base/ids';
import { compactJson, jsonAt } from '../../base/json-tokens';
import { errorMessage } from '../../base/system-error';
import type { OffloadTask } from '../../platform/platform';
import type { BatchRecord } from '../../protocol/records/record';
import { searchInChunks } from './chunked-search';
import type { Header, NewMessage } from './messages';

type HeaderValue = string | null;
type FormatBytes = (bytes: Buffer | null) => string | null;

/** A header whose value is still in its JSON form. */
interface JsonHeader {
  readonly name: string;
  readonly value: unknown;
}

interface ParseOptions {
  /** The encoding of the strings in a line that names none. It must be one of `ENCODINGS`. */
  readonly defaultEncoding?: BufferEncoding | undefined;
  /** Whether to use the line's `partition`. By default, it is ignored. */
  readonly keepsPartition?: boolean;
}

const ENCODINGS = ['utf8', 'base64', 'hex'] as const;
type Encoding = (typeof ENCODINGS)[number];

/** Control characters other than tabs and line ends. JSON needs up to six characters for each. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what it looks for.
const CONTROL_CHARACTER = /[\x00-\x08\x0b\x0c\x0e-\x1f]/;
const BASE64_PADDING = /=?=$/;
const BYTES_PER_BASE64_DIGIT = 3 / 4;
/** A 64-bit integer has at most 19 digits. */
const INT64_TEXT = /^-?\d{1,19}$/;
const MAX_IMPORTED_HEADERS = 1000;

/** Returns whether the bytes are UTF-8 without control characters other than tabs and line ends. */
export function isText(bytes: Buffer): boolean {
  // A match is a single byte, so it cannot span two chunks.
  const overlapBytes = 0;
  return (
    isUtf8(bytes) && !searchInChunks(bytes, overlapBytes, (chunk) => CONTROL_CHARACTER.test(chunk))
  );
}

/** Converts headers to an object. A name that occurs several times gets a list of values. */
export function groupHeadersByName(
  headers: readonly Header[],
  formatBytes: FormatBytes,
): Record<string, HeaderValue | HeaderValue[]> {
  const groups = groupBy(headers, ({ key }) => key);
  const entries = Array.from(groups, ([name, group]) => {
    const values = group.map(({ value }) => formatBytes(value));
    return [name, values.length === 1 ? (values[0] ?? null) : values] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Formats a record like `ottla consume --json`, with additions that preserve every byte:
 *
 * - If any part is not text, all parts are in base64, and the line has `"encoding":"base64"`.
 * - If an object would change the order of the headers, they are a list of pairs.
 * - If `decodedJson` replaces the key or the value, the field `base64` has the original bytes.
 */
export function formatExactJson(
  { topic, partition }: TopicPartition,
  record: BatchRecord,
  decodedJson: { readonly key?: string; readonly value?: string } = {},
): string {
  // JSON.stringify can write neither a 64-bit timestamp nor text that is JSON already.
  const fields = [
    stringifyFields({ topic, partition, offset: record.offset }),
    `"timestamp":${record.exactTimestamp}`,
  ];

  if (decodedJson.key !== undefined || decodedJson.value !== undefined) {
    const { key, value, headers } = encodeContent(record, 'utf8');
    fields.push(
      `"key":${decodedJson.key ?? JSON.stringify(key)}`,
      `"value":${decodedJson.value ?? JSON.stringify(value)}`,
      stringifyFields({ headers, base64: encodeContent(record, 'base64') }),
    );
  } else if (hasOnlyText(record)) {
    fields.push(stringifyFields(encodeContent(record, 'utf8')));
  } else {
    fields.push(stringifyFields({ ...encodeContent(record, 'base64'), encoding: 'base64' }));
  }
  return `{${fields.join(',')}}`;
}

/** Returns the JSON of an object without the surrounding braces. */
function stringifyFields(fields: Record<string, unknown>): string {
  return JSON.stringify(fields).slice(1, -1);
}

function hasOnlyText({ key, value, headers }: BatchRecord): boolean {
  const parts = [key, value, ...headers.map((header) => header.value)];
  return parts.every((part) => part === null || isText(part));
}

function encodeContent({ key, value, headers }: BatchRecord, encoding: Encoding) {
  const formatBytes: FormatBytes = (bytes) => bytes?.toString(encoding) ?? null;
  const toPair = (header: Header) => [header.key, formatBytes(header.value)];

  const headerObject = groupHeadersByName(headers, formatBytes);
  // An object moves numeric names to the front, and brings repeated names together.
  const keepsOrder = parseHeaders(headerObject).every(
    ({ name }, index) => name === headers[index]?.key,
  );
  return {
    key: formatBytes(key),
    value: formatBytes(value),
    headers: keepsOrder ? headerObject : headers.map(toPair),
  };
}

/**
 * Parses one line. A key or value that is not a string stands for its own JSON text. The headers of
 * `defaults` follow those of the line. Throws if the line is invalid.
 */
export function parseMessageJson(
  line: string,
  defaults: Pick<NewMessage, 'key' | 'headers' | 'timestamp'>,
  { defaultEncoding = 'utf8', keepsPartition = false }: ParseOptions = {},
): NewMessage {
  const fields = parseFields(line);
  const { timestamp = defaults.timestamp, encoding = defaultEncoding } = fields;
  const partition = keepsPartition ? fields.partition : undefined;
  if (fields.value === undefined) throw new Error('it needs a "value", which can be null');
  if (!isEncoding(encoding)) throw new Error('"encoding" must be utf8, base64 or hex');
  if (partition !== undefined && !isSafeInteger(partition)) {
    throw new Error('"partition" must be a number');
  }

  const readPayload = (name: 'key' | 'value') =>
    toBytes(fields[name], encoding, () => findSourceText(line, name));
  // Only the key and the value keep their source text. A header's numbers are rounded above 2^53.
  const headers = parseHeaders(fields.headers ?? {}).map(({ name, value }) => ({
    key: name,
    value: toBytes(value, encoding, () => JSON.stringify(value)),
  }));
  return {
    timestamp: isSafeInteger(timestamp) ? timestamp : parseExactTimestamp(line),
    key: fields.key === undefined ? defaults.key : readPayload('key'),
    value: readPayload('value'),
    headers: [...headers, ...defaults.headers],
    partition,
  };
}

function isEncoding(value: unknown): value is Encoding {
  return ENCODINGS.some((name) => name === value);
}

function isSafeInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

/** Returns the unchecked fields. The original bytes in `base64` replace their decoded forms. */
function parseFields(line: string): Record<string, unknown> {
  // Spreading turns JSON that is not an object, such as null, into an object without our fields.
  const fields: { base64?: { value?: unknown } } = { ...JSON.parse(line) };
  const hasOriginalBytes = fields.base64?.value !== undefined;
  return hasOriginalBytes ? { ...fields, ...fields.base64, encoding: 'base64' } : fields;
}

/** Returns a field's JSON as the line spells it, because JSON.parse rounds large numbers. */
function findSourceText(line: string, name: string): string {
  // As in JSON.parse, the last of several fields with the same name wins.
  const field = [...jsonAt(line, [name])].at(-1);
  return compactJson(field?.text ?? 'null');
}

function parseHeaders(headers: unknown): JsonHeader[] {
  if (Array.isArray(headers) && headers.every(isHeaderPair)) {
    return headers.map(([name, value]) => ({ name, value }));
  }
  if (typeof headers !== 'object' || headers === null || Array.isArray(headers)) {
    throw new Error('"headers" must be an object, or a list of pairs');
  }
  return Object.entries(headers).flatMap(([name, valueOrList]) => {
    const values = Array.isArray(valueOrList) ? valueOrList : [valueOrList];
    return values.map((value) => ({ name, value }));
  });
}

function isHeaderPair(entry: unknown): entry is [name: string, value: unknown] {
  return Array.isArray(entry) && entry.length === 2 && typeof entry[0] === 'string';
}

function toBytes(value: unknown, encoding: Encoding, getJson: () => string): Buffer | null {
  if (value === null) return null;
  if (typeof value !== 'string') return Buffer.from(getJson());

  const bytes = Buffer.from(value, encoding);
  // Buffer.from silently drops invalid characters, which only the length reveals.
  if (encoding !== 'utf8' && bytes.length !== getDecodedLength(value, encoding)) {
    throw new Error(`a string is not valid ${encoding}`);
  }
  return bytes;
}

function getDecodedLength(text: string, encoding: 'base64' | 'hex'): number {
  if (encoding === 'hex') return text.length / 2;
  const digitCount = text.replace(BASE64_PADDING, '').length;
  return Math.floor(digitCount * BYTES_PER_BASE64_DIGIT);
}

/** Reads the timestamp from the line's text. Throws unless it is a 64-bit integer. */
function parseExactTimestamp(line: string): bigint {
  const text = findSourceText(line, 'timestamp');
  if (INT64_TEXT.test(text)) {
    const timestamp = BigInt(text);
    if (BigInt.asIntN(64, timestamp) === timestamp) return timestamp;
  }
  throw new Error('"timestamp" must be in milliseconds since the epoch');
}

interface ParseLinesInput {
  readonly lines: readonly string[];
  /** The timestamp of lines that have none, in milliseconds since 1970. */
  readonly timestamp: number;
  /** If this is undefined, the lines' partitions are ignored. */
  readonly partitionCount: number | undefined;
}

interface ParseLinesOutput {
  readonly messages: NewMessage[];
  /** The first invalid line, counted from 0, and its error message. */
  readonly invalid?: { line: number; why: string };
}

/** Parses the lines of an import in a worker, up to the first invalid one. Skips empty lines. */
export const parseLinesTask: OffloadTask<ParseLinesInput, ParseLinesOutput> = {
  name: 'parse lines',
  work(input) {
    const messages: NewMessage[] = [];
    for (const [index, line] of input.lines.entries()) {
      if (line.trim() === '') continue;
      try {
        messages.push(parseImportedLine(line, input));
      } catch (error) {
        return { messages, invalid: { line: index, why: errorMessage(error) } };
      }
    }
    return { messages };
  },
};

function parseImportedLine(
  line: string,
  { timestamp, partitionCount }: ParseLinesInput,
): NewMessage {
  const defaults = { key: null, headers: [], timestamp };
  const keepsPartition = partitionCount !== undefined;
  const message = parseMessageJson(line, defaults, { keepsPartition });

  const { partition, headers } = message;
  if (keepsPartition && partition !== undefined && (partition < 0 || partition >= partitionCount)) {
    throw new Error(`the topic has no partition ${partition}`);
  }
  if (headers.length > MAX_IMPORTED_HEADERS) {
    throw new Error(`it has more than ${MAX_IMPORTED_HEADERS} headers`);
  }
  return message;
}
