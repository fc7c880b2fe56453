/**
 * A share partition that this broker leads. It connects the states of the records to the log, the
 * share coordinator, the clock and the fetches that wait.
 *
 * The state in memory can be out of date in two ways, and nobody tells the leader of either:
 *
 * - An operator has reset or deleted the stored state. `confirm` compares it with ours.
 * - Another broker has taken over. `#isProven` demands a write that the coordinator has accepted.
 */
import { deferred } from '../../base/deferred';
import type { LeaderEpoch, Offset } from '../../base/ids';
import type { Clock, Logger, Offload, Timer } from '../../platform/platform';
import { type ErrorCode, Errors, errorName } from '../../protocol/errors';
import type { Partition } from '../../replication/partition/partition';
import { Change } from '../../replication/purgatory';
import type { Acknowledgement, OffsetRange } from '../../share/acknowledgements';
import type {
  DeadLetters,
  DeadRange,
  Persisted,
  Persister,
  PersisterError,
  SharePartitionKey,
  StoredState,
} from '../../share/persister';
import type { ShareRules } from '../../share/rules';
import {
  type AcquiredRecords,
  type AcquireRequest,
  SharePartition,
} from '../../share/share-partition';
import type { FileSlice } from '../../storage/log/log';
import type { Activity } from '../activity/activity';
import { chooseStartOffset, readSpans } from './log-reads';

/** How long a response of the coordinator proves that nobody has replaced the stored state. */
const CONFIRMED_FOR_MS = 1000;
const FETCHES_PER_TURN = 50;

export interface LeaderContext {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly offload: Offload;
  readonly activity: Pick<Activity, 'counters'>;
  readonly persister: Persister;
  readonly deadLetters: DeadLetters;
  rulesOf(groupId: string): ShareRules;
  /** Rises with each call, and so tells which of two events came first. */
  nextTick(): number;
  /** Whether the cluster has another broker, which could have taken over a partition. */
  hasOtherBrokers(): boolean;
  onClosed(partition: LedPartition): void;
  onGivenUp(key: SharePartitionKey, records: OffsetRange): void;
  /** Called for a bug. */
  failed(error: unknown): void;
}

export interface Delivery {
  readonly acquiredRecords: readonly AcquiredRecords[];
  /** The batches from the first acquired record to the last. The caller must release the slice. */
  readonly records: FileSlice | undefined;
}

export class LedPartition {
  /** The members whose sessions use this partition. Without any, it is dropped from memory. */
  readonly #members = new Set<string>();
  /** Fetches in the order of their arrival. Each one tries to acquire records when it is called. */
  readonly waiting = new Set<() => void>();
  /** Undefined while the state loads, and after `close`. */
  records: SharePartition | undefined;
  /** Set by `close`. NONE means that a fetch should load the partition again. */
  closedWith: ErrorCode | undefined;

  /** The coordinator fences leaders with this epoch. */
  readonly #leaderEpoch: LeaderEpoch;
  #latestLeaderEpoch: LeaderEpoch;
  #stateEpoch = 0;
  /** The stored start offset is between these two. They differ while a write is in doubt. */
  #storedOffset: Offset = -1;
  #sentOffset: Offset = -1;
  /** The `deliveryCompleteCount` that was stored with `#storedOffset`. */
  #storedCount = 0;
  #confirmedAtMs = -Infinity;
  #confirmation: 'valid' | 'asking' | 'failed' = 'valid';
  #isWriting = false;
  /** When the latest write started, and when the latest one that has succeeded did. */
  #sentTick = 0;
  #storedTick = 0;
  /** Acknowledgements that arrive during a write share the next one. */
  #nextWrite: ReturnType<typeof deferred<ErrorCode>> | undefined;
  readonly #tasks = new Set<Promise<void>>();
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #willWake = false;
  readonly #stopListening: () => void;

  constructor(
    readonly key: SharePartitionKey,
    readonly partition: Partition,
    private readonly context: LeaderContext,
  ) {
    this.#leaderEpoch = partition.leaderEpoch;
    this.#latestLeaderEpoch = partition.leaderEpoch;
    const always = Change.role | Change.logStart;
    const readable = Change.highWatermark | Change.lastStable;
    this.#stopListening = partition.watchers.addListener(
      (changes) => ((changes & always) === 0 ? this.wake() : this.#onPartitionChanged()),
      (changes) => (changes & (this.waiting.size > 0 ? always | readable : always)) !== 0,
    );
    this.#run(this.#load());
  }

