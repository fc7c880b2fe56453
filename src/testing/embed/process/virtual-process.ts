/**
 * Lets a node behave as if it had a process of its own, which can be killed and paused: a killed or
 * paused node runs no callbacks.
 */
import { OperatorError } from '../../../base/operator-error';
import type { Clock, ListeningSocket } from '../../../platform/platform';

/** Lets the clock, disk and network of a process follow its state. */
export interface ProcessListener {
  onPauseChange?(isPaused: boolean): void;
  onKill?(): void;
}

/** The state of one run of a node. A kill is final, so a restart needs a new process. */
export class VirtualProcess {
  readonly #clock: Pick<Clock, 'nextTurn'>;
  readonly #listeners = new Set<ProcessListener>();
  readonly #pendingListens = new Set<Promise<ListeningSocket>>();
  /** The callbacks that became due during the current pause. */
  #queuedActions: (() => void)[] = [];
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

  /** Notifies the listener of all later pauses, resumptions and the kill. */
  addListener(listener: ProcessListener): void {
    this.#listeners.add(listener);
  }

  /**
   * Runs `work` and returns its result. The work of a killed process may never finish, so a kill
   * rejects the result with an OperatorError that has this `message`.
   */
  runUntilKilled<T>(work: () => Promise<T>, message: string): Promise<T> {
    if (this.#isKilled) return Promise.reject(new OperatorError(message));
    return new Promise((resolve, reject) => {
      const listener = { onKill: () => reject(new OperatorError(message)) };
      this.#listeners.add(listener);
      const removeListener = () => this.#listeners.delete(listener);
      work().then(resolve, reject).finally(removeListener);
    });
  }

  /**
   * Tracks a call of `Network.listen`. A kill cannot abort that call, so its port may stay in use
   * until the call has settled.
   */
  async trackListen(listening: Promise<ListeningSocket>): Promise<ListeningSocket> {
    this.#pendingListens.add(listening);
    try {
      return await listening;
    } finally {
      this.#pendingListens.delete(listening);
    }
  }

  /** Resolves when all tracked calls have settled. After a kill, their ports are then free. */
  async waitForPendingListens(): Promise<void> {
    await Promise.allSettled(this.#pendingListens);
  }

  /** Runs `action` now. A paused process queues it until `resume`, and a killed one drops it. */
  run(action: () => void): void {
    if (this.#isKilled) return;
    if (this.#isPaused) this.#queuedActions.push(action);
    else action();
  }

  /** Like `run`, but in the next turn of the event loop. */
  runLater(action: () => void): void {
    this.#clock.nextTurn(() => this.run(action));
  }

  /** Ends the process, like SIGKILL: files stay as they are, and connections break. */
  kill(): void {
    if (this.#isKilled) return;
    this.#isKilled = true;
    this.#queuedActions = [];
    for (const listener of [...this.#listeners]) listener.onKill?.();
  }

  /** Stops running callbacks until `resume`, like SIGSTOP. */
  pause(): void {
    if (this.#isKilled || this.#isPaused) return;
    this.#isPaused = true;
    for (const listener of this.#listeners) listener.onPauseChange?.(true);
  }

  /** Ends a pause, like SIGCONT. */
  resume(): void {
    if (this.#isKilled || !this.#isPaused) return;
    this.#isPaused = false;
    const actions = this.#queuedActions;
    this.#queuedActions = [];
    for (const listener of this.#listeners) listener.onPauseChange?.(false);
    // `Clock` requires that data from connections is handled before timers, so these wait a turn.
    for (const action of actions) this.runLater(action);
  }
}
