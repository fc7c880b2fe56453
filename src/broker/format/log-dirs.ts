/** The log directories of a node. New directories are formatted automatically if this is safe. */

import { METADATA_PARTITION } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { isOutOfDescriptors, systemErrorCode } from '../../base/system-error';
import type { Disk, Platform } from '../../platform/platform';
import { listSnapshots } from '../../raft/log/snapshots';
import { type Endpoint, hostAndPort } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { CLEAN_SHUTDOWN_FILE } from '../../storage/log-dir/locked-dir';
import {
  META_PROPERTIES_FILE,
  MetaPropertiesError,
  readMetaProperties,
  writeMetaProperties,
} from '../../storage/log-dir/meta-properties';
import { planOf } from '../plan/node-plan';
import { type FormatOptions, formatDirs, parseScramUser, randomUuid } from './format';

export interface LogDirs {
  /** The absolute paths in `log.dirs` or `log.dir`, and in `metadata.log.dir`. */
  readonly all: readonly string[];
  /** The directory that contains `__cluster_metadata-0`. */
  readonly metadata: string;
}

type DirPlatform = Pick<Platform, 'disk' | 'files' | 'random' | 'clock' | 'log'>;

/** `in-use`: it has files, but no meta.properties. `unusable`: it cannot be read as a directory. */
type DirState = 'formatted' | 'empty' | 'in-use' | 'unusable';

/** The absolute paths of the replica directories. A controller needs none besides its metadata. */
function replicaDirs(disk: Disk, settings: Settings): readonly string[] {
  const isNamed = settings.isSet('log.dirs') || settings.isSet('log.dir');
  const hasMetadataDir = settings.get('metadata.log.dir') !== null;
  if (!settings.hasRole('broker') && hasMetadataDir && !isNamed) return [];
  return (settings.get('log.dirs') ?? settings.get('log.dir')).map((path) => disk.resolve(path));
}

/** `metadata.log.dir`, unless it is also a directory for replicas. */
export function metadataOnlyDir(disk: Disk, settings: Settings): string | undefined {
  const { metadata } = logDirs(disk, settings);
  return replicaDirs(disk, settings).includes(metadata) ? undefined : metadata;
}

export function logDirs(disk: Disk, settings: Settings): LogDirs {
  const dirs = replicaDirs(disk, settings);
  const metadataDir = settings.get('metadata.log.dir');
  const metadata = metadataDir === null ? dirs[0] : disk.resolve(metadataDir);
  if (metadata === undefined || (dirs.length === 0 && settings.hasRole('broker'))) {
    throw new OperatorError('log.dirs is empty: set it to the directory for the logs.');
  }
  return { all: [...new Set([...dirs, metadata])], metadata };
}

/**
 * Formats the directories of a new node that is a cluster of its own or has
 * `ottla.format.cluster.id`. For any other node, only the user knows the cluster id. Throws if the
 * directories cannot be used as they are. A directory with the leftovers of an interrupted format
 * counts as empty.
 *
 * Returns the empty directories of a broker that was formatted before. Each is a new disk, or a
 * disk that is not mounted. Call `formatAddedDir` when it is clear that no replica is missing.
 */
