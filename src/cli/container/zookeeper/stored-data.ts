/**
 * Inspects the log directories of a broker with `zookeeper.connect`. What they contain decides
 * whether the broker may run standalone or join a cluster (docs/decisions/zookeeper.md).
 */

import { readdirSync, rmSync, statSync } from 'node:fs';
import { METADATA_PARTITION, type NodeId } from '../../../base/ids';
import type { LogDirs } from '../../../broker/format/log-dirs';
import { lastStaticVoters, registeredBrokers } from '../../../broker/format/metadata-copy';
import type { Disk } from '../../../platform/platform';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../../storage/log-dir/meta-properties';
import { PARTITION_DIR } from '../existing-data';
import { CONTROLLER_ID_BASE } from './messages';

/** What a broker's directories say about its previous run. */
export interface StoredData {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /**
   * A `standalone` broker was its own controller. In the other modes, its controller ran in the
   * substitute for ZooKeeper, and it was that cluster's `only-broker` or `one-of-several`.
   */
  readonly mode: 'standalone' | 'only-broker' | 'one-of-several';
}

/** Reads the metadata directory before startup. Returns undefined if it is not formatted yet. */
export function readStoredData(disk: Disk, dirs: LogDirs): StoredData | undefined {
  const identity = readMetaProperties(disk, dirs.metadata);
  if (identity === undefined) return undefined;

  // Only the controllers of a substitute have ids from CONTROLLER_ID_BASE upwards. An empty list
  // means dynamic voters, and undefined that the broker has never reached its controller.
  const voterIds = lastStaticVoters(disk, dirs.metadata);
  if (voterIds?.every((id) => id < CONTROLLER_ID_BASE)) return { ...identity, mode: 'standalone' };

  const hasOtherBrokers = registeredBrokers(disk, dirs.metadata).some(
    (id) => id !== identity.nodeId,
  );
  return { ...identity, mode: hasOtherBrokers ? 'one-of-several' : 'only-broker' };
}

/** Whether any partition other than the metadata log contains a record. */
export function hasRecords(dirs: LogDirs): boolean {
  return dirs.all.some((dir) => listPartitionDirs(dir).some(hasNonEmptySegment));
}

function listPartitionDirs(logDir: string): string[] {
  return readdirSync(logDir)
    .filter((name) => PARTITION_DIR.test(name) && name !== METADATA_PARTITION)
    .map((name) => `${logDir}/${name}`);
}

function hasNonEmptySegment(partitionDir: string): boolean {
  const segments = readdirSync(partitionDir).filter((name) => name.endsWith('.log'));
  return segments.some((name) => statSync(`${partitionDir}/${name}`).size > 0);
}

/**
 * Empties the directories. Call this only if they were empty before this process formatted them.
 */
export function discardData(dirs: LogDirs): void {
  for (const dir of dirs.all) {
    for (const name of readdirSync(dir)) {
      if (name === 'lost+found' || name === META_PROPERTIES_FILE) continue;
      rmSync(`${dir}/${name}`, { recursive: true, force: true });
    }
    // This file goes last, so that a crash leaves a formatted directory that can start.
    rmSync(`${dir}/${META_PROPERTIES_FILE}`, { force: true });
  }
}
