/** What a `RaftClient`'s listener receives: committed records, snapshots and leader changes. */
import type { LeaderEpoch, NodeId, Offset } from '../base/ids';
import type { WallMs } from '../base/times';

/** Converts the listener's records to bytes and back. This module does not know their format. */
export interface RecordSerde<R> {
  /** The value of one record in the log, including the frame version. */
  encode(record: R): Uint8Array;
  /** Throws for a record that this release does not know. The node then stops. */
  decode(value: Uint8Array): R;
}

/** A committed batch. Control batches (leader changes, voters) have no records here. */
export interface CommittedBatch<R> {
  readonly baseOffset: Offset;
  /** Inclusive. */
  readonly lastOffset: Offset;
  readonly epoch: LeaderEpoch;
  readonly appendTimestampMs: WallMs;
  /** Size in the log. It determines when the next snapshot is due. */
  readonly sizeBytes: number;
  readonly records: readonly R[];
}

export interface LoadedSnapshot<R> {
  /** Exclusive. */
  readonly endOffset: Offset;
  readonly epoch: LeaderEpoch;
  readonly lastContainedLogTimestampMs: WallMs;
  /** Must be read within the call to `handleLoadSnapshot`. */
  readonly batches: Iterable<readonly R[]>;
}

export interface LeaderAndEpoch {
  /** Undefined while no leader is known. */
  readonly leaderId: NodeId | undefined;
  readonly epoch: LeaderEpoch;
  /** This node leads, and the listener has received all records of earlier epochs. */
  readonly isSelf: boolean;
}

/**
 * Called in the order of the log, never from within a call to `RaftClient`. An error that a method
 * throws makes this node leave the quorum.
 */
export interface RaftListener<R> {
  /** Receives each committed batch once, including those that this node appended. */
  handleCommit(batches: readonly CommittedBatch<R>[]): void;
  /** The snapshot replaces everything received so far. */
  handleLoadSnapshot(snapshot: LoadedSnapshot<R>): void;
  /**
   * Called once after startup, when the listener has received everything that was committed when
   * this node reached the leader. Everything before may be outdated.
   */
  handleCaughtUp(): void;
  /** This node may append from the call with `isSelf` until the next call. */
  handleLeaderChange(leader: LeaderAndEpoch): void;
  /** The high watermark (exclusive) has advanced. Called after `handleCommit` for the records. */
  handleHighWatermark(highWatermark: Offset): void;
  /**
   * Returns the records for a new snapshot: the state exactly as of the last received batch, with
   * metadata.version first. They are read later and slice by slice, so the state must be immutable.
   * Undefined if no snapshot is possible now, because a metadata transaction is open.
   */
  snapshotRecords(): Iterable<readonly R[]> | undefined;
  /** This node left the quorum: its log directory failed, or a committed record is unreadable. */
  handleFailure(error: Error): void;
}

/** The offsets of appended records. */
export interface Appended {
  readonly baseOffset: Offset;
  /** Inclusive. */
  readonly lastOffset: Offset;
}

/** Thrown by `RaftClient.append` if this node does not lead this epoch. */
export class NotLeaderError extends Error {
  override readonly name = 'NotLeaderError';
}

/** Thrown by `RaftClient.append` if a batch would exceed 8 MiB. */
export class BatchTooLargeError extends Error {
  override readonly name = 'BatchTooLargeError';
}
