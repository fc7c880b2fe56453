/**
 * The interface that each kind of broker state implements, so that `reset`, `snapshot`, `restore`
 * and `advanceTime` can treat all of them alike.
 */
import type { Blocker } from './running-nodes';

export interface AdvanceMode {
  /** Whether clients count as inactive while the time passes, so that their sessions can end. */
  readonly endsSessions: boolean;
}

export type TopicFilter = (name: string) => boolean;

/**
 * One kind of state on all nodes, such as the groups. `parts/index.ts` lists the parts.
 *
 * `save`, `restore` and `advance` are called for all parts in the same turn of the event loop. A
 * part must make its changes before its first `await`. Then no request sees half of a change.
 */
export interface StatePart<Saved = unknown> {
  /** What `reset` restores. */
  readonly initial: Saved;
  /** Returns why this part cannot be saved, restored or advanced yet. */
  findBlocker?(): Blocker;
  /** Returns why this part cannot be restored yet, although it could be saved or advanced. */
  findRestoreBlocker?(): Blocker;
  /** Returns the current state, in a form that later changes do not affect. */
  save(): Saved;
  /**
   * Runs before any part is restored, and may take several turns. `shouldKeepTopic` selects the
   * topics that stay although the saved state does not have them.
   */
  prepare?(saved: Saved, shouldKeepTopic: TopicFilter): Promise<void>;
  /** Replaces the current state. It must not change `saved`, which can be restored again. */
  restore(saved: Saved): void | Promise<void>;
  /** Lets the whole time pass before the first step, for timeouts that must happen only once. */
  advanceOnce?(durationMs: number): Promise<void>;
  /**
   * The times at which `advanceTime` must pause, in milliseconds from now. At these times, one
   * timeout can start another. For example, offsets begin to age when the last member times out.
   */
  listDeadlines?(mode: AdvanceMode): Iterable<number>;
  /** Lets `stepMs` pass. */
  advance?(stepMs: number, mode: AdvanceMode): void | Promise<void>;
  /** Does the work that `advance` has made due. One part finishes before the next begins. */
  runDueTasks?(): void | Promise<void>;
}

/** Returns the first reason why the parts cannot be saved or advanced yet. */
export function findBlocker(parts: readonly StatePart[]): Blocker {
  for (const part of parts) {
    const blocker = part.findBlocker?.();
    if (blocker !== undefined) return blocker;
  }
  return undefined;
}

/** Returns the first reason why the parts cannot be restored yet. */
export function findRestoreBlocker(parts: readonly StatePart[]): Blocker {
  for (const part of parts) {
    const blocker = part.findBlocker?.() ?? part.findRestoreBlocker?.();
    if (blocker !== undefined) return blocker;
  }
  return undefined;
}

/** Calls `change` for all parts in this turn, even if one throws. Resolves when all are done. */
export async function changeAll(
  parts: readonly StatePart[],
  change: (part: StatePart) => void | Promise<void>,
): Promise<void> {
  // `async` turns a throw into a rejection, so that the loop continues.
  await Promise.all(parts.map(async (part) => change(part)));
}
