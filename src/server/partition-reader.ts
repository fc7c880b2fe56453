/**
 * Reads the partitions of one request within its limits, and waits if there is not enough to
 * return. It checks the ACLs. Sessions and the response are left to the handler.
 */
import { type BrokerEpoch, type NodeId, ZERO_UUID } from '../base/ids';
import { int64ToNumber } from '../base/int64';
import { Errors } from '../protocol/errors';
import type { FetchRequestPartition, FetchSessionWatch } from '../replication/fetch-session-cache';
import type { Partition } from '../replication/partition/partition';
import { failedRead, type PartitionRead, type ReadRequest } from '../replication/partition/reads';
import {
  ANY_CHANGE,
  Change,
  type Changes,
  type DelayedOperation,
  type Watchers,
} from '../replication/purgatory';
import { CLUSTER } from '../security/authorizer/operations';
import { estimateRead, loadForRead } from '../storage/log/load';
import type { RequestContext } from './context';
import type { Services } from './services';

/** The replica id of consumers. Followers send their node id, tools for debugging -2. */
export const CONSUMER = -1;
/**
 * Finding the batches of many partitions delays other clients. After this many partitions and this
 * time, a response that has records counts as full. The next request gets the others (KIP-74).
 */
const ALWAYS_READ = 500;
const MAX_READ_MS = 10;
/** A request may load this much from the disk, even if its response is smaller. */
const MIN_LOAD_BYTES = 8 * 1024 * 1024;
/** Visiting more partitions twice would make the turn too long. */
const MAX_LOADED_PARTITIONS = 5000;

interface ReadOptions extends Pick<ReadRequest, 'upTo' | 'isLeaderRequired'> {
  readonly replicaId: NodeId;
  /** The epoch of a follower; -1 = not given. */
  readonly brokerEpoch: BrokerEpoch;
  /** Both count the bytes of all partitions together. */
  readonly minBytes: number;
  readonly maxBytes: number;
  /** If so, a topic without a name is one whose id is unknown. */
  readonly usesTopicIds: boolean;
  /** Whether the first batch of each partition may exceed the limits, not only the very first. */
  readonly isOneBatchOfEach: boolean;
  /** Runs before a consumer reads a partition. If it returns a result, nothing is read. */
  readonly redirect:
    | ((partition: Partition, wanted: FetchRequestPartition) => PartitionRead | undefined)
    | undefined;
}

export class PartitionReader {
  /** The partitions that were read last, and the results at the same indexes. */
  partitions: readonly FetchRequestPartition[] = [];
  reads: readonly PartitionRead[] = [];
  readonly isForFollower: boolean;
  readonly #maxBytes: number;
  readonly #minBytes: number;
  #hasWaited = false;
  /** `load` has not looked at the partitions from this index on. */
  #loadedCount = Number.POSITIVE_INFINITY;
  #allowedTopics: Map<string, boolean> | undefined;

  constructor(
    private readonly context: RequestContext,
    private readonly services: Services,
    readonly options: ReadOptions,
  ) {
    this.isForFollower = options.replicaId >= 0;
    const quotaBytes = this.isForFollower ? undefined : services.quotas?.maxFetchBytes(context);
    const limit = services.settings.get('fetch.max.bytes');
    this.#maxBytes = Math.min(options.maxBytes, limit, quotaBytes ?? limit);
    this.#minBytes = Math.min(options.minBytes, this.#maxBytes);
  }

