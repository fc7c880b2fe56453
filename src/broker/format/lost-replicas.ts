/**
 * Finds replicas that the metadata assigns to this node, but whose logs are not on its disks. The
 * node would create them again without records, and acknowledge new records from offset 0.
 */
import { addTo } from '../../base/group-by';
import type { NodeId, Uuid } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { MetadataImage } from '../../metadata/image/image';
import {
  directoryOf,
  hasOtherCompleteReplica,
  RESERVED_DIRECTORY_IDS,
} from '../../metadata/image/topics';
import type { Logger } from '../../platform/platform';
import type { Settings } from '../../settings/settings';
import { UNKNOWN_DIRECTORY_ID } from '../../storage/log-dir/log-dir';
import type { LogManager } from '../../storage/log-manager';

const SETTING = 'ottla.lost.log.dirs';
/** A value of SETTING: a lost directory may start empty if other brokers have all its records. */
const REPLICATED = 'replicated';

interface MissingReplicas {
  /** The partition names in each missing log directory. `*` is a directory with an unknown id. */
  readonly dirs: Map<Uuid, string[]>;
  /** The partitions among these for which no other broker is known to have a complete replica. */
  readonly lastCopies: Set<string>;
  /** The paths of partition directories that are gone, by partition name. */
  readonly partitions: Map<string, string>;
}

/**
 * Throws OperatorError if replicas are missing and `ottla.lost.log.dirs` does not name them.
 * `emptyDirs` are in `log.dirs` but not formatted: new disks, or disks that are not mounted.
 */
export function checkReplicas(
  image: MetadataImage,
  settings: Settings,
  logs: LogManager,
  emptyDirs: readonly string[],
  log: Logger,
): void {
  const declared = settings.get(SETTING);
  const isDeclared = (name: string): boolean => declared.includes(name) || declared.includes('*');
  const losses = findMissingReplicas(image, settings.nodeId, logs, emptyDirs.length > 0);
  const { dirs, lastCopies, partitions } = losses;
  const isNeeded = (name: string) => lastCopies.has(name) || !declared.includes(REPLICATED);
  const missing = [...dirs]
    .map(([id, names]) => [id, names.filter(isNeeded)] as const)
    .filter(([id, names]) => names.length > 0 && !isDeclared(id));
  // A directory that cannot be read may be the missing one. Its replicas stay offline.
  const unreadable = logs.dirs.filter(({ directoryId }) => directoryId === UNKNOWN_DIRECTORY_ID);
  if (missing.length > unreadable.length) throw missingDirs(missing, emptyDirs);
  const gone = [...partitions].filter(([name]) => !isDeclared(name));
  if (gone.length > 0) {
    throw new OperatorError(
      `The records in ${some(gone.map(([, path]) => path))} are missing, and no other replica is ` +
        'known to have them all. Restore the files. If they are permanently lost, start with ' +
        `${SETTING}=${gone.map(([name]) => name).join(',')} to continue without these records.`,
    );
  }
  const lost = [...dirs.keys(), ...partitions.keys()].filter(isDeclared);
  if (lost.length > 0) log.warn(`replicas start empty because of ${SETTING}`, { lost });
}

function findMissingReplicas(
  image: MetadataImage,
  nodeId: NodeId,
  logs: LogManager,
  hasEmptyDir: boolean,
): MissingReplicas {
  const losses: MissingReplicas = { dirs: new Map(), lastCopies: new Set(), partitions: new Map() };
  const isPresent = (id: Uuid): boolean => logs.dirs.some((one) => one.directoryId === id);
  // The controller learns the directory of a new replica a moment later, and never with an old
  // metadata.version. Such a replica could be in any directory that this broker had.
  const registered = image.broker(nodeId)?.directories ?? [];
  const suspect =
    registered.length === 0 && hasEmptyDir ? '*' : registered.find((id) => !isPresent(id));
  for (const { name: topic, id: topicId, partitions } of image.topics()) {
    for (const [partition, registration] of partitions.entries()) {
      if (!registration.replicas.includes(nodeId)) continue;
      const name = `${topic}-${partition}`;
      const assigned = directoryOf(registration, nodeId);
      const isAssigned = assigned !== undefined && !RESERVED_DIRECTORY_IDS.has(assigned);
      const found = logs.logsOf({ topic, partition }, topicId);
      // A log in another directory can be outdated, so it cannot replace the assigned directory.
      const missing = isAssigned ? (isPresent(assigned) ? undefined : assigned) : suspect;
      if (missing !== undefined && (isAssigned || found.length === 0)) {
        addTo(losses.dirs, missing, name);
        if (!hasOtherCompleteReplica(registration, nodeId)) losses.lastCopies.add(name);
      }
      if (found.length > 1 && found.every(({ dir }) => dir.directoryId !== assigned)) {
        throw new OperatorError(
          `${name} exists in ${found.map(({ dir }) => dir.path).join(' and in ')}. Delete ` +
            'one of them. If one of the disks has failed before, delete the one on that disk.',
        );
      }
      if (found.length > 0) continue;
      const dir = logs.dirOfMissingLog({ topic, partition }, assigned);
      if (dir === undefined || (isAssigned && dir.directoryId !== assigned)) continue;
      // Otherwise this broker fetches the records again.
      if (!hasOtherCompleteReplica(registration, nodeId))
        losses.partitions.set(name, `${dir.path}/${name}`);
    }
  }
  return losses;
}

function missingDirs(
  missing: readonly (readonly [Uuid, readonly string[]])[],
  emptyDirs: readonly string[],
): OperatorError {
  const places = missing.map(([id, names]) => {
    const dir =
      id === '*'
        ? 'an unknown directory'
        : `the directory with directory.id=${id} in meta.properties`;
    return `${some(names)} ${names.length === 1 ? 'is' : 'are'} in ${dir}`;
  });
  const advice =
    emptyDirs.length > 0
      ? `Mount the disk: no data was found in ${emptyDirs.join(', ')}.`
      : 'Mount its disk and add it to log.dirs (`--set log.dirs=A,B` instead of --data).';
  return new OperatorError(
    `A log directory is missing: ${places.join('; ')}. ${advice} If the disk is lost, ` +
      `start with ${SETTING}=${missing.map(([id]) => id).join(',')}. Its replicas then start ` +
      'empty, and get their records from other brokers if there are any. In a container, the ' +
      'environment variable KAFKA_OTTLA_LOST_LOG_DIRS sets this.',
  );
}

const some = (names: readonly string[]): string =>
  names.slice(0, 3).join(', ') + (names.length > 3 ? ` and ${names.length - 3} more` : '');
