/**
 * Moves the wall time of the brokers forward, in steps from one deadline to the next. The timers
 * between nodes do not move, so no node loses its session or its leadership.
 */
import { inspect } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { parseDurationMs } from '../../base/times';
import { type AdvanceMode, changeAll, findBlocker, type StatePart } from './part';
import type { RunningNodes } from './running-nodes';

const YEAR_MS = 365 * 24 * 60 * 60 * 1000;
const MAX_DURATION_MS = 1000 * YEAR_MS;
/** Even if a deadline is overdue, a step must make progress. */
const MIN_STEP_MS = 1;

/** Lets the time pass for all parts. Resolves when they have done the work that became due. */
export async function advanceTime(
  nodes: RunningNodes,
  parts: readonly StatePart[],
  durationMs: number,
  mode: AdvanceMode,
): Promise<void> {
  // A step of 0 ms does the work that is already due, which must happen before the clock moves.
  await advanceToNextDeadline(nodes, parts, 0, mode);
  await nodes.runWhenReady(
    () => findBlocker(parts),
    () => changeAll(parts, (part) => part.advanceOnce?.(durationMs)),
  );

  // Connections close before sessions end. A member whose session has ended looks for its
  // coordinator immediately, and KafkaJS stops permanently if the connection closes during that.
  if (mode.endsSessions) closeIdleConnections(nodes, durationMs);

  let remainingMs = durationMs;
  while (remainingMs > 0) {
    remainingMs -= await advanceToNextDeadline(nodes, parts, remainingMs, mode);
  }
}

/**
 * Converts a number of milliseconds, or a string such as `'1h 30m'`, to whole milliseconds. Throws
 * ArgumentError for anything but a duration of 0 to 1000 years.
 */
export function parseDuration(duration: unknown): number {
  const durationMs = typeof duration === 'string' ? parseDurationMs(duration) : duration;
  if (typeof durationMs === 'number' && durationMs >= 0 && durationMs <= MAX_DURATION_MS) {
    return Math.round(durationMs);
  }
  throw new ArgumentError(
    `${inspect(duration)} is not a duration: use a number of milliseconds, or a string ` +
      "such as '90s', '1h 30m' or '8d'. Time only moves forward, by at most 1000 years.",
  );
}

/** Takes one step of at most `maxStepMs`, and returns its length. */
async function advanceToNextDeadline(
  nodes: RunningNodes,
  parts: readonly StatePart[],
  maxStepMs: number,
  mode: AdvanceMode,
): Promise<number> {
  const findPartBlocker = () => findBlocker(parts);
  const elapsedMs = await nodes.runWhenReady(findPartBlocker, async () => {
    const stepMs = Math.min(maxStepMs, findMsUntilNextDeadline(parts, mode));
    await changeAll(parts, (part) => part.advance?.(stepMs, mode));
    return stepMs;
  });
  for (const part of parts) await nodes.runWhenReady(findPartBlocker, () => part.runDueTasks?.());
  return elapsedMs;
}

/** Returns at least `MIN_STEP_MS`, and Infinity if no part has a deadline. */
function findMsUntilNextDeadline(parts: readonly StatePart[], mode: AdvanceMode): number {
  let earliestMs = Infinity;
  for (const part of parts) {
    for (const dueInMs of part.listDeadlines?.(mode) ?? []) {
      earliestMs = Math.min(earliestMs, dueInMs);
    }
  }
  return Math.max(earliestMs, MIN_STEP_MS);
}

/** Treats every connection as idle for `idleMs`. Listeners of controllers are exempt. */
function closeIdleConnections(nodes: RunningNodes, idleMs: number): void {
  for (const { connections, services } of nodes.brokers) {
    const maxIdleMs = services.settings.get('connections.max.idle.ms');
    // A negative value turns the limit off.
    if (maxIdleMs < 0 || idleMs < maxIdleMs) continue;
    for (const connection of connections) {
      if (connection.session.listenerType === 'broker') connection.destroy();
    }
  }
}
