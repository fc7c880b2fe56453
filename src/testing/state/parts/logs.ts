/** The records in the topics of users, and what their partitions know about producers. */
import { isInternalTopic, isSystemTopic, type Offset } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { type WallMs, wallMs } from '../../../base/times';
import * as batch from '../../../protocol/records/batch';
import { buildBatch } from '../../../protocol/records/builder';
import { buildTransactionMarker } from '../../../protocol/records/control';
import { appendFetched } from '../../../replication/partition/follower-role';
import type { Partition } from '../../../replication/partition/partition';
import { ANY_CHANGE, Change } from '../../../replication/purgatory';
import { StorageError } from '../../../storage/errors';
import type { ActiveProducer, Log } from '../../../storage/log/log';
import type { ProducerStateEntry } from '../../../storage/producers/state-manager';
import type { TestCluster } from '../../cluster';
import { partitionKey } from '../broker-time';
import { topicsInUse } from '../coordinated-groups';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';

/**
 * Saved batches get producer ids that no client has. Otherwise a restored log would expect the
 * sequence number that a producer had at the time of the snapshot.
 */
const PRODUCER_ID_SHIFT = 2 ** 32;
const END_OF_TIME = wallMs(Number.MAX_SAFE_INTEGER);

export interface SavedLog {
  readonly startOffset: Offset;
  /** How far the log was compacted. Without it, the cleaner would keep tombstones for too long. */
  readonly firstDirtyOffset?: Offset | undefined;
  /** The batches of each segment. The last segment may be empty. */
  readonly segments: readonly Buffer[];
}

/** The keys are from `partitionKey`. An empty log has no entry. */
export type SavedLogs = ReadonlyMap<string, SavedLog>;

export const logsPart = (nodes: RunningNodes, cluster: TestCluster): StatePart<SavedLogs> => ({
  initial: new Map(),

  blocker() {
    const { all, image } = nodes;
    for (const { name, partitions } of image.topics()) {
      for (let index = 0; index < partitions.length; index++) {
        const isLed = all.some(({ replicas }) => replicas.get(name, index)?.isLeader);
        if (!isLed) return `${name}-${index} has no running leader`;
      }
    }
    return undefined;
  },

  restoreBlocker() {
    const busy = nodes.replicas.find(({ log }) => log && log.reportedEndOffset < log.endOffset);
    return busy && `${busy.topic}-${busy.index} is being written`;
  },

  save() {
    const nowMs = cluster.time.clock.wallMs();
    return new Map(nodes.usedTopicLogs.map((log) => [partitionKey(log), saveRecords(log, nowMs)]));
  },

  async restore(saved) {
    const inUse = topicsInUse(nodes, cluster);
    const nowMs = cluster.time.clock.wallMs();
    /** The ends of the logs whose offsets must not decrease, by `partitionKey`. */
    const ends = new Map<string, Offset>();
    const producers = new Map<string, readonly ProducerStateEntry[]>();
    const running = nodes.findTransactions(cluster.clients.runningProducers());
    const runningIds = new Set(running.map(({ producerId }) => producerId));
    cluster.clients.removedUpTo.clear();
    for (const log of nodes.usedTopicLogs) {
      const key = partitionKey(log);
      producers.set(
        key,
        [...log.producers.all()].filter(({ producerId }) => runningIds.has(producerId)),
      );
      // A producer that still waits for the followers would get an error from a new log.
      if (!inUse.has(log.topic) && log.highWatermark === log.endOffset) continue;
      ends.set(key, log.endOffset);
      cluster.clients.removedUpTo.set(key, saved.get(key)?.startOffset ?? log.endOffset);
    }
    if (cluster.memory !== undefined && saved.size > 0) freeRecords(nodes);
    replaceLogs(
      nodes,
      (replica) => !isSystemTopic(replica.topic) && !ends.has(keyOf(replica)),
      saved,
    );
    for (const replica of nodes.replicas) {
      const key = keyOf(replica);
      const endOffset = ends.get(key);
      if (endOffset !== undefined) continueLog(replica, endOffset, saved.get(key), nowMs);
      // A log that has only seen a producer's marker would reject its next sequence number.
      for (const state of producers.get(key) ?? []) {
        replica.log?.producers.put({
          ...state,
          batches: [...state.batches],
          currentTxnFirstOffset: -1,
        });
      }
    }
    if ([...saved.values()].some(({ startOffset }) => startOffset > 0)) {
      // A node that is killed loses its start offsets unless it has written a checkpoint.
      const dirs = nodes.all.flatMap(({ logs }) => logs.dirs);
      await nodes.finish(dirs.map((dir) => dir.checkpointsCleaned()));
    }
    // A follower may just have sent a Fetch with an offset of the old log. If new records arrived
    // first, the leader would think that the follower has them. So wait for that Fetch: Node.js
    // reads its sockets at least once in two turns.
    await nextTurn(cluster.time.clock);
    await nextTurn(cluster.time.clock);
  },

  *deadlines() {
    // A tombstone begins to age when it is first compacted. So pause when a compaction is due.
    const nowMs = cluster.time.clock.wallMs();
    for (const log of nodes.leaderLogs.filter(({ settings }) => settings.isCompacting)) {
      for (const { endedAtMs } of cluster.time.periodsOf(log)) {
        const dueMs = endedAtMs + log.settings.minCompactionLagMs - nowMs;
        if (dueMs > 0) yield dueMs;
      }
    }
  },

  async runDueTasks() {
    // By itself, the cleaner waits until a log has enough new records. A test writes too few.
    const forced = nodes.replicas.flatMap(({ topic, log }) =>
      log?.settings.isCompacting && !isInternalTopic(topic) ? [log] : [],
    );
    await nodes.finish(nodes.all.map(({ logs }) => logs.compactNow(forced)));
    const nowMs = cluster.time.clock.wallMs();
    for (const { log } of nodes.replicas) {
      log?.deleteOldSegments(nowMs);
      log?.removeExpiredProducers(nowMs);
    }
  },
});

