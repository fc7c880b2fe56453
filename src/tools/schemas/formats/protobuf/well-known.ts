/**
 * The messages that have a short form in JSON, such as a string for a timestamp. They are those of
 * Protobuf's JSON mapping (https://protobuf.dev/programming-guides/json/), and Confluent's decimal.
 * The encoder and the decoder convert `Any` themselves, because it holds another message.
 */
import type { DescMessage, FileRegistry } from '@bufbuild/protobuf';
import { protoCamelCase, protoSnakeCase } from '@bufbuild/protobuf/reflect';
import type { LogicalKind } from '../../../../base/value-types';
import {
  formatDecimalBytes,
  printDigits,
  readDecimalJson,
  readUnscaledJson,
  toTwosComplement,
} from '../decimal';
import { type Json, JsonNumber, type JsonObject } from '../json';
import { formatIsoTime, readBytesJson, readTimeJson, toBytesJson } from '../values';

/**
 * Converts between a message's fields and its short form. A schema can redefine a well-known type,
 * so the usual fields can be missing or have other types.
 */
interface ShortForm {
  /** Tells searches what the short form means. Only wrappers omit it, as their field decides. */
  readonly kind?: LogicalKind | 'string' | 'any';
  /** Names the valid values in an error message. */
  readonly description: string;
  /** Returns the short form, which can be null, or undefined if it cannot express the fields. */
  shorten(fields: JsonObject): Json | undefined;
  /** Returns the fields for a short form, or undefined if the JSON is not in that form. */
  expand(json: Json): Record<string, Json> | undefined;
}

export const ANY_TYPE_NAME = 'google.protobuf.Any';
export const NULL_TYPE_NAME = 'google.protobuf.NullValue';
export const VALUE_TYPE_NAME = 'google.protobuf.Value';

const NANOS_DIGITS = 9;
const NANOS_PER_SECOND = 1e9;
/** A timestamp is in the years 1 to 9999. */
const MIN_TIMESTAMP_SECONDS = -62_135_596_800;
const MAX_TIMESTAMP_SECONDS = 253_402_300_799;
const DURATION_TEXT = /^(?<sign>-?)(?<seconds>\d{1,12})(?:\.(?<fraction>\d{1,9}))?s$/;
/** This is the most that `DURATION_TEXT` can read back. */
const MAX_DURATION_SECONDS = 999_999_999_999;
const FIELD_PATH = /^[\w.]+$/;

const TIMESTAMP: ShortForm = {
  kind: 'timestamp',
  description: 'a time such as "2026-12-27T10:00:00Z"',
  shorten(fields) {
    const seconds = getNumber(fields, 'seconds');
    const nanos = getNumber(fields, 'nanos');
    if (seconds === undefined || nanos === undefined) return undefined;
    if (!isInTimestampRange(seconds) || nanos < 0 || nanos >= NANOS_PER_SECOND) return undefined;
    // A Date can hold every time in that range, so `formatIsoTime` has a result.
    return `${formatIsoTime(seconds)}${formatFraction(nanos)}Z`;
  },
  expand(json) {
    const time = readTimeJson(json);
    if (time === undefined || time.zone === '') return undefined;
    const nanos = readUnscaledJson(time.fraction, NANOS_DIGITS);
    if (nanos === undefined || !isInTimestampRange(time.seconds)) return undefined;
    return { seconds: toJsonNumber(time.seconds), nanos: toJsonNumber(nanos) };
  },
};

const DURATION: ShortForm = {
  kind: 'duration',
  description: 'a duration such as "1.5s"',
  shorten(fields) {
    const seconds = getNumber(fields, 'seconds');
    const nanos = getNumber(fields, 'nanos');
    if (seconds === undefined || nanos === undefined) return undefined;
    const isInRange =
      Math.abs(seconds) <= MAX_DURATION_SECONDS && Math.abs(nanos) < NANOS_PER_SECOND;
    const hasMixedSigns = seconds * nanos < 0;
    if (!isInRange || hasMixedSigns) return undefined;

    const sign = seconds < 0 || nanos < 0 ? '-' : '';
    return `${sign}${Math.abs(seconds)}${formatFraction(Math.abs(nanos))}s`;
  },
  expand(json) {
    const parts = typeof json === 'string' ? DURATION_TEXT.exec(json)?.groups : undefined;
    if (parts === undefined) return undefined;
    const { sign, seconds, fraction = '' } = parts;
    // The encoder accepts integers in strings.
    return { seconds: `${sign}${seconds}`, nanos: `${sign}${fraction.padEnd(NANOS_DIGITS, '0')}` };
  },
};

const FIELD_MASK: ShortForm = {
  kind: 'string',
  description: 'paths such as "user.displayName,photo"',
  shorten(fields) {
    const paths = fields.get('paths');
    if (!Array.isArray(paths) || !paths.every((path) => typeof path === 'string')) return undefined;
    return paths.every(isReversiblePath) ? paths.map(protoCamelCase).join(',') : undefined;
  },
  expand(json) {
    if (typeof json !== 'string') return undefined;
    const paths = json.split(',').filter((path) => path !== '');
    return { paths: paths.map(protoSnakeCase) };
  },
};

