/** Creates the Avro value with which the console's form for producing a record starts. */
import { unreachable } from '../../../../base/invariant';
import { exampleOf } from '../../../../base/value-types';
import type { Json, JsonObject } from '../json';
import { SAMPLE_NUMBER, SAMPLE_STRING, type SampleLimits } from '../sample';
import { toBytesJson } from '../values';
import { isUuidString } from './logical';
import type { RecordType, Type, UnionType } from './types';

/**
 * Returns a plain value that the encoder accepts. A record has only the fields without a default.
 * Returns undefined if no value exists, as for an empty enum or a record that requires itself.
 * Throws a DataError if the value gets too large.
 */
export function createSample(type: Type, limits: SampleLimits): Json | undefined {
  limits.count(1);
  switch (type.kind) {
    case 'record':
      return limits.guardRecursion(type, () => createRecordSample(type, limits));
    case 'union':
      return createUnionSample(type, limits);
    case 'array':
      return [];
    case 'map':
      return new Map();
    case 'enum':
      return type.symbols[0];
    case 'null':
      return null;
    case 'boolean':
      return true;
    case 'int':
    case 'long':
    case 'float':
    case 'double':
      return SAMPLE_NUMBER;
    case 'string':
      return isUuidString(type) ? exampleOf('UUID') : SAMPLE_STRING;
    case 'bytes':
      return createBytesSample(1, limits);
    case 'fixed':
      return createBytesSample(type.size, limits);
    default:
      return unreachable(type, 'unknown kind of Avro type');
  }
}

function createBytesSample(byteCount: number, limits: SampleLimits): Json {
  limits.count(byteCount);
  return toBytesJson(Buffer.alloc(byteCount));
}

function createRecordSample(record: RecordType, limits: SampleLimits): Json | undefined {
  const members: JsonObject = new Map();
  for (const field of record.fields.values()) {
    if (field.default !== undefined) continue;
    const value = createSample(field.type, limits);
    if (value === undefined) return undefined;
    members.set(field.name, value);
  }
  return members;
}

function createUnionSample({ branches }: UnionType, limits: SampleLimits): Json | undefined {
  if (branches.some((branch) => branch.kind === 'null')) return null;
  for (const branch of branches) {
    const value = createSample(branch, limits);
    // Without the name of its branch, the value could fit several branches.
    if (value !== undefined) return new Map([[branch.name, value]]);
  }
  return undefined;
}
