/**
 * The model of a parsed Avro schema. Each use of a name points to the object that defines the type,
 * so a recursive schema is a graph with cycles.
 */
import type { Json, JsonObject } from '../json';
import { formatList } from '../values';

export type Type = PrimitiveType | CollectionType | UnionType | NamedType;
export type NamedType = RecordType | EnumType | FixedType;
/** A type that contains no other type. */
export type ScalarType = PrimitiveType | EnumType | FixedType;

const PRIMITIVE_KINDS = [
  'null',
  'boolean',
  'int',
  'long',
  'float',
  'double',
  'bytes',
  'string',
] as const;
type PrimitiveKind = (typeof PRIMITIVE_KINDS)[number];

export const SORT_ORDERS = ['ascending', 'descending', 'ignore'] as const;
export type SortOrder = (typeof SORT_ORDERS)[number];

/** The key under which a schema gives the type of a collection's items. */
export const ITEM_KEYS = { array: 'items', map: 'values' } as const;

interface SchemaNode {
  /**
   * A field has its own name here, a named type its full name, and any other type its kind. The
   * branches of a union have different names.
   */
  readonly name: string;
  /** The keys that Avro's parser does not interpret, including those of a logical type. */
  readonly properties: JsonObject;
}

/** The attributes that fields and named types share. */
export interface Declaration extends SchemaNode {
  readonly doc: string | undefined;
  readonly aliases: readonly string[];
}

export interface Field extends Declaration {
  readonly type: Type;
  /** Undefined if the field has no default. Null is a default like any other. */
  readonly default: Json | undefined;
  readonly order: SortOrder;
}

interface PrimitiveType extends SchemaNode {
  readonly kind: PrimitiveKind;
}

export interface CollectionType extends SchemaNode {
  readonly kind: 'array' | 'map';
  /** The type of an array's items or of a map's values. */
  readonly itemType: Type;
}

export interface UnionType extends SchemaNode {
  readonly kind: 'union';
  readonly branches: readonly Type[];
}

export interface RecordType extends Declaration {
  readonly kind: 'record';
  /** Whether the schema says `error` instead of `record`. This only affects how it is printed. */
  readonly isError: boolean;
  /** The fields by name, in the order of the schema. */
  readonly fields: ReadonlyMap<string, Field>;
}

export interface EnumType extends Declaration {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  /** The symbol that a reader uses in place of one that it does not know. */
  readonly default: string | undefined;
}

export interface FixedType extends Declaration {
  readonly kind: 'fixed';
  /** The number of bytes in each value. */
  readonly size: number;
}

/** Whether the name is that of a built-in type such as `int`. */
export function isPrimitiveKind(name: string): name is PrimitiveKind {
  return PRIMITIVE_KINDS.some((kind) => kind === name);
}

/** Whether other types can refer to this one by its name. */
export function isNamed(type: Type): type is NamedType {
  return type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed';
}

export function isCollection(type: Type): type is CollectionType {
  return type.kind === 'array' || type.kind === 'map';
}

/** Returns `Order` for `com.shop.Order`. */
export function stripNamespace(fullName: string): string {
  return fullName.slice(fullName.lastIndexOf('.') + 1);
}

/** Returns `com.shop` for `com.shop.Order`, and an empty string for `Order`. */
export function getNamespace(fullName: string): string {
  const lastDot = fullName.lastIndexOf('.');
  return lastDot === -1 ? '' : fullName.slice(0, lastDot);
}

/** Names a type in a message, for example `int`, `array of shop.Item` or `null or string`. */
export function formatType(type: Type): string {
  if (type.kind === 'union') return formatList(type.branches.map(formatType), ' or ') || 'nothing';
  if (isCollection(type)) return `${type.kind} of ${formatType(type.itemType)}`;
  return type.name;
}
