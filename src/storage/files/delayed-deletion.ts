/** Deletes files and directories after a delay (`file.delete.delay.ms`), without blocking. */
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
  /** The remaining steps of each deletion that is due, oldest first. */
  readonly #due = new Map<string, Iterator<void>>();
  /** The time that deletions took since they last waited for a turn. */
  #spentMs = 0;
  #isStopped = false;

  constructor(disk: Disk, clock: Clock, log: Logger) {
    this.#disk = disk;
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * Even without a delay, the deletion can end later, so the path must have a name that logs do not
   * use. If the broker stops first, the next startup deletes it. A failure is only logged, because
   * nothing depends on the deletion. A client that still reads a large file loses its connection.
   */
  schedule(path: string, kind: 'file' | 'directory', delayMs: number): void {
    if (this.#isStopped) return;
    if (this.#disk.memory !== undefined) {
      // Producers may need the memory now. This takes no time, and open files stay readable.
      if (kind === 'directory') this.#attempt(path, () => this.#disk.removeDir(path));
      else this.#attempt(path, () => this.#disk.exists(path) && this.#disk.remove(path));
      return;
    }
    // Each compaction deletes a segment with the same name. The newest file gets its full delay.
    this.#timers.get(path)?.cancel();
    this.#due.delete(path);
    const begin = (): void => {
      this.#timers.delete(path);
      this.#due.set(path, kind === 'file' ? this.#deleteFile(path) : this.#deleteDir(path));
      if (this.#spentMs < TURN_MS) this.#deleteDue();
    };
    if (delayMs === 0) begin();
    else this.#timers.set(path, this.#clock.setTimer(delayMs, begin));
  }

  /** Renames the path to `trash`, so that its name can be used again at once. Deletes it soon. */
  discard(path: string, kind: 'file' | 'directory', trash: string): void {
    this.#attempt(path, () => {
      if (!this.#disk.exists(path)) return;
      this.#disk.rename(path, trash);
      this.schedule(trash, kind, 0);
    });
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    this.#due.clear();
  }

  #deleteDue(): void {
    for (const [path, steps] of this.#due) {
      while (this.#due.has(path)) {
        const startMs = this.#clock.preciseMs();
        if (this.#attempt(path, () => steps.next().done) !== false) this.#due.delete(path);
        this.#spentMs += this.#clock.preciseMs() - startMs;
        if (this.#spentMs < TURN_MS) continue;
        this.#clock.nextTurn(() => {
          this.#spentMs = 0;
          this.#deleteDue();
        });
        return;
      }
    }
  }

  *#deleteDir(path: string): Generator<void> {
    if (!this.#disk.exists(path)) return;
    for (const { name, isDir } of this.#disk.list(path)) {
      if (!isDir) yield* this.#deleteFile(`${path}/${name}`);
      yield;
    }
    this.#disk.removeDir(path);
  }

  *#deleteFile(path: string): Generator<void> {
    if (!this.#disk.exists(path)) return;
    while (this.#shrink(path)) yield;
    this.#disk.remove(path);
  }

  /** Returns false if the file is small enough to delete. */
  #shrink(path: string): boolean {
    const file = this.#disk.open(path, 'write');
    try {
      const length = file.length();
      if (length <= STEP_BYTES) return false;
      // Sockets may still hold pages of the file, and a cut in a page fills its rest with zeros.
      file.truncate((Math.ceil(length / STEP_BYTES) - 1) * STEP_BYTES);
      return true;
    } finally {
      file.close();
    }
  }

  #attempt<Result>(path: string, work: () => Result): Result | undefined {
    try {
      return work();
    } catch (error) {
      this.#log.warn('cannot delete the files of a deleted log or segment', { path, error });
      return undefined;
    }
  }
}
