/**
 * Maps paths in a container to files on this machine, by the `volumes`, `secrets` and `configs` of
 * its compose service. That is how ottla finds key stores, settings and scripts.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, posix, resolve } from 'node:path';
import { type Fields, isMap, readList, readMap, readString } from './fields';
import type { Interpolator, Variables } from './variables';

export interface Mount {
  /** The absolute path in the container. */
  readonly target: string;
  /**
   * Returns the path on this machine, or undefined if only Docker has the data. For a secret or
   * config that is not a file yet, each call writes a temporary file.
   */
  resolveSource(): string | undefined;
}

interface MountContext {
  /** The directory in which relative paths start. */
  readonly dir: string;
  /** The top level of the compose file, which defines the secrets and configs. */
  readonly topLevel: Fields;
  /** The variables of the user's shell and of `.env`. */
  readonly hostVariables: Variables;
  readonly expand: Interpolator;
}

/** Matches `source:target[:mode]`. On Windows, the source can start with a drive letter. */
const SHORT_VOLUME = /^((?:[A-Za-z]:(?=[\\/].*:))?[^:]*):([^:]+)/;
/** Distinguishes a path from the name of a volume. */
const HOST_PATH = /^[.~]|[\\/]/;
const DEFAULT_TARGET_DIRS = { secrets: '/run/secrets', configs: '/' };

/** Reads the mounts from the fields of a service. Throws an Error that names an invalid field. */
export function readMounts(service: Fields, context: MountContext): Mount[] {
  const mounts = readList('volumes', service.volumes).map((item) => readVolume(item, context));
  for (const kind of ['secrets', 'configs'] as const) {
    for (const item of readList(kind, service[kind])) {
      mounts.push(readSecretOrConfig(kind, item, context));
    }
  }
  return mounts;
}

/**
 * Returns where a file of the container is on this machine, or undefined if it is not mounted from
 * here. The deepest mount wins, and among equally deep ones the last. An inline secret or config
 * is first written to a temporary file.
 */
export function findHostPath(mounts: readonly Mount[], containerPath: string): string | undefined {
  const absolutePath = posix.resolve('/', containerPath);
  let deepest: { mount: Mount; subpath: string } | undefined;
  for (const mount of mounts) {
    const subpath = posix.relative(mount.target, absolutePath);
    if (subpath === '..' || subpath.startsWith('../')) continue;
    if (deepest === undefined || subpath.length <= deepest.subpath.length) {
      deepest = { mount, subpath };
    }
  }
  if (deepest === undefined) return undefined;

  const source = deepest.mount.resolveSource();
  return source === undefined ? undefined : join(source, deepest.subpath);
}

/** Whether the absolute path lies below the target of a mount, which may be a named volume. */
export function isBelowMount(mounts: readonly Mount[], containerPath: string): boolean {
  return mounts.some(({ target }) => containerPath.startsWith(`${target}/`));
}

function readVolume(volume: unknown, { dir, expand }: MountContext): Mount {
  const readText = (value: unknown) => expand(readString('volumes', value));
  const { source, target } = isMap(volume)
    ? { source: readText(volume.source), target: readText(volume.target) }
    : parseShortVolume(readText(volume));
  const isBindMount = (isMap(volume) && volume.type === 'bind') || HOST_PATH.test(source);
  return {
    target: posix.resolve('/', target),
    resolveSource: () => (isBindMount ? resolve(dir, source.replace(/^~/, homedir())) : undefined),
  };
}

function parseShortVolume(text: string): { source: string; target: string } {
  const match = SHORT_VOLUME.exec(text);
  // An anonymous volume has only a target.
  return { source: match?.[1] ?? '', target: match?.[2] ?? text };
}

function readSecretOrConfig(
  kind: 'secrets' | 'configs',
  item: unknown,
  context: MountContext,
): Mount {
  const { dir, topLevel, hostVariables, expand } = context;
  const readText = (value: unknown) => expand(readString(kind, value));
  const reference: Fields = isMap(item) ? item : { source: item };
  const name = readText(reference.source);
  const definitions = readMap(kind, topLevel[kind]);
  const { file, content, environment } = readMap(name, definitions[name]);

  return {
    target: posix.resolve(DEFAULT_TARGET_DIRS[kind], readText(reference.target) || name),
    resolveSource() {
      if (file !== undefined) return resolve(dir, readText(file));
      if (content !== undefined) return writeTemporaryFile(readText(content));
      const value = hostVariables[readText(environment)];
      return value === undefined ? undefined : writeTemporaryFile(value);
    },
  };
}

/** All temporary files share this directory, so that one exit listener removes them. */
let temporaryDir: string | undefined;

/** Returns the path of a new file that only this user can read. It lasts until the process ends. */
function writeTemporaryFile(content: string): string {
  if (temporaryDir === undefined) {
    const dir = mkdtempSync(join(tmpdir(), 'ottla-compose-'));
    process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
    temporaryDir = dir;
  }
  // `mkdtemp` makes the path unique, and closes the directory to other users.
  const path = join(mkdtempSync(join(temporaryDir, 'file-')), 'content');
  writeFileSync(path, content);
  return path;
}
