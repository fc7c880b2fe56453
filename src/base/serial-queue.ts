/** Limits each request to one task at a time in the queue of the worker threads. */

/**
 * A small request can contain thousands of tasks. If they all entered the queue at once, the tasks
 * of other clients would wait behind them.
 */
export class SerialQueue {
  #last: Promise<unknown> | undefined;

  /** Starts `work` after the previous task. If that task fails, this rejects with its error. */
  run<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last === undefined ? work() : this.#last.then(work);
    this.#last = result;
    return result;
  }
}
