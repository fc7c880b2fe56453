/**
 * The types and modifiers that define messages: types (`int32`, `string`, `array`, …) and modifiers
 * (`since`, `nullable`, `tag`, …). The static types of messages are inferred from these
 * definitions, and codec/codec.ts compiles them into an encoder and a decoder for each version.
 */
import type { Uuid } from '../base/ids';
import { invariant } from '../base/invariant';

/** The types that do not contain other types. */
export type ScalarKind =
  | 'bool'
  | 'int8'
  | 'int16'
  | 'uint16'
  | 'int32'
  | 'int64'
  | 'bigint64'
  | 'float64'
  | 'uuid'
  | 'string'
  | 'bytes'
  | 'records';

/** The type of a field, as the codec uses it. */
export type FieldType =
  | { readonly kind: ScalarKind }
  | { readonly kind: 'array'; readonly element: FieldType }
  | { readonly kind: 'struct'; readonly shape: Shape };

/** A range of versions, both ends included; `last` may be Infinity. */
export interface VersionRange {
  readonly first: number;
  readonly last: number;
}

export interface FieldSpec {
  readonly type: FieldType;
  /** The versions that have the field, within those of the message. */
  readonly versions: VersionRange;
  /** The versions in which the field can be null. */
  readonly nullable: VersionRange | undefined;
  /** The tag number, and the first version in which the field is tagged. */
  readonly tag: { readonly number: number; readonly first: number } | undefined;
  /** Set by `default`. Without it the default is zero, '', [], false, no bytes or null records. */
  readonly explicitDefault: { readonly value: unknown } | undefined;
  /** Whether versions without the field drop its value silently. Otherwise encoding fails. */
  readonly isIgnorable: boolean;
  /** Whether the field never uses the compact encoding (the client id in the request header). */
  readonly isInflexible: boolean;
  /** Whether a string that is too long is truncated. Otherwise encoding fails. */
  readonly isTruncated: boolean;
  /** Whether a string is never used as a key. See `text`. */
  readonly isText: boolean;
  /** Set by `atMost`. */
  readonly maxLength: number | undefined;
}

/** Whether a field must be given when encoding. */
export type Presence = 'required' | 'optional';

/**
 * A field. `Out` is the type that decoding returns, `In` the type that encoding accepts. Each
 * modifier returns a new field. A field is optional if it has a default or is missing in some
 * version.
 */
export interface Field<Out, In, P extends Presence> {
  readonly spec: FieldSpec;
  /** Exists only for type inference; never set at runtime. */
  readonly types?: { readonly out: Out; readonly in: In; readonly presence: P };
  /** The first version that has the field. */
  since(version: number): Field<Out, In, 'optional'>;
  /** The last version that has the field. */
  until(version: number): Field<Out, In, 'optional'>;
  /** The field can be null from version `first` to version `last`. Does not change the default. */
  nullable(first?: number, last?: number): Field<Out | null, In | null, P>;
  /** The field is a tagged field, which is only sent if it differs from its default. */
  tag(number: number, first?: number): Field<Out, In, 'optional'>;
  /** The value if the field is omitted or missing in the version. */
  default(value: In): Field<Out, In, 'optional'>;
  /** Versions without the field drop its value silently. */
  ignorable(): Field<Out, In, 'optional'>;
  /** The field never uses the compact encoding. */
  inflexible(): Field<Out, In, P>;
  /**
   * Decoding a longer array throws MalformedFrameError. For arrays that are short in every real
   * request, and whose elements the broker compares with much of its state.
   */
  atMost(length: number): Field<Out, In, P>;
}

export type AnyField = Field<unknown, unknown, Presence>;

/** The fields of a struct or message, in the order of the protocol. */
export interface Shape {
  readonly [name: string]: AnyField;
}

/** A tagged field that ottla does not know. It is kept to write a record back unchanged. */
export interface UnknownTag {
  readonly tag: number;
  readonly bytes: Uint8Array;
}

