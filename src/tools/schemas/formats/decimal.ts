/** Exact decimal numbers, for what a double would round. */
import { type Json, JsonNumber } from './json';

/** The number is `unscaled` × 10^-`scale`, as in Java's BigDecimal. */
export interface Decimal {
  readonly unscaled: bigint;
  readonly scale: number;
}

/** Turning more digits into bytes, or back, would take more than linear time. */
export const MAX_DIGITS = 2000;

/** The digits of the exponent are limited, because 1e999999999 would fill the memory. */
const DECIMAL = /^(-?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,4}))?$/;

/** Reads a number in the syntax of JSON. Undefined for any other string. */
export function parseDecimal(text: string): Decimal | undefined {
  const [, whole, fraction = '', exponent = '0'] = DECIMAL.exec(text) ?? [];
  if (whole === undefined) return undefined;
  return { unscaled: BigInt(whole + fraction), scale: fraction.length - Number(exponent) };
}

/** The unscaled value at another scale. Undefined if digits would get lost. */
export function atScale({ unscaled, scale }: Decimal, wanted: number): bigint | undefined {
  const factor = 10n ** BigInt(Math.abs(wanted - scale));
  if (wanted >= scale) return unscaled * factor;
  return unscaled % factor === 0n ? unscaled / factor : undefined;
}

/** Of a number, or of a string with one. */
export function decimalOf(value: Json): Decimal | undefined {
  const text = value instanceof JsonNumber ? value.text : value;
  return typeof text === 'string' && text.length <= 2 * MAX_DIGITS ? parseDecimal(text) : undefined;
}

/** Undefined if the value is not a number, or if the scale would cut digits off. */
export function unscaledOf(value: Json, scale: number): bigint | undefined {
  const decimal = scale > MAX_DIGITS ? undefined : decimalOf(value);
  return decimal && atScale(decimal, scale);
}

/** Both as integers of the same unit, so that they can be compared and divided. */
export function aligned(a: Decimal, b: Decimal): [bigint, bigint] {
  const factor = 10n ** BigInt(Math.abs(a.scale - b.scale));
  return a.scale < b.scale ? [a.unscaled * factor, b.unscaled] : [a.unscaled, b.unscaled * factor];
}

export const digitsOf = (unscaled: bigint): string => String(unscaled).replace('-', '');

/** Without an exponent. The scale must not be negative. */
function plainText({ unscaled, scale }: Decimal): string {
  if (scale === 0) return String(unscaled);
  const digits = digitsOf(unscaled).padStart(scale + 1, '0');
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/** As Java's BigDecimal prints it: 12.50, 0.000001, 1E-7, 1.2E+3. */
export function printDecimal({ unscaled, scale }: Decimal): string {
  const afterFirst = digitsOf(unscaled).length - 1;
  const exponent = afterFirst - scale;
  if (scale >= 0 && exponent >= -6) return plainText({ unscaled, scale });
  return `${plainText({ unscaled, scale: afterFirst })}E${exponent > 0 ? '+' : ''}${exponent}`;
}

export function isMultiple(value: Decimal, divisor: Decimal): boolean {
  const [a, b] = aligned(value, divisor);
  return b === 0n ? a === 0n : a % b === 0n;
}

/** `bytes` are the unscaled value in two's complement, with the highest byte first. */
export function formatDecimalBytes(bytes: Buffer, scale: number): string | undefined {
  if (bytes.length === 0 || 2 * bytes.length + Math.abs(scale) > MAX_DIGITS) return undefined;
  const unscaled = BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`));
  return scale < 0 ? `${unscaled}E+${-scale}` : plainText({ unscaled, scale });
}

export function bytesOfDecimal(unscaled: bigint, size?: number): Buffer {
  const bits = (unscaled < 0n ? ~unscaled : unscaled).toString(2).length + 1;
  const length = size ?? Math.ceil(bits / 8);
  const hex = BigInt.asUintN(8 * length, unscaled).toString(16);
  return Buffer.from(hex.padStart(2 * length, '0'), 'hex');
}
