/**
 * Memory for requests that are incomplete or have to wait. All connections share it, and
 * `queued.max.request.bytes` limits it.
 */
import type { BufferPool } from '../../protocol/buffer-pool';

/**
 * The part that all clients share that have not authenticated. Their buffers can be several times
 * as large as the bytes in them.
 */
const UNAUTHENTICATED_SHARE = 1 / 16;

export interface MemoryPoolListener {
  closeWithReason(reason: string): void;
  onMemoryAvailable(): void;
}

export class RequestMemoryPool {
  readonly #waiting = new Set<MemoryPoolListener>();
  /** The bytes of each client that has not authenticated, oldest first. */
  readonly #unauthenticated = new Map<MemoryPoolListener, number>();
  #unauthenticatedBytes = 0;

  constructor(
    private readonly buffers: BufferPool,
    private readonly maxBytes: number,
  ) {}

  get hasRoom(): boolean {
    return this.buffers.allocatedBytes < this.maxBytes;
  }

  notifyWhenAvailable(listener: MemoryPoolListener): void {
    this.#waiting.add(listener);
  }

  /**
   * Sets how many bytes a client holds before it has authenticated. Closes the oldest of these
   * clients if they hold too much together, so that they cannot take the memory of real users.
   */
  setUnauthenticatedBytes(listener: MemoryPoolListener, bytes: number): void {
    const all = this.#unauthenticated;
    this.#unauthenticatedBytes += bytes - (all.get(listener) ?? 0);
    if (bytes === 0) {
      all.delete(listener);
      return;
    }
    all.set(listener, bytes);
    for (const oldest of all.keys()) {
      if (this.#unauthenticatedBytes <= this.maxBytes * UNAUTHENTICATED_SHARE) return;
      this.setUnauthenticatedBytes(oldest, 0);
      oldest.closeWithReason('clients that have not authenticated use too much memory');
    }
  }

  removeListener(listener: MemoryPoolListener): void {
    this.setUnauthenticatedBytes(listener, 0);
    this.#waiting.delete(listener);
    this.notifyIfAvailable();
  }

  /** To be called after requests may have released memory. */
  notifyIfAvailable(): void {
    if (this.#waiting.size === 0 || !this.hasRoom) return;
    const listeners = [...this.#waiting];
    this.#waiting.clear();
    for (const listener of listeners) listener.onMemoryAvailable();
  }
}