interface KeepsUnknownTags {
  /** Only set for messages that keep unknown tags: records, but not requests and responses. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** Data that only the connection can read, such as part of a file. */
export interface OpaqueBytes {
  readonly length: number;
  /**
   * If the bytes happen to be in memory, copies them and returns true. The part is then used up, as
   * if it had been sent.
   */
  moveInto?(into: Uint8Array, offset: number): boolean;
}

/** A part of an encoded message. */
export type Part = Uint8Array | OpaqueBytes;

/** A record set to encode: one part, or several that follow each other. */
export type RecordsIn = Part | readonly Part[];

type OutOf<F extends AnyField> = NonNullable<F['types']>['out'];
type InOf<F extends AnyField> = NonNullable<F['types']>['in'];
type OptionalKeys<S extends Shape> = {
  [K in keyof S]: NonNullable<S[K]['types']>['presence'] extends 'optional' ? K : never;
}[keyof S];

/** A decoded struct: it has every field, whatever the version. */
export type StructOut<S extends Shape> = {
  readonly [K in keyof S]: OutOf<S[K]>;
} & KeepsUnknownTags;

/** A struct to encode: fields with a default are optional. */
export type StructIn<S extends Shape> = {
  readonly [K in Exclude<keyof S, OptionalKeys<S>>]: InOf<S[K]>;
} & { readonly [K in OptionalKeys<S>]?: InOf<S[K]> | undefined } & KeepsUnknownTags;

/** The element type of an array property that may be null. */
export type Element<T> = NonNullable<T> extends readonly (infer E)[] ? E : never;

// Must be defined before the constants below, which create instances while the module loads.
class SchemaField<Out, In, P extends Presence> implements Field<Out, In, P> {
  constructor(readonly spec: FieldSpec) {}

  since(version: number): Field<Out, In, 'optional'> {
    return this.with({ versions: { first: version, last: this.spec.versions.last } });
  }

  until(version: number): Field<Out, In, 'optional'> {
    return this.with({ versions: { first: this.spec.versions.first, last: version } });
  }

  nullable(first = 0, last = Number.POSITIVE_INFINITY): Field<Out | null, In | null, P> {
    return this.with({ nullable: { first, last } });
  }

  tag(number: number, first = 0): Field<Out, In, 'optional'> {
    return this.with({ tag: { number, first } });
  }

  default(value: In): Field<Out, In, 'optional'> {
    return this.with({ explicitDefault: { value } });
  }

  ignorable(): Field<Out, In, 'optional'> {
    return this.with({ isIgnorable: true });
  }

  inflexible(): Field<Out, In, P> {
    invariant(this.spec.type.kind === 'string', 'only strings can be inflexible');
    return this.with({ isInflexible: true });
  }

  atMost(length: number): Field<Out, In, P> {
    invariant(this.spec.type.kind === 'array', 'only arrays have a maximum length');
    return this.with({ maxLength: length });
  }

