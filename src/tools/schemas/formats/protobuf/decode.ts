/**
 * Turns Protobuf's binary encoding into JSON. The library's `fromBinary` is not used, because it
 * ignores wire types and reads beyond the end of nested messages. It would therefore show wrong
 * values for a corrupt record.
 */
import { isUtf8 } from 'node:buffer';
import {
  type DescEnum,
  type DescMessage,
  type DescOneof,
  type FileRegistry,
  ScalarType,
} from '@bufbuild/protobuf';
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { addTo } from '../../../../base/group-by';
import { shortestFloat } from '../../../../base/shortest-float';
import { DataError, MAX_DECODED_LENGTH } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, MAX_DEPTH, printJson } from '../json';
import { appendPath, describeFieldPath, readBytesJson, toBytesJson, toFloatJson } from '../values';
import {
  type ElementType,
  getElementType,
  getFieldTable,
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
} from './well-known';
import {
  getFieldWireType,
  getWireType,
  guardRead,
  type Occurrence,
  readOccurrences,
  rejectMessageSet,
} from './wire';

/**
 * `parseJson` must be able to read the result. A message in a list or a map takes two levels of
 * JSON, and the values of the innermost message need room too.
 */
const MAX_MESSAGE_DEPTH = MAX_DEPTH / 2 - 2;

/**
 * Names and defaults are not in the record, so two bytes can stand for much text and work. The
 * decoder therefore has a budget, whose unit is about one character of JSON. These costs allow a
 * record to have a million occurrences of fields.
 */
const COSTS = { occurrence: 16, number: 8, keyPunctuation: 4, declaredField: 1 };

/** These bytes decode to the default value of every numeric type. */
const ZEROS = new Uint8Array(8);

interface MessageContent {
  readonly occurrencesByField: Map<RecordField, Occurrence[]>;
  /** The bytes of the fields that the schema lacks, with their tags. */
  readonly unknownFields: Uint8Array[];
}

/** Returns the message as JSON. Throws a DataError that names the field which does not fit. */
export function decode(registry: FileRegistry, message: DescMessage, bytes: Uint8Array): string {
  return printJson(new Decoder(registry).decodeMessage(message, bytes, ''));
}

/**
 * Decodes a single record, so an error need not restore the depth or the budget. Each `path` is the
 * place of a value for error messages, for example `items[0].price`.
 */
class Decoder {
  #depth = 0;
  #budget = MAX_DECODED_LENGTH;

  constructor(private readonly registry: FileRegistry) {}

  decodeMessage(message: DescMessage, bytes: Uint8Array, path: string): Json {
    this.#depth++;
    if (this.#depth > MAX_MESSAGE_DEPTH) {
      throw new DataError(`The record has more than ${MAX_MESSAGE_DEPTH} levels of messages.`);
    }
    rejectMessageSet(message);
    const members = this.#decodeFields(message, bytes, path);
    const shortValue = this.#shorten(message, members, path);
    this.#depth--;
    // Null is a valid short form, so `??` would be wrong.
    return shortValue === undefined ? members : shortValue;
  }

