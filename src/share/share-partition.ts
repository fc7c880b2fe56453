/**
 * The states of the records of one partition for one share group, as its leader keeps them
 * (KIP-932). Adjacent records with the same state form one range, so the work depends on the number
 * of ranges and not on the number of records. Times are those of the monotonic clock.
 *
 * One request can create 50,000 ranges while this code is not yet compiled, and `for … of` then
 * allocates in each step. That is why several passes over all ranges use `forEach`.
 */
import type { Offset } from '../base/ids';
import { invariant } from '../base/invariant';
import { ApiError, Errors } from '../protocol/errors';
import { type Acknowledgement, type OffsetRange, sizeOf } from './acknowledgements';
import type { DeadLetterRange, StateBatch, StateChange } from './persister';
import {
  isFinished,
  isolationLimit,
  mustDeliverAlone,
  RecordState,
  stateAfter,
} from './record-state';
import type { ShareRules } from './rules';

/** A batch of the log, or offsets that have none. */
export interface LogSpan extends OffsetRange {
  /** These offsets are never delivered: they were compacted away or belong to an aborted batch. */
  readonly isSkipped: boolean;
}

export interface AcquireRequest {
  readonly memberId: string;
  readonly maxRecords: number;
  /** If not, `maxRecords` is rounded up to the end of a batch (KIP-1206). */
  readonly isExact: boolean;
  /** New records are split into ranges of at least this size, at batch boundaries. */
  readonly batchSize: number;
}

export interface AcquiredRecords extends OffsetRange {
  readonly deliveryCount: number;
}

export interface Lock extends AcquiredRecords {
  readonly memberId: string;
  readonly lockedUntilMs: number;
}

interface Range {
  firstOffset: Offset;
  lastOffset: Offset;
  state: RecordState;
  deliveryCount: number;
  /** Shared by the records that were first delivered together. Isolation halves its size. */
  readonly origin: { size: number };
  /** These two fields are valid only while the records are acquired. */
  memberId: string;
  lockedUntilMs: number;
  /** The state that an acknowledgement requests. The records stay acquired until it is stored. */
  pending: RecordState | undefined;
  /** Whether a change still has to be written to the coordinator, or its write is in flight. */
  write: 'due' | 'sent' | undefined;
  /** Why the records go to the dead-letter topic. `takeDeadLetterRanges` clears it. */
  cause: DeadLetterRange['cause'] | undefined;
}

/** These two counts are stored with 16 and 32 bits. */
const MAX_DELIVERY_COUNT = 0x7fff;
const MAX_COMPLETE_COUNT = 0x7fffffff;
/**
 * The window ends with a whole batch, which can have millions of records. The share coordinator
 * stores fewer ranges than this, but renewing splits them without storing anything.
 */
const MAX_RANGES = 100_000;

export class SharePartition {
  /** The window: all offsets from the start offset to the end offset, without holes. */
  #ranges: Range[] = [];
  #startOffset: Offset;
  #writtenStartOffset: Offset;

