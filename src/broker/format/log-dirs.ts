/** The log folders of a node. New folders are formatted automatically if this is safe. */

import { METADATA_PARTITION } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { isOutOfDescriptors, systemErrorCode } from '../../base/system-error';
import type { Disk, Platform } from '../../platform/platform';
import { listSnapshots } from '../../raft/log/snapshots';
import type { Endpoint } from '../../settings/listeners';
import { hostAndPort } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import {
  META_PROPERTIES_FILE,
  MetaPropertiesError,
  readMetaProperties,
  writeMetaProperties,
} from '../../storage/log-dir/meta-properties';
import { planOf } from '../plan/node-plan';
import { type FormatOptions, formatFolders, parseScramUser, randomUuid } from './format';

export interface LogFolders {
  /** The absolute paths in `log.dirs` or `log.dir`, and in `metadata.log.dir`. */
  readonly all: readonly string[];
  /** The folder that contains `__cluster_metadata-0`. */
  readonly metadata: string;
}

type FolderPlatform = Pick<Platform, 'disk' | 'files' | 'random' | 'clock' | 'log'>;

/** `in-use`: it has files, but no meta.properties. `unusable`: it cannot be read as a folder. */
type FolderState = 'formatted' | 'empty' | 'in-use' | 'unusable';

/** The absolute paths of the folders for replicas. A controller needs none besides its metadata. */
function replicaFolders(disk: Disk, settings: Settings): readonly string[] {
  const isNamed = settings.isSet('log.dirs') || settings.isSet('log.dir');
  const hasMetadataFolder = settings.get('metadata.log.dir') !== null;
  if (!settings.hasRole('broker') && hasMetadataFolder && !isNamed) return [];
  return (settings.get('log.dirs') ?? settings.get('log.dir')).map((path) => disk.resolve(path));
}

/** `metadata.log.dir`, unless it is also a folder for replicas. */
export function metadataOnlyFolder(disk: Disk, settings: Settings): string | undefined {
  const { metadata } = logFolders(disk, settings);
  return replicaFolders(disk, settings).includes(metadata) ? undefined : metadata;
}

export function logFolders(disk: Disk, settings: Settings): LogFolders {
  const folders = replicaFolders(disk, settings);
  const metadataFolder = settings.get('metadata.log.dir');
  const metadata = metadataFolder === null ? folders[0] : disk.resolve(metadataFolder);
  if (metadata === undefined || (folders.length === 0 && settings.hasRole('broker'))) {
    throw new OperatorError('log.dirs is empty: set it to the folder for the logs.');
  }
  return { all: [...new Set([...folders, metadata])], metadata };
}

/**
 * Formats the folders of a new node that is a cluster of its own or has `ottla.format.cluster.id`.
 * Of any other node, only the user knows the cluster. Throws if the folders cannot be used as they
 * are. A folder with the rest of an interrupted format counts as empty.
 *
 * Returns the empty folders of a broker that was formatted before. Each is a new disk, or a disk
 * that is not mounted. Call `formatAddedFolder` when it is clear that no replica is missing.
 */
export async function formatNewFolders(
  platform: FolderPlatform,
  settings: Settings,
  folders: LogFolders,
  controller: Endpoint | undefined,
): Promise<readonly string[]> {
  const { all, metadata } = folders;
  const states = new Map<string, FolderState>();
  for (const folder of all)
    states.set(folder, await examine(platform, folder, folder === metadata));
  const those = (state: FolderState) => all.filter((folder) => states.get(folder) === state);
  const [inUse] = those('in-use');
  if (inUse !== undefined) {
    throw new OperatorError(
      `${inUse} is not formatted, but not empty either: use an empty folder, or run ` +
        '`ottla storage format` if the files in it are harmless.',
    );
  }
  const empty = those('empty');
  if (empty.length === 0) return [];
  const isNew = empty.includes(metadata);
  const [formatted] = those('formatted');
  if (isNew && formatted !== undefined) {
    throw new OperatorError(
      `${metadata} is empty, but ${formatted} was used before. The metadata log belongs in ` +
        `${metadata}: mount its disk, or set metadata.log.dir to the folder with ` +
        `${METADATA_PARTITION}. If the disk is lost for good and other nodes have the metadata, ` +
        'run `ottla storage format --ignore-formatted`.',
    );
  }
  if (!settings.get('ottla.format.enable')) {
    throw new OperatorError(
      `${empty[0]} is not formatted: mount its disk, or run \`ottla storage format\` if it is new.`,
    );
  }
  if (!isNew && settings.hasRole('broker')) return empty;
  if (isNew) await formatMetadataFolder(platform, settings, metadata, controller);
  for (const folder of empty) {
    if (folder !== metadata) await formatAddedFolder(platform, settings, metadata, folder);
  }
  return [];
}

