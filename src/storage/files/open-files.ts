/** Limits how many segment files are open at once. Closed files are reopened when they are used. */
import type { Disk, DiskFile, OpenMode } from '../../platform/platform';

export interface ReopenableFile {
  closeHandle(): void;
}

/**
 * Kafka keeps the files of all segments open. Here only the most recently used ones are open, so a
 * broker can have more partitions than it can open files. Reopening takes about 10 µs.
 *
 * Closing a file with unsynced changes is safe. A later fsync through a new handle writes them, and
 * reports write errors that happened in between (Linux 4.17 and later).
 */
export class OpenFiles {
  readonly #disk: Disk;
  readonly #limit: number;
  /** Least recently used first. */
  readonly #files = new Set<ReopenableFile>();
  #newest: ReopenableFile | undefined;

  /** At least half of the file descriptors of the process remain for connections. */
  constructor(disk: Disk, limit: number) {
    this.#disk = disk;
    this.#limit = Math.min(limit, Math.ceil(disk.descriptorLimit / 2));
  }

  /** Opens a file for `owner`. At the limit, it first closes the least recently used one. */
  open(owner: ReopenableFile, path: string, mode: OpenMode): DiskFile {
    this.#closeUntil(this.#limit - 1);
    const file = this.#disk.open(path, mode);
    this.touch(owner);
    return file;
  }

  /** The open file was used. */
  touch(file: ReopenableFile): void {
    if (file === this.#newest) return;
    this.#files.delete(file);
    this.#files.add(file);
    this.#newest = file;
  }

  /** From now on, only its owner closes the file. */
  untrack(file: ReopenableFile): void {
    this.#files.delete(file);
    if (file === this.#newest) this.#newest = undefined;
  }

  /** For a process that runs out of file descriptors. */
  closeAll(): void {
    this.#closeUntil(0);
  }

  #closeUntil(count: number): void {
    for (const oldest of this.#files) {
      if (this.#files.size <= count) return;
      this.untrack(oldest);
      oldest.closeHandle();
    }
  }
}
