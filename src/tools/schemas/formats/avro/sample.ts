/** Creates the Avro value with which the console's form for producing a record starts. */
import { exampleOf } from '../../../../base/value-types';
import type { Json, JsonObject } from '../json';
import { SAMPLE_NUMBER, SAMPLE_STRING, type SampleLimits } from '../sample';
import { toBytesJson } from '../values';
import { isUuidString } from './logical';
import type { RecordType, Type, UnionType } from './types';

/**
 * Returns a plain value that the encoder accepts, or undefined if the type has no finite value.
 * A record has only the fields without a default. Throws a DataError if the value gets too large.
 */
export function createSample(type: Type, limits: SampleLimits): Json | undefined {
  limits.count(1);
  if (type.kind === 'record') return limits.guardRecursion(type, () => createRecord(type, limits));
  if (type.kind === 'union') return createUnion(type, limits);
  if (type.kind === 'array') return [];
  if (type.kind === 'map') return new Map();
  if (type.kind === 'enum') return type.symbols[0];
  if (type.kind === 'null') return null;
  if (type.kind === 'boolean') return true;
  if (type.kind === 'string') return isUuidString(type) ? exampleOf('UUID') : SAMPLE_STRING;
  if (type.kind !== 'bytes' && type.kind !== 'fixed') return SAMPLE_NUMBER;

  const size = type.kind === 'fixed' ? type.size : 1;
  limits.count(size);
  return toBytesJson(Buffer.alloc(size));
}

function createRecord(record: RecordType, limits: SampleLimits): Json | undefined {
  const members: JsonObject = new Map();
  for (const field of record.fields.values()) {
    if (field.default !== undefined) continue;
    const value = createSample(field.type, limits);
    if (value === undefined) return undefined;
    members.set(field.name, value);
  }
  return members;
}

function createUnion({ branches }: UnionType, limits: SampleLimits): Json | undefined {
  if (branches.some((branch) => branch.kind === 'null')) return null;
  for (const branch of branches) {
    const value = createSample(branch, limits);
    // Without the name of its branch, the value could fit several branches.
    if (value !== undefined) return new Map([[branch.name, value]]);
  }
  return undefined;
}
