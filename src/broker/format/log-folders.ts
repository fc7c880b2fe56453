/** The log folders of a node. New folders are formatted automatically if this is safe. */

import { METADATA_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { Disk, Platform } from '../../platform/platform';
import { listSnapshots } from '../../raft/log/snapshots';
import type { Endpoint } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../storage/folder/meta-properties';
import { type FormatOptions, formatFolders, parseScramUser, randomUuid } from './format';

export interface LogFolders {
  /** The absolute paths in `log.dirs` or `log.dir`, and in `metadata.log.dir`. */
  readonly all: readonly string[];
  /** The folder that contains `__cluster_metadata-0`. */
  readonly metadata: string;
}

type InitialQuorum = NonNullable<FormatOptions['initial']>;

const METADATA_FOLDER = `${METADATA_TOPIC}-0`;

/** The absolute paths of the folders for replicas. */
const replicaFolders = (disk: Disk, settings: Settings): readonly string[] =>
  (settings.get('log.dirs') ?? settings.get('log.dir')).map((folder) => disk.resolve(folder));

/** `metadata.log.dir`, unless it is also a folder for replicas. */
export function metadataOnlyFolder(disk: Disk, settings: Settings): string | undefined {
  const { metadata } = logFolders(disk, settings);
  return replicaFolders(disk, settings).includes(metadata) ? undefined : metadata;
}

export function logFolders(disk: Disk, settings: Settings): LogFolders {
  const folders = replicaFolders(disk, settings);
  const [first] = folders;
  if (first === undefined)
    throw new OperatorError('log.dirs is empty: set it to the folder for the logs.');
  const metadataFolder = settings.get('metadata.log.dir');
  const metadata = metadataFolder === null ? first : disk.resolve(metadataFolder);
  return { all: [...new Set([...folders, metadata])], metadata };
}

/**
 * Formats empty folders of a single-node cluster or of a node with `ottla.format.cluster.id`, and
 * empty folders that were added to a formatted node. Throws if any other folder is not formatted:
 * only the user knows to which cluster the node belongs. A folder with the rest of an interrupted
 * format counts as empty.
 */
export async function formatNewFolders(
  platform: Pick<Platform, 'disk' | 'files' | 'random' | 'clock'>,
  settings: Settings,
  folders: LogFolders,
  controller: Endpoint | undefined,
): Promise<void> {
  const { disk, random } = platform;
  const unformatted = folders.all.filter((folder) => !isFormatted(disk, folder));
  const [first] = unformatted;
  if (first === undefined) return;
  const own = unformatted.includes(folders.metadata)
    ? undefined
    : readMetaProperties(disk, folders.metadata);
  const hasStaticVoters = settings.get('controller.quorum.voters').length > 0;
  const clusterId = settings.get('ottla.format.cluster.id');
  const isAlone = controller !== undefined && isSingleNodeCluster(settings);
  const knowsCluster = clusterId !== null && (hasStaticVoters || controller === undefined);
  if (own === undefined && !isAlone && !knowsCluster) {
    throw new OperatorError(
      `${first} is not formatted, and this node belongs to a cluster with other nodes: ` +
        'run `ottla storage format` with the id of that cluster first.',
    );
  }
  const inUse = unformatted.find((folder) => !isEmpty(disk, folder));
  if (inUse !== undefined || (own === undefined && unformatted.length < folders.all.length)) {
    throw new OperatorError(
      `${inUse ?? first} is not formatted, but not empty either: use an empty folder, or run ` +
        '`ottla storage format` if the files in it are harmless.',
    );
  }
  const users = settings.get('ottla.format.add.scram')?.split('\n') ?? [];
  await formatFolders(platform, {
    folders: folders.all,
    metadataFolder: folders.metadata,
    nodeId: settings.nodeId,
    clusterId: own?.clusterId ?? clusterId ?? randomUuid(random),
    isController: settings.hasRole('controller'),
    hasStaticVoters,
    controllerListenerName: controller?.name ?? '',
    initial: hasStaticVoters ? undefined : initialQuorum(own === undefined, controller),
    ignoreFormatted: own !== undefined,
    releaseVersion: undefined,
    features: new Map(),
    scramUsers: users.map((text) =>
      parseScramUser(text, random, (path) => `${platform.files.readFile(path)}`),
    ),
  });
}

function initialQuorum(isNew: boolean, controller: Endpoint | undefined): InitialQuorum {
  if (!isNew || controller === undefined) return { kind: 'none' };
  return { kind: 'standalone', host: controller.host, port: controller.port };
}

/**
 * Throws if a single-node cluster has partitions, but no metadata log. With a new metadata log, the
 * node would not know these partitions and move them away.
 */
export function checkMetadataExists(
  disk: Disk,
  settings: Settings,
  { metadata }: LogFolders,
  partitionCount: number,
): void {
  if (partitionCount === 0 || !settings.hasRole('controller') || !isSingleNodeCluster(settings))
    return;
  const path = `${metadata}/${METADATA_FOLDER}`;
  if (disk.exists(path) && hasMetadata(disk, path)) return;
  throw new OperatorError(
    `The log folders contain ${partitionCount} partitions, but the metadata log in ${path} is ` +
      'missing or empty: restore it from a backup, or use new log folders. If it is in another ' +
      'folder, set metadata.log.dir to that one.',
  );
}

function hasMetadata(disk: Disk, path: string): boolean {
  if (listSnapshots(disk, path).some(({ id }) => id.offset > 0)) return true;
  return disk.list(path).some(({ name }) => {
    if (!name.endsWith('.log')) return false;
    const file = disk.open(`${path}/${name}`, 'read');
    try {
      return file.length() > 0;
    } finally {
      file.close();
    }
  });
}

/** Whether the settings contain no controllers other than this node. */
export function isSingleNodeCluster(settings: Settings): boolean {
  const voters = settings.get('controller.quorum.voters');
  const others = voters.filter((voter) => !voter.trim().startsWith(`${settings.nodeId}@`));
  const listeners = [...settings.get('listeners'), ...(settings.get('advertised.listeners') ?? [])];
  const own = listeners.map((text) => text.slice(text.indexOf('://') + 3).trim());
  const servers = settings.get('controller.quorum.bootstrap.servers');
  return others.length === 0 && servers.every((server) => own.includes(server.trim()));
}

const isFormatted = (disk: Disk, folder: string): boolean =>
  disk.exists(`${folder}/${META_PROPERTIES_FILE}`);

/** What an interrupted format leaves, and what Linux, macOS and Windows put on a new disk. */
const NO_DATA: readonly string[] = [
  ...['.lock', `${META_PROPERTIES_FILE}.tmp`, 'lost+found'],
  ...['.DS_Store', '.fseventsd', '.Spotlight-V100', '.Trashes'],
  ...['desktop.ini', 'Thumbs.db', '$RECYCLE.BIN', 'System Volume Information'],
];

function isEmpty(disk: Disk, folder: string): boolean {
  if (!disk.exists(folder)) return true;
  return disk.list(folder).every(({ name }) => {
    if (name !== METADATA_FOLDER) return NO_DATA.includes(name);
    const path = `${folder}/${METADATA_FOLDER}`;
    const bootstrap = listSnapshots(disk, path).filter(({ id }) => id.offset === 0);
    return bootstrap.length === disk.list(path).length;
  });
}
