/** `cordoned.log.dirs`: the log directories that get no new replicas (KIP-1066). */
import { resolve } from 'node:path';

const ALL = '*';

/** `path` is an absolute path on `disk`. */
export const isCordoned = (
  cordoned: readonly string[],
  path: string,
  disk: { resolve(path: string): string },
): boolean => cordoned.some((entry) => entry === ALL || disk.resolve(entry) === path);

/** Why the value is inconsistent with `log.dirs`; undefined if it is valid. */
export function cordonProblem(
  cordoned: readonly string[],
  dirs: readonly string[],
): string | undefined {
  if (cordoned.includes(ALL)) {
    return cordoned.length === 1
      ? undefined
      : 'cordoned.log.dirs cannot have both * and directories.';
  }
  const missing = cordoned.filter((entry) => !dirs.some((one) => resolve(one) === resolve(entry)));
  if (missing.length === 0) return undefined;
  return `cordoned.log.dirs contains ${missing.join(', ')}: list only directories of log.dirs.`;
}
