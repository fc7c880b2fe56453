/**
 * Checks the keywords of a schema, and gives them one form for all drafts. Like Confluent's
 * registry, it checks their types, and allows unknown keywords.
 */

import { type Decimal, parseDecimal, printDecimal } from '../decimal';
import { SchemaError } from '../format';
import { isObject, type Json, JsonNumber, type JsonObject, printJson } from '../json';
import { mapNumbers } from '../schema-json';
import { dynamicRefError, keywordError } from './confluent-errors';
import type { Documents } from './documents';
import { Pattern } from './pattern';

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
export const isUpperLimit = (limit: Limit): boolean => /max/i.test(limit);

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
  /** These two hold the results of `canonical`. */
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
export const rawKeyword = ({ json }: Node, key: string): Json | undefined =>
  isObject(json) ? json.get(key) : undefined;

/** Confluent's registry reads numbers as Java's BigDecimal, so it keeps 1e-2 as 0.01. */
export function asStored(json: JsonNumber): Json {
  const number = parseDecimal(json.text);
  return number === undefined ? json : new JsonNumber(printDecimal(number));
}

/** The same string for values that are equal in Java, where 1 and 1.0 are not. */
export const equalityKey = (json: Json): string => printJson(mapNumbers(json, asStored, true));

/** The same string for equal values, such as 1 and 1.0. */
export const canonical = (json: Json): string =>
  printJson(mapNumbers(json, ({ text }) => new JsonNumber(shortest(text)), true));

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
const type: Read<Type> = (json, path) =>
  TYPES.find((name) => name === json) ?? invalid(path, `one of ${TYPES.join(', ')}`);
const pattern: Read<Pattern> = (json, path) => new Pattern(text(json, path), path);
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
    ...all('title description format', text),
    ...all('maxLength minLength maxProperties minProperties maxItems minItems', number),
    ...all('maximum minimum multipleOf', number),
    ...all('exclusiveMaximum exclusiveMinimum', draft === 4 ? flag : number),
    ...all('not additionalProperties', schema),
    ...all('allOf anyOf oneOf', schemas),
    type: (json, path) => (Array.isArray(json) ? listOf(type) : type)(json, path),
    enum: (json, path) => new Set(listOf(canonical)(json, path)),
    pattern,
    required: names,
    properties: byName,
    patternProperties: (json, path) =>
      [...byName(json, path)].map(([key, child]) => [pattern(key, path), child]),
    items: (json, path) => (Array.isArray(json) && draft < 2020 ? schemas : schema)(json, path),
    uniqueItems: flag,
    ...(draft < 2019 && { [draft === 4 ? 'id' : '$id']: text }),
    ...(draft < 2020 && { additionalItems: schema }),
    ...(draft >= 6 && { const: canonical, ...all('contains propertyNames', schema) }),
    ...(draft >= 7 && { ...all('if then else', schema), ...all('readOnly writeOnly', flag) }),
    ...(draft >= 2019 && {
      ...all('$defs dependentSchemas', byName),
      ...all('unevaluatedProperties unevaluatedItems', schema),
      ...all('$schema $dynamicRef $dynamicAnchor', text),
      ...all('maxContains minContains', number),
      deprecated: flag,
      dependentRequired: mapOf(names),
      prefixItems: schemas,
    }),
  };
  return new Map(Object.entries(readers));
}

/** From draft 2019 on, Confluent's registry reads some keywords only beside another one. */
function isIgnored(json: JsonObject, key: string): boolean {
  if (key === 'then' || key === 'else') return !json.has('if');
  if (key === 'additionalItems') return !Array.isArray(json.get('items'));
  return (key === 'minContains' || key === 'maxContains') && !(json.get(key) instanceof JsonNumber);
}

/** Throws a SchemaError. */
export function load(documents: Documents): { root: Node; patterns: Pattern[] } {
  const nodes = new Map<Json, Node>();
  const readersByDraft = new Map<number, Map<string, Read<unknown>>>();
  // A list instead of recursion, because a chain of references can have any length.
  const open: [Node, JsonObject, string][] = [];
  const schema: Read<Node> = (json, path) => {
    if (!isObject(json) && typeof json !== 'boolean') invalid(path, 'an object, true or false');
    const known = nodes.get(json);
    if (known !== undefined) return known;
    const node: Node = { json, draft: documents.draftOf(json), limits: new Map() };
    if (isObject(json)) open.push([node, json, path]);
    nodes.set(json, node);
    return node;
  };

  const root = schema(documents.root, '#');
  const declared = rawKeyword(root, '$schema');
  if (declared !== undefined) text(declared, '#/$schema');
  for (const [node, json, path] of open) {
    const { draft } = node;
    documents.report(keywordError(json, draft, path));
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
      if (draft >= 2019 && isIgnored(json, key)) continue;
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
    // `additionalItems` has no effect if `items` is a single schema.
    if (node.items && node.additionalItems?.json === false) delete node.additionalItems;
    if (draft < 2019) continue;
    documents.report(dynamicRefError(documents, json, path));
    // Confluent's registry takes these for `$defs`, so it checks them even if nothing uses them.
    const definitions = json === documents.root ? json.get('definitions') : undefined;
    if (isObject(definitions)) mapOf(schema)(definitions, '#/definitions');
    if (node.contains && !node.limits.has('minContains'))
      node.limits.set('minContains', { unscaled: 1n, scale: 0 });
    if (node.items && (node.prefixItems || typeof node.items.json === 'boolean')) {
      [node.prefixItems, node.additionalItems] = [node.prefixItems ?? [], node.items];
      delete node.items;
    }
  }
  const patterns: Pattern[] = [];
  for (const node of nodes.values()) {
    if (node.pattern) patterns.push(node.pattern);
    for (const [pattern] of node.patternProperties ?? []) patterns.push(pattern);
  }
  return { root, patterns };
}
