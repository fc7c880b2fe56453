/** The compatibility rules for two JSON Schemas of objects. */
import { isModernDraft } from '../drafts';
import { getRawKeyword, type SchemaNode } from '../nodes';
import {
  type ContentModel,
  checkAddedMember,
  checkRemovedMember,
  compareFallbacks,
  getContentModel,
  type Member,
} from './content-model';
import {
  compareSubschemas,
  type FindConflict,
  type Findings,
  type Location,
  subtract,
} from './finding';
import { compareLimits } from './scalars';
import { getShape } from './shapes';

/**
 * Yields the reasons why `reader` could reject an object that `writer` allows. As in Confluent's
 * registry, a name in `required` counts only if the reader also has it in `properties`.
 */
export function* compareObjects(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  yield* compareWriterProperties(reader, writer, findConflict);
  yield* checkAddedProperties(reader, writer, findConflict);
  yield* compareDependentRequired(reader, writer);
  yield* compareDependentSchemas(reader, writer, findConflict);
  yield* compareFallbacks(reader, writer, 'additionalProperties', findConflict);
  yield* compareFallbacks(reader, writer, 'unevaluatedProperties', findConflict);
  yield* compareLimits(reader, writer, 'object');
}

/** Checks each property that the writer declares, whether the reader has kept or removed it. */
function* compareWriterProperties(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  for (const [name, writerProperty] of writer.properties ?? []) {
    const location = locateProperty('properties', name);
    const readerProperty = reader.properties?.get(name);
    if (readerProperty === undefined) {
      const member: Member = { kind: 'PROPERTY', schema: writerProperty, location };
      yield* checkRemovedMember(member, getModelForProperty(reader, name), findConflict);
      continue;
    }

    const isNewlyRequired = reader.required?.has(name) && !writer.required?.has(name);
    if (isNewlyRequired && !hasDefault(readerProperty)) {
      yield {
        errorType: 'REQUIRED_ATTRIBUTE_ADDED',
        location: locateProperty('required', name),
        describe: (subject, roles) =>
          `${subject} is required without a default in ${roles.reader}, ` +
          `but optional in ${roles.writer}.`,
      };
    }
    yield* compareSubschemas(readerProperty, writerProperty, location, findConflict);
  }
}

function* checkAddedProperties(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  for (const [name, schema] of reader.properties ?? []) {
    if (writer.properties?.has(name)) continue;
    const location = locateProperty('properties', name);
    const writerModel = getModelForProperty(writer, name);
    const kind = classifyAddedProperty(reader, name, schema);
    if (writerModel === 'open') {
      yield* checkAddedMember({ kind, schema, location }, writerModel, findConflict);
      continue;
    }

    // For the other content models, Confluent's registry reports a required property separately.
    yield* checkAddedMember({ kind: 'PROPERTY', schema, location }, writerModel, findConflict);
    if (kind === 'REQUIRED_PROPERTY') {
      yield {
        errorType: 'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL',
        location,
        describe: (subject, roles) =>
          `${subject} is required without a default in ${roles.reader}, ` +
          `but not declared in ${roles.writer}.`,
      };
    }
  }
}

function classifyAddedProperty(
  reader: SchemaNode,
  name: string,
  property: SchemaNode,
): Member['kind'] {
  if (!reader.required?.has(name)) return 'OPTIONAL_PROPERTY';
  return hasDefault(property) ? 'REQUIRED_PROPERTY_WITH_DEFAULT' : 'REQUIRED_PROPERTY';
}

/**
 * Whether Confluent's registry sees a default. It ignores one beside a lone `$ref`, and from draft
 * 2019 on it also ignores `"default": null`.
 */
function hasDefault(property: SchemaNode): boolean {
  const defaultValue = getRawKeyword(property, 'default');
  if (defaultValue === undefined || getShape(property).kind === 'ref') return false;
  return defaultValue !== null || !isModernDraft(property.draft);
}

/**
 * Returns what `node` allows for a property that it does not declare. A content model is a single
 * schema, so only the first of several matching patterns counts.
 */
function getModelForProperty(node: SchemaNode, name: string): ContentModel {
  const { patternProperties = [] } = node;
  const match = patternProperties.find(({ pattern }) => pattern.isFoundIn(name));
  if (match !== undefined) return match.schema;

  const model = getContentModel(node.additionalProperties, node.unevaluatedProperties);
  // With any pattern, Confluent's registry no longer counts an object as open.
  return model === 'open' && patternProperties.length > 0 ? 'closed' : model;
}

function* compareDependentRequired(reader: SchemaNode, writer: SchemaNode): Findings {
  for (const [name, readerNames] of reader.dependentRequired ?? []) {
    const writerNames = writer.dependentRequired?.get(name) ?? new Set();
    const addedNames = subtract(readerNames, writerNames);
    if (addedNames.length === 0) continue;
    yield {
      errorType: classifyDependencyChange(readerNames, writerNames),
      location: locateProperty('dependencies', name),
      describe: (subject, roles) =>
        `${subject} requires ${addedNames.join(', ')} in ${roles.reader}, ` +
        `but not in ${roles.writer}.`,
    };
  }
}

function classifyDependencyChange(
  readerNames: ReadonlySet<string>,
  writerNames: ReadonlySet<string>,
): string {
  if (writerNames.size === 0) return 'DEPENDENCY_ARRAY_ADDED';
  const hasRemovedNames = subtract(writerNames, readerNames).length > 0;
  return hasRemovedNames ? 'DEPENDENCY_ARRAY_CHANGED' : 'DEPENDENCY_ARRAY_EXTENDED';
}

function* compareDependentSchemas(
  reader: SchemaNode,
  writer: SchemaNode,
  findConflict: FindConflict,
): Findings {
  for (const [name, readerSchema] of reader.dependentSchemas ?? []) {
    const writerSchema = writer.dependentSchemas?.get(name);
    if (writerSchema === undefined) {
      yield {
        errorType: 'DEPENDENCY_SCHEMA_ADDED',
        location: locateProperty('dependencies', name),
        describe: (subject, roles) =>
          `${subject} has a dependent schema in ${roles.reader}, but none in ${roles.writer}.`,
      };
    } else {
      // A dependent schema applies to the whole object, so there is no step in the data.
      const location = { schemaStep: `dependencies/${name}` };
      yield* compareSubschemas(readerSchema, writerSchema, location, findConflict);
    }
  }
}

function locateProperty(
  keyword: 'properties' | 'required' | 'dependencies',
  name: string,
): Location {
  return { schemaStep: `${keyword}/${name}`, valueStep: `.${name}` };
}
