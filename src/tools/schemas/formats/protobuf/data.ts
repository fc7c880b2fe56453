/**
 * Records in Protobuf, to JSON and back. The library's `fromBinary` does not look at wire types and
 * reads beyond the end of nested messages, so it would show wrong values for a corrupt record.
 */

import { isUtf8 } from 'node:buffer';
import {
  type DescEnum,
  type DescExtension,
  type DescField,
  type DescFile,
  type DescMessage,
  type DescOneof,
  type FileRegistry,
  ScalarType,
} from '@bufbuild/protobuf';
import { nestedTypes } from '@bufbuild/protobuf/reflect';
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { addTo } from '../../../../base/group-by';
import { shortestFloat } from '../../../../base/shortest-float';
import { type Form, integerForm, tableOf, type ValueType } from '../../../../base/value-types';
import { unscaledOf } from '../decimal';
import { DataError, MAX_DECODED_LENGTH } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, MAX_DEPTH, printJson } from '../json';
import {
  bytesAsJson,
  bytesOfJson,
  fieldAt,
  floatAsJson,
  floatOfJson,
  listed,
  mismatch,
  pathTo,
  utf8Of,
} from '../values';
import { SHORT_FORMS } from './well-known';

type Field = DescField | DescExtension;
type Type = ScalarType | DescEnum | DescMessage;
type ScalarName = Lowercase<keyof typeof ScalarType>;
/** One occurrence of a field. `body` has no tag and no length. */
type Occurrence = {
  number: number;
  wireType: WireType;
  body: Uint8Array;
  start: number;
  end: number;
};

/** Holds the bytes of the fields that the schema does not have. No field can have this name. */
const UNKNOWN = '$unknown';
const ANY = 'google.protobuf.Any';
const NULL_VALUE = 'google.protobuf.NullValue';
/** A message can take two levels of JSON, and `parseJson` must be able to read the result. */
const MAX_MESSAGE_DEPTH = MAX_DEPTH / 2 - 2;
/** Allows a million occurrences of fields in a record. */
const OCCURRENCE_COST = 16;
/** These bytes decode to the default value of every numeric type. */
const ZEROS = new Uint8Array(8);
const SCALAR_KINDS: { [name in ScalarName]?: 'number' | 'float' | 'boolean' | 'string' | 'bytes' } =
  { double: 'number', float: 'float', bool: 'boolean', string: 'string', bytes: 'bytes' };

const typeOf = (field: Field): Type => field.message ?? field.enum ?? field.scalar;
const isMessage = (type: Type): type is DescMessage =>
  typeof type === 'object' && type.kind === 'message';
const isGroup = (field: Field) => 'delimitedEncoding' in field && field.delimitedEncoding;
const keyOf = (field: Field) => (field.kind === 'field' ? field.name : `[${field.typeName}]`);
const nameOf = (type: ScalarType) => ScalarType[type].toLowerCase() as ScalarName;
const typeInUrl = (registry: FileRegistry, url: string) =>
  registry.getMessage(url.slice(url.lastIndexOf('/') + 1));

function wireTypeOf(type: Type): WireType {
  if (typeof type === 'object') return isMessage(type) ? WireType.LengthDelimited : WireType.Varint;
  const name = nameOf(type);
  if (name === 'string' || name === 'bytes') return WireType.LengthDelimited;
  if (name === 'double' || name.endsWith('fixed64')) return WireType.Bit64;
  return name === 'float' || name.endsWith('fixed32') ? WireType.Bit32 : WireType.Varint;
}

/**
 * The names of the messages that an index counts, and how many groups are beside them. The entries
 * of maps count where the descriptor has them.
 */
function childrenIn(parent: DescFile | DescMessage) {
  const [children, fields] =
    parent.kind === 'file'
      ? [parent.proto.messageType, parent.extensions]
      : [parent.proto.nestedType, [...parent.fields, ...parent.nestedExtensions]];
  const groups = new Set(fields.filter(isGroup).map(({ message }) => message?.name));
  const names = children.map(({ name }) => name).filter((name) => !groups.has(name));
  return { names, groupCount: groups.size };
}

