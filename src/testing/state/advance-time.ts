/**
 * Moves the wall time of the brokers forward, in steps from one deadline to the next. The timers
 * between nodes do not move, so no node loses its session or its leadership.
 */
import { inspect } from 'node:util';
import { ArgumentError } from '../../base/argument-error';
import { parseDurationMs } from '../../base/times';
import { changeAll, findBlocker, type StatePart } from './part';
import type { RunningNodes } from './running-nodes';

const MAX_DURATION_MS = 1000 * 365 * 86_400_000;

/** Whole milliseconds. Throws a TypeError for anything but a duration of 0 to 1000 years. */
export function parseDuration(duration: unknown): number {
  const ms = typeof duration === 'string' ? parseDurationMs(duration) : duration;
  if (typeof ms === 'number' && ms >= 0 && ms <= MAX_DURATION_MS) return Math.round(ms);
  throw new ArgumentError(
    `${inspect(duration)} is not a duration: use a number of milliseconds, or a string ` +
      "such as '90s', '1h 30m' or '8d'. Time only moves forward, by at most 1000 years.",
  );
}

export async function advanceTime(
  nodes: RunningNodes,
  parts: readonly StatePart[],
  durationMs: number,
  endsSessions: boolean,
): Promise<void> {
  const blocker = () => findBlocker(parts);
  /** Advances to the next deadline, but at most by `maxMs`. Returns the time that has passed. */
  const step = async (maxMs: number): Promise<number> => {
    let stepMs = maxMs;
    await nodes.when(blocker, () => {
      for (const dueMs of parts.flatMap((part) => [...(part.deadlines?.(endsSessions) ?? [])])) {
        stepMs = Math.min(stepMs, Math.max(dueMs, 1));
      }
      return changeAll(parts, (part) => part.advance?.(stepMs, endsSessions));
    });
    for (const part of parts) await nodes.when(blocker, () => part.runDueTasks?.());
    return stepMs;
  };
  // Work that is already due must happen before the clock moves.
  await step(0);
  await nodes.when(blocker, () => changeAll(parts, (part) => part.advanceOnce?.(durationMs)));
  // Connections close before sessions end. A member whose session has ended looks for its
  // coordinator immediately, and kafkajs stops permanently if the connection closes during that.
  if (endsSessions) closeIdleConnections(nodes, durationMs);
  for (let leftMs = durationMs; leftMs > 0; ) leftMs -= await step(leftMs);
}

function closeIdleConnections(nodes: RunningNodes, idleMs: number): void {
  for (const { connections, services } of nodes.all) {
    const maxIdleMs = services.settings.get('connections.max.idle.ms');
    if (maxIdleMs < 0 || idleMs < maxIdleMs) continue;
    for (const connection of connections) {
      if (connection.session.listenerType === 'broker') connection.destroy();
    }
  }
}