export async function formatNewDirs(
  platform: DirPlatform,
  settings: Settings,
  dirs: LogDirs,
  controller: Endpoint | undefined,
): Promise<readonly string[]> {
  const { all, metadata } = dirs;
  const states = new Map<string, DirState>();
  for (const dir of all) states.set(dir, await examine(platform, dir, dir === metadata));
  const dirsIn = (state: DirState) => all.filter((dir) => states.get(dir) === state);
  const [inUse] = dirsIn('in-use');
  if (inUse !== undefined) {
    throw new OperatorError(
      `${inUse} is not formatted, but not empty either: it contains ` +
        `${findData(platform.disk, inUse)}. Move all files out of it, or use an empty directory.`,
    );
  }
  const empty = dirsIn('empty');
  if (empty.length === 0) return [];
  const isNew = empty.includes(metadata);
  const [formatted] = dirsIn('formatted');
  if (isNew && formatted !== undefined) {
    throw new OperatorError(
      `${metadata} is empty, but ${formatted} was used before. The metadata log belongs in ` +
        `${metadata}: mount its disk, or set metadata.log.dir to the directory with ` +
        `${METADATA_PARTITION}. If the disk is lost and other nodes have the metadata, ` +
        'run `ottla storage format --ignore-formatted`.',
    );
  }
  if (!settings.get('ottla.format.enable')) {
    throw new OperatorError(
      `${empty[0]} is not formatted: mount its disk, or run \`ottla storage format\` if it is new.`,
    );
  }
  if (!isNew && settings.hasRole('broker')) return empty;
  if (isNew) await formatMetadataDir(platform, settings, metadata, controller);
  for (const dir of empty) {
    if (dir !== metadata) await formatAddedDir(platform, settings, metadata, dir);
  }
  return [];
}

