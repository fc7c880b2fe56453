/**
 * The log of one partition (Kafka's UnifiedLog): its segments, and everything that must change
 * together with them. Start here to see how a log appends, rolls, truncates and deletes.
 */
import type { LeaderEpoch, Offset, ProducerId, Uuid } from '../../base/ids';
import { InvariantError, invariant } from '../../base/invariant';
import { systemErrorCode } from '../../base/system-error';
import type { WallMs } from '../../base/times';
import * as batch from '../../protocol/records/batch';
import type { StorageContext } from '../context';
import { StorageError } from '../errors';
import type { LogDir, LogDirListener } from '../log-dir/log-dir';
import {
  type AppendRejection,
  beginVerification,
  ProducerAppendInfo,
} from '../producers/append-info';
import type { LastRecord, ProducerStateManager } from '../producers/state-manager';
import { truncateProducers } from '../recovery/producer-recovery';
import type { LoadedLog } from '../recovery/recovery';
import { MAX_RELATIVE_OFFSET } from '../segment/segment';
import { FILES_TO_CHANGE_SEGMENTS, LogSegments } from '../segment/segments';
import type { LogSettings } from '../settings';
import {
  type AppendInfo,
  analyzeAsFollower,
  analyzeAsLeader,
  assignOffsets,
  recordListTooLarge,
} from './append-info';
import { LogFlusher, type SyncAll } from './flusher';
import type { LeaderEpochCache } from './leader-epochs';
import { PARTITION_METADATA_FILE } from './partition-metadata';
import {
  copyBytes,
  findAbortedTransactions,
  findOffsetByTimestamp,
  findSegmentOffsets,
  readBatches,
  type SearchableLog,
} from './read';
import { deletableSegments } from './retention';
import type {
  AbortedTransaction,
  ActiveProducer,
  AppendOptions,
  AppendOrigin,
  AppendResult,
  BytesRead,
  EpochAndEndOffset,
  LogListener,
  LogOptions,
  LogPosition,
  LogRead,
  OffsetAndTimestamp,
  ReadOptions,
  VerificationGuard,
  VerificationRequest,
} from './types';

export * from './types';

/**
 * Every method that uses the disk throws StorageError once the log directory is offline. If the
 * disk fails during a call, the directory goes offline; a call that throws appends nothing. Reading
 * a corrupt batch throws CorruptLogError, and the directory stays online. End offsets are
 * exclusive. All methods but `flush` and `close` are synchronous, but `appendAsLeader` can leave
 * its write to another thread. If that write fails, recovery removes the part that is in the file.
 */
export class Log implements LogDirListener {
  readonly topic: string;
  readonly partition: number;
  /** Undefined if partition.metadata is missing. */
  readonly topicId: Uuid | undefined;
  readonly dir: LogDir;
  /** Absolute path of the partition's directory. */
  readonly path: string;
  /** Outside this class, only the log cleaner and the reset of a test may use these two. */
  readonly segments: LogSegments;
  readonly producers: ProducerStateManager;
  readonly #context: StorageContext;
  readonly #epochs: LeaderEpochCache;
  readonly #flusher: LogFlusher;
  #settings: LogSettings;
  #startOffset: Offset;
  #endOffset: Offset;
  #highWatermark: Offset;
  #listener: LogListener | undefined;
  #state: 'open' | 'closing' | 'closed' = 'open';

