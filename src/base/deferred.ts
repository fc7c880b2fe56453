/** Like `Promise.withResolvers`, which Node 20 lacks. A rejection never counts as unhandled. */
export function deferred<T = void>() {
  let settlers!: { resolve(value: T): void; reject(error: unknown): void };
  const promise = new Promise<T>((resolve, reject) => {
    settlers = { resolve, reject };
  });
  promise.catch(() => undefined);
  return { promise, ...settlers };
}
