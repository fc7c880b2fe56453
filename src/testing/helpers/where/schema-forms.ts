/**
 * Decides whether a `where` pattern can match any value of a type in a schema. A `Form` describes
 * such a type in the same way for Avro, Protobuf and JSON Schema.
 */
import { types } from 'node:util';
import { shortestFloat } from '../../../base/shortest-float';
import { canBe, type Form, isLogical, type ScalarForm } from '../../../base/value-types';
import { isObject } from '../arguments';
import { isNumber } from '../decoded';
import { isMatch } from './compare';
import { type AsymmetricMatcher, isMatcher } from './patterns';

type Kind = Form['kind'];

/** JSON has no such numbers, so decoded records have them as strings. */
const NON_FINITE_NUMBERS = ['NaN', 'Infinity', '-Infinity'];

/** Whether a value of this form can match. It does not look into objects and arrays. */
export function canMatchForm(form: Form, pattern: unknown): boolean {
  if (form.kind === 'enum') return form.values.some((value) => isMatch(value, pattern));

  const { kind } = form;
  if (isMatcher(pattern)) return canMatcherAccept(pattern, kind);
  if (types.isRegExp(pattern)) return isTextKind(kind) || isNumberKind(kind);
  if (types.isUint8Array(pattern)) return kind === 'bytes' || kind === 'string';
  if (Array.isArray(pattern)) return kind === 'array';
  if (isObject(pattern)) return kind === 'record' || kind === 'map';

  // The pattern is a scalar. Forms that contain other types refer to them in `of` or `fields`.
  const isContainer = 'of' in form || 'fields' in form;
  return !isContainer && canHoldScalar(form, pattern);
}

function canMatcherAccept(matcher: AsymmetricMatcher, kind: Kind): boolean {
  if (matcher.inverse) return true;
  const type = matcher.getExpectedType?.().toLowerCase();
  switch (type) {
    case 'number':
      return isNumberKind(kind) || kind === 'decimal';
    case 'string':
      return isTextKind(kind);
    case 'object':
      return !isNumberKind(kind) && !isTextKind(kind) && kind !== 'boolean';
    case 'boolean':
    case 'array':
      return kind === type;
    default:
      return true;
  }
}

function canHoldScalar(form: ScalarForm, value: unknown): boolean {
  const { kind } = form;
  if (isNumber(value)) {
    // Deserializers return a float with the digits of a double: 0.10000000149011612 for 0.1.
    // Decoded records have the short form, so the long one never matches.
    if (kind === 'float') return shortestFloat(Math.fround(Number(value))) === Number(value);
    return (isNumberKind(kind) || kind === 'decimal') && canBe(form, String(value));
  }
  if (isLogical(kind)) return typeof value === 'string' && canBe(form, value);
  if (isNumberKind(kind)) return kind !== 'integer' && NON_FINITE_NUMBERS.includes(String(value));
  if (value === null) return kind === 'null';
  return kind === typeof value;
}

function isNumberKind(kind: Kind): boolean {
  return kind === 'integer' || kind === 'float' || kind === 'number';
}

/** Logical types, such as decimals and timestamps, are strings in a decoded record. */
function isTextKind(kind: Kind): boolean {
  return kind === 'string' || isLogical(kind);
}
