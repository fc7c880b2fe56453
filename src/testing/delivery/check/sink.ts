/**
 * What a check needs from a sink, which is a place where the effects of a service go. An effect is
 * a record in an output topic (`topic-sink.ts`), or a row or the like in the user's own store
 * (`user-sink.ts`).
 */
import type { CheckPhase, Commit } from './check-phase';
import type { Defect } from './suggested-fixes';

export interface CheckedSink {
  /** Only the user's sink knows which input an effect belongs to. */
  readonly kind: 'topic' | 'user';
  /** The name of the topic, or "the sink". */
  readonly name: string;
  /** The usual cause of a repeated effect. */
  readonly repeatDefect: Defect;
  /** How many effects one input has. Throws until `measureOneInput` has run. */
  readonly effectsPerInput: number;

  /** Counts the effects that the inputs of this phase have had so far. */
  countEffects(phase: CheckPhase): Promise<number>;
  /** Counts the effects of this phase beyond the expected `effectsPerInput` for each input. */
  countRepeats(phase: CheckPhase): Promise<number>;
  /** Returns an upper bound of the effects that existed when the commit arrived. */
  countEffectsBefore(commit: Commit, phase: CheckPhase): Promise<number>;

  /**
   * Delays the effects of the phase's first input. Call it before that input, and call `restore`
   * before you count effects or wait for the commit. The delay is over at the latest when `restore`
   * has returned and each held write has waited for `Baseline.holdMs`.
   */
  block(phase: CheckPhase): Promise<void>;
  /** Lists the ways in which the check can make writes fail. */
  planFailures(): FailurePlan;
  /** Ends a block or a failure that does not end by itself. Does nothing if there is none. */
  restore(phase: CheckPhase): Promise<void>;

  /**
   * Explains why a commit had fewer than `requiredEffects`, or returns undefined as long as there
   * is no evidence. If the fault hides the evidence, this calls `restore` first, so use it only
   * once the phase has failed.
   */
  restoreIfNeededAndExplain(
    commit: Commit,
    phase: CheckPhase,
    requiredEffects: number,
  ): Promise<Explanation | undefined>;
}

export interface FailurePlan {
  /** Each gets a phase of its own, in this order. */
  readonly failures: readonly Failure[];
  /** The scenarios that these failures leave out, for the summary. */
  readonly untested: readonly string[];
}

/** One way to make the writes to a sink fail. */
export interface Failure {
  readonly sink: CheckedSink;
  /** What fails, such as "all writes to invoices". */
  readonly name: string;
  /**
   * - `outage`: all writes fail until `restore`.
   * - `first write`, `later write`: only one of the writes for an input fails.
   */
  readonly type: 'outage' | 'first write' | 'later write';
  /** Injects the failure, before the first input of the phase. */
  start(phase: CheckPhase): Promise<void>;
  /** Returns false while the broker knows that no write has failed yet. */
  mayHaveOccurred(phase: CheckPhase): boolean;
}

export interface Explanation {
  /** What the service did, as in "it committed offset 3 of orders-0 while the sink was blocked". */
  readonly observation: string;
  /** Without a defect, the check is inconclusive. */
  readonly defect?: Defect;
  /** The assumption behind the verdict, as a sentence. */
  readonly note?: string;
}
