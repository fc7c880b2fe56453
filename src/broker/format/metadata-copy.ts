/** Reads a stopped node's copy of the metadata log, and lets the node continue it alone. */
import { METADATA_PARTITION, type NodeId } from '../../base/ids';
import { metadataRecordSerde } from '../../metadata/records/metadata-record';
import type { Disk } from '../../platform/platform';
import { walkBatches } from '../../protocol/records/batches';
import { readBatch } from '../../raft/log/batches';
import {
  encodeQuorumState,
  QUORUM_STATE_FILE,
  readQuorumState,
} from '../../raft/log/quorum-state-file';
import { listSnapshots } from '../../raft/log/snapshots';

/**
 * The static voters that the node knew last. Empty if the metadata log names the voters itself, and
 * undefined for a broker that has never reached a controller.
 */
export function lastStaticVoters(disk: Disk, logDir: string): readonly NodeId[] | undefined {
  const dir = `${logDir}/${METADATA_PARTITION}`;
  if (!disk.exists(dir)) return undefined;
  const hasSnapshot = listSnapshots(disk, dir).length > 0;
  return readQuorumState(disk, dir)?.voters ?? (hasSnapshot ? [] : undefined);
}

/** The brokers that have ever registered, as far as this copy knows. */
export function registeredBrokers(disk: Disk, logDir: string): NodeId[] {
  const dir = `${logDir}/${METADATA_PARTITION}`;
  const ids: NodeId[] = [];
  for (const { name } of disk.exists(dir) ? disk.list(dir) : []) {
    if (!/\.(log|checkpoint)$/.test(name)) continue;
    const bytes = disk.readFile(`${dir}/${name}`);
    walkBatches(bytes, 0, bytes.length, (position, size) => {
      for (const record of readBatch(bytes, position, size, metadataRecordSerde).records) {
        if (record.type === 'RegisterBrokerRecord') ids.push(record.value.brokerId);
      }
    });
  }
  return ids;
}

/** Makes a broker the only voter of its copy. That is safe only if there is no other broker. */
export async function takeOverMetadata(disk: Disk, logDir: string, nodeId: NodeId) {
  const dir = `${logDir}/${METADATA_PARTITION}`;
  const epoch = readQuorumState(disk, dir)?.epoch ?? 0;
  const state = { epoch, leaderId: undefined, voted: undefined, voters: [nodeId], kraftVersion: 0 };
  disk.makeDir(dir);
  await disk.replace(`${dir}/${QUORUM_STATE_FILE}`, encodeQuorumState(state));
}
