/** A message as one line of JSON, for `ottla consume`, `ottla produce` and the console. */
import { isUtf8 } from 'node:buffer';
import { groupBy } from '../../base/group-by';
import type { TopicPartition } from '../../base/ids';
import { compactJson, jsonAt } from '../../base/json-tokens';
import { errorMessage } from '../../base/system-error';
import type { OffloadTask } from '../../platform/platform';
import type { BatchRecord } from '../../protocol/records/record';
import { searchInChunks } from './chunked-search';
import type { Header, NewMessage } from './messages';

type TextOf = (bytes: Buffer | null) => string | null;

const ENCODINGS: readonly unknown[] = ['utf8', 'base64', 'hex'];
/** JSON needs six characters for each of these. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what it looks for.
const CONTROL_CHARACTER = /[\x00-\x08\x0b\x0c\x0e-\x1f]/;

/** Whether the bytes are UTF-8 without control characters other than tabs and line ends. */
export const isText = (bytes: Buffer): boolean =>
  isUtf8(bytes) && !searchInChunks(bytes, 0, (chunk) => CONTROL_CHARACTER.test(chunk));

/** A name that occurs several times has a list of values. */
export function headersByName(headers: readonly Header[], textOf: TextOf) {
  const entries = [...groupBy(headers, ({ key }) => key)].map(([name, same]) => {
    const values = same.map(({ value }) => textOf(value));
    return [name, values.length === 1 ? values[0] : values] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * The line of `ottla consume --json`, with two additions that keep every byte. If anything is not
 * text, the line has `"encoding":"base64"`. If an object would change the order of the headers,
 * they are a list of pairs. With the JSON of a `decoded` key or value, the bytes are in `base64`.
 */
export function exactJsonOf(
  { topic, partition }: TopicPartition,
  record: BatchRecord,
  decoded: { readonly key?: string; readonly value?: string } = {},
): string {
  const { offset, exactTimestamp, key, value, headers } = record;
  const contentIn = (encoding?: 'base64') => {
    const textOf: TextOf = (bytes) => bytes?.toString(encoding) ?? null;
    const byName = headersByName(headers, textOf);
    const keepsOrder = pairsOf(byName).every(([name], at) => name === headers[at]?.key);
    return {
      key: textOf(key),
      value: textOf(value),
      headers: keepsOrder ? byName : headers.map((header) => [header.key, textOf(header.value)]),
    };
  };
  const place = JSON.stringify({ topic, partition, offset });
  const start = `${place.slice(0, -1)},"timestamp":${exactTimestamp}`;
  if (decoded.key === undefined && decoded.value === undefined) {
    const parts = [key, value, ...headers.map((header) => header.value)];
    const encoding = parts.every((part) => part === null || isText(part)) ? undefined : 'base64';
    return `${start},${JSON.stringify({ ...contentIn(encoding), encoding }).slice(1)}`;
  }
  const strings = contentIn();
  const jsonOf = (part: 'key' | 'value') => decoded[part] ?? JSON.stringify(strings[part]);
  const rest = JSON.stringify({ headers: strings.headers, base64: contentIn('base64') });
  return `${start},"key":${jsonOf('key')},"value":${jsonOf('value')},${rest.slice(1)}`;
}

/**
 * Parses a line of `exactJsonOf`. A key or value that is not a string stands for its own JSON text.
 * The headers of `defaults` follow those of the line. Throws if the line is invalid.
 */
export function messageFromJson(
  line: string,
  defaults: Pick<NewMessage, 'key' | 'headers' | 'timestamp'>,
  defaultEncoding: BufferEncoding = 'utf8',
  keepsPartition = false,
): NewMessage {
  const given = { ...JSON.parse(line) };
  // A line with decoded fields also has the bytes that they came from.
  const hasBytes = given.base64?.value !== undefined;
  const fields: Record<string, unknown> = hasBytes
    ? { ...given, ...given.base64, encoding: 'base64' }
    : given;
  const { key, value, timestamp = defaults.timestamp, encoding = defaultEncoding } = fields;
  const partition = keepsPartition ? fields.partition : undefined;
  if (value === undefined) throw new Error('it needs a "value", which can be null');
  if (!ENCODINGS.includes(encoding)) throw new Error('"encoding" must be utf8, base64 or hex');
  if (partition !== undefined && !Number.isSafeInteger(partition)) {
    throw new Error('"partition" must be a number');
  }
  // JSON.parse has rounded large numbers, so whatever can contain one is read again.
  const sourceOf = (name: string): string =>
    compactJson([...jsonAt(line, [name])].at(-1)?.text ?? 'null');
  const bytesOf = (field: unknown, name?: string): Buffer | null => {
    if (typeof field === 'string') return decoded(field, encoding as BufferEncoding);
    if (field === null) return null;
    return Buffer.from(name === undefined ? JSON.stringify(field) : sourceOf(name));
  };
  const own = pairsOf(fields.headers ?? {}).map(([key, one]) => ({ key, value: bytesOf(one) }));
  return {
    timestamp: Number.isSafeInteger(timestamp) ? Number(timestamp) : int64(sourceOf('timestamp')),
    key: key === undefined ? defaults.key : bytesOf(key, 'key'),
    value: bytesOf(value, 'value'),
    headers: [...own, ...defaults.headers],
    partition: partition as number | undefined,
  };
}

function pairsOf(headers: unknown): (readonly [string, unknown])[] {
  if (typeof headers === 'object' && !Array.isArray(headers)) {
    return Object.entries(headers ?? {}).flatMap(([name, values]) =>
      [values].flat().map((one) => [name, one] as const),
    );
  }
  const isPair = (one: unknown) =>
    Array.isArray(one) && one.length === 2 && typeof one[0] === 'string';
  if (Array.isArray(headers) && headers.every(isPair)) return headers;
  throw new Error('"headers" must be an object, or a list of pairs');
}

/** Buffer.from would silently skip invalid characters. */
function decoded(text: string, encoding: BufferEncoding): Buffer {
  const bytes = Buffer.from(text, encoding);
  if (encoding === 'utf8') return bytes;
  const digits = encoding === 'hex' ? text.length / 2 : text.replace(/=?=$/, '').length * 0.75;
  if (bytes.length === (encoding === 'hex' ? digits : Math.floor(digits))) return bytes;
  throw new Error(`a string is not valid ${encoding}`);
}

function int64(digits: string): bigint {
  if (/^-?\d{1,19}$/.test(digits) && BigInt.asIntN(64, BigInt(digits)) === BigInt(digits)) {
    return BigInt(digits);
  }
  throw new Error('"timestamp" must be in milliseconds since the epoch');
}

const MAX_HEADERS = 1000;

/**
 * Reads lines up to the first invalid one, and skips empty ones. `line` counts from 0. Given
 * `partitions`, the topic's partition count, the messages keep their partitions.
 */
export const parseLinesTask: OffloadTask<
  { lines: readonly string[]; timestamp: number; partitions: number | undefined },
  { messages: NewMessage[]; invalid?: { line: number; why: string } }
> = {
  name: 'parse lines',
  work({ lines, timestamp, partitions }) {
    const defaults = { key: null, headers: [], timestamp };
    const messages: NewMessage[] = [];
    for (const [line, text] of lines.entries()) {
      if (text.trim() === '') continue;
      try {
        const message = messageFromJson(text, defaults, 'utf8', partitions !== undefined);
        const { partition = 0, headers } = message;
        if (partition < 0 || partition >= (partitions ?? 1)) {
          throw new Error(`the topic has no partition ${partition}`);
        }
        if (headers.length > MAX_HEADERS)
          throw new Error(`it has more than ${MAX_HEADERS} headers`);
        messages.push(message);
      } catch (error) {
        return { messages, invalid: { line, why: errorMessage(error) } };
      }
    }
    return { messages };
  },
};
