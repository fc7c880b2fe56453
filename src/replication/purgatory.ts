/**
 * Requests that wait until partitions change: Produce with acks=all, Fetch and DeleteRecords.
 * A delayed operation completes once: when it has what it needs, or when it times out. An append
 * only records the change; the operations are checked after the current turn of the event loop.
 */
import { invariant } from '../base/invariant';
import type { Clock, Timer } from '../platform/platform';

/** What changed in a partition, as a set of bits. */
export const Change = {
  /** The log end offset: followers can fetch more. */
  end: 1,
  /** The high watermark: consumers can fetch more, and acks=all writes complete. */
  highWatermark: 2,
  /** The last stable offset: read_committed consumers can fetch more. */
  lastStable: 4,
  /** The log start offset or the low watermark: fetches may fail, and DeleteRecords complete. */
  logStart: 8,
  /** The role, leader epoch, ISR or topic id changed, or the log directory failed. */
  role: 16,
  /** Records are durable: acks=1 writes with `flush.messages=1` complete. */
  flushed: 32,
} as const;
export type Changes = number;
/** Everything that a fetch can see. */
export const ANY_CHANGE: Changes = 31;

/** How a delayed operation ended. */
export type Outcome = 'completed' | 'timed-out';

/** Called after the turn with everything that changed since the last call. */
export type ChangeListener = (changes: Changes) => void;

interface Listener {
  readonly notify: ChangeListener;
  readonly isInterested: (changes: Changes) => boolean;
}

/** Links a delayed operation to one partition that it watches. */
interface Watch {
  readonly operation: DelayedOperation;
  readonly watchers: Watchers;
  readonly changes: Changes;
  readonly measure: () => number;
  available: number;
  /** Its position in the list of `watchers`. */
  index: number;
}

/** All delayed operations of a node. */
export class Purgatory {
  #changed: Watchers[] = [];
  #completable: DelayedOperation[] = [];
  #isDraining = false;
  #count = 0;

  constructor(private readonly clock: Pick<Clock, 'setTimer' | 'afterTurn'>) {}

  /** How many operations are waiting. */
  get count(): number {
    return this.#count;
  }

  /** The watchers of a new partition or fetch session. */
  newWatchers(): Watchers {
    return new Watchers(this);
  }

  /**
   * An operation that completes when its watches together provide `needed` units (bytes of a fetch,
   * partitions of a write), or after `timeoutMs`. Add the watches, then call `start`. `ended` is
   * called exactly once and never before `start` returns, unless the operation is cancelled.
   */
  newOperation(
    needed: number,
    timeoutMs: number,
    ended: (outcome: Outcome) => void,
  ): DelayedOperation {
    return new DelayedOperation(this, needed, timeoutMs, ended);
  }

