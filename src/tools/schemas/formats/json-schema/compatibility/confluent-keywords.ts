/**
 * How Confluent's registry groups and drops the keywords of a JSON Schema before it compares two.
 * None of this follows from the specification, but it decides verdicts, so `shapes.ts` imitates it.
 * A kind is a group of keywords that are compared together, such as those of strings.
 */
import { parseDecimal } from '../../decimal';
import { isObject, JsonNumber, type JsonObject } from '../../json';
import { isModernDraft } from '../drafts';
import { toJavaEqualityKey } from '../equality';
import { getRawKeyword, LIMIT_TARGETS, type LimitTarget, type SchemaNode } from '../nodes';

/** The kinds that keywords can give a schema without a `type`, in the order of comparison. */
const IMPLIED_KINDS = [
  'array',
  'object',
  'number',
  'string',
  'if',
  'enum',
  'const',
  'not',
  'ref',
] as const;
export type ImpliedKind = (typeof IMPLIED_KINDS)[number];

/** Limits such as `maxLength` also imply a kind. `LIMIT_TARGETS` has those. */
const KEYWORDS_BY_KIND: Record<ImpliedKind, (keyof SchemaNode)[]> = {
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
};

/** The inverse of `KEYWORDS_BY_KIND`, with the limits added. */
const KIND_BY_KEYWORD = new Map<string, ImpliedKind | LimitTarget>(Object.entries(LIMIT_TARGETS));
for (const kind of IMPLIED_KINDS) {
  for (const keyword of KEYWORDS_BY_KIND[kind]) KIND_BY_KEYWORD.set(keyword, kind);
}

const CONTAINS_LIMITS = ['minContains', 'maxContains'] as const;

const splitWords = (text: string): string[] => text.trim().split(/\s+/);

/** The order in which Confluent's registry reads keywords from draft 2019 on. */
const READING_ORDER = splitWords(`
  exclusiveMaximum multipleOf minItems dependentRequired writeOnly allOf maxItems not oneOf
  contains const dependentSchemas propertyNames minLength prefixItems uniqueItems format pattern
  anyOf maximum readOnly additionalProperties maxProperties type exclusiveMinimum if $ref minimum
  items enum maxLength required minProperties properties patternProperties unevaluatedItems
  unevaluatedProperties`);

/** All keywords that Confluent's registry recognizes from draft 2019 on. */
const RECOGNIZED_KEYWORDS = new Set([
  ...READING_ORDER,
  ...splitWords('$id $schema $anchor $dynamicRef $dynamicAnchor $vocabulary'),
  ...splitWords('title description default deprecated then else minContains maxContains'),
]);

/** The values of `format` that Confluent's registry keeps up to draft 7. */
const KEPT_FORMATS = new Set(
  splitWords(`
    date-time date time email hostname ipv4 ipv6 regex json-pointer relative-json-pointer uri
    uri-reference uri-template`),
);

/**
 * Lists the kinds for which a schema has keywords that form a condition beside its `type`.
 * `typeFamilies` are the types that the schema names, with `number` for `integer`.
 */
export function findImpliedKinds(node: SchemaNode, typeFamilies: readonly string[]): ImpliedKind[] {
  const detachedKinds = findDetachedKinds(node, typeFamilies);
  return IMPLIED_KINDS.filter((kind) => {
    const belongsToType = typeFamilies.includes(kind) && !detachedKinds.includes(kind);
    return !belongsToType && hasKeywordOfKind(node, kind);
  });
}

function hasKeywordOfKind(node: SchemaNode, kind: ImpliedKind): boolean {
  if (KEYWORDS_BY_KIND[kind].some((keyword) => hasEffectiveKeyword(node, keyword))) return true;
  return [...node.limits.keys()].some((limit) => LIMIT_TARGETS[limit] === kind);
}

/** From draft 2019 on, Confluent's registry ignores some keywords that have no effect alone. */
function hasEffectiveKeyword(node: SchemaNode, keyword: keyof SchemaNode): boolean {
  if (node[keyword] === undefined) return false;
  if (!isModernDraft(node.draft)) return true;
  if (keyword === 'properties') return node.properties?.size !== 0;
  return keyword !== 'format' && keyword !== 'then' && keyword !== 'else';
}

