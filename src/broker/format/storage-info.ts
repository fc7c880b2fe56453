/** `ottla storage info`: describes log directories and finds problems. */
import type { Disk } from '../../platform/platform';
import {
  META_PROPERTIES_FILE,
  type MetaProperties,
  readMetaProperties,
} from '../../storage/log-dir/meta-properties';

export interface StorageInfo {
  /** The output, in the format of Kafka's tool. */
  readonly lines: readonly string[];
  readonly hasProblems: boolean;
}

export function storageInfo(disk: Disk, dirs: readonly string[]): StorageInfo {
  if (dirs.length === 0) return { lines: ['No directories specified.'], hasProblems: false };
  const found: string[] = [];
  const problems: string[] = [];
  let first: MetaProperties | undefined;
  for (const dir of [...dirs].sort()) {
    const kind = kindOf(disk, dir);
    if (kind === 'directory') found.push(dir);
    else problems.push(`${dir} ${kind === 'missing' ? 'does not exist' : 'is not a directory'}`);
    if (kind !== 'directory') continue;
    try {
      const properties = readMetaProperties(disk, dir);
      if (properties === undefined) problems.push(`${dir} is not formatted.`);
      else problems.push(...mismatches(dir, first, properties));
      first ??= properties;
    } catch (error) {
      const reason = (error as Error).message;
      problems.push(`Error loading ${dir}/${META_PROPERTIES_FILE}: ${reason}`);
    }
  }
  return { lines: print(found, first, problems), hasProblems: problems.length > 0 };
}

function mismatches(dir: string, first: MetaProperties | undefined, own: MetaProperties): string[] {
  if (first === undefined) return [];
  if (first.clusterId !== own.clusterId) {
    return [
      `${dir} has cluster.id ${own.clusterId}, but another directory has ${first.clusterId}.`,
    ];
  }
  if (first.nodeId === own.nodeId) return [];
  return [`${dir} has node.id ${own.nodeId}, but another directory has ${first.nodeId}.`];
}

function print(
  found: readonly string[],
  properties: MetaProperties | undefined,
  problems: readonly string[],
): string[] {
  const lines: string[] = [];
  const section = (one: string, many: string, items: readonly string[]): void => {
    if (items.length === 0) return;
    lines.push(items.length === 1 ? one : many, ...items.map((item) => `  ${item}`), '');
  };
  section('Found log directory:', 'Found log directories:', found);
  if (properties !== undefined) {
    const { clusterId, nodeId, directoryId } = properties;
    const directory = directoryId === undefined ? '' : `directory.id=${directoryId}, `;
    const text = `cluster.id=${clusterId}, ${directory}node.id=${nodeId}, version=1`;
    lines.push(`Found metadata: {${text}}`, '');
  }
  section('Found problem:', 'Found problems:', problems);
  return lines;
}

export function kindOf(disk: Disk, path: string): 'directory' | 'file' | 'missing' {
  if (!disk.exists(path)) return 'missing';
  try {
    disk.list(path);
    return 'directory';
  } catch (error) {
    if ((error as { code?: unknown }).code === 'ENOTDIR') return 'file';
    throw error;
  }
}