/** The memory may not suffice for the old and the restored records at the same time. */
function freeRecords({ replicas }: RunningNodes): void {
  for (const { topic, log } of replicas) {
    if (log === undefined || isSystemTopic(topic) || log.sizeInBytes === 0) continue;
    log.truncateFullyAndStartAt(log.endOffset);
  }
}

const keyOf = ({ topicId, index }: Partition): string =>
  partitionKey({ topicId, partition: index });

export const isInTransaction = ({ currentTxnFirstOffset }: ActiveProducer): boolean =>
  currentTxnFirstOffset >= 0;

/** Gives the selected replicas their saved log, or else an empty one that starts at offset 0. */
export function replaceLogs(
  nodes: RunningNodes,
  isSelected: (replica: Partition) => boolean,
  logs: SavedLogs,
): void {
  // Only the leader can tell whether a partition is empty. A follower may be behind.
  const used = new Set(nodes.leaderLogs.filter(({ endOffset }) => endOffset > 0).map(partitionKey));
  for (const { replicas } of nodes.all) {
    for (const replica of [...replicas.all()].filter(isSelected)) {
      const key = keyOf(replica);
      const saved = logs.get(key);
      if (saved === undefined && !used.has(key)) continue;
      replicas.recreate(replica, (log) => saved && fillLog(log, saved));
    }
  }
}

/**
 * Leaves only the saved records in the log, and lets it continue at `endOffset` or after them. The
 * replica stays the same, so the requests that wait for it notice nothing.
 */