/** Some serializers count groups and others do not, and the stored text lacks their positions. */
function childOf(parent: DescFile | DescMessage, index: number): DescMessage {
  const { names, groupCount } = childrenIn(parent);
  const meant = index < 0 ? [] : names.slice(Math.max(0, index - groupCount), index + 1);
  const children = parent.kind === 'file' ? parent.messages : parent.nestedMessages;
  const [child, other] = children.filter(({ name }) => meant.includes(name));
  if (child !== undefined && other === undefined) return child;
  const owner = parent.kind === 'file' ? 'the schema' : parent.typeName;
  const problem = child
    ? `can be ${child.name} or ${other?.name} because of a group`
    : 'does not exist';
  throw new DataError(
    `The record names the message at index ${index} of ${owner}, which ${problem}.`,
  );
}

/** `payload` starts with the indexes of its message in `file`. Throws a DataError. */
export function decodeMessage(registry: FileRegistry, file: DescFile, payload: Buffer): string {
  return printJson(new Decoder(registry).message(...messageIn(file, payload), ''));
}

function messageIn(file: DescFile, payload: Buffer): [DescMessage, body: Buffer] {
  const reader = new BinaryReader(payload);
  try {
    return [indexedMessage(file, reader), payload.subarray(reader.pos)];
  } catch (error) {
    // @kafkajs/confluent-schema-registry writes no indexes, but starts with a field's tag.
    const [first] = file.messages;
    const number = reading('', () => new BinaryReader(payload).uint32()) >>> 3;
    if (!first?.fields.some((field) => field.number === number)) throw error;
    return [first, payload];
  }
}

/** Returns the function that tells what `decodeMessage` gives for a payload. */
export function typeReader(registry: FileRegistry, file: DescFile): (payload: Buffer) => ValueType {
  type Part = Type | Field | typeof ANY | undefined;
  const formOf = (type: Part, rowOf: (inner: Part) => number): Form => {
    if (type === undefined) return { kind: 'any' };
    // What an Any has beside the fields of its message, or in their place.
    if (type === ANY) {
      const names = ['@type', 'type_url', 'value'];
      return { kind: 'record', fields: names.map((name) => [name, rowOf(undefined)]) };
    }
    if (typeof type === 'number') {
      const [name, kind] = [nameOf(type), SCALAR_KINDS[nameOf(type)]];
      return kind ? { kind } : integerForm(Number(name.slice(-2)), !/^(uint|fixed)/.test(name));
    }
    if (type.kind === 'field' || type.kind === 'extension') {
      if (type.fieldKind !== 'list' && type.fieldKind !== 'map') return formOf(typeOf(type), rowOf);
      return { kind: type.fieldKind === 'list' ? 'array' : 'map', of: rowOf(typeOf(type)) };
    }
    if (type.typeName === NULL_VALUE) return { kind: 'null' };
    if (type.kind === 'enum') {
      // Of several names for a number, only one is shown.
      return { kind: 'enum', values: Object.values(type.value).map(({ name }) => name) };
    }
    if (type.typeName === ANY) {
      const inline = [...registry].filter((one) => one.kind === 'message' && !isBoxedInAny(one));
      return { kind: 'union', of: [rowOf(ANY), ...(inline as DescMessage[]).map(rowOf)] };
    }
    const short = SHORT_FORMS.get(type.typeName);
    if (short?.kind !== undefined) return { kind: short.kind };
    if (short !== undefined) return { kind: 'union', of: type.fields.map(rowOf) };
    const all = [...new Set(fieldTable(registry, type).values())];
    const fields = all.map((field) => [keyOf(field), rowOf(field)] as const);
    return { kind: 'record', fields: [...fields, [UNKNOWN, rowOf(ScalarType.BYTES)]] };
  };
  const messages = [...nestedTypes(file)].filter((type) => type.kind === 'message');
  const table = tableOf<Part>(messages, formOf);
  const types = new Map(messages.map((message, row) => [message, { table, row }]));
  return (payload) => types.get(messageIn(file, payload)[0]) as ValueType;
}

function indexedMessage(file: DescFile, reader: BinaryReader): DescMessage {
  const nextIndex = () => reading('', () => reader.sint32());
  const count = nextIndex();
  if (count < 0) throw new DataError('The record does not start with the indexes of its message.');
  let message = childOf(file, count === 0 ? 0 : nextIndex());
  for (let level = 1; level < count; level++) message = childOf(message, nextIndex());
  return message;
}

