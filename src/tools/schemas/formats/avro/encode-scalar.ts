/** Encodes the Avro values that contain no other values. `encode.ts` puts them together. */
import { UUID_PATTERN } from '../../../../base/format-uuid';
import { readUnscaledJson } from '../decimal';
import { isObject, type Json, JsonNumber } from '../json';
import { encodeUtf8, readBytesJson, readFloatJson } from '../values';
import { findBytesLogicalType, findIntegerLogicalType, isUuidString } from './logical';
import { encodeVarint, type IntegerKind, isInRange, prefixWithLength } from './numbers';
import type { ScalarType } from './types';

/**
 * From 16 digits on, an integer can exceed 2^53. Decoding prints large floats with an exponent, so
 * a union should prefer its long for such a literal.
 */
const LONG_LITERAL = /^-?\d{16,}$/;
/** An integer is a decimal without digits after the point. */
const INTEGER_SCALE = 0;

/** The bytes of a value. */
export interface Encoded {
  readonly bytes: Buffer;
  /**
   * Whether decoding gives the value back in the same form, without added defaults. A union prefers
   * the branches for which that is so.
   */
  readonly isExact: boolean;
}

interface ScalarContext {
  /**
   * Whether the value is part of a field's default. A default has the forms of Avro's
   * specification: it ignores logical types, and has its bytes in a string.
   */
  readonly isDefault: boolean;
  /** Whether the type is the whole schema. */
  readonly isRoot: boolean;
}

/** Encodes the value, or returns undefined if it does not fit the type. */
export function encodeScalar(
  type: ScalarType,
  json: Json,
  context: ScalarContext,
): Encoded | undefined {
  switch (type.kind) {
    case 'null':
      return json === null ? markExact(Buffer.alloc(0)) : undefined;
    case 'boolean':
      return typeof json === 'boolean' ? markExact(Buffer.of(Number(json))) : undefined;
    case 'int':
    case 'long':
      if (context.isDefault && !(json instanceof JsonNumber)) return undefined;
      return encodeInteger(type, type.kind, json);
    case 'float':
    case 'double':
      return encodeFloat(type.kind, json, context);
    case 'string':
      if (typeof json !== 'string') return undefined;
      if (isUuidString(type) && !context.isDefault && !UUID_PATTERN.test(json)) return undefined;
      return encodeString(json);
    case 'enum':
      return encodeSymbol(type.symbols, json);
    case 'bytes':
    case 'fixed':
      return encodeBytes(type, json, context);
  }
}

/** Wraps bytes that decode to the very value from which they were made. */
export function markExact(bytes: Buffer): Encoded {
  return { bytes, isExact: true };
}

/** Encodes a string or the key of a map. Returns undefined if it is not valid Unicode. */
export function encodeString(text: string): Encoded | undefined {
  const bytes = encodeUtf8(text);
  return bytes === undefined ? undefined : markExact(prefixWithLength(bytes));
}

function encodeSymbol(symbols: readonly string[], json: Json): Encoded | undefined {
  if (typeof json !== 'string') return undefined;
  const index = symbols.indexOf(json);
  return index === -1 ? undefined : markExact(encodeVarint(index));
}

function encodeInteger(type: ScalarType, kind: IntegerKind, json: Json): Encoded | undefined {
  const logicalType = findIntegerLogicalType(type);
  const isNumber = json instanceof JsonNumber;
  let integer = logicalType?.fromJson(json);
  // A long may have its digits in a string, because many JSON libraries round large numbers.
  if (isNumber || kind === 'long') integer ??= readUnscaledJson(json, INTEGER_SCALE);
  if (integer === undefined || !isInRange(integer, kind)) return undefined;

  const bytes = encodeVarint(integer);
  if (logicalType !== undefined) return { bytes, isExact: logicalType.toJson(integer) === json };
  return { bytes, isExact: isNumber && json.text === String(integer) };
}

function encodeFloat(
  kind: 'float' | 'double',
  json: Json,
  context: ScalarContext,
): Encoded | undefined {
  const number = context.isDefault ? parseDefaultFloat(json) : readFloatJson(json, kind);
  if (number === undefined) return undefined;

  const bytes = Buffer.alloc(kind === 'float' ? 4 : 8);
  if (kind === 'float') bytes.writeFloatLE(number);
  else bytes.writeDoubleLE(number);
  const looksLikeLong = json instanceof JsonNumber && LONG_LITERAL.test(json.text);
  return { bytes, isExact: !looksLikeLong };
}

/** Unlike any other value, a default may be rounded, as it is in Java. */
function parseDefaultFloat(json: Json): number | undefined {
  return json instanceof JsonNumber ? Number(json.text) : undefined;
}

function encodeBytes(type: ScalarType, json: Json, context: ScalarContext): Encoded | undefined {
  const content = context.isDefault ? encodeDefaultContent(json) : encodeContent(type, json);
  if (content === undefined) return undefined;
  if (type.kind === 'fixed') return content.bytes.length === type.size ? content : undefined;
  // If the whole schema is `bytes`, Confluent's serializers write no length.
  if (context.isRoot) return content;
  return { ...content, bytes: prefixWithLength(content.bytes) };
}

/** In a default, each character of a string stands for one byte. */
function encodeDefaultContent(json: Json): Encoded | undefined {
  if (typeof json !== 'string') return undefined;
  return { bytes: Buffer.from(json, 'latin1'), isExact: false };
}

function encodeContent(type: ScalarType, json: Json): Encoded | undefined {
  const logicalType = findBytesLogicalType(type);
  const logicalBytes = logicalType?.fromJson(json);
  if (logicalBytes !== undefined) {
    // The only logical value that is an object is a duration, which has just one form.
    const isExact = isObject(json) || logicalType?.toJson(logicalBytes) === json;
    return { bytes: logicalBytes, isExact };
  }

  const bytes = readBytesJson(json);
  return bytes === undefined ? undefined : { bytes, isExact: logicalType === undefined };
}
