/**
 * How the service under a check behaves when nothing fails. `baseline-phases.ts` measures it, and
 * the later phases size their faults by it and compare the service with it.
 */
import { invariant } from '../../../base/invariant';
import { CLIENT_TRAITS, type Client, type ClientTraits } from './clients';
import { computeHoldMs } from './durations';
import type { Write } from './writes';

/** The measurements of one check. Each public field has a neutral value until its phase has run. */
export class Baseline {
  client: Client = 'other';
  /** The writes to all topics while the service processed the first input. */
  writes: readonly Write[] = [];
  /** The average number of messages that one call of the user's `produce` writes. */
  messagesPerInput = 1;
  /** The average time in which an input of a batch is produced, processed and committed. */
  msPerInput = 0;
  /** The longest time from the start of a phase without faults to its first commit. */
  commitLatencyMs = 0;
  /** Whether several inputs together have fewer effects than one by one, as in an aggregation. */
  mergesInputs = false;
  /** The topics besides inputs, outputs and dead letters that get writes when nothing fails. */
  readonly #usualTopics = new Set<string>();
  readonly #effectsPerInputBySink = new Map<string, number>();

  constructor(private readonly outputTopics: readonly string[]) {}

  get clientTraits(): ClientTraits {
    return CLIENT_TRAITS[this.client];
  }

  /** How long to hold a write, so that a service that does not wait for it commits meanwhile. */
  get holdMs(): number {
    const { minHoldMs, maxHoldMs } = this.clientTraits;
    return Math.min(Math.max(computeHoldMs(this.commitLatencyMs), minHoldMs), maxHoldMs);
  }

  /** The successful writes to the output topics for the first input. */
  get outputWrites(): Write[] {
    return this.writes.filter(
      ({ topic, state }) => this.outputTopics.includes(topic) && state === 'done',
    );
  }

  /** Whether all `outputWrites` were in a transaction with the offsets. True if there are none. */
  get areOutputsAtomic(): boolean {
    return this.outputWrites.every(({ isAtomic }) => isAtomic);
  }

  /** Returns how many effects one input has in a sink that has been measured. */
  getEffectsPerInput(sinkName: string): number {
    const count = this.#effectsPerInputBySink.get(sinkName);
    invariant(count !== undefined, 'the first input measures each sink before it is judged');
    return count;
  }

  recordEffectsPerInput(sinkName: string, count: number): void {
    this.#effectsPerInputBySink.set(sinkName, count);
  }

  isUsualTopic(topic: string): boolean {
    return this.#usualTopics.has(topic);
  }

  addUsualTopics(topics: readonly string[]): void {
    for (const topic of topics) this.#usualTopics.add(topic);
  }
}
