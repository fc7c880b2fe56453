/**
 * The clock of a virtual process. Its timers wait during a pause and end with a kill. Like the real
 * clock after SIGSTOP, it treats a long pause as a gap: monotonic time leaves most of it out, so
 * that the node's timeouts do not all expire when it resumes.
 */
import { after, type MonotonicMs, monotonicMs, type WallMs } from '../../../base/times';
import { type Clock, type Timer, TOLERATED_LATENESS_MS } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

/** Wraps the `base` clock, which keeps running for the other nodes. */
export class ProcessClock implements Clock {
  readonly #gapListeners = new Set<(gapMs: number) => void>();
  /** The pending timers. A kill cancels them, or they would keep the process in memory. */
  readonly #timers = new Set<Timer>();
  /** When the current pause began, on the base clock. Undefined while the process runs. */
  #pausedAtMs: MonotonicMs | undefined;
  /** How far earlier pauses have put monotonic time behind that of the base clock. */
  #skippedMs = 0;

  constructor(
    private readonly base: Clock,
    private readonly nodeProcess: VirtualProcess,
  ) {
    const stopListening = base.onGap((gapMs) => this.nodeProcess.run(() => this.#reportGap(gapMs)));
    nodeProcess.addListener({
      onPauseChange: (isPaused) => (isPaused ? this.#pause() : this.#resume()),
      onKill: () => {
        stopListening();
        for (const timer of this.#timers) timer.cancel();
      },
    });
  }

  monotonicMs(): MonotonicMs {
    const baseMs = this.#pausedAtMs ?? this.base.monotonicMs();
    return monotonicMs(baseMs - this.#skippedMs);
  }

  /** Unlike `monotonicMs`, this keeps running during a pause. */
  preciseMs(): number {
    return this.base.preciseMs();
  }

  wallMs(): WallMs {
    return this.base.wallMs();
  }

  get shift(): Clock['shift'] {
    return this.base.shift;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const dueMs = after(this.monotonicMs(), delayMs);
    let baseTimer: Timer | undefined;
    const timer: Timer = {
      cancel: () => {
        this.#timers.delete(timer);
        baseTimer?.cancel();
      },
    };
    if (this.nodeProcess.isKilled) return timer;

    const schedule = (waitMs: number): void => {
      baseTimer = this.base.setTimer(waitMs, () => this.nodeProcess.run(fireIfDue));
    };
    const fireIfDue = (): void => {
      // The timer may have been cancelled while a pause delayed this call.
      if (!this.#timers.has(timer)) return;
      // After a pause, the base timer fires too early for this clock.
      const remainingMs = dueMs - this.monotonicMs();
      if (remainingMs > 0) {
        schedule(remainingMs);
        return;
      }
      this.#timers.delete(timer);
      callback();
    };

    this.#timers.add(timer);
    schedule(delayMs);
    return timer;
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.setTimer(delayMs, resolve));
  }

  afterTurn(callback: () => void): void {
    this.base.afterTurn(() => this.nodeProcess.run(callback));
  }

  nextTurn(callback: () => void): void {
    this.base.nextTurn(() => this.nodeProcess.run(callback));
  }

  onGap(listener: (gapMs: number) => void): () => void {
    this.#gapListeners.add(listener);
    return () => void this.#gapListeners.delete(listener);
  }

  #pause(): void {
    this.#pausedAtMs = this.base.monotonicMs();
  }

  #resume(): void {
    // This clock has not seen the pause if it was created while the process was already paused.
    if (this.#pausedAtMs === undefined) return;
    const pausedMs = this.base.monotonicMs() - this.#pausedAtMs;
    this.#pausedAtMs = undefined;
    if (pausedMs <= TOLERATED_LATENESS_MS) return;
    this.#skippedMs += pausedMs - TOLERATED_LATENESS_MS;
    this.#reportGap(pausedMs);
  }

  #reportGap(gapMs: number): void {
    for (const listener of [...this.#gapListeners]) listener(gapMs);
  }
}
