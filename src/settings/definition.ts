/**
 * The definition of a setting: its name, type, default and valid values, and how its value is
 * parsed. The tables of broker, topic, group and client-metrics settings consist of these
 * definitions.
 */
import { invariant } from '../base/invariant';

/** Kafka's types of settings, with their numbers in DescribeConfigs responses. */
export const SETTING_TYPES = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
} as const;

export type SettingType = keyof typeof SETTING_TYPES;

/** A `long` is a bigint, because a number cannot represent every long. */
export type SettingValue = boolean | string | number | bigint | readonly string[] | null;

/** The constraints on a value, apart from its type. */
export type ValidValues =
  /** Both limits are inclusive. */
  | { readonly kind: 'range'; readonly min: number; readonly max?: number }
  | { readonly kind: 'one-of'; readonly values: readonly string[]; readonly anyCase?: true }
  /** A list of some of `values`; if `values` is empty, any list. */
  | { readonly kind: 'list'; readonly values: readonly string[]; readonly mayBeEmpty: boolean }
  | { readonly kind: 'not-empty' }
  /** `problem` returns why a value is invalid. `text` describes the valid values. */
  | {
      readonly kind: 'custom';
      readonly text: string;
      readonly problem: (value: SettingValue) => string | undefined;
    };

/** Kafka's numbers for where the value of a setting comes from. */
export const SETTING_SOURCES = {
  topic: 1,
  broker: 2,
  clusterDefault: 3,
  staticBroker: 4,
  default: 5,
  brokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const;

export type SettingSource = keyof typeof SETTING_SOURCES;

/** A broker setting that provides the default of a topic or group setting. */
export interface Synonym {
  readonly name: string;
  /** Converts the unit: the value of the broker setting times `factor` is the value here. */
  readonly factor?: number;
  /** Any negative value of the broker setting means "no limit", which is -1 here. */
  readonly hasNoLimitBelowZero?: true;
}

/** What a row of a table can contain in addition to name, type, default and documentation. */
export interface SettingOptions {
  readonly valid?: ValidValues;
  /**
   * Kafka's update mode, for broker settings: `per-broker` and `cluster-wide` settings can be
   * changed while the broker runs. If absent, a change takes effect after a restart.
   */
  readonly update?: 'per-broker' | 'cluster-wide';
  /** `Settings.get` keeps the value from startup. Only `currentString` has the dynamic one. */
  readonly ignoresUpdates?: true;
  /** Kafka has this setting; ottla accepts any value and ignores it. */
  readonly isIgnored?: true;
  readonly isRequired?: true;
  /** DescribeConfigs returns the setting only if it was set. */
  readonly isInternal?: true;
  /** The first one that was set provides the default. */
  readonly synonyms?: readonly Synonym[];
}

export interface SettingDefinition<
  N extends string = string,
  T extends SettingType = SettingType,
  D extends string | null = string | null,
> extends SettingOptions {
  readonly name: N;
  readonly type: T;
  /** As text; null means that the setting has no value unless it is set. */
  readonly default: D;
  readonly importance: 'high' | 'medium' | 'low';
  readonly documentation: string;
}

/** A default that is the value of broker settings: `defaultFromBroker` creates it. */
export interface InheritedDefault {
  readonly default: string;
  readonly synonyms: readonly Synonym[];
}

/** Returns the function with which the tables define a setting of this type. */
export const settingOfType =
  <T extends SettingType>(type: T) =>
  <
    const N extends string,
    const D extends string | null | InheritedDefault,
    const O extends SettingOptions = SettingOptions,
  >(
    name: N,
    defaultValue: D,
    importance: SettingDefinition['importance'],
    documentation: string,
    options?: O,
  ) => {
    const inherited =
      defaultValue !== null && typeof defaultValue === 'object'
        ? defaultValue
        : { default: defaultValue };
    const definition = { name, type, importance, documentation, ...inherited, ...options };
    return definition as SettingDefinition<N, T, D extends InheritedDefault ? string : D> & O;
  };

export const atLeast = (min: number): ValidValues => ({ kind: 'range', min });
export const between = (min: number, max: number): ValidValues => ({ kind: 'range', min, max });
export const oneOf = (...values: readonly string[]): ValidValues => ({ kind: 'one-of', values });
export const validGzipLevel: ValidValues = {
  kind: 'custom',
  text: '[1,...,9] or -1',
  problem: (value) =>
    value === -1 || (Number(value) >= 1 && Number(value) <= 9)
      ? undefined
      : 'Use a level from 1 to 9, or -1 for the default of gzip',
};
export const validHttpUrl: ValidValues = {
  kind: 'custom',
  text: 'an http or https URL',
  problem: (value) =>
    !value || (/^https?:\/\//i.test(String(value)) && URL.canParse(String(value)))
      ? undefined
      : 'Value must be a URL like http://localhost:8081',
};

/** What `get` returns for a setting of this definition. */
export type ValueOf<S extends SettingDefinition> =
  | (S['type'] extends 'boolean'
      ? boolean
      : S['type'] extends 'int' | 'short' | 'double' | 'long'
        ? number
        : S['type'] extends 'list'
          ? readonly string[]
          : string)
  | (S extends { readonly isRequired: true } ? never : S['default'] & null);

/**
 * The value that `get` returns: that of `text`, or the default if the text has the wrong type. A
 * long above 2^53 means "no limit" or "never" and becomes Infinity.
 */
export function readSetting(
  definition: SettingDefinition,
  text: string | null,
): Exclude<SettingValue, bigint> {
  if (text === null) return null;
  const value = parseValue(definition.name, definition.type, text);
  if (isSettingProblem(value)) {
    invariant(text !== definition.default, `the default of ${definition.name} is invalid`);
    return readSetting(definition, definition.default);
  }
  if (typeof value !== 'bigint') return value;
  return value >= Number.MAX_SAFE_INTEGER ? Number.POSITIVE_INFINITY : Number(value);
}

/** The value of a topic or group setting if the broker setting has the value `text`. */
export function synonymValue({ factor = 1, hasNoLimitBelowZero }: Synonym, text: string): string {
  if (factor === 1 && hasNoLimitBelowZero === undefined) return text;
  const value = BigInt(text.trim()) * BigInt(factor);
  return hasNoLimitBelowZero === true && value < 0n ? '-1' : String(value);
}

/** Why a setting or a change of settings is rejected: Kafka's error and a message. */
export interface SettingProblem {
  readonly error: 'INVALID_CONFIG' | 'INVALID_REQUEST';
  readonly message: string;
}

export type SettingValues = ReadonlyMap<string, SettingValue>;

/** The settings of one resource type, in the order in which Kafka validates them. */
export class SettingsTable<S extends SettingDefinition = SettingDefinition> {
  readonly #byName: ReadonlyMap<string, S>;
  readonly #lastParsed = new Map<
    SettingDefinition,
    { readonly text: string; readonly value: SettingValue | SettingProblem }
  >();

  constructor(readonly definitions: readonly S[]) {
    this.#byName = new Map(definitions.map((definition) => [definition.name, definition]));
  }

  get(name: string): S | undefined {
    return this.#byName.get(name);
  }

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  /** The values of all settings: from `rawValues`, or the defaults. Ignores unknown names. */
  parse(rawValues: ReadonlyMap<string, string>): SettingValues | SettingProblem {
    const values = new Map<string, SettingValue>();
    for (const definition of this.definitions) {
      const text = rawValues.get(definition.name) ?? definition.default;
      const value = text === null ? null : this.#parsed(definition, text);
      if (isSettingProblem(value)) return value;
      values.set(definition.name, value);
    }
    return values;
  }

  /** A request can validate the settings of thousands of topics, and most of them are equal. */
  #parsed(definition: SettingDefinition, text: string): SettingValue | SettingProblem {
    const last = this.#lastParsed.get(definition);
    if (last?.text === text) return last.value;
    const value = parseSetting(definition, text);
    // The table is shared by all nodes of the process, and must not keep their secrets.
    if (definition.type !== 'password') this.#lastParsed.set(definition, { text, value });
    return value;
  }
}

/** Parses and validates the text of one setting. */
export function parseSetting(
  definition: Pick<SettingDefinition, 'name' | 'type' | 'valid'>,
  text: string,
): SettingValue | SettingProblem {
  const { name, type, valid } = definition;
  const parsed = parseValue(name, type, text);
  if (isSettingProblem(parsed)) return parsed;
  const value = valid?.kind === 'list' ? withoutDuplicates(parsed) : parsed;
  const problem = validationError(name, type, value, valid);
  return problem === undefined ? value : invalidSetting(problem);
}

export function isSettingProblem(
  value: SettingValues | SettingValue | SettingProblem | undefined,
): value is SettingProblem {
  return typeof value === 'object' && value !== null && 'error' in value;
}

export const invalidSetting = (message: string): SettingProblem => ({
  error: 'INVALID_CONFIG',
  message,
});

/** The default as Kafka prints it: a double always has a decimal point. */
export function defaultText({ type, default: text }: SettingDefinition): string | null {
  return text === null ? null : normalizedText(type, text);
}

/** The text as Kafka prints the value: without spaces around it or between list elements. */
export function normalizedText(type: SettingType, text: string): string {
  const value = parseValue('', type, text);
  return isSettingProblem(value) ? text : textOf(type, value);
}

/** What DescribeConfigs and the documentation say about valid values. */
export function describeValidValues(valid: ValidValues | undefined): string {
  if (valid === undefined) return '';
  switch (valid.kind) {
    case 'range':
      return valid.max === undefined ? `[${valid.min},...]` : `[${valid.min},...,${valid.max}]`;
    case 'one-of':
      return `${valid.anyCase === true ? '(case insensitive) ' : ''}[${valid.values.join(', ')}]`;
    case 'list':
      return valid.values.length === 0 ? '' : `[${valid.values.join(', ')}]`;
    case 'not-empty':
      return 'non-empty string';
    case 'custom':
      return valid.text;
  }
}

/** The elements of a list, without the spaces around them. */
export const readList = (text: string): string[] =>
  trimLikeJava(text) === '' ? [] : text.split(',').map(trimLikeJava);

/** As in Kafka, spaces around the text do not matter. */
function parseValue(
  name: string,
  type: SettingType,
  text: string,
): Exclude<SettingValue, null> | SettingProblem {
  const trimmed = trimLikeJava(text);
  const invalid = (why: string): SettingProblem => invalidSetting(invalidValue(name, text, why));
  switch (type) {
    case 'string':
    case 'password':
    case 'class':
      return trimmed;
    case 'list':
      return readList(trimmed);
    case 'boolean': {
      const lower = trimmed.toLowerCase();
      if (lower === 'true' || lower === 'false') return lower === 'true';
      return invalid('Use true or false');
    }
    case 'int':
      return parseInteger(trimmed, 31n) ?? invalid('Not a number of type INT');
    case 'short':
      return parseInteger(trimmed, 15n) ?? invalid('Not a number of type SHORT');
    case 'long':
      return parseInteger(trimmed, 63n) ?? invalid('Not a number of type LONG');
    case 'double':
      return parseDouble(trimmed) ?? invalid('Not a number of type DOUBLE');
  }
}

/** Why a value of the right type is invalid; undefined if it is valid. */
function validationError(
  name: string,
  type: SettingType,
  value: SettingValue,
  valid: ValidValues | undefined,
): string | undefined {
  const invalid = (why: string): string => invalidValue(name, printed(type, value), why);
  switch (valid?.kind) {
    case undefined:
      return undefined;
    case 'range': {
      const number = Number(value);
      if (number < valid.min) return invalid(`Value must be at least ${valid.min}`);
      if (number <= (valid.max ?? Number.POSITIVE_INFINITY)) return undefined;
      return invalid(`Value must be no more than ${valid.max}`);
    }
    case 'one-of': {
      const { values, anyCase = false } = valid;
      const normal = (text: string): string => (anyCase ? text.toUpperCase() : text);
      if (values.some((known) => normal(known) === normal(String(value)))) return undefined;
      const rule = `String must be one of${anyCase ? ' (case insensitive)' : ''}`;
      return invalid(`${rule}: ${values.join(', ')}`);
    }
    case 'list':
      return listError(name, value as readonly string[], valid);
    case 'not-empty':
      return value === '' ? invalid('String must be non-empty') : undefined;
    case 'custom': {
      const why = valid.problem(value);
      return why === undefined ? undefined : invalid(why);
    }
  }
}

function listError(
  name: string,
  elements: readonly string[],
  valid: Extract<ValidValues, { kind: 'list' }>,
): string | undefined {
  if (elements.length === 0 && !valid.mayBeEmpty) {
    const choices = valid.values.join(' or ') || 'a value';
    return `${name} is an empty list: add ${choices}`;
  }
  for (const element of elements) {
    if (element === '') return `${name} has an empty element: remove the extra comma`;
    if (valid.values.length > 0 && !valid.values.includes(element)) {
      return invalidValue(name, element, `String must be one of: ${valid.values.join(', ')}`);
    }
  }
  return undefined;
}

/**
 * Kafka's PlaintextAdminIntegrationTest compares this form, with the reasons "Value must be no more
 * than" and "String must be one of".
 */
const invalidValue = (name: string, value: string, why: string): string =>
  `Invalid value ${value} for configuration ${name}: ${why}`;

/** A long becomes a bigint, a shorter integer a number. */
function parseInteger(text: string, bits: bigint): number | bigint | undefined {
  if (!/^[+-]?[0-9]+$/.test(text)) return undefined;
  const value = BigInt(text.replace('+', ''));
  const limit = 1n << bits;
  if (value < -limit || value >= limit) return undefined;
  return bits === 63n ? value : Number(value);
}

/** Accepts what Java accepts, except hexadecimal numbers. */
function parseDouble(text: string): number | undefined {
  if (/^[+-]?(NaN|Infinity)$/.test(text)) return Number(text.replace(/^[+-](?=NaN)/, ''));
  if (!/^[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][+-]?[0-9]+)?[fFdD]?$/.test(text)) return undefined;
  return Number(text.replace(/[fFdD]$/, ''));
}

