/** Gives each request one place in the queue of the worker threads. */

/**
 * A small request can contain thousands of tasks. If they all entered the queue at once, the tasks
 * of other clients would wait behind them.
 */
export class SerialQueue {
  #last: Promise<unknown> | undefined;

  /** Starts `work` when the work before it is done. If that fails, this fails with its error. */
  run<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last === undefined ? work() : this.#last.then(work);
    this.#last = result;
    return result;
  }
}
