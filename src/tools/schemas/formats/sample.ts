/** Shared limits for generating a sample value, which a user edits before producing it. */
import { DataError } from './format';
import { type Json, JsonNumber } from './json';

export const SAMPLE_STRING = 'text';
export const SAMPLE_NUMBER = new JsonNumber('1');

/** Beyond these, a sample has only what the schema requires. */
const READABLE_SIZE = 300;
const READABLE_DEPTH = 16;
/** If each type requires another one twice, the size doubles with each level. */
const MAX_SIZE = 20_000;

/** Keeps one sample finite and small. */
export class SampleLimits {
  readonly #open = new Set<unknown>();
  #size = 0;

  /** Whether to include optional fields and the items of collections. */
  get includesOptional(): boolean {
    return this.#size < READABLE_SIZE && this.#open.size < READABLE_DEPTH;
  }

  /** Counts values, characters or bytes before they are created. Throws a DataError. */
  count(size: number): number {
    this.#size += Math.max(size, 0);
    if (this.#size <= MAX_SIZE) return size;
    throw new DataError('A sample of this schema would be too large.');
  }

  /** Undefined for a type inside itself. The caller then leaves the value out, if it may. */
  inside(type: unknown, sample: () => Json | undefined): Json | undefined {
    this.count(1);
    if (this.#open.has(type)) return undefined;
    this.#open.add(type);
    const value = sample();
    this.#open.delete(type);
    return value;
  }
}