/** `message` is a full name, or one without the package. Throws a DataError. */
export function messageNamed(file: DescFile, message?: string): DescMessage {
  const messages = [...nestedTypes(file)].filter((type) => type.kind === 'message');
  const names = [message, `${file.proto.package}.${message}`];
  const type = messages.find(({ typeName }) => message === undefined || names.includes(typeName));
  if (type === undefined) {
    const known = messages.map(({ typeName }) => typeName).join(', ') || 'none';
    throw new DataError(`The schema has no message ${message ?? 'at all'}. It has: ${known}.`);
  }
  return type;
}

/** Throws a DataError. */
export function encodeMessage(
  registry: FileRegistry,
  file: DescFile,
  value: Json,
  message?: string,
): Buffer {
  const type = messageNamed(file, message);
  const indexes: number[] = [];
  for (let child: DescMessage | undefined = type; child !== undefined; child = child.parent) {
    const index = childrenIn(child.parent ?? file).names.indexOf(child.name);
    if (index < 0) throw new DataError(`${child.typeName} is a group, so it has no index.`);
    // This throws if readers could take the index for another message.
    childOf(child.parent ?? file, index);
    indexes.unshift(index);
  }
  const writer = new BinaryWriter();
  for (const number of indexes.join() === '0' ? [0] : [indexes.length, ...indexes])
    writer.sint32(number);
  return Buffer.concat([writer.finish(), new Encoder(registry).message(type, value, '')]);
}

/** The library's reader throws plain errors for bytes that are missing or make no sense. */
function reading<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new DataError(`${fieldAt(path)} is cut off, or is not Protobuf.`, { cause });
  }
}

function occurrencesOf(bytes: Uint8Array, path: string, onOccurrence?: () => void): Occurrence[] {
  const reader = new BinaryReader(bytes);
  const next = (): Occurrence => {
    const start = reader.pos;
    const [number, wireType] = reader.tag();
    const endTagSize = wireType === WireType.StartGroup ? reader.pos - start : 0;
    const rest =
      wireType === WireType.LengthDelimited ? reader.bytes() : reader.skip(wireType, number);
    const body = endTagSize === 0 ? rest : rest.subarray(0, -endTagSize);
    return { number, wireType, body, start, end: reader.pos };
  };
  const occurrences: Occurrence[] = [];
  while (reader.pos < reader.len) {
    occurrences.push(reading(path, next));
    onOccurrence?.();
  }
  return occurrences;
}

const fieldTables = new WeakMap<DescMessage, Map<number | string, Field>>();

/** The fields and extensions of a message, by their numbers and by all their names. */
function fieldTable(registry: FileRegistry, type: DescMessage): Map<number | string, Field> {
  let table = fieldTables.get(type);
  if (table !== undefined) return table;
  table = new Map(type.fields.map((field) => [field.jsonName, field]));
  for (const field of type.fields) table.set(field.name, field).set(field.number, field);
  for (const other of type.proto.extensionRange.length > 0 ? registry : []) {
    if (other.kind !== 'extension' || other.extendee !== type) continue;
    table.set(keyOf(other), other).set(other.number, other);
  }
  fieldTables.set(type, table);
  return table;
}

function rejectMessageSet({ proto, typeName }: DescMessage): void {
  if (proto.options?.messageSetWireFormat !== true) return;
  throw new DataError(`${typeName} has message_set_wire_format, which ottla does not support.`);
}

class Decoder {
  private depth = 0;
  private spent = 0;

  constructor(private readonly registry: FileRegistry) {}

  message(type: DescMessage, bytes: Uint8Array, path: string): Json {
    if (++this.depth > MAX_MESSAGE_DEPTH) {
      throw new DataError(`The record has more than ${MAX_MESSAGE_DEPTH} levels of messages.`);
    }
    rejectMessageSet(type);
    const fields = this.fields(type, bytes, path);
    let short: Json | undefined;
    if (!fields.has(UNKNOWN)) {
      short =
        type.typeName === ANY
          ? this.any(fields, path)
          : SHORT_FORMS.get(type.typeName)?.shorten(fields);
    }
    this.depth--;
    return short === undefined ? fields : short;
  }

