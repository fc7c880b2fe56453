/** Flushes and closes the logs when the broker stops. */
import { deferred } from '../../base/deferred';
import { nextTurn } from '../../base/next-turn';
import type { StorageContext } from '../context';
import { ignoreStorageError } from '../errors';
import type { Log } from '../log/log';
import type { LogDir } from './log-dir';

/**
 * A changed log needs up to eight fsyncs. From this many logs on, one sync of the whole file system
 * is faster, although it also writes the files of other processes.
 */
const MANY_LOGS = 128;
/** Closing a log writes up to four small files. */
const LOGS_PER_TURN = 32;

/** Returns the directories with logs that could not be closed properly. */
export async function closeAllLogs(
  context: StorageContext,
  dirs: readonly LogDir[],
  openLogs: Iterable<Log>,
  progress: (closed: number, total: number) => void,
): Promise<ReadonlySet<LogDir>> {
  const unclean = new Set<LogDir>();
  const all = [...openLogs];
  let closed = 0;
  const onClosed = (): void => progress(++closed, all.length);
  await Promise.all(
    dirs.map(async (dir) => {
      const logs = all.filter((log) => log.dir === dir);
      if (!(await closeLogs(context, dir, logs, onClosed))) unclean.add(dir);
    }),
  );
  return unclean;
}

/** Calls `onClosed` for each log. Resolves with false if the next startup must recover one. */
async function closeLogs(
  { clock, disk }: StorageContext,
  dir: LogDir,
  logs: readonly Log[],
  onClosed: () => void,
): Promise<boolean> {
  const { promise: written, resolve: allWritten } = deferred();
  let next: Promise<boolean> | undefined;
  let previous: Promise<unknown> = written;
  // Callers share a sync only until it starts, because it may miss what they write later.
  const syncAll = (): Promise<boolean> => {
    next ??= previous.then(() => {
      next = undefined;
      return disk.syncFileSystem?.(dir.path) ?? false;
    });
    previous = next;
    return next;
  };
  const isShared = logs.length >= MANY_LOGS && disk.syncFileSystem !== undefined;
  const failures: unknown[] = [];
  const closing: Promise<void>[] = [];
  for (const log of logs) {
    const closed = log.close(isShared ? syncAll : undefined);
    closing.push(closed.catch((error: unknown) => failures.push(error)).then(onClosed));
    if (closing.length % LOGS_PER_TURN === 0) await nextTurn(clock);
  }
  if (isShared) clock.nextTurn(allWritten);
  await Promise.all(closing);
  failures.forEach(ignoreStorageError);
  return failures.length === 0;
}
