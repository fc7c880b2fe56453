/**
 * What a check needs from a sink, which is a place where the effects of a service go. An effect is
 * a record in an output topic (`topic-sink.ts`), or a row or the like in the user's own store
 * (`user-sink.ts`).
 */
import type { Baseline } from './baseline';
import type { CheckPhase, Commit } from './check-phase';
import type { Defect } from './suggested-fixes';

export interface CheckedSink {
  /** Only the user's sink knows which input an effect belongs to. */
  readonly kind: 'topic' | 'user';
  /** The name of the topic, or "the sink". */
  readonly name: string;
  /** The usual cause of a repeated effect. */
  readonly repeatDefect: Defect;
  /** How many effects one input has. It is 0 until `measureOneInput` sets it. */
  effectsPerInput: number;

  /** Counts the effects that the inputs of this phase have had so far. */
  countEffects(phase: CheckPhase): Promise<number>;
  /** Counts the effects of this phase beyond the expected `effectsPerInput` for each input. */
  countRepeats(phase: CheckPhase): Promise<number>;
  /** Returns an upper bound of the effects that existed when the commit arrived. */
  countEffectsBefore(commit: Commit, phase: CheckPhase): Promise<number>;

  /** Makes writes wait: in the user's sink until `restore`, and in a topic for a limited time. */
  block(phase: CheckPhase): Promise<void>;
  /** Lists the ways in which the check can make writes fail. */
  planFailures(baseline: Baseline): FailurePlan;
  /** Ends a block or a failure that does not end by itself. Does nothing if there is none. */
  restore(phase: CheckPhase): Promise<void>;

  /**
   * Finds out why a commit lacked effects, and may end the sink's fault to do so. Returns undefined
   * as long as there is no evidence.
   */
  investigateMissingEffects(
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
