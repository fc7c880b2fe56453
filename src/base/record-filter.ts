/**
 * Parses the names of a record's fields, and conditions on them, such as
 * `value.items[*].price >= 10`. The console also runs this file in the browser.
 */
import { ArgumentError } from './argument-error';
import { isJsonNumber, type JsonPath } from './json-tokens';

export interface Field {
  readonly source: (typeof SOURCES)[number];
  /** The name of a header. */
  readonly name?: string;
  /** The path inside the JSON of the key, the value or the header. Empty for all of it. */
  readonly path: JsonPath;
}

export interface Condition {
  readonly field: Field;
  readonly operator: Operator;
  /** Without quotes. A time is in milliseconds since 1970. Empty for `exists` and `missing`. */
  readonly operand: string;
  /** In quotes, `"15"` and `"null"` are plain strings. */
  readonly isQuoted: boolean;
}

export const OPERATORS = [
  '=',
  '!=',
  '<',
  '<=',
  '>',
  '>=',
  'contains',
  'exists',
  'missing',
] as const;
export type Operator = (typeof OPERATORS)[number];

export const MAX_CONDITIONS = 10;
export const MAX_COLUMNS = 8;
const MAX_CONDITION_CHARACTERS = 1000;
const MAX_STEPS = 32;
const SOURCES = ['key', 'value', 'header', 'partition', 'offset', 'timestamp'] as const;
const PLAIN_STEP = /^[^\s.[\]"=!<>*]+$/;
/** The names of headers often have dots. */
const PLAIN_HEADER = /^\.([^\s[\]"=!<>*]+)/;
const STEP = /^(?:\.([^\s.[\]"=!<>]+)|\[(\d+|\*)\]|\[("(?:[^"\\]|\\.)*")\])/;
const OPERATOR = /^\s*(!=|<=|>=|==?|<|>|(?<=\s)(?:contains|exists|missing)(?!\S))\s*/;
const TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?(?:Z|[+-]\d\d:\d\d)$/;

export const hasOperand = (operator: Operator): boolean =>
  operator !== 'exists' && operator !== 'missing';

/** Whether the field is a partition, an offset or a timestamp. */
const isPosition = ({ source }: Pick<Field, 'source'>): boolean =>
  source === 'partition' || source === 'offset' || source === 'timestamp';

/** The inverse of `parseField`. */
export function fieldText({ source, name, path }: Field): string {
  const quoted = (step: string) => `[${JSON.stringify(step)}]`;
  const stepText = (step: string | null): string => {
    if (step === null || /^\d+$/.test(step)) return `[${step ?? '*'}]`;
    return PLAIN_STEP.test(step) ? `.${step}` : quoted(step);
  };
  if (name === undefined) return source + path.map(stepText).join('');
  const isPlain = path.length === 0 && PLAIN_HEADER.exec(`.${name}`)?.[1] === name;
  return `header${isPlain ? `.${name}` : quoted(name)}${path.map(stepText).join('')}`;
}

/** Throws an ArgumentError that says how to correct the text. */
export function parseField(text: string): Field {
  const { field, rest } = takeField(text);
  if (rest === '') return field;
  throw invalidFilter(
    text,
    'Put a name with spaces or special characters in brackets, as in value["first name"].',
  );
}

/** Throws an ArgumentError that says how to correct the text. */
export function parseCondition(text: string): Condition {
  const { field, rest } = takeField(text);
  const [taken, sign] = OPERATOR.exec(rest) ?? [];
  if (taken === undefined) {
    throw invalidFilter(
      text,
      `After ${fieldText(field)}, it needs one of ${OPERATORS.join(', ')}.`,
    );
  }
  const operator = (sign === '==' ? '=' : sign) as Operator;
  const given = rest.slice(taken.length);
  if (hasOperand(operator) !== (given !== '')) {
    const hint = given === '' ? 'needs a value. Use "" for an empty string' : 'takes no value';
    throw invalidFilter(text, `The comparison ${operator} ${hint}.`);
  }
  const isQuoted = given.startsWith('"');
  if (!isQuoted && /^['=<>~]|\s(and|or|&&|\|\|)\s/i.test(given)) {
    throw invalidFilter(
      text,
      'A filter has one comparison. If this is a string, put it in double quotes.',
    );
  }
  const operand = isQuoted ? stringOf(given, text) : given;
  if (!isPosition(field)) return { field, operator, operand, isQuoted };
  const isTime = field.source === 'timestamp' && TIME.test(operand);
  const number = isTime ? String(Date.parse(operand.replace(' ', 'T'))) : operand;
  if (operator === 'contains' || !isJsonNumber(number)) {
    const orTime = field.source === 'timestamp' ? ', or a time such as 2026-01-31T12:00:00Z' : '';
    throw invalidFilter(text, `Compare the ${field.source} with a number${orTime}.`);
  }
  return { field, operator, operand: number, isQuoted: false };
}

function takeField(text: string): { field: Field; rest: string } {
  if (text.length > MAX_CONDITION_CHARACTERS) {
    throw invalidFilter(text, `It must have at most ${MAX_CONDITION_CHARACTERS} characters.`);
  }
  const [word = ''] = /^\w*/.exec(text.trim()) ?? [];
  const source = SOURCES.find((known) => known === (word === 'headers' ? 'header' : word));
  if (source === undefined) {
    const example = `value.${word || 'id'}`;
    throw invalidFilter(
      text,
      `A field starts with one of ${SOURCES.join(', ')}, as in ${example}.`,
    );
  }
  let rest = text.trim().slice(word.length);
  const path: (string | null)[] = [];
  while (!isPosition({ source })) {
    const isName = source === 'header' && path.length === 0;
    const [taken, name, index, quoted] =
      (isName ? PLAIN_HEADER.exec(rest) : null) ?? STEP.exec(rest) ?? [];
    if (taken === undefined) break;
    const step = name ?? index;
    path.push(step === '*' ? null : (step ?? stringOf(quoted ?? '', text)));
    rest = rest.slice(taken.length);
  }
  if (path.length > MAX_STEPS)
    throw invalidFilter(text, `A field has at most ${MAX_STEPS} levels.`);
  if (source !== 'header') return { field: { source, path }, rest };
  const name = path.shift();
  if (typeof name !== 'string')
    throw invalidFilter(text, 'Name the header, as in header.trace-id.');
  return { field: { source, name, path }, rest };
}

function stringOf(quoted: string, text: string): string {
  try {
    return JSON.parse(quoted);
  } catch {
    throw invalidFilter(text, 'A quoted value must be one JSON string, such as "say \\"hello\\"".');
  }
}

const invalidFilter = (text: string, hint: string) =>
  new ArgumentError(`Cannot read '${text.slice(0, 60)}${text.length > 60 ? '…' : ''}'. ${hint}`);
