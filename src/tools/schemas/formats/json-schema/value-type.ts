/**
 * Derives the types of a record's fields from its JSON Schema, so that a search does not have to
 * guess them. The types allow more than the schema does, because they have no limits or patterns.
 * They allow less where `properties` has no `type`: its author is taken to mean an object.
 *
 * The result is a table in which each row, a `Form`, describes one type. Rows refer to each other
 * by their numbers, so a type can be recursive.
 */
import { type Form, tableOf, type ValueType } from '../../../../base/value-types';
import { listTypes, type SchemaNode, type Type } from './nodes';

/**
 * Matches JSON that `JSON.parse` reads exactly: a string, true, false, null or a short integer.
 * The text must be valid JSON without leading space, so that its first character tells its type.
 */
const EXACT_SCALAR = /^("|[a-z]|-?\d{1,15}$)/;

/** A schema, restricted to one of the types that it names. */
interface NarrowedNode {
  readonly node: SchemaNode;
  readonly onlyType: Type;
}

/** What a row of the type table describes. Undefined stands for a value without a schema. */
type RowSource = SchemaNode | NarrowedNode | undefined;
/** Returns the number of a source's row, and adds the row if it is new. */
type GetOrAddRow = (source: RowSource) => number;

/** Builds the type table of a schema. The schema itself has the first row. */
export function toValueType(root: SchemaNode): ValueType {
  return { table: tableOf([root], toForm), row: 0 };
}

function toForm(source: RowSource, getOrAddRow: GetOrAddRow): Form {
  if (source === undefined) return { kind: 'any' };
  if ('onlyType' in source) return toNarrowedForm(source, getOrAddRow);

  const literals = source.const === undefined ? [...(source.enum ?? [])] : [source.const];
  if (literals.length > 0 && literals.every((literal) => EXACT_SCALAR.test(literal))) {
    return { kind: 'enum', values: literals.map((literal) => JSON.parse(literal)) };
  }

  const alternatives = listAlternatives(source);
  if (alternatives.length === 0) return { kind: 'any' };
  return { kind: 'union', of: alternatives.map(getOrAddRow) };
}

/** Lists the schema's own types, and the subschemas that describe the same value. */
function listAlternatives(node: SchemaNode): RowSource[] {
  const alternatives: RowSource[] = listTypes(node).map((onlyType) => ({ node, onlyType }));
  if (node.type === undefined && node.properties) alternatives.push({ node, onlyType: 'object' });

  // The table has no intersections, so a union, which allows more, also stands for `allOf`.
  const { allOf = [] } = node;
  for (const subschema of [node.$ref, ...allOf]) {
    if (subschema && constrainsType(subschema)) alternatives.push(subschema);
  }

  // If a schema has both keywords, a value must fit both, so either one covers all values.
  const branches = node.anyOf ?? node.oneOf ?? [];
  const outcomes = [node.then, node.else]
    .filter((outcome) => outcome !== undefined)
    .filter(constrainsType);
  // `then` and `else` cover all values only together. One alone can only add to other types.
  if (alternatives.length === 0 && outcomes.length < 2) {
    return branches.length === 0 ? [] : [...outcomes, ...branches];
  }
  // Beside other types, a branch that names none only adds a condition.
  return [...alternatives, ...outcomes, ...branches.filter(constrainsType)];
}

function constrainsType(node: SchemaNode): boolean {
  const directConstraint = node.type ?? node.enum ?? node.const ?? node.properties;
  const subschemas = node.$ref ?? node.allOf ?? node.anyOf ?? node.oneOf;
  return directConstraint !== undefined || subschemas !== undefined;
}

function toNarrowedForm({ node, onlyType }: NarrowedNode, getOrAddRow: GetOrAddRow): Form {
  switch (onlyType) {
    case 'object':
      return toObjectForm(node, getOrAddRow);
    case 'array':
      return { kind: 'array', of: getOrAddRow(node.items) };
    case 'integer':
      return { kind: 'integer', scale: 0 };
    case 'string':
      if (node.format === 'date-time') return { kind: 'timestamp', isHint: true };
      if (node.format === 'date') return { kind: 'date', isHint: true };
      return { kind: 'string' };
    case 'boolean':
    case 'null':
    case 'number':
      return { kind: onlyType };
  }
}

function toObjectForm(node: SchemaNode, getOrAddRow: GetOrAddRow): Form {
  // Beside patterns, `additionalProperties` does not cover all undeclared properties.
  const fallback = node.patternProperties ? undefined : node.additionalProperties;
  const isOpen = fallback?.json !== false;
  if (fallback && isOpen && !node.properties) return { kind: 'map', of: getOrAddRow(fallback) };

  const properties = [...(node.properties ?? [])];
  const fields = properties.map(([name, property]) => [name, getOrAddRow(property)] as const);
  return { kind: 'record', fields, isOpen };
}