  private fields(type: DescMessage, bytes: Uint8Array, path: string): JsonObject {
    const table = fieldTable(this.registry, type);
    const found = new Map<Field, Occurrence[]>();
    /** Of the fields of a oneof, the last one counts. */
    const chosen = new Map<DescOneof, Field>();
    const unknown: Uint8Array[] = [];
    this.spend(type.fields.length);
    for (const occurrence of occurrencesOf(bytes, path, () => this.spend(OCCURRENCE_COST))) {
      const field = table.get(occurrence.number);
      if (field === undefined) {
        unknown.push(bytes.subarray(occurrence.start, occurrence.end));
        continue;
      }
      if (field.oneof !== undefined) {
        const conflicting = chosen.get(field.oneof);
        if (conflicting !== undefined && conflicting !== field) found.delete(conflicting);
        chosen.set(field.oneof, field);
      }
      addTo(found, field, occurrence);
    }
    const fields: JsonObject = new Map();
    const extensions = [...found.keys()].filter(({ kind }) => kind === 'extension');
    for (const field of [...type.fields, ...extensions]) {
      const [key, occurrences] = [keyOf(field), found.get(field)];
      if (occurrences === undefined && field.presence === Presence.LEGACY_REQUIRED) {
        throw new DataError(`The required field ${pathTo(path, key)} is missing.`);
      }
      const isSingle = field.fieldKind !== 'list' && field.fieldKind !== 'map';
      if (occurrences === undefined && isSingle && field.presence !== Presence.IMPLICIT) continue;
      this.spend(key.length + 4);
      fields.set(key, this.field(field, occurrences ?? [], pathTo(path, key)));
    }
    return unknown.length === 0 ? fields : fields.set(UNKNOWN, bytesAsJson(Buffer.concat(unknown)));
  }

  private field(field: Field, occurrences: Occurrence[], path: string): Json {
    const type = typeOf(field);
    if (field.fieldKind === 'map') {
      const entries = occurrences.map((entry): [string, Json] => {
        const body = this.bodyOf(entry, WireType.LengthDelimited, path);
        const parts = occurrencesOf(body, path, () => this.spend(OCCURRENCE_COST));
        const keys = parts.filter(({ number }) => number === 1);
        const values = parts.filter(({ number }) => number === 2);
        if (keys.length + values.length < parts.length) {
          throw new DataError(`${fieldAt(path)} has an entry with more than a key and a value.`);
        }
        const key = this.value(field.mapKey, keys, path);
        const name = typeof key === 'string' ? key : printJson(key);
        return [name, this.value(type, values, pathTo(path, name))];
      });
      return new Map(entries);
    }
    const wireType = isGroup(field) ? WireType.StartGroup : wireTypeOf(type);
    if (field.fieldKind !== 'list') return this.value(type, occurrences, path, wireType);
    const items: Json[] = [];
    for (const occurrence of occurrences) {
      const isPacked =
        occurrence.wireType !== wireType && occurrence.wireType === WireType.LengthDelimited;
      if (isMessage(type) || !isPacked) {
        items.push(this.value(type, [occurrence], pathTo(path, items.length), wireType));
        continue;
      }
      const packed = new BinaryReader(occurrence.body);
      while (packed.pos < packed.len) items.push(this.scalar(type, packed, path));
    }
    return items;
  }

  /** Of several occurrences, messages are merged, and otherwise the last one counts. */
  private value(
    type: Type,
    occurrences: Occurrence[],
    path: string,
    wireType = wireTypeOf(type),
  ): Json {
    const bodies = occurrences.map((occurrence) => this.bodyOf(occurrence, wireType, path));
    const last = bodies.at(-1);
    if (isMessage(type)) {
      return this.message(type, last && bodies.length === 1 ? last : Buffer.concat(bodies), path);
    }
    if (wireType !== WireType.LengthDelimited)
      return this.scalar(type, new BinaryReader(last ?? ZEROS), path);
    const bytes = Buffer.from(last ?? []);
    this.spend(bytes.length);
    if (type === ScalarType.BYTES) return bytesAsJson(bytes);
    if (!isUtf8(bytes)) throw new DataError(`${fieldAt(path)} is a string, but is not UTF-8.`);
    return bytes.toString();
  }

  private bodyOf(occurrence: Occurrence, wireType: WireType, path: string): Uint8Array {
    if (occurrence.wireType === wireType) return occurrence.body;
    throw new DataError(`${fieldAt(path)} has a different type in the record than in the schema.`);
  }

  private scalar(type: ScalarType | DescEnum, reader: BinaryReader, path: string): Json {
    const name = typeof type === 'object' ? 'int32' : nameOf(type);
    const read = reading(path, () => reader[name]());
    this.spend(8);
    if (typeof type === 'object') {
      const symbol = type.value[Number(read)]?.name;
      this.spend(symbol?.length ?? 0);
      if (symbol !== undefined) return type.typeName === NULL_VALUE ? null : symbol;
    }
    if (typeof read === 'boolean') return read;
    if (typeof read !== 'number') return new JsonNumber(String(read));
    return floatAsJson(name === 'float' ? shortestFloat(read) : read);
  }

