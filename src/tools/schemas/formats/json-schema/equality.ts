/**
 * Turns JSON values into strings that are equal if the values are. Validation follows the JSON
 * Schema specification, in which 1 equals 1.0. The compatibility check follows Confluent's
 * registry, in which it does not.
 */
import { parseDecimal, printDecimal } from '../decimal';
import { type Json, JsonNumber, printJson } from '../json';
import { mapNumbers } from '../schema-json';

/** An integer with more trailing zeros gets an exponent. */
const MAX_TRAILING_ZEROS = 19;

/** Prints JSON that depends neither on the order of keys nor on how numbers are written. */
export function toCanonicalJson(json: Json): string {
  return printJson(mapNumbers(json, toCanonicalNumber, { sortKeys: true }));
}

/** Prints the same JSON for values that are equal in Java, where the scale of a number counts. */
export function toJavaEqualityKey(json: Json): string {
  return printJson(mapNumbers(json, toStoredNumber, { sortKeys: true }));
}

/** Rewrites a number as Confluent's registry stores it. Java's BigDecimal prints 1e-2 as 0.01. */
export function toStoredNumber(number: JsonNumber): JsonNumber {
  const decimal = parseDecimal(number.text);
  return decimal === undefined ? number : new JsonNumber(printDecimal(decimal));
}

function toCanonicalNumber(number: JsonNumber): JsonNumber {
  const decimal = parseDecimal(number.text);
  if (decimal === undefined) return number;
  if (decimal.unscaled === 0n) return new JsonNumber('0');

  const digits = String(decimal.unscaled);
  let significantLength = digits.length;
  while (digits[significantLength - 1] === '0') significantLength--;
  const unscaled = BigInt(digits.slice(0, significantLength));
  const scale = decimal.scale - (digits.length - significantLength);

  // Messages show this text, so 100 should not become 1E+2.
  const trailingZeros = -scale;
  if (trailingZeros > 0 && trailingZeros <= MAX_TRAILING_ZEROS) {
    return new JsonNumber(`${unscaled}${'0'.repeat(trailingZeros)}`);
  }
  return new JsonNumber(printDecimal({ unscaled, scale }));
}
