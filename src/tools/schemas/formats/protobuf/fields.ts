/** Looks up fields and their types in descriptors, for encoding and decoding Protobuf records. */
import {
  type DescEnum,
  type DescExtension,
  type DescField,
  type DescMessage,
  type FileRegistry,
  ScalarType,
} from '@bufbuild/protobuf';
import { invariant } from '../../../../base/invariant';

/** A field that a record can have: one that its message declares, or an extension. */
export type RecordField = DescField | DescExtension;
/** The type of a single value, of the items of a list, or of the values of a map. */
export type ElementType = ScalarType | DescEnum | DescMessage;
/** For example `sint32`. The library's reader and writer have a method with each of these names. */
type ScalarName = Lowercase<keyof typeof ScalarType>;
/** The decoder looks a field up by its number, and the encoder by one of its names. */
type FieldTable = ReadonlyMap<number | string, RecordField>;

/** The JSON key for the bytes of all fields that the schema lacks. No field can have this name. */
export const UNKNOWN_FIELDS_KEY = '$unknown';

/** Each registry creates its own descriptors, so the message alone is enough as a key. */
const fieldTables = new WeakMap<DescMessage, FieldTable>();

/** Returns the fields and extensions of a message, by their numbers and by all their names. */
export function getFieldTable(registry: FileRegistry, message: DescMessage): FieldTable {
  let table = fieldTables.get(message);
  if (table === undefined) {
    table = buildFieldTable(registry, message);
    fieldTables.set(message, table);
  }
  return table;
}

function buildFieldTable(registry: FileRegistry, message: DescMessage): FieldTable {
  const table = new Map<number | string, RecordField>();
  // JSON names go in first, so that a declared name wins if the two collide.
  for (const field of message.fields) table.set(field.jsonName, field);
  for (const field of [...message.fields, ...listExtensions(registry, message)]) {
    table.set(getJsonKey(field), field);
    table.set(field.number, field);
  }
  return table;
}

function listExtensions(registry: FileRegistry, message: DescMessage): DescExtension[] {
  if (message.proto.extensionRange.length === 0) return [];
  const extensions = [...registry].filter((descriptor) => descriptor.kind === 'extension');
  return extensions.filter((extension) => extension.extendee === message);
}

/** Returns the key of a field in decoded JSON. An extension has its full name in brackets. */
export function getJsonKey(field: RecordField): string {
  return field.kind === 'field' ? field.name : `[${field.typeName}]`;
}

/** Returns the type of the field's values, regardless of how many it can have. */
export function getElementType(field: RecordField): ElementType {
  return field.message ?? field.enum ?? field.scalar;
}

/** Whether the field is a group, whose message is between two tags instead of after a length. */
export function isGroup(field: RecordField): boolean {
  return 'delimitedEncoding' in field && field.delimitedEncoding;
}

/** Whether the type is neither a message nor an enum. */
export function isScalar(type: ElementType): type is ScalarType {
  return typeof type === 'number';
}

/** Whether the type is a message, which includes the type of a group. */
export function isMessage(type: ElementType): type is DescMessage {
  return !isScalar(type) && type.kind === 'message';
}

/** Returns the name that the type has in a .proto file. */
export function getScalarName(type: ScalarType): ScalarName {
  // TypeScript types both the reverse lookup of an enum and `toLowerCase` as a plain string.
  return ScalarType[type].toLowerCase() as ScalarName;
}

/** Returns the width and signedness of a type, which must be one of the integer types. */
export function getIntegerLayout(type: ScalarType): { bits: number; isSigned: boolean } {
  const name = getScalarName(type);
  invariant(name.endsWith('32') || name.endsWith('64'), 'only integer types have a layout');
  return {
    bits: name.endsWith('32') ? 32 : 64,
    isSigned: !name.startsWith('uint') && !name.startsWith('fixed'),
  };
}
