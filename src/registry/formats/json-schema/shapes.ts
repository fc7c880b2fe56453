/**
 * Confluent's registry compares only schemas of the same kind. It takes a schema with keywords of
 * several kinds, such as `type` and `enum`, as an `allOf`, and a list of types as an `anyOf`.
 */
import { printJson } from '../json';
import { COMBINED, LIMITS, type Node, type Type } from './nodes';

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
  /** Of a combination, each one once, by a text that is the same for equal branches. */
  readonly branches?: ReadonlyMap<string, Shape>;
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

/** From draft 2019 on, Confluent's registry ignores some keywords that say nothing alone. */
function counts(node: Node, key: keyof Node): boolean {
  if (node.draft < 2019) return key in node;
  if (key === 'properties') return Boolean(node.properties?.size);
  return key in node && key !== 'format' && key !== 'then' && key !== 'else';
}

const shapes = new WeakMap<Node, Shape>();

export function shapeOf(node: Node): Shape {
  const known = shapes.get(node);
  if (known !== undefined) return known;
  const byKind = (parts: Shape[]) => new Map(parts.map((part) => [part.kind, part]));
  const types = [node.type ?? []].flat();
  const typed = types.map((kind): Shape => ({ kind, node }));
  const parts = Array.isArray(node.type)
    ? [{ kind: 'anyOf', node, branches: byKind(typed) } as Shape]
    : typed;
  for (const kind of Object.keys(IMPLYING) as (keyof typeof IMPLYING)[]) {
    if (types.some((type) => (type === 'integer' ? 'number' : type) === kind)) continue;
    const isImplied = IMPLYING[kind].some((key) => counts(node, key));
    const hasLimit = [...node.limits.keys()].some((limit) => LIMITS[limit] === kind);
    if (isImplied || hasLimit) parts.push({ kind, node });
  }
  for (const kind of COMBINED) {
    const branches = node[kind]?.map(
      (branch) => [printJson(branch.json), shapeOf(branch)] as const,
    );
    if (branches !== undefined) parts.push({ kind, node, branches: new Map(branches) });
  }
  const [first = { kind: node.json === false ? 'nothing' : 'any', node }] = parts;
  const branches = new Map(parts.map((part, index) => [`${part.kind} ${index}`, part]));
  const shape: Shape = parts.length > 1 ? { kind: 'allOf', node, branches } : first;
  shapes.set(node, shape);
  return shape;
}
