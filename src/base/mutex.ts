/** Runs asynchronous tasks one after another, in the order of the calls. */

export class Mutex {
  #last: Promise<void> = Promise.resolve();
  #tasks = 0;

  /** Whether a task is running or waiting. */
  get isLocked(): boolean {
    return this.#tasks > 0;
  }

  /** Never calls `task` synchronously. Unlike in `SerialQueue`, later tasks run if it fails. */
  run<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(task);
    const unlock = (): void => {
      this.#tasks -= 1;
    };
    this.#tasks += 1;
    this.#last = result.then(unlock, unlock);
    return result;
  }
}
