/**
 * Checks the data directories, in which another image may have left files. It never moves or
 * deletes them. If the user has to act, the error has the command.
 */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { OperatorError } from '../../base/operator-error';
import { systemErrorCode } from '../../base/system-error';
import type { Logger } from '../../platform/platform';
import { KAFKA_VOLUME, mountOf, readMountSources } from './volumes';

const PARTITION = /-\d+$/;
/** wurstmeister/kafka creates a sibling directory `kafka-logs-HOSTNAME` for each container. */
const IN_WURSTMEISTER_VOLUME = /\/kafka\/kafka-logs[-\d]*$/;

/**
 * Creates the directories, and returns the one that the node should use for each. Throws
 * OperatorError.
 *
 * ZooKeeper had the settings and ACLs of a broker's topics. With the defaults instead, the node
 * could delete records or show them to anybody. So it does not serve such topics. It starts empty
 * beside them, but only if the user has agreed by creating its directory.
 */
export function usableDirs(given: readonly string[], log: Logger, mounts = readMountSources()) {
  const all = given.map((dir) => {
    const isTaken = hadZooKeeper(dir) || existsSync(`${dir}/ottla/meta.properties`);
    return { own: isTaken ? `${dir}/ottla` : dir, old: oldTopicDirs(dir) };
  });
  const old = [...new Set(all.flatMap((dir) => dir.old))].join(', ');
  const problems = all.flatMap(({ own, old }) => {
    const code = old.length > 0 && !existsSync(own) ? 'ENOENT' : whyNotWritable(own);
    return code === undefined ? [] : [{ dir: own, code }];
  });
  const [first] = problems;
  if (first === undefined) {
    if (old) log.warn('the topics of a broker with ZooKeeper are not served', { dirs: old });
    return all.map(({ own }) => own);
  }
  const dirs = [...new Set(problems.map(({ dir }) => dir))];
  const cannotWrite = `Cannot write to the data directory ${first.dir} (${first.code}).`;
  if (first.code === 'EROFS') {
    throw new OperatorError(`${cannotWrite} Mount a volume there that is not read-only.`);
  }
  if (old) {
    throw new OperatorError(
      `${old} has topics of a broker with ZooKeeper. ottla cannot serve them, because their ` +
        'settings and ACLs are in ZooKeeper. To leave them as they are and start without them, ' +
        `run this and start again:\n  ${chownCommand(dirs, mounts)}`,
    );
  }
  const isOnVolume = mountOf(first.dir, [...mounts.keys()]) !== undefined;
  if (!isOnVolume || !['EACCES', 'EPERM'].includes(first.code)) {
    throw new OperatorError(
      `${cannotWrite} Set KAFKA_LOG_DIRS to a directory such as ${KAFKA_VOLUME}.`,
    );
  }
  throw new OperatorError(
    `${cannotWrite} It belongs to another user. To give it to the user of this container, run ` +
      `this and start again:\n  ${chownCommand(dirs, mounts)}`,
  );
}

function hadZooKeeper(dir: string): boolean {
  const path = `${dir}/meta.properties`;
  return isReadable(path) && /^version=0\s*$/m.test(readFileSync(path, 'utf8'));
}

/** The directories at or beside this one in which a broker with ZooKeeper has left user topics. */
function oldTopicDirs(dir: string): string[] {
  const parent = dirname(dir);
  const hasOthers = IN_WURSTMEISTER_VOLUME.test(dir) && isReadable(parent);
  return (hasOthers ? readdirSync(parent).map((name) => `${parent}/${name}`) : [dir])
    .filter(hadZooKeeper)
    .filter((old) => readdirSync(old).some((name) => PARTITION.test(name) && !/^__/.test(name)));
}

/**
 * A command for the host that creates these directories, or gives them to the user of this process.
 * Outside Docker and Podman, root has to run it where the volumes are mounted.
 */
export function chownCommand(dirs: readonly string[], mounts = readMountSources()): string {
  const idIn = (target: string, pattern: RegExp) => pattern.exec(mounts.get(target) ?? '')?.[1];
  const container = idIn('/etc/hostname', /containers\/([\da-f]{12})/);
  const options = dirs.map((dir) => {
    const target = mountOf(dir, [...mounts.keys()]) ?? '';
    // Unlike the id of the container, the name of a volume still works after `docker run --rm`.
    const volume = idIn(target, /\/volumes\/([\w.-]+)\/_data$/);
    return volume === undefined ? `--volumes-from ${container}` : `-v ${volume}:${target}`;
  });
  const asRoot =
    container === undefined
      ? 'sudo'
      : `docker run --rm -u 0 ${[...new Set(options)].join(' ')} debian`;
  return Object.entries({
    'chown -R': dirs.filter((dir) => existsSync(dir)),
    'install -d -o': dirs.filter((dir) => !existsSync(dir)),
  })
    .filter(([, paths]) => paths.length > 0)
    .map(([program, paths]) =>
      [asRoot, program, process.getuid?.(), ...paths.map(quoted)].join(' '),
    )
    .join(' && ');
}

const quoted = (path: string): string =>
  /^[\w/.-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;

const isReadable = (path: string): boolean =>
  errorCodeOf(() => accessSync(path, constants.R_OK)) === undefined;

/** Creates the directory, or returns the error code. Its partitions can have other owners. */
export const whyNotWritable = (dir: string): string | undefined =>
  errorCodeOf(() => {
    // For a missing directory that it may not create, `mkdirSync` can report ENOENT.
    if (!existsSync(dir)) accessSync(nearestExisting(dir), constants.W_OK);
    mkdirSync(dir, { recursive: true });
    const names = readdirSync(dir).filter((name) => name === '.lock' || PARTITION.test(name));
    for (const name of ['.', ...names]) accessSync(`${dir}/${name}`, constants.W_OK);
  });

function errorCodeOf(action: () => void): string | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === undefined) throw error;
    return code;
  }
}

const nearestExisting = (path: string): string =>
  existsSync(path) || dirname(path) === path ? path : nearestExisting(dirname(path));
