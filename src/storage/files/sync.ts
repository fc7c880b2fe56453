/** Helpers that write and sync small files, also while too many files are open. */
import type { Clock, Disk, Logger } from '../../platform/platform';
import { isTooManyOpenFiles } from '../errors';

/** How long to wait before retrying when too many files are open. */
export const TOO_MANY_OPEN_FILES_RETRY_MS = 100;

/** Replaces the contents of a file, or creates it. Does not sync it. */
export function writeFile(disk: Disk, path: string, bytes: Buffer): void {
  const file = disk.open(path, 'create');
  try {
    if (bytes.length > 0) file.write([bytes], 0);
    if (file.length() > bytes.length) file.truncate(bytes.length);
  } finally {
    file.close();
  }
}

export async function syncFile(disk: Disk, path: string): Promise<void> {
  const file = disk.open(path, 'write');
  try {
    await file.sync();
  } finally {
    file.close();
  }
}

/** A crash can leave a part of the bytes. The file's name is durable after `syncDir`. */
export async function writeAndSync(disk: Disk, path: string, bytes: Buffer): Promise<void> {
  writeFile(disk, path, bytes);
  await syncFile(disk, path);
}

/**
 * Resolves when all syncs have succeeded. Rejects only after all have ended, so that no sync of a
 * failed attempt still runs during the next one. A disk error is reported rather than a lack of
 * file descriptors.
 */
export async function awaitSyncs(syncs: readonly Promise<void>[]): Promise<void> {
  const failures: unknown[] = [];
  for (const result of await Promise.allSettled(syncs)) {
    if (result.status === 'rejected') failures.push(result.reason);
  }
  if (failures.length === 0) return;
  throw failures.find((failure) => !isTooManyOpenFiles(failure)) ?? failures[0];
}

/** Repeats `work` until enough files can be opened. If `isUrgent`, rejects instead of waiting. */
export async function retryWhileTooManyOpenFiles(
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  path: string,
  work: () => Promise<void>,
  isUrgent: () => boolean = () => false,
): Promise<void> {
  for (;;) {
    try {
      await work();
      return;
    } catch (error) {
      if (!isTooManyOpenFiles(error) || isUrgent()) throw error;
      log.recurring('warn', 'write is delayed because too many files are open', { path, error });
    }
    await clock.sleep(TOO_MANY_OPEN_FILES_RETRY_MS);
  }
}
