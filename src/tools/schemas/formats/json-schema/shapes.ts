/**
 * Confluent's registry compares only schemas of the same kind. It takes a schema with keywords of
 * several kinds, such as `type` and `enum`, as an `allOf`, and a list of types as an `anyOf`.
 */
import { parseDecimal } from '../decimal';
import { isObject, JsonNumber } from '../json';
import { COMBINED, equalityKey, LIMITS, type Node, rawKeyword, type Type } from './nodes';

export interface Shape {
  readonly kind:
    | Type
    | (typeof COMBINED)[number]
    | 'any'
    | 'nothing'
    | 'ref'
    | 'enum'
    | 'const'
    | 'not'
    | 'if';
  readonly node: Node;
  /** Of a combination, each one once, by a string that is the same for equal branches. */
  readonly branches?: ReadonlyMap<string, Shape>;
  /** The number of branches, including duplicates. */
  readonly count?: number;
  /** An `allOf` that stands for keywords of several kinds. */
  readonly isImplied?: boolean;
}

/** The keywords that imply a kind, also without `type`. */
const IMPLYING = {
  array: ['items', 'prefixItems', 'additionalItems', 'unevaluatedItems', 'uniqueItems', 'contains'],
  object: [
    'properties',
    'required',
    'patternProperties',
    'additionalProperties',
    'unevaluatedProperties',
    'propertyNames',
    'dependentRequired',
    'dependentSchemas',
  ],
  number: ['multipleOf'],
  string: ['pattern', 'format'],
  if: ['if', 'then', 'else'],
  enum: ['enum'],
  const: ['const'],
  not: ['not'],
  ref: ['$ref'],
} as const;

/** From draft 2019 on, Confluent's registry ignores some keywords that have no effect alone. */
function counts(node: Node, key: keyof Node): boolean {
  if (node.draft < 2019) return key in node;
  if (key === 'properties') return Boolean(node.properties?.size);
  return key in node && key !== 'format' && key !== 'then' && key !== 'else';
}

const IMPLIED = Object.keys(IMPLYING) as (keyof typeof IMPLYING)[];
const KINDS = new Map<string, string>([
  ...Object.entries(LIMITS),
  ...IMPLIED.flatMap((kind) => IMPLYING[kind].map((key) => [key, kind] as const)),
]);

/** The order in which Confluent's registry reads keywords from draft 2019 on. */
const READING_ORDER =
  `exclusiveMaximum multipleOf minItems dependentRequired writeOnly allOf maxItems
  not oneOf contains const dependentSchemas propertyNames minLength prefixItems uniqueItems format
  pattern anyOf maximum readOnly additionalProperties maxProperties type exclusiveMinimum if $ref
  minimum items enum maxLength required minProperties properties patternProperties unevaluatedItems
  unevaluatedProperties`.split(/\s+/);
const KNOWN = new Set([
  ...READING_ORDER,
  ...'$id $schema $anchor $dynamicRef $dynamicAnchor $vocabulary'.split(' '),
  ...'title description default deprecated then else minContains maxContains'.split(' '),
]);

const KEPT_FORMATS = new Set([
  ...'date-time date time email hostname ipv4 ipv6 regex'.split(' '),
  ...'json-pointer relative-json-pointer uri uri-reference uri-template'.split(' '),
]);

export const familyOf = ({ kind }: Pick<Shape, 'kind'>) => (kind === 'integer' ? 'number' : kind);

/**
 * From draft 2019 on, a list of types takes in only the keywords that are read next to it. Once
 * anything else has come between, the kinds that follow are conditions of their own.
 */
function kindsBesideList(node: Node, listed: readonly string[]): string[] {
  if (node.draft < 2019 || !Array.isArray(node.type)) return [];
  const kinds = READING_ORDER.filter((key) => rawKeyword(node, key) !== undefined).map((key) =>
    key === 'format' ? key : (KINDS.get(key) ?? key),
  );
  const at = kinds.indexOf('type');
  const end = kinds.findIndex(
    (kind, index) => index !== at && (!listed.includes(kind) || (index < at && kind !== kinds[0])),
  );
  return end === -1 ? [] : kinds.slice(end < at ? 0 : end);
}

