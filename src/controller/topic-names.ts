/** Validation of topic names. */
import { MAX_TOPIC_LENGTH } from '../base/ids';

/** Kafka's error message for an invalid topic name; `undefined` if the name is valid. */
export function topicNameError(name: string): string | undefined {
  const why = problemOf(name);
  return why === undefined ? undefined : `Topic name is invalid: ${why}`;
}

function problemOf(name: string): string | undefined {
  if (name === '') return 'the empty string is not allowed';
  if (name === '.' || name === '..') return `'${name}' is not allowed`;
  if (name.length > MAX_TOPIC_LENGTH) {
    return `the length of '${name}' is longer than the max allowed length ${MAX_TOPIC_LENGTH}`;
  }
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    return (
      `'${name}' contains one or more characters other than ` +
      "ASCII alphanumerics, '.', '_' and '-'"
    );
  }
  return undefined;
}
