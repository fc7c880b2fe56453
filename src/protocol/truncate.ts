/** Truncates strings that are too long for Kafka's protocol. */

/** The maximum size of a string in Kafka's protocol. */
export const MAX_STRING_BYTES = 0x7fff;

const ELLIPSIS = '…';
const ELLIPSIS_BYTES = Buffer.byteLength(ELLIPSIS);
const MAX_BYTES_PER_UNIT = 3;

/** Member ids are keys, and a group can have thousands. Long keys are slow to look up. */
const MAX_ID_BYTES = 1024;

/** Joins `name` and `suffix` with a hyphen. Truncates `name` to keep the result within 1 KiB. */
export const joinWithSuffix = (name: string, suffix: string): string =>
  `${truncate(name, MAX_ID_BYTES - Buffer.byteLength(suffix) - 1)}-${suffix}`;

/** Returns the text unchanged if it fits, otherwise its beginning and an ellipsis. */
export function truncateToFit(text: string | null): string | null {
  if (text === null || text.length * MAX_BYTES_PER_UNIT <= MAX_STRING_BYTES) return text;
  if (Buffer.byteLength(text) <= MAX_STRING_BYTES) return text;
  return `${truncate(text, MAX_STRING_BYTES - ELLIPSIS_BYTES)}${ELLIPSIS}`;
}

/** The longest prefix of a string that fits in `maxBytes` bytes. Never splits a character. */
export function truncate(text: string, maxBytes: number): string {
  if (text.length * MAX_BYTES_PER_UNIT <= maxBytes) return text;
  const room = Buffer.alloc(maxBytes);
  return room.toString('utf8', 0, room.write(text, 'utf8'));
}
