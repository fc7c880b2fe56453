/** Responses and requests to other nodes that wait until the records before them are committed. */
import type { Offset } from '../base/ids';
import type { MonotonicMs } from '../base/times';
import type { Effect, Ticket } from './machine';
import type { Timers } from './timers';

export interface EffectsAtOffset {
  /** The effects may be sent once this offset is committed. */
  readonly offset: Offset;
  readonly effects: readonly Effect[];
}

interface Entry extends EffectsAtOffset {
  readonly deadlineMs: MonotonicMs;
  effects: readonly Effect[];
}

/**
 * In the order of offsets, and of arrival for equal offsets. When an entry's deadline passes, its
 * requests time out, and only its requests to other nodes remain.
 */
export class DeferredEffects {
  #entries: Entry[] = [];
  #timer: { cancel(): void } | undefined;
  readonly #timers: Timers;
  readonly #nowMs: () => MonotonicMs;
  readonly #timedOut: (ticket: Ticket) => void;

  constructor(timers: Timers, nowMs: () => MonotonicMs, timedOut: (ticket: Ticket) => void) {
    this.#timers = timers;
    this.#nowMs = nowMs;
    this.#timedOut = timedOut;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  add(offset: Offset, effects: readonly Effect[], deadlineMs: MonotonicMs): void {
    let index = this.#entries.length;
    while (index > 0 && (this.#entries[index - 1] as Entry).offset > offset) index--;
    this.#entries.splice(index, 0, { offset, effects, deadlineMs });
    this.#timer ??= this.#expireAt(deadlineMs);
  }

  /** Removes and returns the entries below the high watermark, in order. */
  takeBelow(highWatermark: Offset): readonly EffectsAtOffset[] {
    let count = 0;
    while (count < this.#entries.length && (this.#entries[count] as Entry).offset < highWatermark) {
      count++;
    }
    if (count === 0) return [];
    const taken = this.#entries.splice(0, count);
    if (this.#entries.length === 0) this.clear();
    return taken;
  }

  clear(): void {
    this.#entries = [];
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #expireAt(atMs: MonotonicMs): { cancel(): void } {
    return this.#timers.setTimer(Math.max(0, atMs - this.#nowMs()), () => this.#expire());
  }

  #expire(): void {
    this.#timer = undefined;
    const nowMs = this.#nowMs();
    const due: Ticket[] = [];
    for (const entry of this.#entries) {
      if (entry.deadlineMs > nowMs) continue;
      for (const effect of entry.effects) if (effect.kind === 'respond') due.push(effect.ticket);
      entry.effects = entry.effects.filter((effect) => effect.kind !== 'respond');
    }
    this.#entries = this.#entries.filter((entry) => entry.effects.length > 0);
    const next = earliestDeadline(this.#entries);
    if (next !== undefined) this.#timer = this.#expireAt(next);
    for (const ticket of due) this.#timedOut(ticket);
  }
}

/** Considers only entries in which a client still waits for a response. */
function earliestDeadline(entries: readonly Entry[]): MonotonicMs | undefined {
  let earliest: MonotonicMs | undefined;
  for (const entry of entries) {
    if (!entry.effects.some((effect) => effect.kind === 'respond')) continue;
    if (earliest === undefined || entry.deadlineMs < earliest) earliest = entry.deadlineMs;
  }
  return earliest;
}