  /** Returns the short form of a well-known type, unless that would hide unknown fields. */
  #shorten(message: DescMessage, members: JsonObject, path: string): Json | undefined {
    if (members.has(UNKNOWN_FIELDS_KEY)) return undefined;
    if (message.typeName === ANY_TYPE_NAME) return this.#unpackAny(members, path);
    return SHORT_FORMS.get(message.typeName)?.shorten(members);
  }

  /** Returns the packed message with its `@type`, or undefined if that type is unknown. */
  #unpackAny(members: JsonObject, path: string): Json | undefined {
    const url = members.get('type_url');
    const packedValue = members.get('value');
    // A schema can redefine `Any` without these fields.
    if (url === undefined || packedValue === undefined) return undefined;
    const bytes = readBytesJson(packedValue);
    const message = findMessageByUrl(this.registry, url);
    if (message === undefined || bytes === undefined) return undefined;

    const value = this.decodeMessage(message, bytes, path);
    const content = isObject(value) && !isBoxedInAny(message) ? value : new Map([['value', value]]);
    return new Map([['@type', url], ...content]);
  }

  #decodeFields(message: DescMessage, bytes: Uint8Array, path: string): JsonObject {
    this.#spendBudget(message.fields.length * COSTS.declaredField);
    const { occurrencesByField, unknownFields } = this.#groupByField(message, bytes, path);
    const extensions = [...occurrencesByField.keys()].filter(({ kind }) => kind === 'extension');

    const members: JsonObject = new Map();
    for (const field of [...message.fields, ...extensions]) {
      const key = getJsonKey(field);
      const occurrences = occurrencesByField.get(field);
      if (occurrences === undefined && field.presence === Presence.LEGACY_REQUIRED) {
        throw new DataError(`The required field ${appendPath(path, key)} is missing.`);
      }
      if (occurrences === undefined && !hasImplicitDefault(field)) continue;
      this.#spendBudget(key.length + COSTS.keyPunctuation);
      members.set(key, this.#decodeField(field, occurrences ?? [], appendPath(path, key)));
    }
    if (unknownFields.length > 0) {
      members.set(UNKNOWN_FIELDS_KEY, toBytesJson(Buffer.concat(unknownFields)));
    }
    return members;
  }

  #groupByField(message: DescMessage, bytes: Uint8Array, path: string): MessageContent {
    const fieldTable = getFieldTable(this.registry, message);
    const occurrencesByField = new Map<RecordField, Occurrence[]>();
    const unknownFields: Uint8Array[] = [];
    const oneofChoices = new Map<DescOneof, RecordField>();
    for (const occurrence of this.#readOccurrences(bytes, path)) {
      const field = fieldTable.get(occurrence.fieldNumber);
      if (field === undefined) {
        unknownFields.push(bytes.subarray(occurrence.start, occurrence.end));
        continue;
      }
      // A field of a oneof clears any other field of that oneof.
      if (field.oneof !== undefined) {
        const earlierChoice = oneofChoices.get(field.oneof);
        if (earlierChoice && earlierChoice !== field) occurrencesByField.delete(earlierChoice);
        oneofChoices.set(field.oneof, field);
      }
      addTo(occurrencesByField, field, occurrence);
    }
    return { occurrencesByField, unknownFields };
  }

  #decodeField(field: RecordField, occurrences: readonly Occurrence[], path: string): Json {
    const type = getElementType(field);
    if (field.fieldKind === 'map') return this.#decodeMap(field.mapKey, type, occurrences, path);
    if (field.fieldKind === 'list') return this.#decodeList(field, occurrences, path);
    return this.#decodeValue(type, occurrences, path, getFieldWireType(field));
  }

  #decodeMap(
    keyType: ScalarType,
    valueType: ElementType,
    entries: readonly Occurrence[],
    path: string,
  ): JsonObject {
    const map: JsonObject = new Map();
    for (const entry of entries) {
      checkWireType(entry, WireType.LengthDelimited, path);
      const parts = this.#readOccurrences(entry.body, path);
      const keys = parts.filter(({ fieldNumber }) => fieldNumber === MAP_KEY_NUMBER);
      const values = parts.filter(({ fieldNumber }) => fieldNumber === MAP_VALUE_NUMBER);
      if (keys.length + values.length < parts.length) {
        throw new DataError(
          `${describeFieldPath(path)} has an entry with more than a key and a value.`,
        );
      }

      const key = this.#decodeValue(keyType, keys, path);
      const keyText = typeof key === 'string' ? key : printJson(key);
      map.set(keyText, this.#decodeValue(valueType, values, appendPath(path, keyText)));
    }
    return map;
  }

  /** A reader must accept both packed and unpacked numbers, whichever the schema declares. */
  #decodeList(field: RecordField, occurrences: readonly Occurrence[], path: string): Json[] {
    const type = getElementType(field);
    const wireType = getFieldWireType(field);
    const isPackable = !isMessage(type) && wireType !== WireType.LengthDelimited;
    const items: Json[] = [];
    for (const occurrence of occurrences) {
      if (isPackable && occurrence.wireType === WireType.LengthDelimited) {
        const reader = new BinaryReader(occurrence.body);
        while (reader.pos < reader.len) items.push(this.#readNumeric(type, reader, path));
      } else {
        items.push(this.#decodeValue(type, [occurrence], appendPath(path, items.length), wireType));
      }
    }
    return items;
  }

  /**
   * Several occurrences of a message are merged, and for any other type the last one counts.
   * Without an occurrence, the result is the default of the type.
   */
  #decodeValue(
    type: ElementType,
    occurrences: readonly Occurrence[],
    path: string,
    wireType = getWireType(type),
  ): Json {
    for (const occurrence of occurrences) checkWireType(occurrence, wireType, path);
    if (isMessage(type)) return this.decodeMessage(type, concatBodies(occurrences), path);

    const body = occurrences.at(-1)?.body;
    if (wireType !== WireType.LengthDelimited) {
      return this.#readNumeric(type, new BinaryReader(body ?? ZEROS), path);
    }
    const bytes = Buffer.from(body ?? []);
    this.#spendBudget(bytes.length);
    if (type === ScalarType.BYTES) return toBytesJson(bytes);
    if (!isUtf8(bytes)) {
      throw new DataError(`${describeFieldPath(path)} is a string, but is not UTF-8.`);
    }
    return bytes.toString();
  }

  /** Reads a number, a boolean or an enum. */
  #readNumeric(type: ScalarType | DescEnum, reader: BinaryReader, path: string): Json {
    const scalarName = isScalar(type) ? getScalarName(type) : 'int32';
    const value = guardRead(path, () => reader[scalarName]());
    this.#spendBudget(COSTS.number);
    if (!isScalar(type)) return this.#decodeEnum(type, Number(value));
    if (typeof value === 'boolean') return value;
    if (type === ScalarType.FLOAT) return toFloatJson(shortestFloat(Number(value)));
    if (type === ScalarType.DOUBLE) return toFloatJson(Number(value));
    return new JsonNumber(String(value));
  }

  #decodeEnum(type: DescEnum, number: number): Json {
    const name = type.value[number]?.name;
    if (name === undefined) return new JsonNumber(String(number));
    this.#spendBudget(name.length);
    return type.typeName === NULL_TYPE_NAME ? null : name;
  }

  #readOccurrences(bytes: Uint8Array, path: string): Occurrence[] {
    return readOccurrences(bytes, path, () => this.#spendBudget(COSTS.occurrence));
  }

  #spendBudget(cost: number): void {
    this.#budget -= cost;
    if (this.#budget < 0) throw new DataError('The record is too large to decode.');
  }
}

/** Whether a record without the field means that it is zero or empty, as opposed to unset. */
function hasImplicitDefault({ fieldKind, presence }: RecordField): boolean {
  return fieldKind === 'list' || fieldKind === 'map' || presence === Presence.IMPLICIT;
}

function checkWireType(occurrence: Occurrence, wireType: WireType, path: string): void {
  if (occurrence.wireType === wireType) return;
  throw new DataError(
    `${describeFieldPath(path)} has a different type in the record than in the schema.`,
  );
}

/** Avoids a copy in the usual case of a single occurrence. */
function concatBodies(occurrences: readonly Occurrence[]): Uint8Array {
  const [first] = occurrences;
  if (first !== undefined && occurrences.length === 1) return first.body;
  return Buffer.concat(occurrences.map(({ body }) => body));
}
