/**
 * Loads and writes the state of one share partition for its leader, and knows whether the leader
 * can still trust its copy in memory. That copy can be out of date in two ways, and the leader is
 * not notified of either:
 *
 * - An operator has reset or deleted the stored state. `confirm` compares it with ours.
 * - Another broker has taken over. `isLeadershipProven` requires a write that the coordinator has
 *   accepted.
 */
import type { LeaderEpoch, Offset } from '../../base/ids';
import type { Clock, Logger, Offload } from '../../platform/platform';
import { type ErrorCode, Errors, errorName } from '../../protocol/errors';
import type { Partition } from '../../replication/partition/partition';
import type {
  Persisted,
  Persister,
  PersisterError,
  SharePartitionKey,
  StateChange,
  StateSummary,
  StoredState,
} from '../../share/persister';
import { chooseStartOffset } from './log-reads';

/** How long a response of the coordinator proves that nobody has replaced the stored state. */
export const CONFIRMED_FOR_MS = 1000;

export interface StateStoreContext {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly offload: Offload;
  readonly persister: Persister;
  /** A logical clock: increases with each call, to order two events. */
  nextTick(): number;
  /** Whether the cluster has another broker, which could have taken over a partition. */
  hasOtherBrokers(): boolean;
  /** Asks the controller whether this is still the partition's leader epoch. False if in doubt. */
  isCurrentLeader(key: SharePartitionKey, leaderEpoch: LeaderEpoch): Promise<boolean>;
}

export type RecordChanges = Omit<StateChange, 'stateEpoch' | 'leaderEpoch'>;

export interface Failure {
  /** The error code for the client. */
  readonly errorCode: ErrorCode;
  /** Set if the copy in memory is stale. */
  readonly outdated?: 'deposed' | 'replaced';
}

const DEPOSED: Failure = { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, outdated: 'deposed' };
const REPLACED: Failure = { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, outdated: 'replaced' };
const CLOSED: Failure = { errorCode: Errors.NOT_LEADER_OR_FOLLOWER };

export class StateStore {
  /** The coordinator fences leaders with this epoch. */
  readonly #leaderEpoch: LeaderEpoch;
  #stateEpoch = 0;
  /** The latest write that has succeeded, and when it started. */
  #stored = { tick: 0, startOffset: -1, deliveryCompleteCount: 0 };
  /** When the latest write and the latest read started. */
  #sentTick = 0;
  #readTick = 0;
  /** The highest start offset that may be stored: a write without a response can have succeeded. */
  #sentOffset: Offset = -1;
  #confirmation: 'valid' | 'asking' | 'failed' = 'valid';
  #confirmedAtMs = -Infinity;
  #isClosed = false;

  constructor(
    private readonly key: SharePartitionKey,
    private readonly partition: Partition,
    private readonly context: StateStoreContext,
  ) {
    this.#leaderEpoch = partition.leaderEpoch;
  }

  /** The stored start offset is at least this one. */
  get startOffset(): Offset {
    return this.#stored.startOffset;
  }

  /** The leader may deliver records only while this is `valid`. */
  get confirmation(): 'valid' | 'asking' | 'failed' {
    return this.#confirmation;
  }

  get isConfirmationOld(): boolean {
    return this.context.clock.monotonicMs() - this.#confirmedAtMs > CONFIRMED_FOR_MS;
  }

  /**
   * A deposed leader may not know yet that its successor has confirmed acknowledgements, but the
   * coordinator already rejects its writes. So a fetch that arrived at `tick` gets records only
   * after a write that started later has succeeded. The write of its own acknowledgements counts.
   */
  isLeadershipProven(tick: number): boolean {
    return this.#stored.tick > tick || !this.context.hasOtherBrokers();
  }

  hasSentSince(tick: number): boolean {
    return this.#sentTick > tick;
  }

  /** A write detects a replaced state just as well as a read does. */
  hasContactedSince(tick: number): boolean {
    return this.#readTick > tick || this.hasSentSince(tick);
  }

