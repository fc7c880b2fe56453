/**
 * Tracks how one connection reads one partition: which offsets it has looked up, fetched and
 * received. `ConsumerTracker` updates this state for each partition of every Fetch, so the updates
 * normally allocate nothing.
 */

import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { MonotonicMs } from '../../base/times';
import { Errors } from '../../protocol/errors';
import type { FetchTrace } from './reports/consumer-traces';

/** The protocol's value for an absent offset. It is below all real offsets. */
const NO_OFFSET = -1;
/** The generation of a partition that has left the fetch session. No session has this value. */
const NO_GENERATION = -1;
/** The timestamp with which ListOffsets asks for the end of the log. */
export const LATEST_TIMESTAMP = -1n;

/**
 * The position of a connection that has fetched the partition.
 *
 * A Fetch is a restart if it has a lower offset than the one before, or if it follows
 * OFFSET_OUT_OF_RANGE. `firstOffset`, `hasReceived` and `seekOffset` describe the time since the
 * latest restart, so `firstOffset <= offset` always holds.
 */
export class FetchPosition {
  /** Whether the latest Fetch got OFFSET_OUT_OF_RANGE. */
  #isOutOfRange = false;
  /** The offset of the first Fetch. */
  firstOffset: Offset;
  /** Whether a response has had records. */
  hasReceived = false;
  /** The offset of the latest Fetch beyond the received records, as after a seek. */
  seekOffset: Offset | null = null;
  /** When a Fetch last named the partition, or removed it from the fetch session. */
  lastFetchMs: MonotonicMs;
  /**
   * The high watermark in the latest response with records. This is only an upper bound of what was
   * received, so a forward seek that stays below it goes unnoticed.
   */
  receivedUpTo: Offset = 0;
  /** The latest offset from which it received records more than once, and how often. */
  redelivery: FetchTrace['redelivery'] = null;
  /** The latest offset for which it got OFFSET_OUT_OF_RANGE. */
  outOfRangeOffset: Offset | null = null;
  /** The offset of the latest Fetch that returned records. */
  #lastServedOffset: Offset = NO_OFFSET;

  constructor(
    /** The offset of the latest Fetch. */
    public offset: Offset,
    readonly firstFetchMs: MonotonicMs,
    /** The number of the fetch session that has the partition. Each full Fetch starts one. */
    public generation: number,
  ) {
    this.firstOffset = offset;
    this.lastFetchMs = firstFetchMs;
  }

  /** Records a further Fetch that names the partition. */
  moveTo(offset: Offset, nowMs: MonotonicMs, generation: number): void {
    // A client can send -1 before it has a position.
    const hadNoPosition = this.firstOffset === NO_OFFSET;
    if (hadNoPosition || this.#isOutOfRange || offset < this.offset) {
      this.#restartAt(offset);
    } else if (offset > this.offset && offset > this.receivedUpTo) {
      this.seekOffset = offset;
    }
    this.offset = offset;
    this.lastFetchMs = nowMs;
    this.generation = generation;
    invariant(this.firstOffset <= offset, 'a fetch at a lower offset is a restart');
  }

  /** Records that an incremental Fetch has dropped the partition from its session (KIP-227). */
  removeFromSession(nowMs: MonotonicMs): void {
    this.generation = NO_GENERATION;
    this.lastFetchMs = nowMs;
  }

  onResponse(errorCode: number | undefined): void {
    this.#isOutOfRange = errorCode === Errors.OFFSET_OUT_OF_RANGE;
    if (this.#isOutOfRange) this.outOfRangeOffset = this.offset < 0 ? null : this.offset;
  }

  /** Records that the response to the latest Fetch has records. */
  onRecords(highWatermark: Offset): void {
    const { offset } = this;
    this.hasReceived = true;
    this.receivedUpTo = highWatermark;
    if (offset <= this.#lastServedOffset) {
      const earlierDeliveries = this.redelivery?.offset === offset ? this.redelivery.count : 1;
      this.redelivery = { offset, count: earlierDeliveries + 1 };
    }
    this.#lastServedOffset = offset;
  }

  #restartAt(offset: Offset): void {
    this.#isOutOfRange = false;
    this.firstOffset = offset;
    this.hasReceived = false;
    this.seekOffset = null;
  }
}

/** The results of OffsetFetch and ListOffsets. Each field changes at most once. */
class OffsetLookups {
  /** When a member first requested the committed offset. */
  requestedMs: MonotonicMs | null = null;
  /** Whether a response said that the group has no committed offset. */
  hadNoOffset = false;
  /** The result of the first ListOffsets for the end of the log. */
  endOffset: Offset | null = null;
  /** The first offset that any lookup returned. */
  firstOffset: Offset | null = null;
}

/** The offset lookups and the fetch position of one connection in one partition. */
export class PartitionProgress {
  /**
   * - `unknown`: nothing proves that the connection consumes the partition.
   * - `positioned`: it is a consumer with a position, but there is no Fetch to report.
   * - a `FetchPosition`: it has fetched.
   *
   * The state only advances in this order, except that `reset` can go back to `positioned`.
   */
  #state: 'unknown' | 'positioned' | FetchPosition = 'unknown';
  /** Only this class writes to it. `reset` replaces the object, so do not keep a reference. */
  lookups = new OffsetLookups();
  /** Whether the latest Fetch or ShareFetch response was TOPIC_AUTHORIZATION_FAILED. */
  isDenied = false;

  get hasPosition(): boolean {
    return this.#state !== 'unknown';
  }

  /** The fetch position, or undefined if there is no Fetch to report. */
  get fetch(): FetchPosition | undefined {
    return typeof this.#state === 'string' ? undefined : this.#state;
  }

  /** Records the result of an OffsetFetch. `offset` is negative if the group has none. */
  onCommittedOffset(offset: Offset, nowMs: MonotonicMs): void {
    this.lookups.requestedMs ??= nowMs;
    if (offset < 0) this.lookups.hadNoOffset = true;
    else this.lookups.firstOffset ??= offset;
  }

  /** Records the offset that a ListOffsets returned for the requested timestamp. */
  onListedOffset(offset: Offset, timestamp: bigint | undefined): void {
    this.lookups.firstOffset ??= offset;
    if (timestamp === LATEST_TIMESTAMP) this.lookups.endOffset ??= offset;
  }

  /** Marks the connection as a consumer of the partition, even if it has not fetched yet. */
  becomePositioned(): void {
    if (this.#state === 'unknown') this.#state = 'positioned';
  }

  onFetch(offset: Offset, nowMs: MonotonicMs, generation: number): void {
    if (typeof this.#state === 'string') this.#state = new FetchPosition(offset, nowMs, generation);
    else this.#state.moveTo(offset, nowMs, generation);
  }

  /**
   * Clears the history. A partition in the fetch session keeps its offset, because an incremental
   * Fetch does not send an unchanged offset again.
   */
  reset(currentGeneration: number): void {
    const { fetch } = this;
    this.lookups = new OffsetLookups();
    this.isDenied = false;
    if (fetch === undefined) return;
    this.#state =
      fetch.generation === currentGeneration
        ? new FetchPosition(fetch.offset, fetch.lastFetchMs, currentGeneration)
        : 'positioned';
  }
}
