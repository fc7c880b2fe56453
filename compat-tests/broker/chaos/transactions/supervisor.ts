/** Keeps one worker running, and injects faults into it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Worker } from './worker';

const RESTART_MS = 500;

export class Supervisor {
  #current: Worker | undefined;
  readonly #zombies = new Set<Worker>();
  #isClosed = false;

  constructor(private readonly spawn: () => Worker) {}

  /** Starts the worker. If it exits unexpectedly, another one is started. */
  start(): void {
    if (this.#isClosed) return;
    const worker = this.spawn();
    this.#current = worker;
    void worker.ended.then(async () => {
      await sleep(RESTART_MS);
      if (this.#current === worker) this.start();
    });
  }

  /** Sends SIGKILL, and starts the next worker after a while. */
  async kill(downMs: number): Promise<void> {
    const worker = this.#current;
    this.#current = undefined;
    await worker?.kill();
    await sleep(downMs);
    this.start();
  }

  /** Sends SIGSTOP, and continues the worker after a while. */
  async freeze(ms: number): Promise<void> {
    const worker = this.#current;
    worker?.freeze();
    await sleep(ms);
    worker?.resume();
  }

  /**
   * Freezes the worker and starts another one with the same name. Then both run until the first one
   * exits, for at most `overlapMs`.
   */
  async replace(frozenMs: number, overlapMs: number): Promise<void> {
    const zombie = this.#current;
    if (zombie === undefined) return;
    this.#zombies.add(zombie);
    if (frozenMs > 0) zombie.freeze();
    this.start();
    await sleep(frozenMs);
    zombie.resume();
    await Promise.race([zombie.ended, sleep(overlapMs)]);
    await zombie.kill();
    this.#zombies.delete(zombie);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const worker = this.#current;
    this.#current = undefined;
    await Promise.all([worker, ...this.#zombies].map((each) => each?.kill()));
  }
}
