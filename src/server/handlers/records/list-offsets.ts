/**
 * ListOffsets 0–11: an offset by timestamp, or by a special one (latest −1, earliest −2, greatest
 * timestamp −3, earliest local −4, latest tiered −5, earliest pending upload −6). There is no
 * tiered storage, so −5 and −6 find nothing, as on a Kafka without it. Version 0 returns start
 * offsets of segments.
 */
import type { Offset } from '../../../base/ids';
import { SerialQueue } from '../../../base/serial-queue';
import { whenReady } from '../../../base/when-ready';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { ListOffsets } from '../../../protocol/apis/list-offsets';
import { Errors } from '../../../protocol/errors';
import { lastOffset, toTimestamp64 } from '../../../protocol/records/batch';
import { loadForSearch } from '../../../storage/log/load';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../../../storage/log/log';
import { findRecordTask } from '../../../storage/log/read';
import type { RecordSearch } from '../../../storage/log/types';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import type { Services } from '../../services';
import { mapPartitionsInTurns } from '../../turns';

type Request = RequestOf<typeof ListOffsets>;
type Partition = Request['topics'][number]['partitions'][number];
type Found = ResponseDraft<typeof ListOffsets>['topics'][number]['partitions'][number];

/** A search that reached a large batch. The worker thread finds the offset and the timestamp. */
interface Unfinished {
  readonly response: Found;
  readonly unfinished: RecordSearch;
}

/** The first version that supports each special timestamp. */
const SINCE: ReadonlyMap<number, number> = new Map([
  [LATEST_TIMESTAMP, 1],
  [EARLIEST_TIMESTAMP, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL_TIMESTAMP, 8],
  [LATEST_TIERED_TIMESTAMP, 9],
  [EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11],
]);

const CONSUMER = -1;
const DEBUGGING_CONSUMER = -2;

export const listOffsets = serve({
  api: ListOffsets,
  checks: { 'DESCRIBE on the topic': 'TOPIC_AUTHORIZATION_FAILED for the topic' },
  handle(request, context, services) {
    const isDuplicate = duplicatesIn(request);
    const tasks = new SerialQueue();
    const topics = mapPartitionsInTurns(request.topics, services.clock, (name, partition) => {
      if (!context.session.isAllowed('describe', { type: 'topic', name })) {
        return none(partition, Errors.TOPIC_AUTHORIZATION_FAILED);
      }
      const isRepeated = isDuplicate.get(name)?.get(partition.partitionIndex) === true;
      if (isRepeated) return none(partition, Errors.INVALID_REQUEST);
      if (context.apiVersion === 0) return findSegments(name, partition, request, services);
      const search = (from: Offset) => find(name, partition, from, request, context, services);
      return whenReady(load(name, partition, services), () => {
        const found = search(0);
        if (!('unfinished' in found)) return found;
        // The batch is read again when it is its turn, so that only one is in memory.
        return tasks.run(() => findOnWorker(name, partition, search, services));
      });
    });
    return whenReady(topics, (topics) => ({ topics }));
  },
});

/** Returns a promise if the search would wait for the disk. */
function load(topic: string, requested: Partition, { replicas, disk }: Services) {
  if (requested.timestamp < 0n || !disk.hasPageCache) return undefined;
  const log = replicas.get(topic, requested.partitionIndex)?.log;
  return log && loadForSearch(log, Number(requested.timestamp));
}

