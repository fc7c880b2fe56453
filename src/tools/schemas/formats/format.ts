/** The one interface of Avro, Protobuf and JSON Schema. `jobs.ts` is its only caller. */
import type { ValueType } from '../../../base/value-types';
import type { Json } from './json';

export const SCHEMA_TYPES = ['AVRO', 'JSON', 'PROTOBUF'] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

const MAX_NAME_LENGTH = 1024;
/** A few bytes of Avro can stand for any number of items, so `decode` must limit its result. */
export const MAX_DECODED_LENGTH = 16 * 1024 * 1024;

/** A schema with everything that it refers to, as plain data. */
export interface SchemaSource {
  readonly type: SchemaType;
  /** For Protobuf also a `FileDescriptorProto` in base64. */
  readonly text: string;
  /**
   * Also the references of references. Each name occurs once, after the names that it refers to.
   * A name is that of a type (Avro), an import path (Protobuf) or a `$ref` (JSON Schema).
   */
  readonly references: readonly { readonly name: string; readonly text: string }[];
}

/** In characters, with all references. */
export const sourceLength = ({ text, references }: SchemaSource): number =>
  references.reduce((sum, reference) => sum + reference.text.length, text.length);

/**
 * `stored` and `normalized` are the strings that Confluent's registry keeps. The others are values
 * of its parameter `format`. A format that does not have a form prints `stored`.
 */
export type Form = 'stored' | 'normalized' | 'serialized' | 'resolved' | 'ignore_extensions';

/** What messages call the two schemas, for example `the new schema` and `the old schema`. */
export interface Roles {
  readonly reader: string;
  readonly writer: string;
}

export interface Incompatibility {
  /** Confluent's name for this kind of change, for example `TYPE_MISMATCH`. Tools look for it. */
  readonly errorType: string;
  /** Where it is in the schema, as Confluent's registry writes that: `/fields/1`, `#/Order/2`. */
  readonly path: string;
  /** A sentence that names the field and says what is wrong. */
  readonly reason: string;
}

/** What a lookup needs to know about a schema. */
export interface SchemaIdentity {
  /** In the requested form. */
  readonly text: string;
  /** Equal for the schemas that a lookup treats as the same. */
  readonly identity: string;
  /** Why it cannot be a new schema. A lookup and an import accept it. */
  readonly validationError?: string | undefined;
}

/** Each format exports a function `(source: SchemaSource) => Schema`. It throws a SchemaError. */
export interface Schema {
  print(form: Form): string;
  /** Also throws a SchemaError if ottla can read the schema, but Confluent's registry cannot. */
  identify(form: Form): SchemaIdentity;
  /** Why this schema cannot read all data of `writer`, which has the same format. */
  problemsReading(writer: this, roles: Roles): Incompatibility[];
  /**
   * Returns JSON, as docs/guides/schema-registry.md describes it. `payload` is what follows the id
   * of the schema, so for Protobuf it starts with the path to the message. Throws a DataError.
   */
  decode(payload: Buffer): string;
  /** The type of a payload that `decode` accepts. All results have the same table. */
  typeOf(payload: Buffer): ValueType;
  /**
   * The inverse of `decode`. `message` names a message of Protobuf, by default the first one.
   * Throws a DataError that names the field.
   */
  encode(value: Json, message?: string): Buffer;
  /** A small value for `encode`. Undefined if there is no finite one. Throws a DataError. */
  sample(message?: string): Json | undefined;
}

/** The schema is not valid. The message is a sentence that says where and why. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';
}

/** A value or bytes do not fit a schema. The message is a sentence that says where and why. */
export class DataError extends Error {
  override readonly name = 'DataError';
}

/** Each name inside a namespace or a URI repeats it, so a long one could fill the memory. */
export function checkNameLength(name: string): string {
  if (name.length <= MAX_NAME_LENGTH) return name;
  throw new SchemaError(`The name ${name.slice(0, 40)}… has over ${MAX_NAME_LENGTH} characters.`);
}
