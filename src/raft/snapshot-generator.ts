/** Writes snapshots of the metadata log when they are due, and applies retention (KIP-630). */

import type { Offset } from '../base/ids';
import { nextTurn } from '../base/next-turn';
import { crashOnBug } from '../platform/process/crash';
import type { OffsetAndEpoch } from './core/log-view';
import type { Raft } from './core/raft';
import type { Delivered, ListenerContext } from './listener-context';
import type { MetadataLog } from './log/metadata-log';
import { encodeSnapshot, RawSnapshotWriter } from './log/snapshots';
import type { RaftClientOptions } from './options';

/** How much of a snapshot is written before other work can run. */
const SLICE_BYTES = 1024 * 1024;
/**
 * If startup replays more records than this, it writes a snapshot. Each restart of a broker adds
 * two records for each partition, so without this each startup would be slower than the one before.
 */
const LONG_REPLAY_RECORDS = 20_000;
/** With `metadata.max.retention.bytes=0`, snapshots do not pile up, so they can be frequent. */
const LONG_REPLAY_RECORDS_WITHOUT_RETENTION = 100;

export class SnapshotGenerator<R> {
  readonly #options: RaftClientOptions<R>;
  readonly #metadataLog: MetadataLog;
  readonly #listener: ListenerContext<R>;
  readonly #raft: Raft;
  #lastStartedAtMs: number;
  #lastEnd: Offset;
  /** A snapshot is due at this offset, where a long replay ends. */
  #dueAt: Offset;
  #running: Promise<void> | undefined;
  #isStopped = false;

  constructor(
    options: RaftClientOptions<R>,
    metadataLog: MetadataLog,
    listener: ListenerContext<R>,
    raft: Raft,
  ) {
    this.#options = options;
    this.#metadataLog = metadataLog;
    this.#listener = listener;
    this.#raft = raft;
    this.#lastStartedAtMs = options.platform.clock.monotonicMs();
    this.#lastEnd = raft.log.latestSnapshot?.offset ?? 0;
    const { endOffset } = raft.log;
    const hasRetention = options.settings.maxRetentionBytes !== 0;
    const maxRecords = hasRetention ? LONG_REPLAY_RECORDS : LONG_REPLAY_RECORDS_WITHOUT_RETENTION;
    this.#dueAt = endOffset - this.#lastEnd > maxRecords ? endOffset : Infinity;
  }

  /** Starts a snapshot if one is due: after enough records, or enough time. */
  maybeStart(): void {
    if (this.#running !== undefined || this.#isStopped || !this.#isDue()) return;
    const { delivered } = this.#listener;
    if (delivered.end.offset <= this.#lastEnd || delivered.end.epoch === 0) return;
    const records = this.#options.listener.snapshotRecords();
    if (records === undefined) return;
    this.#lastStartedAtMs = this.#options.platform.clock.monotonicMs();
    this.#listener.bytesSinceSnapshot = 0;
    if (delivered.end.offset >= this.#dueAt) this.#dueAt = Infinity;
    this.#running = this.#write(delivered, records)
      .catch((cause: unknown) => {
        // Like every failed write, a disk error takes the directory offline.
        const error = this.#options.dir.toStorageError('writing a metadata snapshot', cause);
        const { offset, epoch } = delivered.end;
        const { log, clock } = this.#options.platform;
        log.recurring('error', 'metadata snapshot failed', { offset, epoch, error });
        crashOnBug(clock, error);
      })
      .finally(() => {
        this.#running = undefined;
      });
  }

  /** Ends the snapshot in progress, and starts no other. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  #isDue(): boolean {
    const { settings, platform } = this.#options;
    const { bytesSinceSnapshot } = this.#listener;
    if (bytesSinceSnapshot === 0) return false;
    if (this.#listener.delivered.end.offset >= this.#dueAt) return true;
    if (bytesSinceSnapshot >= settings.maxRecordBytesBetweenSnapshots) return true;
    const ageMs = platform.clock.monotonicMs() - this.#lastStartedAtMs;
    return settings.maxSnapshotIntervalMs > 0 && ageMs >= settings.maxSnapshotIntervalMs;
  }

  async #write(
    { end, lastTimestampMs }: Delivered,
    records: Iterable<readonly R[]>,
  ): Promise<void> {
    const { platform, serde } = this.#options;
    const { disk, clock, random, log } = platform;
    const { history } = this.#raft;
    const parts = encodeSnapshot({
      serde,
      epoch: end.epoch,
      lastContainedLogTimestampMs: lastTimestampMs,
      nowMs: clock.wallMs(),
      kraftVersion: history.kraftVersionAt(end.offset - 1),
      voters: history.votersAt(end.offset - 1),
      records,
    });
    const unique = random.bytes(6).toString('hex');
    const writer = new RawSnapshotWriter(disk, this.#metadataLog.path, end, unique);
    try {
      let writtenBytes = 0;
      for (const part of parts) {
        writer.append(part);
        writtenBytes += part.length;
        if (writtenBytes < SLICE_BYTES) continue;
        writtenBytes = 0;
        await nextTurn(clock);
        if (this.#isStopped) return writer.drop();
      }
      await writer.freeze();
    } catch (error) {
      writer.drop();
      throw error;
    }
    log.info('metadata snapshot written', { ...end, sizeBytes: writer.sizeBytes });
    // Meanwhile, a newer snapshot from the leader may have replaced the log.
    if (end.offset < this.#raft.log.startOffset) return;
    this.#lastEnd = end.offset;
    this.#raft.snapshotWritten(end);
    this.#applyRetention();
  }

  /** Deletes the oldest snapshot, and the log up to the next one, while retention requires it. */
  #applyRetention(): void {
    const { maxRetentionBytes, maxRetentionMs } = this.#options.settings;
    const { log: view } = this.#raft;
    // Only whole segments are deleted, and each startup checks all that remain.
    if (maxRetentionBytes === 0) this.#metadataLog.log.roll();
    while (view.snapshots.length > 1) {
      const [oldest, next] = view.snapshots as [OffsetAndEpoch, OffsetAndEpoch];
      const isTooMuch = maxRetentionBytes >= 0 && this.#totalBytes() > maxRetentionBytes;
      const isTooOld = maxRetentionMs >= 0 && this.#ageMs(oldest) > maxRetentionMs;
      if (!isTooMuch && !isTooOld) return;
      this.#metadataLog.deleteBefore(next);
      this.#raft.deletedBefore(next);
      this.#options.platform.log.info('old metadata records deleted', { startOffset: next.offset });
    }
  }

  #totalBytes(): number {
    let total = this.#metadataLog.log.sizeInBytes;
    for (const id of this.#raft.log.snapshots) total += this.#metadataLog.snapshotSize(id);
    return total;
  }

  #ageMs(id: OffsetAndEpoch): number {
    const reader = this.#metadataLog.openSnapshot(id);
    reader.close();
    return this.#options.platform.clock.wallMs() - reader.head.lastContainedLogTimestampMs;
  }
}