/** Its field `value` is the unscaled number in two's complement, where no bytes mean zero. */
const DECIMAL: ShortForm = {
  kind: 'decimal',
  description: 'a decimal number such as "12.50"',
  shorten(fields) {
    const value = fields.get('value');
    const bytes = value === undefined ? undefined : readBytesJson(value);
    const scale = getNumber(fields, 'scale');
    if (bytes === undefined || scale === undefined) return undefined;
    return formatDecimalBytes(bytes.length === 0 ? Buffer.of(0) : bytes, scale);
  },
  expand(json) {
    const decimal = readDecimalJson(json);
    if (decimal === undefined) return undefined;
    return {
      value: toBytesJson(toTwosComplement(decimal.unscaled)),
      precision: toJsonNumber(printDigits(decimal.unscaled).length),
      scale: toJsonNumber(decimal.scale),
    };
  },
};

/** Its fields form a oneof, with one field for each kind of JSON value. */
const VALUE: ShortForm = {
  kind: 'any',
  description: 'any value',
  shorten(fields) {
    const [value] = fields.values();
    // A `Value` in which no field is set also shows as null.
    return value ?? null;
  },
  expand(json) {
    if (json === null) return { null_value: null };
    if (json instanceof JsonNumber) return { number_value: json };
    if (typeof json === 'string') return { string_value: json };
    if (typeof json === 'boolean') return { bool_value: json };
    return Array.isArray(json) ? { list_value: json } : { struct_value: json };
  },
};

const SCALAR_WRAPPER = createWrapperForm('value');

/** The short forms by the full names of their messages. */
export const SHORT_FORMS: ReadonlyMap<string, ShortForm> = new Map([
  ['google.protobuf.Timestamp', TIMESTAMP],
  ['google.protobuf.Duration', DURATION],
  ['google.protobuf.FieldMask', FIELD_MASK],
  [VALUE_TYPE_NAME, VALUE],
  ['google.protobuf.Struct', createWrapperForm('fields')],
  ['google.protobuf.ListValue', createWrapperForm('values')],
  ['google.protobuf.DoubleValue', SCALAR_WRAPPER],
  ['google.protobuf.FloatValue', SCALAR_WRAPPER],
  ['google.protobuf.Int64Value', SCALAR_WRAPPER],
  ['google.protobuf.UInt64Value', SCALAR_WRAPPER],
  ['google.protobuf.Int32Value', SCALAR_WRAPPER],
  ['google.protobuf.UInt32Value', SCALAR_WRAPPER],
  ['google.protobuf.BoolValue', SCALAR_WRAPPER],
  ['google.protobuf.StringValue', SCALAR_WRAPPER],
  ['google.protobuf.BytesValue', SCALAR_WRAPPER],
  ['confluent.type.Decimal', DECIMAL],
]);

/** Whether an `Any` has this message under `value`, instead of its fields beside `@type`. */
export function isBoxedInAny({ typeName }: DescMessage): boolean {
  return typeName === ANY_TYPE_NAME || SHORT_FORMS.has(typeName);
}

/** Returns the message for a type URL like `type.googleapis.com/shop.Order`, if it is known. */
export function findMessageByUrl(registry: FileRegistry, url: Json): DescMessage | undefined {
  if (typeof url !== 'string') return undefined;
  return registry.getMessage(url.slice(url.lastIndexOf('/') + 1));
}

/** The short form of a wrapper is the value of its only field. */
function createWrapperForm(fieldName: string): ShortForm {
  return {
    description: `a value for its field ${fieldName}`,
    shorten: (fields) => fields.get(fieldName),
    expand: (json) => ({ [fieldName]: json }),
  };
}

/** Drops trailing zeros in groups of three, because the mapping requires 0, 3, 6 or 9 digits. */
function formatFraction(nanos: number): string {
  if (nanos === 0) return '';
  const digits = String(nanos).padStart(NANOS_DIGITS, '0');
  return `.${digits.replace(/(000)+$/, '')}`;
}

function isInTimestampRange(seconds: number): boolean {
  return seconds >= MIN_TIMESTAMP_SECONDS && seconds <= MAX_TIMESTAMP_SECONDS;
}

/** Whether the encoder would get the same path back from the short form of a field mask. */
function isReversiblePath(path: string): boolean {
  return FIELD_PATH.test(path) && protoSnakeCase(protoCamelCase(path)) === path;
}

function getNumber(fields: JsonObject, name: string): number | undefined {
  const value = fields.get(name);
  return value instanceof JsonNumber ? Number(value.text) : undefined;
}

function toJsonNumber(value: number | bigint): JsonNumber {
  return new JsonNumber(String(value));
}
