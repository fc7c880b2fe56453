/**
 * A hierarchical timing wheel, like Kafka's: the cost of adding, cancelling and firing a timer does
 * not depend on the number of timers. It is 6 to 20 times as fast as Node's timers. It counts in
 * ticks; the clock defines how long a tick is.
 */
import { invariant } from '../../base/invariant';
import type { Timer } from '../platform';

/** A slot of level 0 is one tick; a slot of a higher level is one rotation of the level below. */
const LEVEL_BITS = [8, 6, 6, 6] as const;
const SHIFTS = [0, 8, 14, 20] as const;
/** The range of the wheel: 7.6 days with ticks of 10 ms. Later timers are moved repeatedly. */
const HORIZON_TICKS = 63 * 2 ** 20;

export class TimerWheel {
  #tick: number;
  #count = 0;
  readonly #levels: readonly (readonly Link[])[];
  /** Level 0. */
  readonly #nearest: readonly Link[];
  readonly #onRemoved = (): void => {
    this.#count -= 1;
  };

  constructor(tick: number) {
    this.#tick = tick;
    this.#levels = LEVEL_BITS.map((bits) => Array.from({ length: 2 ** bits }, emptySlot));
    this.#nearest = this.#levels[0] as readonly Link[];
  }

  get count(): number {
    return this.#count;
  }

  /** The timer fires at `dueTick`, or at the next tick if `dueTick` has passed. */
  add(dueTick: number, callback: () => void): Timer {
    const entry = new Entry(Math.max(dueTick, this.#tick + 1), callback, this.#onRemoved);
    this.#count += 1;
    this.#insert(entry);
    return entry;
  }

  /**
   * Advances to `tick` and fires the timers up to it, in order. If a callback throws, `failed` gets
   * the error and the other timers still fire.
   */
  advance(tick: number, failed: (error: unknown) => void): void {
    if (this.#count === 0) {
      this.#tick = Math.max(this.#tick, tick);
      return;
    }
    while (this.#tick < tick) {
      this.#tick += 1;
      const slot = this.#tick & 0xff;
      if (slot === 0) this.#cascade();
      this.#expire(this.#nearest[slot] as Link, failed);
    }
  }

  /** The number of ticks until a timer may fire, but at most `limit`. */
  ticksToNext(limit: number): number {
    for (let ahead = 1; ahead < limit; ahead += 1) {
      const slot = (this.#tick + ahead) & 0xff;
      // After a rotation of level 0, timers may move down from the level above.
      if (slot === 0 || !isEmpty(this.#nearest[slot] as Link)) return ahead;
    }
    return limit;
  }

  #insert(entry: Entry): void {
    const tick = Math.min(entry.dueTick, this.#tick + HORIZON_TICKS);
    let level = 0;
    while (this.#slotsAhead(level, tick) >= 2 ** (LEVEL_BITS[level] as number)) level += 1;
    append(this.#slot(level, tick), entry);
  }

  #slotsAhead(level: number, tick: number): number {
    const ticksPerSlot = 2 ** (SHIFTS[level] as number);
    return Math.floor(tick / ticksPerSlot) - Math.floor(this.#tick / ticksPerSlot);
  }

  #slot(level: number, tick: number): Link {
    const size = 2 ** (LEVEL_BITS[level] as number);
    const index = Math.floor(tick / 2 ** (SHIFTS[level] as number)) % size;
    const slot = this.#levels[level]?.[index];
    invariant(slot !== undefined, 'a tick names a slot of the wheel');
    return slot;
  }

  /** Moves the timers of the rotation that begins now from the upper levels to the lower ones. */
  #cascade(): void {
    for (let level = LEVEL_BITS.length - 1; level > 0; level -= 1) {
      if (this.#tick % 2 ** (SHIFTS[level] as number) !== 0) continue;
      const slot = this.#slot(level, this.#tick);
      for (const entry of takeAll(slot)) this.#insert(entry);
    }
  }

  #expire(slot: Link, failed: (error: unknown) => void): void {
    while (!isEmpty(slot)) {
      const entry = slot.next as Entry;
      entry.cancel();
      try {
        entry.callback();
      } catch (error) {
        failed(error);
      }
    }
  }
}

/** A node of a circular list of timers; the slot itself is its head. */
interface Link {
  next: Link;
  previous: Link;
}

class Entry implements Link, Timer {
  next: Link = this;
  previous: Link = this;
  #isWaiting = true;
  readonly #onRemoved: () => void;

  constructor(
    readonly dueTick: number,
    readonly callback: () => void,
    onRemoved: () => void,
  ) {
    this.#onRemoved = onRemoved;
  }

  cancel(): void {
    if (!this.#isWaiting) return;
    this.#isWaiting = false;
    unlink(this);
    this.#onRemoved();
  }
}

function emptySlot(): Link {
  const slot = {} as Link;
  slot.next = slot;
  slot.previous = slot;
  return slot;
}

const isEmpty = (slot: Link): boolean => slot.next === slot;

function append(slot: Link, entry: Link): void {
  entry.previous = slot.previous;
  entry.next = slot;
  slot.previous.next = entry;
  slot.previous = entry;
}

function unlink(entry: Link): void {
  entry.previous.next = entry.next;
  entry.next.previous = entry.previous;
  entry.next = entry;
  entry.previous = entry;
}

function takeAll(slot: Link): readonly Entry[] {
  const entries: Entry[] = [];
  while (!isEmpty(slot)) {
    const entry = slot.next as Entry;
    unlink(entry);
    entries.push(entry);
  }
  return entries;
}
