/** What ottla knows of a container, and how it reads the files in it. */
import { existsSync, readFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from '../shared/output';

export interface Container {
  readonly variables: NodeJS.ProcessEnv;
  /** Where a path of the container is on this machine. Undefined if no volume provides it. */
  readonly locate: (path: string) => string | undefined;
  /** Settings that the variables override. By default, those of a mounted `server.properties`. */
  readonly file?: Properties | undefined;
  /** Settings that override the variables. */
  readonly overrides?: Properties | undefined;
}

/** The images copy the files of the second directory to the first, and settings name the copy. */
const COPIED = [
  ['/opt/bitnami/kafka/config/', '/bitnami/kafka/config/'],
  ['/opt/bitnami/kafka/config/', '/opt/bitnami/kafka/conf/'],
  ['/opt/kafka/config/', '/mnt/shared/config/'],
] as const;

/** The path on this machine of the first of these files that the container has. */
export function findFile({ locate }: Container, ...paths: readonly string[]): string | undefined {
  const originalsOf = (path: string): string[] =>
    COPIED.filter(([to]) => path.startsWith(to)).map(([to, from]) => path.replace(to, from));
  return paths
    .flatMap((path) => [...originalsOf(path), path])
    .map((path) => locate(path))
    .find((path) => path !== undefined && existsSync(path));
}

/** Without the line breaks at the end, as in a shell. Throws an ExitError that names `variable`. */
export function readText(variable: string, path: string): string {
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

/** Removes a setting that Kafka 4 does not have. Returns its value, or undefined if empty. */
export function take(properties: Map<string, string>, name: string): string | undefined {
  const value = properties.get(name);
  properties.delete(name);
  return value || undefined;
}