  get rules(): ShareRules {
    return this.context.rulesOf(this.key.groupId);
  }

  /** Whether members can acquire records now, if there are any. */
  get isReady(): boolean {
    return this.records !== undefined && this.#confirmation === 'valid';
  }

  /** No load, write or dead letter is under way. */
  get isIdle(): boolean {
    return this.#tasks.size === 0;
  }

  /** Closes the partition if another broker leads it, or may have led it since it was loaded. */
  checkLeader(): void {
    const { isLeader, leaderEpoch } = this.partition;
    if (!isLeader) this.close(Errors.NOT_LEADER_OR_FOLLOWER);
    else if (leaderEpoch > this.#latestLeaderEpoch + 1) this.close(Errors.NONE);
    this.#latestLeaderEpoch = leaderEpoch;
  }

  /** A member fetches from the partition. */
  use(memberId: string): void {
    const isNew = !this.#members.has(memberId);
    this.#members.add(memberId);
    if (isNew || this.#isConfirmationOld || this.#confirmation === 'failed') this.confirm();
  }

  get #isConfirmationOld(): boolean {
    return this.context.clock.monotonicMs() - this.#confirmedAtMs > CONFIRMED_FOR_MS;
  }

  /** The member's session has ended, or no longer has the partition. Releases its records. */
  leave(memberId: string): void {
    this.#members.delete(memberId);
    this.records?.release(memberId, this.rules);
    this.#afterChange();
    this.wake();
    this.#closeIfUnused();
  }

  /**
   * Asks the coordinator whether the stored state is still ours, and delivers nothing until it has
   * responded.
   */
  confirm(): void {
    if (this.records === undefined || this.#confirmation === 'asking') return;
    this.#confirmation = 'asking';
    this.#run(this.#compareWithStored());
  }

  /** Resolves with the error if the coordinator does not respond. */
  async #compareWithStored(): Promise<PersisterError | undefined> {
    const [leastOffset, leastCount] = [this.#storedOffset, this.#storedCount];
    const askedAtMs = this.context.clock.monotonicMs();
    const stored = await this.context.persister.readSummary(this.key);
    if ('errorCode' in stored) {
      this.#confirmation = 'failed';
      this.#report('read', stored);
      return stored;
    }
    // A group that was deleted and created again can have the same state epoch as before.
    const { startOffset, deliveryCompleteCount: count } = stored;
    const isBehind =
      startOffset < leastOffset ||
      (startOffset === leastOffset && count >= 0 && count < leastCount);
    const isReplaced =
      stored.stateEpoch !== this.#stateEpoch || isBehind || startOffset > this.#sentOffset;
    if (stored.leaderEpoch > this.#latestLeaderEpoch) this.close(Errors.NOT_LEADER_OR_FOLLOWER);
    else if (isReplaced) this.close(Errors.NONE);
    else {
      this.#confirmation = 'valid';
      this.#confirmedAtMs = askedAtMs;
      this.#wakeAll();
    }
    return undefined;
  }

  /** Whether a fetch from `tick` waits only for the coordinator, and not for new records. */
  isPreparing(tick: number, rules: ShareRules): boolean {
    if (this.closedWith !== undefined || this.#confirmation === 'failed') return false;
    return !this.isReady || (!this.#isProven(tick) && this.#nextOffset(rules) !== undefined);
  }

  /**
   * A broker may not know yet that another one leads, and has confirmed acknowledgements. But the
   * coordinator refuses its writes by then. So a fetch gets records only after a write that has
   * started after its arrival. That of its own acknowledgements counts.
   */
  #isProven(tick: number): boolean {
    return this.#storedTick > tick || !this.context.hasOtherBrokers();
  }

  /** About how many bytes a fetch that arrived at `tick` could get now, up to `minBytes`. */
  availableBytes(tick: number, minBytes: number, rules: ShareRules): number {
    const from = this.#nextOffset(rules);
    if (from === undefined) return 0;
    if (!this.#isProven(tick)) {
      if (this.#sentTick < tick) void this.#requestWrite();
      return 0;
    }
    if (minBytes <= 1) return 1;
    return this.partition.readableBytes({
      fetchOffset: BigInt(from),
      leaderEpoch: -1,
      lastFetchedEpoch: -1,
      isLeaderRequired: true,
      minBytes,
      upTo: rules.isReadCommitted ? 'last-stable' : 'high-watermark',
    });
  }

  /** Undefined if the member gets no records. Throws StorageError or CorruptLogError. */
  acquire(
    request: AcquireRequest,
    limit: { readonly tick: number; readonly maxBytes: number; readonly atLeastOneBatch: boolean },
    rules: ShareRules,
  ): Delivery | undefined {
    const from = this.#nextOffset(rules);
    const { records } = this;
    const { log } = this.partition;
    if (from === undefined || records === undefined || log === undefined) return undefined;
    if (!this.#isProven(limit.tick)) return undefined;
    const spans = readSpans(log, {
      from,
      lastWanted: records.lastWantedOffset(request.maxRecords, rules),
      until: this.#readableUntil(rules),
      maxBytes: limit.maxBytes,
      atLeastOneBatch: limit.atLeastOneBatch,
      isReadCommitted: rules.isReadCommitted,
    });
    const nowMs = this.context.clock.monotonicMs();
    const acquiredRecords = records.acquire(spans, request, rules, nowMs);
    this.#afterChange();
    const [first] = acquiredRecords;
    const last = acquiredRecords.at(-1);
    if (first === undefined || last === undefined) {
      // All records were skipped, and more may follow.
      if (spans.length > 0) this.#wakeInNextTurn();
      return undefined;
    }
    const lastBatch = spans.find(({ lastOffset }) => lastOffset >= last.lastOffset) ?? last;
    const until = lastBatch.lastOffset + 1;
    const read = log.read(first.firstOffset, { maxBytes: Infinity, until });
    return { acquiredRecords, records: read?.slice };
  }

  /** Returns the result when it is stored. Throws an ApiError if the member may not do this. */
  acknowledge(
    memberId: string,
    acknowledgements: readonly Acknowledgement[],
    rules: ShareRules,
  ): ErrorCode | Promise<ErrorCode> {
    const { records } = this;
    if (records === undefined) return Errors.UNKNOWN_TOPIC_OR_PARTITION;
    const nowMs = this.context.clock.monotonicMs();
    if (records.acknowledge(memberId, acknowledgements, rules, nowMs)) return this.#requestWrite();
    // Offsets below the start offset succeed, and so they must stay below it after a crash.
    if (this.#storedOffset < records.startOffset) return this.#requestWrite();
    this.#afterChange();
    return Errors.NONE;
  }

  /** Makes all locks older, for `advanceTime`. Resolves when the expired ones are stored. */
  async ageLocks(byMs: number): Promise<void> {
    this.records?.ageLocks(byMs);
    this.#expireLocks();
    while (!this.isIdle) await Promise.all(this.#tasks);
  }

  /** Lets waiting fetches acquire records, but only as many as there are records for. */
  wake(): void {
    if (this.waiting.size === 0) return;
    const { rules } = this;
    let served = 0;
    for (const fetch of this.waiting) {
      if (this.#nextOffset(rules) === undefined) return;
      fetch();
      if (!this.waiting.has(fetch)) served += 1;
      if (served === FETCHES_PER_TURN) this.#wakeInNextTurn();
      if (this.#willWake) return;
    }
  }

  /** Drops the state without storing anything. Waiting requests end with the error. */
  close(errorCode: ErrorCode): void {
    if (this.closedWith !== undefined) return;
    this.closedWith = errorCode;
    this.records = undefined;
    this.#stopListening();
    this.#timer?.cancel();
    this.#nextWrite?.resolve(errorCode === Errors.NONE ? Errors.NOT_LEADER_OR_FOLLOWER : errorCode);
    this.context.onClosed(this);
    this.#wakeAll();
  }

  async #load(): Promise<void> {
    const { persister, clock } = this.context;
    const askedAtMs = clock.monotonicMs();
    let stored = await persister.read(this.key, this.#leaderEpoch);
    if (!('errorCode' in stored)) {
      this.#stateEpoch = stored.stateEpoch;
      stored = await this.#cutAtLogEnd(stored);
    }
    if (this.closedWith !== undefined) return;
    if ('errorCode' in stored) return this.#failToLoad(stored);
    let { startOffset } = stored;
    if (startOffset < 0) {
      const chosen = await chooseStartOffset(this.partition, this.rules.offsetReset, this.context);
      if (this.closedWith !== undefined) return;
      if (chosen.kind === 'rejected') return this.close(chosen.errorCode as ErrorCode);
      startOffset = chosen.value;
      // Otherwise the next load would choose again, and skip the records that came in between.
      const written = await this.#store({
        startOffset,
        deliveryCompleteCount: 0,
        stateBatches: [],
      });
      if (this.closedWith !== undefined) return;
      if ('errorCode' in written) return this.#failToLoad(written);
    }
    this.#storedOffset = startOffset;
    this.#sentOffset = startOffset;
    this.#confirmedAtMs = askedAtMs;
    this.records = new SharePartition(startOffset, stored.stateBatches, this.rules, (records) =>
      this.context.onGivenUp(this.key, records),
    );
    this.#onPartitionChanged();
    this.#wakeAll();
  }

  /**
   * A power failure or an unclean election can shorten the log. New records then get offsets that
   * the group has finished already, and it would skip them. Only initializing removes such states.
   */
  async #cutAtLogEnd(stored: StoredState): Promise<Persisted<StoredState>> {
    const { endOffset, isLeader, topic, index: partition } = this.partition;
    const storedEnd = Math.max(
      stored.startOffset,
      (stored.stateBatches.at(-1)?.lastOffset ?? -1) + 1,
    );
    if (storedEnd <= endOffset || !isLeader || this.closedWith !== undefined) return stored;
    const { logger, persister } = this.context;
    const fields = { groupId: this.key.groupId, topic, partition, endOffset, storedEnd };
    logger.warnOncePerMinute('a share group was ahead of the log, and goes back', fields, topic);
    const startOffset = Math.min(stored.startOffset, endOffset);
    const stateBatches = stored.stateBatches
      .filter(({ firstOffset }) => firstOffset < endOffset)
      .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, endOffset - 1) }));
    let result = await persister.initialize(this.key, stored.stateEpoch, startOffset);
    if (!('errorCode' in result)) {
      result = await this.#store({ startOffset, deliveryCompleteCount: 0, stateBatches });
    }
    return 'errorCode' in result ? result : { ...stored, startOffset, stateBatches };
  }

  #failToLoad(error: PersisterError): void {
    this.#report('read', error);
    this.close(errorForClient(error.errorCode));
  }

  #onPartitionChanged(): void {
    this.checkLeader();
    this.records?.skipTo(this.partition.startOffset);
    this.#afterChange();
    this.wake();
  }

  /** The next record that a member can get. Undefined if there is none now. */
  #nextOffset(rules: ShareRules): Offset | undefined {
    this.checkLeader();
    const { records } = this;
    if (records === undefined || !this.isReady) return undefined;
    records.skipTo(this.partition.startOffset);
    const next = records.nextOffset(rules);
    return next < this.#readableUntil(rules) ? next : undefined;
  }

