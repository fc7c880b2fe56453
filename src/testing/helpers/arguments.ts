/**
 * Validates options and the arguments of helpers. The types are not enough, because calls also
 * come from JavaScript and, through the control port, from other languages.
 */
import { type InspectOptions, inspect } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { closest } from '../../base/closest';
import { formatText, type Language, type Text } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import { environmentVariable } from '../../platform/process/host-process';
import { suggestOption } from './suggest-option';

/** Returns undefined for a valid value, and otherwise what it must be, such as `an object`. */
export type Rule = (value: unknown) => string | undefined;

/** A rule for each option, and no others. `true` leaves the check to the code that uses it. */
export type OptionRules<Options> = Readonly<Record<keyof Options, Rule | true>>;

/** The start of an error. A helper's name is spelled for the user's language, but `call` is not. */
type Caller = string | { readonly call: string };

/** Limits the cost of the search for a similar name. */
const MAX_COMPARED_LENGTH = 100;
const ONE_SHORT_LINE: InspectOptions = {
  depth: 1,
  maxArrayLength: 3,
  maxStringLength: 60,
  breakLength: Infinity,
};

export const OBJECT = rule('an object', isObject);
export const BOOLEAN = rule('true or false', (value) => typeof value === 'boolean');
export const DEFINED = rule('omitted or have a value', (value) => value !== undefined);
export const MILLISECONDS = integer(0, ' (milliseconds)');
export const NAME = rule(
  'a non-empty string',
  (value) => typeof value === 'string' && value !== '',
);
export const NAMES = rule(
  'a non-empty array of strings',
  (value) => isArrayOf(NAME, value) && value.length > 0,
);
const NAME_PATTERNS = rule("an array like ['audit', 'probe-*']", (value) => isArrayOf(NAME, value));
const SERIALIZABLE = rule(
  'a string, a finite number, true, false, an array or an object',
  (value) =>
    ['string', 'boolean', 'bigint', 'undefined'].includes(typeof value) ||
    Number.isFinite(value) ||
    Array.isArray(value) ||
    isObject(value),
);

/** The rules for the fields of `WaitOptions`. */
export const WAIT_OPTIONS = { timeout: MILLISECONDS };

/** The rules for the fields of `IdleOptions`. */
export const IDLE_OPTIONS = {
  groups: rule("an array like ['billing']", (value) => isArrayOf(NAME, value)),
  ignoreGroups: NAME_PATTERNS,
  ignoreTopics: NAME_PATTERNS,
  ...WAIT_OPTIONS,
};

/** Validates the argument `name` of `caller`. Throws an ArgumentError that shows the value. */
export function check(caller: Caller, name: Text, value: unknown, valueRule: Rule): void {
  const expected = valueRule(value);
  if (expected === undefined) return;
  // Users pass these in place of a string with a password or a key.
  const secretType = ['URL', 'Buffer'].find((type) => value?.constructor?.name === type);
  const actual = secretType === undefined ? inspect(value, ONE_SHORT_LINE) : `a ${secretType}`;
  throw new ArgumentError(
    (language) =>
      `${formatCaller(caller, language)}: ${formatText(name, language)} must be ${expected}, ` +
      `not ${actual}.`,
  );
}

/** Checks the rule `OBJECT`, and narrows the type of the value. */
export function checkObject(
  caller: Caller,
  name: string,
  value: unknown,
): asserts value is Readonly<Record<string, unknown>> {
  check(caller, name, value, OBJECT);
}

/** Validates each field of an object that is not undefined, and rejects fields without a rule. */
export function checkFields(
  caller: Caller,
  name: string,
  fields: unknown,
  rules: Readonly<Record<string, Rule | true>>,
): void {
  checkObject(caller, name, fields);
  for (const [field, value] of Object.entries(fields)) {
    const fieldRule = Object.hasOwn(rules, field) ? rules[field] : undefined;
    if (fieldRule === undefined) {
      const advice = describeValidFields(field, Object.keys(rules));
      throw new ArgumentError(
        (language) =>
          `${formatCaller(caller, language)}: '${field}' is unknown in ${name}. ${advice}`,
      );
    }
    if (value !== undefined && fieldRule !== true) {
      check(caller, (language) => language.formatField(name, field), value, fieldRule);
    }
  }
}

