/**
 * Memoizes a function of two arguments. An Avro schema can use a named type many times, so a walk
 * over two schemas, or over a schema and a value, could otherwise take exponential time.
 */

/** Stores one result for each pair of keys, which it compares by identity. */
export class PairCache<First, Second, Result extends NonNullable<unknown>> {
  /** The results by first and second key. A pair that is being computed has `#resultOnCycle`. */
  readonly #rows = new Map<First, Map<Second, Result | undefined>>();
  readonly #resultOnCycle: Result | undefined;

  /**
   * If a computation asks for its own pair, it gets `resultOnCycle`. Without that option, the pair
   * is computed again, and the caller must limit the recursion.
   */
  constructor(options: { readonly resultOnCycle?: Result } = {}) {
    this.#resultOnCycle = options.resultOnCycle;
  }

  /** Returns the stored result for the pair, or else calls `compute` and stores its result. */
  getOrCompute(first: First, second: Second, compute: () => Result): Result {
    const row = this.#rows.get(first) ?? new Map<Second, Result | undefined>();
    const cachedResult = row.get(second);
    if (cachedResult !== undefined) return cachedResult;

    this.#rows.set(first, row);
    row.set(second, this.#resultOnCycle);
    const result = compute();
    row.set(second, result);
    return result;
  }
}
