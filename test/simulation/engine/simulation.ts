/**
 * The event loop of the simulator. Everything that happens is an event in one queue. All promises
 * settle before the next event, so asynchronous code is reproducible. A hash of all events shows
 * whether two runs are the same.
 */
import timers from 'node:timers';
import { invariant } from '../../../src/base/invariant';
import { crc32c } from '../../../src/protocol/records/crc32c';
import { EventQueue, type QueuedEvent } from './event-queue';
import { RandomStream } from './random-stream';
import type { SimulatedProcess } from './simulated-process';

const { setImmediate } = timers;

/**
 * The kind of an event, which is part of the trace. Only `timer` events wait until a stopped
 * process polls.
 */
export type EventKind = 'timer' | 'turn' | 'network' | 'disk' | 'offload' | 'world';

export interface SimulationEvent extends QueuedEvent {
  readonly kind: EventKind;
  /** The process of the event. Events of a process that has ended are dropped. */
  readonly proc: SimulatedProcess | undefined;
  action: (() => void) | undefined;
}

export class Simulation {
  readonly seed: number;
  #nowUs = 0;
  #order = 0;
  #events = 0;
  #hash = 0;
  readonly #queue = new EventQueue<SimulationEvent>();
  #afterTurn: { readonly proc: SimulatedProcess; readonly callback: () => void }[] = [];

  constructor(seed: number) {
    this.seed = seed;
    this.note(seed);
  }

  /** Called after each event, when all its promises have settled. */
  afterEvent: () => void = () => undefined;

  /** Microseconds since the start of the simulation. */
  get nowUs(): number {
    return this.#nowUs;
  }

  get nowMs(): number {
    return this.#nowUs / 1000;
  }

  /** The number of events so far. */
  get events(): number {
    return this.#events;
  }

  /** A hash of all events so far, with eight hexadecimal digits. */
  get traceHash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, '0');
  }

  stream(name: string): RandomStream {
    return new RandomStream(this.seed, name);
  }

  /** Schedules `action`. To cancel the event, set its action to undefined. */
  schedule(
    delayUs: number,
    kind: EventKind,
    proc: SimulatedProcess | undefined,
    action: () => void,
  ): SimulationEvent {
    const atUs = this.#nowUs + Math.max(0, Math.round(delayUs));
    this.#order += 1;
    const event = { atUs, order: this.#order, kind, proc, action };
    this.#queue.add(event);
    return event;
  }

  /** Calls back when the current event and all its promises are done. */
  afterTurn(proc: SimulatedProcess, callback: () => void): void {
    this.#afterTurn.push({ proc, callback });
  }

  /** Adds a number to the trace. */
  note(value: number): void {
    this.#hash = Math.imul(this.#hash ^ (value | 0), 0x5bd1e995);
    this.#hash ^= this.#hash >>> 15;
  }

  /** Adds bytes to the trace. */
  traceBytes(bytes: Uint8Array): void {
    this.note(crc32c(bytes));
  }

  /** Runs events until the time `untilMs`, or until `isDone` returns true. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    await this.settle();
    while (!isDone()) {
      const next = this.#queue.peek();
      if (next === undefined || next.atUs > untilMs * 1000) {
        this.#nowUs = Math.max(this.#nowUs, Math.round(untilMs * 1000));
        return;
      }
      this.#queue.take();
      await this.#runEvent(next);
    }
  }

  /** Lets all promises settle and runs after-turn callbacks, without an event. */
  async settle(): Promise<void> {
    await promisesSettled();
    while (this.#afterTurn.length > 0) {
      const waiting = this.#afterTurn;
      this.#afterTurn = [];
      for (const { proc, callback } of waiting) if (proc.isRunning) callback();
      await promisesSettled();
    }
  }

  async #runEvent(event: SimulationEvent): Promise<void> {
    const { action, proc, kind } = event;
    if (action === undefined || proc?.isOver === true) return;
    if (proc?.isPaused === true) {
      proc.defer(event);
      return;
    }
    invariant(event.atUs >= this.#nowUs, 'simulated time never goes back');
    this.#nowUs = event.atUs;
    this.#events += 1;
    this.note(event.atUs);
    this.note(kind.length * 31 + (proc?.number ?? 0));
    action();
    await this.settle();
    this.afterEvent();
  }
}

/** A real `setImmediate` runs when there are no more microtasks and ticks. */
const promisesSettled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