  /** @internal */
  markChanged(watchers: Watchers): void {
    if (!this.#hasWork()) this.clock.afterTurn(() => this.drain());
    this.#changed.push(watchers);
  }

  /** @internal */
  markCompletable(operation: DelayedOperation): void {
    if (!this.#hasWork()) this.clock.afterTurn(() => this.drain());
    this.#completable.push(operation);
  }

  #hasWork(): boolean {
    return this.#isDraining || this.#changed.length > 0 || this.#completable.length > 0;
  }

  /**
   * Checks the operations whose partitions changed and completes those that have what they need.
   * Runs by itself after the turn. A completed operation may change partitions again; those changes
   * are processed too.
   */
  drain(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    try {
      while (this.#changed.length > 0 || this.#completable.length > 0) {
        const changed = this.#changed;
        this.#changed = [];
        for (const watchers of changed) watchers.check(this.#completable);
        this.#completable.pop()?.end('completed');
      }
    } finally {
      this.#isDraining = false;
      // If a callback throws, the remaining operations must still complete.
      if (this.#hasWork()) this.clock.afterTurn(() => this.drain());
    }
  }

  /** @internal */
  started(timeoutMs: number, timedOut: () => void): Timer {
    this.#count += 1;
    return this.clock.setTimer(timeoutMs, timedOut);
  }

  /** @internal */
  ended(): void {
    this.#count -= 1;
  }
}

/** The operations and listeners that wait for changes of one partition or fetch session. */
export class Watchers {
  readonly #watches: Watch[] = [];
  readonly #listeners: Listener[] = [];
  #pending: Changes = 0;

  constructor(private readonly purgatory: Purgatory) {}

  /** How many operations wait here. */
  get size(): number {
    return this.#watches.length;
  }

  /** Records a change. The operations that wait for it are checked after the turn. */
  changed(changes: Changes): void {
    const isWatched =
      this.#watches.length > 0 || this.#listeners.some(({ isInterested }) => isInterested(changes));
    if (!isWatched) return;
    if (this.#pending === 0) this.purgatory.markChanged(this);
    this.#pending |= changes;
  }

  /**
   * Calls `notify` after changes, until the returned function is called. Changes in which nobody
   * `isInterested` when they happen are dropped, which saves the work after the turn.
   */
  addListener(
    notify: ChangeListener,
    isInterested: Listener['isInterested'] = () => true,
  ): () => void {
    const listener = { notify, isInterested };
    this.#listeners.push(listener);
    return () => {
      const at = this.#listeners.indexOf(listener);
      if (at >= 0) this.#listeners.splice(at, 1);
    };
  }

  /** @internal */
  add(watch: Watch): void {
    watch.index = this.#watches.push(watch) - 1;
  }

  /** @internal */
  remove(watch: Watch): void {
    const last = this.#watches.pop();
    invariant(last !== undefined, 'a watch is removed only from the list that contains it');
    if (last === watch) return;
    this.#watches[watch.index] = last;
    last.index = watch.index;
  }

  /** @internal Adds the operations that can complete to `completable`, then calls the listeners. */
  check(completable: DelayedOperation[]): void {
    const changes = this.#pending;
    this.#pending = 0;
    for (const watch of this.#watches) {
      if ((watch.changes & changes) === 0) continue;
      if (watch.operation.becomesCompletable(watch)) completable.push(watch.operation);
    }
    for (const { notify } of [...this.#listeners]) notify(changes);
  }
}

/** One waiting request. */
export class DelayedOperation {
  #watches: Watch[] = [];
  #timer: Timer | undefined;
  #available = 0;
  #isCompletable = false;
  #isEnded = false;

  constructor(
    private readonly purgatory: Purgatory,
    private readonly needed: number,
    private readonly timeoutMs: number,
    private readonly ended: (outcome: Outcome) => void,
  ) {}

  /**
   * Waits for `changes` of `watchers`. `measure` returns how many units are available there now;
   * `Infinity` completes the operation at once.
   */
  watch(watchers: Watchers, changes: Changes, measure: () => number): void {
    invariant(this.#timer === undefined, 'watches are added before the operation starts');
    this.#watches.push({ operation: this, watchers, changes, measure, available: 0, index: -1 });
  }

  /**
   * Starts to wait, unless the operation was cancelled. If enough is available already, `ended` is
   * called after the turn.
   */
  start(): void {
    if (this.#isEnded) return;
    this.#timer = this.purgatory.started(this.timeoutMs, () => this.end('timed-out'));
    for (const watch of this.#watches) {
      watch.watchers.add(watch);
      this.#measure(watch);
    }
    if (this.#isCompletable) this.purgatory.markCompletable(this);
  }

  /** Stops waiting, for example because the connection closed. `ended` is not called. */
  cancel(): void {
    if (!this.#isEnded) this.#stop();
  }

  /** @internal Measures again. True if this change makes the operation completable. */
  becomesCompletable(watch: Watch): boolean {
    if (this.#isCompletable || this.#isEnded) return false;
    this.#measure(watch);
    return this.#isCompletable;
  }

  /** @internal */
  end(outcome: Outcome): void {
    if (this.#isEnded) return;
    this.#stop();
    this.ended(outcome);
  }

  #measure(watch: Watch): void {
    const available = watch.measure();
    const total = this.#available + available - watch.available;
    if (total >= this.needed) this.#isCompletable = true;
    if (available === Infinity) return;
    this.#available = total;
    watch.available = available;
  }

  #stop(): void {
    this.#isEnded = true;
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    for (const watch of this.#watches) watch.watchers.remove(watch);
    this.#watches = [];
    this.purgatory.ended();
  }
}
