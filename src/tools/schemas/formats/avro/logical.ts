/**
 * Converts Avro's logical types, such as timestamps and decimals, to readable JSON and back. A
 * value that has no such form, like a timestamp after the year 275760, stays a number or bytes. As
 * the specification requires, a logical type that does not fit its underlying type is ignored.
 */
import { formatUuid, UUID_PATTERN } from '../../../../base/format-uuid';
import type { ScalarForm } from '../../../../base/value-types';
import {
  formatDecimalBytes,
  printDigits,
  readDecimalJson,
  readUnscaledJson,
  toTwosComplement,
} from '../decimal';
import { isObject, type Json, JsonNumber, type JsonObject } from '../json';
import { formatIsoTime, readTimeJson } from '../values';
import { decodeVarint, encodeVarint, parseInteger, prefixWithLength } from './numbers';
import type { Type } from './types';

/** Converts between the value of the underlying type (`Raw`) and its readable form. */
interface LogicalType<Raw, Readable extends Json = Json> {
  /** Tells searches what the readable form means. */
  readonly form: ScalarForm;
  /** Names the valid values in an error message, for example `a UUID`. */
  readonly description: string;
  /** Returns undefined if the value has no readable form. */
  toJson(raw: Raw): Readable | undefined;
  /** Returns undefined if the JSON is not in the readable form. */
  fromJson(json: Json): Raw | undefined;
}

const SECONDS_PER_DAY = 86_400n;
const FRACTION_DIGITS = { seconds: 0, millis: 3, micros: 6, nanos: 9 };
type TimeUnit = keyof typeof FRACTION_DIGITS;

/** Larger decimals are not encoded, because a hostile schema could pad one to gigabytes. */
const MAX_FIXED_DECIMAL_BYTES = 2000;
const UUID_BYTES = 16;
const UINT32_BYTES = 4;
const MAX_UINT32 = 2 ** 32 - 1;
/** A duration consists of these unsigned 32-bit integers. */
const DURATION_PARTS = ['months', 'days', 'milliseconds'];
const DURATION_BYTES = DURATION_PARTS.length * UINT32_BYTES;

const INT_TYPES = new Map([
  ['date', createDateType()],
  ['time-millis', createTimeOfDayType('millis')],
]);

const LONG_TYPES = new Map([
  ['time-micros', createTimeOfDayType('micros')],
  ['timestamp-millis', createTimestampType('timestamp', 'millis')],
  ['timestamp-micros', createTimestampType('timestamp', 'micros')],
  ['timestamp-nanos', createTimestampType('timestamp', 'nanos')],
  ['local-timestamp-millis', createTimestampType('local timestamp', 'millis')],
  ['local-timestamp-micros', createTimestampType('local timestamp', 'micros')],
  ['local-timestamp-nanos', createTimestampType('local timestamp', 'nanos')],
]);

/** Returns the logical type that changes the JSON of this type, if there is one. */
export function findLogicalType(type: Type): LogicalType<bigint> | LogicalType<Buffer> | undefined {
  return findIntegerLogicalType(type) ?? findBytesLogicalType(type);
}

/** Returns the logical type of an int or a long, if it has a valid one. */
export function findIntegerLogicalType(type: Type): LogicalType<bigint> | undefined {
  const name = type.properties.get('logicalType');
  if (typeof name !== 'string') return undefined;
  if (type.kind === 'int') return INT_TYPES.get(name);
  return type.kind === 'long' ? LONG_TYPES.get(name) : undefined;
}

/** Returns the logical type of a `bytes` or a `fixed`, if it has a valid one. */
export function findBytesLogicalType(type: Type): LogicalType<Buffer> | undefined {
  const name = type.properties.get('logicalType');
  if (type.kind === 'bytes') {
    if (name === 'decimal') return createDecimalType(type.properties);
    if (name === 'big-decimal') return BIG_DECIMAL;
  }
  if (type.kind === 'fixed') {
    if (name === 'decimal') return createDecimalType(type.properties, type.size);
    if (name === 'uuid' && type.size === UUID_BYTES) return UUID;
    if (name === 'duration' && type.size === DURATION_BYTES) return DURATION;
  }
  return undefined;
}

/** Whether the type is a string that must be a UUID. Such a string needs no conversion. */
export function isUuidString(type: Type): boolean {
  return type.kind === 'string' && type.properties.get('logicalType') === 'uuid';
}

/** The raw value counts ticks since 1970, where a tick is one `unit`. */
function createTimestampType(
  kind: 'timestamp' | 'local timestamp',
  unit: TimeUnit,
): LogicalType<bigint, string> {
  const digits = FRACTION_DIGITS[unit];
  const ticksPerSecond = 10n ** BigInt(digits);
  const isLocal = kind === 'local timestamp';
  const suffix = isLocal ? '' : 'Z';
  return {
    form: { kind, scale: digits },
    description: `a time like "2026-12-27T10:00:00.${'0'.repeat(digits)}${suffix}"`,
    toJson(ticks) {
      // The remainder is negative before 1970, but the fraction must count forward.
      const fraction = ((ticks % ticksPerSecond) + ticksPerSecond) % ticksPerSecond;
      const dateTime = formatIsoTime(Number((ticks - fraction) / ticksPerSecond));
      if (dateTime === undefined) return undefined;
      return `${dateTime}.${String(fraction).padStart(digits, '0')}${suffix}`;
    },
    fromJson(json) {
      const time = readTimeJson(json);
      if (time === undefined) return undefined;
      // A JavaScript Date has a Z in JSON, even if it is meant as a local time.
      const hasValidZone = isLocal ? time.zone === '' || time.zone === 'Z' : time.zone !== '';
      const fraction = readUnscaledJson(time.fraction, digits);
      if (!hasValidZone || fraction === undefined) return undefined;
      return BigInt(time.seconds) * ticksPerSecond + fraction;
    },
  };
}

