/**
 * The file descriptors of this process. Files and connections share one limit (`ulimit -n`), so a
 * part of them is reserved for files: many idle connections must not prevent writes to the logs.
 */
import * as fs from 'node:fs';
import { devNull } from 'node:os';
import { isOutOfDescriptors } from '../../base/system-error';

/** An eighth of the limit is reserved for files, but at most this many descriptors. */
const MAX_RESERVED_FOR_FILES = 256;

export class FileDescriptors {
  /** Infinity if the system does not report it. */
  readonly limit: number;
  /** The system assigns the lowest free number, so this one means that few are left. */
  readonly #firstReserved: number;
  readonly #shortageListeners = new Set<() => void>();

  constructor(limit = limitOfProcess()) {
    this.limit = limit;
    this.#firstReserved = limit - Math.min(Math.floor(limit / 8), MAX_RESERVED_FOR_FILES);
  }

  /** Calls `closeUnused` when few descriptors are left. It closes files that can be reopened. */
  onShortage(closeUnused: () => void): () => void {
    this.#shortageListeners.add(closeUnused);
    return () => this.#shortageListeners.delete(closeUnused);
  }

  open(path: string, flags: number, permissions?: number): number {
    const descriptor = this.retryOnShortage(() => fs.openSync(path, flags, permissions));
    if (descriptor >= this.#firstReserved) this.#notifyShortage();
    return descriptor;
  }

  /** Runs `work`, which opens a file. If no descriptor is free, closes files and tries again. */
  retryOnShortage<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (!isOutOfDescriptors(error)) throw error;
      this.#notifyShortage();
      return work();
    }
  }

  /** Throws EMFILE if fewer than `count` files can be opened now. */
  assertFree(count: number): void {
    const opened: number[] = [];
    try {
      while (opened.length < count) {
        opened.push(this.retryOnShortage(() => fs.openSync(devNull, fs.constants.O_RDONLY)));
      }
    } finally {
      for (const descriptor of opened) fs.closeSync(descriptor);
    }
  }

  /** Whether enough descriptors remain for files after a connection was accepted with this one. */
  allowsConnection(descriptor: number): boolean {
    if (descriptor < this.#firstReserved) return true;
    this.#notifyShortage();
    const lowestFree = this.retryOnShortage(() => fs.openSync(devNull, fs.constants.O_RDONLY));
    fs.closeSync(lowestFree);
    return lowestFree < this.#firstReserved;
  }

  #notifyShortage(): void {
    for (const closeUnused of this.#shortageListeners) closeUnused();
  }
}

/** Node raises the soft limit to the hard limit when it starts. */
function limitOfProcess(): number {
  try {
    const limits = fs.readFileSync('/proc/self/limits', 'utf8');
    const soft = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    // Only Linux has this file. Elsewhere the first failed open reveals the limit.
    return Number.POSITIVE_INFINITY;
  }
}
