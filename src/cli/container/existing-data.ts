/**
 * Checks the data directories, in which another image may have left files. It never moves or
 * deletes them. If the user has to act, the error message includes the command to run.
 */

import { accessSync, constants, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { shellCommand } from '../../base/shell-command';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import { META_PROPERTIES_FILE } from '../../storage/log-dir/meta-properties';
import { findMountPoint, KAFKA_VOLUME, type MountSources, readMountSources } from './volumes';

/** The name of a partition's directory ends with its index, as in `orders-0`. */
export const PARTITION_DIR = /-\d+$/;
/** A broker with ZooKeeper writes this line to `meta.properties`. KRaft writes version 1. */
const ZOOKEEPER_META_VERSION = /^version=0\s*$/m;
/** Captures the short id of the container from the source of its `/etc/hostname` mount. */
const CONTAINER_ID = /containers\/([\da-f]{12})/;
/** Captures the name of a volume from the source of its mount. */
const VOLUME_NAME = /\/volumes\/([\w.-]+)\/_data$/;
/** wurstmeister/kafka creates a sibling directory `kafka-logs-HOSTNAME` for each container. */
const WURSTMEISTER_DATA_DIR = /\/kafka\/kafka-logs[-\d]*$/;

interface DataDir {
  /** The directory that the node will use. */
  readonly path: string;
  /** The configured directory or its siblings, if they hold topics from ZooKeeper mode. */
  readonly legacyDirs: readonly string[];
}

/**
 * Creates the directories, and returns the one that the node should use for each. Throws an
 * OperatorError with the fix if one is unusable.
 *
 * The node does not serve topics that a broker in ZooKeeper mode has left. Their settings and ACLs
 * were in ZooKeeper, and the defaults could delete records or show them to anybody. The node starts
 * empty in a separate directory instead, which the user must create as a sign of consent.
 */
export function ensureUsableDirs(
  configuredDirs: readonly string[],
  log: Logger,
  mountSources = readMountSources(),
): string[] {
  const dataDirs = configuredDirs.map(inspectDataDir);
  const legacyDirs = [...new Set(dataDirs.flatMap((dir) => dir.legacyDirs))];

  const errorCodeByDir = new Map<string, string>();
  for (const dir of dataDirs) {
    const needsConsent = dir.legacyDirs.length > 0 && !existsSync(dir.path);
    // Without consent the directory is not created, and so is reported as missing.
    const errorCode = needsConsent ? 'ENOENT' : tryCreateWritableDir(dir.path);
    if (errorCode !== undefined) errorCodeByDir.set(dir.path, errorCode);
  }
  if (errorCodeByDir.size > 0) {
    throw new OperatorError(explainUnusableDirs(errorCodeByDir, legacyDirs, mountSources));
  }

  if (legacyDirs.length > 0) {
    log.warn('the topics of a broker with ZooKeeper are not served', {
      dirs: legacyDirs.join(', '),
    });
  }
  return dataDirs.map(({ path }) => path);
}

/** Beside files from ZooKeeper mode, the node uses a subdirectory, even after they are deleted. */
function inspectDataDir(dir: string): DataDir {
  const subdirectory = `${dir}/ottla`;
  const needsSubdirectory =
    isFromZooKeeperMode(dir) || existsSync(`${subdirectory}/${META_PROPERTIES_FILE}`);
  return { path: needsSubdirectory ? subdirectory : dir, legacyDirs: findLegacyDirs(dir) };
}

/** Describes the first problem. A command in the message fixes all directories at once. */
function explainUnusableDirs(
  errorCodeByDir: ReadonlyMap<string, string>,
  legacyDirs: readonly string[],
  mountSources: MountSources,
): string {
  const [firstProblem] = errorCodeByDir;
  invariant(firstProblem !== undefined, 'at least one directory is unusable');
  const [dir, errorCode] = firstProblem;
  const summary = `Cannot write to the data directory ${dir} (${errorCode}).`;
  if (errorCode === 'EROFS') return `${summary} Mount a volume there that is not read-only.`;

  const command = formatChownCommand([...errorCodeByDir.keys()], mountSources);
  if (legacyDirs.length > 0) {
    return (
      `${legacyDirs.join(', ')} has topics of a broker with ZooKeeper. ottla cannot serve them, ` +
      'because their settings and ACLs are in ZooKeeper. To leave them as they are and start ' +
      `without them, run this and start again:\n  ${command}`
    );
  }

  const isOnVolume = findMountPoint(dir, [...mountSources.keys()]) !== undefined;
  if (isOnVolume && ['EACCES', 'EPERM'].includes(errorCode)) {
    return (
      `${summary} It belongs to another user. To give it to the user of this container, run ` +
      `this and start again:\n  ${command}`
    );
  }
  return `${summary} Set KAFKA_LOG_DIRS to a directory such as ${KAFKA_VOLUME}.`;
}

function findLegacyDirs(dir: string): string[] {
  const parent = dirname(dir);
  const hasSiblings = WURSTMEISTER_DATA_DIR.test(dir) && isReadable(parent);
  const candidates = hasSiblings ? readdirSync(parent).map((name) => `${parent}/${name}`) : [dir];
  return candidates.filter(isFromZooKeeperMode).filter(hasUserTopics);
}

function isFromZooKeeperMode(dir: string): boolean {
  const path = `${dir}/${META_PROPERTIES_FILE}`;
  return isReadable(path) && ZOOKEEPER_META_VERSION.test(readFileSync(path, 'utf8'));
}

/** Internal topics such as `__consumer_offsets` do not count. */
function hasUserTopics(dir: string): boolean {
  return readdirSync(dir).some((name) => PARTITION_DIR.test(name) && !name.startsWith('__'));
}

/**
 * Returns a command for the host that creates these directories, or gives them to the user of this
 * process. Outside Docker and Podman, root has to run it where the volumes are mounted.
 */
export function formatChownCommand(
  dirs: readonly string[],
  mountSources = readMountSources(),
): string {
  const rootPrefix = formatRootPrefix(dirs, mountSources);
  // Only Windows lacks `getuid`, and the image runs on Linux.
  const formatCommand = (program: string, paths: readonly string[]): string =>
    [rootPrefix, program, process.getuid?.(), shellCommand(paths)].join(' ');
  const existingDirs = dirs.filter((dir) => existsSync(dir));
  const missingDirs = dirs.filter((dir) => !existsSync(dir));

  const commands: string[] = [];
  if (existingDirs.length > 0) commands.push(formatCommand('chown -R', existingDirs));
  if (missingDirs.length > 0) commands.push(formatCommand('install -d -o', missingDirs));
  return commands.join(' && ');
}

/** Returns the start of a command that runs a program as root, with access to `dirs`. */
function formatRootPrefix(dirs: readonly string[], mountSources: MountSources): string {
  const containerId = mountSources.get('/etc/hostname')?.match(CONTAINER_ID)?.[1];
  if (containerId === undefined) return 'sudo';

  const volumeOptions = dirs.map((dir) => {
    const mountPoint = findMountPoint(dir, [...mountSources.keys()]);
    // Unlike the id of the container, the name of a volume still works after `docker run --rm`.
    const volume = mountPoint && mountSources.get(mountPoint)?.match(VOLUME_NAME)?.[1];
    return volume ? `-v ${volume}:${mountPoint}` : `--volumes-from ${containerId}`;
  });
  return `docker run --rm -u 0 ${[...new Set(volumeOptions)].join(' ')} debian`;
}

/**
 * Creates the directory if it is missing, and checks that this user can write to it. Returns
 * undefined on success, and otherwise an error code such as `EACCES`.
 */
export function tryCreateWritableDir(dir: string): string | undefined {
  return catchErrorCode(() => {
    // For a missing directory that it may not create, `mkdirSync` can report ENOENT.
    if (!existsSync(dir)) accessSync(findExistingAncestor(dir), constants.W_OK);
    mkdirSync(dir, { recursive: true });

    // The lock file and the partitions can have other owners than the directory.
    const names = readdirSync(dir).filter((name) => name === '.lock' || PARTITION_DIR.test(name));
    for (const name of ['.', ...names]) accessSync(`${dir}/${name}`, constants.W_OK);
  });
}

function isReadable(path: string): boolean {
  return catchErrorCode(() => accessSync(path, constants.R_OK)) === undefined;
}

function catchErrorCode(action: () => void): string | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === undefined) throw error;
    return code;
  }
}

function findExistingAncestor(path: string): string {
  const parent = dirname(path);
  return existsSync(path) || parent === path ? path : findExistingAncestor(parent);
}