/** The same for equal parts of two schemas, such as `"type": "string"` beside different enums. */
function textOf({ kind, node, branches }: Shape): string {
  if (branches !== undefined) return `${kind}(${[...branches.values()].map(textOf)})`;
  const own = [...(isObject(node.json) ? node.json : [])].filter(
    ([key]) => key !== 'format' && KINDS.get(key) === familyOf({ kind }),
  );
  return kind + equalityKey(new Map(own));
}

/** Branches count as one if they differ only in what Confluent's registry drops. */
function branchText({ json, draft, format = '' }: Node): string {
  if (!isObject(json)) return String(json);
  const isDropped = (key: string) =>
    draft < 2019
      ? key === 'format' && !KEPT_FORMATS.has(format)
      : key === 'format' || key === 'readOnly' || key === 'writeOnly';
  return equalityKey(new Map([...json].filter(([key]) => !isDropped(key))));
}

/** From draft 2019 on, each part of a branch counts as a branch, also in `anyOf` and `oneOf`. */
function branchesOf(node: Node): [string, Shape][] {
  const shape = shapeOf(node);
  if (node.draft < 2019 || !shape.isImplied) return [[branchText(node), shape]];
  return [...(shape.branches?.values() ?? [])].map((part) => [textOf(part), part]);
}

const combination = (kind: Shape['kind'], node: Node, branches: [string, Shape][]): Shape => ({
  kind,
  node,
  branches: new Map(branches),
  count: branches.length,
});

function partsOf(node: Node): Shape[] {
  const typed = [node.type ?? []].flat().map((kind): Shape => ({ kind, node }));
  const parts: Shape[] = Array.isArray(node.type)
    ? [
        combination(
          'anyOf',
          node,
          typed.map((part) => [part.kind, part]),
        ),
      ]
    : typed;
  const listed = typed.map(familyOf);
  const beside = kindsBesideList(node, listed);
  for (const kind of IMPLIED) {
    if (listed.includes(kind) && !beside.includes(kind)) continue;
    const isImplied = IMPLYING[kind].some((key) => counts(node, key));
    const hasLimit = [...node.limits.keys()].some((limit) => LIMITS[limit] === kind);
    if (isImplied || hasLimit) parts.push({ kind, node });
  }
  for (const kind of COMBINED) {
    const branches = node[kind]?.flatMap(branchesOf);
    if (branches !== undefined) parts.push(combination(kind, node, branches));
  }
  return parts;
}

/**
 * Confluent's registry keeps `unevaluated…` and the limits of `contains` with the keywords that it
 * does not know. So it sees those limits even in the older drafts. In the newer ones, `$defs` or an
 * unknown keyword takes the place of them all.
 */
function asCompared(node: Node): Node {
  const keys = isObject(node.json) ? [...node.json.keys()] : [];
  const isOld = node.draft < 2019;
  if (!isOld && keys.every((key) => KNOWN.has(key))) return node;
  const { unevaluatedItems, unevaluatedProperties, ...rest } = node;
  const limits = new Map(node.limits);
  for (const key of ['minContains', 'maxContains'] as const) {
    const json = rawKeyword(node, key);
    const limit = isOld && json instanceof JsonNumber && parseDecimal(json.text);
    if (limit) limits.set(key, limit);
    else limits.delete(key);
  }
  return { ...rest, limits };
}

const values = new WeakMap<Shape, Set<string>>();

/** The values of an `enum` or a `const`. They are cached, because many comparisons need them. */
export function valuesOf(shape: Shape): Set<string> {
  const json = rawKeyword(shape.node, shape.kind) ?? null;
  const all = shape.kind === 'enum' && Array.isArray(json) ? json : [json];
  const strings = values.get(shape) ?? new Set(all.map(equalityKey));
  values.set(shape, strings);
  return strings;
}

const shapes = new WeakMap<Node, Shape>();

export function shapeOf(node: Node): Shape {
  const known = shapes.get(node);
  if (known !== undefined) return known;
  const parts = partsOf(node);
  const [first = { kind: node.json === false ? 'nothing' : 'any', node }] = parts;
  const branches = new Map(parts.map((part, index) => [`${part.kind} ${index}`, part]));
  const shape: Shape =
    parts.length > 1
      ? { kind: 'allOf', node, branches, isImplied: true }
      : { ...first, node: asCompared(node) };
  shapes.set(node, shape);
  return shape;
}