async function formatMetadataFolder(
  platform: FolderPlatform,
  settings: Settings,
  folder: string,
  controller: Endpoint | undefined,
): Promise<void> {
  const { random } = platform;
  const clusterId = settings.get('ottla.format.cluster.id');
  const options = formatOptions(settings, folder, clusterId ?? randomUuid(random));
  const { hasStaticVoters } = options;
  const isAlone = controller !== undefined && isSingleNodeCluster(settings);
  const knowsCluster = clusterId !== null && (hasStaticVoters || controller === undefined);
  if (!isAlone && !knowsCluster) {
    throw new OperatorError(
      `${folder} is not formatted, and this node belongs to a cluster with other nodes: ` +
        'run `ottla storage format` with the id of that cluster first.',
    );
  }
  await formatFolders(platform, {
    ...options,
    controllerListenerName: controller?.name ?? '',
    initial:
      hasStaticVoters || controller === undefined
        ? options.initial
        : { kind: 'standalone', host: controller.host, port: controller.port },
    scramUsers: scramUsersOf(platform, settings),
  });
}

/**
 * Formats a new controller of a dynamic quorum, whose first voters its settings do not name. Does
 * nothing unless all folders are empty; the start then says what is wrong.
 */
export async function formatController(
  platform: FolderPlatform,
  settings: Settings,
  initial: FormatOptions['initial'],
): Promise<void> {
  const { all, metadata } = logFolders(platform.disk, settings);
  const clusterId = settings.get('ottla.format.cluster.id');
  const isNew = all.every((folder) => isEmpty(platform.disk, folder));
  if (!isNew || clusterId === null || !settings.get('ottla.format.enable')) return;
  await formatFolders(platform, {
    ...formatOptions(settings, metadata, clusterId),
    controllerListenerName: settings.get('controller.listener.names')[0] ?? '',
    initial,
    scramUsers: scramUsersOf(platform, settings),
  });
}

const scramUsersOf = ({ random, files }: FolderPlatform, settings: Settings) =>
  (settings.get('ottla.format.add.scram')?.split('\n') ?? []).map((text) =>
    parseScramUser(text, random, (path) => `${files.readFile(path)}`),
  );

/** Formats an empty folder for the cluster of the metadata folder. A disk error is logged. */
export async function formatAddedFolder(
  platform: FolderPlatform,
  settings: Settings,
  metadata: string,
  folder: string,
): Promise<void> {
  const clusterId = readMetaProperties(platform.disk, metadata)?.clusterId ?? '';
  const options = formatOptions(settings, metadata, clusterId);
  try {
    await formatFolders(platform, { ...options, folders: [metadata, folder] });
  } catch (error) {
    if (!isDiskError(error)) throw error;
    platform.log.error('cannot format a log folder', { path: folder, error });
  }
}

function formatOptions(settings: Settings, metadata: string, clusterId: string): FormatOptions {
  const hasStaticVoters = settings.get('controller.quorum.voters').length > 0;
  return {
    folders: [metadata],
    metadataFolder: metadata,
    nodeId: settings.nodeId,
    clusterId,
    isController: settings.hasRole('controller'),
    hasStaticVoters,
    controllerListenerName: '',
    initial: hasStaticVoters ? undefined : { kind: 'none' },
    ignoreFormatted: true,
    releaseVersion: undefined,
    features: new Map(),
  };
}