  /** Work that is in progress ends with a failure, and sends nothing more. */
  close(): void {
    this.#isClosed = true;
  }

  /** Reads the state, and fences all former leaders. A new group gets its start offset here. */
  async load(offsetReset: string): Promise<StoredState | Failure> {
    const askedAtMs = this.context.clock.monotonicMs();
    this.#readTick = this.context.nextTick();
    const stored = await this.context.persister.read(this.key, this.#leaderEpoch);
    if (this.#isClosed) return CLOSED;
    if ('errorCode' in stored) return this.#failure('read', stored);
    this.#stateEpoch = stored.stateEpoch;
    let state = await this.#truncateToLogEnd(stored);
    if (!('errorCode' in state) && state.startOffset < 0) {
      state = await this.#chooseStart(state, offsetReset);
    }
    if ('errorCode' in state) return state;
    this.#stored.startOffset = state.startOffset;
    this.#sentOffset = state.startOffset;
    this.#confirmedAtMs = askedAtMs;
    return state;
  }

  /** Asks the coordinator whether the stored state still matches the copy in memory. */
  confirm(): Promise<Failure | undefined> {
    this.#confirmation = 'asking';
    return this.#compareWithStored();
  }

  /** One write at a time. After a failure, the change may or may not be stored. */
  async write(change: RecordChanges): Promise<Failure | undefined> {
    const tick = this.context.nextTick();
    this.#sentTick = tick;
    // The coordinator would accept this write for a new group with the same id. A local coordinator
    // has called `confirm` for that group.
    if (this.isConfirmationOld && this.context.hasOtherBrokers()) {
      const failure = await this.#compareWithStored();
      if (failure !== undefined) return failure;
    }
    if (this.#isClosed) return CLOSED;
    const { startOffset, deliveryCompleteCount } = change;
    const sentAtMs = this.context.clock.monotonicMs();
    this.#sentOffset = Math.max(this.#sentOffset, startOffset);
    const result = await this.#send(change);
    if ('errorCode' in result) return this.#failure('written', result);
    this.#stored = { tick, startOffset, deliveryCompleteCount };
    this.#confirmedAtMs = sentAtMs;
    return undefined;
  }

  /** Stores the choice. Otherwise the next load would choose again, and could skip records. */
  async #chooseStart(state: StoredState, offsetReset: string): Promise<StoredState | Failure> {
    const chosen = await chooseStartOffset(this.partition, offsetReset, this.context);
    if (this.#isClosed) return CLOSED;
    if (chosen.kind === 'rejected') return { errorCode: chosen.errorCode as ErrorCode };
    const startOffset = chosen.value;
    const result = await this.#send({ startOffset, deliveryCompleteCount: 0, stateBatches: [] });
    return 'errorCode' in result ? this.#failure('written', result) : { ...state, startOffset };
  }

  /**
   * A power failure or an unclean election can shorten the log. New records then get offsets that
   * the group has finished already, and it would skip them. Only initializing removes such states.
   */
  async #truncateToLogEnd(stored: StoredState): Promise<StoredState | Failure> {
    const { endOffset, isLeader, topic, index: partition } = this.partition;
    const storedEnd = Math.max(
      stored.startOffset,
      (stored.stateBatches.at(-1)?.lastOffset ?? -1) + 1,
    );
    if (storedEnd <= endOffset || !isLeader) return stored;
    const { logger, persister, hasOtherBrokers } = this.context;
    const rejection = hasOtherBrokers() ? await this.#checkBeforeTruncation(stored) : undefined;
    if (rejection !== undefined) return rejection;
    if (this.#isClosed) return CLOSED;
    const fields = { groupId: this.key.groupId, topic, partition, endOffset, storedEnd };
    logger.warnOncePerMinute(
      'share group was ahead of the log, and is reset to its end',
      fields,
      topic,
    );
    const startOffset = Math.min(stored.startOffset, endOffset);
    const stateBatches = stored.stateBatches
      .filter(({ firstOffset }) => firstOffset < endOffset)
      .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, endOffset - 1) }));
    let result = await persister.initialize(this.key, stored.stateEpoch, startOffset);
    if (!('errorCode' in result)) {
      result = await this.#send({ startOffset, deliveryCompleteCount: 0, stateBatches });
    }
    if ('errorCode' in result) return this.#failure('written', result);
    return { ...stored, startOffset, stateBatches };
  }

  async #checkBeforeTruncation({
    stateEpoch,
    startOffset,
  }: StoredState): Promise<Failure | undefined> {
    // The offset may come from a successor with a longer log. It fences us only when it reads.
    if (!(await this.context.isCurrentLeader(this.key, this.#leaderEpoch))) return DEPOSED;
    // That can take long, and initializing would bring back a state that was deleted meanwhile.
    const now = await this.context.persister.readSummary(this.key);
    if ('errorCode' in now) return this.#failure('read', now);
    return now.stateEpoch === stateEpoch && now.startOffset === startOffset ? undefined : REPLACED;
  }

  async #compareWithStored(): Promise<Failure | undefined> {
    const before = this.#stored;
    const askedAtMs = this.context.clock.monotonicMs();
    this.#readTick = this.context.nextTick();
    const summary = await this.context.persister.readSummary(this.key);
    if ('errorCode' in summary) return this.#failure('read', summary);
    if (summary.leaderEpoch > this.partition.leaderEpoch) return DEPOSED;
    if (summary.stateEpoch !== this.#stateEpoch) return REPLACED;
    // A group that was deleted and created again can have the same state epoch as before.
    if (isBehind(summary, before) || summary.startOffset > this.#sentOffset) return REPLACED;
    this.#confirmation = 'valid';
    this.#confirmedAtMs = askedAtMs;
    return undefined;
  }

  #send(change: RecordChanges): Promise<Persisted> {
    const epochs = { stateEpoch: this.#stateEpoch, leaderEpoch: this.#leaderEpoch };
    return this.context.persister.write(this.key, { ...epochs, ...change });
  }

  #failure(action: 'read' | 'written', { errorCode, errorMessage }: PersisterError): Failure {
    if (this.#isClosed) return failureOf(errorCode);
    this.#confirmation = 'failed';
    const { topic, index: partition } = this.partition;
    const error = errorName(errorCode);
    const fields = { groupId: this.key.groupId, topic, partition, error, errorMessage };
    const event = `the state of a share partition could not be ${action}`;
    this.context.logger.warnOncePerMinute(event, fields, error);
    return failureOf(errorCode);
  }
}

type Progress = Pick<StateSummary, 'startOffset' | 'deliveryCompleteCount'>;

function isBehind({ startOffset, deliveryCompleteCount: count }: Progress, other: Progress) {
  if (startOffset !== other.startOffset) return startOffset < other.startOffset;
  const isCountKnown = count >= 0;
  return isCountKnown && count < other.deliveryCompleteCount;
}

function failureOf(ofCoordinator: ErrorCode): Failure {
  switch (ofCoordinator) {
    case Errors.FENCED_LEADER_EPOCH:
      return DEPOSED;
    // An operator has reset the offsets, or has deleted them, the group or the topic.
    case Errors.FENCED_STATE_EPOCH:
      return REPLACED;
    case Errors.INVALID_REQUEST:
    case Errors.GROUP_ID_NOT_FOUND:
      return { ...REPLACED, errorCode: Errors.UNKNOWN_SERVER_ERROR };
    case Errors.UNKNOWN_TOPIC_OR_PARTITION:
      return { ...REPLACED, errorCode: ofCoordinator };
    case Errors.NOT_COORDINATOR:
    case Errors.COORDINATOR_NOT_AVAILABLE:
    case Errors.COORDINATOR_LOAD_IN_PROGRESS:
    case Errors.NETWORK_EXCEPTION:
    case Errors.REQUEST_TIMED_OUT:
      return { errorCode: Errors.COORDINATOR_NOT_AVAILABLE };
    default:
      return { errorCode: Errors.UNKNOWN_SERVER_ERROR };
  }
}