  /**
   * `stored` is in ascending order. The records between its batches are available. `onGivenUp` gets
   * the records that are rejected or out of attempts from now on.
   */
  constructor(
    startOffset: Offset,
    stored: readonly StateBatch[],
    rules: ShareRules,
    private readonly onGivenUp?: (records: OffsetRange) => void,
  ) {
    this.#startOffset = startOffset;
    this.#writtenStartOffset = startOffset;
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of stored) {
      // The batches come from a disk or another broker, so they cannot be trusted.
      const isValid = firstOffset <= lastOffset && lastOffset < Number.MAX_SAFE_INTEGER;
      if (!isValid || lastOffset < this.endOffset) continue;
      if (firstOffset > this.endOffset) this.#append(firstOffset - 1);
      const range = this.#append(lastOffset);
      range.deliveryCount = Math.min(deliveryCount, MAX_DELIVERY_COUNT - 1);
      range.state = STORED_STATES.find((state) => state === deliveryState) ?? RecordState.available;
      if (range.state !== RecordState.archiving) continue;
      // The cause is not stored.
      range.cause = deliveryCount >= rules.deliveryCountLimit ? 'delivery-limit' : 'rejected';
    }
    this.#compact();
  }

  /** The first record that is not finished. */
  get startOffset(): Offset {
    return this.#startOffset;
  }

  /** The first offset after the window. */
  get endOffset(): Offset {
    const last = this.#ranges.at(-1);
    return last === undefined ? this.#startOffset : last.lastOffset + 1;
  }

  /** The records that members hold and have not acknowledged. */
  get locks(): readonly Lock[] {
    return this.#ranges.filter(isLocked);
  }

  /** When the next lock expires. Infinity if there are no locks. */
  get nextExpiryMs(): number {
    let earliest = Infinity;
    this.#ranges.forEach((range) => {
      if (isLocked(range)) earliest = Math.min(earliest, range.lockedUntilMs);
    });
    return earliest;
  }

  /** Includes the records whose acknowledgement is not stored yet. */
  holdsAny(memberId: string): boolean {
    return this.#ranges.some(
      (range) => range.state === RecordState.acquired && range.memberId === memberId,
    );
  }

  isWindowFull(rules: ShareRules): boolean {
    return this.#remainingCapacity(rules) <= 0;
  }

  /** The lowest offset that a member can get, if the log has it. Infinity if there is none. */
  nextOffset(rules: ShareRules): Offset {
    const available = this.#ranges.find(isAvailable);
    return available?.firstOffset ?? (this.isWindowFull(rules) ? Infinity : this.endOffset);
  }

  /** Up to which offset the log must be read to find `maxRecords`. */
  lastWantedOffset(maxRecords: number, rules: ShareRules): Offset {
    let left = maxRecords;
    let last = -1;
    for (const range of this.#ranges) {
      if (!isAvailable(range)) continue;
      if (sizeOf(range) >= left) return range.firstOffset + left - 1;
      left -= sizeOf(range);
      last = range.lastOffset;
    }
    const room = this.#remainingCapacity(rules);
    return room > 0 ? this.endOffset + Math.min(left, room) - 1 : last;
  }

  /**
   * Locks the lowest available records for a member, and archives the skipped ones. `log` must
   * cover all offsets from `nextOffset` on, as far as it goes.
   */
  acquire(
    log: readonly LogSpan[],
    request: AcquireRequest,
    rules: ShareRules,
    nowMs: number,
  ): readonly AcquiredRecords[] {
    for (const range of this.#splitAt(log.filter(({ isSkipped }) => isSkipped)).ranges) {
      if (isAvailable(range)) change(range, RecordState.archived);
    }
    // Redeliveries come first. The window may grow for the rest.
    let again = 0;
    for (const range of this.#ranges) if (isAvailable(range)) again += sizeOf(range);
    const maxRecords = Math.min(
      request.maxRecords,
      again + Math.max(0, this.#remainingCapacity(rules)),
    );
    const isIsolating = this.#ranges.some(
      (range) => isAvailable(range) && limitOf(range, rules) < Infinity,
    );
    if (!isIsolating) this.#extend(log, maxRecords - again, request);
    const chosen = this.#choose(log, maxRecords, request.isExact, rules);
    const acquired = this.#splitAt(chosen).ranges.map((range) => {
      invariant(isAvailable(range), 'a member acquires only records that are available');
      range.state = RecordState.acquired;
      range.deliveryCount += 1;
      range.memberId = request.memberId;
      range.lockedUntilMs = nowMs + rules.lockDurationMs;
      const { firstOffset, lastOffset, deliveryCount } = range;
      return { firstOffset, lastOffset, deliveryCount };
    });
    this.#compact();
    return acquired;
  }

  /** Adds whole batches to the window, until it has `count` more records. */
  #extend(log: readonly LogSpan[], count: number, { isExact, batchSize }: AcquireRequest): void {
    let left = count;
    let growing: Range | undefined;
    for (const { lastOffset, isSkipped } of log) {
      if (left <= 0) return;
      const size = lastOffset - this.endOffset + 1;
      if (size <= 0) continue;
      if (isSkipped) {
        change(this.#append(lastOffset), RecordState.archived);
        growing = undefined;
        continue;
      }
      left -= size;
      if (growing !== undefined && (isExact || growing.origin.size < batchSize)) {
        growing.lastOffset = lastOffset;
        growing.origin.size += size;
      } else growing = this.#append(lastOffset);
    }
  }

  /** The available records for one response. */
  #choose(log: readonly LogSpan[], maxRecords: number, isExact: boolean, rules: ShareRules) {
    const chosen: OffsetRange[] = [];
    const lastRead = log.at(-1)?.lastOffset ?? -1;
    let count = 0;
    let isolated = Infinity;
    let firstOrigin: Range['origin'] | undefined;
    for (const range of this.#ranges) {
      const { firstOffset, origin } = range;
      if (count >= maxRecords || firstOffset > lastRead) break;
      if (!isAvailable(range)) continue;
      firstOrigin ??= origin;
      if (isolated === Infinity) isolated = limitOf(range, rules);
      // Failing records share a response only with records from their original delivery.
      if (count >= isolated || (isolated < Infinity && origin !== firstOrigin)) break;
      if (count > 0 && mustDeliverAlone(range.deliveryCount, rules)) break;
      let lastOffset = firstOffset + maxRecords - count - 1;
      if (!isExact && lastOffset < range.lastOffset) lastOffset = endOfBatch(log, lastOffset);
      const lastIsolated = firstOffset + isolated - count - 1;
      lastOffset = Math.min(lastOffset, lastIsolated, range.lastOffset, lastRead);
      chosen.push({ firstOffset, lastOffset });
      count += lastOffset - firstOffset + 1;
    }
    return chosen;
  }

  /**
   * Applies all acknowledgements, or throws an ApiError and applies none. Offsets below the start
   * offset succeed. Returns whether the result depends on the next write.
   */
  acknowledge(
    memberId: string,
    acknowledgements: readonly Acknowledgement[],
    rules: ShareRules,
    nowMs: number,
  ): boolean {
    const lastOffset = acknowledgements.at(-1)?.lastOffset ?? -1;
    if (lastOffset >= this.endOffset) {
      const message = `Offset ${lastOffset} is not in flight: acknowledge only acquired records.`;
      if (this.#ranges.length === 0) throw invalidState(message);
      throw new ApiError(Errors.INVALID_REQUEST, message);
    }
    const maxRanges = Math.max(MAX_RANGES, this.#ranges.length);
    const { ranges, spans } = this.#splitAt(acknowledgements);
    try {
      if (this.#ranges.length > maxRanges) throw new ApiError(Errors.INVALID_REQUEST, RANGE_LIMIT);
      ranges.forEach((range, at) => {
        if (!isLocked(range) || range.lockedUntilMs <= nowMs) throw notAcquired(range);
        if (range.memberId !== memberId) throw notOwner(range);
        if (spans[at]?.type === 'renew' && !rules.mayRenew) throw invalidState(RENEW_DISABLED);
      });
      ranges.forEach((range, at) => {
        const { type } = spans[at] as Acknowledgement;
        if (type === 'renew') range.lockedUntilMs = nowMs + rules.lockDurationMs;
        else {
          range.pending = stateAfter(type, range.deliveryCount, rules);
          range.cause = causeOf(range.pending, type);
          range.write = 'due';
        }
      });
      return spans.some(({ type }) => type !== 'renew');
    } finally {
      this.#compact();
    }
  }

  /** Releases the records of a member. Acknowledged ones follow if their write fails. */
  release(memberId: string, rules: ShareRules): void {
    this.#ranges.forEach((range) => {
      if (range.memberId === memberId) range.lockedUntilMs = -Infinity;
    });
    this.expireLocks(rules, -Infinity);
  }

  /** Returns how many records have lost their lock. They stay unlocked even if the write fails. */
  expireLocks(rules: ShareRules, nowMs: number): number {
    let count = 0;
    this.#ranges.forEach((range) => {
      if (!isLocked(range) || range.lockedUntilMs > nowMs) return;
      change(range, stateAfter('release', range.deliveryCount, rules));
      range.cause = causeOf(range.state, 'release');
      if (range.cause !== undefined) this.onGivenUp?.(range);
      count += sizeOf(range);
    });
    this.#compact();
    return count;
  }

  /** Moves all lock deadlines earlier, for tests that advance the time. */
  ageLocks(byMs: number): void {
    for (const range of this.#ranges) range.lockedUntilMs -= byMs;
  }

  /** Drops the records below the log start offset, including locked ones. */
  skipTo(logStartOffset: Offset): void {
    if (logStartOffset <= this.#startOffset) return;
    this.#ranges = this.#ranges.filter(({ lastOffset }) => lastOffset >= logStartOffset);
    if (this.#ranges[0] !== undefined) this.#ranges[0].firstOffset = logStartOffset;
    this.#startOffset = logStartOffset;
    this.#compact();
  }

  /** The records whose dead letters are due, each of them once. Call `archive` afterwards. */
  takeDeadLetterRanges(): readonly DeadLetterRange[] {
    const dead: DeadLetterRange[] = [];
    this.#ranges.forEach((range) => {
      const { firstOffset, lastOffset, deliveryCount, cause, state, write } = range;
      if (cause === undefined || state !== RecordState.archiving || write !== undefined) return;
      dead.push({ firstOffset, lastOffset, deliveryCount, cause });
      range.cause = undefined;
    });
    return dead;
  }

  archive(dead: readonly DeadLetterRange[]): void {
    for (const range of this.#splitAt(dead).ranges) {
      invariant(range.state === RecordState.archiving, 'only archiving records have dead letters');
      change(range, RecordState.archived);
    }
    this.#compact();
  }

  /**
   * All changes since the last write, or undefined if there are none and no write `isNeeded`. The
   * start offset is the one that holds when they are stored. Call `finishWrite` before the next.
   */
  takeWrite(isNeeded: boolean): Omit<StateChange, 'stateEpoch' | 'leaderEpoch'> | undefined {
    const stateBatches: StateBatch[] = [];
    let startOffset = this.#startOffset;
    let deliveryCompleteCount = 0;
    let isDue = isNeeded || startOffset > this.#writtenStartOffset;
    this.#ranges.forEach((range) => {
      const { firstOffset, lastOffset } = range;
      const state = range.pending ?? range.state;
      if (isFinished(state) && firstOffset === startOffset) startOffset = lastOffset + 1;
      else if (isFinished(state)) deliveryCompleteCount += sizeOf(range);
      if (range.write !== 'due') return;
      range.write = 'sent';
      isDue = true;
      if (lastOffset < startOffset) return;
      // The records were acquired again before their release could be stored.
      const isAcquired = state === RecordState.acquired;
      const deliveryState = isAcquired ? RecordState.available : state;
      const deliveryCount = range.deliveryCount - (isAcquired ? 1 : 0);
      stateBatches.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
    });
    if (!isDue) return undefined;
    this.#writtenStartOffset = startOffset;
    deliveryCompleteCount = Math.min(deliveryCompleteCount, MAX_COMPLETE_COUNT);
    return { startOffset, deliveryCompleteCount, stateBatches };
  }

  /** If the write has failed, its acknowledgements are rolled back, and the records stay locked. */
  finishWrite(isStored: boolean): void {
    this.#ranges.forEach((range) => {
      if (range.write !== 'sent') return;
      range.write = undefined;
      if (range.pending === undefined) return;
      if (isStored) range.state = range.pending;
      else range.cause = undefined;
      if (range.cause !== undefined) this.onGivenUp?.(range);
      range.pending = undefined;
    });
    this.#compact();
    this.#writtenStartOffset = Math.min(this.#writtenStartOffset, this.#startOffset);
  }

  /** How many more offsets the window may get. */
  #remainingCapacity({ windowSize }: ShareRules): number {
    return windowSize - (this.endOffset - this.#startOffset);
  }

  /** Extends the window with available records. */
  #append(lastOffset: Offset): Range {
    const firstOffset = this.endOffset;
    const range: Range = {
      firstOffset,
      lastOffset,
      state: RecordState.available,
      deliveryCount: 0,
      origin: { size: lastOffset - firstOffset + 1 },
      memberId: '',
      lockedUntilMs: 0,
      pending: undefined,
      write: undefined,
      cause: undefined,
    };
    this.#ranges.push(range);
    return range;
  }

  /** Splits ranges at the bounds of ascending `spans`. Returns those inside, and their spans. */
  #splitAt<Span extends OffsetRange>(spans: readonly Span[]): { ranges: Range[]; spans: Span[] } {
    const inside = { ranges: [] as Range[], spans: [] as Span[] };
    if (spans.length === 0) return inside;
    const all: Range[] = [];
    let at = 0;
    for (const whole of this.#ranges) {
      for (let range: Range | undefined = whole; range !== undefined; ) {
        while ((spans[at]?.lastOffset ?? Infinity) < range.firstOffset) at++;
        all.push(range);
        const span = spans[at];
        if (span === undefined) break;
        const isInside: boolean = span.firstOffset <= range.firstOffset;
        if (isInside) {
          inside.ranges.push(range);
          inside.spans.push(span);
        }
        range = splitOff(range, isInside ? span.lastOffset + 1 : span.firstOffset);
      }
    }
    this.#ranges = all;
    return inside;
  }

  /** Moves the start offset past finished records, and merges equal adjacent ranges. */
  #compact(): void {
    const ranges = this.#ranges;
    let count = 0;
    let nextOffset = this.#startOffset;
    for (let at = 0; at < ranges.length; at++) {
      const range = ranges[at] as Range;
      checkRange(range, nextOffset);
      nextOffset = range.lastOffset + 1;
      const previous = count === 0 ? undefined : ranges[count - 1];
      if (previous === undefined && isFinished(range.state)) {
        this.#startOffset = range.lastOffset + 1;
      } else if (previous !== undefined && canMerge(previous, range)) {
        previous.lastOffset = range.lastOffset;
      } else ranges[count++] = range;
    }
    ranges.length = count;
  }
}

