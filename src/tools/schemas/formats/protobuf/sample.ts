/** Creates the Protobuf value with which the console's form for producing a record starts. */
import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf';
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt';
import { invariant } from '../../../../base/invariant';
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
      const value = createFieldSample(field, limits);
      if (value === undefined) return undefined;
      members.set(field.name, value);
    }
    const shortValue = SHORT_FORMS.get(message.typeName)?.shorten(members);
    // Null is a valid short form, so `??` would be wrong.
    return shortValue === undefined ? members : shortValue;
  });
}

function createFieldSample(field: DescField, limits: SampleLimits): Json | undefined {
  limits.count(1);
  switch (field.fieldKind) {
    case 'list':
      return [];
    case 'map':
      return new Map();
    case 'message':
      return createSample(field.message, limits);
    case 'enum': {
      const [firstValue] = field.enum.values;
      invariant(firstValue !== undefined, 'an enum without values gets no descriptor');
      return firstValue.name;
    }
    case 'scalar':
      return createScalarSample(field.scalar);
  }
}

function createScalarSample(type: ScalarType): Json {
  if (type === ScalarType.STRING) return SAMPLE_STRING;
  if (type === ScalarType.BYTES) return toBytesJson(Buffer.of(0));
  if (type === ScalarType.BOOL) return true;
  // All other scalar types are numbers.
  return SAMPLE_NUMBER;
}
