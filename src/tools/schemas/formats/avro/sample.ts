/** A sample value, in the form that decoding gives. */
import { exampleOf, isLogical } from '../../../../base/value-types';
import { type Json, type JsonObject, parseJson } from '../json';
import { SAMPLE_NUMBER, SAMPLE_STRING, type SampleLimits } from '../sample';
import { bytesAsJson } from '../values';
import { isUuidString, type Logical, logicalOfBytes, logicalOfInteger } from './logical';
import type { RecordType, Type, Union } from './types';

export function sample(type: Type, limits: SampleLimits): Json | undefined {
  switch (type.kind) {
    case 'record':
      return limits.inside(type, () => record(type, limits));
    case 'union':
      return union(type, limits);
    case 'array':
    case 'map': {
      const item = limits.includesOptional ? sample(type.of, limits) : undefined;
      const items = item === undefined ? [] : [item];
      return type.kind === 'array' ? items : new Map(items.map((one) => ['key', one]));
    }
    case 'enum':
      return type.symbols[0];
    case 'null':
      return null;
    case 'boolean':
      return true;
    case 'string':
      return isUuidString(type) ? exampleOf('UUID') : SAMPLE_STRING;
    case 'bytes':
    case 'fixed': {
      const zeros = Buffer.alloc(limits.count(type.kind === 'fixed' ? type.size : 1));
      return logical(logicalOfBytes(type), zeros) ?? bytesAsJson(zeros);
    }
    default:
      return logical(logicalOfInteger(type), 0n) ?? SAMPLE_NUMBER;
  }
}

function record({ fields }: RecordType, limits: SampleLimits): Json | undefined {
  const members: JsonObject = new Map();
  for (const { name, type } of fields.values()) {
    limits.count(1);
    const value = sample(type, limits);
    if (value === undefined) return undefined;
    members.set(name, value);
  }
  return members;
}

/** Null is the least useful sample, so it is the last choice. */
function union({ branches }: Union, limits: SampleLimits): Json | undefined {
  const others = branches.filter(({ kind }) => kind !== 'null');
  const isOptional = others.length < branches.length;
  const needsTypeName = others.filter(({ kind }) => kind === 'record').length > 1;
  for (const branch of isOptional && !limits.includesOptional ? [] : others) {
    const value = sample(branch, limits);
    if (value === undefined) continue;
    return needsTypeName && branch.kind === 'record' ? new Map([[branch.name, value]]) : value;
  }
  return isOptional ? null : undefined;
}

/** `zero` serves if there is no example, or if a decimal has too few digits for it. */
function logical<Raw>(type: Logical<Raw> | undefined, zero: Raw): Json | undefined {
  if (type === undefined) return undefined;
  const { kind } = type.form;
  const shown = type.show((isLogical(kind) ? type.read(exampleOf(kind)) : undefined) ?? zero);
  return shown === undefined ? undefined : parseJson(JSON.stringify(shown));
}
