/**
 * The part of the state that is in the logs of the users' topics: their records, and what they know
 * about producers. A restore changes all replicas directly, because replication cannot express it.
 */
import { isInternalTopic, isSystemTopic, type Offset } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { type WallMs, wallMs } from '../../../base/times';
import type { TestableNode } from '../../../broker/testable-node';
import * as batch from '../../../protocol/records/batch';
import { buildBatch } from '../../../protocol/records/builder';
import { buildTransactionMarker } from '../../../protocol/records/control';
import { appendFetched } from '../../../replication/partition/follower-role';
import type { Partition } from '../../../replication/partition/partition';
import { ANY_CHANGE, Change } from '../../../replication/purgatory';
import { StorageError } from '../../../storage/errors';
import type { ActiveProducer, Log } from '../../../storage/log/log';
import type { ProducerStateEntry } from '../../../storage/producers/state-manager';
import { toPartitionName } from '../../../tools/admin/cluster-client';
import type { TestCluster } from '../../cluster';
import { toPartitionKey } from '../broker-time';
import { findReadersByTopic } from '../coordinated-groups';
import type { StatePart } from '../part';
import type { Blocker, RunningNodes } from '../running-nodes';

/**
 * Saved batches get producer ids that no client has. Otherwise a restored log would expect the
 * sequence number that a producer had at the time of the snapshot.
 */
const PRODUCER_ID_SHIFT = 2 ** 32;
/** The producer of the marker that ends a gap. Neither a client nor a saved batch has its id. */
const GAP_PRODUCER = { producerId: PRODUCER_ID_SHIFT - 1, producerEpoch: 0, coordinatorEpoch: 0 };
/** The `currentTxnFirstOffset` of a producer without an open transaction. */
const NO_TRANSACTION = -1;
/** Older formats of batches have no producer id. */
const MIN_MAGIC_WITH_PRODUCER = 2;
/** At this time, every producer of a log has expired. */
const END_OF_TIME = wallMs(Number.MAX_SAFE_INTEGER);

export interface SavedLog {
  readonly startOffset: Offset;
  /** How far the log was compacted. Without it, the cleaner would keep tombstones for too long. */
  readonly firstDirtyOffset?: Offset | undefined;
  /** The batches of each segment. The last segment may be empty. */
  readonly segments: readonly Buffer[];
}

/** The logs by `toPartitionKey`. One that was never written to has no entry. */
export type SavedLogs = ReadonlyMap<string, SavedLog>;

/**
 * Saves and restores the logs, and runs retention and compaction when time passes. The offsets of a
 * log that is in use continue after a restore. Every other log is replaced with a new one.
 */
export class LogsPart implements StatePart<SavedLogs> {
  readonly initial: SavedLogs = new Map();

  constructor(
    private readonly nodes: RunningNodes,
    private readonly cluster: TestCluster,
  ) {}

  findBlocker(): Blocker {
    const { brokers, image } = this.nodes;
    for (const { name: topic, partitions } of image.topics()) {
      for (let partition = 0; partition < partitions.length; partition++) {
        const isLeader = ({ replicas }: TestableNode) => replicas.get(topic, partition)?.isLeader;
        if (brokers.some(isLeader)) continue;
        const name = toPartitionName({ topic, partition });
        const cutOffLeader = this.cluster.runningBrokers.find(isLeader);
        if (cutOffLeader === undefined) return `${name} has no running leader`;
        return `a network partition has cut off node ${cutOffLeader.nodeId}, the leader of ${name}`;
      }
    }

    // Above a new leader's old high watermark, records look like pending writes, and do not expire.
    const newLeader = this.nodes.replicas.find(
      ({ log, leaderState }) =>
        log && leaderState && log.highWatermark < leaderState.epochStartOffset,
    );
    return newLeader && `the new leader of ${formatReplica(newLeader)} waits for its followers`;
  }

  findRestoreBlocker(): Blocker {
    const replica = this.nodes.replicas.find(
      ({ log }) => log !== undefined && log.reportedEndOffset < log.endOffset,
    );
    return replica && `${formatReplica(replica)} is being written`;
  }

  save(): SavedLogs {
    const nowMs = this.cluster.time.clock.wallMs();
    return new Map(
      this.nodes.usedTopicLogs.map((log) => [toPartitionKey(log), saveLog(log, nowMs)]),
    );
  }

  async restore(savedLogs: SavedLogs): Promise<void> {
    this.#restoreReplicas(savedLogs);

    if ([...savedLogs.values()].some(({ startOffset }) => startOffset > 0)) {
      // A node that is killed loses its start offsets unless it has written a checkpoint.
      const dirs = this.nodes.brokers.flatMap(({ logs }) => logs.dirs);
      await this.nodes.waitForTasks(dirs.map((dir) => dir.checkpointsCleaned()));
    }

    // A follower may just have sent a Fetch with an offset of the old log. If new records arrived
    // first, the leader would think that the follower has them. So wait for that Fetch: Node.js
    // reads its sockets at least once in two turns.
    await nextTurn(this.cluster.time.clock);
    await nextTurn(this.cluster.time.clock);
  }

