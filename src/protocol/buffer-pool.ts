/** A pool of reusable buffers for incomplete frames and queued responses. */
import { invariant } from '../base/invariant';

const MIN_BUFFER_BYTES = 1024;
/** Larger buffers are not rounded up to a power of two. */
const LARGEST_ROUNDED_BYTES = 4 * 1024 * 1024;
const LARGE_STEP_BYTES = 1024 * 1024;
/** A new buffer causes page faults, which cost as much as the rest of a Produce request. */
const LARGEST_KEPT_BYTES = 16 * 1024 * 1024;
/** A pool keeps eight times the size of its largest buffer so far, within these limits. */
const KEPT_BUFFERS = 8;
const MIN_KEPT_BYTES = 16 * 1024 * 1024;
const MAX_KEPT_BYTES = 64 * 1024 * 1024;

const OVERWRITTEN = 0xdb;
let isOverwriting = false;

/**
 * For tests and the simulator: from now on, this process overwrites bytes as soon as they become
 * invalid. Otherwise code that still reads them fails only under load, when they are reused.
 */
export function overwriteReleasedBytes(): void {
  isOverwriting = true;
}

/** Declares that nobody may read the bytes from `start` to `end` (exclusive) any more. */
export function markReleased(buffer: Buffer, start: number, end: number): void {
  // A large buffer stays as it is, because `keepRecords` does not copy records out of it.
  if (isOverwriting && buffer.length <= LARGEST_KEPT_BYTES) buffer.fill(OVERWRITTEN, start, end);
}

/** All connections of a node share one pool. `allocatedBytes` is their total memory use. */
export class BufferPool {
  #allocatedBytes = 0;
  #freeBytes = 0;
  #maxFreeBytes = MIN_KEPT_BYTES;
  readonly #free = new Map<number, Buffer[]>();

  /** Total size of the buffers that are in use. */
  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  /** Returns a buffer of at least `bytes`, and of less than twice that (but at least 1 KiB). */
  allocate(bytes: number): Buffer {
    const capacity = capacityFor(bytes);
    this.#allocatedBytes += capacity;
    const kept = this.#free.get(capacity)?.pop();
    if (kept === undefined) return Buffer.allocUnsafeSlow(capacity);
    this.#freeBytes -= capacity;
    return kept;
  }

  /** Returns a buffer to the pool. The caller must not use it any more. */
  release(buffer: Buffer): void {
    this.#allocatedBytes -= buffer.length;
    invariant(this.#allocatedBytes >= 0, 'a buffer was released twice');
    if (buffer.length > LARGEST_KEPT_BYTES) return;
    markReleased(buffer, 0, buffer.length);
    this.#freeBytes += buffer.length;
    const free = this.#free.get(buffer.length);
    if (free === undefined) this.#free.set(buffer.length, [buffer]);
    else free.push(buffer);
    const wantedBytes = Math.min(KEPT_BUFFERS * buffer.length, MAX_KEPT_BYTES);
    this.#maxFreeBytes = Math.max(this.#maxFreeBytes, wantedBytes);
    while (this.#freeBytes > this.#maxFreeBytes) this.#dropOne();
  }

  /**
   * Drops a free buffer of the size that takes the most memory, so that an earlier load cannot fill
   * the pool.
   */
  #dropOne(): void {
    let most: Buffer[] = [];
    let mostBytes = 0;
    for (const [capacity, free] of this.#free) {
      if (capacity * free.length > mostBytes) [most, mostBytes] = [free, capacity * free.length];
    }
    this.#freeBytes -= (most.pop() as Buffer).length;
  }
}

/**
 * Returns the records of a request in a buffer that stays valid. A frame that is too large for the
 * pool is never overwritten, so its records need no copy, which would delay other clients.
 */
export const keepRecords = (records: Buffer): Buffer =>
  records.buffer.byteLength > LARGEST_KEPT_BYTES ? records : Buffer.from(records);

function capacityFor(bytes: number): number {
  if (bytes > LARGEST_ROUNDED_BYTES) return Math.ceil(bytes / LARGE_STEP_BYTES) * LARGE_STEP_BYTES;
  let capacity = MIN_BUFFER_BYTES;
  while (capacity < bytes) capacity *= 2;
  return capacity;
}