async function formatMetadataDir(
  platform: DirPlatform,
  settings: Settings,
  dir: string,
  controller: Endpoint | undefined,
): Promise<void> {
  const { random } = platform;
  const clusterId = settings.get('ottla.format.cluster.id');
  const options = formatOptions(settings, dir, clusterId ?? randomUuid(random));
  const { hasStaticVoters } = options;
  const isAlone = controller !== undefined && isSingleNodeCluster(settings);
  const knowsCluster = clusterId !== null && (hasStaticVoters || controller === undefined);
  if (!isAlone && !knowsCluster) {
    throw new OperatorError(
      `${dir} is not formatted, and this node belongs to a cluster with other nodes: ` +
        'run `ottla storage format` with the id of that cluster first.',
    );
  }
  await formatDirs(platform, {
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
 * nothing unless all directories are empty; startup then reports the problem.
 */
export async function formatController(
  platform: DirPlatform,
  settings: Settings,
  initial: FormatOptions['initial'],
): Promise<void> {
  const { all, metadata } = logDirs(platform.disk, settings);
  const clusterId = settings.get('ottla.format.cluster.id');
  const isNew = all.every((dir) => findData(platform.disk, dir) === undefined);
  if (!isNew || clusterId === null || !settings.get('ottla.format.enable')) return;
  await formatDirs(platform, {
    ...formatOptions(settings, metadata, clusterId),
    controllerListenerName: settings.get('controller.listener.names')[0] ?? '',
    initial,
    scramUsers: scramUsersOf(platform, settings),
  });
}

const scramUsersOf = ({ random, files }: DirPlatform, settings: Settings) =>
  (settings.get('ottla.format.add.scram')?.split('\n') ?? []).map((text) =>
    parseScramUser(text, random, (path) => `${files.readFile(path)}`),
  );

/** Formats an empty directory for the cluster of the metadata directory. A disk error is logged. */
export async function formatAddedDir(
  platform: DirPlatform,
  settings: Settings,
  metadata: string,
  dir: string,
): Promise<void> {
  const clusterId = readMetaProperties(platform.disk, metadata)?.clusterId ?? '';
  const options = formatOptions(settings, metadata, clusterId);
  try {
    await formatDirs(platform, { ...options, dirs: [metadata, dir] });
  } catch (error) {
    if (!isDiskError(error)) throw error;
    platform.log.error('cannot format a log directory', { path: dir, error });
  }
}

function formatOptions(settings: Settings, metadata: string, clusterId: string): FormatOptions {
  const hasStaticVoters = settings.get('controller.quorum.voters').length > 0;
  return {
    dirs: [metadata],
    metadataDir: metadata,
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
 * Also gives a directory of an old release its `directory.id`, as Kafka does. A node can start
 * without any directory but that of the metadata log. The others go offline when they are locked.
 */
async function examine(
  { disk, random }: DirPlatform,
  dir: string,
  isRequired: boolean,
): Promise<DirState> {
  try {
    const properties = readMetaProperties(disk, dir);
    if (properties === undefined) return findData(disk, dir) === undefined ? 'empty' : 'in-use';
    if (properties.directoryId === undefined) {
      await writeMetaProperties(disk, dir, { ...properties, directoryId: randomUuid(random) });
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
 * Returns the id of the cluster. Throws OperatorError if a directory belongs to another node or
 * cluster, is the copy of another one, or has a metadata log that this node would not use.
 */
export function checkDirIdentities(
  disk: Disk,
  { nodeId }: Settings,
  metadata: string,
  online: readonly string[],
): string {
  const clusterId = readMetaProperties(disk, metadata)?.clusterId ?? '';
  const byId = new Map<string | undefined, string>();
  for (const dir of online) {
    const properties = readMetaProperties(disk, dir);
    if (properties?.nodeId !== nodeId) {
      throw new OperatorError(
        `${dir} belongs to node ${properties?.nodeId}, but node.id is ${nodeId}. ` +
          `Use the id ${properties?.nodeId}, or another directory.`,
      );
    }
    if (properties.clusterId !== clusterId) {
      throw new OperatorError(
        `${dir} belongs to the cluster ${properties.clusterId}, but ${metadata} belongs to ` +
          `${clusterId}. Mount the right disk, or remove the directory from log.dirs.`,
      );
    }
    const same = byId.get(properties.directoryId);
    if (same !== undefined) {
      throw new OperatorError(
        `${dir} and ${same} have the same directory.id, so one is a copy of the other or a ` +
          'link to it. Mount the right disk, or remove one of them from log.dirs.',
      );
    }
    byId.set(properties.directoryId, dir);
    if (dir === metadata || !disk.exists(`${dir}/${METADATA_PARTITION}`)) continue;
    throw new OperatorError(
      `${dir} contains ${METADATA_PARTITION}, but the metadata log belongs in ${metadata}. ` +
        `Set metadata.log.dir to ${dir}, or move ${METADATA_PARTITION} out of it.`,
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
  { metadata }: LogDirs,
  partitionCount: number,
): void {
  if (partitionCount === 0 || !settings.hasRole('controller') || !isSingleNodeCluster(settings))
    return;
  const path = `${metadata}/${METADATA_PARTITION}`;
  if (disk.exists(path) && hasMetadata(disk, path)) return;
  throw new OperatorError(
    `The log directories contain ${partitionCount} partitions, but the metadata log in ` +
      `${path} is missing or empty: restore it from a backup, or use new log directories. ` +
      'If it is in another directory, set metadata.log.dir to that one.',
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
 * Files that do not count as data: leftovers of an interrupted format or of `rm -r DIR/*`, files
 * that Linux, macOS and Windows put on a new disk, and placeholders for empty directories in git.
 */
const NO_DATA: readonly string[] = [
  ...['.lock', `${META_PROPERTIES_FILE}.tmp`, 'lost+found'],
  ...[CLEAN_SHUTDOWN_FILE, `${CLEAN_SHUTDOWN_FILE}.tmp`],
  ...['.DS_Store', '.fseventsd', '.Spotlight-V100', '.Trashes'],
  ...['.gitkeep', '.gitignore', '.keep'],
  ...['desktop.ini', 'Thumbs.db', '$RECYCLE.BIN', 'System Volume Information'],
];

/** Returns the name of one file or directory with data, or undefined if `dir` counts as empty. */
function findData(disk: Disk, dir: string): string | undefined {
  if (!disk.exists(dir)) return undefined;
  return disk.list(dir).find(({ name }) => {
    if (name !== METADATA_PARTITION) return !NO_DATA.includes(name);
    const path = `${dir}/${METADATA_PARTITION}`;
    const bootstrap = listSnapshots(disk, path).filter(({ id }) => id.offset === 0);
    return bootstrap.length < disk.list(path).length;
  })?.name;
}
