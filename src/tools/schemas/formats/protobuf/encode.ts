/**
 * Turns JSON into Protobuf's binary encoding. Like other serializers, it writes fields in the order
 * of their numbers and omits implicit defaults, because a record key's bytes pick its partition.
 */
import { type DescEnum, type DescMessage, type FileRegistry, ScalarType } from '@bufbuild/protobuf';
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { readUnscaledJson } from '../decimal';
import { DataError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject } from '../json';
import {
  appendPath,
  createMismatchError,
  describeFieldPath,
  encodeUtf8,
  formatList,
  readBytesJson,
  readFloatJson,
  toBytesJson,
} from '../values';
import {
  type ElementType,
  getElementType,
  getFieldTable,
  getIntegerLayout,
  getJsonKey,
  getScalarName,
  isMessage,
  isScalar,
  type RecordField,
  UNKNOWN_FIELDS_KEY,
} from './fields';
import { MAP_KEY_NUMBER, MAP_VALUE_NUMBER } from './tree';
import {
  ANY_TYPE_NAME,
  findMessageByUrl,
  isBoxedInAny,
  NULL_TYPE_NAME,
  SHORT_FORMS,
  VALUE_TYPE_NAME,
} from './well-known';
import {
  getFieldWireType,
  getWireType,
  readOccurrences,
  rejectMessageSet,
  writeOccurrence,
} from './wire';

type MapField = RecordField & { readonly fieldKind: 'map' };
type ListField = RecordField & { readonly fieldKind: 'list' };

/** The JSON for one message, with one member for each field. */
interface MessageInput {
  readonly members: JsonObject;
  readonly path: string;
  /** Whether the user wrote a short form, such as a time in a string, instead of the members. */
  readonly isShortForm: boolean;
}

/** Returns the bytes of the message. Throws a DataError that names the field which does not fit. */
export function encode(registry: FileRegistry, message: DescMessage, json: Json): Uint8Array {
  return new Encoder(registry).encodeMessage(message, json, '');
}

/** Each `path` is the place of a value for error messages, for example `items[0].price`. */
class Encoder {
  constructor(private readonly registry: FileRegistry) {}

  encodeMessage(message: DescMessage, json: Json, path: string): Uint8Array {
    rejectMessageSet(message);
    const input = this.#expandShortForm(message, json, path);
    const values = this.#matchFields(message, input);
    for (const field of message.fields) {
      if (field.presence === Presence.LEGACY_REQUIRED && !values.has(field)) {
        throw new DataError(`The required field ${getFieldPath(input, field)} is missing.`);
      }
    }

    const writer = new BinaryWriter();
    const sortedValues = [...values].sort(([fieldA], [fieldB]) => fieldA.number - fieldB.number);
    for (const [field, value] of sortedValues) {
      const fieldPath = getFieldPath(input, field);
      if (field.fieldKind === 'map') this.#writeMap(writer, field, value, fieldPath);
      else if (field.fieldKind === 'list') this.#writeList(writer, field, value, fieldPath);
      else this.#writeSingle(writer, field, value, fieldPath);
    }
    this.#writeUnknownFields(writer, message, input);
    return writer.finish();
  }

