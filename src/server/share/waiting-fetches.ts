/** The fetches that wait for one share partition, in the order of their arrival. */
import type { Clock } from '../../platform/platform';

const FETCHES_PER_TURN = 50;

/** Tries to acquire records. A fetch that has some stops waiting before it returns. */
type Fetch = () => void;

export class WaitingFetches {
  readonly #fetches = new Set<Fetch>();
  #willWake = false;

  constructor(
    private readonly clock: Clock,
    /** Whether a member could get a record now. */
    private readonly hasRecords: () => boolean,
  ) {}

  get isEmpty(): boolean {
    return this.#fetches.size === 0;
  }

  add(fetch: Fetch): void {
    this.#fetches.add(fetch);
  }

  delete(fetch: Fetch): void {
    this.#fetches.delete(fetch);
  }

  /** Wakes the fetches in order, and stops when no records are left. */
  wake(): void {
    let served = 0;
    for (const fetch of this.#fetches) {
      if (!this.hasRecords()) return;
      fetch();
      if (!this.#fetches.has(fetch)) served += 1;
      if (served === FETCHES_PER_TURN) this.wakeInNextTurn();
      if (this.#willWake) return;
    }
  }

  wakeInNextTurn(): void {
    if (this.#willWake) return;
    this.#willWake = true;
    this.clock.nextTurn(() => {
      this.#willWake = false;
      this.wake();
    });
  }

  /** For events that can complete a fetch without records. */
  wakeAll(): void {
    for (const fetch of [...this.#fetches]) fetch();
  }
}
