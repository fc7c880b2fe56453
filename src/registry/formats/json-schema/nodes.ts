/**
 * Checks the keywords of a schema, and gives them one form for all drafts. Like Confluent's
 * registry, it checks their types, and allows unknown keywords.
 */
import { atScale, type Decimal, parseDecimal, printDecimal } from '../decimal';
import { SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, printJson } from '../json';
import type { Documents } from './documents';
import { isPattern, Pattern } from './pattern';

const TYPES = ['array', 'boolean', 'integer', 'null', 'number', 'object', 'string'] as const;
export type Type = (typeof TYPES)[number];

/** What each limit applies to. */
export const LIMITS = {
  maxLength: 'string',
  minLength: 'string',
  maximum: 'number',
  minimum: 'number',
  exclusiveMaximum: 'number',
  exclusiveMinimum: 'number',
  maxProperties: 'object',
  minProperties: 'object',
  maxItems: 'array',
  minItems: 'array',
  maxContains: 'contains',
  minContains: 'contains',
} as const;
export type Limit = keyof typeof LIMITS;
export const isUpper = (limit: Limit): boolean => /max/i.test(limit);

const SINGLE = [
  'not',
  'if',
  'then',
  'else',
  'contains',
  'propertyNames',
  'additionalProperties',
  'additionalItems',
  'unevaluatedProperties',
  'unevaluatedItems',
] as const;
export const COMBINED = ['allOf', 'anyOf', 'oneOf'] as const;

/** Keywords that a draft does not have are like unknown ones: the first and the last draft. */
const DRAFTS: [RegExp, number, number][] = [
  [/^(const|contains|propertyNames)$/, 6, 2020],
  [/^(if|then|else)$/, 7, 2020],
  [
    /^(unevaluated|dependent|m..Contains|prefixItems|\$defs|\$dynamicRef|\$recursiveRef)/,
    2019,
    2020,
  ],
  [/^dependencies$/, 4, 7],
];

export interface Node
  extends Partial<Record<(typeof SINGLE)[number], Node>>,
    Partial<Record<(typeof COMBINED)[number], Node[]>> {
  /** As it was written. */
  readonly json: Json;
  readonly limits: Map<Limit, Decimal>;
  /** Draft 4 makes `maximum` and `minimum` exclusive with a flag. */
  exclusive?: Limit[];
  ref?: Node;
  type?: Type | Type[];
  /** These two hold the texts of `canonical`. */
  enum?: Set<string>;
  const?: string;
  multipleOf?: Decimal;
  pattern?: Pattern;
  required?: Set<string>;
  properties?: Map<string, Node>;
  patternProperties?: [Pattern, Node][];
  dependentRequired?: Map<string, Set<string>>;
  dependentSchemas?: Map<string, Node>;
  /** An array has either `items`, or `tuple` and then `additionalItems`. */
  items?: Node;
  tuple?: Node[];
  uniqueItems?: boolean;
}

/** A copy with other texts for its numbers, and perhaps with sorted keys. */
export function rewritten(json: Json, number: (text: string) => string, isSorted: boolean): Json {
  if (json instanceof JsonNumber) return new JsonNumber(number(json.text));
  if (Array.isArray(json)) return json.map((item) => rewritten(item, number, isSorted));
  if (!isObject(json)) return json;
  const members = isSorted ? [...json].sort(([a], [b]) => (a < b ? -1 : 1)) : [...json];
  return new Map(members.map(([key, value]) => [key, rewritten(value, number, isSorted)]));
}

/** The same text for equal values, such as 1 and 1.0. */
export const canonical = (json: Json): string => printJson(rewritten(json, shortest, true));

function shortest(text: string): string {
  const number = parseDecimal(text);
  if (number === undefined) return text;
  const digits = String(number.unscaled);
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  if (end === 0) return '0';
  const scale = number.scale - (digits.length - end);
  const unscaled = BigInt(digits.slice(0, end));
  // Messages show this text, so 100 should not become 1E+2.
  return scale < 0 && scale > -20
    ? `${unscaled}${'0'.repeat(-scale)}`
    : printDecimal({ unscaled, scale });
}

function invalid(path: string, expected: string): never {
  throw new SchemaError(`The value at ${path} must be ${expected}.`);
}

type Read<T> = (json: Json, path: string) => T;

const text: Read<string> = (json, path) =>
  typeof json === 'string' ? json : invalid(path, 'a string');
const flag: Read<boolean> = (json, path) =>
  typeof json === 'boolean' ? json : invalid(path, 'true or false');
const number: Read<Decimal> = (json, path) =>
  (json instanceof JsonNumber && parseDecimal(json.text)) || invalid(path, 'a number');
const count: Read<Decimal> = (json, path) =>
  atScale(number(json, path), 0) === undefined ? invalid(path, 'an integer') : number(json, path);
const type: Read<Type> = (json, path) =>
  TYPES.find((name) => name === json) ?? invalid(path, `one of ${TYPES.join(', ')}`);
const pattern: Read<Pattern> = (json, path) =>
  isPattern(text(json, path))
    ? new Pattern(text(json, path))
    : invalid(path, 'a regular expression');