function textOf(type: SettingType, value: Exclude<SettingValue, null>): string {
  if (Array.isArray(value)) return value.join(',');
  return type === 'double' ? doubleText(value as number) : String(value);
}

function printed(type: SettingType, value: SettingValue): string {
  if (type === 'password') return '[hidden]';
  if (Array.isArray(value)) return `[${value.join(', ')}]`;
  return value === null ? 'null' : textOf(type, value);
}

/** As Java prints a double: with a decimal point, and an exponent outside 10^-3 to 10^7. */
function doubleText(value: number): string {
  const size = Math.abs(value);
  if (!Number.isFinite(value)) return String(value);
  if (size !== 0 && (size < 1e-3 || size >= 1e7)) {
    const [digits = '', exponent = ''] = value.toExponential().split('e');
    return `${digits.includes('.') ? digits : `${digits}.0`}E${Number(exponent)}`;
  }
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** Java's `trim` removes every character up to U+0020. */
function trimLikeJava(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && text.charCodeAt(start) <= 0x20) start += 1;
  while (end > start && text.charCodeAt(end - 1) <= 0x20) end -= 1;
  return text.slice(start, end);
}

/** As in Kafka, an element that a list contains twice counts once. */
const withoutDuplicates = <V extends SettingValue>(value: V): V | string[] =>
  Array.isArray(value) ? [...new Set(value as readonly string[])] : value;
