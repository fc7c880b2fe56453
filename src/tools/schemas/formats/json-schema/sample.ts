/**
 * Creates the value with which the console's form starts: the required properties, with plain
 * values. It ignores constraints such as `minimum` and `pattern`. If the sample violates one, the
 * validator names the field that the user must correct.
 */
import { type Json, type JsonObject, parseJson } from '../json';
import { SAMPLE_NUMBER, SAMPLE_STRING, type SampleLimits } from '../sample';
import type { SchemaNode, Type } from './nodes';

const PLAIN_VALUES: Record<Exclude<Type, 'object'>, Json> = {
  array: [],
  boolean: true,
  integer: SAMPLE_NUMBER,
  null: null,
  number: SAMPLE_NUMBER,
  string: SAMPLE_STRING,
};

/** Creates a sample of a schema. Returns undefined if the sample would have to contain itself. */
export function createSample(node: SchemaNode, limits: SampleLimits): Json | undefined {
  return limits.guardRecursion(node, () => {
    const [firstEnumValue] = node.enum ?? [];
    const literal = node.const ?? firstEnumValue;
    if (literal !== undefined) return parseJson(literal);

    const type = chooseType(node);
    if (type === undefined) return createFromSubschemas(node, limits);
    return type === 'object' ? createObject(node, limits) : PLAIN_VALUES[type];
  });
}

function chooseType({ type, properties, required }: SchemaNode): Type | undefined {
  // Null ends the recursion of a schema that refers to itself.
  if (Array.isArray(type)) return type.includes('null') ? 'null' : type[0];
  if (type === undefined && (properties || required)) return 'object';
  return type;
}

/** Follows a `$ref`, or takes the first branch that has a sample. */
function createFromSubschemas(node: SchemaNode, limits: SampleLimits): Json | undefined {
  if (node.$ref) return createSample(node.$ref, limits);

  const branches = node.anyOf ?? node.oneOf ?? node.allOf;
  if (branches === undefined) return SAMPLE_STRING;
  for (const branch of branches) {
    const sample = createSample(branch, limits);
    if (sample !== undefined) return sample;
  }
  return undefined;
}

function createObject(node: SchemaNode, limits: SampleLimits): JsonObject | undefined {
  const sample: JsonObject = new Map();
  for (const name of node.required ?? []) {
    limits.count(1);
    const property = node.properties?.get(name);
    const value = property ? createSample(property, limits) : SAMPLE_STRING;
    if (value === undefined) return undefined;
    sample.set(name, value);
  }
  return sample;
}
