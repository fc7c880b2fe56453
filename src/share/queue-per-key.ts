/** Keeps the work for one key in order, for example for one group. Other keys do not wait. */
import { deferred } from '../base/deferred';

export class QueuePerKey<Item = void> {
  /** Resolves when the key's last task has settled. An idle key has no entry. */
  readonly #ends = new Map<string, Promise<void>>();
  /** The batch that has not started yet, and so can still get items. */
  readonly #openBatches = new Map<string, { items: Item[]; result: Promise<void> }>();

  get isIdle(): boolean {
    return this.#ends.size === 0;
  }

  /** Starts `work` now, or when all earlier work for the key has succeeded or failed. */
  async run<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const previous = this.#ends.get(key);
    const end = deferred();
    this.#ends.set(key, end.promise);
    try {
      if (previous !== undefined) await previous;
      return await work();
    } finally {
      if (this.#ends.get(key) === end.promise) this.#ends.delete(key);
      end.resolve();
    }
  }

  /** Like `run`, but all queued calls share the `work` of the first one. */
  runInBatch(key: string, item: Item, work: (items: Item[]) => Promise<void>): Promise<void> {
    const open = this.#openBatches.get(key);
    if (open !== undefined) {
      open.items.push(item);
      return open.result;
    }
    const items = [item];
    const mustWait = this.#ends.has(key);
    const result = this.run(key, () => {
      this.#openBatches.delete(key);
      return work(items);
    });
    if (mustWait) this.#openBatches.set(key, { items, result });
    return result;
  }
}
