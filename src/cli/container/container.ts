/**
 * Describes a container by its variables and files, which are the input of `translate.ts`. The
 * container may be the one that runs this process, or a service of a compose file.
 */

import { existsSync, readFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from '../shared/output';

/** Environment variables, by name. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** The sources of a node's settings. */
export interface Container {
  readonly variables: Variables;
  /** Where a path of the container is on this machine. Undefined if no volume provides it. */
  readonly locate: (path: string) => string | undefined;
  /** Settings that the variables override. By default, those of a mounted `server.properties`. */
  readonly file?: Properties | undefined;
  /** Whether to skip the mounted properties files even though there is no `file`. */
  readonly ignoresMountedSettings?: boolean;
  /** Settings that override the variables. */
  readonly overrides?: Properties | undefined;
}

/**
 * At startup, bitnami/kafka and apache/kafka copy mounted files from `source` to `target`, so
 * settings name paths in `target`. ottla copies nothing, and looks in `source` instead.
 */
const COPIED_DIRS = [
  { source: '/bitnami/kafka/config/', target: '/opt/bitnami/kafka/config/' },
  { source: '/opt/bitnami/kafka/conf/', target: '/opt/bitnami/kafka/config/' },
  { source: '/mnt/shared/config/', target: '/opt/kafka/config/' },
];

/** Finds the first of these files that the container has, and returns its path on this machine. */
export function findFile({ locate }: Container, ...paths: readonly string[]): string | undefined {
  return paths
    .flatMap((path) => [...listCopySources(path), path])
    .map((path) => locate(path))
    .find((path) => path !== undefined && existsSync(path));
}

function listCopySources(path: string): string[] {
  const copiedDirs = COPIED_DIRS.filter(({ target }) => path.startsWith(target));
  return copiedDirs.map(({ source, target }) => path.replace(target, source));
}

/**
 * Reads a file without its trailing line breaks, as `$(cat FILE)` does. If the file is unreadable,
 * this throws an ExitError that names `variable` as the source of the path.
 */
export function readVariableFile(variable: string, path: string): string {
  try {
    return readFileSync(path, 'utf8').replace(/[\r\n]+$/, '');
  } catch (error) {
    throw new ExitError(
      USAGE,
      `ottla: cannot read the file in ${variable}: ${errorMessage(error)}. Mount the file so ` +
        'that this user can read it. Outside a container, use its path on this machine.',
    );
  }
}

/** Removes a setting and returns its value. Returns undefined if it was missing or empty. */
export function takeSetting(properties: Map<string, string>, name: string): string | undefined {
  const value = properties.get(name);
  properties.delete(name);
  return value || undefined;
}

/** Adds each default that `properties` has no value for. */
export function applyDefaults(properties: Map<string, string>, defaults: Properties): void {
  for (const [name, value] of defaults) {
    if (!properties.has(name)) properties.set(name, value);
  }
}

/** Whether a variable whose name matches the pattern is set and not empty. */
export function hasVariable(variables: Variables, namePattern: RegExp): boolean {
  return Object.entries(variables).some(([name, value]) => value && namePattern.test(name));
}
