/** Chooses the data folder, so that a volume at the path of any image keeps the data. */
import { accessSync, constants, existsSync, mkdirSync, readFileSync, rmdirSync } from 'node:fs';
import { dirname, posix } from 'node:path';
import { itemsOf } from '../base/items-of';
import { OperatorError } from '../base/operator-error';
import { systemErrorCode } from '../base/system-error';
import type { Logger } from '../platform/platform';
import type { Properties } from '../settings/settings';
import { isOfUser, KAFKA_VOLUME, type Mounts, mountOf } from './volumes';

const DEFAULT_FOLDER = KAFKA_VOLUME;
/** The image has these empty folders, so that volumes can be mounted on them. */
const MOUNT_POINTS = [
  '/var/lib/kafka/data',
  '/var/lib/kafka/log',
  '/var/lib/kafka/logs',
  '/bitnami/kafka/config',
  '/bitnami/kafka/data',
];

/** The folder for a node without `log.dirs`. */
export function dataFolder(properties: Properties, mounts: Mounts): string {
  const isMounted = (path: string): boolean => mounts.ofUser.includes(path);
  const id = (properties.get('node.id') ?? properties.get('broker.id'))?.trim();
  // Several brokers of wurstmeister/kafka can share a volume. That image does not have KRaft.
  const wurstmeister = properties.has('controller.quorum.voters')
    ? []
    : [[`/kafka/kafka-logs${id === undefined ? '' : `-${id}`}`, '/kafka']];
  // Each row has a folder, and then the folders above it at which people mount the volume.
  const found = [
    [DEFAULT_FOLDER],
    ['/bitnami/kafka/data', '/bitnami/kafka', '/bitnami'],
    ['/tmp/kraft-combined-logs'],
    ['/tmp/kafka-logs'],
    ['/var/lib/redpanda/data', '/var/lib/redpanda'],
    ...wurstmeister,
  ].find((paths) => paths.some(isMounted))?.[0];
  // In most images `log.dirs` has a default, so `log.dir` must not take the data out of a volume.
  const named = properties.get('log.dir') ?? DEFAULT_FOLDER;
  return found ?? (mounts.ofImage.length === 0 || isOfUser(named, mounts) ? named : DEFAULT_FOLDER);
}

/**
 * People mount `/var/lib/kafka`, but the image's anonymous volume hides `data` in it. Returns the
 * folder that takes the place of one in that volume, or else the folder itself.
 */
export function inVolumeOfUser(given: string, mounts: Mounts, log: Logger): string {
  if (!mounts.ofImage.includes(KAFKA_VOLUME)) return given;
  const path = posix.resolve(given);
  // A new data folder must be empty, and nobody can remove the volume from this one.
  const isAround = path === dirname(KAFKA_VOLUME) && !existsSync(`${path}/meta.properties`);
  const folder = isAround ? KAFKA_VOLUME : path;
  if (mountOf(folder, [...mounts.ofUser, KAFKA_VOLUME]) !== KAFKA_VOLUME) return given;
  const volume = mountOf(folder, mounts.ofUser);
  if (volume === undefined) return folder;
  const beside = `${KAFKA_VOLUME}-ottla${folder.slice(KAFKA_VOLUME.length)}`;
  if (whyNotWritable(beside) === undefined) return beside;
  // cp-kafka never writes to such a volume, so files for it work with any owner.
  log.warn('the volume does not keep the data, because this user cannot write to it', {
    volume,
    fix: `mount a named volume at ${KAFKA_VOLUME}`,
  });
  return folder;
}

/** Creates the data folders. Throws an OperatorError with the fix if one cannot be used. */
export function checkDataFolders(properties: Properties): void {
  for (const folder of ['log.dirs', 'metadata.log.dir'].flatMap((one) =>
    itemsOf(properties.get(one)),
  )) {
    const code = whyNotWritable(folder);
    if (code !== undefined) {
      throw new OperatorError(
        `Cannot write to the data folder ${folder} (${code}). ${fixOf(code)}`,
      );
    }
    removeMountPointsIn(folder);
    const meta = `${folder}/meta.properties`;
    if (existsSync(meta) && /^version=0\s*$/m.test(readFileSync(meta, 'utf8'))) {
      throw new OperatorError(
        `${folder} has the data of a Kafka broker with ZooKeeper. ottla cannot use it, because ` +
          'its topics are described in ZooKeeper. Mount another volume, or delete this data, for ' +
          'example with `docker compose down --volumes`.',
      );
    }
  }
}

/** A new data folder must be empty. If a mount point cannot be removed, the node reports that. */
function removeMountPointsIn(folder: string): void {
  for (const path of MOUNT_POINTS.filter((one) => posix.relative(one, folder) === '..')) {
    try {
      rmdirSync(path);
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
    }
  }
}

function fixOf(code: string): string {
  if (code === 'EROFS') return 'Mount a volume there that is not read-only.';
  if (code !== 'EACCES' && code !== 'EPERM') return 'Set KAFKA_LOG_DIRS to a folder.';
  const user = process.getuid?.();
  return (
    `The container runs as the user ${user}. Give that user the folder that is mounted there ` +
    `(\`chown -R ${user} FOLDER\`), or run the container as its owner (\`user: root\`). If ` +
    `nothing is mounted there, set KAFKA_LOG_DIRS to ${DEFAULT_FOLDER}.`
  );
}

/** Returns the code of the error. It also checks files, which another image may have left there. */
function whyNotWritable(folder: string): string | undefined {
  try {
    // For a missing folder that it may not create, `mkdirSync` can report ENOENT.
    if (!existsSync(folder)) accessSync(nearestExisting(folder), constants.W_OK);
    mkdirSync(folder, { recursive: true });
    const paths = [folder, `${folder}/.lock`, `${folder}/__cluster_metadata-0`];
    for (const path of paths.filter((one) => existsSync(one))) accessSync(path, constants.W_OK);
    return undefined;
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === undefined) throw error;
    return code;
  }
}

const nearestExisting = (path: string): string =>
  existsSync(path) || dirname(path) === path ? path : nearestExisting(dirname(path));
