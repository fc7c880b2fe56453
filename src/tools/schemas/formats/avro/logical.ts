/**
 * Avro's logical types in JSON. A value that has no such form, for example a timestamp after the
 * year 275760, stays a number or bytes, and the encoder accepts those too.
 */

import { formatUuid, UUID_PATTERN } from '../../../../base/format-uuid';
import type { ScalarForm } from '../../../../base/value-types';
import {
  bytesOfDecimal,
  decimalOf,
  digitsOf,
  formatDecimalBytes,
  MAX_DIGITS,
  unscaledOf,
} from '../decimal';
import { isObject, type Json } from '../json';
import { isoTime, timeOfJson } from '../values';
import { integerOf, varint, varintAt } from './numbers';
import type { Type } from './types';

export interface Logical<Raw> {
  readonly form: ScalarForm;
  /** Completes the sentence "The field must be". */
  readonly expected: string;
  /** Returns a string, or an object for JSON. */
  show(raw: Raw): string | object | undefined;
  read(value: Json): Raw | undefined;
}

const DURATION_PARTS = ['months', 'days', 'milliseconds'];

/** `digits` is the number of digits after the seconds. `zone` is empty for local times. */
function timestamp(digits: number, zone: 'Z' | ''): Logical<bigint> {
  const perSecond = 10n ** BigInt(digits);
  return {
    form: { kind: zone === '' ? 'local timestamp' : 'timestamp', scale: digits },
    expected: `a time like "2026-12-27T10:00:00.${'0'.repeat(digits)}${zone}"`,
    show(raw) {
      const fraction = ((raw % perSecond) + perSecond) % perSecond;
      const seconds = isoTime(Number((raw - fraction) / perSecond));
      return seconds && `${seconds}.${String(fraction).padStart(digits, '0')}${zone}`;
    },
    read(value) {
      const time = timeOfJson(value);
      if (time === undefined) return undefined;
      // A Date of JavaScript has a Z in JSON, even if it is meant as a local time.
      const hasRightZone = zone === '' ? ['', 'Z'].includes(time.zone) : time.zone !== '';
      const part = unscaledOf(time.fraction, digits);
      if (!hasRightZone || part === undefined) return undefined;
      return BigInt(time.seconds) * perSecond + part;
    },
  };
}

function timeOfDay(digits: number): Logical<bigint> {
  const day = '1970-01-01T';
  const local = timestamp(digits, '');
  const perDay = 86_400n * 10n ** BigInt(digits);
  return {
    form: { kind: 'time of day', scale: digits },
    expected: `a time of day like "10:00:00.${'0'.repeat(digits)}"`,
    show: (raw) =>
      raw >= 0n && raw < perDay ? String(local.show(raw)).slice(day.length) : undefined,
    read: (value) => (typeof value === 'string' ? local.read(day + value) : undefined),
  };
}

const SECONDS = timestamp(0, '');
const date: Logical<bigint> = {
  form: { kind: 'date' },
  expected: 'a date like "2026-12-27"',
  show: (raw) => isoTime(Number(raw) * 86_400)?.split('T')[0],
  read(value) {
    if (typeof value !== 'string') return undefined;
    const seconds = SECONDS.read(value.includes('T') ? value : `${value}T00:00`);
    return seconds !== undefined && seconds % 86_400n === 0n ? seconds / 86_400n : undefined;
  },
};

const OF_INTEGERS = new Map([
  ['int date', date],
  ['int time-millis', timeOfDay(3)],
  ['long time-micros', timeOfDay(6)],
  ...Object.entries({ millis: 3, micros: 6, nanos: 9 }).flatMap(([unit, digits]) => [
    [`long timestamp-${unit}`, timestamp(digits, 'Z')] as const,
    [`long local-timestamp-${unit}`, timestamp(digits, '')] as const,
  ]),
]);

function decimal({ custom }: Type, size: number | undefined): Logical<Buffer> | undefined {
  const precision = Number(integerOf(custom.get('precision'), 32));
  const scale = custom.has('scale') ? Number(integerOf(custom.get('scale'), 32)) : 0;
  const room = Math.log10(2) * (8 * (size ?? Infinity) - 1);
  if (!(precision > 0 && precision <= room && scale >= 0 && scale <= precision)) return undefined;
  return {
    form: { kind: 'decimal', scale, wholeDigits: precision - scale },
    expected: `a decimal with at most ${precision} digits, ${scale} of them after the point`,
    show: (raw) => formatDecimalBytes(raw, scale),
    read(value) {
      const unscaled = unscaledOf(value, scale);
      if (unscaled === undefined || (size ?? 0) > MAX_DIGITS) return undefined;
      const fits = digitsOf(unscaled).length <= precision;
      return fits ? bytesOfDecimal(unscaled, size) : undefined;
    },
  };
}

/** Its bytes hold Avro again: the bytes of a decimal, and the scale as an int. */
const bigDecimal: Logical<Buffer> = {
  form: { kind: 'decimal' },
  expected: 'a decimal like "12.50"',
  show(raw) {
    const length = varintAt(raw, 0, 32);
    if (length === undefined || length.value < 0n) return undefined;
    const end = length.end + Number(length.value);
    const scale = varintAt(raw, end, 32);
    if (scale?.end !== raw.length) return undefined;
    return formatDecimalBytes(raw.subarray(length.end, end), Number(scale.value));
  },
  read(value) {
    const given = decimalOf(value);
    if (given === undefined) return undefined;
    const bytes = bytesOfDecimal(given.unscaled);
    return Buffer.concat([varint(bytes.length), bytes, varint(given.scale)]);
  },
};

const uuid: Logical<Buffer> = {
  form: { kind: 'UUID' },
  expected: 'a UUID',
  show: formatUuid,
  read: (value) =>
    typeof value === 'string' && UUID_PATTERN.test(value)
      ? Buffer.from(value.replaceAll('-', ''), 'hex')
      : undefined,
};

const duration: Logical<Buffer> = {
  form: { kind: 'any' },
  expected: 'a duration like {"months":0,"days":1,"milliseconds":0}',
  show: (raw) => Object.fromEntries(DURATION_PARTS.map((key, i) => [key, raw.readUInt32LE(4 * i)])),
  read(value) {
    if (!isObject(value) || value.size !== DURATION_PARTS.length) return undefined;
    const bytes = Buffer.alloc(12);
    for (const [index, key] of DURATION_PARTS.entries()) {
      const part = integerOf(value.get(key), 33) ?? -1n;
      if (part < 0n) return undefined;
      bytes.writeUInt32LE(Number(part), 4 * index);
    }
    return bytes;
  },
};

/** As the specification says, a logical type that does not fit its type is ignored. */
export function logicalOfInteger({ kind, custom }: Type): Logical<bigint> | undefined {
  const name = custom.get('logicalType');
  return typeof name === 'string' ? OF_INTEGERS.get(`${kind} ${name}`) : undefined;
}

export function logicalOfBytes(type: Type): Logical<Buffer> | undefined {
  const name = type.custom.get('logicalType');
  const size = type.kind === 'fixed' ? type.size : undefined;
  if (size === undefined && type.kind !== 'bytes') return undefined;
  if (name === 'decimal') return decimal(type, size);
  if (name === 'big-decimal' && size === undefined) return bigDecimal;
  if (name === 'uuid' && size === 16) return uuid;
  return name === 'duration' && size === 12 ? duration : undefined;
}

export const isUuidString = ({ kind, custom }: Type): boolean =>
  kind === 'string' && custom.get('logicalType') === 'uuid';
