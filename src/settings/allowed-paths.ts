/** Keeps an untrusted path inside the directories that the operator allows. */
import { resolve, sep } from 'node:path';

/** The files that settings can name. Both functions throw if the file does not exist. */
export interface NamedFiles {
  readFile(path: string): Buffer;
  /** The absolute path without symbolic links. */
  realPath(path: string): string;
}

/**
 * The real path of a file that is, or is inside, one of `allowed`. Undefined if the file is
 * elsewhere or does not exist: the caller cannot tell which, and so cannot reveal it.
 */
export function allowedFile(
  path: string,
  allowed: readonly string[],
  files: NamedFiles,
): string | undefined {
  const realDirs = allowed.flatMap((dir) => existingPath(dir, files) ?? []);
  // The system must not even access other paths: on Windows, a path can name another machine.
  const absolute = resolve(path);
  if (!isInside(absolute, [...allowed.map((one) => resolve(one)), ...realDirs])) return undefined;
  const real = existingPath(absolute, files);
  return real !== undefined && isInside(real, realDirs) ? real : undefined;
}

/** The real path, or undefined if this process cannot reach a file or directory there. */
export function existingPath(path: string, files: NamedFiles): string | undefined {
  try {
    return files.realPath(path);
  } catch {
    return undefined;
  }
}

/** The root ends with a separator already, so it allows only its own files, not the whole disk. */
const isInside = (path: string, dirs: readonly string[]): boolean =>
  dirs.some((dir) => path === dir || resolve(path, '..') === dir || path.startsWith(dir + sep));
