/** Waits for a condition in real time. */
import { setTimeout as sleep } from 'node:timers/promises';

interface Pace {
  /** The default is two minutes, because the machine may be busy. */
  readonly timeoutMs?: number;
  /** The pause between two attempts. The default is 100 ms. */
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
  const { timeoutMs = 120_000, intervalMs = 100 } = options;
  const { describeTimeout = () => `timed out waiting for ${attempt}` } = options;
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const result = await attempt();
    if (result !== undefined && result !== false) return result;
    if (performance.now() >= deadlineMs) throw new Error(await describeTimeout());
    await sleep(intervalMs);
  }
}

/** Repeats `action` until it does not throw. After the timeout, rejects with its last error. */
export async function eventually<Result>(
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
