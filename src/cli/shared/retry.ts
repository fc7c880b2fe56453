/** Lets a command wait for a broker or another service that may not have started yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describeConnectError, isRetriableConnectError } from '../../tools/admin/connect-errors';

/** The pause between two attempts to reach a service. */
export const RETRY_DELAY_MS = 100;

/**
 * Calls `attempt` until it succeeds, and warns once of each distinct reason why it fails. Rejects
 * with the last error if that is not retriable, or if the timeout has passed.
 */
export async function retryUntilTimeout<T>(
  timeoutMs: number,
  warn: (line: string) => void,
  attempt: () => Promise<T>,
  isRetriable: (error: unknown) => boolean = isRetriableConnectError,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  const reportedReasons = new Set<string>();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!isRetriable(error) || performance.now() >= deadlineMs) throw error;
      const reason = describeConnectError(error);
      if (!reportedReasons.has(reason)) warn(`Retrying: ${reason}`);
      reportedReasons.add(reason);
    }
    await sleep(RETRY_DELAY_MS);
  }
}
