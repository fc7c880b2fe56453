/** Retries an attempt until it succeeds, and reports the last state on a timeout. */
import type { Clock } from '../../platform/platform';
import type { Group } from './types';

const MAX_LISTED = 5;
const MAX_POLL_INTERVAL_MS = 100;
/** A wait polls less often as it gets longer, which delays its end by at most this fraction. */
const BACKOFF = 0.05;

/** A later attempt may succeed. The message describes the current state, in lower case. */
export class NotReadyError extends Error {}

export class TimeoutError extends Error {
  override readonly name = 'TimeoutError';
}

export interface Wait {
  readonly timeout: number;
  /** The real clock. */
  readonly clock: Clock;
  /** For example `waitForIdle('billing')`. */
  readonly call: string;
  /** More details for the error. */
  readonly explain?: () => Promise<readonly string[]>;
}

/**
 * Calls `attempt` until it does not throw NotReadyError; `isLast` tells it that the timeout has
 * expired. Polls, because that keeps working when leaders move and nodes restart.
 */
export async function waitFor<T>(
  wait: Wait,
  attempt: (isLast: boolean) => T | Promise<T>,
): Promise<T> {
  const { clock, explain, timeout } = wait;
  const startMs = clock.monotonicMs();
  const startWallMs = clock.wallMs();
  for (;;) {
    // The monotonic clock leaves out times when the process was blocked. Test runners do not.
    const attemptMs = clock.monotonicMs();
    const isLast = Math.max(attemptMs - startMs, clock.wallMs() - startWallMs) >= timeout;
    try {
      return await attempt(isLast);
    } catch (error) {
      if (!(error instanceof NotReadyError)) throw error;
      if (isLast) throw timedOut(wait, [error.message, ...((await explain?.()) ?? [])]);
    }
    // Sleep at least as long as the attempt took, so that clients in this process can also work.
    const nowMs = clock.monotonicMs();
    const intervalMs = Math.max(nowMs - attemptMs + 1, BACKOFF * (nowMs - startMs));
    await clock.sleep(Math.min(intervalMs, MAX_POLL_INTERVAL_MS));
  }
}

/** A fact that starts with a line break is a sentence, and goes on its own line. */
export function timedOut({ call, timeout }: Wait, facts: readonly string[]) {
  const text = facts.reduce((all, fact, at) => {
    if (fact.startsWith('\n')) return all + fact;
    return `${all}${facts[at - 1]?.startsWith('\n') ? '\n' : '; '}${fact}`;
  });
  return new TimeoutError(`${call} timed out after ${timeout} ms: ${text}`);
}

export const pluralize = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`;

export function formatList(items: readonly string[], separator = ', '): string {
  const more = items.length > MAX_LISTED ? ` and ${items.length - MAX_LISTED} more` : '';
  return `${items.slice(0, MAX_LISTED).join(separator)}${more}`;
}

/** For example `group billing has 1 member, state Stable, unread 2 (orders-0: 2)`. */
export function groupSummary({
  groupId,
  members,
  state,
  unread,
  skipped,
  partitions,
}: Group): string {
  const behind = formatList(
    partitions
      .filter((one) => one.unread !== 0)
      .map((one) => `${one.topic}-${one.partition}: ${one.unread ?? one.unknownReason}`),
  );
  const size = pluralize(members.length, 'member');
  const rest = `unread ${unread ?? 'unknown'}${behind && ` (${behind})`}`;
  const summary = `group ${groupId} has ${size}, state ${state}, ${rest}`;
  if (skipped === 0) return summary;
  const where = formatList(
    partitions.filter((one) => one.skipped > 0).map((one) => `${one.topic}-${one.partition}`),
  );
  return `${summary}, and has skipped ${pluralize(skipped, 'message')} of ${where}`;
}
