/**
 * The compatibility rules that objects and arrays share. Both declare some members, which are
 * properties or items. Their content model, as Confluent calls it, says what other members may be.
 */
import type { FallbackKeyword, SchemaNode } from '../nodes';
import {
  compareSubschemas,
  type FindConflict,
  type Findings,
  type Location,
  toErrorPrefix,
} from './finding';
import { getShape } from './shapes';

/** An undeclared member can have any value, is forbidden, or must fit a schema (partially open). */
export type ContentModel = 'open' | 'closed' | SchemaNode;

/** A property or an item that only one of the two schemas declares. */
export interface Member {
  /** How Confluent's error types start for this member. */
  readonly kind:
    | 'ITEM'
    | 'PROPERTY'
    | 'OPTIONAL_PROPERTY'
    | 'REQUIRED_PROPERTY'
    | 'REQUIRED_PROPERTY_WITH_DEFAULT';
  readonly schema: SchemaNode;
  readonly location: Location;
}

/** Derives a content model from the keywords `additional…` and `unevaluated…` of a schema. */
export function getContentModel(
  additional: SchemaNode | undefined,
  unevaluated: SchemaNode | undefined,
): ContentModel {
  // Unlike an empty `unevaluated…`, an empty `additional…` counts as partially open.
  if (additional !== undefined && additional.json !== true) {
    return additional.json === false ? 'closed' : additional;
  }
  if (unevaluated === undefined || acceptsAnything(unevaluated)) return 'open';
  return unevaluated.json === false ? 'closed' : unevaluated;
}

/** Checks that a member that only the reader declares accepts all that the writer allowed there. */
export function* checkAddedMember(
  { kind, schema, location }: Member,
  writerModel: ContentModel,
  findConflict: FindConflict,
): Findings {
  if (writerModel === 'closed') return;
  if (writerModel === 'open') {
    if (acceptsAnything(schema)) return;
    const keyword = kind === 'ITEM' ? 'additionalItems' : 'additionalProperties';
    yield {
      errorType: `${kind}_ADDED_TO_OPEN_CONTENT_MODEL`,
      location,
      describe: (subject, roles) =>
        `${subject} has a schema in ${roles.reader}, ` +
        `but can have any value in ${roles.writer}, which does not have "${keyword}": false.`,
    };
    return;
  }

  const cause = findConflict(getShape(schema), getShape(writerModel));
  if (cause === undefined) return;
  // The report has both the nested reasons and an entry for the member itself.
  yield { cause, location };
  yield {
    errorType: `${kind}_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`,
    location,
    describe: (subject, roles) =>
      `${subject} is declared in ${roles.reader}, ` +
      `but falls under a schema with other values in ${roles.writer}.`,
  };
}

/** Checks that the reader still accepts a member that only the writer declares. */
export function* checkRemovedMember(
  { kind, schema, location }: Member,
  readerModel: ContentModel,
  findConflict: FindConflict,
): Findings {
  if (readerModel === 'open') return;
  if (readerModel === 'closed') {
    if (schema.json === false) return;
    yield {
      errorType: `${kind}_REMOVED_FROM_CLOSED_CONTENT_MODEL`,
      location,
      describe: (subject, roles) =>
        `${subject} is not allowed in ${roles.reader}, but declared in ${roles.writer}.`,
    };
    return;
  }

  const cause = findConflict(getShape(readerModel), getShape(schema));
  if (cause === undefined) return;
  yield { cause, location };
  yield {
    errorType: `${kind}_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL`,
    location,
    describe: (subject, roles) =>
      `${subject} falls under a schema that rejects some of its values in ${roles.reader}, ` +
      `but is declared in ${roles.writer}.`,
  };
}

/** Compares what `keyword` allows for the members that neither schema declares. */
export function* compareFallbacks(
  reader: SchemaNode,
  writer: SchemaNode,
  keyword: FallbackKeyword,
  findConflict: FindConflict,
): Findings {
  const readerFallback = reader[keyword];
  const writerFallback = writer[keyword];
  if (readerFallback === undefined || writerFallback?.json === false) return;
  // Confluent's registry treats a new `unevaluated…` as a restriction, even if it is `true`.
  const isNewUnevaluated = writerFallback === undefined && keyword.startsWith('unevaluated');
  if (readerFallback.json === true && !isNewUnevaluated) return;

  if (readerFallback.json === false) {
    yield {
      errorType: `${toErrorPrefix(keyword)}_REMOVED`,
      location: { schemaStep: keyword },
      describe: (subject, roles) =>
        `${subject} has "${keyword}": false in ${roles.reader}, but not in ${roles.writer}.`,
    };
  } else if (writerFallback === undefined || writerFallback.json === true) {
    yield {
      errorType: `${toErrorPrefix(keyword)}_NARROWED`,
      location: { schemaStep: keyword },
      describe: (subject, roles) =>
        `${subject} has a schema for ${keyword} in ${roles.reader}, but none in ${roles.writer}.`,
    };
  } else {
    const location = { schemaStep: keyword, valueStep: keyword.endsWith('Items') ? '[]' : '.*' };
    yield* compareSubschemas(readerFallback, writerFallback, location, findConflict);
  }
}

function acceptsAnything(node: SchemaNode): boolean {
  return getShape(node).kind === 'any';
}
