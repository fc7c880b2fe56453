/** The time limit of a test, so that one that hangs fails by name and the others still run. */

/** Far more than any test needs, even one that first builds an image on a busy machine. */
export const TEST_TIMEOUT_MS = 15 * 60_000;

/**
 * Settles like `test`, or rejects after `TEST_TIMEOUT_MS` for each of its `rounds`. A promise
 * cannot be cancelled, so the processes of such a test are killed only when the run ends.
 */
export async function withTimeout<Result>(
  test: Result | Promise<Result>,
  rounds = 1,
): Promise<Result> {
  const timeoutMs = TEST_TIMEOUT_MS * rounds;
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    const error = new Error(`The test timed out after ${timeoutMs / 60_000} minutes.`);
    timer = setTimeout(reject, timeoutMs, error);
  });
  try {
    return await Promise.race([test, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
