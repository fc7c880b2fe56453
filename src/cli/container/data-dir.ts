/** Chooses the data folder, so that a volume at the path of any image keeps the data. */
import { existsSync, rmdirSync } from 'node:fs';
import { dirname, posix } from 'node:path';
import { itemsOf } from '../../base/items-of';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import { usableFolders, whyNotWritable } from './used-volumes';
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
  // Compose passes on the anonymous volume of the image that the service had before.
  if (existsSync(`${folder}/meta.properties`)) {
    log.warn('the volume does not keep the data, because an anonymous one inside it has it', {
      volume,
      fix: 'to start without that data, run `docker compose up --renew-anon-volumes`',
    });
    return folder;
  }
  const beside = `${KAFKA_VOLUME}-ottla${folder.slice(KAFKA_VOLUME.length)}`;
  if (whyNotWritable(beside) === undefined) return beside;
  // cp-kafka never writes to such a volume, so files for it work with any owner.
  log.warn('the volume does not keep the data, because this user cannot write to it', {
    volume,
    fix: `mount a named volume at ${KAFKA_VOLUME}`,
  });
  return folder;
}

/** Creates the data folders, and names those that the node can use. Throws like `usableFolders`. */
export function prepareDataFolders(
  properties: Map<string, string>,
  mounts: Mounts,
  log: Logger,
): void {
  const names = ['log.dirs', 'metadata.log.dir'].filter((name) => properties.has(name));
  const given = names.flatMap((name) => itemsOf(properties.get(name)));
  const usable = usableFolders(
    given.map((folder) => inVolumeOfUser(folder, mounts, log)),
    log,
  );
  for (const folder of usable) removeMountPointsIn(folder);
  for (const name of names) {
    const folders = itemsOf(properties.get(name)).map((folder) => usable[given.indexOf(folder)]);
    properties.set(name, folders.join());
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
