/**
 * Creates the value with which the console's form starts: the required properties, with plain
 * values. It ignores constraints such as `minimum` and `pattern`. If the sample violates one, the
 * validator names the field that the user must correct.
 */
import { isObject, type Json, type JsonObject, parseJson } from '../json';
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
    if (type !== undefined && type !== 'object') return PLAIN_VALUES[type];

    const parts = createFromSubschemas(node, limits);
    if (type === 'object') parts.unshift(createObject(node, limits));
    return mergeSamples(parts);
  });
}

function chooseType({ type, properties, required }: SchemaNode): Type | undefined {
  // Null ends the recursion of a schema that refers to itself.
  if (Array.isArray(type)) return type.includes('null') ? 'null' : type[0];
  if (type === undefined && (properties || required)) return 'object';
  return type;
}

/** Creates a sample for `$ref`, for each branch of `allOf`, and for one of the alternatives. */
function createFromSubschemas(node: SchemaNode, limits: SampleLimits): (Json | undefined)[] {
  const samples = (node.allOf ?? []).map((branch) => createSample(branch, limits));
  if (node.$ref) samples.push(createSample(node.$ref, limits));
  const alternatives = node.anyOf ?? node.oneOf;
  if (alternatives) samples.push(createFirstSample(alternatives, limits));
  return samples;
}

function createFirstSample(nodes: readonly SchemaNode[], limits: SampleLimits): Json | undefined {
  for (const node of nodes) {
    const sample = createSample(node, limits);
    if (sample !== undefined) return sample;
  }
  return undefined;
}

/**
 * Combines the samples of schemas that all apply to one value. Objects add up their properties.
 * Without an object, the first sample counts, even if it does not fit the other schemas.
 */
function mergeSamples(samples: readonly (Json | undefined)[]): Json | undefined {
  if (samples.length === 0) return SAMPLE_STRING;
  if (samples.includes(undefined)) return undefined;
  const objects = samples.filter(isObject);
  if (objects.length === 0) return samples[0];
  return new Map(objects.flatMap((object) => [...object]));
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
