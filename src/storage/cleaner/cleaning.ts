/**
 * Compacts one log once (Kafka's Cleaner). It collects the keys of the dirty part. Then it copies
 * the log from its start without the outdated records, and swaps in each new segment. The main
 * thread only reads and writes the files, in small chunks. The worker thread does the rest.
 */
import type { Offset } from '../../base/ids';
import { errorMessage } from '../../base/system-error';
import type { WallMs } from '../../base/times';
import type { Offload, OffloadTask } from '../../platform/platform';
import { crashOnBug } from '../../platform/process/crash';
import { WorkerLostError } from '../../platform/workers/worker-lost-error';
import { walkBatches } from '../../protocol/records/batches';
import { asBuffer } from '../../protocol/records/bytes';
import { isCodecOutOfDescriptors } from '../../protocol/records/corrupt-record-error';
import type { StorageContext } from '../context';
import { CleaningAbortedError, CorruptLogError, TooManyOpenFilesError } from '../errors';
import { SEGMENT_SUFFIXES, segmentPath } from '../files/names';
import { retryWhileTooManyOpenFiles } from '../files/sync';
import type { Log } from '../log/log';
import * as header from '../segment/batch-header';
import { LogSegment } from '../segment/segment';
import { BatchClassifier } from './batch-classifier';
import { OffsetMap, type SharedOffsetMap } from './offset-map';
import { type CleaningPlan, groupSegments } from './plan';
import { collectKeysTask, filterRecordsTask } from './record-filter';
import type { Throttler } from './throttler';

export interface CleaningTools {
  readonly context: StorageContext;
  readonly offload: Offload;
  readonly throttler: Throttler;
  readonly map: SharedOffsetMap;
  /** How much to read at a time. A larger batch is read as a whole. */
  readonly readBytes: number;
  /** Resolves when the log's current offsets are durable in the checkpoints of its directory. */
  readonly writeCheckpoints: (log: Log) => Promise<void>;
  /** The broker is stopping, or the log has begun to move to another directory. */
  readonly isStopped: () => boolean;
}

export class Cleaning {
  readonly #tools: CleaningTools;
  readonly #plan: CleaningPlan;
  readonly #log: Log;
  readonly #startedAt: WallMs;
  #isTruncated = false;
  /** The steps that remain of the current swap. */
  #swap: Generator<void, void> | undefined;
  #bytesBefore = 0;
  #bytesAfter = 0;

  constructor(tools: CleaningTools, plan: CleaningPlan) {
    this.#tools = tools;
    this.#plan = plan;
    this.#log = plan.log;
    this.#startedAt = tools.context.clock.wallMs();
  }

