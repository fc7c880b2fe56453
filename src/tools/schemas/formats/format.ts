/**
 * The interface that Avro, Protobuf and JSON Schema implement, with their shared errors and limits.
 * Each format exports a function that parses a `SchemaSource` into a `Schema`. `jobs.ts` calls it.
 */
import type { ValueType } from '../../../base/value-types';
import type { Json } from './json';

/** The formats, by their names in the registry's API. */
export const SCHEMA_TYPES = ['AVRO', 'JSON', 'PROTOBUF'] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

/** Limits the characters of a decoded record. A few bytes of Avro can mean any number of items. */
export const MAX_DECODED_LENGTH = 16 * 1024 * 1024;
/** The most incompatibilities that the comparison of two schemas reports. */
export const MAX_INCOMPATIBILITIES = 100;
const MAX_NAME_LENGTH = 1024;
const QUOTED_NAME_LENGTH = 40;

/** A parsed schema. Its methods throw a SchemaError if they find that it is invalid. */
export interface Schema {
  /** Returns the text of the schema in the given form. */
  print(form: Form): string;
  /**
   * Returns what the registry needs to store the schema or to look it up. It also throws a
   * SchemaError if ottla can read the schema, but Confluent's registry cannot.
   */
  identify(form: Form): SchemaIdentity;
  /** Lists why this schema cannot read all data of `writer`, which has the same format. */
  findIncompatibilities(writer: this, roles: Roles): Incompatibility[];
  /**
   * Converts a payload to the JSON that docs/reference/schema-registry.md describes. The payload is
   * what follows the schema id, so for Protobuf it starts with the message indexes. Throws a
   * DataError if the bytes do not fit.
   */
  decode(payload: Buffer): string;
  /**
   * Describes the JSON to which a valid payload decodes, so that a search knows what its fields
   * mean. All results for one schema have the same `ValueType.table`.
   */
  getValueType(payload: Buffer): ValueType;
  /**
   * Converts JSON to a payload. `messageName` selects a Protobuf message, by default the first.
   * Throws a DataError that names the field if the value does not fit.
   */
  encode(value: Json, messageName?: string): Buffer;
  /**
   * Creates a value that has the required fields, with plain values. Returns undefined if the value
   * would have to contain itself, and throws a DataError if it would be too large.
   */
  sample(messageName?: string): Json | undefined;
}

/** A schema with everything that it refers to, as plain data for another process. */
export interface SchemaSource {
  readonly type: SchemaType;
  /** The schema. For Protobuf, it can also be a `FileDescriptorProto` in base64. */
  readonly text: string;
  /** The direct and indirect references. Each occurs once, after those that it refers to. */
  readonly references: readonly NamedSchema[];
}

/** A schema that another one refers to. */
export interface NamedSchema {
  /** The name of a type (Avro), an import path (Protobuf) or a `$ref` (JSON Schema). */
  readonly name: string;
  readonly text: string;
}

/**
 * A way to print a schema. `stored` and `normalized` are the texts that Confluent's registry keeps.
 * The others are values of its query parameter `format`. A schema type that does not support a form
 * prints `stored` instead.
 */
export type Form = 'stored' | 'normalized' | 'serialized' | 'resolved' | 'ignore_extensions';

/** What messages call two compared schemas, for example `the new schema` and `the old schema`. */
export interface Roles {
  readonly reader: string;
  readonly writer: string;
}

/** One reason why a schema cannot read the data of another. */
export interface Incompatibility {
  /** Confluent's name for this kind of change, for example `TYPE_MISMATCH`. Tools look for it. */
  readonly errorType: string;
  /** The location in the schema, as Confluent's registry writes it: `/fields/1`, `#/Order/2`. */
  readonly path: string;
  /** A sentence that names the field and says what is wrong. */
  readonly reason: string;
}

/** What the registry needs to store a schema or to look it up. */
export interface SchemaIdentity {
  /** The schema in the requested form. */
  readonly text: string;
  /** A string that is equal for all schemas that a lookup treats as the same. */
  readonly identity: string;
  /** Why the schema cannot be registered as a new one. A lookup and an import still accept it. */
  readonly validationError?: string | undefined;
}

/** The schema is not valid. The message is a sentence that says where and why. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';
}

/** A value or bytes do not fit a schema. The message is a sentence that says where and why. */
export class DataError extends Error {
  override readonly name = 'DataError';
}

/** Counts the characters of a schema and all its references. */
export function measureSource({ text, references }: SchemaSource): number {
  return references.reduce((sum, reference) => sum + reference.text.length, text.length);
}

/**
 * Returns a full name or a URI, or throws a SchemaError if it is too long. All names inside a
 * namespace repeat it, so a long one could fill the memory.
 */
export function checkNameLength(name: string): string {
  if (name.length <= MAX_NAME_LENGTH) return name;
  const quotedName = abbreviate(name, QUOTED_NAME_LENGTH);
  throw new SchemaError(`The name ${quotedName} has over ${MAX_NAME_LENGTH} characters.`);
}

/** Cuts untrusted text for a message after `maxLength` characters, and marks the cut. */
export function abbreviate(text: string, maxLength: number): string {
  return text.length > maxLength ? `${text.slice(0, maxLength)}…` : text;
}
