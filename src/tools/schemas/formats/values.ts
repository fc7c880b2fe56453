/** JSON encodings of bytes, floats and times for Avro and Protobuf, and field paths for errors. */
import { compareNumbers } from '../../../base/json-tokens';
import { wallMs } from '../../../base/times';
import { toDate } from '../../../platform/clock/to-date';
import { DataError } from './format';
import { isObject, type Json, JsonNumber, printJson } from './json';

const BASE64 = /^[\w+/-]*={0,2}$/;
const TIME =
  /^((?:\d{4}|[+-]\d{6})-\d\d-\d\dT\d\d:\d\d)(?:(:\d\d)(?:\.(\d+))?)?(Z|[+-]\d\d:\d\d)?$/;
/** The range of a Date. */
const MAX_TIME_MS = 8.64e15;
const MAX_SHOWN_LENGTH = 60;
const MAX_LISTED = 10;

/** A string could be mistaken for text. The control API writes bytes in the same way. */
export const bytesAsJson = (bytes: Uint8Array): Json =>
  new Map([['$base64', Buffer.from(bytes).toString('base64')]]);

/** The inverse of `bytesAsJson`. Undefined for any other value. */
export function bytesOfJson(value: Json): Buffer | undefined {
  const text = isObject(value) && value.size === 1 ? value.get('$base64') : undefined;
  return typeof text === 'string' && BASE64.test(text) ? Buffer.from(text, 'base64') : undefined;
}

/** Undefined if the string has a lone surrogate, for which UTF-8 has no bytes. */
export const utf8Of = (text: string): Buffer | undefined =>
  /\p{Surrogate}/u.test(text) ? undefined : Buffer.from(text);

/** Readers take a long run of digits for a 64-bit integer, so large numbers get an exponent. */
export function floatAsJson(number: number): Json {
  if (!Number.isFinite(number)) return String(number);
  if (Object.is(number, -0)) return new JsonNumber('-0');
  return new JsonNumber(Math.abs(number) < 2 ** 53 ? String(number) : number.toExponential());
}

/** The inverse of `floatAsJson`. A float has the digits of 0.1, but not those of 16777217. */
export function floatOfJson(value: Json, kind: 'float' | 'double'): number | undefined {
  if (value === 'NaN' || value === 'Infinity' || value === '-Infinity') return Number(value);
  if (!(value instanceof JsonNumber)) return undefined;
  const { text } = value;
  const stored = kind === 'float' ? Math.fround(Number(text)) : Number(text);
  const digits = /[1-9](?:[\d.]*[1-9])?/.exec(text.replace(/e.*/i, ''))?.[0].replace('.', '');
  const rounded = stored.toPrecision(Math.min(digits?.length ?? 1, 100));
  const isExact = compareNumbers(rounded, text) === 0 || compareNumbers(`${stored}`, text) === 0;
  return isExact ? stored : undefined;
}

/** Like `2026-12-27T10:00:00`, in UTC. Undefined outside the range of a Date. */
export function isoTime(seconds: number): string | undefined {
  const ms = seconds * 1000;
  return Math.abs(ms) <= MAX_TIME_MS ? toDate(wallMs(ms)).toISOString().slice(0, -5) : undefined;
}

/** Reads ISO 8601. `fraction` is like `0.25`. Without a zone, `seconds` count as if it were UTC. */
export function timeOfJson(value: Json) {
  const [, start, end = ':00', digits = '0', zone = ''] =
    (typeof value === 'string' && TIME.exec(value)) || [];
  const local = `${start}${end}`;
  const seconds = Date.parse(local + (zone || 'Z')) / 1000;
  // Date.parse takes February 30 for a day in March.
  if (Number.isNaN(seconds) || isoTime(Date.parse(`${local}Z`) / 1000) !== local) return undefined;
  return { seconds, fraction: `0.${digits}`, zone };
}

/** A path is like `items[0].price`. It is empty for the whole value. */
export function pathTo(path: string, step: string | number): string {
  if (typeof step === 'number') return `${path}[${step}]`;
  return path === '' ? step : `${path}.${step}`;
}

/** The subject of an error message. */
export const fieldAt = (path: string): string => (path === '' ? 'The value' : `The field ${path}`);

export const listed = (words: readonly string[], between = ', '): string =>
  words.slice(0, MAX_LISTED).join(between) + (words.length > MAX_LISTED ? ' …' : '');

/** `expected` is like `a string`. */
export function mismatch(path: string, expected: string, value: Json | undefined): DataError {
  const subject = fieldAt(path);
  if (value === undefined) return new DataError(`${subject} is missing. It must be ${expected}.`);
  const text = printJson(value);
  const shown = text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text;
  return new DataError(`${subject} must be ${expected}, but is ${shown}.`);
}
