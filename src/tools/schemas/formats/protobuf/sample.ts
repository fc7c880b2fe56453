/** A sample value, in the form that decoding gives. */
import {
  type DescEnum,
  type DescField,
  type DescMessage,
  type DescOneof,
  ScalarType,
} from '@bufbuild/protobuf';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { exampleOf, isLogical } from '../../../../base/value-types';
import type { Json, JsonObject } from '../json';
import { SAMPLE_NUMBER, SAMPLE_STRING, type SampleLimits } from '../sample';
import { bytesAsJson } from '../values';
import { SHORT_FORMS } from './well-known';

export function sample(
  type: ScalarType | DescEnum | DescMessage,
  limits: SampleLimits,
): Json | undefined {
  if (type === ScalarType.STRING) return SAMPLE_STRING;
  if (type === ScalarType.BYTES) return bytesAsJson(Buffer.of(0));
  if (type === ScalarType.BOOL) return true;
  if (typeof type === 'number') return SAMPLE_NUMBER;
  // By convention, the first value means "unspecified".
  if (type.kind === 'enum') return (type.values[1] ?? type.values[0])?.name;
  // Readers could not resolve the type `text`.
  if (type.typeName === 'google.protobuf.Any') return new Map();
  const short = SHORT_FORMS.get(type.typeName);
  if (short?.kind !== undefined)
    return isLogical(short.kind) ? exampleOf(short.kind) : SAMPLE_STRING;
  return limits.inside(type, () => {
    const members = membersOf(type, limits);
    return short && members ? short.shorten(members) : members;
  });
}

function membersOf(
  { fields, typeName }: DescMessage,
  limits: SampleLimits,
): JsonObject | undefined {
  const members: JsonObject = new Map();
  const filled = new Set<DescOneof | DescField>();
  for (const field of fields) {
    // The short form of a wrapper is its only field.
    const isRequired = field.presence === Presence.LEGACY_REQUIRED || SHORT_FORMS.has(typeName);
    if (filled.has(field.oneof ?? field) || !(isRequired || limits.includesOptional)) continue;
    limits.count(1);
    const value = sample(field.message ?? field.enum ?? field.scalar, limits);
    if (value === undefined && isRequired) return undefined;
    if (value === undefined) continue;
    filled.add(field.oneof ?? field);
    members.set(field.name, inCollection(field, value));
  }
  return members;
}

function inCollection(field: DescField, value: Json): Json {
  if (field.fieldKind !== 'map') return field.fieldKind === 'list' ? [value] : value;
  if (field.mapKey === ScalarType.STRING) return new Map([['key', value]]);
  return new Map([[field.mapKey === ScalarType.BOOL ? 'true' : '1', value]]);
}
