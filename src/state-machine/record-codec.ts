/**
 * Encodes the records of coordinators. The key has two bytes for the type of the record, then a
 * message in version 0. The value has two bytes for the version, then the message. A tombstone has
 * no value.
 */
import { invariant } from '../base/invariant';
import { type AnyMessage, type MessageOf, message } from '../protocol/api';
import { encodeBytes, readMessage, writeMessage } from '../protocol/codec/codec';
import { Reader } from '../protocol/codec/reader';
import type { Writer } from '../protocol/codec/writer';
import { MalformedFrameError } from '../protocol/errors';
import type { RecordWriter } from '../protocol/records/builder';
import type { Shape } from '../protocol/schema';
import { RepeatedList } from './repeated-list';

/** The records of one internal topic, by name. */
export interface RecordTable {
  readonly [type: string]: {
    /** The type of the record, as stored in keys. */
    readonly id: number;
    readonly key: AnyMessage;
    readonly value: AnyMessage;
    /** The version in which values are written, unless the record has its own. */
    readonly version: number;
    readonly repeated?: RepeatedList | undefined;
  };
}

interface RecordDefinition {
  readonly id: number;
  readonly key: Shape;
  readonly value: Shape;
  /** The versions of the value, the first flexible one, and the one that ottla writes. */
  readonly format?: {
    readonly versions: readonly [number, number];
    readonly flexible: number | 'never';
    readonly written: number;
  };
  /** An array of structs in the value that most records repeat from the previous record. */
  readonly repeats?: string;
}

/** Most values have only one version. */
const DEFAULT_FORMAT = { versions: [0, 0], flexible: 0, written: 0 } as const;

type TableOf<Definitions extends Record<string, RecordDefinition>> = {
  readonly [Type in keyof Definitions]: Pick<RecordTable[string], 'id' | 'version'> & {
    readonly key: ReturnType<typeof message<Definitions[Type]['key']>>;
    readonly value: ReturnType<typeof message<Definitions[Type]['value']>>;
  };
};

/** Defines the messages `<Type>Key` and `<Type>Value` for each type of record. */
export function recordTable<const Definitions extends Record<string, RecordDefinition>>(
  definitions: Definitions,
): TableOf<Definitions> {
  const entries = Object.entries(definitions).map(([type, definition]) => {
    const { id, key, value, format, repeats } = definition;
    const { versions, flexible, written } = format ?? DEFAULT_FORMAT;
    const messages = {
      key: message({ name: `${type}Key`, versions: [0, 0], flexible: 'never', fields: key }),
      value: message({ name: `${type}Value`, versions, flexible, fields: value }),
    };
    const repeated = repeats === undefined ? repeats : new RepeatedList(messages.value, repeats);
    return [type, { id, ...messages, version: written, repeated }];
  });
  return Object.fromEntries(entries);
}

/** A value of null is a tombstone. */
export type RecordOf<Table extends RecordTable> = {
  readonly [Type in keyof Table]: {
    readonly type: Type;
    readonly key: MessageOf<Table[Type]['key']>;
    readonly value: MessageOf<Table[Type]['value']> | null;
    /** The version of the value. The default is in the table. */
    readonly version?: number;
  };
}[keyof Table];

export interface EncodedRecord {
  readonly key: Buffer;
  readonly value: Buffer | null;
}

/** Records of unknown types come from other releases. As in Kafka, callers should ignore them. */
export type Decoded<Table extends RecordTable> =
  | { readonly kind: 'record'; readonly record: RecordOf<Table> }
  | { readonly kind: 'unknown'; readonly id: number };

export interface RecordCodec<Table extends RecordTable> extends RecordWriter<RecordOf<Table>> {
  encode(record: RecordOf<Table>): EncodedRecord;
  /**
   * Throws MalformedFrameError if the record is malformed, or if this release does not know the
   * version of the value. The result does not share memory with the arguments.
   */
  decode(key: Uint8Array | null, value: Uint8Array | null): Decoded<Table>;
}

export function recordCodec<Table extends RecordTable>(table: Table): RecordCodec<Table> {
  const types = new Map(Object.keys(table).map((type) => [entryOf(table, type).id, type]));
  invariant(types.size === Object.keys(table).length, 'record type ids are unique');
  const writeKey = (writer: Writer, record: RecordOf<Table>): void => {
    const { id, key } = entryOf(table, record.type as string);
    writePrefixed(writer, id, key, KEY_VERSION, record.key);
  };
  const writeValue = (writer: Writer, record: RecordOf<Table>): void => {
    const entry = entryOf(table, record.type as string);
    const version = record.version ?? entry.version;
    const value = entry.repeated?.encodedIn(record.value as object, version) ?? record.value;
    writePrefixed(writer, version, entry.value, version, value);
  };
  return {
    writeKey,
    writeValue,
    encode: (record) => ({
      key: encodeBytes((writer) => writeKey(writer, record)),
      value: record.value === null ? null : encodeBytes((writer) => writeValue(writer, record)),
    }),
    decode: (key, value) => decode(table, types, key, value),
  };
}

const KEY_VERSION = 0;

function writePrefixed(
  writer: Writer,
  prefix: number,
  message: AnyMessage,
  version: number,
  value: unknown,
): void {
  writer.ensure(2);
  writer.putInt16(prefix);
  writeMessage(message, version, writer, value);
}

function decode<Table extends RecordTable>(
  table: Table,
  types: ReadonlyMap<number, string>,
  keyBytes: Uint8Array | null,
  valueBytes: Uint8Array | null,
): Decoded<Table> {
  if (keyBytes === null) throw new MalformedFrameError('record has no key');
  const keyReader = new Reader(keyBytes);
  const id = keyReader.int16();
  const type = types.get(id);
  if (type === undefined) return { kind: 'unknown', id };
  const { key: keyMessage, value: valueMessage } = entryOf(table, type);
  const key = whole(keyMessage, KEY_VERSION, keyReader);
  if (valueBytes === null) return { kind: 'record', record: recordOf({ type, key, value: null }) };
  const valueReader = new Reader(valueBytes);
  const version = valueReader.int16();
  const value = whole(valueMessage, version, valueReader);
  return { kind: 'record', record: recordOf({ type, key, value, version }) };
}

function whole(message: AnyMessage, version: number, reader: Reader): unknown {
  const { name, versions } = message;
  if (version < versions[0] || version > versions[1]) {
    throw new MalformedFrameError(`${name} has the unknown version ${version}`);
  }
  const value = readMessage(message, version, reader);
  if (reader.remaining > 0) throw new MalformedFrameError(`record has extra bytes after ${name}`);
  return value;
}

/** The compiler cannot check that `key` and `value` match the type. */
const recordOf = <Table extends RecordTable>(record: RecordOf<RecordTable>): RecordOf<Table> =>
  record as unknown as RecordOf<Table>;

function entryOf(table: RecordTable, type: string): RecordTable[string] {
  const entry = table[type];
  if (entry === undefined) invariant(false, `${type} is a type of record`);
  return entry;
}
