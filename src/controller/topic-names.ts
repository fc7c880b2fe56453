/** Validation of topic names. */
import { MAX_TOPIC_LENGTH } from '../base/ids';

/** The error message for an invalid topic name; `undefined` if the name is valid. */
export function topicNameError(name: string): string | undefined {
  const why = problemOf(name);
  return why === undefined ? undefined : `Topic name is invalid: ${why}`;
}

function problemOf(name: string): string | undefined {
  if (name === '') return 'it is empty.';
  if (name === '.' || name === '..') return `'${name}' is reserved. Choose another name.`;
  if (name.length > MAX_TOPIC_LENGTH) {
    return `it has ${name.length} characters, but at most ${MAX_TOPIC_LENGTH} are allowed.`;
  }
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    return `'${name}' may only contain a-z, A-Z, 0-9, '.', '_' and '-'.`;
  }
  return undefined;
}
