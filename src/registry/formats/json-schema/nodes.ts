/**
 * Checks the keywords of a schema, and gives them one form for all drafts. Like Confluent's
 * registry, it checks their types, and allows unknown keywords.
 */

import { atScale, type Decimal, parseDecimal, printDecimal } from '../decimal';
import { SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, printJson } from '../json';
import { rewritten } from '../schema-json';
import type { Documents } from './documents';
import { Pattern } from './pattern';
import { parsePattern } from './pattern-syntax';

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

export const COMBINED = ['allOf', 'anyOf', 'oneOf'] as const;
export type Rest = `${'additional' | 'unevaluated'}${'Properties' | 'Items'}`;
type Single = Rest | 'not' | 'if' | 'then' | 'else' | 'contains' | 'propertyNames';
type Subschemas = { [Key in Single]?: Node } & { [Key in (typeof COMBINED)[number]]?: Node[] };

export interface Node extends Subschemas {
  /** As it was written. */
  readonly json: Json;
  readonly draft: number;
  readonly limits: Map<Limit, Decimal>;
  $ref?: Node;
  type?: Type | Type[];
  /** These two hold the texts of `canonical`. */
  enum?: Set<string>;
  const?: string;
  multipleOf?: Decimal;
  pattern?: Pattern;
  format?: string;
  required?: Set<string>;
  properties?: Map<string, Node>;
  patternProperties?: [Pattern, Node][];
  dependentRequired?: Map<string, Set<string>>;
  dependentSchemas?: Map<string, Node>;
  /** An array has either `items`, or `prefixItems` and then `additionalItems`. */
  items?: Node;
  prefixItems?: Node[];
  uniqueItems?: boolean;
}

/** A keyword as it was written. */
export const written = ({ json }: Node, key: string): Json | undefined =>
  isObject(json) ? json.get(key) : undefined;

/** The same text for equal values, such as 1 and 1.0. */
export const canonical = (json: Json): string =>
  printJson(rewritten(json, ({ text }) => new JsonNumber(shortest(text)), true));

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
const divisor: Read<Decimal> = (json, path) =>
  number(json, path).unscaled === 0n ? invalid(path, 'more than 0') : number(json, path);
const type: Read<Type> = (json, path) =>
  TYPES.find((name) => name === json) ?? invalid(path, `one of ${TYPES.join(', ')}`);
const pattern: Read<Pattern> = (json, path) => {
  const source = text(json, path);
  try {
    parsePattern(source);
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    invalid(path, `a regular expression in Java's syntax, but ${error.message}`);
  }
  return new Pattern(source);
};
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

/** The keywords of a draft. Others are like unknown ones. */
function readersOf(draft: number, schema: Read<Node>): Map<string, Read<unknown>> {
  const [schemas, byName] = [listOf(schema), mapOf(schema)];
  const all = (keys: string, read: Read<unknown>) =>
    Object.fromEntries(keys.split(' ').map((key) => [key, read]));
  const readers: Record<string, Read<unknown>> = {
    ...all(`$schema ${draft === 4 ? 'id' : '$id'} title description format`, text),
    ...all('maxLength minLength maxProperties minProperties maxItems minItems', count),
    ...all('maximum minimum', number),
    ...all('exclusiveMaximum exclusiveMinimum', draft === 4 ? flag : number),
    ...all('not additionalProperties', schema),
    ...all('allOf anyOf oneOf', schemas),
    type: (json, path) => (Array.isArray(json) ? listOf(type) : type)(json, path),
    enum: (json, path) => new Set(listOf(canonical)(json, path)),
    multipleOf: divisor,
    pattern,
    required: names,
    properties: byName,
    patternProperties: (json, path) =>
      [...byName(json, path)].map(([key, child]) => [
        pattern(key, `${path}/${key.slice(0, 100)}`),
        child,
      ]),
    items: (json, path) => (Array.isArray(json) && draft < 2020 ? schemas : schema)(json, path),
    uniqueItems: flag,
    ...(draft < 2020 && { additionalItems: schema }),
    ...(draft >= 6 && { const: canonical, ...all('contains propertyNames', schema) }),
    ...(draft >= 7 && { ...all('if then else', schema), ...all('readOnly writeOnly', flag) }),
    ...(draft >= 2019 && {
      ...all('$defs definitions dependentSchemas', byName),
      ...all('unevaluatedProperties unevaluatedItems', schema),
      ...all('maxContains minContains', count),
      dependentRequired: mapOf(names),
      prefixItems: schemas,
    }),
  };
  return new Map(Object.entries(readers));
}

/** Throws a SchemaError. */
export function load(documents: Documents): Node {
  const nodes = new Map<Json, Node>();
  const readersByDraft = new Map<number, Map<string, Read<unknown>>>();
  // A list instead of recursion, because a chain of references can have any length.
  const open: [Node, JsonObject, string][] = [];
  const schema: Read<Node> = (json, path) => {
    if (!isObject(json) && typeof json !== 'boolean') invalid(path, 'an object, true or false');
    const known = nodes.get(json);
    if (known !== undefined) return known;
    const node: Node = { json, draft: documents.scopeOf(json).draft, limits: new Map() };
    if (isObject(json)) open.push([node, json, path]);
    nodes.set(json, node);
    return node;
  };

  const root = schema(documents.root, '#');
  for (const [node, json, path] of open) {
    const { draft } = node;
    if (json.has('$ref')) {
      const ref = text(json.get('$ref') ?? null, `${path}/$ref`);
      const target = documents.target(ref, json);
      if (target === undefined) {
        throw new SchemaError(
          `${path}/$ref points to ${ref}, which is not in the schema or its references.`,
        );
      }
      node.$ref = schema(target, ref);
      // In the older drafts, the keywords beside it do not count.
      if (draft < 2019) continue;
    }
    const readers = readersByDraft.get(draft) ?? readersOf(draft, schema);
    readersByDraft.set(draft, readers);
    for (const [key, value] of json) {
      const read = readers.get(key)?.(value, `${path}/${key}`);
      if (read === undefined) continue;
      const name = key === 'items' && Array.isArray(read) ? 'prefixItems' : key;
      if (!(key in LIMITS)) Object.assign(node, { [name]: read });
      // In draft 4, the exclusive limits are only flags.
      else if (typeof read !== 'boolean') node.limits.set(key as Limit, read as Decimal);
    }
    if (draft < 2019 && json.has('dependencies')) {
      const at = `${path}/dependencies`;
      const members = [...mapOf((item) => item)(json.get('dependencies') ?? null, at)];
      const only = (isList: boolean) =>
        new Map(members.filter(([, item]) => Array.isArray(item) === isList));
      node.dependentRequired = mapOf(names)(only(true), at);
      node.dependentSchemas = mapOf(schema)(only(false), at);
    }
    // It says nothing beside one schema for all items.
    if (node.items && node.additionalItems?.json === false) delete node.additionalItems;
    if (draft < 2019) continue;
    if (node.contains && !node.limits.has('minContains'))
      node.limits.set('minContains', { unscaled: 1n, scale: 0 });
    if (node.items && (node.prefixItems || typeof node.items.json === 'boolean')) {
      [node.prefixItems, node.additionalItems] = [node.prefixItems ?? [], node.items];
      delete node.items;
    }
  }
  return root;
}
