/**
 * Loads a log from its directory (Kafka's LogLoader). After a clean shutdown it trusts the files.
 * After a crash it checks every batch from the segment before the recovery point on, truncates the
 * log at the first invalid batch, and rebuilds indexes, producer state and leader epochs.
 */
import type { Offset } from '../../base/ids';
import type { StorageContext } from '../context';
import { CorruptLogError } from '../errors';
import { CheckpointError } from '../files/checkpoint-file';
import { SEGMENT_SUFFIXES, segmentPath } from '../files/names';
import { decodeEpochs, EPOCH_FILE, LeaderEpochCache } from '../log/leader-epochs';
import { ProducerSnapshots } from '../producers/snapshots';
import { ProducerStateManager } from '../producers/state-manager';
import { LogSegment } from '../segment/segment';
import type { LogSettings } from '../settings';
import { type DirContents, finishInterruptedChanges } from './interrupted-changes';
import { rebuildProducerState } from './producer-recovery';
import { SegmentRecovery } from './segment-recovery';

/** How many bytes to process between two yields. */
const CHUNK_BYTES = 1024 * 1024;

/** The smallest `segment.index.bytes` that is used in practice. */
const KAFKA_INDEX_BYTES = 1024;

export interface RecoveryOptions {
  /** The partition's directory, which exists. */
  readonly path: string;
  readonly settings: LogSettings;
  /** From the checkpoint: everything below this offset was durable. */
  readonly recoveryPoint: Offset;
  /** From the checkpoint, or 0. The log starts here or at its first segment if that is higher. */
  readonly startOffset: Offset;
  /** From the checkpoint. Undefined if no compaction of the log has ever begun. */
  readonly firstDirtyOffset?: Offset | undefined;
  /** The recovery points of the directory are lost, so any gap can be from compaction. */
  readonly isCheckpointMissing?: boolean;
  /** The broker was shut down cleanly. */
  readonly isClean: boolean;
  /** This process wrote the files. They are complete, but durable only to the recovery point. */
  readonly isMoved?: boolean;
}

/** Everything that a `Log` starts with. */
export interface LoadedLog {
  readonly segments: readonly LogSegment[];
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerStateManager;
  readonly snapshots: ProducerSnapshots;
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  readonly recoveryPoint: Offset;
  readonly firstDirtyOffset: Offset | undefined;
  /** The partition's directory was just created or renamed, which is not durable yet. */
  readonly isNew: boolean;
}

/** The bytes read since the last step, or the request to sync the partition's directory. */
export type LoadStep = number | 'sync';

/** Throws the disk's errors. */
export function* loadLog(
  context: StorageContext,
  options: RecoveryOptions,
): Generator<LoadStep, LoadedLog> {
  const contents = yield* finishInterruptedChanges(context, options.path);
  return yield* new Recovery(context, options, contents).run();
}

/** The state of a log whose empty directory was just created. */
export function newLogState(
  context: StorageContext,
  path: string,
  settings: LogSettings,
): LoadedLog {
  return {
    segments: [LogSegment.create(context, path, 0, settings)],
    epochs: new LeaderEpochCache(),
    producers: new ProducerStateManager(),
    snapshots: new ProducerSnapshots(context.disk, path, []),
    startOffset: 0,
    endOffset: 0,
    recoveryPoint: 0,
    firstDirtyOffset: undefined,
    isNew: true,
  };
}

class Recovery {
  readonly #context: StorageContext;
  readonly #options: RecoveryOptions;
  readonly #contents: DirContents;
  #segments: LogSegment[];
  #epochs = new LeaderEpochCache();
  readonly #producers = new ProducerStateManager();
  readonly #snapshots: ProducerSnapshots;
  /** Index of the first segment to recover. The earlier ones are trusted. */
  #recoverFrom: number;
  /** Recovering the segments has rebuilt the producer state, too. */
  #hasProducerState = false;
  /** Gaps between segments up to this offset are from compaction. See `#isTailLost`. */
  #gapsAllowedUntil: Offset;
  /** Where the last of these gaps ends. */
  #lastGapEnd: Offset = 0;

