/** Builds the batches and snapshots of a metadata log whose records are strings. */
import { wallMs } from '../../../src/base/times';
import type { Disk } from '../../../src/platform/platform';
import type { OffsetAndEpoch } from '../../../src/raft/core/log-view';
import { dataBatch } from '../../../src/raft/log/batches';
import {
  encodeSnapshot,
  listSnapshots,
  type SnapshotContent,
  snapshotName,
} from '../../../src/raft/log/snapshots';
import { writeFile } from '../../../src/storage/files/sync';
import { FaultyDisk } from '../../storage/faulty-disk';
import { stringSerde } from '../string-listener';

export const LOG = '/data/__cluster_metadata-0';

type Content = Partial<SnapshotContent<string>>;

export function createDisk(): FaultyDisk {
  const disk = new FaultyDisk();
  disk.makeDir(LOG);
  return disk;
}

export const batchOf = (baseOffset: number, epoch: number, ...records: string[]): Buffer =>
  dataBatch(records.map(stringSerde.encode), { baseOffset, epoch, timestampMs: wallMs(1000) });

export function snapshotBatches(content: Content = {}): Buffer[] {
  const batches = encodeSnapshot({
    serde: stringSerde,
    epoch: 3,
    lastContainedLogTimestampMs: wallMs(1000),
    nowMs: wallMs(2000),
    kraftVersion: 0,
    voters: undefined,
    records: [['old']],
    ...content,
  });
  return [...batches];
}

export const snapshotPath = (id: OffsetAndEpoch): string => `${LOG}/${snapshotName(id)}`;

export function writeSnapshot(disk: Disk, id: OffsetAndEpoch, content: Content = {}): void {
  writeFile(
    disk,
    snapshotPath(id),
    Buffer.concat(snapshotBatches({ epoch: id.epoch, ...content })),
  );
}

/** The end offset and the state of each snapshot file. */
export const describeSnapshots = (disk: Disk): string[] =>
  listSnapshots(disk, LOG).map(({ id, state }) => `${id.offset} ${state}`);
