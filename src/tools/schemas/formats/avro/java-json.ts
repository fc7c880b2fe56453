/**
 * Spells the numbers in an Avro schema as Java does after parsing them. Confluent's registry stores
 * and compares that spelling, so `1e2` and `100.0` must give the same schema.
 */
import { invariant } from '../../../../base/invariant';
import { type Json, JsonNumber } from '../json';
import { mapNumbers } from '../schema-json';

const INTEGER_LITERAL = /^-?\d+$/;
/** Java's `Double.toString` uses an exponent outside of this range, which excludes its end. */
const PLAIN_RANGE = { start: 1e-3, end: 1e7 };

/** Returns a copy in which all numbers have Java's spelling. */
export function toJavaJson(json: Json, { sortKeys }: { readonly sortKeys: boolean }): Json {
  return mapNumbers(json, toJavaNumber, { sortKeys });
}

/** Java reads a number as a double if it has a point or an exponent. */
function toJavaNumber(number: JsonNumber): Json {
  if (!INTEGER_LITERAL.test(number.text)) return toJavaDouble(Number(number.text));
  return number.text === '-0' ? new JsonNumber('0') : number;
}

/** Spells a double like `1.0` or `1.5E-7`. NaN and the infinities become strings. */
export function toJavaDouble(number: number): Json {
  if (!Number.isFinite(number)) return String(number);
  if (Object.is(number, -0)) return new JsonNumber('-0.0');

  const magnitude = Math.abs(number);
  if (magnitude === 0 || (magnitude >= PLAIN_RANGE.start && magnitude < PLAIN_RANGE.end)) {
    return new JsonNumber(ensureFraction(String(number)));
  }
  const [mantissa, exponent] = number.toExponential().split('e');
  invariant(mantissa !== undefined, 'a number in exponential form has a mantissa');
  return new JsonNumber(`${ensureFraction(mantissa)}E${Number(exponent)}`);
}

function ensureFraction(digits: string): string {
  return digits.includes('.') ? digits : `${digits}.0`;
}