  constructor(context: StorageContext, options: RecoveryOptions, contents: DirContents) {
    const { path, settings, isClean, recoveryPoint } = options;
    this.#context = context;
    this.#options = options;
    this.#contents = contents;
    this.#segments = this.#contents.segments.map((baseOffset) =>
      LogSegment.open(context, path, baseOffset, settings),
    );
    this.#snapshots = new ProducerSnapshots(context.disk, path, this.#contents.snapshots);
    const { firstDirtyOffset = 0 } = options;
    this.#gapsAllowedUntil = Math.max(recoveryPoint, firstDirtyOffset);
    const compactedUntil = this.#firstDirtyOffset ?? 0;
    // Kafka keeps these snapshots, with open transactions whose markers it has removed since.
    this.#snapshots.removeWhere((offset) => offset < compactedUntil);
    // A compacted segment is durable with all its indexes, whatever the recovery point says.
    const trusted = Math.max(recoveryPoint, compactedUntil + 1);
    this.#recoverFrom = isClean ? this.#segments.length : this.#indexBefore(trusted);
  }

  *run(): Generator<number, LoadedLog> {
    this.#loadEpochs();
    this.#checkTransactionIndexes();
    yield* this.#rebuildMissingIndexes();
    this.#checkLastBatch();
    const isRecovering = this.#recoverFrom < this.#segments.length;
    if (isRecovering) yield* this.#recoverSegments();
    if (isRecovering && this.#isRecoveryPointWrong()) {
      this.#recoverFrom = 0;
      if (this.#options.firstDirtyOffset === undefined) this.#gapsAllowedUntil = 0;
      yield* this.#recoverSegments();
    }
    // Truncations are not durable yet, so a crash now must recover the same segments again.
    const firstRecovered = this.#segments[this.#recoverFrom]?.baseOffset ?? 0;
    const recoveredFrom = Math.max(firstRecovered, this.#lastGapEnd);
    const endOffset = this.#findEndOffset();
    const startOffset = this.#startOffset;
    this.#epochs.truncateFromEnd(endOffset);
    this.#epochs.truncateFromStart(this.#options.startOffset);
    yield* this.#loadProducerState(startOffset, endOffset);
    const { isMoved = false, recoveryPoint } = this.#options;
    if (isMoved) this.#markUnsyncedFrom(recoveryPoint);
    const durableUntil = isMoved ? recoveryPoint : endOffset;
    this.#segments[this.#segments.length - 1]?.activate();
    return {
      segments: this.#segments,
      epochs: this.#epochs,
      producers: this.#producers,
      snapshots: this.#snapshots,
      startOffset,
      endOffset,
      recoveryPoint: isRecovering ? Math.min(recoveredFrom, endOffset) : durableUntil,
      firstDirtyOffset: this.#firstDirtyOffset,
      isNew: isMoved,
    };
  }

  /** An offset in the active segment is older than a truncation. Then the whole log is dirty. */
  get #firstDirtyOffset(): Offset | undefined {
    const { firstDirtyOffset } = this.#options;
    if (firstDirtyOffset === undefined) return this.#lastGapEnd > 0 ? 0 : undefined;
    return firstDirtyOffset > (this.#segments.at(-1)?.baseOffset ?? 0) ? 0 : firstDirtyOffset;
  }

  /** Indexes count as unsynced when they are written. */
  #markUnsyncedFrom(offset: Offset): void {
    for (const segment of this.#segments.slice(this.#indexBefore(offset))) {
      segment.data.markUnsynced();
      segment.prepareChange(true);
      segment.deactivate(this.#context.clock.wallMs());
    }
  }

  get #startOffset(): Offset {
    return Math.max(this.#options.startOffset, this.#segments[0]?.baseOffset ?? 0);
  }

  /**
   * The segment with the last record below the recovery point. It is recovered even if it ends
   * exactly there, because its transaction index becomes durable only with later records, and
   * nothing shows that the index is missing.
   */
  #indexBefore(recoveryPoint: Offset): number {
    const above = this.#segments.findIndex(({ baseOffset }) => baseOffset >= recoveryPoint);
    return Math.max(0, (above < 0 ? this.#segments.length : above) - 1);
  }

  #loadEpochs(): void {
    const path = `${this.#options.path}/${EPOCH_FILE}`;
    if (!this.#context.disk.exists(path)) return;
    try {
      this.#epochs = new LeaderEpochCache(decodeEpochs(this.#context.disk.readFile(path)));
    } catch (error) {
      if (!(error instanceof CheckpointError)) throw error;
      this.#context.log.warn('leader epoch checkpoint is corrupt and will be rebuilt', {
        path,
        error,
      });
      // The epochs are in the batches, so this needs all segments.
      this.#recoverFrom = 0;
    }
  }

  /** Recovers all segments from the first one with a corrupt transaction index. */
  #checkTransactionIndexes(): void {
    for (const [at, segment] of this.#segments.slice(0, this.#recoverFrom).entries()) {
      if (!this.#contents.transactionIndexes.has(segment.baseOffset)) continue;
      const endOffset = this.#segments[at + 1]?.baseOffset ?? Number.POSITIVE_INFINITY;
      if (segment.isTransactionIndexValid(endOffset)) continue;
      this.#context.log.warn('transaction index is corrupt and will be rebuilt', {
        path: segment.data.path,
      });
      this.#recoverFrom = at;
      return;
    }
  }

  /** For trusted segments. A corrupt batch remains, and reads of it will report the error. */
  *#rebuildMissingIndexes(): Generator<number, void> {
    for (const segment of this.#segments.slice(0, this.#recoverFrom)) {
      if (!this.#contents.segmentsWithoutIndex.has(segment.baseOffset)) continue;
      try {
        yield* this.#rebuildIndexes(segment);
      } catch (error) {
        if (!(error instanceof CorruptLogError)) throw error;
        this.#context.log.error('segment is corrupt', { path: segment.data.path, error });
      }
      segment.deactivate(this.#context.clock.wallMs());
    }
  }

  *#rebuildIndexes(segment: LogSegment): Generator<number, void> {
    segment.clearIndexes();
    const batches = segment.batchesFrom(segment.baseOffset);
    let unreportedBytes = 0;
    while (batches.next()) {
      const { position, size, maxTimestamp, lastOffset } = batches;
      segment.indexBatch(position, size, maxTimestamp, lastOffset, this.#options.settings);
      unreportedBytes += size;
      if (unreportedBytes < CHUNK_BYTES) continue;
      yield unreportedBytes;
      unreportedBytes = 0;
    }
  }

  /** If the last segment is corrupt, the shutdown was not clean after all. */
  #checkLastBatch(): void {
    const last = this.#segments.length - 1;
    if (this.#recoverFrom <= last) return;
    try {
      this.#segments[last]?.lastBatch();
    } catch (error) {
      if (!(error instanceof CorruptLogError)) throw error;
      this.#context.log.warn('log is corrupt although it was closed cleanly, recovering it', {
        path: this.#options.path,
        error,
      });
      this.#recoverFrom = last;
    }
  }

  /** Stops at the first segment that had to be truncated and deletes the ones after it. */
  *#recoverSegments(): Generator<number, void> {
    const { settings } = this.#options;
    const first = this.#segments[this.#recoverFrom] as LogSegment;
    yield* rebuildProducerState(
      this.#context,
      this.#segments.slice(0, this.#recoverFrom),
      this.#snapshots,
      this.#producers,
      Math.min(this.#startOffset, first.baseOffset),
      first.baseOffset,
    );
    let leaderEpoch = -1;
    this.#lastGapEnd = 0;
    for (let at = this.#recoverFrom; at < this.#segments.length; at++) {
      const segment = this.#segments[at] as LogSegment;
      const next = this.#segments[at + 1];
      const recovery = new SegmentRecovery(
        segment,
        settings,
        this.#epochs,
        this.#producers,
        leaderEpoch,
      );
      yield* recovery.run();
      leaderEpoch = recovery.leaderEpoch;
      if (recovery.truncatedBytes > 0 || this.#isTailLost(recovery, next)) {
        this.#deleteSegmentsAfter(at, recovery.truncatedBytes);
      } else if (next !== undefined) {
        if (recovery.endOffset < next.baseOffset) this.#lastGapEnd = next.baseOffset;
        this.#closeSegment(segment, next.baseOffset);
      }
    }
    this.#hasProducerState = true;
  }

  /**
   * The log ends below its recovery point. So the checkpoint is older than a truncation, or from
   * another log with the same name. Then it proves nothing about the earlier segments either.
   */
  #isRecoveryPointWrong(): boolean {
    return this.#recoverFrom > 0 && this.#producers.endOffset < this.#options.recoveryPoint;
  }

  /**
   * A power loss can remove the last batches of a segment while the next segment survives. The
   * segments after such a gap are deleted, because a log must not miss records in the middle.
   * Compaction leaves the same gaps, but only below the recovery point in the checkpoint.
   */
  #isTailLost({ endOffset, isDense }: SegmentRecovery, next: LogSegment | undefined): boolean {
    if (next === undefined || next.baseOffset <= Math.max(endOffset, this.#gapsAllowedUntil)) {
      return false;
    }
    if (this.#options.isCheckpointMissing === true) return false;
    // Kafka does not wait for the checkpoint before it compacts.
    if (this.#wasOpenInKafka()) return false;
    // A follower of a compacted log has gaps within its segments, and can lose a tail as well.
    return isDense || this.#options.firstDirtyOffset !== undefined;
  }

  /** Kafka fills the index file of the active segment with zeros until it closes the log. */
  #wasOpenInKafka(): boolean {
    const { baseOffset } = this.#segments.at(-1) as LogSegment;
    const path = segmentPath(this.#options.path, baseOffset, '.index');
    if (!this.#context.disk.exists(path)) return false;
    const index = this.#context.disk.readFile(path);
    return index.length >= KAFKA_INDEX_BYTES && index.subarray(-8).every((byte) => byte === 0);
  }

  #closeSegment(segment: LogSegment, nextBaseOffset: Offset): void {
    segment.deactivate(this.#context.clock.wallMs());
    this.#producers.endOffset = nextBaseOffset;
    this.#snapshots.write(nextBaseOffset, this.#producers.all());
  }

  #deleteSegmentsAfter(at: number, truncatedBytes: number): void {
    const segment = this.#segments[at] as LogSegment;
    const deleted = this.#segments.splice(at + 1);
    this.#context.log.warn('truncated a log at the first invalid batch', {
      path: segment.data.path,
      position: segment.size,
      truncatedBytes,
      deletedSegments: deleted.length,
    });
    this.#deleteSegments(deleted);
  }

  #deleteSegments(segments: readonly LogSegment[]): void {
    for (const segment of segments) {
      segment.close();
      this.#snapshots.remove(segment.baseOffset);
      for (const suffix of SEGMENT_SUFFIXES) {
        const path = segmentPath(this.#options.path, segment.baseOffset, suffix);
        if (this.#context.disk.exists(path)) this.#context.disk.remove(path);
      }
    }
  }

  /** A log that ends below its start offset is replaced by an empty one that starts there. */
  #findEndOffset(): Offset {
    const { startOffset, path, settings } = this.#options;
    const last = this.#segments[this.#segments.length - 1];
    const endOffset =
      last === undefined ? -1 : (last.lastBatch()?.lastOffset ?? last.baseOffset - 1) + 1;
    if (endOffset >= startOffset) return endOffset;
    if (last !== undefined) {
      this.#context.log.warn('log ends below its start offset and is emptied', {
        path,
        endOffset,
        startOffset,
      });
    }
    this.#deleteSegments(this.#segments);
    this.#snapshots.removeWhere(() => true);
    this.#epochs.clear();
    this.#producers.clear(startOffset);
    this.#segments = [LogSegment.create(this.#context, path, startOffset, settings)];
    return startOffset;
  }

  *#loadProducerState(startOffset: Offset, endOffset: Offset): Generator<number, void> {
    // Each clean shutdown leaves a snapshot. Deleting one can take longer than opening the log,
    // so the first retention check does that.
    if (!this.#options.isClean) this.#snapshots.removeStray(this.#segments);
    if (this.#hasProducerState) return;
    if (this.#options.isClean && this.#snapshots.latest === undefined) {
      // A clean shutdown writes a snapshot unless there was no producer state.
      this.#producers.clear(endOffset);
      return;
    }
    yield* rebuildProducerState(
      this.#context,
      this.#segments,
      this.#snapshots,
      this.#producers,
      startOffset,
      endOffset,
    );
  }
}
