/**
 * The helpers that find lost and repeated messages in a service.
 * docs/guides/lost-messages.md explains them with an example.
 */
import type { Group, JournalEntry, RequestFilter, WaitOptions } from '../helpers/types';

export interface DeliveryHelpers {
  /**
   * Checks that a running service keeps its guarantee. It delays and fails the service's writes and
   * discards its commits, so the service may have stopped afterwards. Resolves only if the
   * guarantee has held. Otherwise the error has a timeline, and starts with `<group> loses
   * messages`, `<group> repeats messages` or `The check of <group> is inconclusive`.
   *
   * @example
   * await broker.checkGuarantee({
   *   group: 'billing',
   *   outputs: ['invoices'],
   *   guarantee: 'at-least-once',
   *   produce: (n) => broker.produce('orders', [{ key: 'alice', value: { id: n } }]),
   * });
   */
  checkGuarantee(check: GuaranteeCheck): Promise<GuaranteeReport>;
  /**
   * Redelivers the records that a group has received in this test, and waits until it commits them
   * again. If it has received nothing yet, this returns immediately and applies to the rest of the
   * test, which fails if nothing is redelivered. Commits of transactions and share groups cannot be
   * rolled back, so for those, call it before you produce the input.
   *
   * Unlike for other helpers, the default `timeout` is 45 s.
   *
   * @example
   * await broker.redeliver('billing');
   */
  redeliver(group: string, options?: WaitOptions): Promise<void>;
  /**
   * Makes matching requests of clients wait, without any effect, until they are released. As in
   * Kafka, the later requests of the same connection wait behind them. A hold counts as a fault, so
   * a test fails if it never hits a request.
   *
   * @example
   * const hold = await broker.hold({ api: 'OffsetCommit', group: 'billing' });
   * await broker.produce('orders', [{ value: { id: 1 } }]);
   * await hold.waitForRequests();
   * await hold.release();
   */
  hold(filter: HoldFilter): Promise<Hold>;
  /**
   * Expires the session of each member of a group, as after a long pause. The members lose their
   * partitions, and continue at the committed offsets. Waits until they have rejoined.
   *
   * Unlike for other helpers, the default `timeout` is 45 s.
   *
   * @example
   * await broker.rebalance('billing');
   */
  rebalance(group: string, options?: RebalanceOptions): Promise<Group>;
}

/** What `checkGuarantee`, holds and presets call. `plumbing.ts` hides it from users. */
export interface DeliveryCalls {
  /** Rejects if a call of `redeliver` has redelivered nothing. By default, checks all groups. */
  checkRedelivered(group?: string): Promise<void>;
  /** Starts a check, and runs it until it first needs one of the user's functions. */
  startCheck(options: CheckRequest): Promise<CheckStep>;
  /**
   * Reports that the action is done, and runs the check until its next step. Rejects with the
   * verdict unless the guarantee has held.
   */
  continueCheck(id: number, options?: CheckReply): Promise<CheckStep>;
  /** Waits until a hold has hit `count` requests, by default one, and returns all of them. */
  waitForHeld(id: number, count?: number, options?: WaitOptions): Promise<JournalEntry[]>;
  /** Ends a hold, so that its requests proceed or are dropped. */
  release(
    id: number,
    options?: {
      /** Closes the connections of the held requests, as if those had never arrived. */
      readonly drop?: boolean;
    },
  ): Promise<void>;
}

export interface GuaranteeOptions {
  /** The group in which the service reads its input. For Kafka Streams, the `application.id`. */
  readonly group: string;
  /** The topics to which the service writes its results. Required without `sink`. */
  readonly outputs?: readonly string[];
  /** For a `sink`, `'exactly-once'` means that a redelivered input has no second effect. */
  readonly guarantee: 'at-least-once' | 'exactly-once';
  /** Topics in which the service keeps what it could not process. Such a message is not lost. */
  readonly deadLetters?: readonly string[];
  /** The client id of the service's producer, if other clients also write to the outputs. */
  readonly clientId?: string;
  /** Milliseconds for each step. By default 45,000, because Kafka Streams commits every 30 s. */
  readonly timeout?: number;
  /** Milliseconds for which all writes fail, unless the service commits or stops. Default: 30 s. */
  readonly failFor?: number;
}

export interface GuaranteeCheck extends GuaranteeOptions {
  /**
   * Writes input number `n` for the service, and must not wait for its effects. The check calls it
   * with 1, 2, 3 and so on. Each input must have the same number of effects. For the most precise
   * verdict, write one message, always with the same key.
   */
  produce(n: number): unknown;
  /** Where the effects go, if not to a topic. */
  readonly sink?: Sink;
}

/** A database, or another system to which a service writes. */
export interface Sink {
  /**
   * How many effects input `n` has had, such as rows. A string of digits counts as a number. It is
   * never called while `block` or `fail` is active.
   */
  count(n: number): number | bigint | string | PromiseLike<number | bigint | string>;
  /** Makes the service's writes wait until the returned function is called. */
  block(): Undo | PromiseLike<Undo>;
  /**
   * Makes the service's writes fail until the returned function is called. The error must look like
   * an outage, not like bad data. Stop only the effect, not the mark that deduplicates it.
   */
  fail?(): Undo | PromiseLike<Undo>;
}

/** May be async. The check calls it exactly once, also after an error. */
export type Undo = () => unknown;

export interface CheckRequest extends GuaranteeOptions {
  /** Present if the client has a sink. */
  readonly sink?: {
    /** Whether the client supports the action `fail`. */
    readonly canFail: boolean;
  };
}

export interface CheckReply {
  /** The result of the action `count`. */
  readonly count?: number;
  /** Ends the check without a verdict. Idempotent. */
  readonly cancel?: boolean;
}

/** The result of a check in which the guarantee has held. */
export interface GuaranteeReport {
  /** A short description of what was tested and how the service behaved. */
  readonly summary: string;
  /** How long the check took. */
  readonly durationMs: number;
}

/** The user's function to call. `undo` is the one that `block` or `fail` has returned. */
export type CheckAction = 'produce' | 'count' | 'block' | 'fail' | 'undo';

/** A check pauses whenever it needs one of the user's functions. It has `action` or `report`. */
export interface CheckStep {
  /** Identifies the check for `continueCheck`. */
  readonly id: number;
  /** Perform it, and then call `continueCheck`. */
  readonly action?: CheckAction;
  /** The argument of `produce` and `count`. */
  readonly input?: number;
  /** The guarantee has held. */
  readonly report?: GuaranteeReport;
}

export interface HoldFilter extends RequestFilter {
  /** Starts with the nth matching request from now on; 1 is the next one. */
  readonly nth?: number;
  /** How many requests are held. By default 1 with `nth`, and otherwise all. */
  readonly times?: number;
  /** Lets the test pass even if no request is held. */
  readonly optional?: boolean;
}

/** Controls the requests that `hold` makes wait. */
export interface Hold {
  /** Identifies the hold in `faults()` and for `removeFaults()`. */
  readonly id: number;
  /** Waits until `count` requests have been held, by default one, and returns all of them. */
  waitForRequests(count?: number, options?: WaitOptions): Promise<JournalEntry[]>;
  /** Lets the requests take effect, and ends the hold. Idempotent. */
  release(): Promise<void>;
  /** Closes their connections instead, as if the requests had never arrived, and ends the hold. */
  drop(): Promise<void>;
}

export interface RebalanceOptions extends WaitOptions {
  /** False returns as soon as the sessions have ended. Use it if a hold blocks a member. */
  readonly wait?: boolean;
}
