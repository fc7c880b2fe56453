/** Lets several calls share one run of an expensive operation, such as an fsync. */

/**
 * Wraps `run` so that it never runs twice at the same time: all calls during a run share the next
 * run. If `isFinal` is true, all calls after a failure fail with the same error.
 */
export function coalesceCalls<Result>(
  run: () => Promise<Result>,
  isFinal: boolean,
): () => Promise<Result> {
  let running: Promise<Result> | undefined;
  let next: Promise<Result> | undefined;
  let failure: { readonly error: unknown } | undefined;

  const start = (): Promise<Result> => {
    if (failure !== undefined) return Promise.reject(failure.error);
    next = undefined;
    running = run().then(
      (result) => {
        running = undefined;
        return result;
      },
      (error: unknown) => {
        running = undefined;
        if (isFinal) failure = { error };
        throw error;
      },
    );
    return running;
  };
  return () => {
    if (running === undefined) return next ?? start();
    next ??= running.then(start, start);
    return next;
  };
}
