/** The drafts of JSON Schema, and which keywords each of them has. */

/** 2019 stands for draft 2019-09, and 2020 for draft 2020-12. */
export type Draft = 4 | 6 | 7 | 2019 | 2020;

/** The draft of a schema without `$schema`. */
export const DEFAULT_DRAFT: Draft = 7;

/** Matches the URL of a meta-schema, and captures its path without an empty fragment. */
const META_SCHEMA_URL = /^https?:\/\/json-schema\.org\/([^#]*)#?$/;
const DRAFT_BY_PATH = new Map<string, Draft>([
  ['schema', 4],
  ['draft-04/schema', 4],
  ['draft-06/schema', 6],
  ['draft-07/schema', 7],
  ['draft/2019-09/schema', 2019],
  ['draft/2020-12/schema', 2020],
]);

/** The keywords that Confluent's registry checks only in some drafts. The bounds are inclusive. */
const KEYWORD_DRAFTS = new Map<string, { first: Draft; last?: Draft }>([
  ['id', { first: 4, last: 4 }],
  ['additionalItems', { first: 4, last: 2019 }],
  // Later drafts have `$id` too, but its type is not checked there.
  ['$id', { first: 6, last: 7 }],
  ['const', { first: 6 }],
  ['contains', { first: 6 }],
  ['propertyNames', { first: 6 }],
  ['if', { first: 7 }],
  ['then', { first: 7 }],
  ['else', { first: 7 }],
  ['readOnly', { first: 7 }],
  ['writeOnly', { first: 7 }],
  ['$defs', { first: 2019 }],
  ['$dynamicAnchor', { first: 2019 }],
  ['$dynamicRef', { first: 2019 }],
  ['$schema', { first: 2019 }],
  ['dependentRequired', { first: 2019 }],
  ['dependentSchemas', { first: 2019 }],
  ['deprecated', { first: 2019 }],
  ['maxContains', { first: 2019 }],
  ['minContains', { first: 2019 }],
  ['prefixItems', { first: 2019 }],
  ['unevaluatedItems', { first: 2019 }],
  ['unevaluatedProperties', { first: 2019 }],
]);

/** Returns the draft whose meta-schema has this URL, or undefined for any other string. */
export function parseDraftUrl(url: string): Draft | undefined {
  const path = META_SCHEMA_URL.exec(url)?.[1];
  return path === undefined ? undefined : DRAFT_BY_PATH.get(path);
}

/**
 * Tells the drafts from 2019-09 on from the older ones. Confluent's registry reads the two groups
 * with different libraries, so they differ in more than the specification says.
 */
export function isModernDraft(draft: Draft): boolean {
  return draft >= 2019;
}

/** Whether the keyword is checked only in other drafts, so that the loader skips it in `draft`. */
export function belongsToOtherDraft(keyword: string, draft: Draft): boolean {
  const range = KEYWORD_DRAFTS.get(keyword);
  if (range === undefined) return false;
  return draft < range.first || (range.last !== undefined && draft > range.last);
}

/** Returns the keyword that gives a schema its URI. */
export function getIdKeyword(draft: Draft): 'id' | '$id' {
  return draft === 4 ? 'id' : '$id';
}
