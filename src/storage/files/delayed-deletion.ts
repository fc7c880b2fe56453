/**
 * Deletes files and folders after a delay (`file.delete.delay.ms`), without blocking the broker.
 */
import type { Clock, Disk, Logger, Timer } from '../../platform/platform';

/**
 * Deleting a file of 1 GiB takes 130 ms or more on ext4 and blocks the event loop. So a large file
 * is first truncated in steps of this size, about 3 ms each.
 */
const STEP_BYTES = 16 * 1024 * 1024;
/** All partitions of a deleted topic are due at once. After this time, requests get a turn. */
const TURN_MS = 10;

export class DelayedDeletion {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #timers = new Map<string, Timer>();
  readonly #due = new Map<string, 'file' | 'folder'>();
  /** The time that deletions took since they last waited for a turn. */
  #spentMs = 0;
  #isStopped = false;

  constructor(disk: Disk, clock: Clock, log: Logger) {
    this.#disk = disk;
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * If the broker stops first, the next start deletes the path. A failure is only logged, because
   * nothing depends on the deletion. Without a delay, parts of the file may still be sent. Then it
   * is not truncated: the system frees its space when the last user has closed it.
   */
  schedule(path: string, kind: 'file' | 'folder', delayMs: number): void {
    // Each compaction deletes a segment with the same name. The newest file gets its full delay.
    this.#timers.get(path)?.cancel();
    this.#timers.delete(path);
    this.#due.delete(path);
    if (delayMs === 0) {
      this.#attempt(path, () => this.#delete(path, kind));
      return;
    }
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#timers.delete(path);
      this.#due.set(path, kind);
      if (this.#spentMs < TURN_MS) this.#deleteDue();
    });
    this.#timers.set(path, timer);
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    this.#due.clear();
  }

  #deleteDue(): void {
    for (const [path, kind] of this.#due) {
      this.#due.delete(path);
      const startMs = this.#clock.monotonicMs();
      this.#attempt(path, () => this.#shrinkAndDelete(this.#filesOf(path, kind), path, kind));
      this.#spentMs += this.#clock.monotonicMs() - startMs;
      if (this.#spentMs < TURN_MS) continue;
      this.#clock.nextTurn(() => {
        this.#spentMs = 0;
        this.#deleteDue();
      });
      return;
    }
  }

  #filesOf(path: string, kind: 'file' | 'folder'): string[] {
    if (!this.#disk.exists(path)) return [];
    if (kind === 'file') return [path];
    const files = this.#disk.list(path).filter(({ isFolder }) => !isFolder);
    return files.map(({ name }) => `${path}/${name}`);
  }

  /**
   * Truncates the first large file by one step and continues in the next turn of the event loop.
   */
  #shrinkAndDelete(files: readonly string[], path: string, kind: 'file' | 'folder'): void {
    if (this.#isStopped || this.#timers.has(path)) return;
    for (const [at, name] of files.entries()) {
      if (!this.#shrink(name)) continue;
      this.#clock.nextTurn(() =>
        this.#attempt(path, () => this.#shrinkAndDelete(files.slice(at), path, kind)),
      );
      return;
    }
    this.#delete(path, kind);
  }

  /** Returns false if the file is small enough to delete. */
  #shrink(path: string): boolean {
    const file = this.#disk.open(path, 'write');
    try {
      const length = file.length();
      if (length <= STEP_BYTES) return false;
      file.truncate(length - STEP_BYTES);
      return true;
    } finally {
      file.close();
    }
  }

  #delete(path: string, kind: 'file' | 'folder'): void {
    if (kind === 'folder') this.#disk.removeFolder(path);
    else if (this.#disk.exists(path)) this.#disk.remove(path);
  }

  #attempt(path: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#log.warn('cannot delete the files of a deleted log or segment', { path, error });
    }
  }
}
