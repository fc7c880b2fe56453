/** A wait for clients, which may never do what the broker waits for. */
import { nextTurn } from '../base/next-turn';
import type { Clock } from '../platform/platform';

interface PollOptions {
  readonly timeoutMs: number;
  readonly intervalMs: number;
  /** In how many turns of the event loop to check before the first sleep. By default 0. */
  readonly eagerTurns?: number;
}

/** Resolves when `isDone` returns true, or after the timeout. A timeout is not an error. */
export async function pollUntil(
  clock: Clock,
  isDone: () => boolean,
  { timeoutMs, intervalMs, eagerTurns = 0 }: PollOptions,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (let turn = 0; turn < eagerTurns && !isDone(); turn++) await nextTurn(clock);
  while (!isDone() && clock.monotonicMs() < deadlineMs) await clock.sleep(intervalMs);
}