function continueLog(
  replica: Partition,
  endOffset: Offset,
  saved: SavedLog | undefined,
  timestampMs: WallMs,
): void {
  const { log, leaderEpoch } = replica;
  if (log === undefined) throw new StorageError(`${replica.topic}-${replica.index} is offline`);
  const { settings } = log;
  // By default, the files of deleted segments stay for a minute. They would fill the memory.
  log.updateSettings({ ...settings, fileDeleteDelayMs: 0 });
  log.truncateFullyAndStartAt(saved?.startOffset ?? endOffset);
  log.updateSettings(settings);
  if (saved !== undefined) fillLog(log, saved);
  if (log.endOffset < endOffset) {
    // A log cannot end with a gap. So it ends with a marker, which all clients skip.
    const producer = { producerId: PRODUCER_ID_SHIFT - 1, producerEpoch: 0, coordinatorEpoch: 0 };
    const marker = buildTransactionMarker({ ...producer, type: 'commit', timestampMs });
    log.appendAsFollower(segmentOf([marker], endOffset - 1, log));
    log.setHighWatermark(endOffset);
    log.removeExpiredProducers(END_OF_TIME);
  }
  if (replica.isLeader) log.startEpoch(leaderEpoch);
  replica.watchers.changed(ANY_CHANGE & ~Change.role);
}

/** The copy ends with an abort marker for each open transaction. */
function saveRecords(log: Log, nowMs: WallMs): SavedLog {
  const { startOffset, endOffset } = log;
  const segments: Buffer[] = [];
  for (let offset = startOffset; offset < endOffset; ) {
    // One read returns at most one segment.
    const read = log.readBytes(offset, { maxBytes: log.sizeInBytes });
    if (read === undefined || read.bytes.length === 0) break;
    segments.push(read.bytes);
    offset = read.nextOffset;
  }
  const markers = log
    .activeProducers()
    .filter(isInTransaction)
    .map((producer) => buildTransactionMarker({ ...producer, type: 'abort', timestampMs: nowMs }));
  const isRolled = log.positionOf(endOffset).position === 0;
  if (isRolled || markers.length > 0) segments.push(segmentOf(markers, endOffset, log));
  for (const bytes of segments) shiftProducerIds(bytes);
  return { startOffset, firstDirtyOffset: log.segments.firstDirtyOffset, segments };
}

/** `log` must be empty. */
function fillLog(log: Log, { startOffset, firstDirtyOffset, segments }: SavedLog): void {
  if (startOffset > log.startOffset) log.truncateFullyAndStartAt(startOffset);
  for (const bytes of segments) {
    log.roll();
    appendFetched(log, bytes);
  }
  if (firstDirtyOffset !== undefined) {
    log.segments.firstDirtyOffset = Math.min(firstDirtyOffset, log.segments.active.baseOffset);
  }
  log.setHighWatermark(log.endOffset);
  // The start offset can be in the middle of the first batch.
  log.increaseStartOffset(startOffset);
  // No client has the producer ids of the saved batches, so the log can expire them.
  log.removeExpiredProducers(END_OF_TIME);
}

/** A log for a coordinator that has only these records. It can replace `log`. */
export function logOfRecords(
  records: readonly { readonly key: Uint8Array; readonly value: Uint8Array | null }[],
  log: Log,
  timestamp: WallMs,
): SavedLog {
  const batches = records.map((record) => buildBatch([{ timestamp, ...record }], {}));
  return { startOffset: 0, segments: [segmentOf(batches, 0, log)] };
}

/** Joins batches of one record each, and numbers them from `baseOffset` on. */
function segmentOf(batches: readonly Buffer[], baseOffset: Offset, log: Log): Buffer {
  for (const [index, bytes] of batches.entries()) {
    batch.setBaseOffset(bytes, 0, baseOffset + index);
    batch.setLeaderEpoch(bytes, 0, log.latestEpoch ?? 0);
  }
  return Buffer.concat(batches);
}

function shiftProducerIds(bytes: Buffer): void {
  for (let at = 0; at < bytes.length; at += batch.sizeInBytes(bytes, at)) {
    if (batch.magic(bytes, at) < 2 || !batch.hasProducerId(bytes, at)) continue;
    batch.setProducerId(bytes, at, batch.producerId(bytes, at) + PRODUCER_ID_SHIFT);
  }
}
