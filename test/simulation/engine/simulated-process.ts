/**
 * One run of a simulated process, from start to end. When it is killed, the code finishes its turn,
 * but its writes, sends and timers have no effect.
 */
import { TOLERATED_LATENESS_MS } from '../../../src/platform/platform';
import type { Simulation, SimulationEvent } from './simulation';

const TOLERATED_LATENESS_US = TOLERATED_LATENESS_MS * 1_000;

export class SimulatedProcess {
  /** The name of the machine. */
  readonly host: string;
  /** Distinguishes the processes of a machine in the trace. */
  readonly number: number;
  readonly #simulation: Simulation;
  #isOver = false;
  #pausedAtUs: number | undefined;
  #uncountedUs = 0;
  #deferred: SimulationEvent[] = [];
  readonly #endListeners: (() => void)[] = [];
  readonly #gapListeners = new Set<(gapMs: number) => void>();

  constructor(simulation: Simulation, host: string, number: number) {
    this.#simulation = simulation;
    this.host = host;
    this.number = number;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get isPaused(): boolean {
    return this.#pausedAtUs !== undefined;
  }

  get isRunning(): boolean {
    return !this.#isOver && this.#pausedAtUs === undefined;
  }

  /** The time in which the process was stopped, as far as its monotonic clock does not count it. */
  get uncountedUs(): number {
    return this.#uncountedUs;
  }

  /** Ends the process, like SIGKILL or a power loss. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#deferred = [];
    for (const listener of this.#endListeners) listener();
  }

  onEnd(listener: () => void): void {
    this.#endListeners.push(listener);
  }

  /** Stops the process, like SIGSTOP. Its events wait. */
  pause(): void {
    if (this.isRunning) this.#pausedAtUs = this.#simulation.nowUs;
  }

  /** Continues the process, like SIGCONT. Sockets come first, then gap listeners, then timers. */
  resume(): void {
    if (this.#pausedAtUs === undefined || this.#isOver) return;
    const pausedUs = this.#simulation.nowUs - this.#pausedAtUs;
    this.#pausedAtUs = undefined;
    const isGap = pausedUs > TOLERATED_LATENESS_US;
    if (isGap) this.#uncountedUs += pausedUs - TOLERATED_LATENESS_US;
    const deferred = this.#deferred;
    this.#deferred = [];
    const [late, early] = [true, false].map((isTimer) =>
      deferred.filter((event) => (event.kind === 'timer') === isTimer),
    ) as [SimulationEvent[], SimulationEvent[]];
    for (const event of early) this.#again(event, 0);
    if (isGap) {
      this.#simulation.schedule(1, 'turn', this, () => {
        for (const listener of this.#gapListeners) listener(pausedUs / 1000);
      });
    }
    for (const event of late) this.#again(event, 2);
  }

  onGap(listener: (gapMs: number) => void): () => void {
    this.#gapListeners.add(listener);
    return () => void this.#gapListeners.delete(listener);
  }

  /** Keeps an event that arrived while the process was stopped. */
  defer(event: SimulationEvent): void {
    this.#deferred.push(event);
  }

  #again(event: SimulationEvent, delayUs: number): void {
    this.#simulation.schedule(delayUs, event.kind, this, () => event.action?.());
  }
}
