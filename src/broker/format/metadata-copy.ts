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
export function lastStaticVoters(disk: Disk, logFolder: string): readonly NodeId[] | undefined {
  const folder = `${logFolder}/${METADATA_PARTITION}`;
  if (!disk.exists(folder)) return undefined;
  const hasSnapshot = listSnapshots(disk, folder).length > 0;
  return readQuorumState(disk, folder)?.voters ?? (hasSnapshot ? [] : undefined);
}

/** The brokers that have ever registered, as far as this copy knows. */
export function registeredBrokers(disk: Disk, logFolder: string): NodeId[] {
  const folder = `${logFolder}/${METADATA_PARTITION}`;
  const ids: NodeId[] = [];
  for (const { name } of disk.exists(folder) ? disk.list(folder) : []) {
    if (!/\.(log|checkpoint)$/.test(name)) continue;
    const bytes = disk.readFile(`${folder}/${name}`);
    walkBatches(bytes, 0, bytes.length, (position, size) => {
      for (const record of readBatch(bytes, position, size, metadataRecordSerde).records) {
        if (record.type === 'RegisterBrokerRecord') ids.push(record.value.brokerId);
      }
    });
  }
  return ids;
}

/** Makes a broker the only voter of its copy. That is safe only if there is no other broker. */
export async function takeOverMetadata(disk: Disk, logFolder: string, nodeId: NodeId) {
  const folder = `${logFolder}/${METADATA_PARTITION}`;
  const epoch = readQuorumState(disk, folder)?.epoch ?? 0;
  const state = { epoch, leaderId: undefined, voted: undefined, voters: [nodeId], kraftVersion: 0 };
  disk.makeFolder(folder);
  await disk.replace(`${folder}/${QUORUM_STATE_FILE}`, encodeQuorumState(state));
}
