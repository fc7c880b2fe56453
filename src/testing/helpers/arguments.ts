/** Validates options and helper arguments, which can also come from untyped callers. */
import { inspect } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { closest, editDistance } from '../../base/closest';
import { OperatorError } from '../../base/operator-error';
import { environmentVariable } from '../../platform/process/host-process';

/** Returns what the value must be, or undefined if it is valid. */
export type Rule = (value: unknown) => string | undefined;

export const rule =
  (expected: string, isValid: (value: unknown) => boolean): Rule =>
  (value) =>
    isValid(value) ? undefined : expected;

/** False for arrays, and for a Map, a RegExp or a promise, which would look like `{}`. */
export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Object.prototype.toString.call(value) === '[object Object]';

export const isArrayOf = (itemRule: Rule, value: unknown): value is unknown[] =>
  Array.isArray(value) && Array.from(value).every((item) => itemRule(item) === undefined);

export const integer = (least: number, unit = ''): Rule =>
  rule(
    `an integer of at least ${least}${unit}`,
    (value) => Number.isSafeInteger(value) && (value as number) >= least,
  );

/** For a number that Kafka keeps in 32 bits. A larger one would wrap around. */
export const int32 =
  (least: number): Rule =>
  (value) =>
    integer(least)(value) ?? (Number(value) < 2 ** 31 ? undefined : 'less than 2^31');

/** `String` would throw for an object with a field `toString`. */
const textOf = (value: unknown): string => (typeof value === 'string' ? value : inspect(value));

export const oneOf =
  (names: readonly string[], kind = `one of ${names.join(', ')}`): Rule =>
  (value) =>
    names.includes(value as string)
      ? undefined
      : `${kind} (the closest is '${closest(textOf(value).slice(0, 100), names)}')`;

export const OBJECT = rule('an object', isObject);
export const NAME = rule(
  'a non-empty string',
  (value) => typeof value === 'string' && value !== '',
);
export const NAMES = rule(
  'a non-empty array of strings',
  (value) => isArrayOf(NAME, value) && value.length > 0,
);
export const BOOLEAN = rule('true or false', (value) => typeof value === 'boolean');
export const MILLISECONDS = integer(0, ' (milliseconds)');
export const WAIT_OPTIONS = { timeout: MILLISECONDS };
const isNameList = (value: unknown) => isArrayOf(NAME, value);
const PATTERNS = rule("an array like ['audit', 'probe-*']", isNameList);
export const IDLE_OPTIONS = {
  groups: rule("an array like ['billing']", isNameList),
  ignoreGroups: PATTERNS,
  ignoreTopics: PATTERNS,
  ...WAIT_OPTIONS,
};

/** The environment variable OTTLA_WAIT_TIMEOUT, if it is set. */
export function timeoutFromEnv(): number | undefined {
  const text = environmentVariable('OTTLA_WAIT_TIMEOUT');
  if (!text) return undefined;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new OperatorError(`OTTLA_WAIT_TIMEOUT must be milliseconds, like 10000, not '${text}'.`);
}

/** Throws a TypeError unless the value follows the rule. */
export function check(method: string, name: string, value: unknown, valid: Rule): void {
  const expected = valid(value);
  if (expected === undefined) return;
  const limits = { depth: 1, maxArrayLength: 3, maxStringLength: 60, breakLength: Infinity };
  throw new ArgumentError(`${method}: ${name} must be ${expected}, not ${inspect(value, limits)}.`);
}

/** Checks each field of an object that is not undefined. Throws for a field without a rule. */
export function checkFields(
  method: string,
  name: string,
  fields: unknown,
  rules: Readonly<Record<string, Rule | true>>,
): void {
  check(method, name, fields, OBJECT);
  for (const [field, value] of Object.entries(fields as object)) {
    const valid = Object.hasOwn(rules, field) ? rules[field] : undefined;
    if (valid === undefined) {
      const known = Object.keys(rules);
      const meant = suggestion(field.slice(0, 100), known);
      throw new ArgumentError(
        `${method}: '${field}' is unknown in ${name}. ` +
          `${meant ? `Did you mean ${meant}? ` : ''}Valid fields: ${known.join(', ')}.`,
      );
    }
    if (value !== undefined && valid !== true) check(method, `${name}.${field}`, value, valid);
  }
}

/** A rule for each option, and no others. `true` leaves the check to the code that uses it. */
export type OptionNames<Options> = Readonly<Record<keyof Options, Rule | true>>;

/** Option names of other libraries, and their equivalents here. */
const SYNONYMS: readonly (readonly [RegExp, string])[] = [
  [/conf|propert|^set$|^env/i, 'settings'],
  [/dir|folder|path|^data/i, 'dataDir'],
  [/^(brokers|size|count)$/, 'nodes'],
  [/^(id|brokerId)$/, 'nodeId'],
  [/^(log|debug|verbose)/, 'logLevel'],
  [/^ssl$/, 'tls'],
  [/sasl|auth/i, 'users'],
  [/^name$/, 'topic'],
  [/timeout/i, 'waitTimeout'],
];

function suggestion(name: string, known: readonly string[]): string | undefined {
  const hasSettings = known.includes('settings');
  if (hasSettings && name.includes('.')) return `settings: { '${name}': … }`;
  const synonym = SYNONYMS.find(([words, field]) => words.test(name) && known.includes(field));
  if (synonym !== undefined) return `'${synonym[1]}'`;
  if (hasSettings) {
    if (name === 'brokers') return 'startCluster({ nodes })';
    if (/replica/i.test(name)) return "the broker setting 'default.replication.factor'";
    if (/partitions/i.test(name) && known.includes('topics')) {
      return 'topics: [{ topic, partitions }]';
    }
  }
  const meant = closest(name, known);
  const [typed, other] = [name.toLowerCase(), meant.toLowerCase()];
  const isHalfRight = 2 * editDistance(typed, other) <= Math.max(typed.length, other.length);
  return isHalfRight || other.startsWith(typed) ? `'${meant}'` : undefined;
}

export const DEFINED = rule('omitted or have a value', (value) => value !== undefined);

const PLAIN = rule(
  'a string, a finite number, true, false, an array or an object',
  (value) =>
    ['string', 'boolean', 'bigint', 'undefined'].includes(typeof value) ||
    Number.isFinite(value) ||
    Array.isArray(value) ||
    isObject(value),
);

/**
 * For arguments that go to another process. JSON drops a function, and turns NaN into null, which
 * counts as missing. The other process would then accept a filter that matches everything.
 */
export function toJson(method: string, fields: object): string {
  checkSurvivesJson(method, fields);
  // Only a setting can be a bigint, and each setting can also be a string.
  return JSON.stringify(fields, (_, value) => (typeof value === 'bigint' ? String(value) : value));
}

function checkSurvivesJson(method: string, fields: object): void {
  for (const [name, value] of Object.entries(fields)) {
    check(method, name, value, PLAIN);
    if (typeof value === 'object') checkSurvivesJson(method, value);
  }
}
