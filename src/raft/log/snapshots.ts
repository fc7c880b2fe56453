/**
 * The snapshot files of the metadata log, `<end offset>-<epoch>.checkpoint` (KIP-630). A file has
 * the suffix `.part` until it is complete. Its offsets start at 0. It contains a control batch with
 * a SnapshotHeader (and the kraft.version and voters of a dynamic quorum), data batches, and a
 * SnapshotFooter.
 */
import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { type WallMs, wallMs } from '../../base/times';
import type { Disk, DiskFile } from '../../platform/platform';
import {
  hasValidCrc,
  isControl,
  LOG_OVERHEAD,
  magic,
  sizeInBytes,
} from '../../protocol/records/batch';
import { batchSizeAt } from '../../protocol/records/batches';
import type { OffsetAndEpoch } from '../core/log-view';
import type { ControlRecord } from '../core/messages';
import type { VoterSet } from '../core/voter-set';
import type { QuorumRecords } from '../core/voter-set-history';
import type { RecordSerde } from '../listener';
import { CorruptMetadataError, dataBatch, MAX_BATCH_BYTES, readDataRecords } from './batches';
import { controlBatch, quorumRecordsIn, readControlBatch } from './control-records';

/** The target size of a data batch in a snapshot. Readers keep one batch in memory. */
const TARGET_BATCH_BYTES = 256 * 1024;
/** Estimated size of a record without its value. */
const RECORD_OVERHEAD_BYTES = 24;

export interface SnapshotFile {
  readonly name: string;
  readonly id: OffsetAndEpoch;
  readonly state: 'complete' | 'partial' | 'deleted';
}

const SNAPSHOT_FILE = /^(\d{20})-(\d{10})(?:-[^.]*)?\.checkpoint(\.part|\.deleted)?$/;

export const snapshotName = ({ offset, epoch }: OffsetAndEpoch): string =>
  `${String(offset).padStart(20, '0')}-${String(epoch).padStart(10, '0')}.checkpoint`;

function parseSnapshotName(name: string): SnapshotFile | undefined {
  const match = SNAPSHOT_FILE.exec(name);
  if (match === null) return undefined;
  const state = match[3] === '.part' ? 'partial' : match[3] === '.deleted' ? 'deleted' : 'complete';
  return { name, id: { offset: Number(match[1]), epoch: Number(match[2]) }, state };
}

/** All snapshot files of a directory, complete or not. */
export function listSnapshots(disk: Disk, dir: string): SnapshotFile[] {
  const files: SnapshotFile[] = [];
  for (const { name, isDir } of disk.list(dir)) {
    const file = isDir ? undefined : parseSnapshotName(name);
    if (file !== undefined) files.push(file);
  }
  return files;
}

/** Writes the bytes of a snapshot, which this node has generated or fetched from the leader. */
export class RawSnapshotWriter {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #path: string;
  readonly #file: DiskFile;
  #size = 0;

  /** `unique` distinguishes several attempts to write the same snapshot. */
  constructor(
    disk: Disk,
    dir: string,
    readonly id: OffsetAndEpoch,
    unique: string,
  ) {
    this.#disk = disk;
    this.#dir = dir;
    const name = snapshotName(id).replace('.checkpoint', `-${unique}.checkpoint.part`);
    this.#path = `${dir}/${name}`;
    this.#file = disk.open(this.#path, 'create');
    this.#file.truncate(0);
  }

  get sizeBytes(): number {
    return this.#size;
  }

  append(bytes: Uint8Array): void {
    this.#file.write([bytes], this.#size);
    this.#size += bytes.length;
  }

  /** Makes it durable under its final name. */
  async freeze(): Promise<void> {
    try {
      await this.#file.sync();
    } finally {
      this.#file.close();
    }
    this.#disk.rename(this.#path, `${this.#dir}/${snapshotName(this.id)}`);
    await this.#disk.syncDir(this.#dir);
  }