const listOf =
  <T>(read: Read<T>): Read<T[]> =>
  (json, path) =>
    Array.isArray(json)
      ? json.map((item, index) => read(item, `${path}/${index}`))
      : invalid(path, 'an array');
const mapOf =
  <T>(read: Read<T>): Read<Map<string, T>> =>
  (json, path) =>
    isObject(json)
      ? new Map([...json].map(([key, item]) => [key, read(item, `${path}/${key}`)]))
      : invalid(path, 'an object');
const names: Read<Set<string>> = (json, path) => new Set(listOf(text)(json, path));

/** Throws a SchemaError. */
export function load(documents: Documents): Node {
  const nodes = new Map<Json, Node>();
  // A list instead of recursion, because a chain of references can have any length.
  const open: [Node, JsonObject, string][] = [];
  const schema: Read<Node> = (json, path) => {
    if (!isObject(json) && typeof json !== 'boolean') invalid(path, 'an object, true or false');
    let node = nodes.get(json);
    if (node === undefined) {
      node = { json, limits: new Map() };
      nodes.set(json, node);
      if (isObject(json)) open.push([node, json, path]);
    }
    return node;
  };

  const root = schema(documents.root, '#');
  for (const [node, json, path] of open) {
    const { draft } = documents.scopeOf(json);
    // Before 2019, the keywords beside a `$ref` do not count.
    const keys = draft < 2019 && json.has('$ref') ? ['$ref'] : json.keys();
    for (const key of keys) {
      if (DRAFTS.some(([keywords, from, to]) => keywords.test(key) && (draft < from || draft > to)))
        continue;
      const [value = null, at] = [json.get(key), `${path}/${key}`];
      if (key === '$ref' || key === '$dynamicRef' || key === '$recursiveRef') {
        const ref = text(value, at);
        const target = documents.target(ref, json);
        if (target === undefined) {
          throw new SchemaError(
            `${at} points to ${ref}, which is not in the schema or its references.`,
          );
        }
        node.ref = schema(target, ref);
      } else readKeyword(node, key, value, at, schema, draft);
    }
    if (draft >= 2019 && node.items !== undefined && (node.tuple || node.items.json === false)) {
      [node.tuple, node.additionalItems] = [node.tuple ?? [], node.items];
      delete node.items;
    }
  }
  return root;
}

const isIn = <Key extends string>(keys: readonly Key[], key: string): key is Key =>
  keys.includes(key as Key);
const LIMIT_KEYS = Object.keys(LIMITS) as Limit[];

function readKeyword(
  node: Node,
  key: string,
  json: Json,
  at: string,
  schema: Read<Node>,
  draft: number,
): void {
  if (draft === 4 && (key === 'exclusiveMaximum' || key === 'exclusiveMinimum')) {
    if (flag(json, at))
      node.exclusive = [
        ...(node.exclusive ?? []),
        key === 'exclusiveMaximum' ? 'maximum' : 'minimum',
      ];
  } else if (isIn(LIMIT_KEYS, key))
    node.limits.set(key, (LIMITS[key] === 'number' ? number : count)(json, at));
  else if (isIn(SINGLE, key)) node[key] = schema(json, at);
  else if (isIn(COMBINED, key)) node[key] = listOf(schema)(json, at);
  else if (key === 'type')
    node.type = Array.isArray(json) ? listOf(type)(json, at) : type(json, at);
  else if (key === 'enum') node.enum = new Set(listOf(canonical)(json, at));
  else if (key === 'const') node.const = canonical(json);
  else if (key === 'multipleOf') node.multipleOf = number(json, at);
  else if (key === 'pattern') node.pattern = pattern(json, at);
  else if (key === 'uniqueItems') node.uniqueItems = flag(json, at);
  else if (key === 'required') node.required = names(json, at);
  else if (key === 'properties' || key === 'dependentSchemas') node[key] = mapOf(schema)(json, at);
  else if (key === 'dependentRequired') node[key] = mapOf(names)(json, at);
  else if (key === 'prefixItems' || (key === 'items' && Array.isArray(json) && draft < 2020)) {
    node.tuple = listOf(schema)(json, at);
  } else if (key === 'items') node.items = schema(json, at);
  else if (key === 'patternProperties') {
    node[key] = [...mapOf(schema)(json, at)].map(([name, child]) => [
      pattern(name, `${at}/${name}`),
      child,
    ]);
  } else if (key === 'dependencies') {
    const all = [
      ...mapOf((item, path) => (Array.isArray(item) ? names : schema)(item, path))(json, at),
    ];
    node.dependentRequired = new Map(
      all.filter((entry): entry is [string, Set<string>] => !('json' in entry[1])),
    );
    node.dependentSchemas = new Map(
      all.filter((entry): entry is [string, Node] => 'json' in entry[1]),
    );
  } else if (key === '$defs') mapOf(schema)(json, at);
  else if (['title', 'description', 'format', draft === 4 ? 'id' : '$id'].includes(key))
    text(json, at);
  else if (key === 'readOnly' || key === 'writeOnly') flag(json, at);
}