/** A time of day has the same number as that local time on the first day of 1970. */
function createTimeOfDayType(unit: TimeUnit): LogicalType<bigint> {
  const datePrefix = '1970-01-01T';
  const timestamp = createTimestampType('local timestamp', unit);
  const digits = FRACTION_DIGITS[unit];
  const ticksPerDay = SECONDS_PER_DAY * 10n ** BigInt(digits);
  return {
    form: { kind: 'time of day', scale: digits },
    description: `a time of day like "10:00:00.${'0'.repeat(digits)}"`,
    toJson(ticks) {
      if (ticks < 0n || ticks >= ticksPerDay) return undefined;
      return timestamp.toJson(ticks)?.slice(datePrefix.length);
    },
    fromJson(json) {
      return typeof json === 'string' ? timestamp.fromJson(datePrefix + json) : undefined;
    },
  };
}

/** The user may also give a date as a timestamp at midnight. */
function createDateType(): LogicalType<bigint> {
  const timestamp = createTimestampType('local timestamp', 'seconds');
  return {
    form: { kind: 'date' },
    description: 'a date like "2026-12-27"',
    toJson(days) {
      return formatIsoTime(Number(days * SECONDS_PER_DAY))?.split('T')[0];
    },
    fromJson(json) {
      if (typeof json !== 'string') return undefined;
      const seconds = timestamp.fromJson(json.includes('T') ? json : `${json}T00:00`);
      if (seconds === undefined || seconds % SECONDS_PER_DAY !== 0n) return undefined;
      return seconds / SECONDS_PER_DAY;
    },
  };
}

/** Returns undefined for an invalid precision or scale. Only a `fixed` has a `fixedSize`. */
function createDecimalType(
  properties: JsonObject,
  fixedSize?: number,
): LogicalType<Buffer> | undefined {
  const precision = readIntProperty(properties, 'precision');
  const scale = properties.has('scale') ? readIntProperty(properties, 'scale') : 0;
  if (precision === undefined || scale === undefined) return undefined;

  // One bit of a `fixed` holds the sign.
  const magnitudeBits = fixedSize === undefined ? Infinity : 8 * fixedSize - 1;
  const maxPrecision = Math.log10(2) * magnitudeBits;
  const isValid = precision > 0 && precision <= maxPrecision && scale >= 0 && scale <= precision;
  if (!isValid) return undefined;

  return {
    form: { kind: 'decimal', scale, wholeDigits: precision - scale },
    description: `a decimal with at most ${precision} digits, ${scale} of them after the point`,
    toJson: (bytes) => formatDecimalBytes(bytes, scale),
    fromJson(json) {
      if (fixedSize !== undefined && fixedSize > MAX_FIXED_DECIMAL_BYTES) return undefined;
      const unscaled = readUnscaledJson(json, scale);
      if (unscaled === undefined || printDigits(unscaled).length > precision) return undefined;
      return toTwosComplement(unscaled, fixedSize);
    },
  };
}

function readIntProperty(properties: JsonObject, key: string): number | undefined {
  const integer = parseInteger(properties.get(key), 'int');
  return integer === undefined ? undefined : Number(integer);
}

/** The bytes hold two more Avro values: the unscaled number as `bytes`, and the scale as an int. */
const BIG_DECIMAL: LogicalType<Buffer> = {
  form: { kind: 'decimal' },
  description: 'a decimal like "12.50"',
  toJson(bytes) {
    const length = decodeVarint(bytes, 0, 'int');
    if (length === undefined || length.value < 0n) return undefined;
    const unscaledEnd = length.end + Number(length.value);
    const scale = decodeVarint(bytes, unscaledEnd, 'int');
    if (scale?.end !== bytes.length) return undefined;
    return formatDecimalBytes(bytes.subarray(length.end, unscaledEnd), Number(scale.value));
  },
  fromJson(json) {
    const decimal = readDecimalJson(json);
    if (decimal === undefined) return undefined;
    const unscaledBytes = prefixWithLength(toTwosComplement(decimal.unscaled));
    return Buffer.concat([unscaledBytes, encodeVarint(decimal.scale)]);
  },
};

const UUID: LogicalType<Buffer> = {
  form: { kind: 'UUID' },
  description: 'a UUID',
  toJson: formatUuid,
  fromJson(json) {
    if (typeof json !== 'string' || !UUID_PATTERN.test(json)) return undefined;
    return Buffer.from(json.replaceAll('-', ''), 'hex');
  },
};

const DURATION: LogicalType<Buffer> = {
  form: { kind: 'any' },
  description: 'a duration like {"months":0,"days":1,"milliseconds":0}',
  toJson(bytes) {
    const json: JsonObject = new Map();
    for (const [index, name] of DURATION_PARTS.entries()) {
      const part = bytes.readUInt32LE(index * UINT32_BYTES);
      json.set(name, new JsonNumber(String(part)));
    }
    return json;
  },
  fromJson(json) {
    if (!isObject(json) || json.size !== DURATION_PARTS.length) return undefined;
    const bytes = Buffer.alloc(DURATION_BYTES);
    for (const [index, name] of DURATION_PARTS.entries()) {
      const part = parseInteger(json.get(name), 'long');
      if (part === undefined || part < 0n || part > MAX_UINT32) return undefined;
      bytes.writeUInt32LE(Number(part), index * UINT32_BYTES);
    }
    return bytes;
  },
};
