/**
 * Gives each JSON Schema a single kind, because Confluent's registry compares only schemas of the
 * same kind. Like that registry, it treats a schema with keywords of several kinds, such as `type`
 * and `enum`, as an `allOf`, and a list of types as an `anyOf`.
 */
import { isModernDraft } from '../drafts';
import { COMBINATORS, type Combinator, listTypes, type SchemaNode, type Type } from '../nodes';
import {
  findImpliedKinds,
  type ImpliedKind,
  toBranchKey,
  toComparedNode,
  toKindKey,
} from './confluent-keywords';

/** A view of a schema in which only the keywords of one kind count. */
export type Shape = SimpleShape | Combination;

interface SimpleShape {
  /** `any` is a schema without constraints, and `nothing` is the schema `false`. */
  readonly kind: Type | ImpliedKind | 'any' | 'nothing';
  readonly node: SchemaNode;
}

/** An `allOf`, `anyOf` or `oneOf`. */
export interface Combination {
  readonly kind: Combinator;
  readonly node: SchemaNode;
  /** The distinct branches. Equal branches have the same key, also in different schemas. */
  readonly branches: ReadonlyMap<string, Shape>;
  /** Unlike the size of `branches`, this counts duplicates. */
  readonly hasSingleBranch: boolean;
  /** Whether this is an `allOf` that stands for keywords of several kinds. */
  readonly isImplied: boolean;
}

interface Branch {
  readonly key: string;
  readonly shape: Shape;
}

const shapeCache = new WeakMap<SchemaNode, Shape>();

/** Returns the shape of a schema. It is always the same object, so it can be the key of a map. */
export function getShape(node: SchemaNode): Shape {
  const cachedShape = shapeCache.get(node);
  if (cachedShape !== undefined) return cachedShape;

  const shape = createShape(node);
  shapeCache.set(node, shape);
  return shape;
}

/** Whether a shape has branches, written or implied. */
export function isCombination(shape: Shape): shape is Combination {
  return 'branches' in shape;
}

/** Returns the kind whose rules apply to a shape. Integers share the rules of numbers. */
export function getFamily({ kind }: Shape): Shape['kind'] {
  return kind === 'integer' ? 'number' : kind;
}

/** Names a shape for a message, such as `string` or `oneOf(null, object)`. */
export function formatShape(shape: Shape): string {
  if (shape.kind === 'any') return 'anything';
  if (shape.kind === 'nothing') return 'forbidden';
  // The comparison has already followed the first `$ref`.
  if (shape.kind === 'ref') return 'a $ref to a $ref';
  if (!isCombination(shape)) return shape.kind;

  const branchKinds = new Set(Array.from(shape.branches.values(), ({ kind }) => kind));
  return `${shape.kind}(${[...branchKinds].join(', ')})`;
}

function createShape(node: SchemaNode): Shape {
  const parts = splitByKind(node);
  if (parts.length > 1) {
    // A list of types and an `anyOf` have the same kind, so the index keeps their keys apart.
    const branches = parts.map((shape, index) => ({ key: `${shape.kind} ${index}`, shape }));
    return { ...createCombination('allOf', node, branches), isImplied: true };
  }

  const [onlyPart] = parts;
  if (onlyPart === undefined) return { kind: node.json === false ? 'nothing' : 'any', node };
  // Only a whole schema is converted. The parts of an implied `allOf` keep all their keywords.
  return { ...onlyPart, node: toComparedNode(node) };
}

/** Returns one shape for each kind of keywords in a schema. A value must fit all of them. */
function splitByKind(node: SchemaNode): Shape[] {
  const parts: Shape[] = [];
  const typeShapes = listTypes(node).map((kind): Shape => ({ kind, node }));
  if (Array.isArray(node.type)) {
    const branches = typeShapes.map((shape) => ({ key: shape.kind, shape }));
    parts.push(createCombination('anyOf', node, branches));
  } else {
    parts.push(...typeShapes);
  }

  for (const kind of findImpliedKinds(node, typeShapes.map(getFamily))) parts.push({ kind, node });

  for (const combinator of COMBINATORS) {
    const branches = node[combinator]?.flatMap(toBranches);
    if (branches !== undefined) parts.push(createCombination(combinator, node, branches));
  }
  return parts;
}

function createCombination(
  kind: Combinator,
  node: SchemaNode,
  branches: readonly Branch[],
): Combination {
  const distinctBranches = new Map<string, Shape>();
  for (const { key, shape } of branches) distinctBranches.set(key, shape);
  return {
    kind,
    node,
    branches: distinctBranches,
    hasSingleBranch: branches.length === 1,
    isImplied: false,
  };
}

/** From draft 2019 on, each part of a subschema counts as a branch, even in `anyOf` and `oneOf`. */
function toBranches(subschema: SchemaNode): Branch[] {
  const shape = getShape(subschema);
  if (isModernDraft(subschema.draft) && isCombination(shape) && shape.isImplied) {
    return Array.from(shape.branches.values(), (part) => ({ key: toPartKey(part), shape: part }));
  }
  return [{ key: toBranchKey(subschema), shape }];
}

/** Returns the same string for equal parts, such as `"type": "string"` beside different enums. */
function toPartKey(part: Shape): string {
  if (!isCombination(part)) return part.kind + toKindKey(part.node, getFamily(part));
  const branchKeys = Array.from(part.branches.values(), toPartKey);
  return `${part.kind}(${branchKeys.join()})`;
}
