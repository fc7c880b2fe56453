/** Retries while a coordinator or a leader moves, loads or cannot be reached. */
import type { MonotonicMs } from '../../base/times';
import type { Clock } from '../../platform/platform';

const INITIAL_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 500;

/** Resolves with the first result that is final, or with the last one before `untilMs`. */
export async function withRetries<Result>(
  clock: Clock,
  untilMs: MonotonicMs,
  attempt: () => Result | Promise<Result>,
  isTemporary: (result: Result) => boolean,
): Promise<Result> {
  for (let pauseMs = INITIAL_BACKOFF_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_BACKOFF_MS)) {
    const result = await attempt();
    if (!isTemporary(result) || clock.monotonicMs() + pauseMs > untilMs) return result;
    await clock.sleep(pauseMs);
  }
}
