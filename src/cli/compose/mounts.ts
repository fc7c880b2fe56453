/** The files that a service gets from `volumes`, `secrets` and `configs`. ottla only reads them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, posix, resolve } from 'node:path';
import { type Fields, isMap, listOf, mapOf, stringOf } from './fields';
import type { Variables } from './variables';

export interface Mount {
  /** The path in the container. */
  readonly target: string;
  /** The path on this machine. Undefined for a volume that only Docker has. */
  source(): string | undefined;
}

export interface MountSources {
  /** Relative paths start here. */
  readonly dir: string;
  /** The top level of the file, which defines the secrets and configs. */
  readonly top: Fields;
  readonly outside: Variables;
  /** Replaces the variables in a value. */
  readonly text: (value: string) => string;
}

/** `source:target[:mode]`. On Windows, the source can start with a drive letter. */
const SHORT_VOLUME = /^((?:[A-Za-z]:(?=[\\/].*:))?[^:]*):([^:]+)/;
const DEFAULT_DIRS = { secrets: '/run/secrets', configs: '/' };

export function readMounts(service: Fields, sources: MountSources): Mount[] {
  return [
    ...listOf('volumes', service.volumes).map((volume) => volumeOf(volume, sources)),
    ...(['secrets', 'configs'] as const).flatMap((kind) =>
      listOf(kind, service[kind]).map((item) => secretOf(kind, item, sources)),
    ),
  ];
}

/** Where a file of the container is on this machine. Undefined if nothing is mounted there. */
export function mountedPath(mounts: readonly Mount[], path: string): string | undefined {
  const [nearest] = mounts
    .map((mount) => ({ mount, rest: posix.relative(mount.target, posix.resolve('/', path)) }))
    .filter(({ rest }) => rest.split('/')[0] !== '..')
    .reverse()
    .sort((one, other) => one.rest.length - other.rest.length);
  const source = nearest?.mount.source();
  return source && join(source, nearest?.rest ?? '');
}

function volumeOf(volume: unknown, { dir, text }: MountSources): Mount {
  const read = (value: unknown) => text(stringOf('volumes', value));
  const [source = '', target = ''] = isMap(volume)
    ? [read(volume.source), read(volume.target)]
    : (SHORT_VOLUME.exec(read(volume))?.slice(1) ?? ['', read(volume)]);
  const isPath = (isMap(volume) && volume.type === 'bind') || /^[.~]|[\\/]/.test(source);
  return {
    target: posix.resolve('/', target),
    source: () => (isPath ? resolve(dir, source.replace(/^~/, homedir())) : undefined),
  };
}

function secretOf(kind: 'secrets' | 'configs', item: unknown, sources: MountSources): Mount {
  const { dir, top, outside, text } = sources;
  const read = (value: unknown) => text(stringOf(kind, value));
  const name = read(isMap(item) ? item.source : item);
  const { file, content, environment } = mapOf(name, mapOf(kind, top[kind])[name]);
  const target = (isMap(item) && read(item.target)) || name;
  return {
    target: posix.resolve(DEFAULT_DIRS[kind], target),
    source() {
      if (file !== undefined) return resolve(dir, read(file));
      const value = content === undefined ? outside[read(environment)] : read(content);
      return value === undefined ? undefined : temporaryFile(value);
    },
  };
}

let temporaryDir: string | undefined;

/** Only this user can read the file, and it is deleted when the process ends. */
function temporaryFile(content: string): string {
  if (temporaryDir === undefined) {
    const dir = mkdtempSync(join(tmpdir(), 'ottla-compose-'));
    process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
    temporaryDir = dir;
  }
  const path = join(mkdtempSync(join(temporaryDir, 'file-')), 'content');
  writeFileSync(path, content);
  return path;
}
