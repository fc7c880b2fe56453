/** Decides which writes go to libuv's threads. It tracks how many threads wait for the disk. */
import { performance } from 'node:perf_hooks';

/** For a shorter write, waking a thread costs about as much as the write. */
const MIN_BACKGROUND_BYTES = 32 * 1024;
/** The event loop is busy if it waits for less than this fraction of its time. */
const BUSY_IDLE_SHARE = 0.35;
/**
 * A single client that waits for each response can keep the event loop busy too, but a thread only
 * adds latency for it. So after a few writes without overlap, we bypass the pool for a while.
 */
const MAX_SOLO_WRITES = 4;
export const WRITES_AFTER_SOLO_LIMIT = 200;

export class ThreadPool {
  readonly #size = Number(process.env.UV_THREADPOOL_SIZE ?? 4);
  #running = 0;
  #hasOtherCores: boolean | undefined;
  /** The time and the event loop's idle time at the last large write. */
  #lastMs = 0;
  #lastIdleMs = 0;
  #largeWrites = 0;
  #soloWrites = 0;
  /** The value of `#largeWrites` from which the threads take writes again. */
  #pausedUntil = 0;

  /**
   * A write must not wait behind fsyncs, which can take seconds. One thread stays free for work
   * that is not counted here, such as looking up host names.
   */
  get hasFreeThread(): boolean {
    return this.#running < this.#size - 1;
  }

  /** For work that waits for the disk. Writes are short, so they may wait for each other. */
  count<Result>(work: Promise<Result>): Promise<Result> {
    this.#running += 1;
    return work.finally(() => {
      this.#running -= 1;
    });
  }

  /** Call it with each write on a thread. `appends` is how many share it. */
  async watch<Result>(write: Promise<Result>, appends: number): Promise<Result> {
    const before = this.#largeWrites;
    const result = await write;
    const isSolo = appends === 1 && this.#largeWrites === before;
    this.#soloWrites = isSolo ? this.#soloWrites + 1 : 0;
    if (this.#soloWrites === MAX_SOLO_WRITES) {
      this.#soloWrites = 0;
      this.#pausedUntil = this.#largeWrites + WRITES_AFTER_SOLO_LIMIT;
    }
    return result;
  }

  /** If the event loop is not busy, it does the write itself. A thread would only add a delay. */
  shouldTakeWrite(bytes: number): boolean {
    if (bytes < MIN_BACKGROUND_BYTES) return false;
    if (this.#largeWrites++ < this.#pausedUntil) return false;
    const nowMs = performance.now();
    // Other runtimes do not measure this, and always report 0.
    const idleMs = performance.eventLoopUtilization().idle;
    const isBusy =
      idleMs > 0 && idleMs - this.#lastIdleMs < BUSY_IDLE_SHARE * (nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    this.#lastIdleMs = idleMs;
    if (!isBusy || !this.hasFreeThread) return false;
    this.#hasOtherCores ??= coreCount() > 1;
    return this.#hasOtherCores;
  }
}

function coreCount(): number {
  const os: typeof import('node:os') = require('node:os');
  return os.availableParallelism();
}