  /** Replaces the short form of a well-known type with its fields. */
  #expandShortForm(message: DescMessage, json: Json, path: string): MessageInput {
    const shortForm = SHORT_FORMS.get(message.typeName);
    const fields =
      message.typeName === ANY_TYPE_NAME ? this.#packAny(json, path) : shortForm?.expand(json);
    if (fields !== undefined) {
      return { members: new Map(Object.entries(fields)), path, isShortForm: true };
    }
    if (!isObject(json)) {
      throw createMismatchError(path, shortForm?.description ?? 'an object', json);
    }
    return { members: json, path, isShortForm: false };
  }

  /** Returns the two fields of an `Any`, or undefined if the JSON has no `@type`. */
  #packAny(json: Json, path: string): Record<string, Json> | undefined {
    if (!isObject(json)) return undefined;
    const url = json.get('@type');
    if (url === undefined) return undefined;
    const message = findMessageByUrl(this.registry, url);
    if (message === undefined) {
      const expected = 'the URL of a message of the schema or its imports';
      throw createMismatchError(appendPath(path, '@type'), expected, url);
    }

    const content = extractAnyContent(message, json, path);
    return { type_url: url, value: toBytesJson(this.encodeMessage(message, content, path)) };
  }

  /** Returns the value of each field that the input sets. */
  #matchFields(message: DescMessage, input: MessageInput): Map<RecordField, Json> {
    const fieldTable = getFieldTable(this.registry, message);
    const values = new Map<RecordField, Json>();
    for (const [key, value] of input.members) {
      if (key === UNKNOWN_FIELDS_KEY) continue;
      const field = fieldTable.get(key);
      if (field === undefined) {
        const subject = describeFieldPath(appendPath(input.path, key));
        throw new DataError(`${subject} is not in the message ${message.typeName}.`);
      }
      if (value === null && !canHoldNull(field)) continue;
      checkForConflict(field, values, input);
      values.set(field, value);
    }
    return values;
  }

  #writeMap(writer: BinaryWriter, field: MapField, json: Json, path: string): void {
    if (!isObject(json)) throw createMismatchError(path, 'an object', json);
    for (const [key, value] of json) {
      const keyBytes = encodeMapKey(field.mapKey, key, `${path} (a key)`);
      const valueBytes = this.#encodeValue(getElementType(field), value, appendPath(path, key));
      // `join` inserts the length of all that was written since `fork`.
      writer.tag(field.number, WireType.LengthDelimited).fork();
      writeOccurrence(writer, MAP_KEY_NUMBER, getWireType(field.mapKey), keyBytes);
      writeOccurrence(writer, MAP_VALUE_NUMBER, getFieldWireType(field), valueBytes);
      writer.join();
    }
  }

  #writeList(writer: BinaryWriter, field: ListField, json: Json, path: string): void {
    if (!Array.isArray(json)) throw createMismatchError(path, 'an array', json);
    if (json.length === 0) return;

    const type = getElementType(field);
    const bodies = json.map((item, index) =>
      this.#encodeValue(type, item, appendPath(path, index)),
    );
    if (field.packed) {
      writeOccurrence(writer, field.number, WireType.LengthDelimited, Buffer.concat(bodies));
      return;
    }
    const wireType = getFieldWireType(field);
    for (const body of bodies) writeOccurrence(writer, field.number, wireType, body);
  }

  #writeSingle(writer: BinaryWriter, field: RecordField, json: Json, path: string): void {
    const body = this.#encodeValue(getElementType(field), json, path);
    const wireType = getFieldWireType(field);
    if (field.presence === Presence.IMPLICIT && isDefaultValue(body, wireType)) return;
    writeOccurrence(writer, field.number, wireType, body);
  }

  /** Writes back the fields that decoding kept as bytes. They must not override a known field. */
  #writeUnknownFields(writer: BinaryWriter, message: DescMessage, input: MessageInput): void {
    const json = input.members.get(UNKNOWN_FIELDS_KEY);
    if (json === undefined) return;

    const path = appendPath(input.path, UNKNOWN_FIELDS_KEY);
    const bytes = encodeScalar(ScalarType.BYTES, json, path);
    const fieldTable = getFieldTable(this.registry, message);
    if (readOccurrences(bytes, path).some(({ fieldNumber }) => fieldTable.has(fieldNumber))) {
      throw createMismatchError(path, 'fields that the schema does not have', json);
    }
    writer.raw(bytes);
  }

  /** Returns the bytes of a value without a tag or a length. */
  #encodeValue(type: ElementType, json: Json, path: string): Uint8Array {
    if (isMessage(type)) return this.encodeMessage(type, json, path);
    return isScalar(type) ? encodeScalar(type, json, path) : encodeEnum(type, json, path);
  }
}

/** The user never wrote the fields of a short form, so errors name the whole value instead. */
function getFieldPath({ path, isShortForm }: MessageInput, field: RecordField): string {
  return isShortForm ? path : appendPath(path, getJsonKey(field));
}

/** Returns the JSON of the message in an `Any`, which is either beside `@type` or in `value`. */
function extractAnyContent(message: DescMessage, json: JsonObject, path: string): Json {
  const members = new Map(json);
  members.delete('@type');
  if (!isBoxedInAny(message)) return members;

  const value = members.get('value');
  if (value !== undefined && members.size === 1) return value;
  throw createMismatchError(path, 'an object with only "@type" and "value"', json);
}

