/** What the log folders of a broker say about its past, before the broker starts. */
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { METADATA_PARTITION } from '../../../base/ids';
import type { LogFolders } from '../../../broker/format/log-folders';
import { metadataRecordSerde } from '../../../metadata/records/metadata-record';
import type { Disk } from '../../../platform/platform';
import { walkBatches } from '../../../protocol/records/batches';
import { readBatch } from '../../../raft/log/batches';
import {
  encodeQuorumState,
  QUORUM_STATE_FILE,
  readQuorumState,
} from '../../../raft/log/quorum-state-file';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../../storage/folder/meta-properties';
import { CONTROLLER_IDS } from './messages';

export interface StoredData {
  readonly nodeId: number;
  readonly clusterId: string;
  /** `alone`: it was its own controller. `only`: it was the only broker of a stand-in. */
  readonly was: 'alone' | 'only' | 'one-of-several';
}

/** Undefined if the folder is new. */
export function readStoredData(disk: Disk, { metadata }: LogFolders): StoredData | undefined {
  const properties = readMetaProperties(disk, metadata);
  if (properties === undefined) return undefined;
  const folder = `${metadata}/${METADATA_PARTITION}`;
  const state = readQuorumState(disk, folder);
  const isFromController = disk.exists(`${folder}/${'0'.repeat(20)}-${'0'.repeat(10)}.checkpoint`);
  const wasAlone = state?.voters.every((id) => id < CONTROLLER_IDS) ?? isFromController;
  if (wasAlone) return { ...properties, was: 'alone' };
  const hasOthers = brokersIn(disk, folder).some((id) => id !== properties.nodeId);
  return { ...properties, was: hasOthers ? 'one-of-several' : 'only' };
}

/** The brokers that have ever registered, according to this broker's copy of the metadata log. */
function brokersIn(disk: Disk, folder: string): number[] {
  const ids: number[] = [];
  for (const { name } of disk.exists(folder) ? disk.list(folder) : []) {
    if (!/\.(log|checkpoint)$/.test(name)) continue;
    const bytes = readFileSync(`${folder}/${name}`);
    walkBatches(bytes, 0, bytes.length, (position, size) => {
      for (const record of readBatch(bytes, position, size, metadataRecordSerde).records) {
        if (record.type === 'RegisterBrokerRecord') ids.push(record.value.brokerId);
      }
    });
  }
  return ids;
}

/** Every broker has a copy of the metadata log. This makes the broker its only voter. */
export async function takeOverMetadata(disk: Disk, { metadata }: LogFolders, nodeId: number) {
  const folder = `${metadata}/${METADATA_PARTITION}`;
  const epoch = readQuorumState(disk, folder)?.epoch ?? 0;
  const state = { epoch, leaderId: undefined, voted: undefined, voters: [nodeId], kraftVersion: 0 };
  disk.makeFolder(folder);
  await disk.replace(`${folder}/${QUORUM_STATE_FILE}`, encodeQuorumState(state));
}

/** Whether any partition contains a record. */
export const hasRecords = ({ all }: LogFolders): boolean =>
  all.some((folder) =>
    readdirSync(folder)
      .filter((name) => /-\d+$/.test(name) && name !== METADATA_PARTITION)
      .flatMap((name) => readdirSync(`${folder}/${name}`).map((file) => `${name}/${file}`))
      .some((path) => path.endsWith('.log') && statSync(`${folder}/${path}`).size > 0),
  );

/** Empties folders that were empty before this process formatted them. */
export function discardData({ all }: LogFolders): void {
  for (const folder of all) {
    const names = readdirSync(folder).filter((name) => name !== 'lost+found');
    // After a crash in between, the folder is still formatted, and not just "not empty".
    for (const name of [...names.filter((one) => one !== META_PROPERTIES_FILE), ...names]) {
      rmSync(`${folder}/${name}`, { recursive: true, force: true });
    }
  }
}
