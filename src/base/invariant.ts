/** Checks for bugs in ottla itself. Invalid requests and failed system calls are not bugs. */

/** An invariant was violated, which is always a bug in ottla. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/**
 * Throws if `condition` is false. `sentence` states the invariant. Also runs in production. The
 * caller builds the sentence even if the check passes, so in hot code it must be a constant.
 */
export function invariant(condition: unknown, sentence: string): asserts condition {
  if (!condition) throw new InvariantError(sentence);
}

/** For the default case of a `switch`: does not compile if a case is missing. */
export function unreachable(value: never, sentence: string): never {
  throw new InvariantError(`${sentence}: ${String(value)}`);
}
