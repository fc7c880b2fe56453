/**
 * The interface through which partition leaders and the group coordinator reach the share
 * coordinator, which can run on any broker (KIP-932).
 */
import type { LeaderEpoch, Offset, Uuid } from '../base/ids';
import type { ErrorCode } from '../protocol/errors';

/** One partition of a topic, as one share group consumes it. */
export interface SharePartitionKey {
  readonly groupId: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

/** The key for FindCoordinator. Its hash selects the partition of `__share_group_state`. */
export const coordinatorKey = ({ groupId, topicId, partition }: SharePartitionKey): string =>
  `${groupId}:${topicId}:${partition}`;

/** The state of the records from `firstOffset` to `lastOffset`, including both. */
export interface StateBatch {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  /** 0 is available, 2 acknowledged, 3 archiving and 4 archived. */
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

export interface StoredState {
  readonly stateEpoch: number;
  /** -1 if the leader must choose it by `share.auto.offset.reset`. */
  readonly startOffset: Offset;
  /** In ascending order and without overlaps. The records between them are available. */
  readonly stateBatches: readonly StateBatch[];
}

export interface StateChange {
  /** As `read` returned it. */
  readonly stateEpoch: number;
  readonly leaderEpoch: LeaderEpoch;
  /** The stored start offset never decreases. */
  readonly startOffset: Offset;
  /** How many records above the start offset are acknowledged or archived. */
  readonly deliveryCompleteCount: number;
  /** Only what changed. For each record the higher count wins, and then the higher state. */
  readonly stateBatches: readonly StateBatch[];
}

/** The start offset and the count are -1 while they are unknown. */
export type StateSummary = Omit<StateChange, 'stateBatches'>;

export interface PersisterError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

/** Use `'errorCode' in result` to detect an error. */
export type Persisted<Result = { readonly isStored: true }> = Result | PersisterError;

/**
 * The share coordinator cannot tell whether a request to initialize or delete is outdated. So the
 * persister calls this before each retry, and fails with NOT_COORDINATOR if it may not retry.
 */
export type MayRetry = () => Promise<boolean>;

/**
 * No method rejects. Each resolves when the result is replicated. It retries for a limited time
 * while the coordinator moves, loads or cannot be reached, and then resolves with the last error.
 * After such an error, a change may or may not be stored. Calls for one key take effect in order.
 */
export interface Persister {
  /** Clears all record states. FENCED_STATE_EPOCH if the stored epoch is higher. */
  initialize(
    key: SharePartitionKey,
    stateEpoch: number,
    startOffset: Offset,
    mayRetry?: MayRetry,
  ): Promise<Persisted>;
  /**
   * Also fences leaders with older epochs. INVALID_REQUEST if the key is not initialized,
   * FENCED_LEADER_EPOCH if a newer leader has read the state.
   */
  read(key: SharePartitionKey, leaderEpoch: LeaderEpoch): Promise<Persisted<StoredState>>;
  /** Fails like `read`, and with FENCED_STATE_EPOCH if the key was initialized again. */
  write(key: SharePartitionKey, change: StateChange): Promise<Persisted>;
  /** Succeeds if the key has no state. */
  delete(key: SharePartitionKey, mayRetry?: MayRetry): Promise<Persisted>;
  /** A key without state has the start offset -1. */
  readSummary(key: SharePartitionKey): Promise<Persisted<StateSummary>>;
}

export interface SummaryReader {
  /** Like `Persister.readSummary` for each key, but with only a few requests in flight. */
  readSummaries(keys: readonly SharePartitionKey[]): Promise<readonly Persisted<StateSummary>[]>;
}

/** Records that a share group could not process, with their delivery count. */
export interface DeadLetterRange {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  readonly deliveryCount: number;
  readonly cause: 'rejected' | 'delivery-limit';
}

/** Writes records that a group could not process to its dead-letter topic (KIP-1191). */
export interface DeadLetters {
  /** Whether `share.version` is 2 or higher and the group names a dead-letter topic. */
  isEnabled(groupId: string): boolean;
  /**
   * Call it on the partition's leader, after `archiving` is stored and before `archived` is. If a
   * record cannot be written, it logs why. It rejects only after a bug, which stops the node.
   */
  write(key: SharePartitionKey, ranges: readonly DeadLetterRange[]): Promise<void>;
}
