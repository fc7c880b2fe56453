/** Limits how many logs of a directory flush at the same time, because each flush opens files. */

/** More would not be faster: Node.js runs four fsyncs at a time. */
const CONCURRENT_FLUSHES = 8;

export class FlushQueue {
  /** Oldest first. */
  readonly #waiting = new Set<() => Promise<void>>();
  #running = 0;

  /** Calls `flush` now, or when it is its turn. An already queued function keeps its position. */
  add(flush: () => Promise<void>): void {
    this.#waiting.add(flush);
    this.#startWaiting();
  }

  #startWaiting(): void {
    for (const flush of this.#waiting) {
      if (this.#running === CONCURRENT_FLUSHES) return;
      this.#waiting.delete(flush);
      this.#running++;
      void flush().finally(() => {
        this.#running--;
        this.#startWaiting();
      });
    }
  }
}
