/**
 * A fake context for a `MachineRunner`. Only the test advances the time and commits records.
 */
import type { Offset } from '../../src/base/ids';
import { type MonotonicMs, monotonicMs, type WallMs, wallMs } from '../../src/base/times';
import { createLogger } from '../../src/platform/logging/logger';
import {
  AppendRejected,
  type Effect,
  type MachineLog,
  type Marker,
  type Now,
  type Producer,
  type SendResult,
} from '../../src/state-machine/machine';
import type { MachineContext, Sender } from '../../src/state-machine/runner';

interface ManualTimer {
  readonly atMs: number;
  readonly callback: () => void;
}

/** Monotonic and wall time advance together. */
export class ManualClock {
  readonly #timers = new Set<ManualTimer>();
  #nowMs = 0;

  constructor(private wallStartMs = 1_700_000_000_000) {}

  /** Changes the wall clock. Monotonic time does not jump. */
  shiftWall(byMs: number): void {
    this.wallStartMs += byMs;
  }

  get nowMs(): MonotonicMs {
    return monotonicMs(this.#nowMs);
  }

  monotonicMs(): MonotonicMs {
    return this.nowMs;
  }

  get wallMs(): WallMs {
    return wallMs(this.wallStartMs + this.#nowMs);
  }

  now(): Now {
    return { nowMs: this.nowMs, wallMs: this.wallMs };
  }

  setTimer(delayMs: number, callback: () => void): { cancel(): void } {
    const timer: ManualTimer = { atMs: this.#nowMs + delayMs, callback };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  /** Lets time pass. Timers fire in the order of their times. */
  async advance(byMs: number): Promise<void> {
    const untilMs = this.#nowMs + byMs;
    for (;;) {
      const due = [...this.#timers]
        .filter((timer) => timer.atMs <= untilMs)
        .sort((a, b) => a.atMs - b.atMs)[0];
      if (due === undefined) break;
      this.#timers.delete(due);
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.callback();
      await settled();
    }
    this.#nowMs = untilMs;
    await settled();
  }

  get pendingTimers(): number {
    return this.#timers.size;
  }
}

export interface LogEntry<R> {
  readonly offset: Offset;
  readonly record?: R;
  readonly as?: Producer;
  readonly marker?: Marker;
}

/** A log in memory. Commits at once, unless `hold` was called. */
export class ManualLog<R> implements MachineLog<R> {
  readonly entries: LogEntry<R>[] = [];
  /** Rejects all appends for this reason. */
  rejection: ConstructorParameters<typeof AppendRejected>[0] | undefined;
  /** The greatest number of records in a batch. */
  limit = Number.POSITIVE_INFINITY;
  #held: Offset | undefined;

  append(records: readonly R[], as?: Producer): Offset {
    this.#checkRejection();
    if (records.length > this.limit) throw new AppendRejected('too-large', 'the test rejects it');
    const base = this.entries.length;
    records.forEach((record, index) => {
      this.entries.push({ offset: base + index, record, ...(as === undefined ? {} : { as }) });
    });
    return base;
  }

  appendMarker(marker: Marker): Offset {
    this.#checkRejection();
    this.entries.push({ offset: this.entries.length, marker });
    return this.entries.length - 1;
  }

  get highWatermark(): Offset {
    return this.#held ?? this.entries.length;
  }

  /** Commits no more records. */
  hold(): void {
    this.#held = this.entries.length;
  }

  /** Commits the records below `offset`, or all records from now on. */
  commit(offset?: Offset): void {
    this.#held = offset;
  }

  #checkRejection(): void {
    if (this.rejection !== undefined)
      throw new AppendRejected(this.rejection, 'the test rejects it');
  }
}

/** Keeps the requests to other nodes until the test calls `done`. */
export class ManualSender implements Sender {
  readonly sends: { effect: Extract<Effect, { kind: 'send' }>; done: (r: SendResult) => void }[] =
    [];

  send(effect: Extract<Effect, { kind: 'send' }>, done: (result: SendResult) => void): void {
    this.sends.push({ effect, done });
  }
}

export interface ManualContext<R, S> extends MachineContext<R, S> {
  readonly clock: ManualClock;
  readonly log: ManualLog<R>;
  readonly sender: ManualSender;
  readonly lines: string[];
  readonly failures: unknown[];
}

export function manualContext<R, S>(
  options: { clock?: ManualClock; log?: ManualLog<R>; commitTimeoutMs?: number } = {},
): ManualContext<R, S> {
  const clock = options.clock ?? new ManualClock();
  const lines: string[] = [];
  const failures: unknown[] = [];
  return {
    leadership: { name: '__consumer_offsets-0', leaderEpoch: 0 },
    clock,
    log: options.log ?? new ManualLog<R>(),
    now: () => clock.now(),
    timers: clock,
    sender: new ManualSender(),
    logger: createLogger(
      (level, event, fields) => void lines.push(`${level} ${event} ${JSON.stringify(fields)}`),
    ),
    lines,
    failures,
    failed: (error) => void failures.push(error),
    commitTimeoutMs: options.commitTimeoutMs ?? 5000,
  };
}

/** Resolves when all promises are settled that do not wait for time to pass. */
export function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
