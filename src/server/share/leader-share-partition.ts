/**
 * A share partition that this broker leads. It connects the states of the records to the log, the
 * share coordinator (`StateStore`), the clock and the fetches that wait.
 *
 * A `tick` comes from the logical clock `nextTick`. Each fetch and each request to the coordinator
 * takes one, which shows whether the coordinator was asked after the fetch arrived.
 */
import { deferred } from '../../base/deferred';
import type { LeaderEpoch, Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import type { Timer } from '../../platform/platform';
import { type ErrorCode, Errors } from '../../protocol/errors';
import type { Partition } from '../../replication/partition/partition';
import { Change } from '../../replication/purgatory';
import type { Acknowledgement, OffsetRange } from '../../share/acknowledgements';
import type { DeadLetterRange, DeadLetters, SharePartitionKey } from '../../share/persister';
import type { ShareRules } from '../../share/rules';
import {
  type AcquiredRecords,
  type AcquireRequest,
  SharePartition,
} from '../../share/share-partition';
import { loadForRead } from '../../storage/log/load';
import type { FileSlice } from '../../storage/log/log';
import type { Counters } from '../counters';
import { readSpans } from './log-reads';
import {
  type Failure,
  type RecordChanges,
  StateStore,
  type StateStoreContext,
} from './state-store';
import { WaitingFetches } from './waiting-fetches';

/** A fetch usually acquires less. The connection loads the rest when it sends it. */
const LOADED_BYTES = 1024 * 1024;
/** With more ranges, each step from the acknowledgement to the end of its write gets a turn. */
export const MAX_BATCHES_IN_SAME_TURN = 1000;

export interface SharePartitionContext extends StateStoreContext {
  readonly counters: Counters;
  readonly deadLetters: DeadLetters;
  rulesOf(groupId: string): ShareRules;
  onClosed(partition: LeaderSharePartition): void;
  onGivenUp(key: SharePartitionKey, records: OffsetRange): void;
  /** Called on an unexpected error, which is a bug. */
  failed(error: unknown): void;
}

export interface AcquireLimit {
  /** The tick at which the fetch arrived. */
  readonly tick: number;
  readonly maxBytes: number;
  readonly atLeastOneBatch: boolean;
}

export interface Delivery {
  readonly acquiredRecords: readonly AcquiredRecords[];
  /** The batches from the first acquired record to the last. The caller must release the slice. */
  readonly records: FileSlice | undefined;
}

/** The bytes that a fetch waits for, and the most that one partition may provide. */
export interface ByteLimits {
  readonly minBytes: number;
  readonly maxBytes: number;
}

export class LeaderSharePartition {
  readonly waiting: WaitingFetches;
  /** Undefined while the state loads, and after `close`. */
  records: SharePartition | undefined;
  /** Set by `close`. NONE means that a fetch should load the partition again. */
  closedWith: ErrorCode | undefined;

  readonly #store: StateStore;
  /** The members whose sessions use this partition. Without any, it is dropped from memory. */
  readonly #members = new Set<string>();
  #latestLeaderEpoch: LeaderEpoch;
  #isWriting = false;
  /** Whether the batches that `acquire` reads next are in the page cache. */
  #disk: 'unknown' | 'loading' | 'loaded' = 'unknown';
  /** Acknowledgements that arrive during a write share the next one. */
  #nextWrite: ReturnType<typeof deferred<ErrorCode>> | undefined;
  readonly #tasks = new Set<Promise<void>>();
  #lockTimer: Timer | undefined;
  #lockTimerAtMs = Infinity;
  readonly #stopListening: () => void;

  constructor(
    readonly key: SharePartitionKey,
    readonly partition: Partition,
    private readonly context: SharePartitionContext,
  ) {
    this.#store = new StateStore(key, partition, context);
    this.#latestLeaderEpoch = partition.leaderEpoch;
    const hasRecords = () => this.#nextOffset(this.rules) !== undefined;
    this.waiting = new WaitingFetches(context.clock, hasRecords);
    const always = Change.role | Change.logStart;
    const readable = Change.highWatermark | Change.lastStable;
    this.#stopListening = partition.watchers.addListener(
      (changes) => ((changes & always) === 0 ? this.waiting.wake() : this.#onPartitionChanged()),
      (changes) => (changes & (this.waiting.isEmpty ? always : always | readable)) !== 0,
    );
    this.#run(this.#load());
  }

  get rules(): ShareRules {
    return this.context.rulesOf(this.key.groupId);
  }

  /** Whether members can acquire records now, if there are any. */
  get isReady(): boolean {
    return this.records !== undefined && this.#store.confirmation === 'valid';
  }

  /** No load, write or dead letter is in progress. */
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
    const { isConfirmationOld, confirmation } = this.#store;
    if (isNew || isConfirmationOld || confirmation === 'failed') this.confirm();
  }

  /** The member's session has ended, or no longer has the partition. Releases its records. */
  leave(memberId: string): void {
    this.#members.delete(memberId);
    this.records?.release(memberId, this.rules);
    this.#afterChange();
    this.waiting.wake();
    this.#closeIfUnused();
  }

  /** Delivers nothing until the coordinator has confirmed that the stored state is unchanged. */
  confirm(): void {
    if (this.records === undefined || this.#store.confirmation === 'asking') return;
    this.#run(this.#confirm());
  }

  /** Like `confirm`, unless the coordinator was queried after `tick` or reports resets itself. */
  confirmSince(tick: number): void {
    if (this.context.hasOtherBrokers() && !this.#store.hasContactedSince(tick)) this.confirm();
  }

  /** Whether a fetch from `tick` waits only for the coordinator or the disk, not for records. */
  isPreparing(tick: number, rules: ShareRules): boolean {
    if (this.closedWith !== undefined || this.#store.confirmation === 'failed') return false;
    if (this.#disk === 'loading') return true;
    return (
      !this.isReady ||
      (!this.#store.isLeadershipProven(tick) && this.#nextOffset(rules) !== undefined)
    );
  }

  /** Whether members could get records if the log had some. */
  hasRoom(rules: ShareRules): boolean {
    return this.records?.nextOffset(rules) !== Infinity;
  }

  /** About how many bytes a fetch that arrived at `tick` could get now. */
  availableBytes(tick: number, { minBytes, maxBytes }: ByteLimits, rules: ShareRules): number {
    const from = this.#nextOffset(rules);
    if (from === undefined) return 0;
    if (!this.#store.isLeadershipProven(tick)) {
      if (!this.#store.hasSentSince(tick)) void this.#requestWrite();
      return 0;
    }
    if (this.#waitsForDisk(from)) return 0;
    if (minBytes <= 1) return 1;
    return this.partition.readableBytes({
      fetchOffset: BigInt(from),
      leaderEpoch: -1,
      lastFetchedEpoch: -1,
      isLeaderRequired: true,
      minBytes,
      maxBytes,
      upTo: rules.isReadCommitted ? 'last-stable' : 'high-watermark',
    });
  }

  /** Undefined if the member gets no records. Throws StorageError or CorruptLogError. */
  acquire(request: AcquireRequest, limit: AcquireLimit, rules: ShareRules): Delivery | undefined {
    const from = this.#nextOffset(rules);
    const { records } = this;
    const { log } = this.partition;
    if (from === undefined || records === undefined || log === undefined) return undefined;
    if (!this.#store.isLeadershipProven(limit.tick) || this.#waitsForDisk(from)) return undefined;
    this.#disk = 'unknown';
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
      if (spans.length > 0) this.waiting.wakeInNextTurn();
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
    if (records.acknowledge(memberId, acknowledgements, rules, nowMs)) {
      return this.#requestWrite(acknowledgements.length > MAX_BATCHES_IN_SAME_TURN);
    }
    // Offsets below the start offset succeed, and so they must stay below it after a crash.
    if (this.#store.startOffset < records.startOffset) return this.#requestWrite();
    this.#afterChange();
    return Errors.NONE;
  }

  /** Moves lock deadlines earlier, for `advanceTime`. Resolves when expirations are stored. */
  async ageLocks(byMs: number): Promise<void> {
    this.records?.ageLocks(byMs);
    this.#expireLocks();
    while (!this.isIdle) await Promise.all(this.#tasks);
  }

  /**
   * Drops the state without storing anything. Waiting requests end with the error. `Errors.NONE`
   * means that the state may be outdated, so a waiting fetch loads the partition again.
   */
  close(errorCode: ErrorCode): void {
    if (this.closedWith !== undefined) return;
    this.closedWith = errorCode;
    this.records = undefined;
    this.#store.close();
    this.#stopListening();
    this.#lockTimer?.cancel();
    this.#nextWrite?.resolve(errorCode === Errors.NONE ? Errors.NOT_LEADER_OR_FOLLOWER : errorCode);
    this.context.onClosed(this);
    this.waiting.wakeAll();
  }

  async #load(): Promise<void> {
    const state = await this.#store.load(this.rules.offsetReset);
    if (this.closedWith !== undefined) return;
    if ('errorCode' in state) return this.close(state.errorCode);
    this.records = new SharePartition(state.startOffset, state.stateBatches, this.rules, (given) =>
      this.context.onGivenUp(this.key, given),
    );
    this.#onPartitionChanged();
    this.waiting.wakeAll();
  }

  async #confirm(): Promise<void> {
    const failure = await this.#store.confirm();
    if (failure === undefined) this.waiting.wakeAll();
    else this.#closeIfOutdated(failure);
  }

  #closeIfOutdated({ outdated }: Failure): void {
    if (outdated === 'deposed') this.close(Errors.NOT_LEADER_OR_FOLLOWER);
    if (outdated === 'replaced') this.close(Errors.NONE);
  }

  #onPartitionChanged(): void {
    this.checkLeader();
    this.records?.skipTo(this.partition.startOffset);
    this.#afterChange();
    this.waiting.wake();
  }

  /** Starts to load the records if they may be missing from the page cache. */
  #waitsForDisk(from: Offset): boolean {
    const { log } = this.partition;
    if (this.#disk !== 'unknown' || log === undefined) return this.#disk === 'loading';
    const loading = loadForRead(log, from, LOADED_BYTES);
    if (loading === undefined) return false;
    this.#disk = 'loading';
    this.#run(
      loading.then(() => {
        this.#disk = 'loaded';
        this.waiting.wake();
      }),
    );
    return true;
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
      const dead = records.takeDeadLetterRanges();
      if (dead.length > 0) this.#run(this.#writeDeadLetters(dead));
      const change = records.takeWrite(this.#nextWrite !== undefined);
      if (change !== undefined) this.#run(this.#write(change));
    }
    this.#expireLocksAt(records.nextExpiryMs);
  }

  #expireLocksAt(atMs: number): void {
    // A timer that fires too early costs less than a new timer for each acknowledgement.
    if (atMs >= this.#lockTimerAtMs) return;
    const { clock } = this.context;
    this.#lockTimer?.cancel();
    this.#lockTimerAtMs = atMs;
    this.#lockTimer = clock.setTimer(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#lockTimerAtMs = Infinity;
      this.#expireLocks();
    });
  }

  #expireLocks(): void {
    const count = this.records?.expireLocks(this.rules, this.context.clock.monotonicMs()) ?? 0;
    this.context.counters.deliveries.lockTimeouts += count;
    this.#afterChange();
    this.waiting.wake();
  }

  async #write(change: RecordChanges): Promise<void> {
    const acknowledged = this.#nextWrite;
    this.#nextWrite = undefined;
    this.#isWriting = true;
    const isLarge = change.stateBatches.length > MAX_BATCHES_IN_SAME_TURN;
    if (isLarge) await nextTurn(this.context.clock);
    const failure = await this.#store.write(change);
    if (isLarge) await nextTurn(this.context.clock);
    this.#isWriting = false;
    acknowledged?.resolve(failure?.errorCode ?? Errors.NONE);
    this.records?.finishWrite(failure === undefined);
    if (failure === undefined) {
      this.#afterChange();
      this.waiting.wake();
    } else {
      this.#closeIfOutdated(failure);
      // The records are locked again, and their locks may have expired during the write.
      this.#expireLocks();
    }
  }

  /**
   * Resolves with the result of the next write that starts. If the turn is used up, one more turn
   * lets other clients in, because `DeliveryRequest` has already left the turn of the request.
   */
  #requestWrite(isTurnUsedUp = false): Promise<ErrorCode> {
    this.#nextWrite ??= deferred<ErrorCode>();
    const { promise } = this.#nextWrite;
    if (isTurnUsedUp) this.#run(nextTurn(this.context.clock).then(() => this.#afterChange()));
    else this.#afterChange();
    return promise;
  }

  async #writeDeadLetters(dead: readonly DeadLetterRange[]): Promise<void> {
    await this.context.deadLetters.write(this.key, dead);
    this.records?.archive(dead);
    this.#afterChange();
    this.waiting.wake();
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
}
