/** The test helpers that change the whole broker or cluster. See docs/reference/test-helpers.md. */

/**
 * Resets, saves and restores the state of a broker, and moves its clock. Calls run one after
 * another. They reject with a TypeError if an argument is invalid.
 */
export interface StateHelpers {
  /**
   * Empties all topics, and deletes the groups and transactions of clients that have disconnected.
   * Restores settings, ACLs, quotas, users, faults and the clock. Restarts and resumes nodes.
   * Leaders that have moved return to their preferred nodes, but coordinators and the controller
   * do not.
   *
   * Running clients continue, and get every record that is written afterwards. The offsets of the
   * topics that they read continue. All other topics start at offset 0 again.
   *
   * It first waits until the running groups are idle, but does not fail if they stay busy.
   *
   * @example
   * afterEach(() => broker.reset());
   */
  reset(options?: ResetOptions): Promise<void>;
  /**
   * Saves topics, records, committed offsets, settings, ACLs, quotas, users and the clock.
   * Open transactions are saved as aborted. The last 100 snapshots that were used are kept, as long
   * as they have at most 1 GiB together, and at most a quarter of the broker's memory limit.
   *
   * It first waits for idle as a reset does, unless a hold, a fault or an outage blocks a service.
   *
   * @example
   * await broker.produce('customers', [{ key: 'alice', value: { plan: 'free' } }]);
   * const snapshot = await broker.snapshot();
   */
  snapshot(): Promise<Snapshot>;
  /**
   * Returns to a snapshot, which can be restored many times. Running members join their groups
   * again, and the promise resolves when they read from the restored offsets. A member that does
   * not rejoin in time is removed from its group, with a warning.
   *
   * @example
   * beforeEach(() => broker.restore(snapshot));
   */
  restore(snapshot: Snapshot): Promise<void>;
  /**
   * Moves the clock of the brokers forward by milliseconds, or by a string such as `'8d'` or
   * `'1h 30m'` (`ms`, `s`, `m`, `h`, `d`, `w`). Resolves when transaction timeouts, compaction,
   * retention and the expiry of offsets have happened, in the order in which they became due.
   *
   * @example
   * await broker.advanceTime('8d');
   */
  advanceTime(duration: number | string, options?: AdvanceTimeOptions): Promise<void>;
}

export interface ResetOptions {
  /**
   * Deletes the topics that are not in the option `topics`, unless a running client reads them.
   * `'new'` also keeps those that existed when a preset last began a test, except topics that an
   * earlier reset could not delete because of an open consumer.
   */
  readonly deleteTopics?: boolean | 'new' | undefined;
  /**
   * Removes all subjects, configs and modes of the broker's own schema registry, so that versions
   * start at 1 again. Ids stay readable. Without it, the registry stays as it is. An external
   * registry is never changed: `true` is then an error, and `'own'` is not.
   */
  readonly deleteSubjects?: boolean | 'own' | undefined;
  /**
   * The wait for idle gives up after this many milliseconds without a commit or a write, and 0
   * skips it. By default the broker's `resetQuietPeriod`, which is 1000.
   */
  readonly quietPeriod?: number | undefined;
}

/** Can be passed as JSON. Only the broker or cluster that created it can restore it. */
export interface Snapshot {
  /** Identifies the saved state, which stays in the broker. */
  readonly id: string;
}

export interface AdvanceTimeOptions {
  /** Treats clients as inactive during that time: members and idle connections time out. */
  readonly sessions?: boolean | undefined;
}
