/** What each type of state implements for `reset`, `snapshot`, `restore` and `advanceTime`. */
import type { Blocker } from './running-nodes';

/** Whether a topic stays although the saved state does not have it. */
export type KeepsTopic = (name: string) => boolean;

/**
 * One kind of state on all nodes, such as the groups. `parts/index.ts` lists the parts.
 *
 * `save`, `restore` and `advance` are called for all parts in the same turn of the event loop. A
 * part must make its changes before its first `await`. Then no request sees half of a change.
 */
export interface StatePart<Saved = unknown> {
  /** What `reset` restores. */
  readonly initial: Saved;
  /** Why this part cannot be saved, restored or advanced yet. */
  blocker?(): Blocker;
  /** Why it cannot be restored yet, although it could be saved or advanced. */
  restoreBlocker?(): Blocker;
  save(): Saved;
  /** Runs before any part is restored, and may take several turns. See `ResetOptions`. */
  prepare?(saved: Saved, keepsTopic: KeepsTopic): Promise<void>;
  restore(saved: Saved): void | Promise<void>;
  /** Lets the whole time pass before the first step, for timeouts that must happen only once. */
  advanceOnce?(durationMs: number): Promise<void>;
  /**
   * The times at which `advanceTime` must pause, in milliseconds from now. At these times, one
   * timeout can start another. For example, offsets begin to age when the last member times out.
   */
  deadlines?(endsSessions: boolean): Iterable<number>;
  /** Lets `stepMs` pass. `endsSessions` treats the clients as inactive during that time. */
  advance?(stepMs: number, endsSessions: boolean): void | Promise<void>;
  /** Does the work that `advance` has made due. One part finishes before the next begins. */
  runDueTasks?(): void | Promise<void>;
}

/** The first blocker that a part reports. */
export function findBlocker(parts: readonly StatePart[], isRestoring = false): Blocker {
  for (const part of parts) {
    const blocker = part.blocker?.() ?? (isRestoring ? part.restoreBlocker?.() : undefined);
    if (blocker !== undefined) return blocker;
  }
  return undefined;
}

/** Calls `change` for all parts in this turn. Resolves when all of them are done. */
export function changeAll(parts: readonly StatePart[], change: (part: StatePart) => unknown) {
  return Promise.all(parts.map(async (part) => change(part)));
}