  *listDeadlines(): Iterable<number> {
    // A tombstone begins to age when it is first compacted. So pause when a compaction is due.
    const { time } = this.cluster;
    const nowMs = time.clock.wallMs();
    for (const log of this.nodes.leaderLogs.filter(({ settings }) => settings.isCompacting)) {
      for (const { endedAtMs } of time.listPeriods(log)) {
        const dueInMs = endedAtMs + log.settings.minCompactionLagMs - nowMs;
        if (dueInMs > 0) yield dueInMs;
      }
    }
  }

  async runDueTasks(): Promise<void> {
    const { nodes } = this;
    // By itself, the cleaner waits until a log has enough new records. A test writes too few.
    const logsToCompact: Log[] = [];
    for (const { topic, log } of nodes.replicas) {
      if (log?.settings.isCompacting && !isInternalTopic(topic)) logsToCompact.push(log);
    }
    await nodes.waitForTasks(nodes.brokers.map(({ logs }) => logs.compactNow(logsToCompact)));

    const nowMs = this.cluster.time.clock.wallMs();
    for (const { log } of nodes.replicas) {
      log?.deleteOldSegments(nowMs);
      log?.removeExpiredProducers(nowMs);
    }
  }

  #restoreReplicas(savedLogs: SavedLogs): void {
    const { clients, memory, time } = this.cluster;
    // What running clients depend on must be read before any log changes.
    const keptEndOffsets = this.#findEndOffsetsToKeep();
    clients.forgetStoppedProducers();
    const producersByLog = this.#findRunningProducers();

    const startOffsets = new Map<string, Offset>();
    for (const [key, endOffset] of keptEndOffsets) {
      startOffsets.set(key, savedLogs.get(key)?.startOffset ?? endOffset);
    }
    clients.skipRecordsBefore(startOffsets);

    if (memory !== undefined && savedLogs.size > 0) freeRecords(this.nodes);
    const needsNewLog = (replica: Partition) =>
      !isSystemTopic(replica.topic) && !keptEndOffsets.has(toReplicaKey(replica));
    replaceLogs(this.nodes, needsNewLog, savedLogs);

    const nowMs = time.clock.wallMs();
    for (const replica of this.nodes.replicas) {
      const key = toReplicaKey(replica);
      const endOffset = keptEndOffsets.get(key);
      if (endOffset !== undefined) continueLog(replica, endOffset, savedLogs.get(key), nowMs);
      restoreSequences(replica, producersByLog.get(key) ?? []);
    }
  }

  /** Returns the ends of the logs whose offsets must not decrease, by `toPartitionKey`. */
  #findEndOffsetsToKeep(): Map<string, Offset> {
    const readersByTopic = findReadersByTopic(this.nodes, this.cluster);
    const endOffsets = new Map<string, Offset>();
    for (const log of this.nodes.usedTopicLogs) {
      // A producer that still waits for the followers would get an error from a new log.
      const isReplicating = log.highWatermark !== log.endOffset;
      if (isReplicating || readersByTopic.has(log.topic)) {
        endOffsets.set(toPartitionKey(log), log.endOffset);
      }
    }
    return endOffsets;
  }

  /** Returns what each log knows about the running transactional producers, by `toPartitionKey`. */
  #findRunningProducers(): Map<string, ProducerStateEntry[]> {
    const transactions = this.nodes.findTransactions(this.cluster.clients.listRunningProducers());
    const runningIds = new Set(transactions.map(({ producerId }) => producerId));
    const producersByLog = new Map<string, ProducerStateEntry[]>();
    for (const log of this.nodes.usedTopicLogs) {
      const producers = [...log.producers.all()].filter(({ producerId }) =>
        runningIds.has(producerId),
      );
      producersByLog.set(toPartitionKey(log), producers);
    }
    return producersByLog;
  }
}

/**
 * Restores the sequence numbers of the running producers. Otherwise the log could learn of a
 * producer from a transaction marker alone, and would then reject its next batch.
 */
function restoreSequences({ log }: Partition, producers: readonly ProducerStateEntry[]): void {
  for (const producer of producers) {
    const batches = [...producer.batches];
    // An open transaction would block the consumers of the next test.
    log?.producers.put({ ...producer, batches, currentTxnFirstOffset: NO_TRANSACTION });
  }
}

/** Empties the users' logs, because the old and the restored records may not both fit in memory. */
function freeRecords({ replicas }: RunningNodes): void {
  for (const { topic, log } of replicas) {
    if (log === undefined || isSystemTopic(topic) || log.sizeInBytes === 0) continue;
    log.truncateFullyAndStartAt(log.endOffset);
  }
}

/** Returns the name of a replica's partition, such as `orders-0`. */
export function formatReplica({ topic, index }: Partition): string {
  return toPartitionName({ topic, partition: index });
}

function toReplicaKey({ topicId, index }: Partition): string {
  return toPartitionKey({ topicId, partition: index });
}

/** Whether the producer has an open transaction in the log that this entry comes from. */
export function isInTransaction({ currentTxnFirstOffset }: ActiveProducer): boolean {
  return currentTxnFirstOffset > NO_TRANSACTION;
}

