/** Creates the Protobuf value with which the console's form for producing a record starts. */
import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import type { Json, JsonObject } from '../json';
import { SAMPLE_NUMBER, SAMPLE_STRING, type SampleLimits } from '../sample';
import { toBytesJson } from '../values';
import { SHORT_FORMS } from './well-known';

/**
 * Returns plain values for the fields that every decoded record has: required fields, lists, maps,
 * and the scalars of proto3 that are neither `optional` nor in a oneof. Returns undefined if the
 * message requires itself. Throws a DataError if the value gets too large.
 */
export function createSample(message: DescMessage, limits: SampleLimits): Json | undefined {
  return limits.guardRecursion(message, () => {
    const members: JsonObject = new Map();
    for (const field of message.fields) {
      if (field.presence === Presence.EXPLICIT) continue;
      const value = createFieldValue(field, limits);
      if (value === undefined) return undefined;
      members.set(field.name, value);
    }
    return SHORT_FORMS.get(message.typeName)?.shorten(members) ?? members;
  });
}

function createFieldValue(field: DescField, limits: SampleLimits): Json | undefined {
  limits.count(1);
  if (field.fieldKind === 'list') return [];
  if (field.fieldKind === 'map') return new Map();
  if (field.fieldKind === 'message') return createSample(field.message, limits);
  if (field.fieldKind === 'enum') return field.enum.values[0]?.name;
  if (field.scalar === ScalarType.STRING) return SAMPLE_STRING;
  if (field.scalar === ScalarType.BYTES) return toBytesJson(Buffer.of(0));
  return field.scalar === ScalarType.BOOL ? true : SAMPLE_NUMBER;
}