  /**
   * Call it before `read`. Returns a promise if that would wait for the disk. It stops after enough
   * partitions to fill the response twice, because their sizes are estimates.
   */
  load(partitions: readonly FetchRequestPartition[]): Promise<unknown> | undefined {
    let remainingBytes = Math.max(2 * this.#maxBytes, MIN_LOAD_BYTES);
    let loads: Promise<unknown>[] | undefined;
    let index = 0;
    const count = Math.min(partitions.length, MAX_LOADED_PARTITIONS);
    for (; index < count && remainingBytes > 0; index++) {
      const wanted = partitions[index] as FetchRequestPartition;
      const partition = this.find(wanted);
      const log = typeof partition === 'number' ? undefined : partition.log;
      if (log === undefined) continue;
      const from = int64ToNumber(wanted.fetchOffset);
      const maxBytes = Math.max(0, Math.min(wanted.maxBytes, this.#maxBytes));
      if (partitions.length > 1) remainingBytes -= Math.min(maxBytes, estimateRead(log, from));
      const loading = loadForRead(log, from, maxBytes);
      if (loading === undefined) continue;
      loads ??= [];
      loads.push(loading);
    }
    this.#loadedCount = index < partitions.length ? index : Number.POSITIVE_INFINITY;
    return loads && Promise.all(loads);
  }

  /** The caller must release the slices of the results, unless it calls `wait`. */
  read(partitions: readonly FetchRequestPartition[]): void {
    let remainingBytes = this.#maxBytes;
    let isFirst = true;
    this.partitions = partitions;
    const { clock } = this.services;
    const untilMs = partitions.length > ALWAYS_READ ? clock.preciseMs() + MAX_READ_MS : 0;
    this.reads = partitions.map((wanted, index) => {
      const mayStop = remainingBytes > 0 && remainingBytes < this.#maxBytes;
      const isLate = mayStop && index >= ALWAYS_READ && clock.preciseMs() >= untilMs;
      if (isLate || (mayStop && index >= this.#loadedCount)) {
        remainingBytes = 0;
        isFirst = false;
      }
      const read = this.#readOne(wanted, Math.min(remainingBytes, wanted.maxBytes), isFirst);
      remainingBytes = Math.max(0, remainingBytes - read.sizeInBytes);
      // The first batch is returned even if it exceeds the limits (KIP-74).
      if (read.sizeInBytes > 0) isFirst = this.options.isOneBatchOfEach && remainingBytes > 0;
      return read;
    });
  }

  #readOne(
    wanted: FetchRequestPartition,
    maxBytes: number,
    isAtLeastOneBatch: boolean,
  ): PartitionRead {
    const partition = this.find(wanted);
    if (typeof partition === 'number') return failedRead(partition);
    const read = {
      fetchOffset: this.#offsetOf(partition, wanted),
      leaderEpoch: wanted.currentLeaderEpoch,
      lastFetchedEpoch: wanted.lastFetchedEpoch,
      isLeaderRequired: this.options.isLeaderRequired,
      maxBytes,
      isAtLeastOneBatch,
      upTo: this.options.upTo,
      startOffset: wanted.logStartOffset,
      brokerEpoch: this.options.brokerEpoch,
      isFirstRead: !this.#hasWaited,
    };
    if (this.isForFollower) return partition.readForFollower(this.options.replicaId, read);
    return this.options.redirect?.(partition, wanted) ?? partition.read(read);
  }

  /** Offsets that a test's reset has removed count as a compaction gap, not as out of range. */
  #offsetOf({ log }: Partition, { fetchOffset }: FetchRequestPartition): bigint {
    const firstOffset = (log && this.context.session.removedUpTo?.(log)) ?? 0;
    const isInGap = firstOffset > 0 && fetchOffset >= 0n && fetchOffset < firstOffset;
    return isInGap ? BigInt(firstOffset) : fetchOffset;
  }

  /** The partition, or an error code if this broker does not have it. */
  find({ topic, topicId, partition: index }: FetchRequestPartition): Partition | number {
    const { replicas } = this.services;
    const isUnknownId = topic === '' && this.options.usesTopicIds;
    // The ACL of a consumer needs the name. That of a follower does not, so it comes first.
    const needsAcl = !isUnknownId || this.isForFollower;
    if (needsAcl && !this.#isAllowed(topic)) return Errors.TOPIC_AUTHORIZATION_FAILED;
    if (isUnknownId) return Errors.UNKNOWN_TOPIC_ID;
    const partition = replicas.get(topic, index);
    if (partition === undefined) return replicas.missingPartitionError(topic, index);
    if (topicId !== ZERO_UUID && partition.topicId !== topicId) return Errors.INCONSISTENT_TOPIC_ID;
    return partition;
  }

  /** Checks the ACLs of each topic once per request. */
  #isAllowed(topic: string): boolean {
    const { session } = this.context;
    if (session.authorizer === undefined) return true;
    this.#allowedTopics ??= new Map();
    let isAllowed = this.#allowedTopics.get(topic);
    if (isAllowed === undefined) {
      isAllowed = this.isForFollower
        ? session.isAllowed('clusterAction', CLUSTER)
        : session.isAllowed('read', { type: 'topic', name: topic });
      this.#allowedTopics.set(topic, isAllowed);
    }
    return isAllowed;
  }

  /** Whether to respond immediately. `hasIdle`: readable partitions were left out of the read. */
  hasEnough(hasIdle: boolean): boolean {
    let bytes = 0;
    let isAnyReadable = hasIdle;
    for (const read of this.reads) {
      bytes += read.sizeInBytes;
      if (read.divergingEpoch !== undefined) return true;
      if (read.errorCode === Errors.NONE) isAnyReadable = true;
      // Like Kafka, wait despite partitions that do not exist or that the client may not read, but
      // report other errors immediately.
      else if (!isUnavailable(read.errorCode)) return true;
    }
    if (!isAnyReadable || bytes >= this.#minBytes) return true;
    return bytes > 0 && this.#hasEnoughWithLargeBatch();
  }

  /**
   * Kafka's first read counts a batch that exceeds its partition's limit in full, and fills the
   * other limits with parts of batches. While a fetch waits, only the limits count.
   */
  #hasEnoughWithLargeBatch(): boolean {
    const sizeAt = (index: number) => this.reads[index]?.sizeInBytes ?? 0;
    if (this.partitions.every(({ maxBytes }, index) => sizeAt(index) <= maxBytes)) return false;
    let bytes = 0;
    for (const [index, wanted] of this.partitions.entries()) {
      const partition = sizeAt(index) > 0 ? this.find(wanted) : undefined;
      if (typeof partition !== 'object') continue;
      bytes += Math.max(sizeAt(index), this.#availableBytes(partition, wanted)());
    }
    return bytes >= this.#minBytes;
  }

  /**
   * Drops the results, and calls `done` when there is enough to read or `maxWaitMs` is over. It
   * does not call it if the client disconnects. `watch` is that of the fetch session, if any.
   */
  wait(maxWaitMs: number, watch: FetchSessionWatch | undefined, done: () => void): void {
    const waitMs = this.#limited(maxWaitMs);
    for (const read of this.reads) read.slice?.release();
    this.reads = [];
    const operation = this.services.purgatory.newOperation(this.#minBytes, waitMs, () => {
      removeCloseCallback();
      this.#hasWaited = true;
      done();
    });
    const removeCloseCallback = this.context.onClosed(() => operation.cancel());
    if (watch === undefined) this.#watchPartitions(operation);
    else this.#watchSession(operation, watch);
    operation.start();
  }

  #limited(maxWaitMs: number): number {
    const limitMs = this.services.settings.get('ottla.fetch.max.wait.ms');
    if (maxWaitMs <= limitMs || this.isForFollower) return maxWaitMs;
    return this.reads.some(({ sizeInBytes }) => sizeInBytes > 0) ? maxWaitMs : limitMs;
  }

  #watchPartitions(operation: DelayedOperation): void {
    const changes = this.#changesToWaitFor();
    for (const wanted of this.partitions) {
      const partition = this.find(wanted);
      if (typeof partition === 'number') continue;
      operation.watch(partition.watchers, changes, this.#availableBytes(partition, wanted));
    }
  }

  /** Watches all partitions of the session together, and measures only those that change. */
  #watchSession(operation: DelayedOperation, watch: FetchSessionWatch): void {
    const allWatchers = this.partitions.map((wanted) => {
      const partition = this.find(wanted);
      return typeof partition === 'number' ? undefined : partition.watchers;
    });
    watch.listenTo(allWatchers);
    const measured = new Map<
      FetchRequestPartition,
      { readonly available: () => number; bytes: number }
    >();
    let sum = 0;
    const measure = (wanted: FetchRequestPartition, watchers: Watchers | undefined): void => {
      if (!Number.isFinite(sum)) return;
      const partition = this.find(wanted);
      // The partition was deleted, even if a new one has the same name.
      if (typeof partition === 'number' || partition.watchers !== watchers) {
        sum = Number.POSITIVE_INFINITY;
        return;
      }
      const entry = measured.get(wanted) ?? {
        available: this.#availableBytes(partition, wanted),
        bytes: 0,
      };
      measured.set(wanted, entry);
      const bytes = entry.available();
      sum += bytes - entry.bytes;
      entry.bytes = bytes;
    };
    for (const [index, wanted] of this.partitions.entries()) {
      if (allWatchers[index] !== undefined) measure(wanted, allWatchers[index]);
    }
    operation.watch(watch.watchers, ANY_CHANGE, () => {
      for (const { request, watchers } of watch.takeChanged()) measure(request, watchers);
      return sum;
    });
  }