  /** Use `openLog` or `createLog`. */
  constructor(
    context: StorageContext,
    dir: LogDir,
    options: LogOptions,
    topicId: Uuid | undefined,
    loaded: LoadedLog,
  ) {
    const { path, settings } = options;
    this.topic = options.topic;
    this.partition = options.partition;
    this.topicId = topicId;
    this.dir = dir;
    this.path = path;
    this.#context = context;
    this.#settings = settings;
    this.segments = new LogSegments(context, dir, path, loaded);
    this.#epochs = loaded.epochs;
    this.producers = loaded.producers;
    this.#startOffset = loaded.startOffset;
    this.#endOffset = loaded.endOffset;
    this.#flusher = new LogFlusher({
      context,
      dir,
      path,
      segments: this.segments,
      epochs: this.#epochs,
      flushedEndOffset: loaded.recoveryPoint,
      endOffset: () => this.#endOffset,
      onFlushed: () => {
        context.checkpointsChanged();
        this.#listener?.flushed?.();
      },
    });
    this.#highWatermark = this.#withinLog(options.highWatermark);
    this.producers.highWatermarkChanged(this.#highWatermark);
    if (loaded.isNew || !options.isClean || loaded.recoveryPoint < loaded.endOffset) {
      // The process that created the directory may have exited before its first flush.
      this.segments.fileWritten(`${path}/${PARTITION_METADATA_FILE}`);
      this.#flusher.dirCreated();
    }
    dir.addListener(this);
    if (!loaded.isNew) this.#flusher.logLoaded(this.#settings);
  }

  get settings(): LogSettings {
    return this.#settings;
  }

  get startOffset(): Offset {
    return this.#startOffset;
  }

  get endOffset(): Offset {
    return this.#endOffset;
  }

  /** The recovery point: everything below this offset survives a power loss. */
  get flushedEndOffset(): Offset {
    return this.#flusher.flushedEndOffset;
  }

  /**
   * The end offset that this replica reports to others: the leader counts it for the high
   * watermark, a follower fetches from it. With `flush.messages=1` it is the flushed end offset.
   * It leaves out what another thread still writes. Until then, the log must not be truncated.
   */
  get reportedEndOffset(): Offset {
    return this.#flusher.reportedEndOffset(this.#settings);
  }

  /** Set by replication. Retention deletes nothing above it. */
  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /** Where the oldest unfinished transaction starts. Without one, the high watermark. */
  get lastStableOffset(): Offset {
    const { firstUnstableOffset } = this.producers;
    if (firstUnstableOffset === undefined) return this.#highWatermark;
    return Math.min(Math.max(firstUnstableOffset, this.#startOffset), this.#highWatermark);
  }

  get sizeInBytes(): number {
    return this.segments.sizeInBytes;
  }

  get segmentCount(): number {
    return this.segments.count;
  }

  /** Can be lower than the start offset, because only whole segments are deleted. */
  get firstSegmentOffset(): Offset {
    return this.segments.first.baseOffset;
  }

  /** Why the log directory is offline; undefined while it works. */
  get failure(): Error | undefined {
    return this.dir.failure;
  }

  /** True as soon as closing or deleting begins, because the last flush would miss an append. */
  get isClosed(): boolean {
    return this.#state !== 'open';
  }

  /** A log has one listener: its owner. */
  setListener(listener: LogListener): void {
    this.#listener = listener;
  }

  /**
   * Appends batches of format 2 whose sizes and CRCs were checked. It writes base offsets and
   * leader epoch into `batches`, then writes all of them to the file at once. With origin `client`,
   * at most one has a producer id, and another thread may write them. Later batches of any origin
   * then wait behind them. They all count only when `reportedEndOffset` includes them.
   */
  appendAsLeader(
    batches: Buffer,
    leaderEpoch: LeaderEpoch,
    origin: AppendOrigin,
    options?: AppendOptions,
  ): AppendResult {
    this.#assertUsable();
    const maxBytes = options?.maxBytes ?? this.#settings.segmentBytes;
    if (batches.length > maxBytes) return recordListTooLarge(batches.length, maxBytes);
    const producers = new ProducerAppendInfo(this.producers, origin, options);
    const info = analyzeAsLeader(batches, this.#endOffset, producers);
    if ('outcome' in info) return info;
    assignOffsets(batches, info.baseOffset, leaderEpoch);
    this.#attempt('appending to', () => this.#append(batches, info, producers, origin));
    this.#epochs.assign(leaderEpoch, info.baseOffset);
    this.#flusher.flushIfDue(this.#settings);
    const { baseOffset, lastOffset, maxTimestamp } = info;
    return { outcome: 'appended', baseOffset, lastOffset, maxTimestamp };
  }

  /**
   * Appends batches exactly as the leader wrote them. They must be complete, with checked CRCs, and
   * start at or above `endOffset` (gaps are allowed). Otherwise it throws OffsetsOutOfOrderError
   * and appends nothing.
   */
  appendAsFollower(batches: Buffer): { readonly baseOffset: Offset; readonly lastOffset: Offset } {
    this.#assertUsable();
    const producers = new ProducerAppendInfo(this.producers, 'follower');
    const info = analyzeAsFollower(batches, this.#endOffset, producers);
    this.#attempt('appending to', () => this.#appendFetched(batches, info, producers));
    this.#flusher.flushIfDue(this.#settings);
    return info;
  }

  /**
   * Returns undefined if `from` is below the start or above the end offset (OFFSET_OUT_OF_RANGE).
   * Costs 3 to 5 µs: two or three small reads of batch headers.
   */
  read(from: Offset, options: ReadOptions): LogRead | undefined {
    this.#assertUsable();
    if (from < this.#startOffset || from > this.#endOffset) return undefined;
    return this.#attempt('reading', () =>
      readBatches(this.segments, this.#endOffset, from, options),
    );
  }

  /** Like `read`, but copies the bytes into memory. For loading state, not for serving fetches. */
  readBytes(from: Offset, options: ReadOptions): BytesRead | undefined {
    const read = this.read(from, options);
    if (read === undefined) return undefined;
    return this.#attempt('reading', () => copyBytes(read));
  }

  /** The file position of `offset`, which must be in the log. */
  positionOf(offset: Offset): LogPosition {
    this.#assertUsable();
    return this.#attempt('reading', () => this.segments.positionOf(offset, this.#endOffset));
  }

  /**
   * The aborted transactions with records in [from, until), sorted by first offset. A
   * read_committed consumer skips their records. The range must be in the log.
   */
  abortedTransactions(from: Offset, until: Offset): readonly AbortedTransaction[] {
    this.#assertUsable();
    return this.#attempt('reading', () => findAbortedTransactions(this.segments, from, until));
  }

  /**
   * Before a client's batch can start a transaction here, the broker must verify with the
   * transaction coordinator that the transaction exists (KIP-890). Pass the returned guard to
   * `appendAsLeader` afterwards. Returns `open` if the transaction has already started here.
   */
  beginVerification(request: VerificationRequest): VerificationGuard | 'open' | AppendRejection {
    return beginVerification(this.producers, request, this.#context.clock.wallMs());
  }

  /**
   * The ListOffsets lookup: a special timestamp, or the first record with a timestamp of at least
   * `timestamp`. Undefined if there is none. LATEST_TIMESTAMP gives the end offset, which the
   * caller limits for consumers.
   */
  offsetForTimestamp(timestamp: number, from: Offset = 0): OffsetAndTimestamp | undefined {
    this.#assertUsable();
    return this.#attempt('reading', () => findOffsetByTimestamp(this.#view(), timestamp, from));
  }

  /**
   * The lookup of ListOffsets 0: the start offsets of the segments that were complete at
   * `timestamp`, the newest first. With LATEST_TIMESTAMP, all segments and the end offset.
   */
  segmentOffsets(timestamp: number): readonly Offset[] {
    this.#assertUsable();
    return findSegmentOffsets(this.#view(), timestamp, this.#context.clock.wallMs());
  }

  #view(): SearchableLog {
    const { segments, startOffset, endOffset, settings } = this;
    return { segments, epochs: this.#epochs, startOffset, endOffset, settings };
  }

  /** The epoch of the last batch, or a newer one that starts at the end offset. */
  get latestEpoch(): LeaderEpoch | undefined {
    return this.#epochs.latestEpoch;
  }

  /** -1 if unknown. */
  epochForOffset(offset: Offset): LeaderEpoch {
    return this.#epochs.epochForOffset(offset) ?? -1;
  }

  /** For OffsetForLeaderEpoch. See `LeaderEpochCache.endOffsetFor`. */
  endOffsetForEpoch(epoch: LeaderEpoch): EpochAndEndOffset | undefined {
    return this.#epochs.endOffsetFor(epoch, this.#endOffset);
  }

  /** The replica became leader: `epoch` starts at the end offset. */
  startEpoch(epoch: LeaderEpoch): void {
    this.#assertUsable();
    this.#epochs.assign(epoch, this.#endOffset);
  }

  /** Removes everything from `offset` on. A batch that contains `offset` is removed completely. */
  truncateTo(offset: Offset): void {
    this.#assertUsable();
    if (offset >= this.#endOffset) {
      // An epoch that started here without a record could contradict the next leader's.
      this.#epochs.truncateFromEnd(this.#endOffset);
    } else if (offset < this.firstSegmentOffset) {
      this.truncateFullyAndStartAt(offset);
    } else {
      this.#attempt('truncating', () => this.#truncateSegments(offset));
      this.setHighWatermark(this.#highWatermark);
    }
  }

  /** Empties the log and continues at `offset`: a snapshot's end or the leader's start offset. */
  truncateFullyAndStartAt(offset: Offset): void {
    this.#assertUsable();
    this.#attempt('truncating', () => this.#replaceAllSegments(offset));
    this.setHighWatermark(this.#highWatermark);
  }

  /** Limited to the range from start offset to end offset. */
  setHighWatermark(offset: Offset): void {
    const highWatermark = this.#withinLog(offset);
    this.producers.highWatermarkChanged(highWatermark);
    if (highWatermark === this.#highWatermark) return;
    this.#highWatermark = highWatermark;
    this.#context.checkpointsChanged();
  }

  /**
   * For DeleteRecords, and for the metadata log after a snapshot. Never lowers the start offset.
   * The next `deleteOldSegments` deletes the segments below it.
   */
  increaseStartOffset(offset: Offset): void {
    this.#assertUsable();
    invariant(offset <= this.#highWatermark, 'the start offset is at most the high watermark');
    this.#increaseStartOffset(offset);
  }

  /** Applies retention and deletes stray snapshots. Returns the number of deleted segments. */
  deleteOldSegments(now: WallMs, settings = this.#settings): number {
    this.#assertUsable();
    return this.#attempt('deleting segments of', () => {
      this.segments.snapshots.removeStray(this.segments.list);
      const { startOffset, endOffset, highWatermark } = this;
      const view = { segments: this.segments.list, startOffset, endOffset, highWatermark };
      const timeOf = this.#context.retentionTimeIn(this, settings);
      const count = deletableSegments(view, settings, now, timeOf);
      if (count === 0 || this.segments.cleaning !== undefined) return 0;
      if (count === this.segmentCount) this.#roll(this.#endOffset);
      this.#increaseStartOffset(this.segments.at(count).baseOffset);
      this.segments.deleteOldest(count, settings);
      const fields = { path: this.path, count, startOffset: this.#startOffset };
      this.#context.log.info('deleted old segments', fields);
      this.#context.clock.nextTurn(() => this.#listener?.startOffsetIncreased?.());
      return count;
    });
  }

  /** Starts a new segment at the end offset, unless the active segment is empty. */
  roll(): void {
    this.#assertUsable();
    if (this.segments.active.size === 0) return;
    this.#attempt('rolling', () => this.#roll(this.#endOffset));
  }

  updateSettings(settings: LogSettings): void {
    this.#settings = settings;
    if (!this.isClosed && this.failure === undefined) this.#flusher.flushIfDue(settings);
  }

  /** For DescribeProducers. */
  activeProducers(): readonly ActiveProducer[] {
    return this.producers.activeProducers();
  }

  lastRecordsOfProducers(): ReadonlyMap<ProducerId, LastRecord> {
    return this.producers.lastRecords();
  }

  removeExpiredProducers(now: WallMs): void {
    const context = this.#context;
    this.producers.removeExpired(now, context.producerIdExpirationMs, context.brokerTimeIn(this));
  }

  /** Resolves when everything appended so far survives a power loss. */
  async flush(): Promise<void> {
    this.#assertUsable();
    await this.#flusher.flush(this.#endOffset);
  }

  /** Writes the active segment's indexes, which are otherwise only in memory, to their files. */
  writeIndexes(): void {
    this.#assertUsable();
    this.#attempt('writing indexes of', () => this.segments.writeIndexes());
  }

  /** Like `writeIndexes`, but does nothing if no records were flushed since the last call. */
  writeFlushedIndexes(): void {
    this.#assertUsable();
    this.#attempt('writing indexes of', () =>
      this.segments.writeFlushedIndexes(this.flushedEndOffset),
    );
  }

  /** Flushes everything, so that the next startup can skip recovery, then closes the files. */
  async close(syncAll?: SyncAll): Promise<void> {
    if (this.#state === 'closed') return;
    this.#state = 'closing';
    try {
      if (this.failure !== undefined) return;
      this.#attempt('closing', () => {
        this.segments.writeIndexes();
        const hasSnapshot = this.segments.snapshots.latest !== undefined;
        if (hasSnapshot || this.producers.count > 0) this.segments.takeSnapshot(this.producers);
      });
      await this.segments.deletionsDone();
      await this.#flusher.flushToClose(this.#endOffset, syncAll);
    } finally {
      this.closeWithoutFlush();
    }
  }

  /** Closes the files at once. Nothing is read or written any more. */
  closeWithoutFlush(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.dir.removeListener(this);
    this.#flusher.stop();
    this.segments.close();
  }

  dirFailed(error: StorageError): void {
    // Defer this, because the call that found the failure may still use the files.
    this.#context.clock.nextTurn(() => {
      this.closeWithoutFlush();
      this.#listener?.failed?.(error);
    });
  }

  /** Writes the batches, in a new segment if needed, then updates indexes and producer state. */
  #append(batches: Buffer, info: AppendInfo, producers: ProducerAppendInfo, by?: AppendOrigin) {
    const { baseOffset, lastOffset } = info;
    const { clock } = this.#context;
    if (this.segments.active.shouldRoll(this.#settings, batches.length, info, clock)) {
      // The new segment starts at the end offset even if the batch starts later. Otherwise there
      // would be a gap between the segments, and recovery would assume that batches were lost.
      const isFar = lastOffset - this.#endOffset > MAX_RELATIVE_OFFSET;
      this.#roll(isFar ? baseOffset : this.#endOffset);
    }
    const segment = this.segments.active;
    segment.prepareChange(producers.abortsAny);
    const sizeBefore = segment.size;
    try {
      const background = by === 'client' ? this.#context.backgroundWrites : undefined;
      const write = segment.append(batches, this.#settings, background);
      if (write !== undefined) this.#flusher.waitForWrite(write, baseOffset);
      this.#endOffset = lastOffset + 1;
      this.producers.endOffset = this.#endOffset;
      for (const aborted of producers.commit()) segment.addAborted(aborted);
    } catch (error) {
      // An invariant error stops the whole node, and must not take the directory offline.
      const isHalfDone = segment.size !== sizeBefore && !(error instanceof InvariantError);
      if (isHalfDone) this.dir.fail(`appending to ${this.path}`, error);
      throw error;
    }
  }

  /** Appends batch by batch if the fetch does not fit into one of this log's segments. */
  #appendFetched(batches: Buffer, info: AppendInfo, producers: ProducerAppendInfo): void {
    const isSmall = batches.length <= this.segments.active.rollBytes(this.#settings);
    if (isSmall && info.lastOffset - info.baseOffset <= MAX_RELATIVE_OFFSET) {
      this.#append(batches, info, producers);
      this.#epochs.assignFromBatches(batches);
      return;
    }
    for (let at = 0; at < batches.length; ) {
      const size = batch.sizeInBytes(batches, at);
      const one = batches.subarray(at, at + size);
      const producer = new ProducerAppendInfo(this.producers, 'follower');
      this.#append(one, analyzeAsFollower(one, this.#endOffset, producer), producer);
      this.#epochs.assignFromBatches(one);
      at += size;
    }
  }

  #roll(baseOffset: Offset): void {
    this.#context.disk.assertCanOpen(FILES_TO_CHANGE_SEGMENTS);
    const previous = this.segments.active;
    if (previous.size > 0) previous.deactivate(this.#context.clock.wallMs());
    this.segments.create(baseOffset, this.#settings);
    if (previous.size === 0) this.segments.delete(previous, this.#settings);
    this.producers.endOffset = baseOffset;
    this.segments.takeSnapshot(this.producers);
    // As in Kafka, the previous segment is flushed in the background.
    this.#flusher.flushInBackground(Math.min(baseOffset, this.#endOffset));
  }

  #truncateSegments(offset: Offset): void {
    const index = this.segments.indexOf(offset);
    // Detect corruption before the offset while nothing has changed yet.
    this.segments.at(index).prepareChange(true);
    this.segments.at(index).findBatch(offset);
    this.#context.disk.assertCanOpen(FILES_TO_CHANGE_SEGMENTS);
    this.#changeOrGoOffline(() => {
      this.segments.deleteFrom(index + 1, this.#settings);
      this.segments.active.truncateTo(offset, this.#context.clock.wallMs());
      this.#startOffset = Math.min(this.#startOffset, offset);
      this.#setEndOffset(offset);
      this.#epochs.truncateFromEnd(offset);
      truncateProducers(this.#context, this.segments, this.producers, this.#startOffset, offset);
    });
  }

  #replaceAllSegments(offset: Offset): void {
    this.#context.disk.assertCanOpen(FILES_TO_CHANGE_SEGMENTS);
    this.#changeOrGoOffline(() => {
      this.segments.deleteFrom(0, this.#settings);
      this.segments.snapshots.removeWhere(() => true);
      this.#epochs.clear();
      this.producers.clear(offset);
      this.#startOffset = offset;
      this.segments.create(offset, this.#settings);
      this.#setEndOffset(offset);
      this.#flusher.startsAt(offset);
    });
  }

  /** If `change` fails halfway, the files no longer match this object. The log goes offline. */
  #changeOrGoOffline(change: () => void): void {
    try {
      change();
    } catch (error) {
      if (systemErrorCode(error) !== undefined) this.dir.fail(`truncating ${this.path}`, error);
      throw error;
    }
  }

  /** Lowers the end offset, or moves it after all segments were deleted. */
  #setEndOffset(offset: Offset): void {
    const wasFlushed = offset < this.flushedEndOffset;
    this.#endOffset = offset;
    this.#flusher.truncated(offset);
    if (wasFlushed) this.#context.recoveryPointDecreased();
  }

  #increaseStartOffset(offset: Offset): void {
    if (offset <= this.#startOffset) return;
    this.#startOffset = offset;
    this.#epochs.truncateFromStart(offset);
    this.#context.checkpointsChanged();
  }

  #withinLog(offset: Offset): Offset {
    return Math.min(Math.max(offset, this.#startOffset), this.#endOffset);
  }

  #assertUsable(): void {
    if (this.dir.failure !== undefined) throw this.dir.failure;
    if (this.isClosed) throw new StorageError(`${this.path} is closed`);
  }

  #attempt<T>(action: string, work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw this.dir.toStorageError(`${action} ${this.path}`, error);
    }
  }
}
