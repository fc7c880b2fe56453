/** Waits for a condition in real time. */
import timers from 'node:timers';

const { setTimeout } = timers;
/** The pause between attempts grows with the wait, because many conditions send requests. */
const MIN_PAUSE_MS = 5;
const MAX_PAUSE_MS = 100;

/** Long, because the machine may be busy. */
const TIMEOUT_MS = 120_000;

/**
 * Waits until `condition` returns a value other than false and undefined, and returns the value. Throws after a
 * timeout, with the last error of the condition.
 */
export async function eventually<Value>(
  condition: () => Value | Promise<Value>,
): Promise<NonNullable<Value>> {
  const startMs = performance.now();
  let failure: unknown;
  for (;;) {
    try {
      const value = await condition();
      if (value !== undefined && value !== null && (value as unknown) !== false) return value;
    } catch (error) {
      failure = error;
    }
    const waitedMs = performance.now() - startMs;
    if (waitedMs > TIMEOUT_MS) {
      throw new Error(`not true after ${TIMEOUT_MS} ms: ${condition}`, {
        cause: failure,
      });
    }
    const pauseMs = Math.min(MIN_PAUSE_MS + waitedMs / 10, MAX_PAUSE_MS);
    await new Promise((resolve) => void setTimeout(resolve, pauseMs));
  }
}
