/**
 * Distinguishes the volumes that the user has mounted from the anonymous ones that Docker creates
 * for the Dockerfile's `VOLUME`. An anonymous volume keeps data only until `docker compose down`,
 * so the user's volumes are preferred.
 */

import { existsSync, readFileSync } from 'node:fs';
import { OperatorError } from '../../base/operator-error';

// The data volumes of cp-kafka, cp-zookeeper and wurstmeister/kafka, which ottla's image also has.
export const KAFKA_VOLUME = '/var/lib/kafka/data';
export const ZOOKEEPER_VOLUME = '/var/lib/zookeeper/data';
export const WURSTMEISTER_VOLUME = '/kafka';
/** This list must match the `VOLUME` instruction of the Dockerfile. */
const IMAGE_VOLUMES = [KAFKA_VOLUME, ZOOKEEPER_VOLUME, WURSTMEISTER_VOLUME];
/** Docker, Podman and containerd name an anonymous volume with 64 random hexadecimal digits. */
const ANONYMOUS_SOURCE = /\/[\da-f]{64}\/_data$|\/volumes\/[\da-f]{64}$/;
/** Matches each word of a message that is an absolute path. */
const ABSOLUTE_PATHS = /(?<!\S)\/[\w/-]+/g;

/** The mount points of a container. */
export interface Mounts {
  /** All mount points other than those of the image's anonymous volumes. */
  readonly userPaths: readonly string[];
  readonly anonymousPaths: readonly string[];
}

/** Maps each mount point to the path that is mounted there, within its own file system. */
export type MountSources = ReadonlyMap<string, string>;

/** Reads all mounts but the root. Outside Linux, the file is missing and the result is empty. */
export function readMountSources(mountInfoPath = '/proc/self/mountinfo'): MountSources {
  const sources = new Map<string, string>();
  if (!existsSync(mountInfoPath)) return sources;

  for (const line of readFileSync(mountInfoPath, 'utf8').split('\n')) {
    // proc(5) describes the fields. Escapes such as `\040` for a space stay undecoded, so such
    // a mount point matches no directory. The paths of the images need no escapes.
    const [_mountId, _parentId, _device, source, mountPoint] = line.split(' ');
    if (source === undefined || mountPoint === undefined || mountPoint === '/') continue;
    sources.set(mountPoint, source);
  }
  return sources;
}

/** Reads the mount points of this process, and separates the image's anonymous volumes. */
export function readMounts(mountInfoPath?: string): Mounts {
  const userPaths: string[] = [];
  const anonymousPaths: string[] = [];
  for (const [mountPoint, source] of readMountSources(mountInfoPath)) {
    const isAnonymous = IMAGE_VOLUMES.includes(mountPoint) && ANONYMOUS_SOURCE.test(source);
    if (isAnonymous) anonymousPaths.push(mountPoint);
    else userPaths.push(mountPoint);
  }
  return { userPaths, anonymousPaths };
}

/** Returns the innermost mount point that contains the directory, or undefined if none does. */
export function findMountPoint(dir: string, mountPoints: readonly string[]): string | undefined {
  const ancestors = mountPoints.filter((mountPoint) => `${dir}/`.startsWith(`${mountPoint}/`));
  return ancestors.sort((left, right) => right.length - left.length)[0];
}

/**
 * Whether a configured directory is a good place for data: the user has mounted it, or there is no
 * anonymous volume that would keep the data longer.
 */
export function isDurableEnough(dir: string, mounts: Mounts): boolean {
  return mounts.anonymousPaths.length === 0 || isInUserMount(dir, mounts);
}

function isInUserMount(dir: string, { userPaths, anonymousPaths }: Mounts): boolean {
  const mountPoint = findMountPoint(dir, [...userPaths, ...anonymousPaths]);
  return mountPoint !== undefined && userPaths.includes(mountPoint);
}

/**
 * Appends a hint to an OperatorError that names a path in an anonymous volume, because users who
 * mounted no volume do not expect old data. Returns any other error as it is.
 */
export function explainVolume(error: unknown, mounts = readMounts()): unknown {
  if (!(error instanceof OperatorError)) return error;

  const paths = error.message.match(ABSOLUTE_PATHS) ?? [];
  const volume = paths
    .filter((path) => !isInUserMount(path, mounts))
    .map((path) => findMountPoint(path, mounts.anonymousPaths))
    .find((mountPoint) => mountPoint !== undefined);
  if (volume === undefined) return error;
  const hint =
    `${volume} is an anonymous volume, which Compose passes on to each new container. To ` +
    'start without its data, run `docker compose up --renew-anon-volumes`.';
  return new OperatorError(`${error.message} ${hint}`, { cause: error });
}
