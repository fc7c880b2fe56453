/**
 * Lets a node behave as if it had a process of its own, which can be killed and paused: a killed or
 * paused node runs no callbacks.
 */
import { OperatorError } from '../../../base/operator-error';
import type { Clock } from '../../../platform/platform';

export interface ProcessListener {
  /** The process was paused or resumed. */
  pauseChanged?(isPaused: boolean): void;
  /** The process was killed. */
  killed?(): void;
}

export class VirtualProcess {
  readonly #clock: Pick<Clock, 'nextTurn'>;
  readonly #listeners = new Set<ProcessListener>();
  /** Work that continues after the process was killed, such as closing a port. */
  readonly #cleanups = new Set<Promise<unknown>>();
  #held: (() => void)[] = [];
  #isKilled = false;
  #isPaused = false;

  /** `clock` is the real clock, which is never paused. */
  constructor(clock: Pick<Clock, 'nextTurn'>) {
    this.#clock = clock;
  }

  get isKilled(): boolean {
    return this.#isKilled;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  addListener(listener: ProcessListener): void {
    this.#listeners.add(listener);
  }

  /**
   * The result of `work`, which runs in this process. If the process is killed before, rejects with
   * an Error with this `message`.
   */
  runUnlessKilled<T>(work: () => Promise<T>, message: string): Promise<T> {
    return new Promise((resolve, reject) => {
      const listener = { killed: () => reject(new OperatorError(message)) };
      if (this.#isKilled) listener.killed();
      this.#listeners.add(listener);
      const done = () => this.#listeners.delete(listener);
      work().then(resolve, reject).finally(done);
    });
  }

  /** Waits for `work`, which continues even if the process is killed. */
  async trackCleanup<T>(work: Promise<T>): Promise<T> {
    this.#cleanups.add(work);
    try {
      return await work;
    } finally {
      this.#cleanups.delete(work);
    }
  }

  /** After a kill: resolves when the next process can use the ports. */
  async cleanedUp(): Promise<void> {
    await Promise.allSettled(this.#cleanups);
  }

  /** Runs `action` now. If the process is paused, waits until `resume`; if it was killed, never. */
  run(action: () => void): void {
    if (this.#isKilled) return;
    if (this.#isPaused) this.#held.push(action);
    else action();
  }

  /** Like `run`, but in the next turn of the event loop. */
  runLater(action: () => void): void {
    this.#clock.nextTurn(() => this.run(action));
  }

  /** Like SIGKILL: files stay as they are, and connections break. */
  kill(): void {
    if (this.#isKilled) return;
    this.#isKilled = true;
    this.#held = [];
    for (const { killed } of [...this.#listeners]) killed?.();
  }

  /** Like SIGSTOP. */
  pause(): void {
    if (this.#isKilled || this.#isPaused) return;
    this.#isPaused = true;
    for (const { pauseChanged } of this.#listeners) pauseChanged?.(true);
  }

  /** Like SIGCONT. Handles data from connections before timers, as `Clock` requires. */
  resume(): void {
    if (this.#isKilled || !this.#isPaused) return;
    this.#isPaused = false;
    const held = this.#held;
    this.#held = [];
    for (const { pauseChanged } of this.#listeners) pauseChanged?.(false);
    for (const action of held) this.runLater(action);
  }
}