/**
 * From draft 2019 on, a list of types absorbs only the keywords that are read next to it: those of
 * a single listed type before it, and those of any listed type after it. Once anything else has
 * come between, the remaining kinds are conditions of their own. This returns those kinds.
 * For example, `"type": ["string", "null"]` absorbs `maxLength`, but not if the schema also has an
 * `enum`, which is between the two in `READING_ORDER`.
 */
function findDetachedKinds(node: SchemaNode, typeFamilies: readonly string[]): string[] {
  if (!isModernDraft(node.draft) || !Array.isArray(node.type)) return [];
  const keywords = READING_ORDER.filter((keyword) => getRawKeyword(node, keyword) !== undefined);
  // A keyword without a kind, such as `allOf`, stands for itself, and so matches no type.
  const kinds = keywords.map((keyword) => getConstrainedKind(keyword) ?? keyword);
  // The schema has a list of types, so `type` is among its keywords.
  const typeIndex = keywords.indexOf('type');

  const kindsBefore = kinds.slice(0, typeIndex);
  const absorbsKindsBefore =
    new Set(kindsBefore).size <= 1 && kindsBefore.every((kind) => typeFamilies.includes(kind));
  if (!absorbsKindsBefore) return kinds;

  const kindsAfter = kinds.slice(typeIndex + 1);
  const firstDetachedIndex = kindsAfter.findIndex((kind) => !typeFamilies.includes(kind));
  return firstDetachedIndex === -1 ? [] : kindsAfter.slice(firstDetachedIndex);
}

/** Returns the kind that a keyword constrains from draft 2019 on, where `format` is only a note. */
function getConstrainedKind(keyword: string): ImpliedKind | LimitTarget | undefined {
  return keyword === 'format' ? undefined : KIND_BY_KEYWORD.get(keyword);
}

/** Returns a string that is equal for schemas whose keywords for one kind are equal. */
export function toKindKey(node: SchemaNode, kind: string): string {
  return toJavaEqualityKey(pickKeywords(node, (keyword) => getConstrainedKind(keyword) === kind));
}

/** Returns a string that is equal for branches that differ only in dropped annotations. */
export function toBranchKey(node: SchemaNode): string {
  if (!isObject(node.json)) return String(node.json);
  return toJavaEqualityKey(pickKeywords(node, (keyword) => !isDroppedAnnotation(node, keyword)));
}

function isDroppedAnnotation({ draft, format = '' }: SchemaNode, keyword: string): boolean {
  if (isModernDraft(draft)) return ['format', 'readOnly', 'writeOnly'].includes(keyword);
  return keyword === 'format' && !KEPT_FORMATS.has(format);
}

function pickKeywords({ json }: SchemaNode, isWanted: (keyword: string) => boolean): JsonObject {
  const entries = isObject(json) ? [...json] : [];
  return new Map(entries.filter(([keyword]) => isWanted(keyword)));
}

/**
 * Returns a schema as Confluent's comparison sees it. The registry stores `unevaluated…`,
 * `minContains` and `maxContains` among the keywords that it does not recognize.
 */
export function toComparedNode(node: SchemaNode): SchemaNode {
  return isModernDraft(node.draft) ? dropOverwrittenKeywords(node) : addContainsLimits(node);
}

/** From draft 2019 on, `$defs` or an unknown keyword overwrites the keywords stored that way. */
function dropOverwrittenKeywords(node: SchemaNode): SchemaNode {
  const keywords = isObject(node.json) ? [...node.json.keys()] : [];
  if (keywords.every((keyword) => RECOGNIZED_KEYWORDS.has(keyword))) return node;

  const copy = { ...node, limits: new Map(node.limits) };
  delete copy.unevaluatedItems;
  delete copy.unevaluatedProperties;
  for (const keyword of CONTAINS_LIMITS) copy.limits.delete(keyword);
  return copy;
}

/** The drafts up to 7 do not have these limits, so the loader has skipped them. */
function addContainsLimits(node: SchemaNode): SchemaNode {
  const limits = new Map(node.limits);
  for (const keyword of CONTAINS_LIMITS) {
    const json = getRawKeyword(node, keyword);
    const limit = json instanceof JsonNumber ? parseDecimal(json.text) : undefined;
    if (limit !== undefined) limits.set(keyword, limit);
  }
  return { ...node, limits };
}
