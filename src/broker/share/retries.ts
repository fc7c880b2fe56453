/** Tries again while a coordinator or a leader moves, loads or cannot be reached. */
import type { MonotonicMs } from '../../base/times';
import type { Clock } from '../../platform/platform';

const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 500;

/** Resolves with the first result that is final, or with the last one before `untilMs`. */
export async function withRetries<Result>(
  clock: Clock,
  untilMs: MonotonicMs,
  attempt: () => Result | Promise<Result>,
  isTemporary: (result: Result) => boolean,
): Promise<Result> {
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
    const result = await attempt();
    if (!isTemporary(result) || clock.monotonicMs() + pauseMs > untilMs) return result;
    await clock.sleep(pauseMs);
  }
}
