/**
 * What a schema says about the JSON of its records. The JSON alone does not tell whether "1.10" is
 * a decimal or a string, or which other symbols an enum has. Searches need both.
 */
import { UUID_PATTERN } from './format-uuid';
import { addTo } from './group-by';
import { compareNumbers, isJsonNumber, type JsonPath, scaleOf } from './json-tokens';

/** One row of a type table. It refers to other types by their row numbers. */
export type Form =
  | ScalarForm
  | { readonly kind: 'enum'; readonly values: readonly unknown[] }
  | { readonly kind: 'union'; readonly of: readonly number[] }
  | { readonly kind: 'array' | 'map'; readonly of: number }
  | {
      readonly kind: 'record';
      readonly fields: readonly (readonly [name: string, row: number])[];
      /** It can have other fields too. */
      readonly isOpen?: boolean;
    };
export interface ScalarForm {
  readonly kind: PlainKind | LogicalKind;
  /** The maximum number of fraction digits. For a time, they are those of the seconds. */
  readonly scale?: number;
  /** The maximum number of integer digits. */
  readonly wholeDigits?: number;
  readonly range?: readonly [min: string, max: string];
  /** The schema says what the string means, but allows any other string too. */
  readonly isHint?: boolean;
}
type PlainKind = 'any' | 'null' | 'boolean' | 'integer' | 'float' | 'number' | 'string' | 'bytes';
export type LogicalKind = keyof typeof LOGICAL;

/** It has no cycles, so it can be sent to other threads and processes. */
export interface ValueType {
  readonly table: readonly Form[];
  readonly row: number;
}

export const ANY_TYPE: ValueType = { table: [{ kind: 'any' }], row: 0 };

export function integerForm(bits: number, isSigned = true): ScalarForm {
  const min = isSigned ? -(2n ** BigInt(bits - 1)) : 0n;
  return { kind: 'integer', scale: 0, range: [`${min}`, `${min + 2n ** BigInt(bits) - 1n}`] };
}

/** The roots get the first rows. */
export function tableOf<Type>(
  roots: readonly Type[],
  formOf: (type: Type, rowOf: (inner: Type) => number) => Form,
): Form[] {
  const rows = new Map(roots.map((root, row) => [root, row]));
  const rowOf = (type: Type) => rows.get(type) ?? rows.set(type, rows.size).size - 1;
  return Array.from(rows.keys(), (type) => formOf(type, rowOf));
}

/** Replaces each union with its branches. */
export function formsOf({ table, row }: ValueType): Form[] {
  const rows = new Set([row]);
  return Array.from(rows, (at) => {
    const form = table[at] as Form;
    if (form.kind === 'union') for (const branch of form.of) rows.add(branch);
    return form;
  }).filter(({ kind }) => kind !== 'union');
}

/** The types of a field, of any item of an array (a number), or of any member (null). */
export function typesAt(types: readonly ValueType[], step: string | number | null): ValueType[] {
  const rowsIn = (form: Form) => {
    if (form.kind === 'array') return typeof step === 'string' ? [] : form.of;
    if (form.kind === 'map') return typeof step === 'number' ? [] : form.of;
    if (form.kind !== 'record') return [];
    return form.fields.filter(([name]) => step === null || name === step).map(([, row]) => row);
  };
  // Deduplicate the rows, or a recursive type would multiply them with each step.
  const byTable = new Map<ValueType['table'], Form[]>();
  for (const type of types) for (const form of formsOf(type)) addTo(byTable, type.table, form);
  const inner = [...byTable].flatMap(([table, forms]) =>
    [...new Set(forms.flatMap(rowsIn))].map((row) => ({ table, row })),
  );
  const forms = [...byTable.values()].flat();
  if (forms.some(({ kind }) => kind === 'any')) return [ANY_TYPE];
  const isOpen = (form: Form) =>
    form.kind === 'record'
      ? form.isOpen && typeof step !== 'number'
      : form.kind === 'bytes' && step === '$base64';
  return inner.length === 0 && forms.some(isOpen) ? [ANY_TYPE] : inner;
}

/** For the path of a filter, in which digits can be an index or a name. */
export const typesAtPath = (types: readonly ValueType[], path: JsonPath): readonly ValueType[] =>
  path.reduce((outer, step) => {
    const items = /^\d+$/.test(step ?? '') ? typesAt(outer, Number(step)) : [];
    return [...typesAt(outer, step), ...items];
  }, types);

const DAY = '(?<day>(?:\\d{4}|[+-]\\d{6})-\\d\\d-\\d\\d)';
const TIME = '(?<time>(?!24)\\d\\d:\\d\\d(?::\\d\\d)?)(?:(?<=:..:..)\\.(?<fraction>\\d{1,9}))?';

