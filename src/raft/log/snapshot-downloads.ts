/** Writes snapshots that this node fetches from the leader part by part. */
import { invariant } from '../../base/invariant';
import { isTooManyOpenFiles } from '../../storage/errors';
import { retryWhileTooManyOpenFiles } from '../../storage/files/sync';
import type { OffsetAndEpoch } from '../core/log-view';
import type { LogOperation } from '../core/shared-state';
import type { MetadataLog, MetadataPlatform } from './metadata-log';
import { RawSnapshotWriter, snapshotName } from './snapshots';

type SnapshotOperation = Extract<
  LogOperation,
  { kind: 'begin-snapshot' | 'append-snapshot' | 'drop-snapshot' }
>;

export class SnapshotDownloads {
  readonly #metadataLog: MetadataLog;
  readonly #platform: MetadataPlatform;
  readonly #writers = new Map<string, RawSnapshotWriter>();

  constructor(metadataLog: MetadataLog, platform: MetadataPlatform) {
    this.#metadataLog = metadataLog;
    this.#platform = platform;
  }

  operate(operation: SnapshotOperation): void {
    const { kind, id } = operation;
    if (kind === 'begin-snapshot') this.#begin(id);
    else if (kind === 'append-snapshot') this.#get(id).append(operation.bytes);
    else this.#drop(id);
  }

  #begin(id: OffsetAndEpoch): void {
    this.#drop(id);
    const { disk, random } = this.#platform;
    const unique = random.bytes(6).toString('hex');
    this.#writers.set(
      snapshotName(id),
      new RawSnapshotWriter(disk, this.#metadataLog.path, id, unique),
    );
  }

  /** Makes the snapshot durable under its final name. */
  async complete(id: OffsetAndEpoch): Promise<void> {
    const writer = this.#get(id);
    this.#writers.delete(snapshotName(id));
    const { path } = this.#metadataLog;
    try {
      await writer.freeze();
    } catch (error) {
      if (!isTooManyOpenFiles(error)) throw error;
      // The snapshot is complete and renamed, except for the fsync of its directory.
      const { disk } = this.#platform;
      await retryWhileTooManyOpenFiles(this.#platform, path, () => disk.syncDir(path));
    }
  }

  #drop(id: OffsetAndEpoch): void {
    this.#writers.get(snapshotName(id))?.drop();
    this.#writers.delete(snapshotName(id));
  }

  dropAll(): void {
    for (const writer of this.#writers.values()) writer.drop();
    this.#writers.clear();
  }

  #get(id: OffsetAndEpoch): RawSnapshotWriter {
    const writer = this.#writers.get(snapshotName(id));
    invariant(writer !== undefined, 'a snapshot download has begun');
    return writer;
  }
}
