/**
 * Exact decimal numbers, for the decimal types of Avro and Protobuf and for the bounds of a JSON
 * Schema. A double would round them.
 */

import { invariant } from '../../../base/invariant';
import { type Json, JsonNumber } from './json';

/** The number `unscaled` × 10^-`scale`, as in Java's BigDecimal. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** Limits decimals in records, because converting digits to bytes takes more than linear time. */
const MAX_DIGITS = 2000;
/** This leaves room for about `MAX_DIGITS` on either side of the point. */
const MAX_TEXT_LENGTH = 2 * MAX_DIGITS;
/** Java's BigDecimal prints smaller numbers with an exponent. */
const MIN_PLAIN_EXPONENT = -6;

/** The exponent has at most four digits, because 1e999999999 would fill the memory. */
const DECIMAL_SYNTAX = /^(-?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,4}))?$/;

/** Parses a number like `-12.50` or `1e3`. Returns undefined for other text or a huge exponent. */
export function parseDecimal(text: string): Decimal | undefined {
  const [, whole, fraction = '', exponent = '0'] = DECIMAL_SYNTAX.exec(text) ?? [];
  if (whole === undefined) return undefined;
  return { unscaled: BigInt(whole + fraction), scale: fraction.length - Number(exponent) };
}

/** Converts an integer, such as a length, to a decimal with the scale 0. */
export function fromInteger(integer: number): Decimal {
  return { unscaled: BigInt(integer), scale: 0 };
}

/** Reads a JSON number, or a string with one. Returns undefined for other or overlong values. */
export function readDecimalJson(value: Json): Decimal | undefined {
  const text = value instanceof JsonNumber ? value.text : value;
  if (typeof text !== 'string' || text.length > MAX_TEXT_LENGTH) return undefined;
  return parseDecimal(text);
}

/**
 * Reads a value as a multiple of 10^-`scale`. Returns undefined if it is not such a number, or if
 * its text or the scale is too large to compute with.
 */
export function readUnscaledJson(value: Json, scale: number): bigint | undefined {
  if (scale > MAX_DIGITS) return undefined;
  const decimal = readDecimalJson(value);
  return decimal && rescale(decimal, scale);
}

/** Returns the unscaled value at another scale, or undefined if that would lose digits. */
export function rescale(decimal: Decimal, newScale: number): bigint | undefined {
  if (newScale >= decimal.scale) return scaleUp(decimal, newScale);
  const divisor = 10n ** BigInt(decimal.scale - newScale);
  return decimal.unscaled % divisor === 0n ? decimal.unscaled / divisor : undefined;
}

/** Returns -1, 0 or 1 if `left` is less than, equal to or greater than `right`. */
export function compareDecimals(left: Decimal, right: Decimal): number {
  const scale = Math.max(left.scale, right.scale);
  const difference = scaleUp(left, scale) - scaleUp(right, scale);
  return Math.sign(Number(difference));
}

/** Whether `value` is an integer times `divisor`. Only zero is a multiple of zero. */
export function isMultiple(value: Decimal, divisor: Decimal): boolean {
  if (divisor.unscaled === 0n) return value.unscaled === 0n;
  const scale = Math.max(value.scale, divisor.scale);
  return scaleUp(value, scale) % scaleUp(divisor, scale) === 0n;
}

/** Prints a number as Java's BigDecimal does: 12.50, 0.000001, 1E-7, 1.2E+3. */
export function printDecimal({ unscaled, scale }: Decimal): string {
  const mantissaScale = printDigits(unscaled).length - 1;
  const exponent = mantissaScale - scale;
  if (scale >= 0 && exponent >= MIN_PLAIN_EXPONENT) return printPlain({ unscaled, scale });

  const mantissa = printPlain({ unscaled, scale: mantissaScale });
  return exponent > 0 ? `${mantissa}E+${exponent}` : `${mantissa}E${exponent}`;
}

/** Prints an integer without its sign. */
export function printDigits(unscaled: bigint): string {
  return String(unscaled).replace('-', '');
}

/**
 * Prints the decimal whose unscaled value is `bytes`, in big-endian two's complement. Returns
 * undefined if there are no bytes, or too many digits.
 */
export function formatDecimalBytes(bytes: Buffer, scale: number): string | undefined {
  // A byte holds at least two decimal digits. This low estimate is enough to bound the work.
  const estimatedDigits = 2 * bytes.length + Math.abs(scale);
  if (bytes.length === 0 || estimatedDigits > MAX_DIGITS) return undefined;

  const unsigned = BigInt(`0x${bytes.toString('hex')}`);
  const unscaled = BigInt.asIntN(8 * bytes.length, unsigned);
  // Unlike `printDecimal`, this gives a small number no exponent, so a field has one notation.
  return scale < 0 ? `${unscaled}E+${-scale}` : printPlain({ unscaled, scale });
}

/**
 * Encodes an integer in big-endian two's complement, by default with as few bytes as possible. A
 * caller that gives `byteCount` must have checked that the integer fits, or it loses its high bits.
 */
export function toTwosComplement(unscaled: bigint, byteCount = countBytes(unscaled)): Buffer {
  const hex = BigInt.asUintN(8 * byteCount, unscaled).toString(16);
  return Buffer.from(hex.padStart(2 * byteCount, '0'), 'hex');
}

function countBytes(integer: bigint): number {
  const magnitude = integer < 0n ? ~integer : integer;
  const bitsWithSign = magnitude.toString(2).length + 1;
  return Math.ceil(bitsWithSign / 8);
}

/** Returns the unscaled value at a scale that is at least the decimal's own. */
function scaleUp({ unscaled, scale }: Decimal, newScale: number): bigint {
  return unscaled * 10n ** BigInt(newScale - scale);
}

/** Prints a number without an exponent. */
function printPlain({ unscaled, scale }: Decimal): string {
  invariant(scale >= 0, 'a negative scale is printed with an exponent');
  if (scale === 0) return String(unscaled);
  const sign = unscaled < 0n ? '-' : '';
  const digits = printDigits(unscaled).padStart(scale + 1, '0');
  return `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}
