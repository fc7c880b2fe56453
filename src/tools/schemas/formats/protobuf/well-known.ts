/**
 * The messages that have a short form in JSON: those of Protobuf's JSON mapping, and Confluent's
 * decimal. `Any` is in `data.ts`, because it holds another message.
 */
import { protoCamelCase, protoSnakeCase } from '@bufbuild/protobuf/reflect';
import type { LogicalKind } from '../../../../base/value-types';
import { bytesOfDecimal, decimalOf, digitsOf, formatDecimalBytes, unscaledOf } from '../decimal';
import { type Json, JsonNumber, type JsonObject } from '../json';
import { bytesAsJson, bytesOfJson, isoTime, timeOfJson } from '../values';

export interface ShortForm {
  /** Without it, the form is that of the only field. */
  readonly kind?: LogicalKind | 'string' | 'any';
  readonly expected: string;
  /** Undefined if the fields have no short form. They are then shown as they are. */
  shorten(fields: JsonObject): Json | undefined;
  /** Undefined if the value is not a short form. */
  expand(value: Json): Record<string, Json> | undefined;
}

/** A timestamp is in the years 1 to 9999. */
const MIN_SECONDS = -62_135_596_800;
const MAX_SECONDS = 253_402_300_799;
const DURATION = /^(-?)(\d{1,12})(?:\.(\d{1,9}))?s$/;

const asNumber = (value: number | bigint): JsonNumber => new JsonNumber(String(value));
const numberIn = (fields: JsonObject, name: string): number => {
  const value = fields.get(name);
  return value instanceof JsonNumber ? Number(value.text) : Number.NaN;
};
/** The mapping requires 0, 3, 6 or 9 digits. */
const fractionOf = (nanos: number): string =>
  `.${String(nanos).padStart(9, '0')}`.replace(/\.?(000)+$/, '');
const isInRange = (seconds: number): boolean => seconds >= MIN_SECONDS && seconds <= MAX_SECONDS;

const timestamp: ShortForm = {
  kind: 'timestamp',
  expected: 'a time such as "2026-12-27T10:00:00Z"',
  shorten(fields) {
    const [seconds, nanos] = [numberIn(fields, 'seconds'), numberIn(fields, 'nanos')];
    const isValid = isInRange(seconds) && nanos >= 0 && nanos < 1e9;
    return isValid ? `${isoTime(seconds)}${fractionOf(nanos)}Z` : undefined;
  },
  expand(value) {
    const time = timeOfJson(value);
    if (time === undefined || time.zone === '') return undefined;
    const nanos = unscaledOf(time.fraction, 9);
    if (nanos === undefined || !isInRange(time.seconds)) return undefined;
    return { seconds: asNumber(time.seconds), nanos: asNumber(nanos) };
  },
};

const duration: ShortForm = {
  kind: 'duration',
  expected: 'a duration such as "1.5s"',
  shorten(fields) {
    const [seconds, nanos] = [numberIn(fields, 'seconds'), numberIn(fields, 'nanos')];
    const isValid = Math.abs(seconds) < 1e12 && Math.abs(nanos) < 1e9 && seconds * nanos >= 0;
    const sign = seconds < 0 || nanos < 0 ? '-' : '';
    return isValid ? `${sign}${Math.abs(seconds)}${fractionOf(Math.abs(nanos))}s` : undefined;
  },
  expand(value) {
    const [, sign, seconds, fraction = ''] =
      (typeof value === 'string' && DURATION.exec(value)) || [];
    if (seconds === undefined) return undefined;
    return { seconds: `${sign}${seconds}`, nanos: `${sign}${fraction.padEnd(9, '0')}` };
  },
};

const fieldMask: ShortForm = {
  kind: 'string',
  expected: 'paths such as "user.displayName,photo"',
  shorten(fields) {
    const paths = [fields.get('paths')].flat().map(String);
    const isExact = (path: string) =>
      /^[\w.]+$/.test(path) && protoSnakeCase(protoCamelCase(path)) === path;
    return paths.every(isExact) ? paths.map(protoCamelCase).join() : undefined;
  },
  expand: (value) =>
    typeof value === 'string'
      ? { paths: value.match(/[^,]+/g)?.map(protoSnakeCase) ?? [] }
      : undefined,
};

/** `value` is the unscaled number in two's complement. */
const decimal: ShortForm = {
  kind: 'decimal',
  expected: 'a decimal number such as "12.50"',
  shorten(fields) {
    const bytes = bytesOfJson(fields.get('value') ?? null);
    const scale = numberIn(fields, 'scale');
    if (bytes === undefined || Number.isNaN(scale)) return undefined;
    return formatDecimalBytes(bytes.length === 0 ? Buffer.of(0) : bytes, scale);
  },
  expand(value) {
    const number = decimalOf(value);
    if (number === undefined) return undefined;
    const { unscaled, scale } = number;
    return {
      value: bytesAsJson(bytesOfDecimal(unscaled)),
      precision: asNumber(digitsOf(unscaled).length),
      scale: asNumber(scale),
    };
  },
};

const anyValue: ShortForm = {
  kind: 'any',
  expected: 'any value',
  shorten: (fields) => [...fields.values()][0] ?? null,
  expand(value) {
    if (value === null) return { null_value: null };
    if (value instanceof JsonNumber) return { number_value: value };
    if (typeof value === 'string') return { string_value: value };
    if (typeof value === 'boolean') return { bool_value: value };
    return Array.isArray(value) ? { list_value: value } : { struct_value: value };
  },
};

const onlyField = (name: string): ShortForm => ({
  expected: `a value for its field ${name}`,
  shorten: (fields) => fields.get(name),
  expand: (value) => ({ [name]: value }),
});

const WRAPPERS = 'Double Float Int64 UInt64 Int32 UInt32 Bool String Bytes'.split(' ');

export const SHORT_FORMS: ReadonlyMap<string, ShortForm> = new Map([
  ['google.protobuf.Timestamp', timestamp],
  ['google.protobuf.Duration', duration],
  ['google.protobuf.FieldMask', fieldMask],
  ['google.protobuf.Value', anyValue],
  ['google.protobuf.Struct', onlyField('fields')],
  ['google.protobuf.ListValue', onlyField('values')],
  ...WRAPPERS.map((name) => [`google.protobuf.${name}Value`, onlyField('value')] as const),
  ['confluent.type.Decimal', decimal],
]);
