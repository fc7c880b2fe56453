/** For results that are usually there at once, on paths where a promise costs too much time. */

/** Whether a result is still to come. Works for promises of any realm. */
export const isPromise = <T>(value: T | Promise<T>): value is Promise<T> =>
  typeof (value as Partial<Promise<T>> | undefined)?.then === 'function';

/** Calls `next` now if `value` is not a promise, and otherwise when it resolves. */
export const whenReady = <T, U>(
  value: T | Promise<T>,
  next: (value: T) => U | Promise<U>,
): U | Promise<U> => (isPromise(value) ? value.then(next) : next(value));
