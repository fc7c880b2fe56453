/**
 * The formats in which a user can read a key, a value or a header. A format turns bytes into text,
 * and the list, the search and the filters all work with that text. To add one, add it to
 * `FORMATS`.
 */

import { ArgumentError } from '../../../../base/argument-error';
import { formatUuid, UUID_PATTERN } from '../../../../base/format-uuid';
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC } from '../../../../base/ids';
import { jsonTokens, NotJsonError } from '../../../../base/json-tokens';
import { type Field, parseField } from '../../../../base/record-filter';
import type { ValueType } from '../../../../base/value-types';
import { UUID_BYTES } from '../../../../protocol/uuid';
import { searchInChunks } from '../../chunked-search';
import { isText } from '../../message-json';
import {
  type Format,
  FormatError,
  formatBytes,
  formatDouble,
  formatFloat,
  type SearchableRecord,
} from './format';
import type * as InternalTopics from './internal-topics';
import { decodeMessagePack } from './message-pack';
import type { SchemaDecoder, SchemaName } from './schemas';

/** The largest input that a format of `FORMATS` decodes. */
const MAX_ENCODED_BYTES = 4 * 1024 * 1024;
/** The longest JSON that a schema may produce, and the longest plain text that filters parse. */
export const MAX_DECODED_CHARACTERS = 4 * 1024 * 1024;
/** The magic byte 0 and the schema id. */
const SCHEMA_PREFIX_BYTES = 5;
/** Matches `topic:part=format`. */
const FORMAT_CHOICE = /^([\w.-]+):(.+)=([\w-]+)$/s;

const FORMATS = {
  json: { title: 'JSON', isJson: true, decode: decodeJson },
  short: createNumberFormat('Short', 2, (bytes) => String(bytes.readInt16BE())),
  integer: createNumberFormat('Integer', 4, (bytes) => String(bytes.readInt32BE())),
  long: createNumberFormat('Long', 8, (bytes) => String(bytes.readBigInt64BE())),
  float: createNumberFormat('Float', 4, (bytes) => formatFloat(bytes.readFloatBE())),
  double: createNumberFormat('Double', 8, (bytes) => formatDouble(bytes.readDoubleBE())),
  uuid: { title: 'UUID', decode: decodeUuid },
  messagepack: { title: 'MessagePack', isJson: true, decode: decodeMessagePack },
  'schema-id': { title: 'Schema id and payload', isJson: true, decode: decodeSchemaFrame },
  'consumer-offsets': createInternalFormat('Consumer offsets', 'groups'),
  'transaction-state': createInternalFormat('Transaction state', 'transactions'),
  'share-group-state': createInternalFormat('Share group state', 'shares'),
} satisfies Record<string, Format>;

/** `text` and `bytes` decode nothing, so they fit anything. `schema` needs a registry. */
export type FormatName = 'text' | 'bytes' | 'schema' | keyof typeof FORMATS;

/** The name that the user sees for each format. */
export const FORMAT_TITLES = {
  text: 'Text',
  bytes: 'Bytes',
  schema: 'Schema',
  ...Object.fromEntries(Object.entries(FORMATS).map(([name, { title }]) => [name, title])),
} as Readonly<Record<FormatName, string>>;

