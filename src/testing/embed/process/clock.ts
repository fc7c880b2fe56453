/** The clock of a virtual process. It stops while the process is paused. */
import { after, type MonotonicMs, monotonicMs } from '../../../base/times';
import { type Clock, type Timer, TOLERATED_LATENESS_MS } from '../../../platform/platform';
import type { VirtualProcess } from './virtual-process';

export class ProcessClock implements Clock {
  readonly #gapListeners = new Set<(gapMs: number) => void>();
  /** On the base clock, timers would keep a killed process in memory until they are due. */
  readonly #timers = new Set<Timer>();
  #pausedAtMs: MonotonicMs | undefined;
  #skippedMs = 0;

  constructor(
    private readonly base: Clock,
    private readonly nodeProcess: VirtualProcess,
  ) {
    const stopListening = base.onGap((gapMs) => this.nodeProcess.run(() => this.#reportGap(gapMs)));
    nodeProcess.addListener({
      pauseChanged: (isPaused) => (isPaused ? this.#pause() : this.#resume()),
      killed: () => {
        stopListening();
        for (const timer of this.#timers) timer.cancel();
      },
    });
  }

  monotonicMs(): MonotonicMs {
    return monotonicMs((this.#pausedAtMs ?? this.base.monotonicMs()) - this.#skippedMs);
  }

  preciseMs(): number {
    return this.base.preciseMs();
  }

  wallMs() {
    return this.base.wallMs();
  }

  get shift() {
    return this.base.shift;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const dueMs = after(this.monotonicMs(), delayMs);
    let onBase: Timer | undefined;
    const timer = {
      cancel: () => {
        this.#timers.delete(timer);
        onBase?.cancel();
      },
    };
    const fire = (): void => {
      if (!this.#timers.has(timer)) return;
      const leftMs = dueMs - this.monotonicMs();
      if (leftMs > 0) arm(leftMs);
      else {
        this.#timers.delete(timer);
        callback();
      }
    };
    const arm = (leftMs: number): void => {
      onBase = this.base.setTimer(leftMs, () => this.nodeProcess.run(fire));
    };
    if (this.nodeProcess.isKilled) return timer;
    this.#timers.add(timer);
    arm(delayMs);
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
