/**
 * DescribeLogDirs 0–5 (KIP-113, KIP-827): the log directories of this broker, the replicas in them,
 * also those that are moving there, the space on their disks, and which are cordoned (KIP-1066).
 */
import { addTo } from '../../../base/group-by';
import { systemErrorCode } from '../../../base/system-error';
import type { DiskSpace } from '../../../platform/platform';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { DescribeLogDirs } from '../../../protocol/apis/describe-log-dirs';
import { Errors } from '../../../protocol/errors';
import type { LogDir } from '../../../storage/log-dir/log-dir';
import { serve } from '../../handler';
import type { Services } from '../../services';

type Request = RequestOf<typeof DescribeLogDirs>;
type Result = ResponseDraft<typeof DescribeLogDirs>['results'][number];
type Partition = Result['topics'][number]['partitions'][number];
type Filter = (topic: string, partition: number) => boolean;

export const describeLogDirs = serve({
  api: DescribeLogDirs,
  requires: { cluster: 'describe' },
  handle(request, _context, services) {
    const isRequested = filterOf(request);
    const { dirs } = services.replicas;
    return {
      errorCode: Errors.NONE,
      results: dirs.map((dir) => describe(dir, isRequested, services)),
    };
  },
});

function filterOf({ topics }: Request): Filter {
  if (topics === null) return () => true;
  const requested = new Map<string, Set<number>>();
  for (const { topic, partitions } of topics) {
    const indexes = requested.get(topic) ?? new Set();
    for (const partition of partitions) indexes.add(partition);
    requested.set(topic, indexes);
  }
  return (topic, partition) => requested.get(topic)?.has(partition) === true;
}

function describe(dir: LogDir, isRequested: Filter, services: Services): Result {
  const { path: logDir } = dir;
  const space = dir.isOffline ? undefined : spaceOf(logDir, services);
  if (space === undefined) return { errorCode: Errors.KAFKA_STORAGE_ERROR, logDir, topics: [] };
  const topics = new Map<string, Partition[]>();
  for (const partition of services.replicas.all()) {
    const { topic, index, log } = partition;
    if (log === undefined || !isRequested(topic, index)) continue;
    const future = services.replicas.futureLogOf(partition);
    const isFutureKey = future?.dir === dir;
    if (!isFutureKey && log.dir !== dir) continue;
    const { sizeInBytes: partitionSize, endOffset } = isFutureKey ? future : log;
    // The lag of a future log is relative to the current log, and that of a current log to the high
    // watermark.
    const offsetLag = Math.max((isFutureKey ? log.endOffset : log.highWatermark) - endOffset, 0);
    addTo(topics, topic, { partitionIndex: index, partitionSize, offsetLag, isFutureKey });
  }
  return {
    errorCode: Errors.NONE,
    logDir,
    topics: [...topics].map(([name, partitions]) => ({ name, partitions })),
    isCordoned: dir.isCordoned,
    totalBytes: knownSize(space.totalBytes),
    usableBytes: knownSize(space.usableBytes),
  };
}

/** Undefined if the system cannot tell, for example because the directory was deleted. */
function spaceOf(path: string, { disk, logger }: Services): DiskSpace | undefined {
  try {
    return disk.space(path);
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    logger.warn('could not read the free disk space', { path, error });
    return undefined;
  }
}

/** -1 means unknown. A disk in memory has no size. */
const knownSize = (bytes: number): number => (Number.isSafeInteger(bytes) ? bytes : -1);
