/** Locks and opens the log directories of a node, and decides whether it can work with them. */
import { OperatorError } from '../base/operator-error';
import { systemErrorCode } from '../base/system-error';
import type { Platform } from '../platform/platform';
import type { Settings } from '../settings/settings';
import { StorageError } from '../storage/errors';
import type { LoadProgress, LogManager } from '../storage/log-manager';
import { checkDirIdentities } from './format/log-dirs';

const PROGRESS_INTERVAL_MS = 2_000;
const UNWRITABLE_CODES = ['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'ENOENT'];
const FULL_OR_BROKEN_DISK_CODES = ['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO', 'EROFS'];

export type UsedDirs = Pick<LogManager, 'dirs' | 'replicaDirs'>;

/** Omits `emptyDirs`. Returns the id of the cluster that the directories belong to. */
export async function openLogs(
  { clock, disk, log }: Platform,
  settings: Settings,
  logs: LogManager,
  metadataDir: string,
  emptyDirs: readonly string[],
): Promise<string> {
  const assertDirsUsable = (): void => {
    const failure = fatalDiskFailure(settings, logs, metadataDir);
    if (failure !== undefined) throw failure;
  };
  logs.lock(emptyDirs);
  assertDirsUsable();
  const online = logs.dirs.flatMap(({ path, isOffline }) => (isOffline ? [] : [path]));
  const clusterId = checkDirIdentities(disk, settings, metadataDir, online);
  let loggedAtMs = clock.monotonicMs();
  await logs.open(({ logsOpened, logsTotal, bytesScanned }: LoadProgress) => {
    const nowMs = clock.monotonicMs();
    if (nowMs - loggedAtMs < PROGRESS_INTERVAL_MS) return;
    loggedAtMs = nowMs;
    log.info('opening logs', { logsOpened, logsTotal, bytesScanned });
  });
  assertDirsUsable();
  return clusterId;
}

/**
 * As in Kafka, a node cannot work without its metadata log, nor a broker without a directory for
 * replicas. Returns the error for the operator, or undefined if the node can continue.
 */
export function fatalDiskFailure(
  settings: Settings,
  { dirs, replicaDirs }: UsedDirs,
  metadataDir: string,
): StorageError | undefined {
  const hasNoDir = settings.hasRole('broker') && replicaDirs.every((one) => one.isOffline);
  const failed = dirs.filter(
    ({ path, isOffline }) => isOffline && (hasNoDir || path === metadataDir),
  );
  if (failed.length === 0) return undefined;
  const paths = failed.map(({ path }) => path).join(' and ');
  const reasons = failed.map(({ failure }) => failure?.message.replace(/\.$/, '')).join('; ');
  const codes = failed.map(({ failure }) => systemErrorCode(failure?.cause));
  const advice = FULL_OR_BROKEN_DISK_CODES.some((code) => codes.includes(code))
    ? ' Free up space on the disk or repair it, then start the node again.'
    : '';
  const message = `This node cannot work without ${paths}: ${reasons}.${advice}`;
  return new StorageError(message, { cause: failed[0]?.failure });
}

/** Returns undefined unless `cause` shows that one of `dirs` cannot be created or written to. */
export function explainUnwritableDir(dirs: readonly string[], cause: unknown): Error | undefined {
  const { code = '', syscall, path, message } = cause as NodeJS.ErrnoException;
  // A node also reads other files, and `mkdir` can fail for a parent of a directory.
  const isAboutDir = syscall === 'mkdir' || dirs.some((dir) => path?.startsWith(dir));
  if (!isAboutDir || !UNWRITABLE_CODES.includes(code)) return undefined;
  return new OperatorError(
    ({ formatName }) =>
      `Cannot write to the data directory: ${message}. Make it writable, or choose another with ` +
      `${formatName('dataDir')}. If a setting like log.dirs names it, change that.`,
    { cause },
  );
}