  /** Stays as it is if the schema and its imports do not have the type. */
  private any(fields: JsonObject, path: string): Json | undefined {
    const [url, bytes] = [fields.get('type_url'), bytesOfJson(fields.get('value') ?? null)];
    const type = typeof url === 'string' ? typeInUrl(this.registry, url) : undefined;
    if (url === undefined || type === undefined || bytes === undefined) return undefined;
    const value = this.message(type, bytes, path);
    const isInline = isObject(value) && !isBoxedInAny(type);
    return new Map([['@type', url], ...(isInline ? value : new Map([['value', value]]))]);
  }

  /**
   * Names and defaults are not in the record, so two bytes can stand for much text and work. The
   * unit is about a character of the result.
   */
  private spend(cost: number): void {
    this.spent += cost;
    if (this.spent > MAX_DECODED_LENGTH) throw new DataError('The record is too large to decode.');
  }
}

const isBoxedInAny = ({ typeName }: DescMessage) => typeName === ANY || SHORT_FORMS.has(typeName);

class Encoder {
  constructor(private readonly registry: FileRegistry) {}

  message(type: DescMessage, value: Json, path: string): Uint8Array {
    rejectMessageSet(type);
    const form = SHORT_FORMS.get(type.typeName);
    const expanded = type.typeName === ANY ? this.any(value, path) : form?.expand(value);
    const members = expanded === undefined ? value : new Map(Object.entries(expanded));
    if (!isObject(members)) throw mismatch(path, form?.expected ?? 'an object', value);
    const pathOf = (field: Field) => (expanded === undefined ? pathTo(path, keyOf(field)) : path);
    const table = fieldTable(this.registry, type);
    const given = new Map<Field, Json>();
    for (const [key, member] of members) {
      if (key === UNKNOWN) continue;
      const field = table.get(key);
      const subject = fieldAt(pathTo(path, key));
      if (!field) throw new DataError(`${subject} is not in the message ${type.typeName}.`);
      if (member === null && !holdsNull(field)) continue;
      const conflicting = (field.oneof?.fields ?? [field]).find((other) => given.has(other));
      if (conflicting === field)
        throw new DataError(`${fieldAt(pathOf(field))} is given under both of its names.`);
      if (conflicting !== undefined) {
        const both = `${pathOf(conflicting)} and ${pathOf(field)}`;
        throw new DataError(`Only one of the fields ${both} may be set.`);
      }
      given.set(field, member);
    }
    const missing = type.fields.find(
      (field) => field.presence === Presence.LEGACY_REQUIRED && !given.has(field),
    );
    if (missing !== undefined)
      throw new DataError(`The required field ${pathOf(missing)} is missing.`);
    // The same bytes as from other serializers, because the bytes of a key choose its partition.
    const writer = new BinaryWriter();
    for (const [field, member] of [...given].sort(([a], [b]) => a.number - b.number)) {
      this.field(writer, field, member, pathOf(field));
    }
    const unknown = members.get(UNKNOWN);
    if (unknown === undefined) return writer.finish();
    const bytes = this.value(ScalarType.BYTES, unknown, pathTo(path, UNKNOWN));
    if (occurrencesOf(bytes, pathTo(path, UNKNOWN)).some(({ number }) => table.has(number))) {
      throw mismatch(pathTo(path, UNKNOWN), 'fields that the schema does not have', unknown);
    }
    return writer.raw(bytes).finish();
  }