/** Gives the selected replicas their saved log, or else an empty one that starts at offset 0. */
export function replaceLogs(
  nodes: RunningNodes,
  isSelected: (replica: Partition) => boolean,
  savedLogs: SavedLogs,
): void {
  // Only the leader can tell whether a partition is empty. A follower may be behind.
  const usedLogs = nodes.leaderLogs.filter(({ endOffset }) => endOffset > 0);
  const usedKeys = new Set(usedLogs.map(toPartitionKey));
  for (const { replicas } of nodes.brokers) {
    for (const replica of [...replicas.all()].filter(isSelected)) {
      const key = toReplicaKey(replica);
      const savedLog = savedLogs.get(key);
      if (savedLog === undefined && !usedKeys.has(key)) continue;
      replicas.recreate(replica, (log) => {
        if (savedLog !== undefined) fillLog(log, savedLog);
      });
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
  savedLog: SavedLog | undefined,
  timestampMs: WallMs,
): void {
  const { log, leaderEpoch } = replica;
  if (log === undefined) throw new StorageError(`${formatReplica(replica)} is offline`);

  const { settings } = log;
  // By default, the files of deleted segments stay for a minute. They would fill the memory.
  log.updateSettings({ ...settings, fileDeleteDelayMs: 0 });
  log.truncateFullyAndStartAt(savedLog?.startOffset ?? endOffset);
  log.updateSettings(settings);

  if (savedLog !== undefined) fillLog(log, savedLog);
  if (log.endOffset < endOffset) appendGap(log, endOffset, timestampMs);
  if (replica.isLeader) log.startEpoch(leaderEpoch);
  // The waiting requests must look at the log again, but the replica keeps its role.
  replica.watchers.changed(ANY_CHANGE & ~Change.role);
}

/**
 * Extends a log to `endOffset` with a gap and then a transaction marker. Most clients skip the
 * marker, but kafka-go 0.4.51 and kafka-python 2.0.2 deliver it as a message. An empty batch in its
 * place crashes that kafka-python.
 */
function appendGap(log: Log, endOffset: Offset, timestampMs: WallMs): void {
  const marker = buildTransactionMarker({ ...GAP_PRODUCER, type: 'commit', timestampMs });
  log.appendAsFollower(buildSegment([marker], endOffset - 1, log));
  log.setHighWatermark(endOffset);
  log.removeExpiredProducers(END_OF_TIME);
}

/** Copies a log. The copy ends with an abort marker for each open transaction. */
function saveLog(log: Log, nowMs: WallMs): SavedLog {
  const { startOffset, endOffset } = log;
  const segments: Buffer[] = [];
  let offset = startOffset;
  while (offset < endOffset) {
    // One read returns at most one segment, as a copy that `shiftProducerIds` may change.
    const segment = log.readBytes(offset, { maxBytes: log.sizeInBytes });
    if (segment === undefined || segment.bytes.length === 0) break;
    segments.push(segment.bytes);
    offset = segment.nextOffset;
  }

  const markers = log
    .activeProducers()
    .filter(isInTransaction)
    .map((producer) => buildTransactionMarker({ ...producer, type: 'abort', timestampMs: nowMs }));
  // An empty active segment is saved too, so that the one before it is restored as closed.
  const isActiveSegmentEmpty = log.positionOf(endOffset).position === 0;
  if (isActiveSegmentEmpty || markers.length > 0) {
    segments.push(buildSegment(markers, endOffset, log));
  }

  for (const bytes of segments) shiftProducerIds(bytes);
  return { startOffset, firstDirtyOffset: log.segments.firstDirtyOffset, segments };
}

/** Appends the saved segments to `log`, which must be empty. */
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

/** Builds a replacement for the log of a coordinator, with only these records in it. */
export function buildSavedLog(
  records: readonly { readonly key: Uint8Array; readonly value: Uint8Array | null }[],
  log: Log,
  timestamp: WallMs,
): SavedLog {
  const batches = records.map((record) => buildBatch([{ timestamp, ...record }], {}));
  return { startOffset: 0, segments: [buildSegment(batches, 0, log)] };
}

/** Joins batches of one record each, and numbers them from `baseOffset` on. */
function buildSegment(batches: readonly Buffer[], baseOffset: Offset, log: Log): Buffer {
  for (const [index, bytes] of batches.entries()) {
    batch.setBaseOffset(bytes, 0, baseOffset + index);
    batch.setLeaderEpoch(bytes, 0, log.latestEpoch ?? 0);
  }
  return Buffer.concat(batches);
}

function shiftProducerIds(bytes: Buffer): void {
  for (let position = 0; position < bytes.length; position += batch.sizeInBytes(bytes, position)) {
    if (batch.magic(bytes, position) < MIN_MAGIC_WITH_PRODUCER) continue;
    if (!batch.hasProducerId(bytes, position)) continue;
    batch.setProducerId(bytes, position, batch.producerId(bytes, position) + PRODUCER_ID_SHIFT);
  }
}
