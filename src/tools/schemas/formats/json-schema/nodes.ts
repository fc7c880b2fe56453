/**
 * A JSON Schema as a graph of nodes, in one form for all drafts. `load.ts` builds the graph, and
 * the validator and the comparison walk it. It has cycles if the schema is recursive.
 */
import type { Decimal } from '../decimal';
import { isObject, type Json } from '../json';
import type { Draft } from './drafts';
import type { Pattern } from './pattern';

export const TYPES = ['array', 'boolean', 'integer', 'null', 'number', 'object', 'string'] as const;
export type Type = (typeof TYPES)[number];

/** What each limit applies to. `contains` stands for the items that fit that keyword. */
export const LIMIT_TARGETS = {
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
export type Limit = keyof typeof LIMIT_TARGETS;
export type LimitTarget = (typeof LIMIT_TARGETS)[Limit];

/** The keywords that combine a list of subschemas, which are called branches. */
export const COMBINATORS = ['allOf', 'anyOf', 'oneOf'] as const;
export type Combinator = (typeof COMBINATORS)[number];

/** The keywords with a subschema for the properties or items that no other keyword covers. */
const FALLBACK_KEYWORDS = [
  'additionalProperties',
  'unevaluatedProperties',
  'additionalItems',
  'unevaluatedItems',
] as const;
export type FallbackKeyword = (typeof FALLBACK_KEYWORDS)[number];

/** The keywords whose value is always a single subschema. */
export const SUBSCHEMA_KEYWORDS = [
  ...FALLBACK_KEYWORDS,
  'not',
  'if',
  'then',
  'else',
  'contains',
  'propertyNames',
] as const;
type SubschemaKeyword = (typeof SUBSCHEMA_KEYWORDS)[number];

type Subschemas = { [Keyword in SubschemaKeyword]?: SchemaNode };
type Branches = { [Keyword in Combinator]?: SchemaNode[] };

/**
 * A schema or a subschema. Its optional fields are the keywords of the same names. Only the loader
 * assigns them, after it has created the node, so that nodes can form cycles.
 */
export interface SchemaNode extends Subschemas, Branches {
  /** The schema as it was written: an object, `true` or `false`. */
  readonly json: Json;
  readonly draft: Draft;
  /** The limits in the order in which they were written. */
  readonly limits: Map<Limit, Decimal>;
  $ref?: SchemaNode;
  type?: Type | Type[];
  /** The allowed values, each printed with `toCanonicalJson`. */
  enum?: ReadonlySet<string>;
  /** The only allowed value, printed with `toCanonicalJson`. */
  const?: string;
  multipleOf?: Decimal;
  pattern?: Pattern;
  format?: string;
  required?: ReadonlySet<string>;
  properties?: ReadonlyMap<string, SchemaNode>;
  patternProperties?: PatternProperty[];
  dependentRequired?: ReadonlyMap<string, ReadonlySet<string>>;
  dependentSchemas?: ReadonlyMap<string, SchemaNode>;
  /** An array has either `items`, or `prefixItems` followed by `additionalItems`. */
  items?: SchemaNode;
  prefixItems?: SchemaNode[];
  uniqueItems?: boolean;
}

/** The schema of all properties whose names match a pattern. */
export interface PatternProperty {
  readonly pattern: Pattern;
  readonly schema: SchemaNode;
}

/** Returns the value of a keyword as it was written, even if the draft does not have it. */
export function getRawKeyword({ json }: SchemaNode, keyword: string): Json | undefined {
  return isObject(json) ? json.get(keyword) : undefined;
}

/** Returns the keyword `type` as a list, which is empty if the schema does not have it. */
export function listTypes({ type = [] }: SchemaNode): readonly Type[] {
  return Array.isArray(type) ? type : [type];
}

/** Whether a keyword bounds a number or a count. */
export function isLimit(keyword: string): keyword is Limit {
  return Object.hasOwn(LIMIT_TARGETS, keyword);
}

/** Whether a limit is a maximum rather than a minimum. */
export function isUpperLimit(limit: Limit): boolean {
  return limit.startsWith('max') || limit === 'exclusiveMaximum';
}
