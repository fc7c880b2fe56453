/** Reads a broker's previous id, cluster and mode from its log directories, before startup. */
import { readdirSync, rmSync, statSync } from 'node:fs';
import { METADATA_PARTITION } from '../../../base/ids';
import type { LogDirs } from '../../../broker/format/log-dirs';
import { lastStaticVoters, registeredBrokers } from '../../../broker/format/metadata-copy';
import type { Disk } from '../../../platform/platform';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../../storage/log-dir/meta-properties';
import { CONTROLLER_IDS } from './messages';

export interface StoredData {
  readonly nodeId: number;
  readonly clusterId: string;
  /** `alone`: it was its own controller. `only`: it was the only broker of a substitute. */
  readonly was: 'alone' | 'only' | 'one-of-several';
}

/** Undefined if the directory is new. */
export function readStoredData(disk: Disk, { metadata }: LogDirs): StoredData | undefined {
  const properties = readMetaProperties(disk, metadata);
  if (properties === undefined) return undefined;
  const wasAlone = lastStaticVoters(disk, metadata)?.every((id) => id < CONTROLLER_IDS);
  if (wasAlone) return { ...properties, was: 'alone' };
  const hasOthers = registeredBrokers(disk, metadata).some((id) => id !== properties.nodeId);
  return { ...properties, was: hasOthers ? 'one-of-several' : 'only' };
}

/** Whether any partition contains a record. */
export const hasRecords = ({ all }: LogDirs): boolean =>
  all.some((dir) =>
    readdirSync(dir)
      .filter((name) => /-\d+$/.test(name) && name !== METADATA_PARTITION)
      .flatMap((name) => readdirSync(`${dir}/${name}`).map((file) => `${name}/${file}`))
      .some((path) => path.endsWith('.log') && statSync(`${dir}/${path}`).size > 0),
  );

/** Empties directories that were empty before this process formatted them. */
export function discardData({ all }: LogDirs): void {
  for (const dir of all) {
    const names = readdirSync(dir).filter((name) => name !== 'lost+found');
    // Delete meta.properties last, so that a crash leaves a formatted directory that can start.
    for (const name of [...names.filter((one) => one !== META_PROPERTIES_FILE), ...names]) {
      rmSync(`${dir}/${name}`, { recursive: true, force: true });
    }
  }
}
