/** One segment of a log: a `.log` file with batches, and its indexes. */
import type { Offset } from '../../base/ids';
import type { WallMs } from '../../base/times';
import type { Clock } from '../../platform/platform';
import { BATCH_OVERHEAD } from '../../protocol/records/batch';
import type { StorageContext } from '../context';
import { CorruptLogError } from '../errors';
import { type FileState, type FileStates, segmentPath } from '../files/names';
import { awaitSyncs } from '../files/sync';
import type { AbortedTransaction } from '../producers/ongoing-transactions';
import type { LogSettings } from '../settings';
import * as header from './batch-header';
import { BatchIterator, type BatchPosition } from './batch-iterator';
import { DataFile, type FileSlice } from './data-file';
import {
  boundaryAtMost,
  lastTimeEntry,
  mayEndInZeros,
  offsetAfter,
  offsetBefore,
  positionAfterOffset,
  positionForOffset,
  SegmentIndexes,
} from './indexes';
import { CachedTail, ignoreLoadError, type PageCache } from './page-cache';
import type { ReadBuffer } from './read-buffer';
import { RecentPositions } from './recent-positions';
import { TransactionIndex } from './transaction-index';
import type { BackgroundWrites } from './write-queue';

/** Index entries store offsets relative to the base offset, in 31 bits. */
export const MAX_RELATIVE_OFFSET = 0x7fffffff;

/**
 * A segment up to this size is read without its indexes, because one read covers it. Most segments
 * of an idle broker are this small.
 */
const SMALL_BYTES = 8192;
/** A search by timestamp usually passes one batch and reads the next. Most have at most 1 MiB. */
const MAX_SEARCH_BYTES = 2 * 1024 * 1024;

export class LogSegment {
  readonly baseOffset: Offset;
  readonly #data: DataFile;
  readonly #indexes: SegmentIndexes;
  readonly #transactions: TransactionIndex;
  readonly #readBuffer: ReadBuffer;
  readonly #pageCache: PageCache | undefined;
  readonly #tail: CachedTail | undefined;
  readonly #rollJitterMs: number;
  readonly #maxRollBytes: number | undefined;
  #createdAt: WallMs;
  /** Undefined while the segment is active. */
  #modifiedAt: WallMs | undefined;
  #bytesSinceIndexEntry = 0;
  /** -1: no record has a timestamp. Undefined: not read from the time index yet. */
  #maxTimestamp: number | undefined;
  #offsetOfMaxTimestamp: Offset;
  /** The greatest timestamp of the first batch. Undefined: not read yet, or there is no batch. */
  #firstTimestamp: number | undefined;
  /** Undefined until the first read, and after a truncation. */
  #recent: RecentPositions | undefined;

