/**
 * The formats in which a user can read a key, a value or a header. A format turns bytes into text,
 * and the list, the search and the filters all work with that text. To add one, add it to
 * `FORMATS`.
 */

import { ArgumentError } from '../../../../base/argument-error';
import { formatUuid, UUID_PATTERN } from '../../../../base/format-uuid';
import { jsonTokens, NotJsonError } from '../../../../base/json-tokens';
import { type Field, parseField } from '../../../../base/record-filter';
import type { ValueType } from '../../../../base/value-types';
import type { BatchRecord } from '../../../../protocol/records/record';
import type { Part } from '../../../schemas/frame';
import { searchInChunks } from '../../chunked-search';
import { isText } from '../../message-json';
import { bytesAsJson, type Format, FormatError, formatDouble, formatFloat } from './format';
import type * as Internal from './internal-topics';
import { messagePackAsJson } from './message-pack';
import type { SchemaDecoder, SchemaName } from './schemas';

/** Larger values are not decoded, and have no fields. */
export const MAX_DECODED_BYTES = 4 * 1024 * 1024;
/** The magic byte 0 and the schema id. */
const SCHEMA_PREFIX_BYTES = 5;

/** As Kafka's serializer of that name writes it: big-endian. */
const number = (title: string, size: number, read: (bytes: Buffer) => string): Format => ({
  title,
  decode(bytes) {
    if (bytes.length === size) return read(bytes);
    throw new FormatError(`it needs ${size} bytes, not ${bytes.length}`);
  },
});

const internal = (title: string, name: keyof typeof Internal.DECODERS): Format => ({
  title,
  isJson: true,
  decode(bytes, recordKey) {
    const { DECODERS }: typeof Internal = require('./internal-topics');
    return DECODERS[name](bytes, recordKey);
  },
});

const FORMATS = {
  json: { title: 'JSON', isJson: true, decode: validateJson },
  short: number('Short', 2, (bytes) => String(bytes.readInt16BE())),
  integer: number('Integer', 4, (bytes) => String(bytes.readInt32BE())),
  long: number('Long', 8, (bytes) => String(bytes.readBigInt64BE())),
  float: number('Float', 4, (bytes) => formatFloat(bytes.readFloatBE())),
  double: number('Double', 8, (bytes) => formatDouble(bytes.readDoubleBE())),
  uuid: { title: 'UUID', decode: uuidOf },
  messagepack: { title: 'MessagePack', isJson: true, decode: messagePackAsJson },
  'schema-id': { title: 'Schema id and payload', isJson: true, decode: withSchemaId },
  'consumer-offsets': internal('Consumer offsets', 'groups'),
  'transaction-state': internal('Transaction state', 'transactions'),
  'share-group-state': internal('Share group state', 'shares'),
} satisfies Record<string, Format>;

/** `text` and `bytes` decode nothing, so they fit anything. `schema` needs a registry. */
export type FormatName = 'text' | 'bytes' | 'schema' | keyof typeof FORMATS;

export const FORMAT_TITLES = {
  text: 'Text',
  bytes: 'Bytes',
  schema: 'Schema',
  ...Object.fromEntries(Object.entries(FORMATS).map(([name, { title }]) => [name, title])),
} as Readonly<Record<FormatName, string>>;

const TOPIC_FORMATS = new Map<string, FormatName>([
  ['__consumer_offsets', 'consumer-offsets'],
  ['__transaction_state', 'transaction-state'],
  ['__share_group_state', 'share-group-state'],
]);

/** The headers in which Spring for Apache Kafka writes binary numbers, mostly for dead letters. */
const HEADER_FORMATS = new Map<string, FormatName>([
  ['kafka_dlt-original-partition', 'integer'],
  ['kafka_dlt-original-offset', 'long'],
  ['kafka_dlt-original-timestamp', 'long'],
  ['kafka_original-partition', 'integer'],
  ['kafka_original-offset', 'long'],
  ['kafka_original-timestamp', 'long'],
  ['kafka_deliveryAttempt', 'integer'],
  ['retry_topic-attempts', 'integer'],
]);
const KNOWN_HEADER = new RegExp([...HEADER_FORMATS.keys()].join('|'));
const LONGEST_HEADER = Math.max(...Array.from(HEADER_FORMATS.keys(), ({ length }) => length));

/** The key, the value, or the headers with one name. */
export type RecordPart = Pick<Field, 'source' | 'name'>;

export interface FormatChoice extends RecordPart {
  readonly topic: string;
  readonly format: FormatName;
}

/** A key, a value or the value of a header, as the user reads it. */
export interface Content {
  /** With `bytes`, each character of `text` is one byte. */
  readonly encoding: 'text' | 'json' | 'bytes';
  readonly text: string;
  /** The format that the user has chosen, or that is known for this topic or header. */
  readonly format?: FormatName;
  /** Whether `text` comes from the format, and not straight from the bytes. */
  readonly isDecoded?: boolean;
  /** Why the bytes do not fit the format. They are then read without a format. */
  readonly decodeError?: string;
  /** The schema that the bytes refer to. If it is set, `decodeError` is a complete sentence. */
  readonly schema?: SchemaName;
  /** The field types from that schema. Only filters use them. */
  readonly type?: ValueType;
}