const STORED_STATES = [RecordState.acknowledged, RecordState.archiving, RecordState.archived];

const isAvailable = ({ state }: Range): boolean => state === RecordState.available;

const isLocked = ({ state, pending }: Range): boolean =>
  state === RecordState.acquired && pending === undefined;

const limitOf = ({ deliveryCount, origin }: Range, rules: ShareRules): number =>
  isolationLimit(deliveryCount, origin.size, rules);

const endOfBatch = (log: readonly LogSpan[], offset: Offset): Offset =>
  log.find(({ lastOffset }) => lastOffset >= offset)?.lastOffset ?? offset;

function causeOf(state: RecordState, type: Acknowledgement['type']): Range['cause'] {
  if (type === 'accept' || type === 'gap' || state === RecordState.available) return undefined;
  return type === 'reject' ? 'rejected' : 'delivery-limit';
}

/** Checks the invariants of a range after a change. The range before it ends below `nextOffset`. */
function checkRange(range: Range, nextOffset: Offset): void {
  invariant(range.firstOffset === nextOffset, 'the window has no holes and no overlaps');
  invariant(range.lastOffset >= nextOffset, 'no range is empty');
  if (range.pending === undefined) return;
  invariant(range.state === RecordState.acquired, 'records stay acquired until they are stored');
  invariant(range.write !== undefined, 'a write ends each acknowledgement that is pending');
}

