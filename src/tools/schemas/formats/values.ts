/**
 * What the formats share to convert a field: the JSON forms of bytes, floats and times, and the
 * errors for a field whose JSON does not fit.
 */
import { compareNumbers } from '../../../base/json-tokens';
import { wallMs } from '../../../base/times';
import { toDate } from '../../../platform/clock/to-date';
import { abbreviate, DataError } from './format';
import { isObject, type Json, JsonNumber, printJson } from './json';

/** Matches base64 in the standard or the URL-safe alphabet, without checking its length. */
const BASE64 = /^[\w+/-]*={0,2}$/;
/** With the flag `u`, a valid pair is one code point, so this matches only half of a pair. */
const LONE_SURROGATE = /\p{Surrogate}/u;
const NON_FINITE_NAMES: readonly Json[] = ['NaN', 'Infinity', '-Infinity'];
const EXPONENT = /e.*/i;
/** Matches a number from its first to its last digit that is not zero. */
const SIGNIFICANT_DIGITS = /[1-9](?:[\d.]*[1-9])?/;
/** The most digits that `toPrecision` supports. */
const MAX_PRECISION = 100;

const ISO_DATE = /(?<date>(?:\d{4}|[+-]\d{6})-\d\d-\d\d)/;
const ISO_CLOCK = /(?<hour>\d\d):(?<minute>\d\d)(?::(?<second>\d\d)(?:\.(?<fraction>\d+))?)?/;
const ISO_ZONE = /(?<zone>Z|[+-]\d\d:\d\d)?/;
const ISO_TIME = new RegExp(`^${ISO_DATE.source}T${ISO_CLOCK.source}${ISO_ZONE.source}$`);
/** A Date can be this far from 1970. */
const MAX_TIME_MS = 8.64e15;

const MAX_QUOTED_LENGTH = 60;
const MAX_LIST_ITEMS = 10;

interface ParsedTime {
  /** The whole seconds since 1970. A time without a zone counts as UTC. */
  readonly seconds: number;
  /** The rest of the second, such as `0.25`. */
  readonly fraction: string;
  /** `Z`, an offset such as `+01:00`, or an empty string. */
  readonly zone: string;
}

/** Writes bytes as `{"$base64": …}`, like the control API. A bare string would look like text. */
export function toBytesJson(bytes: Uint8Array): Json {
  return new Map([['$base64', Buffer.from(bytes).toString('base64')]]);
}

/** Reads `{"$base64": …}`. Returns undefined for any other value. */
export function readBytesJson(value: Json): Buffer | undefined {
  const text = isObject(value) && value.size === 1 ? value.get('$base64') : undefined;
  return typeof text === 'string' && BASE64.test(text) ? Buffer.from(text, 'base64') : undefined;
}

/** Encodes a string. Returns undefined if it has a lone surrogate, which UTF-8 cannot express. */
export function encodeUtf8(text: string): Buffer | undefined {
  return LONE_SURROGATE.test(text) ? undefined : Buffer.from(text);
}

/** Writes a float as a number, or as a string if it is NaN or infinite. */
export function toFloatJson(number: number): Json {
  if (!Number.isFinite(number)) return String(number);
  if (Object.is(number, -0)) return new JsonNumber('-0');
  // Readers take a long run of digits for a 64-bit integer, so large numbers get an exponent.
  const isLarge = Math.abs(number) > Number.MAX_SAFE_INTEGER;
  return new JsonNumber(isLarge ? number.toExponential() : String(number));
}

/**
 * Reads a float or a double. Returns undefined for any other value, and if storing the number would
 * change one of its digits. For example, a float keeps those of 0.1, but not those of 16777217.
 */
export function readFloatJson(value: Json, kind: 'float' | 'double'): number | undefined {
  if (NON_FINITE_NAMES.includes(value)) return Number(value);
  if (!(value instanceof JsonNumber)) return undefined;

  const { text } = value;
  const stored = kind === 'float' ? Math.fround(Number(text)) : Number(text);
  const rounded = stored.toPrecision(Math.min(countSignificantDigits(text), MAX_PRECISION));
  // `toPrecision` can round the last digit differently than the shortest form, so both count.
  const isExact = compareNumbers(rounded, text) === 0 || compareNumbers(String(stored), text) === 0;
  return isExact ? stored : undefined;
}

/** Zero counts as one digit. */
function countSignificantDigits(numberText: string): number {
  const mantissa = numberText.replace(EXPONENT, '');
  const digits = SIGNIFICANT_DIGITS.exec(mantissa)?.[0] ?? '0';
  return digits.replace('.', '').length;
}

/** Formats seconds since 1970 as `2026-12-27T10:00:00` in UTC, if a Date can hold them. */
export function formatIsoTime(seconds: number): string | undefined {
  const timeMs = seconds * 1000;
  if (Number.isNaN(timeMs) || Math.abs(timeMs) > MAX_TIME_MS) return undefined;
  return toDate(wallMs(timeMs)).toISOString().slice(0, -'.000Z'.length);
}

/** Reads a string in ISO 8601. Returns undefined for any other value, or an impossible date. */
export function readTimeJson(value: Json): ParsedTime | undefined {
  const parts = typeof value === 'string' ? ISO_TIME.exec(value)?.groups : undefined;
  if (parts === undefined) return undefined;

  const { date, hour, minute, second = '00', fraction = '0', zone = '' } = parts;
  const localTime = `${date}T${hour}:${minute}:${second}`;
  const seconds = Date.parse(localTime + (zone || 'Z')) / 1000;
  // Date.parse takes February 30 for a day in March.
  const isRealDate = formatIsoTime(Date.parse(`${localTime}Z`) / 1000) === localTime;
  if (Number.isNaN(seconds) || !isRealDate) return undefined;
  return { seconds, fraction: `0.${fraction}`, zone };
}

/** Appends a field's name or an index to a path such as `items[0].price`. The root's is empty. */
export function appendPath(path: string, step: string | number): string {
  if (typeof step === 'number') return `${path}[${step}]`;
  return path === '' ? step : `${path}.${step}`;
}

/** Names the field at `path`, as the subject of a sentence. */
export function describeFieldPath(path: string): string {
  return path === '' ? 'The value' : `The field ${path}`;
}

/** Joins the first few items for a message, and marks it if there are more. */
export function formatList(items: readonly string[], separator = ', '): string {
  const list = items.slice(0, MAX_LIST_ITEMS).join(separator);
  return items.length > MAX_LIST_ITEMS ? `${list} …` : list;
}

/** Creates the error for a wrong or missing value. `expected` is a phrase such as `a string`. */
export function createMismatchError(
  path: string,
  expected: string,
  value: Json | undefined,
): DataError {
  const field = describeFieldPath(path);
  if (value === undefined) return new DataError(`${field} is missing. It must be ${expected}.`);
  const quotedValue = abbreviate(printJson(value), MAX_QUOTED_LENGTH);
  return new DataError(`${field} must be ${expected}, but is ${quotedValue}.`);
}