/**
 * Also gives a folder of an old release its `directory.id`, as Kafka does. A node can start without
 * any folder but that of the metadata log. The others go offline when they are locked.
 */
async function examine(
  { disk, random }: FolderPlatform,
  folder: string,
  isRequired: boolean,
): Promise<FolderState> {
  try {
    const properties = readMetaProperties(disk, folder);
    if (properties === undefined) return isEmpty(disk, folder) ? 'empty' : 'in-use';
    if (properties.directoryId === undefined) {
      await writeMetaProperties(disk, folder, { ...properties, directoryId: randomUuid(random) });
    }
    return 'formatted';
  } catch (error) {
    if (!isRequired && error instanceof MetaPropertiesError) return 'formatted';
    if (!isRequired && isDiskError(error)) return 'unusable';
    throw error;
  }
}

const isDiskError = (error: unknown): boolean =>
  systemErrorCode(error) !== undefined && !isOutOfDescriptors(error);

/**
 * Returns the id of the cluster. Throws OperatorError if a folder belongs to another node or
 * cluster, is the copy of another one, or has a metadata log that this node would not use.
 */
export function checkOwners(
  disk: Disk,
  { nodeId }: Settings,
  metadata: string,
  online: readonly string[],
): string {
  const clusterId = readMetaProperties(disk, metadata)?.clusterId ?? '';
  const byId = new Map<string | undefined, string>();
  for (const folder of online) {
    const properties = readMetaProperties(disk, folder);
    if (properties?.nodeId !== nodeId) {
      throw new OperatorError(
        `${folder} belongs to node ${properties?.nodeId}, but node.id is ${nodeId}. ` +
          'Change node.id, or set log.dirs to the folder of this node.',
      );
    }
    if (properties.clusterId !== clusterId) {
      throw new OperatorError(
        `${folder} belongs to the cluster ${properties.clusterId}, but ${metadata} to ` +
          `${clusterId}. Mount the right disk, or remove the folder from log.dirs.`,
      );
    }
    const same = byId.get(properties.directoryId);
    if (same !== undefined) {
      throw new OperatorError(
        `${folder} and ${same} have the same directory.id, so one is a copy of the other or a ` +
          'link to it. Mount the right disk, or remove one of them from log.dirs.',
      );
    }
    byId.set(properties.directoryId, folder);
    if (folder === metadata || !disk.exists(`${folder}/${METADATA_PARTITION}`)) continue;
    throw new OperatorError(
      `${folder} contains ${METADATA_PARTITION}, but the metadata log belongs in ${metadata}. ` +
        `Set metadata.log.dir to ${folder}, or move ${METADATA_PARTITION} out of it.`,
    );
  }
  return clusterId;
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
  const path = `${metadata}/${METADATA_PARTITION}`;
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
  const { voters, bootstrapServers, listeners, advertised } = planOf(settings.properties);
  const own = [...listeners, ...advertised].map(hostAndPort);
  return (
    voters.every(({ id }) => id === settings.nodeId) &&
    bootstrapServers.every((server) => own.includes(hostAndPort(server)))
  );
}

/**
 * What an interrupted format leaves, what Linux, macOS and Windows put on a new disk, and what
 * keeps an empty folder in git.
 */
const NO_DATA: readonly string[] = [
  ...['.lock', `${META_PROPERTIES_FILE}.tmp`, 'lost+found'],
  ...['.DS_Store', '.fseventsd', '.Spotlight-V100', '.Trashes'],
  ...['.gitkeep', '.gitignore', '.keep'],
  ...['desktop.ini', 'Thumbs.db', '$RECYCLE.BIN', 'System Volume Information'],
];

function isEmpty(disk: Disk, folder: string): boolean {
  if (!disk.exists(folder)) return true;
  return disk.list(folder).every(({ name }) => {
    if (name !== METADATA_PARTITION) return NO_DATA.includes(name);
    const path = `${folder}/${METADATA_PARTITION}`;
    const bootstrap = listSnapshots(disk, path).filter(({ id }) => id.offset === 0);
    return bootstrap.length === disk.list(path).length;
  });
}
