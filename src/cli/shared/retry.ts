/** For commands that wait for a broker or another service which may not have started yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describeConnectError, isRetriableConnectError } from '../../tools/admin/connect-errors';

const PAUSE_MS = 100;

/** Retries `attempt` and reports each reason. After the timeout, rejects with the last error. */
export async function retryUntilTimeout<T>(
  timeoutMs: number,
  warn: (line: string) => void,
  attempt: () => Promise<T>,
  isWorthIt: (error: unknown) => boolean = isRetriableConnectError,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  const told = new Set<string>();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!isWorthIt(error) || performance.now() >= deadlineMs) throw error;
      const message = describeConnectError(error);
      if (!told.has(message)) warn(`Retrying: ${message}`);
      told.add(message);
    }
    await sleep(PAUSE_MS);
  }
}