  #readableUntil({ isReadCommitted }: ShareRules): Offset {
    return isReadCommitted ? this.partition.lastStableOffset : this.partition.highWatermark;
  }

  /** Starts whatever the records need now: a write, dead letters, or the timer for their locks. */
  #afterChange(): void {
    const { records } = this;
    if (records === undefined) return;
    if (!this.#isWriting) {
      const dead = records.takeDeadRanges();
      if (dead.length > 0) this.#run(this.#writeDeadLetters(dead));
      const change = records.takeWrite(this.#nextWrite !== undefined);
      if (change !== undefined) this.#run(this.#write(change));
    }
    const { nextExpiryMs } = records;
    // A timer that fires too early costs less than a new timer for each acknowledgement.
    if (nextExpiryMs >= this.#timerAtMs) return;
    const { clock } = this.context;
    this.#timer?.cancel();
    this.#timerAtMs = nextExpiryMs;
    this.#timer = clock.setTimer(Math.max(0, nextExpiryMs - clock.monotonicMs()), () => {
      this.#timerAtMs = Infinity;
      this.#expireLocks();
    });
  }

  #expireLocks(): void {
    const count = this.records?.expireLocks(this.rules, this.context.clock.monotonicMs()) ?? 0;
    this.context.activity.counters.deliveries.lockTimeouts += count;
    this.#afterChange();
    this.wake();
  }

  async #write(change: RecordChanges): Promise<void> {
    const acknowledged = this.#nextWrite;
    this.#nextWrite = undefined;
    this.#sentTick = this.context.nextTick();
    this.#isWriting = true;
    // The coordinator would accept this write for a new group with the same id. If it runs on this
    // broker, it has called `confirm` for that group.
    const isDoubtful = this.#isConfirmationOld && this.context.hasOtherBrokers();
    const refusal = isDoubtful ? await this.#compareWithStored() : undefined;
    const sentAtMs = this.context.clock.monotonicMs();
    this.#sentOffset = Math.max(this.#sentOffset, change.startOffset);
    const result =
      this.closedWith === undefined ? (refusal ?? (await this.#store(change))) : FENCED;
    this.#isWriting = false;
    const isStored = !('errorCode' in result);
    const errorCode = isStored ? Errors.NONE : errorForClient(result.errorCode);
    acknowledged?.resolve(errorCode);
    this.records?.finishWrite(isStored);
    if (isStored) {
      this.#storedOffset = change.startOffset;
      this.#storedCount = change.deliveryCompleteCount;
      this.#storedTick = this.#sentTick;
      this.#confirmedAtMs = sentAtMs;
      this.#afterChange();
      return this.wake();
    }
    this.#report('written', result);
    this.#confirmation = 'failed';
    if (result.errorCode === Errors.FENCED_LEADER_EPOCH) this.close(errorCode);
    else if (STATE_IS_GONE.includes(result.errorCode)) this.close(Errors.NONE);
    else this.#expireLocks();
  }

  /** Resolves with the result of a write that starts now, or after the one that is under way. */
  #requestWrite(): Promise<ErrorCode> {
    this.#nextWrite ??= deferred<ErrorCode>();
    const { promise } = this.#nextWrite;
    this.#afterChange();
    return promise;
  }

  #store(change: RecordChanges) {
    const epochs = { stateEpoch: this.#stateEpoch, leaderEpoch: this.#leaderEpoch };
    return this.context.persister.write(this.key, { ...epochs, ...change });
  }

  async #writeDeadLetters(dead: readonly DeadRange[]): Promise<void> {
    await this.context.deadLetters.write(this.key, dead);
    this.records?.archive(dead);
    this.#afterChange();
    this.wake();
  }

  #run(work: Promise<unknown>): void {
    const task = work
      .then(() => {
        this.#tasks.delete(task);
        this.#closeIfUnused();
      })
      .catch((error: unknown) => this.context.failed(error));
    this.#tasks.add(task);
  }

  #closeIfUnused(): void {
    if (this.#members.size === 0 && this.isIdle) this.close(Errors.NONE);
  }

  /** For news that can end a fetch without records. */
  #wakeAll(): void {
    for (const fetch of [...this.waiting]) fetch();
  }

  #wakeInNextTurn(): void {
    if (this.#willWake) return;
    this.#willWake = true;
    this.context.clock.nextTurn(() => {
      this.#willWake = false;
      this.wake();
    });
  }

  #report(action: 'read' | 'written', { errorCode, errorMessage }: PersisterError): void {
    if (this.closedWith !== undefined) return;
    const { topic, index: partition } = this.partition;
    const error = errorName(errorCode);
    const fields = { groupId: this.key.groupId, topic, partition, error, errorMessage };
    const event = `the state of a share partition could not be ${action}`;
    this.context.logger.warnOncePerMinute(event, fields, error);
  }
}

