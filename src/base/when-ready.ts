/** For results that are usually available synchronously, on paths where a promise is too slow. */

/** Whether a result is still pending. Works for promises of any realm. */
export const isPromise = <T>(value: T | Promise<T>): value is Promise<T> =>
  typeof (value as Partial<Promise<T>> | undefined)?.then === 'function';

/** Calls `next` now if `value` is not a promise, and otherwise when it resolves. */
export const whenReady = <T, U>(
  value: T | Promise<T>,
  next: (value: T) => U | Promise<U>,
): U | Promise<U> => (isPromise(value) ? value.then(next) : next(value));