  private constructor(
    context: StorageContext,
    data: DataFile,
    baseOffset: Offset,
    settings: LogSettings,
  ) {
    this.#data = data;
    const pathWithoutSuffix = withoutSuffix(data.path);
    this.#indexes = new SegmentIndexes(context.disk, context.indexes, pathWithoutSuffix);
    this.#transactions = new TransactionIndex(
      context.disk,
      context.indexes,
      `${pathWithoutSuffix}.txnindex`,
    );
    this.#readBuffer = context.readBuffer;
    this.#pageCache = context.pageCache;
    this.#tail = context.pageCache && new CachedTail(context.pageCache);
    this.baseOffset = baseOffset;
    this.#createdAt = context.clock.wallMs();
    this.#rollJitterMs = rollJitterMs(context, settings);
    this.#maxRollBytes = context.disk.memory?.maxSegmentBytes;
    this.#offsetOfMaxTimestamp = baseOffset;
  }

  /** Creates an empty active segment. The caller syncs the directory. */
  static create(
    context: StorageContext,
    dir: string,
    baseOffset: Offset,
    settings: LogSettings,
    state: FileState = '',
  ): LogSegment {
    const path = segmentPath(dir, baseOffset, '.log') + state;
    const data = DataFile.create(path, context.openFiles);
    const segment = new LogSegment(context, data, baseOffset, settings);
    if (state !== '') segment.setFileStates({ data: state, indexes: state });
    segment.clearIndexes();
    segment.clearAborted();
    return segment;
  }

  /** Opens an existing segment. Call `activate` before appending to it. */
  static open(
    context: StorageContext,
    dir: string,
    baseOffset: Offset,
    settings: LogSettings,
  ): LogSegment {
    const data = DataFile.open(segmentPath(dir, baseOffset, '.log'), context.openFiles);
    const segment = new LogSegment(context, data, baseOffset, settings);
    segment.#modifiedAt = segment.#createdAt;
    return segment;
  }

  get size(): number {
    return this.#data.size;
  }

  get data(): DataFile {
    return this.#data;
  }

  /** The greatest timestamp in the segment; -1 if no record has one. */
  get maxTimestamp(): number {
    return this.#maxTimestamp ?? this.#readMaxTimestamp();
  }

  /** The last offset of the first batch with the greatest timestamp. */
  get offsetOfMaxTimestamp(): Offset {
    if (this.#maxTimestamp === undefined) this.#readMaxTimestamp();
    return this.#offsetOfMaxTimestamp;
  }

  /** The greatest timestamp of the first batch; -1 if there is none. */
  get firstTimestamp(): number {
    if (this.#firstTimestamp === undefined) {
      const batches = this.#batchesAt(0);
      if (batches.next()) this.#firstTimestamp = batches.maxTimestamp;
    }
    return this.#firstTimestamp ?? -1;
  }

  /** When the last batch was appended, or later. Undefined while the segment is active. */
  get modifiedAt(): WallMs | undefined {
    return this.#modifiedAt;
  }

  /** The size at which a segment is full. In memory, a single batch may be larger. */
  rollBytes({ segmentBytes }: LogSettings): number {
    return Math.min(segmentBytes, this.#maxRollBytes ?? segmentBytes);
  }

  /** Whether the indexes of this segment can store `offset`. */
  canIndex(offset: Offset): boolean {
    return offset >= this.baseOffset && offset - this.baseOffset <= MAX_RELATIVE_OFFSET;
  }

  /**
   * Whether the log must start a new segment before it appends `size` bytes. An empty segment is
   * replaced only if its indexes cannot store the offsets.
   */
  shouldRoll(
    settings: LogSettings,
    size: number,
    incoming: { readonly lastOffset: Offset; readonly maxTimestamp: number },
    clock: Pick<Clock, 'wallMs'>,
  ): boolean {
    if (!this.canIndex(incoming.lastOffset)) return true;
    if (this.size === 0) return false;
    if (this.size > this.rollBytes(settings) - size) return true;
    const waitedMs = this.#waitedMs(incoming.maxTimestamp, clock);
    return waitedMs > settings.segmentMs - this.#rollJitterMs || this.#indexes.areFull(settings);
  }

  /**
   * Loads what an append or a truncation changes in memory. Call it first: it fails if too many
   * files are open, and then nothing has changed.
   */
  prepareChange(changesTransactions: boolean): void {
    this.#indexes.load();
    if (this.#maxTimestamp === undefined) this.#readMaxTimestamp();
    if (changesTransactions) this.#transactions.load();
  }

  /**
   * Appends the batches to the file, then updates the indexes. Call `prepareChange` first. If the
   * write throws, the file is as before. `DataFile.append` explains the rest.
   */
  append(
    batches: Buffer,
    settings: LogSettings,
    background?: BackgroundWrites,
  ): Promise<void> | undefined {
    let position = this.size;
    const written = this.#data.append(batches, background);
    this.#tail?.appended(header.baseOffset(batches, 0), position);
    for (let at = 0; at < batches.length; ) {
      const size = header.sizeInBytes(batches, at);
      const timestamp = header.maxTimestamp(batches, at);
      this.indexBatch(position, size, timestamp, header.lastOffset(batches, at), settings);
      at += size;
      position += size;
    }
    return written;
  }

  /**
   * Adds an index entry for the batch at `position` if `index.interval.bytes` have passed since the
   * last entry. Batches must come in order. Recovery calls it, too.
   */
  indexBatch(
    position: number,
    size: number,
    timestamp: number,
    lastOffset: Offset,
    settings: LogSettings,
  ): void {
    this.#indexes.load();
    if (position === 0) this.#firstTimestamp = timestamp;
    if (timestamp > this.maxTimestamp) {
      this.#maxTimestamp = timestamp;
      this.#offsetOfMaxTimestamp = lastOffset;
    }
    if (this.#bytesSinceIndexEntry > settings.indexIntervalBytes) {
      const relative = lastOffset - this.baseOffset;
      const relativeOfMax = this.#offsetOfMaxTimestamp - this.baseOffset;
      this.#indexes.add(relative, position, this.maxTimestamp, relativeOfMax, settings);
      this.#bytesSinceIndexEntry = 0;
    }
    this.#bytesSinceIndexEntry += size;
  }

  /** Adds a transaction whose abort marker is in this segment. Markers must come in order. */
  addAborted(aborted: AbortedTransaction): void {
    this.#transactions.add(aborted);
  }

  /**
   * Adds to `found` the aborted transactions that have records in [from, until) and their marker in
   * this segment. Returns true if later segments cannot have more of them.
   */
  collectAborted(from: Offset, until: Offset, found: AbortedTransaction[]): boolean {
    return this.#transactions.collect(from, until, found);
  }

  /** Whether the transaction index, which must exist, is intact. */
  isTransactionIndexValid(endOffset: Offset): boolean {
    return this.#transactions.isValid(this.baseOffset, endOffset);
  }

  /** The first batch whose last offset is at least `offset`; undefined if there is none. */
  findBatch(offset: Offset): BatchPosition | undefined {
    const known = this.#recent?.get(offset);
    const batches = known === undefined ? this.batchesFrom(offset) : this.#batchesAt(known);
    while (batches.next()) {
      if (batches.lastOffset >= offset) return batches.current;
    }
    return undefined;
  }

  /**
   * Where the batch with `offset` starts. Repeating the call for the same offset reads nothing. All
   * fetches that wait at the high watermark do that.
   */
  positionOf(offset: Offset): number {
    const known = this.#recent?.get(offset);
    if (known !== undefined) return known;
    const position = this.findBatch(offset)?.position ?? this.size;
    this.cachePosition(offset, position);
    return position;
  }

  /**
   * Finds the last batch that ends at or before the file position `limit`. Returns where it ends
   * and the base offset of the next batch. `start` must be the start of a batch.
   */
  boundaryBefore(
    start: number,
    limit: number,
  ): { readonly position: number; readonly nextOffset: Offset } {
    const isNear = limit - start <= SMALL_BYTES;
    const boundary = isNear ? start : boundaryAtMost(this.#indexes.offsets, limit);
    const batches = this.#batchesAt(Math.max(start, boundary));
    while (batches.next()) {
      if (batches.position + batches.size > limit) break;
    }
    return { position: batches.position, nextOffset: batches.baseOffset };
  }

  /** The next read from `offset` starts at `position` without a lookup. */
  cachePosition(offset: Offset, position: number): void {
    this.#recent ??= new RecentPositions();
    this.#recent.add(offset, position);
  }

  lastBatch(): BatchPosition | undefined {
    const isSmall = this.size <= SMALL_BYTES;
    const start = isSmall ? 0 : boundaryAtMost(this.#indexes.offsets, this.size - 1);
    const batches = this.#batchesAt(start);
    let last: BatchPosition | undefined;
    while (batches.next()) last = batches.current;
    return last;
  }

  /** Iterates from the batch with `offset`, or from one shortly before it. */
  batchesFrom(offset: Offset): BatchIterator {
    if (this.size <= SMALL_BYTES) return this.#batchesAt(0);
    return this.#batchesAt(positionForOffset(this.#indexes.offsets, offset - this.baseOffset));
  }

  /** Like `batchesFrom(from)`, but skips batches that are certainly older than `timestamp`. */
  batchesFromTimestamp(timestamp: number, from: Offset): BatchIterator {
    return this.batchesFrom(Math.max(this.#offsetBefore(timestamp), from));
  }

  /** See `DataFile.slice`. */
  slice(position: number, length: number): FileSlice {
    return this.#data.slice(position, length, this.#readBuffer, this);
  }

  /** Like `PageCache.load`, for what a read of `maxBytes` from `offset` needs. */
  load(offset: Offset, maxBytes: number): Promise<unknown> | undefined {
    if (this.#pageCache === undefined) return undefined;
    const known = this.#recent?.get(offset);
    if (known !== undefined && this.#isBuffered(known, maxBytes)) return undefined;
    if (this.#tail?.has(offset, this.size)) return undefined;
    return this.#loadWithIndex(() => this.#loadBatches(offset, maxBytes));
  }

  /** Like `load`, for the first batch of `batchesFromTimestamp` that has the timestamp. */
  loadSearch(timestamp: number, from: Offset): Promise<unknown> | undefined {
    const first = Math.max(this.#offsetBefore(timestamp), from) - this.baseOffset;
    const last = Math.max(first, offsetAfter(this.#indexes.times, timestamp) ?? Infinity);
    return this.#loadWithIndex(() => {
      const { offsets } = this.#indexes;
      const start = positionForOffset(offsets, first);
      const end = positionAfterOffset(offsets, last + 1) ?? this.size;
      return this.loadBytes(start, Math.min(end, start + MAX_SEARCH_BYTES) + SMALL_BYTES);
    });
  }

  /** Like `PageCache.load`, for what a search for the timestamp needs from the time index. */
  loadTimeIndex(timestamp: number): Promise<unknown> | undefined {
    if (this.#pageCache === undefined || (this.#maxTimestamp ?? timestamp) < timestamp) return;
    return this.#indexes.loadFile('times', this.#pageCache);
  }

  /** See `PageCache.load`. */
  loadBytes(start: number, end: number): Promise<unknown> | undefined {
    const tailStart = this.#tail?.start(this.size) ?? 0;
    return this.#pageCache?.load(this.#data, start, Math.min(end, tailStart), this.#isRecent(end));
  }

  #isRecent(end: number): boolean {
    return this.#tail?.isRecent(end, this.size) === true;
  }

  /** Whether the read buffer has these bytes, and the header of the batch that follows them. */
  #isBuffered(position: number, maxBytes: number): boolean {
    const length = Math.min(maxBytes + BATCH_OVERHEAD, this.size - position);
    return this.#readBuffer.indexOf(this.#data, position, length) >= 0;
  }

  /** Every record up to the returned offset is older than `timestamp`. */
  #offsetBefore(timestamp: number): Offset {
    return this.baseOffset + offsetBefore(this.#indexes.times, timestamp);
  }

  /** Loads the offset index and then calls `load`. A small segment is loaded whole instead. */
  #loadWithIndex(load: () => Promise<unknown> | undefined): Promise<unknown> | undefined {
    if (this.size <= SMALL_BYTES) return this.loadBytes(0, this.size);
    const isRecent = this.#isRecent(this.size);
    const index = this.#pageCache && this.#indexes.loadFile('offsets', this.#pageCache, isRecent);
    if (index === undefined) return load();
    return index.then(() => (this.#data.isClosed ? undefined : load())).catch(ignoreLoadError);
  }

  #loadBatches(offset: Offset, maxBytes: number): Promise<unknown> | undefined {
    const known = this.#recent?.get(offset);
    if (known !== undefined) return this.loadBytes(known, known + maxBytes + SMALL_BYTES);
    const { offsets } = this.#indexes;
    const relative = offset - this.baseOffset;
    const start = positionForOffset(offsets, relative);
    // The batch with the offset starts somewhere between two entries of the index.
    const latest = positionAfterOffset(offsets, relative) ?? start + SMALL_BYTES;
    return this.loadBytes(start, latest + maxBytes + SMALL_BYTES);
  }

  /** Reads one complete batch into memory. */
  readBatch({ position, size }: { readonly position: number; readonly size: number }): Buffer {
    const bytes = Buffer.allocUnsafe(size);
    const read = this.#data.readAt(bytes, 0, size, position);
    if (read < size) throw new CorruptLogError(`${this.#data.path} ends at ${position + read}`);
    return bytes;
  }

  /** Reads the batch at `position` and what follows, up to `maxBytes`. The end can be cut off. */
  readFrom(position: number, maxBytes: number): Buffer {
    const first = this.#batchesAt(position);
    first.next();
    const size = Math.max(first.size, Math.min(maxBytes, this.size - position));
    return this.readBatch({ position, size });
  }

  /** Call it in the same turn in which the files get their new names. */
  setFileStates({ data, indexes }: FileStates): void {
    const path = withoutSuffix(this.#data.path);
    this.#data.path = `${path}.log${data}`;
    this.#indexes.setFileState(indexes);
    this.#transactions.setPath(`${path}.txnindex${indexes}`);
  }

  /** Removes the batch with `offset` and everything after it. The segment is active afterwards. */
  truncateTo(offset: Offset, now: WallMs): void {
    this.activate();
    this.#indexes.load();
    const batch = this.findBatch(offset);
    this.#recent = undefined;
    this.#indexes.truncate(offset - this.baseOffset);
    this.#transactions.truncate(offset);
    if (batch !== undefined) this.#data.truncate(batch.position);
    if (this.size === 0) {
      this.#createdAt = now;
      this.#firstTimestamp = undefined;
    }
    this.#bytesSinceIndexEntry = 0;
    // A batch after the last entry of the time index can have a greater timestamp.
    this.#findMaxTimestamp(this.#readMaxTimestamp(), this.#offsetOfMaxTimestamp);
  }

  /** Empties the offset and time index. The caller then calls `indexBatch` for every batch. */
  clearIndexes(): void {
    this.#indexes.clear();
    this.#bytesSinceIndexEntry = 0;
    this.#maxTimestamp = -1;
    this.#offsetOfMaxTimestamp = this.baseOffset;
    this.#firstTimestamp = undefined;
    this.#recent = undefined;
  }

  /** Empties the transaction index. The caller then calls `addAborted` for every transaction. */
  clearAborted(): void {
    this.#transactions.clear();
  }

  /** The log can append to this segment. */
  activate(): void {
    this.#modifiedAt = undefined;
  }

  /** The log no longer appends to this segment. Writes the indexes and releases their memory. */
  deactivate(now: WallMs): void {
    // A crash of the process must not leave a gap before the next segment.
    this.#data.catchUp();
    this.#modifiedAt = now;
    this.writeIndexes();
    this.#indexes.unload();
  }

  /** Returns true if it created a file: then the directory must be synced, too. */
  writeIndexes(): boolean {
    if (this.#indexes.areInMemory) {
      this.#indexes.write(this.maxTimestamp, this.offsetOfMaxTimestamp - this.baseOffset);
    }
    return this.#transactions.write();
  }

  get hasUnsyncedChanges(): boolean {
    const { hasUnsyncedFiles } = this.#indexes;
    return this.#data.hasUnsyncedChanges || hasUnsyncedFiles || this.#transactions.hasUnsyncedFile;
  }

  /** Syncs the data, and the index files that were written since the last sync. */
  async sync(): Promise<void> {
    await awaitSyncs([this.#data.sync(), this.#indexes.sync(), this.#transactions.sync()]);
  }

  close(): void {
    this.#indexes.invalidate();
    this.#transactions.invalidate();
    this.#data.close();
  }

  #batchesAt(position: number): BatchIterator {
    return new BatchIterator(this.#data, this.#readBuffer, position, this.size);
  }

  /** For `segment.ms`: how long the first batch has been in the segment, by record timestamps. */
  #waitedMs(incomingMaxTimestamp: number, clock: Pick<Clock, 'wallMs'>): number {
    const first = this.firstTimestamp;
    return first >= 0 ? incomingMaxTimestamp - first : clock.wallMs() - this.#createdAt;
  }

  /** The last entry of the time index has the greatest timestamp. */
  #readMaxTimestamp(): number {
    const { times } = this.#indexes;
    // Zeros would make the records look old, and retention would delete them.
    if (mayEndInZeros(times)) return this.#findMaxTimestamp(-1, this.baseOffset);
    const last = lastTimeEntry(times);
    this.#maxTimestamp = last?.timestamp ?? -1;
    this.#offsetOfMaxTimestamp = this.baseOffset + (last?.relativeOffset ?? 0);
    return this.#maxTimestamp;
  }

  /** Reads the batches from `offset` on, to find a greater timestamp than the known one. */
  #findMaxTimestamp(timestamp: number, offset: Offset): number {
    let max = { timestamp, offset };
    const batches = this.batchesFrom(offset);
    try {
      while (batches.next()) {
        if (batches.maxTimestamp <= max.timestamp) continue;
        max = { timestamp: batches.maxTimestamp, offset: batches.lastOffset };
      }
    } catch (error) {
      // Reads of the corrupt batch will report the error.
      if (!(error instanceof CorruptLogError)) throw error;
    }
    this.#maxTimestamp = max.timestamp;
    this.#offsetOfMaxTimestamp = max.offset;
    return max.timestamp;
  }
}

const withoutSuffix = (path: string): string => path.slice(0, path.lastIndexOf('.log'));

/** `segment.jitter.ms`: a random time taken off `segment.ms`, so that logs do not roll at once. */
function rollJitterMs({ random }: StorageContext, settings: LogSettings): number {
  const most = Math.min(settings.segmentJitterMs, settings.segmentMs);
  return most > 0 ? random.below(Math.min(most, MAX_RELATIVE_OFFSET)) : 0;
}
