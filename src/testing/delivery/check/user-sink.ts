/**
 * The option `sink` of a check, such as a database. The broker sees no write to it, and cannot
 * count its effects while it is blocked or failing. But a fault starts before the first input of
 * its phase, so a commit during the fault is known to have no effects.
 */
import { invariant } from '../../../base/invariant';
import { sum } from '../../../base/sum';
import type { Clock } from '../../../platform/platform';
import { formatPositions } from '../group-requests';
import type { Baseline } from './baseline';
import type { Callbacks } from './callbacks';
import type { CheckPhase, Commit } from './check-phase';
import type { CheckedSink, Explanation, Failure, FailurePlan } from './sink';

const BLOCK_NOTE =
  'This verdict assumes that sink.block() makes all writes of the service wait. A lock needs a ' +
  'connection that the service does not use.';
const COUNT_NOTE = 'This verdict assumes that sink.count() sees each write when it has completed.';
const FAIL_NOTE =
  'This verdict assumes that sink.fail() looks like an outage, not like bad data. If the service ' +
  'saves failed messages in another table, make that one fail too.';

type FaultAction = 'block' | 'fail';

interface SinkFault {
  readonly phase: CheckPhase;
  readonly action: FaultAction;
  /** When the check began to undo it, on the monotonic clock. Undefined while it is active. */
  endMs?: number;
}

/** Counts effects and injects faults by calling the user's functions. */
export class UserSink implements CheckedSink {
  readonly kind = 'user';
  readonly name = 'the sink';
  readonly repeatDefect = 'notIdempotent';
  #latestFault: SinkFault | undefined;

  constructor(
    private readonly baseline: Baseline,
    private readonly callbacks: Callbacks,
    private readonly clock: Clock,
    private readonly options: { readonly canFail: boolean },
  ) {}

  get effectsPerInput(): number {
    return this.baseline.getEffectsPerInput(this.name);
  }

  async countEffects(phase: CheckPhase): Promise<number> {
    return sum(await this.#countByInput(phase));
  }

  async countRepeats(phase: CheckPhase): Promise<number> {
    const counts = await this.#countByInput(phase);
    return sum(counts.map((count) => Math.max(0, count - this.effectsPerInput)));
  }

  async countEffectsBefore(commit: Commit, phase: CheckPhase): Promise<number> {
    return this.#isDuringFault(commit) ? 0 : await this.#countWithoutRepeats(phase);
  }

  block(phase: CheckPhase): Promise<void> {
    return this.#startFault(phase, 'block');
  }

  planFailures(): FailurePlan {
    const { canFail } = this.options;
    const untested: string[] = [];
    if (!canFail) untested.push('failed writes, because sink.fail is missing');
    untested.push('the order of commits, because the check cannot delay one write to the sink');
    if (this.effectsPerInput > 1) {
      untested.push('the later writes of an input, because the first one stops it');
    }

    const outage: Failure = {
      sink: this,
      type: 'outage',
      name: 'all writes to the sink',
      start: (phase) => this.#startFault(phase, 'fail'),
      // The broker does not see these writes, so it can never rule a failure out.
      mayHaveOccurred: () => true,
    };
    return { failures: canFail ? [outage] : [], untested };
  }

  async restore(phase: CheckPhase): Promise<void> {
    const fault = this.#activeFault;
    if (fault === undefined) return;
    fault.endMs = this.clock.monotonicMs();
    phase.timeline.add(`the test undid sink.${fault.action}()`);
    await this.callbacks.call({ action: 'undo' });
  }

  async restoreIfNeededAndExplain(
    commit: Commit,
    phase: CheckPhase,
    requiredEffects: number,
  ): Promise<Explanation | undefined> {
    const offsets = formatPositions(commit.positions);
    const action = this.#latestFault?.phase === phase ? this.#latestFault.action : undefined;
    const isDuringFault = this.#isDuringFault(commit);
    if (isDuringFault && action === 'block') {
      const observation = `it committed ${offsets} while the sink was blocked`;
      return { observation, defect: 'commitBeforeEffect', note: BLOCK_NOTE };
    }

    // The sink cannot be counted during a fault.
    await this.restore(phase);
    const effectCount = await this.#countWithoutRepeats(phase);
    if (effectCount < requiredEffects) {
      // Without a fault, the effect may still come.
      return action === undefined ? undefined : explainDroppedWrite(offsets, action);
    }

    if (isDuringFault) {
      return {
        observation:
          `it committed ${offsets} while sink.fail() was active, but sink.count() finds the ` +
          'effect. Either fail() does not make all writes fail, or the service retries after ' +
          'its commit',
      };
    }
    const observation = `it committed ${offsets} before its write had reached the sink`;
    return { observation, defect: 'commitBeforeEffect', note: COUNT_NOTE };
  }

  get #activeFault(): SinkFault | undefined {
    return this.#latestFault?.endMs === undefined ? this.#latestFault : undefined;
  }

  async #startFault(phase: CheckPhase, action: FaultAction): Promise<void> {
    invariant(this.#activeFault === undefined, 'a fault is undone before the next one starts');
    invariant(phase.inputs.length === 0, 'a fault starts before the first input of its phase');
    await this.callbacks.call({ action });
    this.#latestFault = { phase, action };
    phase.timeline.add(`the test called sink.${action}()`);
  }

  /** Only the end matters, because a fault starts before its phase has any input to commit. */
  #isDuringFault({ arrivalMs }: Commit): boolean {
    if (this.#latestFault === undefined) return false;
    const { endMs } = this.#latestFault;
    return endMs === undefined || arrivalMs < endMs;
  }

  /** The duplicate of one input must not hide the loss of another. */
  async #countWithoutRepeats(phase: CheckPhase): Promise<number> {
    const counts = await this.#countByInput(phase);
    return sum(counts.map((count) => Math.min(count, this.effectsPerInput)));
  }

  async #countByInput({ inputs }: CheckPhase): Promise<number[]> {
    invariant(this.#activeFault === undefined, 'sink.count() is never called during a fault');
    const counts: number[] = [];
    for (const input of inputs) counts.push(await this.callbacks.count(input));
    return counts;
  }
}

/** Explains an effect that is still missing after the fault has been undone. */
function explainDroppedWrite(offsets: string, action: FaultAction): Explanation {
  if (action === 'block') {
    return {
      observation: `it committed ${offsets} without an effect, after the sink had been blocked`,
      defect: 'commitBeforeEffect',
    };
  }
  return {
    observation: `it committed ${offsets} without an effect, after writes to the sink had failed`,
    defect: 'ignoredSinkError',
    note: FAIL_NOTE,
  };
}