const TOPIC_FORMATS = new Map<string, FormatName>([
  [OFFSETS_TOPIC, 'consumer-offsets'],
  [TRANSACTIONS_TOPIC, 'transaction-state'],
  [SHARE_STATE_TOPIC, 'share-group-state'],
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
const MAX_KNOWN_HEADER_LENGTH = Math.max(
  ...Array.from(HEADER_FORMATS.keys(), ({ length }) => length),
);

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
  /** The schema that the bytes refer to. With a schema, `decodeError` is a complete sentence. */
  readonly schema?: SchemaName;
  /** The field types from that schema. Only filters use them. */
  readonly type?: ValueType;
}

/** Parses a string such as `orders:key=long`. Throws an ArgumentError that explains the syntax. */
export function parseFormatChoice(text: string): FormatChoice {
  const [, topic, fieldText = '', format = ''] = FORMAT_CHOICE.exec(text) ?? [];
  if (topic !== undefined && isFormatName(format)) {
    const { path, ...part } = parseField(fieldText);
    const hasBytes = ['key', 'value', 'header'].includes(part.source) && path.length === 0;
    if (hasBytes) return { ...part, topic, format };
  }
  throw new ArgumentError(
    'Choose a format as in orders:key=long, for key, value or header.NAME. ' +
      `The formats are ${Object.keys(FORMAT_TITLES).join(', ')}.`,
  );
}

/** Reads the parts of the records of one topic. */
export class TopicFormats {
  readonly #choices: readonly FormatChoice[];
  readonly #topicFormat: FormatName | undefined;

  constructor(
    topic: string,
    choices: readonly FormatChoice[],
    private readonly schemas?: SchemaDecoder,
  ) {
    this.#choices = choices.filter((choice) => choice.topic === topic);
    this.#topicFormat = TOPIC_FORMATS.get(topic);
  }

  /** Checks raw records without parsing them. False means that no format applies to any. */
  mayDecode(records: Buffer): boolean {
    if (this.schemas !== undefined) return true;
    if (this.#choices.length > 0 || this.#topicFormat !== undefined) return true;
    return searchInChunks(records, MAX_KNOWN_HEADER_LENGTH, (chunk) => KNOWN_HEADER.test(chunk));
  }

  /** Returns the format that the user has chosen, or else the one that is known for this part. */
  findFormat(
    { source, name }: RecordPart,
    bytes: Buffer,
    record: SearchableRecord,
  ): FormatName | undefined {
    const userChoice = this.#choices.find(
      (choice) => choice.source === source && choice.name === name,
    );
    if (userChoice !== undefined) return userChoice.format;

    // Only a header has a name.
    if (name !== undefined) {
      const headerFormat = HEADER_FORMATS.get(name);
      // Other libraries use Spring's header names, but write the numbers as strings.
      return headerFormat && !isText(bytes) ? headerFormat : undefined;
    }
    if (this.#topicFormat !== undefined) return this.#topicFormat;
    return isKeyOrValue(source) && this.schemas?.findFrame(record, source) ? 'schema' : undefined;
  }

  /** Decodes a part with its format. If that fails, returns it undecoded with a `decodeError`. */
  read(part: RecordPart, bytes: Buffer, record: SearchableRecord): Content {
    const format = this.findFormat(part, bytes, record);
    if (format === undefined) return readRaw(bytes);
    if (format === 'text' || format === 'bytes') return { ...readRaw(bytes, format), format };
    if (format === 'schema') return this.#readWithSchema(part, bytes, record);

    const { decode, isJson }: Format = FORMATS[format];
    try {
      if (bytes.length > MAX_ENCODED_BYTES) throw new FormatError('ottla decodes at most 4 MiB');
      const text = decode(bytes, { isKey: part.source === 'key', recordKey: record.key });
      return { encoding: isJson ? 'json' : 'text', text, format, isDecoded: true };
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      return { ...readRaw(bytes), format, decodeError: error.message };
    }
  }

  #readWithSchema({ source }: RecordPart, bytes: Buffer, record: SearchableRecord): Content {
    const format = 'schema';
    const readUndecoded = (details: Pick<Content, 'schema' | 'decodeError'>): Content => ({
      ...readRaw(bytes),
      format,
      ...details,
    });
    if (this.schemas === undefined) return readUndecoded({ decodeError: 'there is no registry' });

    const noSchemaId = { decodeError: 'it has no schema id' };
    if (!isKeyOrValue(source)) return readUndecoded(noSchemaId);
    const frame = this.schemas.findFrame(record, source);
    if (frame === undefined) return readUndecoded(noSchemaId);

    const { schema, ...result } = this.schemas.decode(frame, source);
    if ('problem' in result) return readUndecoded({ schema, decodeError: result.problem });
    const { json, type } = result;
    if (json.length > MAX_DECODED_CHARACTERS) {
      return readUndecoded({ schema, decodeError: 'The decoded data exceeds 4 MiB.' });
    }
    return { encoding: 'json', text: json, type, format, schema, isDecoded: true };
  }
}

/** Makes the text of a `Content` printable: binary data becomes hexadecimal digits. */
export function toDisplayText(text: string, encoding: Content['encoding']): string {
  return encoding === 'bytes' ? Buffer.from(text, 'latin1').toString('hex') : text;
}

/** Whether the source of a field is one of the two parts that can have a schema. */
export function isKeyOrValue(source: Field['source']): source is 'key' | 'value' {
  return source === 'key' || source === 'value';
}

function isFormatName(name: string): name is FormatName {
  return Object.hasOwn(FORMAT_TITLES, name);
}

function readRaw(bytes: Buffer, forcedEncoding?: 'text' | 'bytes'): Content {
  const encoding = forcedEncoding ?? (isText(bytes) ? 'text' : 'bytes');
  return { encoding, text: bytes.toString(encoding === 'text' ? 'utf8' : 'latin1') };
}

/** Creates the format of Kafka's serializer with this title, which writes `size` bytes. */
function createNumberFormat(title: string, size: number, read: (bytes: Buffer) => string): Format {
  return {
    title,
    decode(bytes) {
      if (bytes.length === size) return read(bytes);
      throw new FormatError(`it needs ${size} bytes, not ${bytes.length}`);
    },
  };
}

/** Creates the format of an internal topic, which loads the record definitions on first use. */
function createInternalFormat(title: string, name: keyof typeof InternalTopics.DECODERS): Format {
  return {
    title,
    isJson: true,
    decode(bytes, context) {
      const { DECODERS }: typeof InternalTopics = require('./internal-topics');
      return DECODERS[name](bytes, context);
    },
  };
}

function decodeJson(bytes: Buffer): string {
  if (!isText(bytes)) throw new FormatError('it is not text');
  const text = bytes.toString();
  try {
    // Reading all tokens checks the syntax without building the value.
    for (const _ of jsonTokens(text));
  } catch (error) {
    throw error instanceof NotJsonError ? new FormatError(error.message) : error;
  }
  return text;
}

/** Kafka's UUIDSerializer writes the text. Many other programs write the 16 bytes. */
function decodeUuid(bytes: Buffer): string {
  if (bytes.length === UUID_BYTES) return formatUuid(bytes);
  if (UUID_PATTERN.test(bytes.toString('latin1'))) return bytes.toString();
  throw new FormatError('it is neither 16 bytes nor the 36 characters of a UUID');
}

/** Decodes Confluent's wire format. Only a JSON payload is readable without its schema. */
function decodeSchemaFrame(bytes: Buffer): string {
  if (bytes.length < SCHEMA_PREFIX_BYTES || bytes[0] !== 0) {
    throw new FormatError('it does not start with a zero byte and a 4-byte schema id');
  }
  const payload = formatPayload(bytes.subarray(SCHEMA_PREFIX_BYTES));
  return `{"schemaId":${bytes.readInt32BE(1)},"payload":${payload}}`;
}

function formatPayload(payload: Buffer): string {
  // Only objects and arrays count as JSON, because a few bytes of Avro can look like a number.
  const firstCharacter = payload.toString('latin1', 0, 1);
  if (firstCharacter !== '{' && firstCharacter !== '[') return formatBytes(payload);
  try {
    return decodeJson(payload);
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
    // Binary data can start with a bracket too.
    return formatBytes(payload);
  }
}