/** Rejects a field that is set under two names, and a second field of the same oneof. */
function checkForConflict(
  field: RecordField,
  earlierValues: ReadonlyMap<RecordField, Json>,
  input: MessageInput,
): void {
  const path = getFieldPath(input, field);
  if (earlierValues.has(field)) {
    throw new DataError(`${describeFieldPath(path)} is given under both of its names.`);
  }
  const sibling = field.oneof?.fields.find((member) => earlierValues.has(member));
  if (sibling !== undefined) {
    const siblingPath = getFieldPath(input, sibling);
    throw new DataError(`Only one of the fields ${siblingPath} and ${path} may be set.`);
  }
}

/** Whether null is a value of the field's type. Otherwise, null means that the field is unset. */
function canHoldNull(field: RecordField): boolean {
  if (field.fieldKind === 'enum') return field.enum.typeName === NULL_TYPE_NAME;
  return field.fieldKind === 'message' && field.message.typeName === VALUE_TYPE_NAME;
}

function isDefaultValue(body: Uint8Array, wireType: WireType): boolean {
  if (wireType === WireType.LengthDelimited) return body.length === 0;
  return body.every((byte) => byte === 0);
}

/** A key in JSON is a string. `encodeScalar` accepts that for an integer, but not a boolean. */
function encodeMapKey(type: ScalarType, key: string, path: string): Uint8Array {
  const isBoolean = type === ScalarType.BOOL && (key === 'true' || key === 'false');
  return encodeScalar(type, isBoolean ? key === 'true' : key, path);
}

/** Takes a name or a number. An open enum, as in proto3, also takes numbers that have no name. */
function encodeEnum(type: DescEnum, json: Json, path: string): Uint8Array {
  const name = json === null && type.typeName === NULL_TYPE_NAME ? 'NULL_VALUE' : json;
  const number = json instanceof JsonNumber ? Number(json.text) : undefined;
  const match = type.values.find((value) => value.name === name || value.number === number);
  if (match !== undefined) return new BinaryWriter().int32(match.number).finish();
  if (type.open && number !== undefined) return encodeScalar(ScalarType.INT32, json, path);

  const names = type.values.map((value) => value.name);
  throw createMismatchError(path, `one of ${formatList(names)}`, json);
}

function encodeScalar(type: ScalarType, json: Json, path: string): Uint8Array {
  const name = getScalarName(type);
  switch (name) {
    case 'string': {
      const bytes = typeof json === 'string' ? encodeUtf8(json) : undefined;
      if (bytes === undefined) throw createMismatchError(path, 'a string', json);
      return bytes;
    }
    case 'bytes': {
      const bytes = readBytesJson(json);
      if (bytes === undefined) {
        throw createMismatchError(path, 'bytes such as {"$base64":"AQI="}', json);
      }
      return bytes;
    }
    case 'bool':
      if (typeof json !== 'boolean') throw createMismatchError(path, 'true or false', json);
      return new BinaryWriter().bool(json).finish();
    case 'float':
    case 'double': {
      const number = readFloatJson(json, name);
      if (number === undefined) {
        throw createMismatchError(path, `a number that a ${name} can hold`, json);
      }
      return new BinaryWriter()[name](number).finish();
    }
    case 'int32':
    case 'uint32':
    case 'sint32':
    case 'fixed32':
    case 'sfixed32':
      return new BinaryWriter()[name](Number(parseInteger(type, json, path))).finish();
    case 'int64':
    case 'uint64':
    case 'sint64':
    case 'fixed64':
    case 'sfixed64':
      return new BinaryWriter()[name](parseInteger(type, json, path)).finish();
  }
}

function parseInteger(type: ScalarType, json: Json, path: string): bigint {
  const { bits, isSigned } = getIntegerLayout(type);
  const valueCount = 2n ** BigInt(bits);
  const min = isSigned ? -valueCount / 2n : 0n;
  const max = min + valueCount - 1n;
  const integer = readUnscaledJson(json, 0);
  if (integer !== undefined && integer >= min && integer <= max) return integer;
  throw createMismatchError(path, `an integer from ${min} to ${max}`, json);
}
