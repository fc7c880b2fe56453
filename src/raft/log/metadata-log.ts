/** The directory `__cluster_metadata-0`: the log, its snapshots, and the file `quorum-state`. */
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID, type Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { Platform } from '../../platform/platform';
import { isControl, lastOffset } from '../../protocol/records/batch';
import { TopicSettings } from '../../settings/topic-settings';
import { StorageContext } from '../../storage/context';
import { ignoreStorageError, isTooManyOpenFiles } from '../../storage/errors';
import { retryWhileTooManyOpenFiles } from '../../storage/files/sync';
import type { Log } from '../../storage/log/log';
import { createLog, openLogSync } from '../../storage/log/open';
import type { LogDir } from '../../storage/log-dir/log-dir';
import { type LogSettings, logSettings } from '../../storage/settings';
import type { ElectionState } from '../core/epoch-state';
import {
  BOOTSTRAP_SNAPSHOT_ID,
  compareOffsetAndEpoch,
  type EpochStart,
  LogView,
  type OffsetAndEpoch,
} from '../core/log-view';
import type { VoterSet } from '../core/voter-set';
import { VoterSetHistory } from '../core/voter-set-history';
import type { RecordSerde } from '../listener';
import type { QuorumSettings } from '../options';
import { CorruptMetadataError, eachBatch } from './batches';
import { quorumRecordsIn } from './control-records';
import { encodeQuorumState, QUORUM_STATE_FILE, readQuorumState } from './quorum-state-file';
import { listSnapshots, SnapshotReader, snapshotName } from './snapshots';

/** Written by `kafka-storage format` of releases up to 4.3. */
const LEGACY_BOOTSTRAP_FILE = 'bootstrap.checkpoint';

/** How much of the log is read at a time. */
const READ_BYTES = 1024 * 1024;

export type MetadataPlatform = Pick<Platform, 'clock' | 'random' | 'disk' | 'log'>;

export class MetadataLog {
  readonly path: string;
  readonly log: Log;
  readonly #platform: MetadataPlatform;
  readonly #context: StorageContext;
  readonly #dir: LogDir;

  private constructor(
    platform: MetadataPlatform,
    context: StorageContext,
    dir: LogDir,
    path: string,
    log: Log,
  ) {
    this.#platform = platform;
    this.#context = context;
    this.#dir = dir;
    this.path = path;
    this.log = log;
  }

  /** Opens or creates the log. Checks all of it and flushes it, so that it is durable. */
  static async open(
    platform: MetadataPlatform,
    dir: LogDir,
    settings: QuorumSettings,
  ): Promise<MetadataLog> {
    const path = `${dir.path}/${METADATA_PARTITION}`;
    const context = new StorageContext(platform, {
      producerIdExpirationMs: Number.POSITIVE_INFINITY,
    });
    const log = openMetadataLog(platform, context, dir, path, metadataLogSettings(settings));
    const opened = new MetadataLog(platform, context, dir, path, log);
    opened.#makePrivate();
    opened.#reconcileSnapshots();
    await log.flush();
    return opened;
  }

