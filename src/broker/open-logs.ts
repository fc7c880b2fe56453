/** Locks and opens the log folders of a node. */
import type { NodeId } from '../base/ids';
import { OperatorError } from '../base/operator-error';
import type { Disk, Platform } from '../platform/platform';
import { readMetaProperties } from '../storage/folder/meta-properties';
import type { LoadProgress, LogManager } from '../storage/log-manager';

const PROGRESS_INTERVAL_MS = 2_000;

/** Returns the id of the cluster that the folders belong to. */
export async function openLogs(
  { clock, disk, log }: Platform,
  logs: LogManager,
  metadataFolder: string,
  nodeId: NodeId,
): Promise<string> {
  logs.lock();
  const clusterId = readClusterId(disk, metadataFolder, nodeId);
  let loggedAtMs = clock.monotonicMs();
  await logs.open(({ logsOpened, logsTotal, bytesScanned }: LoadProgress) => {
    const nowMs = clock.monotonicMs();
    if (nowMs - loggedAtMs < PROGRESS_INTERVAL_MS) return;
    loggedAtMs = nowMs;
    log.info('opening logs', { logsOpened, logsTotal, bytesScanned });
  });
  return clusterId;
}

function readClusterId(disk: Disk, metadataFolder: string, nodeId: NodeId): string {
  const properties = readMetaProperties(disk, metadataFolder);
  if (properties === undefined) throw new OperatorError(`${metadataFolder} is not formatted.`);
  if (properties.nodeId !== nodeId) {
    throw new OperatorError(
      `${metadataFolder} belongs to node ${properties.nodeId}, but node.id is ${nodeId}. ` +
        'Change node.id, or set log.dirs to the folder of this node.',
    );
  }
  return properties.clusterId;
}
