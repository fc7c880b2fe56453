/**
 * Distinguishes the volumes that the user has mounted from the anonymous ones that the engine
 * creates for the Dockerfile's `VOLUME`. Those keep data only until `docker compose down`, so they
 * count last.
 */
import { existsSync, readFileSync } from 'node:fs';
import { OperatorError } from '../../base/operator-error';

export const KAFKA_VOLUME = '/var/lib/kafka/data';
export const ZOOKEEPER_VOLUME = '/var/lib/zookeeper/data';
export const WURSTMEISTER_VOLUME = '/kafka';
const DECLARED = [KAFKA_VOLUME, ZOOKEEPER_VOLUME, WURSTMEISTER_VOLUME];
/** Docker, Podman and containerd name an anonymous volume with 64 random digits. */
const ANONYMOUS = /\/[\da-f]{64}\/_data$|\/volumes\/[\da-f]{64}$/;

/** Paths in the container. */
export interface Mounts {
  readonly ofUser: readonly string[];
  readonly ofImage: readonly string[];
}

/** The source of each mount point but the root. Only Linux has containers, and this file. */
export function readMountSources(path = '/proc/self/mountinfo'): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const line of existsSync(path) ? readFileSync(path, 'utf8').split('\n') : []) {
    const [source = '', target = '/'] = line.split(' ').slice(3);
    if (target !== '/') sources.set(target, source);
  }
  return sources;
}

export function readMounts(path?: string): Mounts {
  const mounts = { ofUser: [] as string[], ofImage: [] as string[] };
  for (const [target, source] of readMountSources(path)) {
    const isOfImage = DECLARED.includes(target) && ANONYMOUS.test(source);
    (isOfImage ? mounts.ofImage : mounts.ofUser).push(target);
  }
  return mounts;
}

/** The innermost of the mount points that contain the directory. */
export const mountOf = (dir: string, points: readonly string[]): string | undefined =>
  points
    .filter((point) => `${dir}/`.startsWith(`${point}/`))
    .sort((first, second) => second.length - first.length)[0];

/** Whether files in the directory go to something that the user has mounted. */
export const isUserMount = (dir: string, { ofUser, ofImage }: Mounts): boolean =>
  ofUser.includes(mountOf(dir, [...ofUser, ...ofImage]) ?? '');

/** Old data in a container without a volume is surprising, so the error gets a hint. */
export function explainVolume(error: unknown, mounts = readMounts()): unknown {
  if (!(error instanceof OperatorError)) return error;
  const volume = (error.message.match(/(?<!\S)\/[\w/-]+/g) ?? [])
    .filter((path) => !isUserMount(path, mounts))
    .map((path) => mountOf(path, mounts.ofImage))
    .find((path) => path !== undefined);
  if (volume !== undefined) {
    error.message +=
      ` ${volume} is an anonymous volume, which Compose passes on to each new container. To ` +
      'start without its data, run `docker compose up --renew-anon-volumes`.';
  }
  return error;
}