  private field(writer: BinaryWriter, field: Field, value: Json, path: string): void {
    const type = typeOf(field);
    const wireType = isGroup(field) ? WireType.StartGroup : wireTypeOf(type);
    if (field.fieldKind === 'map') {
      if (!isObject(value)) throw mismatch(path, 'an object', value);
      for (const [name, item] of value) {
        const isBoolean = field.mapKey === ScalarType.BOOL && /^(true|false)$/.test(name);
        const key = this.value(field.mapKey, isBoolean ? name === 'true' : name, `${path} (a key)`);
        writer.tag(field.number, WireType.LengthDelimited).fork();
        write(writer, 1, wireTypeOf(field.mapKey), key);
        write(writer, 2, wireType, this.value(type, item, pathTo(path, name)));
        writer.join();
      }
    } else if (field.fieldKind === 'list') {
      if (!Array.isArray(value)) throw mismatch(path, 'an array', value);
      const items = value.map((item, index) => this.value(type, item, pathTo(path, index)));
      if (!field.packed) for (const item of items) write(writer, field.number, wireType, item);
      else if (items.length > 0)
        write(writer, field.number, WireType.LengthDelimited, Buffer.concat(items));
    } else {
      const body = this.value(type, value, path);
      const isDefault =
        wireType === WireType.LengthDelimited ? body.length === 0 : !body.some(Boolean);
      if (!isDefault || field.presence !== Presence.IMPLICIT)
        write(writer, field.number, wireType, body);
    }
  }

  private value(type: Type, value: Json, path: string): Uint8Array {
    if (isMessage(type)) return this.message(type, value, path);
    return typeof type === 'object'
      ? encodeEnum(type, value, path)
      : encodeScalar(nameOf(type), value, path);
  }

  private any(value: Json, path: string): Record<string, Json> | undefined {
    const url = isObject(value) ? value.get('@type') : undefined;
    if (!isObject(value) || url === undefined) return undefined;
    const type = typeof url === 'string' ? typeInUrl(this.registry, url) : undefined;
    if (type === undefined)
      throw mismatch(
        pathTo(path, '@type'),
        'the URL of a message of the schema or its imports',
        url,
      );
    const rest = new Map([...value].filter(([key]) => key !== '@type'));
    const inner = isBoxedInAny(type) ? (rest.size === 1 ? rest.get('value') : undefined) : rest;
    if (inner === undefined) throw mismatch(path, 'an object with only "@type" and "value"', value);
    return { type_url: url, value: bytesAsJson(this.message(type, inner, path)) };
  }
}

/** For all other fields, null means that the field is not set. */
const holdsNull = (field: Field): boolean =>
  (field.fieldKind === 'enum' && field.enum.typeName === NULL_VALUE) ||
  (field.fieldKind === 'message' && field.message.typeName === 'google.protobuf.Value');

function write(writer: BinaryWriter, number: number, wireType: WireType, body: Uint8Array): void {
  writer.tag(number, wireType);
  if (wireType === WireType.LengthDelimited) writer.uint32(body.length);
  writer.raw(body);
  if (wireType === WireType.StartGroup) writer.tag(number, WireType.EndGroup);
}

function encodeEnum(type: DescEnum, value: Json, path: string): Uint8Array {
  const name = value === null && type.typeName === NULL_VALUE ? 'NULL_VALUE' : value;
  const known = type.values.find((symbol) =>
    name instanceof JsonNumber ? symbol.number === Number(name.text) : symbol.name === name,
  );
  if (known !== undefined) return new BinaryWriter().int32(known.number).finish();
  if (type.open && value instanceof JsonNumber) return encodeScalar('int32', value, path);
  throw mismatch(path, `one of ${listed(type.values.map((symbol) => symbol.name))}`, value);
}

function encodeScalar(name: ScalarName, value: Json, path: string): Uint8Array {
  const writer = new BinaryWriter();
  if (name === 'string') {
    const bytes = typeof value === 'string' ? utf8Of(value) : undefined;
    if (bytes !== undefined) return bytes;
    throw mismatch(path, 'a string', value);
  }
  if (name === 'bytes') {
    const bytes = bytesOfJson(value);
    if (bytes !== undefined) return bytes;
    throw mismatch(path, 'bytes such as {"$base64":"AQI="}', value);
  }
  if (name === 'bool') {
    if (typeof value === 'boolean') return writer.bool(value).finish();
    throw mismatch(path, 'true or false', value);
  }
  if (name === 'float' || name === 'double') {
    const number = floatOfJson(value, name);
    if (number !== undefined) return writer[name](number).finish();
    throw mismatch(path, `a number that a ${name} can hold`, value);
  }
  const bits = name.endsWith('32') ? 32n : 64n;
  const min = /^(uint|fixed)/.test(name) ? 0n : -(2n ** (bits - 1n));
  const max = min + 2n ** bits - 1n;
  const integer = unscaledOf(value, 0);
  if (integer === undefined || integer < min || integer > max) {
    throw mismatch(path, `an integer from ${min} to ${max}`, value);
  }
  return writer[name]((bits === 32n ? Number(integer) : integer) as number).finish();
}