/** Parses a string such as `orders:key=long`. Throws an ArgumentError. */
export function parseFormatChoice(text: string): FormatChoice {
  const [, topic, place = '', format = ''] = /^([\w.-]+):(.+)=([\w-]+)$/s.exec(text) ?? [];
  if (topic !== undefined && Object.hasOwn(FORMAT_TITLES, format)) {
    const { path, ...field } = parseField(place);
    const hasBytes = ['key', 'value', 'header'].includes(field.source) && path.length === 0;
    if (hasBytes) return { ...field, topic, format: format as FormatName };
  }
  throw new ArgumentError(
    'Choose a format as in orders:key=long, for key, value or header.NAME. ' +
      `The formats are ${Object.keys(FORMAT_TITLES).join(', ')}.`,
  );
}

/** Reads the parts of the records of one topic. */
export class TopicFormats {
  readonly #choices: readonly FormatChoice[];
  readonly #ofTopic: FormatName | undefined;

  constructor(
    topic: string,
    choices: readonly FormatChoice[],
    private readonly schemas?: SchemaDecoder,
  ) {
    this.#choices = choices.filter((choice) => choice.topic === topic);
    this.#ofTopic = TOPIC_FORMATS.get(topic);
  }

  /** False if no format applies to the records in these bytes. */
  mayDecode(records: Buffer): boolean {
    if (this.schemas !== undefined) return true;
    if (this.#choices.length > 0 || this.#ofTopic !== undefined) return true;
    return searchInChunks(records, LONGEST_HEADER, (chunk) => KNOWN_HEADER.test(chunk));
  }

  formatOf(
    { source, name }: RecordPart,
    bytes: Buffer,
    record: BatchRecord,
  ): FormatName | undefined {
    const chosen = this.#choices.find((choice) => choice.source === source && choice.name === name);
    if (chosen !== undefined) return chosen.format;
    if (name === undefined)
      return this.#ofTopic ?? (this.schemas?.frameOf(record, source as Part) && 'schema');
    const known = HEADER_FORMATS.get(name);
    // Other libraries use Spring's header names, but write the numbers as strings.
    return known && !isText(bytes) ? known : undefined;
  }

  read(place: RecordPart, bytes: Buffer, record: BatchRecord): Content {
    const format = this.formatOf(place, bytes, record);
    if (format === undefined) return plain(bytes);
    if (format === 'text' || format === 'bytes') return { ...plain(bytes, format), format };
    if (format === 'schema') return this.#readWithSchema(place, bytes, record);
    const { decode, isJson }: Format = FORMATS[format];
    try {
      if (bytes.length > MAX_DECODED_BYTES) throw new FormatError('ottla decodes at most 4 MiB');
      const text = decode(bytes, place.source === 'key' ? undefined : record.key);
      return { encoding: isJson ? 'json' : 'text', text, format, isDecoded: true };
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      return { ...plain(bytes), format, decodeError: error.message };
    }
  }

  #readWithSchema({ source }: RecordPart, bytes: Buffer, record: BatchRecord): Content {
    const { schemas } = this;
    const format = 'schema';
    if (schemas === undefined)
      return { ...plain(bytes), format, decodeError: 'there is no registry' };
    const frame = source === 'header' ? undefined : schemas.frameOf(record, source as Part);
    if (frame === undefined) return { ...plain(bytes), format, decodeError: 'it has no schema id' };
    const { schema, ...result } = schemas.decode(frame, source as Part);
    if ('problem' in result || result.json.length > MAX_DECODED_BYTES) {
      const decodeError = 'problem' in result ? result.problem : 'The decoded data exceeds 4 MiB.';
      return { ...plain(bytes), format, schema, decodeError };
    }
    return {
      encoding: 'json',
      text: result.json,
      type: result.type,
      format,
      schema,
      isDecoded: true,
    };
  }
}

function plain(bytes: Buffer, chosen?: 'text' | 'bytes'): Content {
  const encoding = chosen ?? (isText(bytes) ? 'text' : 'bytes');
  return { encoding, text: bytes.toString(encoding === 'text' ? 'utf8' : 'latin1') };
}

function validateJson(bytes: Buffer): string {
  if (!isText(bytes)) throw new FormatError('it is not text');
  const text = bytes.toString();
  try {
    for (const _ of jsonTokens(text));
  } catch (error) {
    throw error instanceof NotJsonError ? new FormatError(error.message) : error;
  }
  return text;
}

/** Kafka's UUIDSerializer writes the text. Many other programs write the 16 bytes. */
function uuidOf(bytes: Buffer): string {
  if (bytes.length === 16) return formatUuid(bytes);
  if (UUID_PATTERN.test(bytes.toString('latin1'))) return bytes.toString();
  throw new FormatError('it is neither 16 bytes nor the 36 characters of a UUID');
}

/** Decodes Confluent's wire format. Only a JSON payload is readable without its schema. */
function withSchemaId(bytes: Buffer): string {
  if (bytes.length < SCHEMA_PREFIX_BYTES || bytes[0] !== 0) {
    throw new FormatError('it does not start with a zero byte and a 4-byte schema id');
  }
  const payload = bytes.subarray(SCHEMA_PREFIX_BYTES);
  const withPayload = (json: string) => `{"schemaId":${bytes.readInt32BE(1)},"payload":${json}}`;
  try {
    // A few bytes of Avro can look like a JSON number.
    if (/^[[{]/.test(payload.toString('latin1', 0, 1))) return withPayload(validateJson(payload));
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
  }
  return withPayload(bytesAsJson(payload));
}
