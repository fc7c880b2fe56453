/** Replays the records of one partition of `__share_group_state`, with the same result as Kafka. */
import type { LeaderEpoch, Offset } from '../../base/ids';
import type { MessageOf } from '../../protocol/api';
import type { ReplayedAt, State } from '../../state-machine/machine';
import type { RecordOf } from '../../state-machine/record-codec';
import { coordinatorKey, type SharePartitionKey } from '../persister';
import type { SHARE_RECORDS } from './records';
import { mergeBatches } from './state-batches';

export type ShareRecord = RecordOf<typeof SHARE_RECORDS>;
export type Snapshot = MessageOf<typeof SHARE_RECORDS.ShareSnapshot.value>;
export type Update = MessageOf<typeof SHARE_RECORDS.ShareUpdate.value>;

export interface StoredPartition {
  readonly key: SharePartitionKey;
  /** The last snapshot, with all later updates. */
  readonly value: Snapshot;
  /** The log must keep this record and all after it. */
  readonly snapshotOffset: Offset;
  readonly updatesSinceSnapshot: number;
  /** Older leaders are fenced. Initializing sets the epoch in `value` to 0, but not this one. */
  readonly highestLeaderEpoch: LeaderEpoch;
}

export class ShareState implements State<ShareRecord> {
  /** In the order of their last snapshots. */
  readonly #partitions = new Map<string, StoredPartition>();
  /** The offset of the newest record; -1 if the log is empty. */
  lastOffset: Offset = -1;

  get(key: SharePartitionKey): StoredPartition | undefined {
    return this.#partitions.get(coordinatorKey(key));
  }

  /** The one with the oldest snapshot comes first. */
  partitions(): IterableIterator<StoredPartition> {
    return this.#partitions.values();
  }

  /** The records before this offset are outdated. */
  get firstNeededOffset(): Offset {
    const [oldest] = this.partitions();
    return oldest?.snapshotOffset ?? this.lastOffset + 1;
  }

  /** Whether the log could be shorter if each share partition got a new snapshot. */
  get canShrink(): boolean {
    return this.lastOffset + 1 - this.firstNeededOffset > this.#partitions.size;
  }

  replay({ type, key, value }: ShareRecord, { offset }: ReplayedAt): void {
    this.lastOffset = offset;
    const id = coordinatorKey(key);
    const stored = this.#partitions.get(id);
    if (type === 'ShareSnapshot') this.#partitions.delete(id);
    if (value === null) return;
    const highestLeaderEpoch = Math.max(stored?.highestLeaderEpoch ?? -1, value.leaderEpoch);
    if (type === 'ShareSnapshot') {
      this.#partitions.set(id, {
        key,
        value: { ...value, stateBatches: mergeBatches([], value.stateBatches, value.startOffset) },
        snapshotOffset: offset,
        updatesSinceSnapshot: 0,
        highestLeaderEpoch,
      });
    } else if (stored !== undefined) {
      // A pruned log can begin with updates whose snapshot is gone. A newer one follows them.
      this.#partitions.set(id, {
        key: stored.key,
        value: withUpdate(stored.value, value),
        snapshotOffset: stored.snapshotOffset,
        updatesSinceSnapshot: stored.updatesSinceSnapshot + 1,
        highestLeaderEpoch,
      });
    }
  }

  /** No transaction writes to this topic. */
  replayMarker(): void {}
}

/** In an update, -1 leaves the start offset or the leader epoch as it is. */
export function withUpdate(snapshot: Snapshot, update: Update): Snapshot {
  const startOffset = update.startOffset === -1 ? snapshot.startOffset : update.startOffset;
  return {
    ...snapshot,
    leaderEpoch: update.leaderEpoch === -1 ? snapshot.leaderEpoch : update.leaderEpoch,
    startOffset,
    deliveryCompleteCount: update.deliveryCompleteCount,
    stateBatches: mergeBatches(snapshot.stateBatches, update.stateBatches, startOffset),
  };
}
