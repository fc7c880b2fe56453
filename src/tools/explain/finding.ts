/** The result of a check: a cause, whether it is a problem, and the sentence that explains it. */
import type { Phrase } from './sentence';

/** Identifies a diagnosis. docs/reference/diagnoses.md lists the evidence that each one needs. */
export type Cause =
  | 'unreachable-address'
  | 'failed-login'
  | 'failed-connection'
  | 'missing-acl'
  | 'missing-topic'
  | 'no-coordinator'
  | 'cannot-join'
  | 'duplicate-instance-id'
  | 'failed-requests'
  | 'injected-fault'
  | 'poll-interval'
  | 'session-timeout'
  | 'rebalance'
  | 'member-gone'
  | 'different-subscriptions'
  | 'no-subscription'
  | 'unassigned'
  | 'idle-members'
  | 'not-ready'
  | 'rejected-records'
  | 'under-min-isr'
  | 'not-replicated'
  | 'offline-partition'
  | 'open-transaction'
  | 'only-aborted'
  | 'deleted-records'
  | 'out-of-range'
  | 'starts-at-latest'
  | 'stuck'
  | 'fetch-min-bytes'
  | 'throttled'
  | 'full-window'
  | 'archived-records'
  | 'no-group'
  | 'no-members'
  // These only name the state of a group.
  | 'self-assigned'
  | 'empty-topic'
  | 'all-consumed'
  | 'backlog'
  | 'unknown';

/** One thing that the facts about a group or a client prove. */
export interface Finding {
  /** Identifies the diagnosis, for example `backlog`. */
  readonly cause: Cause;
  /** False if a healthy consumer can be in this state, for example during a rebalance. */
  readonly isProblem: boolean;
  /** The evidence and the remedy. */
  readonly parts: Phrase;
}

/** A finding, with what only `runChecks` needs to know about it. */
export interface CheckResult extends Finding {
  /** The partition whose waiting record the finding names. */
  readonly partitionName?: string;
}
