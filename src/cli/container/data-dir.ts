/** Chooses the data directory, so that a volume at the path of any image keeps the data. */
import { existsSync, rmdirSync } from 'node:fs';
import { dirname, posix } from 'node:path';
import { splitList } from '../../base/split-list';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import { usableDirs, whyNotWritable } from './existing-data';
import { isUserMount, KAFKA_VOLUME, type Mounts, mountOf } from './volumes';

const DEFAULT_DIR = KAFKA_VOLUME;
/** The image has these empty directories, so that volumes can be mounted on them. */
const MOUNT_POINTS = [
  '/var/lib/kafka/data',
  '/var/lib/kafka/log',
  '/var/lib/kafka/logs',
  '/bitnami/kafka/config',
  '/bitnami/kafka/data',
];

/** The directory for a node without `log.dirs`. */
export function dataDir(properties: Properties, mounts: Mounts): string {
  const isMounted = (path: string): boolean => mounts.ofUser.includes(path);
  const id = (properties.get('node.id') ?? properties.get('broker.id'))?.trim();
  // Several brokers of wurstmeister/kafka can share a volume. That image does not have KRaft.
  const wurstmeister = properties.has('controller.quorum.voters')
    ? []
    : [[`/kafka/kafka-logs${id === undefined ? '' : `-${id}`}`, '/kafka']];
  // Each row has a directory, and then the directories above it at which people mount the volume.
  const found = [
    [DEFAULT_DIR],
    ['/bitnami/kafka/data', '/bitnami/kafka', '/bitnami'],
    ['/tmp/kraft-combined-logs'],
    ['/tmp/kafka-logs'],
    ['/var/lib/redpanda/data', '/var/lib/redpanda'],
    ...wurstmeister,
  ].find((paths) => paths.some(isMounted))?.[0];
  // In most images `log.dirs` has a default, so `log.dir` must not take the data out of a volume.
  const named = properties.get('log.dir') ?? DEFAULT_DIR;
  return found ?? (mounts.ofImage.length === 0 || isUserMount(named, mounts) ? named : DEFAULT_DIR);
}

/**
 * Users mount `/var/lib/kafka`, but the image's anonymous volume hides its `data` subdirectory.
 * Returns a replacement if `given` is in that anonymous volume, and otherwise `given` itself.
 */
export function inUserVolume(given: string, mounts: Mounts, log: Logger): string {
  if (!mounts.ofImage.includes(KAFKA_VOLUME)) return given;
  const path = posix.resolve(given);
  // A new data directory must be empty, but this one contains the anonymous volume's mount point.
  const isParent = path === dirname(KAFKA_VOLUME) && !existsSync(`${path}/meta.properties`);
  const dir = isParent ? KAFKA_VOLUME : path;
  if (mountOf(dir, [...mounts.ofUser, KAFKA_VOLUME]) !== KAFKA_VOLUME) return given;
  const volume = mountOf(dir, mounts.ofUser);
  if (volume === undefined) return dir;
  // Compose reuses the anonymous volume from the service's previous image.
  if (existsSync(`${dir}/meta.properties`)) {
    log.warn('the data is not stored in the volume, but in an anonymous volume inside it', {
      volume,
      fix: 'to start without that data, run `docker compose up --renew-anon-volumes`',
    });
    return dir;
  }
  const beside = `${KAFKA_VOLUME}-ottla${dir.slice(KAFKA_VOLUME.length)}`;
  if (whyNotWritable(beside) === undefined) return beside;
  // cp-kafka never writes to such a volume, so its compose files work whoever owns the volume.
  log.warn('the data is not stored in the volume, because this user cannot write to it', {
    volume,
    fix: `mount a named volume at ${KAFKA_VOLUME}`,
  });
  return dir;
}

/** Creates the data directories, and chooses those the node can use. Throws like `usableDirs`. */
export function prepareDataDirs(
  properties: Map<string, string>,
  mounts: Mounts,
  log: Logger,
): void {
  const names = ['log.dirs', 'metadata.log.dir'].filter((name) => properties.has(name));
  const given = names.flatMap((name) => splitList(properties.get(name)));
  const usable = usableDirs(
    given.map((dir) => inUserVolume(dir, mounts, log)),
    log,
  );
  for (const dir of usable) removeMountPointsIn(dir);
  for (const name of names) {
    const dirs = splitList(properties.get(name)).map((dir) => usable[given.indexOf(dir)]);
    properties.set(name, dirs.join());
  }
}

/** A new data directory must be empty. If a mount point cannot be removed, the node says so. */
function removeMountPointsIn(dir: string): void {
  for (const path of MOUNT_POINTS.filter((one) => posix.relative(one, dir) === '..')) {
    try {
      rmdirSync(path);
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
    }
  }
}