function formatCaller(caller: Caller, language: Language): string {
  return typeof caller === 'string' ? language.formatName(caller) : caller.call;
}

function describeValidFields(unknownField: string, validFields: readonly string[]): string {
  const list = `Valid fields: ${validFields.join(', ')}.`;
  const suggestion = suggestOption(unknownField.slice(0, MAX_COMPARED_LENGTH), validFields);
  return suggestion === undefined ? list : `Did you mean ${suggestion}? ${list}`;
}

/** Creates a rule from a predicate. `expected` completes the sentence "The value must be". */
export function rule(expected: string, accepts: (value: unknown) => boolean): Rule {
  return (value) => (accepts(value) ? undefined : expected);
}

/** Creates a rule for safe integers. `suffix` can add the unit to the error. */
export function integer(min: number, suffix = ''): Rule {
  return rule(
    `an integer of at least ${min}${suffix}`,
    (value) => Number.isSafeInteger(value) && Number(value) >= min,
  );
}

/** Creates a rule for an integer that Kafka keeps in 32 bits. A larger one would wrap around. */
export function int32(min: number, suffix = ''): Rule {
  const checkInteger = integer(min, suffix);
  const checkSize = rule('less than 2^31', (value) => Number(value) < 2 ** 31);
  return (value) => checkInteger(value) ?? checkSize(value);
}

/** Creates a rule for a choice of strings. Pass `expected` if they are too many to list. */
export function oneOf(names: readonly string[], expected = `one of ${names.join(', ')}`): Rule {
  return (value) => {
    if (typeof value === 'string' && names.includes(value)) return undefined;
    // `String` would throw for an object such as `{ toString: 1 }`.
    const text = typeof value === 'string' ? value : inspect(value);
    return `${expected} (the closest is '${closest(text.slice(0, MAX_COMPARED_LENGTH), names)}')`;
  };
}

export function isValid(value: unknown, valueRule: Rule): boolean {
  return valueRule(value) === undefined;
}

/** Whether the value is an object with fields, and not an array, a Map, a RegExp or a promise. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === '[object Object]';
}

/** Whether the value is an array whose items follow the rule. A hole counts as undefined. */
export function isArrayOf(itemRule: Rule, value: unknown): value is unknown[] {
  return Array.isArray(value) && Array.from(value).every((item) => isValid(item, itemRule));
}

/** Reads the milliseconds in OTTLA_WAIT_TIMEOUT, if set. Throws OperatorError for other text. */
export function readTimeoutVariable(): number | undefined {
  const text = environmentVariable('OTTLA_WAIT_TIMEOUT');
  if (!text) return undefined;
  // Up to 15 digits are always a safe integer.
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new OperatorError(`OTTLA_WAIT_TIMEOUT must be milliseconds, like 10000, not '${text}'.`);
}

/**
 * Serializes arguments for another process, and throws ArgumentError for those that JSON would
 * lose. JSON drops a function, and turns NaN into null, which counts as missing. The other process
 * would then accept a filter that matches everything.
 */
export function toJson(method: string, fields: object): string {
  checkSerializable(method, fields);
  // Only a setting can be a bigint, and each setting can also be a string.
  return JSON.stringify(fields, (_, value) => (typeof value === 'bigint' ? String(value) : value));
}

/** Does not look for cycles, so a value that contains itself fails with a RangeError. */
function checkSerializable(method: string, fields: object): void {
  for (const [name, value] of Object.entries(fields)) {
    check(method, name, value, SERIALIZABLE);
    if (isObject(value) || Array.isArray(value)) checkSerializable(method, value);
  }
}