  private with<O, I, Q extends Presence>(change: Partial<FieldSpec>): Field<O, I, Q> {
    return new SchemaField<O, I, Q>({ ...this.spec, ...change });
  }
}

const ALWAYS: VersionRange = { first: 0, last: Number.POSITIVE_INFINITY };

export const bool = scalar<boolean>('bool');
export const int8 = scalar<number>('int8');
export const int16 = scalar<number>('int16');
export const uint16 = scalar<number>('uint16');
export const int32 = scalar<number>('int32');
/** A 64-bit integer as a number. Decoding a value beyond ±(2^53 - 1) throws MalformedFrameError. */
export const int64 = scalar<number>('int64');
/** A 64-bit integer as a bigint, for fields in which every value must be readable. */
export const bigint64 = scalar<bigint>('bigint64');
export const float64 = scalar<number>('float64');
/** 16 bytes, as 22 characters of base64url. */
export const uuid = scalar<Uuid>('uuid');
/** UTF-8, at most 32,767 bytes. */
export const string = scalar<string>('string');
/** A string for error messages: truncated if it is too long for the protocol. */
export const truncatedString: Field<string, string, 'required'> = new SchemaField({
  ...string.spec,
  isTruncated: true,
});
/** A string in a request that is a value, not a name. Only its size counts for the budget. */
export const text: Field<string, string, 'required'> = new SchemaField({
  ...string.spec,
  isText: true,
});
/** Decoding returns a copy, which may be kept. */
export const bytes: Field<Buffer, Uint8Array, 'required'> = scalar<Buffer, Uint8Array>('bytes');
/**
 * A record set. Decoding returns a view of the frame, which is valid only as long as the frame is.
 * Encoding accepts one or more parts.
 */
export const records = scalar<Buffer | null, RecordsIn | null>('records');

/** An array of a scalar type, or of structs with the given fields. */
export function array<Out, In, P extends Presence>(
  element: Field<Out, In, P>,
): Field<readonly Out[], readonly In[], 'required'>;
export function array<const S extends Shape>(
  element: S,
): Field<readonly StructOut<S>[], readonly StructIn<S>[], 'required'>;
export function array(element: AnyField | Shape): AnyField {
  const type: FieldType = isField(element)
    ? element.spec.type
    : { kind: 'struct', shape: element as Shape };
  return new SchemaField(specOf({ kind: 'array', element: type }));
}

/** A struct inside another struct. */
export function struct<const S extends Shape>(
  shape: S,
): Field<StructOut<S>, StructIn<S>, 'required'> {
  return new SchemaField(specOf({ kind: 'struct', shape }));
}

/** Whether the field exists in this version of its message. */
export const isPresent = (spec: FieldSpec, version: number): boolean =>
  version >= spec.versions.first && version <= spec.versions.last;

/** Whether the field can be null in this version of its message. */
export const isNullable = (spec: FieldSpec, version: number): boolean =>
  spec.nullable !== undefined && version >= spec.nullable.first && version <= spec.nullable.last;

export const isTagged = (spec: FieldSpec, version: number): boolean =>
  spec.tag !== undefined && version >= spec.tag.first;

/** Fills in the default of every missing field, as if the struct had been decoded. */
export function structWithDefaults(shape: Shape, draft: unknown): unknown {
  const given = draft as Readonly<Record<string, unknown>> & KeepsUnknownTags;
  const value: Record<string, unknown> = {};
  for (const name in shape) {
    const { spec } = shape[name] as Shape[string];
    const part = given[name];
    value[name] = part === undefined ? defaultOf(spec) : completeValue(spec.type, part);
  }
  return given.unknownTags === undefined ? value : { ...value, unknownTags: given.unknownTags };
}

export function defaultOf(spec: FieldSpec): unknown {
  if (spec.explicitDefault !== undefined) return spec.explicitDefault.value;
  switch (spec.type.kind) {
    case 'bool':
      return false;
    case 'bigint64':
      return 0n;
    case 'uuid':
      return 'AAAAAAAAAAAAAAAAAAAAAA';
    case 'string':
      return '';
    case 'bytes':
      return NO_BYTES;
    case 'records':
      return null;
    case 'array':
      return NO_ELEMENTS;
    case 'struct':
      return defaultStruct(spec.type.shape);
    default:
      return 0;
  }
}

export const NO_BYTES = Buffer.alloc(0);
const NO_ELEMENTS: readonly never[] = Object.freeze([]);

const defaultStructs = new WeakMap<Shape, unknown>();

/** Returns the same object for the same shape, so that the encoder recognizes it quickly. */
function defaultStruct(shape: Shape): unknown {
  if (defaultStructs.has(shape)) return defaultStructs.get(shape);
  const value: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(shape)) value[name] = defaultOf(field.spec);
  // Frozen because many messages share this object.
  defaultStructs.set(shape, Object.freeze(value));
  return value;
}

function completeValue(type: FieldType, value: unknown): unknown {
  if (value === null) return null;
  if (type.kind === 'struct') return structWithDefaults(type.shape, value);
  if (type.kind !== 'array' || type.element.kind !== 'struct') return value;
  const { shape } = type.element;
  return (value as readonly unknown[]).map((element) => structWithDefaults(shape, element));
}

function specOf(type: FieldType): FieldSpec {
  return {
    type,
    versions: ALWAYS,
    nullable: undefined,
    tag: undefined,
    explicitDefault: undefined,
    isIgnorable: false,
    isInflexible: false,
    isTruncated: false,
    isText: false,
    maxLength: undefined,
  };
}

function scalar<Out, In = Out>(kind: ScalarKind): Field<Out, In, 'required'> {
  return new SchemaField<Out, In, 'required'>(specOf({ kind }));
}

const isField = (value: AnyField | Shape): value is AnyField => value instanceof SchemaField;