  drop(): void {
    this.#file.close();
    if (this.#disk.exists(this.#path)) this.#disk.remove(this.#path);
  }
}

export interface SnapshotContent<R> {
  readonly serde: RecordSerde<R>;
  readonly epoch: number;
  readonly lastContainedLogTimestampMs: WallMs;
  readonly nowMs: WallMs;
  /** 0: the snapshot contains neither kraft.version nor voters. */
  readonly kraftVersion: number;
  readonly voters: VoterSet | undefined;
  /** In slices of any size; metadata.version first. */
  readonly records: Iterable<readonly R[]>;
}

/** Yields the snapshot batch by batch, so that the writer can pause in between. */
export function* encodeSnapshot<R>(content: SnapshotContent<R>): Generator<Buffer> {
  const { epoch, nowMs: timestampMs, serde } = content;
  let offset: Offset = 0;
  const header = headerRecords(content);
  yield controlBatch(header, { baseOffset: offset, epoch, timestampMs });
  offset += header.length;
  let values: Uint8Array[] = [];
  let size = 0;
  for (const slice of content.records) {
    for (const record of slice) {
      const value = serde.encode(record);
      invariant(value.length < MAX_BATCH_BYTES, 'a metadata record fits one batch');
      if (size > 0 && size + value.length > TARGET_BATCH_BYTES) {
        yield dataBatch(values, { baseOffset: offset, epoch, timestampMs });
        offset += values.length;
        values = [];
        size = 0;
      }
      values.push(value);
      size += value.length + RECORD_OVERHEAD_BYTES;
    }
  }
  if (values.length > 0) yield dataBatch(values, { baseOffset: offset, epoch, timestampMs });
  offset += values.length;
  yield controlBatch([{ kind: 'snapshot-footer' }], { baseOffset: offset, epoch, timestampMs });
}

/** The content of the first batch of a snapshot. */
export interface SnapshotHead {
  readonly lastContainedLogTimestampMs: WallMs;
  /** As of the last offset of the snapshot. */
  readonly quorum: QuorumRecords;
}

/** An open snapshot file. Throws CorruptMetadataError at the first corrupt batch. */
export class SnapshotReader {
  readonly head: SnapshotHead;
  readonly sizeBytes: number;
  readonly #file: DiskFile;

  constructor(
    disk: Disk,
    readonly path: string,
    id: OffsetAndEpoch,
  ) {
    this.#file = disk.open(path, 'read');
    this.sizeBytes = this.#file.length();
    try {
      this.head = this.#readHead(id);
    } catch (error) {
      this.#file.close();
      throw error;
    }
  }

  /** The records of each data batch. Throws at the end if the footer is missing. */
  *batches<R>(serde: RecordSerde<R>): Generator<readonly R[]> {
    let hasFooter = false;
    for (const batch of this.#batches()) {
      if (isControl(batch, 0)) {
        for (const { control } of readControlBatch(batch, 0)) {
          hasFooter ||= control.type === 'snapshot-footer';
        }
      } else yield readDataRecords(batch, 0, serde);
    }
    if (!hasFooter) throw new CorruptMetadataError(`${this.path} ends without its footer`);
  }

  /** Bytes of the file, to send to a follower. */
  read(position: number, maxBytes: number): Buffer {
    const length = Math.max(0, Math.min(maxBytes, this.sizeBytes - position));
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, this.#file.read(bytes, 0, length, position));
  }

  close(): void {
    this.#file.close();
  }

  #readHead(id: OffsetAndEpoch): SnapshotHead {
    for (const batch of this.#batches()) {
      if (!isControl(batch, 0)) break;
      const [first] = readControlBatch(batch, 0);
      if (first?.control.type !== 'snapshot-header') break;
      return {
        lastContainedLogTimestampMs: wallMs(first.control.message.lastContainedLogTimestamp),
        quorum: quorumRecordsIn(batch, 0, id.offset - 1),
      };
    }
    throw new CorruptMetadataError(`${this.path} begins without its header`);
  }

  *#batches(): Generator<Buffer> {
    const prefix = Buffer.alloc(LOG_OVERHEAD);
    let position = 0;
    while (position < this.sizeBytes) {
      const got = this.#file.read(prefix, 0, LOG_OVERHEAD, position);
      const size = got === LOG_OVERHEAD ? sizeInBytes(prefix, 0) : 0;
      if (size < LOG_OVERHEAD || size > MAX_BATCH_BYTES + LOG_OVERHEAD)
        throw this.#corrupt(position);
      const batch = Buffer.allocUnsafe(size);
      const isWhole =
        this.#file.read(batch, 0, size, position) === size && batchSizeAt(batch, 0, size) === size;
      if (!isWhole || magic(batch, 0) !== 2 || !hasValidCrc(batch, 0))
        throw this.#corrupt(position);
      yield batch;
      position += size;
    }
  }

  #corrupt(position: number): CorruptMetadataError {
    return new CorruptMetadataError(`${this.path} is corrupt at position ${position}`);
  }
}

function headerRecords<R>(content: SnapshotContent<R>) {
  const header = {
    kind: 'snapshot-header',
    lastContainedLogTimestampMs: content.lastContainedLogTimestampMs,
  } as const;
  if (content.kraftVersion === 0) return [header];
  const quorum: ControlRecord[] = [{ kind: 'kraft-version', level: content.kraftVersion }];
  if (content.voters !== undefined) quorum.push({ kind: 'voters', voters: content.voters });
  return [header, ...quorum];
}
