/**
 * Estimates how much of the heap the registry's data takes. Unlike a measurement, the estimate is
 * the same on all nodes, so they agree on when the registry is full.
 */

/** What V8 takes for a number, a boolean, or a string without its characters. */
const VALUE_BYTES = 32;
/** What V8 takes for an object or an array without its members. */
const CONTAINER_BYTES = 2 * VALUE_BYTES;
/** V8 stores a string that has any of these characters with two bytes per character. */
const NOT_LATIN_1 = /[\u0100-\uffff]/;

/** Estimates the memory of a JSON value with all that it contains. Returns 0 for undefined. */
export function estimateBytes(value: unknown): number {
  if (value === undefined) return 0;
  if (typeof value === 'string') {
    const bytesPerCharacter = NOT_LATIN_1.test(value) ? 2 : 1;
    return VALUE_BYTES + value.length * bytesPerCharacter;
  }
  if (typeof value !== 'object' || value === null) return VALUE_BYTES;

  const members = Array.isArray(value) ? value : Object.entries(value).flat();
  return members.reduce((sum: number, member) => sum + estimateBytes(member), CONTAINER_BYTES);
}