type RecordChanges = NonNullable<ReturnType<SharePartition['takeWrite']>>;

const FENCED = { errorCode: Errors.FENCED_STATE_EPOCH, errorMessage: null };

/** An operator has reset the offsets, or has deleted them, the group or the topic. */
const STATE_IS_GONE: readonly ErrorCode[] = [
  Errors.FENCED_STATE_EPOCH,
  Errors.INVALID_REQUEST,
  Errors.GROUP_ID_NOT_FOUND,
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
];

function errorForClient(ofCoordinator: ErrorCode): ErrorCode {
  switch (ofCoordinator) {
    case Errors.FENCED_LEADER_EPOCH:
    case Errors.FENCED_STATE_EPOCH:
      return Errors.NOT_LEADER_OR_FOLLOWER;
    case Errors.NOT_COORDINATOR:
    case Errors.COORDINATOR_NOT_AVAILABLE:
    case Errors.COORDINATOR_LOAD_IN_PROGRESS:
    case Errors.NETWORK_EXCEPTION:
    case Errors.REQUEST_TIMED_OUT:
      return Errors.COORDINATOR_NOT_AVAILABLE;
    case Errors.UNKNOWN_TOPIC_OR_PARTITION:
      return ofCoordinator;
    default:
      return Errors.UNKNOWN_SERVER_ERROR;
  }
}