function find(
  topic: string,
  requested: Partition,
  from: Offset,
  request: Request,
  { apiVersion }: RequestContext,
  { replicas }: Services,
): Found | Unfinished {
  const timestamp = Number(requested.timestamp);
  if (timestamp < 0 && !((SINCE.get(timestamp) ?? Infinity) <= apiVersion)) {
    return none(requested, Errors.UNSUPPORTED_VERSION);
  }
  const partition = replicas.get(topic, requested.partitionIndex);
  if (partition === undefined)
    return none(requested, replicas.missingPartitionError(topic, requested.partitionIndex));
  const isolation = request.isolationLevel === 1 ? 'last-stable' : 'high-watermark';
  const found = partition.offsetForTimestamp(
    timestamp,
    request.replicaId === CONSUMER ? isolation : undefined,
    {
      leaderEpoch: requested.currentLeaderEpoch,
      isLeaderRequired: request.replicaId !== DEBUGGING_CONSUMER,
    },
    from,
  );
  if (found.kind === 'rejected') {
    // Clients before version 5 do not know OFFSET_NOT_AVAILABLE.
    const isUnknown = found.errorCode === Errors.OFFSET_NOT_AVAILABLE && apiVersion < 5;
    return none(requested, isUnknown ? Errors.LEADER_NOT_AVAILABLE : found.errorCode);
  }
  if (found.value === undefined) return none(requested, Errors.NONE);
  const { unfinished } = found.value;
  const response = {
    partitionIndex: requested.partitionIndex,
    errorCode: Errors.NONE,
    timestamp: toTimestamp64(found.value.timestamp),
    offset: found.value.offset,
    leaderEpoch: apiVersion >= 4 ? found.value.leaderEpoch : -1,
  };
  return unfinished === undefined ? response : { response, unfinished };
}

/** Searches like `find`, and reads large batches on a worker thread. */
async function findOnWorker(
  topic: string,
  requested: Partition,
  search: (from: Offset) => Found | Unfinished,
  { offload, logger }: Services,
): Promise<Found> {
  for (let from = 0; ; ) {
    const found = search(from);
    if (!('unfinished' in found)) return found;
    const record = await offload.run(findRecordTask, found.unfinished);
    if (record === 'too-large') {
      const fields = { topic, fix: 'raise max.decompressed.message.bytes of the topic' };
      logger.warnOncePerMinute('a stored record is too large to search by time', fields, topic);
      return none(requested, Errors.INVALID_RECORD);
    }
    if (record !== undefined) {
      return {
        ...found.response,
        offset: record.offset,
        timestamp: toTimestamp64(record.timestamp),
      };
    }
    // The matching records of the batch are before the start of the log.
    if (Number(requested.timestamp) === MAX_TIMESTAMP) return none(requested, Errors.NONE);
    from = lastOffset(found.unfinished.bytes, 0) + 1;
  }
}

function findSegments(
  topic: string,
  requested: Partition,
  { replicaId }: Request,
  { replicas }: Services,
) {
  const { partitionIndex } = requested;
  const partition = replicas.get(topic, partitionIndex);
  if (partition === undefined) {
    return none(requested, replicas.missingPartitionError(topic, partitionIndex));
  }
  const found = partition.segmentOffsets(Number(requested.timestamp), replicaId === CONSUMER, {
    leaderEpoch: -1,
    isLeaderRequired: replicaId !== DEBUGGING_CONSUMER,
  });
  if (found.kind === 'rejected') return none(requested, found.errorCode);
  const oldStyleOffsets = found.value.slice(0, Math.max(0, requested.maxNumOffsets));
  return { partitionIndex, errorCode: Errors.NONE, oldStyleOffsets };
}

const none = ({ partitionIndex }: Partition, errorCode: number) => ({
  partitionIndex,
  errorCode,
  oldStyleOffsets: [],
  timestamp: -1n,
  offset: -1,
});

/** By topic and partition: whether the request names it more than once. */
function duplicatesIn(request: Request): ReadonlyMap<string, ReadonlyMap<number, boolean>> {
  const byTopic = new Map<string, Map<number, boolean>>();
  for (const { name, partitions } of request.topics) {
    const seen = byTopic.get(name) ?? new Map<number, boolean>();
    byTopic.set(name, seen);
    for (const { partitionIndex } of partitions) seen.set(partitionIndex, seen.has(partitionIndex));
  }
  return byTopic;
}