  /** The records contain SCRAM credentials, delegation tokens and dynamic passwords. */
  #makePrivate(): void {
    const { disk, log } = this.#platform;
    for (const path of [this.path, `${this.#dir.path}/${LEGACY_BOOTSTRAP_FILE}`]) {
      if (!disk.exists(path) || disk.makePrivate?.(path) !== false) continue;
      const fix = 'let the user of this process own it';
      log.warn('other users may be able to read the secrets in the metadata', { path, fix });
    }
  }

  /** The log as the core needs it to start. */
  view(): LogView {
    const snapshots = this.#completeSnapshots();
    return new LogView({
      startOffset: this.log.startOffset,
      endOffset: this.log.endOffset,
      epochs: epochsOf(this.log),
      snapshots,
    });
  }

  /** The voters and kraft.version levels in the latest snapshot and in the log after it. */
  history(staticVoters: VoterSet): VoterSetHistory {
    const history = new VoterSetHistory(staticVoters);
    const latest = this.#completeSnapshots().at(-1);
    if (latest !== undefined) history.reset(this.headOf(latest).quorum);
    let next = Math.max(latest?.offset ?? 0, this.log.startOffset);
    while (next < this.log.endOffset) {
      next = this.#scan(next, (buffer, position) => {
        if (isControl(buffer, position)) history.add(quorumRecordsIn(buffer, position));
      });
    }
    return history;
  }

  readElectionState(): ElectionState | undefined {
    return readQuorumState(this.#platform.disk, this.path);
  }

  /** Durable when it resolves. Retries while too many files are open. */
  async writeElectionState(state: ElectionState): Promise<void> {
    const { disk } = this.#platform;
    const path = `${this.path}/${QUORUM_STATE_FILE}`;
    const write = () => disk.replace(path, encodeQuorumState(state));
    try {
      await retryWhileTooManyOpenFiles(this.#platform, path, write);
    } catch (error) {
      throw this.#dir.toStorageError(`writing ${path}`, error);
    }
  }

  openSnapshot(id: OffsetAndEpoch): SnapshotReader {
    return new SnapshotReader(this.#platform.disk, `${this.path}/${snapshotName(id)}`, id);
  }

  hasSnapshotFile(id: OffsetAndEpoch): boolean {
    return this.#platform.disk.exists(`${this.path}/${snapshotName(id)}`);
  }

  /** In bytes. */
  snapshotSize(id: OffsetAndEpoch): number {
    const reader = this.openSnapshot(id);
    reader.close();
    return reader.sizeBytes;
  }

  /** The bootstrap snapshot's records, or of the file that releases before 4.4 wrote instead. */
  bootstrapRecords<R>(serde: RecordSerde<R>): readonly R[] | undefined {
    const checkpoint = `${this.path}/${snapshotName(BOOTSTRAP_SNAPSHOT_ID)}`;
    for (const path of [checkpoint, `${this.log.dir.path}/${LEGACY_BOOTSTRAP_FILE}`]) {
      if (!this.#platform.disk.exists(path)) continue;
      const reader = new SnapshotReader(this.#platform.disk, path, BOOTSTRAP_SNAPSHOT_ID);
      try {
        const records = [...reader.batches(serde)].flat();
        if (records.length > 0) return records;
      } finally {
        reader.close();
      }
    }
    return undefined;
  }

  /**
   * Appends all batches or none, even if they need several segments. Throws a StorageError. After a
   * TooManyOpenFilesError, the log is unchanged.
   */
  append(batches: Buffer): void {
    const { endOffset } = this.log;
    try {
      this.log.appendAsFollower(batches);
    } catch (error) {
      if (isTooManyOpenFiles(error) && this.log.endOffset > endOffset)
        this.#rollBack(endOffset, error);
      throw error;
    }
  }

  #rollBack(endOffset: Offset, cause: unknown): void {
    try {
      this.log.truncateTo(endOffset);
    } catch {
      // The log still has a part of the batches.
      throw this.#dir.fail(`appending to ${this.path}`, cause);
    }
  }

  /** Empties the log and starts it at a newer snapshot. Deletes older snapshots. */
  startAt(id: OffsetAndEpoch): void {
    this.log.truncateFullyAndStartAt(id.offset);
    this.#removeSnapshotsBefore(id);
  }

  /** Starts the log at this snapshot. Deletes older segments and snapshots. */
  deleteBefore(id: OffsetAndEpoch): void {
    this.log.increaseStartOffset(id.offset);
    this.log.deleteOldSegments(this.#platform.clock.wallMs());
    this.#removeSnapshotsBefore(id);
  }

  /** `mayBeCorrupt`: write nothing more, because the log may be corrupt. Never rejects. */
  async close(mayBeCorrupt: boolean): Promise<void> {
    if (mayBeCorrupt) this.log.closeWithoutFlush();
    else await this.log.close().catch(ignoreStorageError);
    this.#context.close();
  }

  #scan(from: Offset, visit: (buffer: Buffer, position: number) => void): Offset {
    const read = this.log.readBytes(from, { maxBytes: READ_BYTES, atLeastOneBatch: true });
    invariant(read !== undefined && read.bytes.length > 0, 'the log is read up to its end');
    let next = from;
    eachBatch(read.bytes, (position) => {
      visit(read.bytes, position);
      next = lastOffset(read.bytes, position) + 1;
    });
    return next;
  }

  headOf(id: OffsetAndEpoch) {
    const reader = this.openSnapshot(id);
    reader.close();
    return reader.head;
  }

  #completeSnapshots(): OffsetAndEpoch[] {
    return listSnapshots(this.#platform.disk, this.path)
      .filter(({ state }) => state === 'complete')
      .map(({ id }) => id)
      .sort(compareOffsetAndEpoch);
  }

  /** Deletes incomplete and outdated snapshots. A snapshot newer than the log replaces it. */
  #reconcileSnapshots(): void {
    const { startOffset } = this.log;
    const kept: OffsetAndEpoch[] = [];
    const { disk } = this.#platform;
    for (const { name, id, state } of listSnapshots(disk, this.path)) {
      if (state === 'complete' && id.offset >= startOffset) kept.push(id);
      else disk.remove(`${this.path}/${name}`);
    }
    const latest = kept.sort(compareOffsetAndEpoch).at(-1);
    if (latest === undefined && startOffset > 0) {
      throw new CorruptMetadataError(
        `${this.path} starts at offset ${startOffset} but has no snapshot of the records before it`,
      );
    }
    if (latest === undefined) return;
    const end = { epoch: this.log.latestEpoch ?? 0, offset: this.log.endOffset };
    // The node crashed after it fetched this snapshot and before it emptied the log.
    if (compareOffsetAndEpoch(latest, end) > 0) this.startAt(latest);
  }

  #removeSnapshotsBefore(id: OffsetAndEpoch): void {
    const { disk } = this.#platform;
    for (const file of listSnapshots(disk, this.path)) {
      if (file.state !== 'complete' || compareOffsetAndEpoch(file.id, id) >= 0) continue;
      const path = `${this.path}/${file.name}`;
      // Renamed first, as in Kafka, so that a restart completes the deletion.
      disk.rename(path, `${path}.deleted`);
      this.#context.deleteLater(`${path}.deleted`, 'file', this.log.settings.fileDeleteDelayMs);
    }
  }
}

function openMetadataLog(
  platform: MetadataPlatform,
  context: StorageContext,
  dir: LogDir,
  path: string,
  settings: LogSettings,
): Log {
  const partition = { topic: METADATA_TOPIC, partition: 0 };
  const hasLog =
    platform.disk.exists(path) &&
    platform.disk.list(path).some(({ name }) => name.endsWith('.log'));
  if (!hasLog) return createLog(context, dir, partition, path, METADATA_TOPIC_ID, settings);
  return openLogSync(context, dir, {
    ...partition,
    path,
    settings,
    recoveryPoint: 0,
    startOffset: 0,
    highWatermark: 0,
    isClean: false,
  });
}

const metadataLogSettings = (settings: QuorumSettings): LogSettings => ({
  ...logSettings(new TopicSettings()),
  segmentBytes: settings.logSegmentBytes,
  segmentMs: settings.logSegmentMs,
  // Only the retention of snapshots deletes records.
  retentionMs: -1,
  retentionBytes: -1,
});

/** All leader epochs in the log. Each one starts where the one before it ends. */
function epochsOf(log: Log): EpochStart[] {
  const epochs: EpochStart[] = [];
  let epoch = log.latestEpoch;
  while (epoch !== undefined) {
    const before = epoch > 0 ? log.endOffsetForEpoch(epoch - 1) : undefined;
    const startOffset = Math.max(before?.endOffset ?? 0, log.startOffset);
    if (startOffset < log.endOffset) epochs.unshift({ epoch, startOffset });
    epoch = before !== undefined && before.endOffset > log.startOffset ? before.epoch : undefined;
  }
  return epochs;
}
