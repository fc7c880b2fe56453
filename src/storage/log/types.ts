/** Parameters and results of the methods of `Log`. */
import type { LeaderEpoch, Offset, TopicPartition } from '../../base/ids';
import type { FileSlice } from '../segment/data-file';
import type { LogSettings } from '../settings';

export type { AppendOptions } from '../producers/append-info';
export type { AbortedTransaction } from '../producers/ongoing-transactions';
export type { ActiveProducer } from '../producers/state-manager';
export type { VerificationGuard, VerificationRequest } from '../producers/verification';
export type { FileSlice } from '../segment/data-file';

/**
 * Who appends as leader. For `client`, the log checks duplicates, producer epochs and sequences.
 * For `coordinator` (records and markers of group and transaction coordinators), only epochs.
 */
export type AppendOrigin = 'client' | 'coordinator';

export type AppendResult =
  | {
      /** For a duplicate, the other fields describe the batch that was appended first. */
      readonly outcome: 'appended' | 'duplicate';
      readonly baseOffset: Offset;
      /** Inclusive. */
      readonly lastOffset: Offset;
      /** -1 if no record has a timestamp. */
      readonly maxTimestamp: number;
    }
  | {
      /** Nothing was appended. */
      readonly outcome: 'rejected';
      /**
       * OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE,
       * TRANSACTION_COORDINATOR_FENCED, or RECORD_LIST_TOO_LARGE (larger than `segment.bytes`).
       */
      readonly errorCode: number;
      readonly message: string;
    };

export interface LogRead {
  /** Complete batches. Undefined if there are none. The caller must release it. */
  readonly slice: FileSlice | undefined;
  /** 0 without a slice. */
  readonly sizeInBytes: number;
  /**
   * Of the first batch. Can be lower than the requested offset, because a batch is read completely.
   * Without a slice it is the requested offset.
   */
  readonly baseOffset: Offset;
  /** Where the next read should start. */
  readonly nextOffset: Offset;
  /** There is no slice because the first batch is larger than `maxBytes`. */
  readonly isFirstBatchTooLarge: boolean;
}

/** A read whose bytes are in memory. */
export interface BytesRead {
  readonly bytes: Buffer;
  readonly baseOffset: Offset;
  readonly nextOffset: Offset;
}

export interface ReadOptions {
  readonly maxBytes: number;
  /** Exclusive: the high watermark, the last stable offset or (default) the end offset. */
  readonly until?: Offset;
  /** Return the first batch even if it is larger than `maxBytes` (KIP-74). */
  readonly atLeastOneBatch?: boolean;
}

/** With two positions in the same segment a caller can calculate the bytes between them. */
export interface LogPosition {
  /** The base offset of the segment. */
  readonly segment: Offset;
  readonly position: number;
}

/** A result of ListOffsets. */
export interface OffsetAndTimestamp {
  readonly offset: Offset;
  /** -1 if the request was for a special timestamp. */
  readonly timestamp: number;
  /** -1 if unknown. */
  readonly leaderEpoch: LeaderEpoch;
  /**
   * The search stopped at a batch that is too costly to read on the event loop, and `offset` is the
   * first one that it would check. `findRecordTask` finishes the search in this batch.
   */
  readonly unfinished?: RecordSearch;
}

/** Looks for the first record at or after `from` with a timestamp of at least `timestamp`. */
export interface RecordSearch {
  /** One batch. */
  readonly bytes: Uint8Array;
  readonly timestamp: number;
  readonly from: Offset;
  /** `max.decompressed.message.bytes` */
  readonly maxRecordBytes: number;
}

/** The special timestamps of ListOffsets. */
export const LATEST_TIMESTAMP = -1;
export const EARLIEST_TIMESTAMP = -2;
export const MAX_TIMESTAMP = -3;
export const EARLIEST_LOCAL_TIMESTAMP = -4;
export const LATEST_TIERED_TIMESTAMP = -5;
export const EARLIEST_PENDING_UPLOAD_TIMESTAMP = -6;

export interface EpochAndEndOffset {
  readonly epoch: LeaderEpoch;
  /** Exclusive. */
  readonly endOffset: Offset;
}

/** The owner of a log: a partition, or raft. Never called from within a call to the log. */
export interface LogListener {
  /** `flushedEndOffset` has increased, or `reportedEndOffset` after a write on another thread. */
  flushed?(): void;
  /** Retention has increased the start offset. */
  startOffsetIncreased?(): void;
  /** The log directory went offline. Every further call throws StorageError. */
  failed?(error: Error): void;
}

/** How to open an existing log. The offsets are from the checkpoints, or 0. */
export interface LogOptions extends TopicPartition {
  /** The partition's directory. */
  readonly path: string;
  readonly settings: LogSettings;
  /** Everything below this offset is durable. With 0, recovery checks the whole log. */
  readonly recoveryPoint: Offset;
  readonly startOffset: Offset;
  readonly highWatermark: Offset;
  /** Undefined if no compaction of the log has ever begun. */
  readonly firstDirtyOffset?: Offset | undefined;
  /** The broker was shut down cleanly, so no recovery is needed. */
  readonly isClean: boolean;
  /** See `RecoveryOptions.isCheckpointMissing`. */
  readonly isCheckpointMissing?: boolean;
  /** See `RecoveryOptions.isMoved`. */
  readonly isMoved?: boolean;
}
