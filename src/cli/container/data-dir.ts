/** Chooses the data directory, so that a volume at the path of any image keeps the data. */

import { existsSync, rmdirSync } from 'node:fs';
import { dirname, posix } from 'node:path';
import { splitList } from '../../base/split-list';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import { META_PROPERTIES_FILE } from '../../storage/log-dir/meta-properties';
import { ensureUsableDirs, tryCreateWritableDir } from './existing-data';
import {
  findMountPoint,
  isDurableEnough,
  KAFKA_VOLUME,
  type Mounts,
  WURSTMEISTER_VOLUME,
} from './volumes';

/** Where another image keeps its data. */
interface ImageLayout {
  readonly dir: string;
  /** The directories above `dir` at which people also mount the volume. */
  readonly parentMounts?: readonly string[];
}

const IMAGE_LAYOUTS: readonly ImageLayout[] = [
  { dir: KAFKA_VOLUME },
  { dir: '/bitnami/kafka/data', parentMounts: ['/bitnami/kafka', '/bitnami'] },
  { dir: '/tmp/kraft-combined-logs' },
  { dir: '/tmp/kafka-logs' },
  { dir: '/var/lib/redpanda/data', parentMounts: ['/var/lib/redpanda'] },
];

/** The image has these empty directories, so that volumes can be mounted on them. */
const IMAGE_MOUNT_POINTS = [
  KAFKA_VOLUME,
  '/var/lib/kafka/log',
  '/var/lib/kafka/logs',
  '/bitnami/kafka/config',
  '/bitnami/kafka/data',
];

/** Chooses the directory for a node without `log.dirs`, preferably in a volume of the user. */
export function chooseDataDir(properties: Properties, mounts: Mounts): string {
  const isMounted = (path: string): boolean => mounts.userPaths.includes(path);
  for (const { dir, parentMounts = [] } of listImageLayouts(properties)) {
    if (isMounted(dir) || parentMounts.some(isMounted)) return dir;
  }

  // In most images `log.dirs` has a default, so `log.dir` must not take the data out of a volume.
  const logDir = properties.get('log.dir');
  return logDir !== undefined && isDurableEnough(logDir, mounts) ? logDir : KAFKA_VOLUME;
}

function listImageLayouts(properties: Properties): readonly ImageLayout[] {
  // wurstmeister/kafka does not have KRaft, so its layout does not apply to a node with voters.
  if (properties.has('controller.quorum.voters')) return IMAGE_LAYOUTS;

  // Several brokers of that image can share a volume, so each needs a directory of its own.
  const nodeId = (properties.get('node.id') ?? properties.get('broker.id'))?.trim();
  const name = nodeId === undefined ? 'kafka-logs' : `kafka-logs-${nodeId}`;
  return [
    ...IMAGE_LAYOUTS,
    { dir: `${WURSTMEISTER_VOLUME}/${name}`, parentMounts: [WURSTMEISTER_VOLUME] },
  ];
}

/**
 * Returns the directory to use for `configuredDir`. Users mount `/var/lib/kafka`, but the image's
 * anonymous volume hides its `data` subdirectory. For a directory in that volume, this creates a
 * replacement under `data-ottla`, which is in the user's volume. Others stay as they are. If the
 * anonymous volume already has data, or the user's is not writable, it warns and uses the former.
 */
export function prepareDirInUserVolume(configuredDir: string, mounts: Mounts, log: Logger): string {
  if (!mounts.anonymousPaths.includes(KAFKA_VOLUME)) return configuredDir;
  const absoluteDir = posix.resolve(configuredDir);
  // A new data directory must be empty, but this one contains the anonymous volume's mount point.
  const isNewParentOfVolume =
    absoluteDir === dirname(KAFKA_VOLUME) && !existsSync(`${absoluteDir}/${META_PROPERTIES_FILE}`);
  const dir = isNewParentOfVolume ? KAFKA_VOLUME : absoluteDir;
  const innermostMount = findMountPoint(dir, [...mounts.userPaths, KAFKA_VOLUME]);
  if (innermostMount !== KAFKA_VOLUME) return configuredDir;

  const userVolume = findMountPoint(dir, mounts.userPaths);
  if (userVolume === undefined) return dir;
  // Compose reuses the anonymous volume from the service's previous image.
  if (existsSync(`${dir}/${META_PROPERTIES_FILE}`)) {
    log.warn('the data is not stored in the volume, but in an anonymous volume inside it', {
      volume: userVolume,
      fix: 'to start without that data, run `docker compose up --renew-anon-volumes`',
    });
    return dir;
  }

  const siblingDir = `${KAFKA_VOLUME}-ottla${dir.slice(KAFKA_VOLUME.length)}`;
  const errorCode = tryCreateWritableDir(siblingDir);
  if (errorCode === undefined) return siblingDir;
  // cp-kafka never writes to such a volume, so its compose files work whoever owns the volume.
  log.warn('the data is not stored in the volume, because this user cannot write to it', {
    volume: userVolume,
    fix: `mount a named volume at ${KAFKA_VOLUME}`,
  });
  return dir;
}

/**
 * Creates the data directories, and rewrites `log.dirs` and `metadata.log.dir` to those that the
 * node can use. Throws an OperatorError with the fix if one is unusable.
 */
export function prepareDataDirs(
  properties: Map<string, string>,
  mounts: Mounts,
  log: Logger,
): void {
  const settings = ['log.dirs', 'metadata.log.dir'].filter((name) => properties.has(name));
  const configuredDirs = settings.flatMap((name) => splitList(properties.get(name)));
  const preferredDirs = configuredDirs.map((dir) => prepareDirInUserVolume(dir, mounts, log));
  const usableDirs = ensureUsableDirs(preferredDirs, log);
  for (const dir of usableDirs) removeMountPointsIn(dir);

  // Both steps return one directory for each configured one, in the same order.
  const replacements = new Map(configuredDirs.map((dir, index) => [dir, usableDirs[index]]));
  for (const name of settings) {
    const dirs = splitList(properties.get(name)).map((dir) => replacements.get(dir));
    properties.set(name, dirs.join());
  }
}

/** Removes the image's unused mount points, because a new data directory must be empty. */
function removeMountPointsIn(dir: string): void {
  const children = IMAGE_MOUNT_POINTS.filter((path) => posix.dirname(path) === posix.resolve(dir));
  for (const path of children) {
    try {
      rmdirSync(path);
    } catch (error) {
      // The path is gone already, or in use. If it is in the way, the node reports it at startup.
      if (systemErrorCode(error) === undefined) throw error;
    }
  }
}
