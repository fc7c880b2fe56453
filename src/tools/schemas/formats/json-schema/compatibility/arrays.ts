/** The compatibility rules for two JSON Schemas of arrays. */
import { isModernDraft } from '../drafts';
import type { SchemaNode } from '../nodes';
import {
  checkAddedMember,
  checkRemovedMember,
  compareFallbacks,
  getContentModel,
  type Member,
} from './content-model';
import { compareSubschemas, type FindConflict, type Findings } from './finding';
import { compareLimits } from './scalars';

/** Yields the reasons why `reader` could reject an array that `writer` allows. */
export function* compareArrays(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  yield* compareItems(reader, writer, findConflict);
  yield* comparePrefixItems(reader, writer, findConflict);
  yield* compareFallbacks(reader, writer, 'additionalItems', findConflict);
  yield* compareFallbacks(reader, writer, 'unevaluatedItems', findConflict);

  if (reader.uniqueItems && !writer.uniqueItems) {
    yield {
      errorType: 'UNIQUE_ITEMS_ADDED',
      location: { schemaStep: 'uniqueItems' },
      describe: (subject, roles) =>
        `${subject} must have unique items in ${roles.reader}, but not in ${roles.writer}.`,
    };
  }

  // Up to draft 7, Confluent's registry compares these limits even without `contains`.
  if (reader.contains || !isModernDraft(reader.draft)) {
    yield* compareLimits(reader, writer, 'contains');
  }
  yield* compareLimits(reader, writer, 'array');
}

/** Compares the schemas that apply to all items. */
function* compareItems(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  if (reader.items === undefined) return;
  if (writer.items === undefined) {
    yield {
      errorType: 'SCHEMA_ADDED',
      location: { schemaStep: 'items' },
      describe: (subject, roles) =>
        `${subject} has a schema for its items in ${roles.reader}, but none in ${roles.writer}.`,
    };
    return;
  }
  const location = { schemaStep: 'items', valueStep: '[]' };
  yield* compareSubschemas(reader.items, writer.items, location, findConflict);
}

/** Compares the items of tuples, position by position. */
function* comparePrefixItems(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  const readerItems = reader.prefixItems ?? [];
  const writerItems = writer.prefixItems ?? [];
  const readerModel = getContentModel(reader.additionalItems, reader.unevaluatedItems);
  const writerModel = getContentModel(writer.additionalItems, writer.unevaluatedItems);

  for (let index = 0; index < Math.max(readerItems.length, writerItems.length); index++) {
    const readerItem = readerItems[index];
    const writerItem = writerItems[index];
    const location = { schemaStep: `items/${index}`, valueStep: `[${index}]` };
    if (readerItem && writerItem) {
      yield* compareSubschemas(readerItem, writerItem, location, findConflict);
    } else if (writerItem) {
      const member: Member = { kind: 'ITEM', schema: writerItem, location };
      yield* checkRemovedMember(member, readerModel, findConflict);
    } else if (readerItem) {
      const member: Member = { kind: 'ITEM', schema: readerItem, location };
      yield* checkAddedMember(member, writerModel, findConflict);
    }
  }
}
