/** Waits for a condition in real time. */
import { setTimeout as sleep } from 'node:timers/promises';

const MIN_PAUSE_MS = 5;
const MAX_PAUSE_MS = 100;

interface Pace {
  /** The default is two minutes, because the machine may be busy. */
  readonly timeoutMs?: number;
  /** The pause between two attempts. By default it grows with the wait, up to 100 ms. */
  readonly intervalMs?: number;
}

interface UntilOptions extends Pace {
  /** Returns the message for a timeout. The default one shows the code of the attempt. */
  readonly describeTimeout?: () => string | Promise<string>;
}

/**
 * Repeats `attempt` until it returns something other than undefined or false, and returns that.
 * An error of `attempt` ends the wait.
 */
export async function until<Result>(
  attempt: () => Result | undefined | false | Promise<Result | undefined | false>,
  options: UntilOptions = {},
): Promise<Result> {
  const { timeoutMs = 120_000, intervalMs } = options;
  const { describeTimeout = () => `timed out waiting for ${attempt}` } = options;
  const startMs = performance.now();
  for (;;) {
    const result = await attempt();
    if (result !== undefined && result !== false) return result;
    const waitedMs = performance.now() - startMs;
    if (waitedMs >= timeoutMs) throw new Error(await describeTimeout());
    await sleep(intervalMs ?? Math.min(MIN_PAUSE_MS + waitedMs / 10, MAX_PAUSE_MS));
  }
}

/** Repeats `action` until it does not throw. After the timeout, rejects with its last error. */
export async function untilNoError<Result>(
  action: () => Result | Promise<Result>,
  pace: Pace = {},
): Promise<Result> {
  let lastError: unknown;
  const attempt = async () => {
    try {
      return { result: await action() };
    } catch (error) {
      lastError = error;
      return undefined;
    }
  };
  const { result } = await until(attempt, pace).catch(() => Promise.reject(lastError));
  return result;
}
