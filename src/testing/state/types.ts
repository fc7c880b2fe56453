/** The test helpers that change the whole broker or cluster. See docs/test-helpers.md. */

/** Calls run one after another. They reject with a TypeError if an argument is wrong. */
export interface StateHelpers {
  /**
   * Empties the topics of the option `topics`, deletes all others, ends groups and transactions,
   * and restores settings, ACLs, quotas, users, injected faults and the clock. Restarts and resumes
   * nodes. Clients stay connected. The topics of running consumers are emptied instead of deleted,
   * and the promise resolves when these consumers read again.
   */
  reset(): Promise<void>;
  /**
   * Saves topics, records, committed offsets, settings, ACLs, quotas, users and the clock.
   * Open transactions are saved as aborted. The last 100 snapshots that were used are kept, as long
   * as they have at most 1 GiB together.
   */
  snapshot(): Promise<Snapshot>;
  /** Like `reset`, but returns to a snapshot. A snapshot can be restored many times. */
  restore(snapshot: Snapshot): Promise<void>;
  /**
   * Moves the clock of the brokers forward by milliseconds, or by a text such as `'8d'` or
   * `'1h 30m'` (`ms`, `s`, `m`, `h`, `d`, `w`). Resolves when transaction timeouts, compaction,
   * retention and the expiry of offsets have happened, in the order in which they became due.
   */
  advanceTime(duration: number | string, options?: AdvanceTimeOptions): Promise<void>;
}

/** Can be passed as JSON. Only the broker or cluster that made it can restore it. */
export interface Snapshot {
  readonly id: string;
}

export interface AdvanceTimeOptions {
  /** Clients count as silent during that time: members and idle connections time out. */
  readonly sessions?: boolean | undefined;
}