  /** Changes of a partition that may provide more bytes, or that the client must learn now. */
  #changesToWaitFor(): Changes {
    const always = Change.role | Change.logStart;
    // Followers also wait for a new high watermark (KIP-1166).
    if (this.isForFollower) return always | Change.end | Change.highWatermark;
    if (this.options.upTo === 'end') return always | Change.end;
    return (
      always | (this.options.upTo === 'last-stable' ? Change.lastStable : Change.highWatermark)
    );
  }

  /**
   * Returns a function for the number of bytes that the partition could return now. It is Infinity
   * if the client must learn something else immediately.
   */
  #availableBytes(partition: Partition, wanted: FetchRequestPartition): () => number {
    const read = {
      fetchOffset: this.#offsetOf(partition, wanted),
      leaderEpoch: wanted.currentLeaderEpoch,
      lastFetchedEpoch: wanted.lastFetchedEpoch,
      isLeaderRequired: this.options.isLeaderRequired,
      minBytes: this.#minBytes,
      maxBytes: wanted.maxBytes,
      upTo: this.options.upTo,
    };
    if (!this.isForFollower) return () => partition.readableBytes(read);
    return () =>
      BigInt(partition.highWatermark) > wanted.highWatermark
        ? Number.POSITIVE_INFINITY
        : partition.readableBytesForFollower(this.options.replicaId, read);
  }
}

export const isUnavailable = (errorCode: number): boolean =>
  errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION ||
  errorCode === Errors.UNKNOWN_TOPIC_ID ||
  errorCode === Errors.TOPIC_AUTHORIZATION_FAILED;