/** A change that no member waits for. It takes effect at once, and is stored afterwards. */
function change(range: Range, state: RecordState): void {
  range.state = state;
  range.write = 'due';
}

/** Ends the range before `offset`, and returns the rest of it if there is one. */
function splitOff(range: Range, offset: Offset): Range | undefined {
  if (offset > range.lastOffset) return undefined;
  // One request can split off 50,000 ranges, and `...range` takes several times as long.
  const rest: Range = {
    firstOffset: offset,
    lastOffset: range.lastOffset,
    state: range.state,
    deliveryCount: range.deliveryCount,
    origin: range.origin,
    memberId: range.memberId,
    lockedUntilMs: range.lockedUntilMs,
    pending: range.pending,
    write: range.write,
    cause: range.cause,
  };
  range.lastOffset = offset - 1;
  return rest;
}

function canMerge(one: Range, other: Range): boolean {
  if (one.write !== other.write) return false;
  // Finished records never change once they are stored.
  if (one.write === undefined && isFinished(one.state)) return isFinished(other.state);
  if (one.state !== other.state || one.deliveryCount !== other.deliveryCount) return false;
  if (one.origin !== other.origin || one.cause !== other.cause) return false;
  return (
    one.state !== RecordState.acquired ||
    (one.memberId === other.memberId &&
      one.lockedUntilMs === other.lockedUntilMs &&
      one.pending === other.pending)
  );
}

const RANGE_LIMIT = `The acknowledgements would split the records into over ${MAX_RANGES} ranges.`;
const RENEW_DISABLED = 'To renew locks, set share.renew.acknowledge.enable=true for the group.';

const invalidState = (message: string) => new ApiError(Errors.INVALID_RECORD_STATE, message);
const notAcquired = ({ firstOffset }: Range) =>
  invalidState(`Offset ${firstOffset} is not locked. Its lock may have expired or been released.`);
const notOwner = ({ firstOffset }: Range) =>
  invalidState(`Another member holds the lock on offset ${firstOffset}.`);
