/**
 * The plain values and the limits that the sample generators of all formats share. A sample is the
 * value with which the console's form for producing starts.
 */
import { DataError } from './format';
import { type Json, JsonNumber } from './json';

export const SAMPLE_STRING = 'text';
export const SAMPLE_NUMBER = new JsonNumber('1');

/** A small schema can have a huge sample, for example if each type requires the next one twice. */
const MAX_SIZE = 20_000;

/** Keeps one sample finite and small. */
export class SampleLimits {
  /** The types whose values are being created. Only their identity matters. */
  readonly #enclosingTypes = new Set<object>();
  #size = 0;

  /** Counts values or bytes before they are created. Throws a DataError if there are too many. */
  count(size: number): void {
    this.#size += size;
    if (this.#size > MAX_SIZE) throw new DataError('A sample of this schema would be too large.');
  }

  /** Calls `createValue` for a type, or returns undefined if that type is nested in itself. */
  guardRecursion(type: object, createValue: () => Json | undefined): Json | undefined {
    this.count(1);
    if (this.#enclosingTypes.has(type)) return undefined;

    this.#enclosingTypes.add(type);
    const value = createValue();
    this.#enclosingTypes.delete(type);
    return value;
  }
}
