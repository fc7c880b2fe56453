/** Checks untrusted JSON, which comes from requests and from the records of `_schemas`. */
import type { Steps } from '../../base/steps';
import { MAX_REFERENCES } from '../schemas/references';

/** JSON.parse would block the event loop with a large text that has only tiny values. */
export const MAX_JSON_VALUES = 10 * MAX_REFERENCES;
/** Deeper nesting would overflow the stack in JSON.stringify. */
const MAX_DEPTH = 500;
const CHARACTERS_PER_STEP = 4096;

/** A parsed JSON object whose fields have not been validated. */
export type JsonFields = Readonly<Record<string, unknown>>;

/** Whether a parsed value is an object, and neither null nor an array. */
export function isJsonObject(value: unknown): value is JsonFields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Whether a string has too many values or levels to parse safely. It need not be valid JSON. */
export function* isTooComplex(text: string): Steps<boolean> {
  let valueCount = 0;
  let depth = 0;
  let isInString = false;
  let isEscaped = false;
  for (let index = 0; index < text.length; index++) {
    if ((index + 1) % CHARACTERS_PER_STEP === 0) yield;

    const character = text[index];
    if (isEscaped) {
      isEscaped = false;
    } else if (character === '\\') {
      isEscaped = true;
    } else if (character === '"') {
      isInString = !isInString;
    } else if (!isInString) {
      const isOpening = character === '[' || character === '{';
      if (isOpening || character === ',') valueCount += 1;
      if (isOpening) depth += 1;
      if (character === ']' || character === '}') depth -= 1;
      if (valueCount > MAX_JSON_VALUES || depth > MAX_DEPTH) return true;
    }
  }
  return false;
}
