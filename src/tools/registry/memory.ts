/** Estimates how much of the heap the registry's state takes. All nodes get the same result. */

/** What V8 takes for a string, an object, an array, or a member of these, without the contents. */
const VALUE_BYTES = 32;
const NOT_LATIN_1 = /[\u0100-\uffff]/;

/** In bytes, for a value of JSON. It is 0 for undefined. */
export function memoryOf(value: unknown): number {
  if (typeof value === 'string') {
    return VALUE_BYTES + value.length * (NOT_LATIN_1.test(value) ? 2 : 1);
  }
  if (typeof value !== 'object' || value === null) return value === undefined ? 0 : VALUE_BYTES;
  const members = Array.isArray(value) ? value : Object.entries(value).flat();
  return members.reduce((sum: number, member) => sum + memoryOf(member), 2 * VALUE_BYTES);
}