/** Reads seconds since 1970. As in Avro's bytes, a date or a local time counts as UTC. */
const timeParser = (source: string) => {
  const pattern = new RegExp(`^${source}$`);
  return (text: string) => {
    const parts = pattern.exec(text)?.groups;
    const { day = '1970-01-01', time = '00:00', fraction = '', zone = 'Z' } = parts ?? {};
    const ms = Date.parse(`${day}T${time}${zone}`);
    if (parts === undefined || Number.isNaN(ms)) return undefined;
    // Date.parse accepts February 30 as a day in March.
    const nextMonth = String(Number(day.slice(-5, -3)) + 1).padStart(2, '0');
    if (Date.parse(day) >= Date.parse(`${day.slice(0, -5)}${nextMonth}-01`)) return undefined;
    return `${BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))}e-9`;
  };
};

/** Strings that represent numbers, and so have several spellings. A Date always has a Z. */
const LOGICAL = {
  decimal: ['12.50', (text) => (isJsonNumber(text) ? text : undefined)],
  timestamp: ['2026-12-27T10:00:00Z', timeParser(`${DAY}T${TIME}(?<zone>Z|[+-]\\d\\d:\\d\\d)`)],
  'local timestamp': ['2026-12-27T10:00:00', timeParser(`${DAY}T${TIME}Z?`)],
  date: ['2026-12-27', timeParser(`${DAY}(?:T00:00:00\\.000Z)?`)],
  'time of day': ['10:00:00', timeParser(TIME)],
  duration: ['1.5s', (text) => /^(-?\d+(?:\.\d+)?)s$/.exec(text)?.[1]],
  UUID: [
    '123e4567-e89b-12d3-a456-426614174000',
    (text) =>
      UUID_PATTERN.test(text) ? String(BigInt(`0x${text.replaceAll('-', '')}`)) : undefined,
  ],
} satisfies Record<string, [example: string, read: (text: string) => string | undefined]>;

export const isLogical = (kind: string): kind is LogicalKind => Object.hasOwn(LOGICAL, kind);

export const exampleOf = (kind: LogicalKind): string => LOGICAL[kind][0];

/** The number that a string represents, for `compareNumbers`. Empty if it is not of this kind. */
export const numberOf = (kind: LogicalKind, text: string): string => LOGICAL[kind][1](text) ?? '';

/** Whether a field of this form can hold the number, decimal or time in `text`. */
export function canBe(form: ScalarForm, text: string): boolean {
  const number = numberIn(form, text);
  return form.isHint || (isJsonNumber(number) && violatedLimit(form, number) === '');
}

const numberIn = ({ kind }: ScalarForm, text: string) =>
  isLogical(kind) ? numberOf(kind, text) : text;

/** Describes the limit that the number violates, as the end of a sentence, or returns ''. */
function violatedLimit(form: ScalarForm, number: string): string {
  const { scale = Infinity, wholeDigits, range } = form;
  const magnitude = number.replace(/^-/, '');
  if (wholeDigits !== undefined && compareNumbers(magnitude, `1e${wholeDigits}`) >= 0) {
    return ` with at most ${wholeDigits} digits before the point`;
  }
  if (scaleOf(number) > scale) return ` with at most ${scale} digits after the point`;
  const isOutside =
    range && (compareNumbers(number, range[0]) < 0 || compareNumbers(number, range[1]) > 0);
  return isOutside ? ` from ${range.join(' to ')}` : '';
}

/** The kind of string that these types hold. Undefined if several kinds, or any, are possible. */
export function kindOfStrings(types: readonly ValueType[]): LogicalKind | 'string' | undefined {
  const all = types.flatMap(formsOf).map(({ kind }) => (kind === 'enum' ? 'string' : kind));
  const [kind, other] = new Set(all.filter((next) => next === 'string' || isLogical(next)));
  return other === undefined && !all.includes('any') ? kind : undefined;
}

const MAX_LISTED = 20;

function listOf(names: readonly string[], between = ', '): string {
  const all = [...new Set(names)];
  return all.slice(0, MAX_LISTED).join(between) + (all.length > MAX_LISTED ? ' …' : '');
}

/** Completes the sentence "The field is". It names only the limits that exclude `mismatch`. */
export function describeTypes(types: readonly ValueType[], mismatch = ''): string {
  const described = (form: Form): string => {
    const { kind } = form;
    if (form.kind === 'enum') return `one of ${listOf(form.values.map((v) => JSON.stringify(v)))}`;
    if (form.kind === 'record') return `a record with ${listOf(form.fields.map(([name]) => name))}`;
    const limit = 'of' in form ? '' : violatedLimit(form, numberIn(form, mismatch));
    if (isLogical(kind)) return `a ${kind}${limit || ` like "${exampleOf(kind)}"`}`;
    if (kind === 'null' || kind === 'bytes') return kind;
    return `${/^[ai]/.test(kind) ? 'an' : 'a'} ${kind}${limit}`;
  };
  return listOf(types.flatMap(formsOf).map(described), ' or ') || 'nothing';
}