  /**
   * Ends before the plan's end offset if the map gets full. Rejects with CleaningAbortedError,
   * CorruptLogError, WorkerLostError or an error of the disk. Finished swaps stay.
   */
  async run(): Promise<void> {
    const { segments, path } = this.#log;
    const { context, writeCheckpoints } = this.#tools;
    segments.cleaning = this;
    try {
      // Do this before the flush, because a power loss can remove later batches, which makes these
      // the last ones again.
      const producers = this.#log.lastRecordsOfProducers();
      await this.#prepare();
      const endOffset = await this.#collectKeys(new BatchClassifier(this.#log, producers));
      this.#throwIfAborted();
      const classifier = new BatchClassifier(this.#log, producers);
      for (const group of groupSegments(this.#log, endOffset)) {
        await this.#cleanGroup(group, classifier, endOffset);
        this.#throwIfAborted();
      }
      segments.firstDirtyOffset = endOffset;
      await writeCheckpoints(this.#log);
      context.log.info('compacted a log', {
        path,
        endOffset,
        bytesBefore: this.#bytesBefore,
        bytesAfter: this.#bytesAfter,
        durationMs: context.clock.wallMs() - this.#startedAt,
      });
    } finally {
      segments.cleaning = undefined;
    }
  }

  /** The log is about to change or delete its segments from `baseOffset` on. It cannot wait. */
  beforeTruncation(baseOffset: Offset): void {
    if (baseOffset >= this.#plan.endOffset) return;
    this.#isTruncated = true;
    while (this.#swap?.next().done === false);
  }

  /**
   * Makes everything durable that the cleaning relies on. A power loss must not remove a record
   * that replaced another one, or bring back a deleted segment. And recovery must learn from the
   * checkpoints that the gaps in this part of the log are not lost records.
   */
  async #prepare(): Promise<void> {
    const log = this.#log;
    await this.#step(log.segments.deletionsDone());
    // Kafka reports an error if a segment that starts below the recovery point has no index files.
    log.writeIndexes();
    await this.#step(log.flush());
    await this.#step(this.#tools.context.disk.syncDir(log.path));
    log.segments.firstDirtyOffset = this.#plan.firstDirtyOffset;
    await this.#step(this.#tools.writeCheckpoints(log));
  }

  /** Fills the map. Returns the offset up to which it has all keys. */
  async #collectKeys(classifier: BatchClassifier): Promise<Offset> {
    const { firstDirtyOffset, endOffset } = this.#plan;
    const { segments, settings } = this.#log;
    const { maxRecordBytes } = settings;
    const { map } = this.#tools;
    const dirty = segments.list
      .slice(segments.indexOf(firstDirtyOffset))
      .filter(({ baseOffset }) => baseOffset < endOffset);
    let keyCount: number | undefined;
    for await (const bytes of this.#read(dirty)) {
      const { flags } = classifier.classify(bytes);
      const input = { bytes, flags, map, firstDirtyOffset, keyCount, maxRecordBytes };
      const collected = await this.#inWorker(collectKeysTask, input);
      await this.#throttle(bytes.length);
      if (collected.fullAt !== undefined) return collected.fullAt;
      keyCount = collected.keyCount;
    }
    // Without dirty batches, the map would still have the keys of another cleaning.
    if (keyCount === undefined) new OffsetMap(map).clear();
    return endOffset;
  }

  /** Replaces the segments of a group with one new segment. */
  async #cleanGroup(
    group: readonly LogSegment[],
    classifier: BatchClassifier,
    mapEndOffset: Offset,
  ): Promise<void> {
    const { context, map } = this.#tools;
    const { path, settings, segments } = this.#log;
    const { baseOffset } = group[0] as LogSegment;
    const { deleteRetentionMs, maxRecordBytes } = settings;
    const { firstDirtyOffset } = this.#plan;
    const rules = {
      map,
      firstDirtyOffset,
      mapEndOffset,
      deleteRetentionMs,
      maxRecordBytes,
      now: this.#startedAt,
    };
    this.#throwIfAborted();
    const cleaned = LogSegment.create(context, path, baseOffset, settings, '.cleaned');
    try {
      for await (const bytes of this.#read(group)) {
        const { flags, aborted } = classifier.classify(bytes);
        const kept = await this.#inWorker(filterRecordsTask, { ...rules, bytes, flags });
        if (kept.length > 0) void cleaned.append(asBuffer(kept), settings);
        for (const transaction of aborted) cleaned.addAborted(transaction);
        this.#bytesBefore += bytes.length;
        this.#bytesAfter += kept.length;
        await this.#throttle(bytes.length + kept.length);
      }
      this.#throwIfAborted();
      cleaned.deactivate(group.at(-1)?.modifiedAt ?? this.#startedAt);
      // These snapshots can have open transactions whose markers the new segment no longer has.
      const next = segments.at(segments.indexOf(baseOffset) + group.length);
      segments.snapshots.removeWhere((offset) => offset < next.baseOffset);
      await this.#step(cleaned.sync());
      await this.#step(context.disk.syncDir(path));
      this.#throwIfAborted();
      this.#swap = segments.replace(group, cleaned, settings);
    } catch (error) {
      this.#discard(cleaned);
      throw error;
    }
    await this.#finishSwap(this.#swap);
  }

  /** Also finishes while the broker stops. If it fails, the next startup does the rest. */
  async #finishSwap(steps: Generator<void, void>): Promise<void> {
    const { context, isStopped } = this.#tools;
    const { path, dir } = this.#log;
    const sync = async (): Promise<void> => {
      if (this.#hasFiles) await context.disk.syncDir(path);
    };
    try {
      while (this.#hasFiles && steps.next().done !== true) {
        await retryWhileTooManyOpenFiles(context, path, sync, isStopped);
      }
    } catch (error) {
      crashOnBug(context.clock, error);
      if (this.#hasFiles) throw dir.fail(`replacing segments of ${path}`, error);
    }
  }

  #discard(cleaned: LogSegment): void {
    cleaned.close();
    if (!this.#hasFiles) return;
    for (const suffix of SEGMENT_SUFFIXES) {
      const path = segmentPath(this.#log.path, cleaned.baseOffset, suffix);
      this.#tools.context.discard(`${path}.cleaned`, 'file', `${path}.deleted`);
    }
  }

  /** Yields all batches of the segments, some at a time. Checks that their offsets are in order. */
  async *#read(group: readonly LogSegment[]): AsyncGenerator<Buffer> {
    const { segments } = this.#log;
    for (const segment of group) {
      this.#throwIfAborted();
      const endOffset = segments.at(segments.indexOf(segment.baseOffset) + 1).baseOffset;
      let nextOffset = segment.baseOffset;
      for (let position = 0; position < segment.size; ) {
        await segment.loadBytes(position, position + this.#tools.readBytes);
        this.#throwIfAborted();
        const bytes = segment.readFrom(position, this.#tools.readBytes);
        const { end } = walkBatches(bytes, 0, bytes.length, (at) => {
          const isInOrder = header.baseOffset(bytes, at) >= nextOffset;
          nextOffset = header.lastOffset(bytes, at) + 1;
          if (isInOrder && nextOffset <= endOffset) return;
          const { path } = segment.data;
          throw new CorruptLogError(`wrong offset at position ${position + at} of ${path}`);
        });
        // The header that gave the size may be an older copy in the read buffer.
        if (end === 0) {
          throw new CorruptLogError(
            `no valid batch at position ${position} of ${segment.data.path}`,
          );
        }
        position += end;
        yield bytes.subarray(0, end);
      }
    }
  }

  #inWorker<Input, Output>(task: OffloadTask<Input, Output>, input: Input): Promise<Output> {
    // Errors lose their class between threads. None of them is a disk error.
    const running = this.#tools.offload.run(task, input).catch((cause: unknown) => {
      if (cause instanceof WorkerLostError) throw cause;
      if (isCodecOutOfDescriptors(cause)) throw new TooManyOpenFilesError(errorMessage(cause));
      throw new CorruptLogError(errorMessage(cause), { cause });
    });
    return this.#step(running);
  }

  #throttle(bytes: number): Promise<void> {
    return this.#step(this.#tools.throttler.throttle(bytes, () => this.#isAborted));
  }

  /** The log can change during every wait. Then the result does not matter, even if it failed. */
  #step<Result>(work: Promise<Result>): Promise<Result> {
    return work.finally(() => this.#throwIfAborted());
  }

  #throwIfAborted(): void {
    if (this.#isAborted) throw new CleaningAbortedError();
  }

  get #isAborted(): boolean {
    const isWanted = this.#log.settings.isCompacting && !this.#tools.isStopped();
    return !isWanted || this.#isTruncated || !this.#hasFiles;
  }

  /** The path of a closed log may already belong to another log. */
  get #hasFiles(): boolean {
    return !this.#log.isClosed && this.#log.failure === undefined;
  }
}
