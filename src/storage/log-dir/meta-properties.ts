/** `meta.properties`: which node and cluster a log directory belongs to. Version 1, as in KRaft. */
import type { Uuid } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { Disk } from '../../platform/platform';
import { awaitSyncs, writeAndSync } from '../files/sync';

export interface MetaProperties {
  readonly clusterId: string;
  readonly nodeId: number;
  /** Undefined in directories that old releases formatted. */
  readonly directoryId: Uuid | undefined;
}

/** The file exists but is not valid. */
export class MetaPropertiesError extends OperatorError {
  override readonly name = 'MetaPropertiesError';
}

export const META_PROPERTIES_FILE = 'meta.properties';

/** Undefined if the directory is not formatted. */
export function readMetaProperties(disk: Disk, dir: string): MetaProperties | undefined {
  const path = `${dir}/${META_PROPERTIES_FILE}`;
  if (!disk.exists(path)) return undefined;
  const properties = parseProperties(disk.readFile(path).toString('utf8'));
  const version = properties.get('version');
  const clusterId = properties.get('cluster.id');
  const nodeId = properties.get('node.id');
  const remedy = `Restore it from a backup, or move all files out of ${dir} to give up its data.`;
  if (version === undefined) {
    throw new MetaPropertiesError(`${path} is empty or has no version. ${remedy}`);
  }
  if (version !== '1') {
    throw new MetaPropertiesError(
      `${path} has version ${version}, but only version 1 is supported.`,
    );
  }
  if (clusterId === undefined || nodeId === undefined || !/^\d+$/.test(nodeId)) {
    throw new MetaPropertiesError(`${path} must contain cluster.id and node.id. ${remedy}`);
  }
  const directoryId = properties.get('directory.id');
  if (directoryId !== undefined && !/^[\w-]{22}$/.test(directoryId)) {
    throw new MetaPropertiesError(`${path} has a directory.id that is not valid. ${remedy}`);
  }
  return { clusterId, nodeId: Number(nodeId), directoryId };
}

/** The file appears only after `earlier` syncs, and survives a power loss when this resolves. */
export async function writeMetaProperties(
  disk: Disk,
  dir: string,
  properties: MetaProperties,
  earlier: readonly Promise<void>[] = [],
): Promise<void> {
  const lines = [
    '#',
    `cluster.id=${properties.clusterId}`,
    ...(properties.directoryId === undefined ? [] : [`directory.id=${properties.directoryId}`]),
    `node.id=${properties.nodeId}`,
    'version=1',
  ];
  const path = `${dir}/${META_PROPERTIES_FILE}`;
  const bytes = Buffer.from(`${lines.join('\n')}\n`);
  // Unlike `Disk.replace`, this lets the file's own sync run together with the earlier ones.
  await awaitSyncs([...earlier, writeAndSync(disk, `${path}.tmp`, bytes)]);
  disk.rename(`${path}.tmp`, path);
  await disk.syncDir(dir);
}

/** Parses the part of Java's properties format that this file uses: no escapes, no long lines. */
function parseProperties(text: string): Map<string, string> {
  const properties = new Map<string, string>();
  for (const line of text.split(/\r?\n/)) {
    const match = /^\s*([^#!=:\s][^=:\s]*)\s*[=:]\s*(.*?)\s*$/.exec(line);
    if (match !== null) properties.set(match[1] as string, match[2] as string);
  }
  return properties;
}
