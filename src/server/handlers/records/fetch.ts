/**
 * Fetch 0–18 for consumers and followers: record batches exactly as the log stores them. Supports
 * size limits (KIP-74), sessions (KIP-227), leader epochs (KIP-320), reads from followers
 * (KIP-392), topic ids (KIP-516), diverging epochs (KIP-595) and new leaders (KIP-951). Not
 * supported: tiered storage.
 */
import type { NodeId } from '../../../base/ids';
import { ZERO_UUID } from '../../../base/ids';
import { endpointOf } from '../../../metadata/image/brokers';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import { Fetch } from '../../../protocol/apis/fetch';
import { Errors } from '../../../protocol/errors';
import { NO_BYTES } from '../../../protocol/schema';
import type {
  FetchContext,
  FetchPartitionKey,
  FetchRequestPartition,
  FetchResponsePartition,
  FetchSessionRequest,
  FetchSessionWatch,
} from '../../../replication/fetch-session-cache';
import type { Partition } from '../../../replication/partition/partition';
import { EMPTY_READ, failedRead, type PartitionRead } from '../../../replication/partition/reads';
import {
  ANY_CHANGE,
  Change,
  type Changes,
  type DelayedOperation,
  type Watchers,
} from '../../../replication/purgatory';
import { type ReplicaView, selectReplicaInRack } from '../../../replication/replica-selector';
import { CLUSTER } from '../../../security/authorizer/operations';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import { maxItemsOf } from '../../request-budget';
import type { Services } from '../../services';
import { currentLeader, NodeEndpoints } from './current-leader';
import type * as DownConversion from './down-conversion';

type Request = RequestOf<typeof Fetch>;
type Response = ResponseDraft<typeof Fetch>;
type TopicResponse = NonNullable<Response['responses']>[number];
type PartitionResponse = TopicResponse['partitions'][number];
type GrowingTopic = { topic: string; topicId: string; partitions: PartitionResponse[] };
type Session = Extract<FetchContext, { kind: 'fetch' }>;

/** The replica id of consumers. Followers send their node id, tools for debugging -2. */
const CONSUMER = -1;
const READ_COMMITTED = 1;
/** Older versions return message sets: helpers/down-conversion.ts. */
const FIRST_WITH_BATCHES = 4;
/**
 * Finding the batches of many partitions delays other clients. After this many partitions and this
 * time, a response that has records counts as full. The next request gets the others (KIP-74).
 */
const ALWAYS_READ = 500;
const MAX_READ_MS = 10;

export const fetch = serve({
  api: Fetch,
  // Controllers serve only the metadata log: handlers/controller/fetch.ts.
  listeners: ['broker'],
  checks: {
    'READ on the topic, for consumers': 'TOPIC_AUTHORIZATION_FAILED for the topic',
    'CLUSTER_ACTION on the cluster, for followers': 'TOPIC_AUTHORIZATION_FAILED for all topics',
  },
  handle(request, context, services) {
    if (context.apiVersion >= FIRST_WITH_BATCHES) return fetchBatches(request, context, services);
    const { fetchMessages }: typeof DownConversion = require('./down-conversion');
    return fetchMessages(request, context, services, (next) =>
      fetchBatches(next, context, services),
    );
  },
});

function fetchBatches(
  request: Request,
  context: RequestContext,
  services: Services,
): Response | Promise<Response> {
  const image = services.image();
  const topicName = (id: string) => image.topicById(id)?.name;
  const session = services.fetchSessions.newContext(
    sessionRequest(request, context, topicName, maxItemsOf(services)),
    topicName,
    services.clock.monotonicMs(),
  );
  if (session.kind === 'error') {
    return { errorCode: session.errorCode, sessionId: 0, responses: [] };
  }
  const fetching = new PartitionsFetch(session, request, context, services);
  fetching.read();
  return fetching.isEnough() ? fetching.respond() : fetching.waitAndRespond();
}

/** From version 15 on the replica id is in another field. */
const replicaIdOf = ({ replicaId, replicaState }: Request): NodeId =>
  replicaId === CONSUMER ? replicaState.replicaId : replicaId;

function sessionRequest(
  request: Request,
  { apiVersion, session }: RequestContext,
  topicName: (id: string) => string | undefined,
  maxPartitions: number,
): FetchSessionRequest {
  const usesTopicIds = apiVersion >= 13;
  const replicaId = replicaIdOf(request);
  const key = (topic: { topic: string; topicId: string }, partition: number): FetchPartitionKey =>
    usesTopicIds
      ? { topic: topicName(topic.topicId) ?? '', topicId: topic.topicId, partition }
      : { topic: topic.topic, topicId: ZERO_UUID, partition };
  const partitions: FetchRequestPartition[] = [];
  for (const topic of request.topics) {
    for (const partition of topic.partitions) {
      const { topic: name, topicId } = key(topic, partition.partition);
      partitions.push({
        topic: name,
        topicId,
        partition: partition.partition,
        fetchOffset: partition.fetchOffset,
        currentLeaderEpoch: partition.currentLeaderEpoch,
        lastFetchedEpoch: partition.lastFetchedEpoch,
        logStartOffset: partition.logStartOffset,
        maxBytes: partition.partitionMaxBytes,
        highWatermark: partition.highWatermark,
      });
    }
  }
  const forgotten: FetchPartitionKey[] = [];
  for (const topic of request.forgottenTopicsData) {
    for (const partition of topic.partitions) forgotten.push(key(topic, partition));
  }
  return {
    sessionId: request.sessionId,
    sessionEpoch: request.sessionEpoch,
    usesTopicIds,
    // The session of a follower can evict others, so a replica id alone is not enough.
    isFromFollower: replicaId >= 0 && session.isAllowedSilently('clusterAction', CLUSTER),
    // Includes changes that only appear in the response and do not end a wait.
    changes: replicaId === CONSUMER ? ANY_CHANGE & ~Change.end : ANY_CHANGE,
    partitions,
    forgotten,
    maxPartitions,
  };
}

/** Reads the partitions of one request, and waits if there is not enough to return. */
class PartitionsFetch {
  /** The partitions that were read last, and the results at the same indexes. */
  #partitions: readonly FetchRequestPartition[] = [];
  #reads: PartitionRead[] = [];
  #hasWaited = false;
  /** See `FetchGuard`. */
  #withheld: Set<Partition> | undefined;
  /** Partitions that the consumer should read from another replica (KIP-392). */
  #preferredReplicas: Map<FetchRequestPartition, NodeId> | undefined;
  #allowedTopics: Map<string, boolean> | undefined;
  #nodeEndpoints: NodeEndpoints | undefined;
  readonly #replicaId: NodeId;
  readonly #maxBytes: number;
  readonly #minBytes: number;
  readonly #upTo: 'end' | 'high-watermark' | 'last-stable';
  readonly #isLeaderRequired: boolean;

  constructor(
    private readonly session: Session,
    private readonly request: Request,
    private readonly context: RequestContext,
    private readonly services: Services,
  ) {
    this.#replicaId = replicaIdOf(request);
    this.#maxBytes = Math.min(
      request.maxBytes,
      services.settings.get('fetch.max.bytes'),
      this.#isFromFollower() ? Number.POSITIVE_INFINITY : maxBytesOfQuota(context, services),
    );
    this.#minBytes = Math.min(request.minBytes, this.#maxBytes);
    const isConsumer = this.#replicaId === CONSUMER;
    // Consumers may read from followers from version 11 on (KIP-392).
    this.#isLeaderRequired = this.#isFromFollower() || (isConsumer && context.apiVersion < 11);
    if (!isConsumer) this.#upTo = 'end';
    else if (request.isolationLevel === READ_COMMITTED) this.#upTo = 'last-stable';
    else this.#upTo = 'high-watermark';
  }

  #isFromFollower(): boolean {
    return this.#replicaId >= 0;
  }

  read(): void {
    let remainingBytes = this.#maxBytes;
    let isFirst = true;
    this.#partitions = this.session.partitions();
    const { clock } = this.services;
    const untilMs = this.#partitions.length > ALWAYS_READ ? clock.monotonicMs() + MAX_READ_MS : 0;
    this.#reads = this.#partitions.map((wanted, index) => {
      const mayStop = index >= ALWAYS_READ && remainingBytes > 0 && remainingBytes < this.#maxBytes;
      if (mayStop && clock.monotonicMs() >= untilMs) {
        remainingBytes = 0;
        isFirst = false;
      }
      const read = this.#readOne(wanted, Math.min(remainingBytes, wanted.maxBytes), isFirst);
      remainingBytes = Math.max(0, remainingBytes - read.sizeInBytes);
      // The first batch is returned even if it exceeds the limits (KIP-74). Clients before version
      // 3 never put another partition first, so this applies to each of their partitions.
      if (read.sizeInBytes > 0) isFirst = this.context.apiVersion < 3 && remainingBytes > 0;
      return read;
    });
  }

  #readOne(
    wanted: FetchRequestPartition,
    maxBytes: number,
    isAtLeastOneBatch: boolean,
  ): PartitionRead {
    const partition = this.#find(wanted);
    if (typeof partition === 'number') return failedRead(partition);
    const read = {
      fetchOffset: wanted.fetchOffset,
      leaderEpoch: wanted.currentLeaderEpoch,
      lastFetchedEpoch: wanted.lastFetchedEpoch,
      isLeaderRequired: this.#isLeaderRequired,
      maxBytes,
      isAtLeastOneBatch,
      upTo: this.#upTo,
      startOffset: wanted.logStartOffset,
      brokerEpoch: this.request.replicaState.replicaEpoch,
      isFirstRead: !this.#hasWaited,
    };
    if (this.#isFromFollower()) return partition.readForFollower(this.#replicaId, read);
    return (
      this.#guard(partition, wanted) ?? this.#redirect(partition, wanted) ?? partition.read(read)
    );
  }

  /** The result for a consumer that does not know yet that a test has reset the broker. */
  #guard(partition: Partition, { fetchOffset }: FetchRequestPartition): PartitionRead | undefined {
    const { session, clientId } = this.context;
    if (session.fetchGuard === undefined) return undefined;
    if (session.fetchGuard.rejects(partition, fetchOffset, clientId)) {
      return failedRead(Errors.OFFSET_OUT_OF_RANGE);
    }
    // A member that joins while this request waits may discard the response.
    const wasWithheld = this.#withheld?.has(partition) === true;
    if (!wasWithheld && !session.fetchGuard.withholds(partition, clientId)) return undefined;
    this.#withheld = (this.#withheld ?? new Set<Partition>()).add(partition);
    const { highWatermark, lastStableOffset, startOffset } = partition;
    return { ...EMPTY_READ, highWatermark, lastStableOffset, startOffset };
  }

  /** An empty result if the consumer should read from a replica in its own rack (KIP-392). */
  #redirect(partition: Partition, wanted: FetchRequestPartition): PartitionRead | undefined {
    if (this.context.apiVersion < 11) return undefined;
    const { fetchOffset, currentLeaderEpoch: leaderEpoch } = wanted;
    const replica = this.#preferredReplica(partition, fetchOffset);
    if (replica === undefined) return undefined;
    const errorCode = partition.checkLeaderEpoch({ leaderEpoch, isLeaderRequired: false });
    if (errorCode !== Errors.NONE) return failedRead(errorCode);
    this.#preferredReplicas ??= new Map();
    this.#preferredReplicas.set(wanted, replica);
    const { highWatermark, lastStableOffset, startOffset } = partition;
    return { ...EMPTY_READ, highWatermark, lastStableOffset, startOffset };
  }

  /** Undefined if the consumer should read from this broker. */
  #preferredReplica(partition: Partition, fetchOffset: bigint): NodeId | undefined {
    const { services, context } = this;
    const { rackId } = this.request;
    if (rackId === '' || services.settings.get('replica.selector.class') === null) return undefined;
    if (!partition.isLeader) return undefined;
    const image = services.image();
    const replicas: ReplicaView[] = [];
    for (const [id, { endOffset, caughtUpAtMs }] of partition.inSyncFollowersAt(fetchOffset)) {
      const broker = image.broker(id);
      if (broker === undefined || broker.isFenced) continue;
      if (endpointOf(broker, context.session.listener) === undefined) continue;
      replicas.push({ id, rack: broker.rack, endOffset, caughtUpAtMs });
    }
    return selectReplicaInRack(rackId, image.broker(services.nodeId)?.rack ?? null, replicas);
  }

  /** The partition, or an error code if this broker does not have it. */
  #find({ topic, topicId, partition: index }: FetchRequestPartition): Partition | number {
    const { replicas } = this.services;
    const isUnknownId = topic === '' && this.context.apiVersion >= 13;
    // The ACL of a consumer needs the name. That of a follower does not, so it comes first.
    const needsAcl = !isUnknownId || this.#isFromFollower();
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
      isAllowed = this.#isFromFollower()
        ? session.isAllowed('clusterAction', CLUSTER)
        : session.isAllowed('read', { type: 'topic', name: topic });
      this.#allowedTopics.set(topic, isAllowed);
    }
    return isAllowed;
  }

  /** Whether to respond immediately. */
  isEnough(): boolean {
    if (this.request.maxWaitMs <= 0 || this.#preferredReplicas !== undefined) return true;
    let bytes = 0;
    let isAnyReadable = this.session.idleCount() > 0;
    for (const read of this.#reads) {
      bytes += read.sizeInBytes;
      if (read.divergingEpoch !== undefined) return true;
      if (read.errorCode === Errors.NONE) isAnyReadable = true;
      // Like Kafka, wait despite partitions that do not exist or that the client may not read, but
      // report other errors immediately.
      else if (!isUnavailable(read.errorCode)) return true;
    }
    return !isAnyReadable || bytes >= this.#minBytes;
  }

  /** Waits until there is enough to return or `maxWaitMs` is over, then reads again. */
  waitAndRespond(): Promise<Response> {
    const maxWaitMs = this.#maxWaitMs();
    for (const read of this.#reads) read.slice?.release();
    this.#reads = [];
    return new Promise((resolve) => {
      const { purgatory } = this.services;
      const operation = purgatory.newOperation(this.#minBytes, maxWaitMs, () => {
        removeCloseCallback();
        this.#hasWaited = true;
        this.read();
        resolve(this.respond());
      });
      const removeCloseCallback = this.context.onClosed(() => operation.cancel());
      if (this.session.watch === undefined) this.#watchPartitions(operation);
      else this.#watchSession(operation, this.session.watch);
      operation.start();
    });
  }

  #maxWaitMs(): number {
    const { maxWaitMs } = this.request;
    const limitMs = this.services.settings.get('ottla.fetch.max.wait.ms');
    if (maxWaitMs <= limitMs || this.#isFromFollower()) return maxWaitMs;
    return this.#reads.some(({ sizeInBytes }) => sizeInBytes > 0) ? maxWaitMs : limitMs;
  }

  #watchPartitions(operation: DelayedOperation): void {
    const changes = this.#changesToWaitFor();
    for (const wanted of this.#partitions) {
      const partition = this.#find(wanted);
      if (typeof partition === 'number') continue;
      operation.watch(partition.watchers, changes, this.#availableBytes(partition, wanted));
    }
  }

  /** Watches all partitions of the session together, and measures only those that change. */
  #watchSession(operation: DelayedOperation, watch: FetchSessionWatch): void {
    const allWatchers = this.#partitions.map((wanted) => {
      const partition = this.#find(wanted);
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
      const partition = this.#find(wanted);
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
    for (const [index, wanted] of this.#partitions.entries()) {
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
    if (this.#isFromFollower()) return always | Change.end | Change.highWatermark;
    if (this.#upTo === 'end') return always | Change.end;
    return always | (this.#upTo === 'last-stable' ? Change.lastStable : Change.highWatermark);
  }

  /**
   * Returns a function for the number of bytes that the partition could return now. It is Infinity
   * if the client must learn something else immediately.
   */
  #availableBytes(partition: Partition, wanted: FetchRequestPartition): () => number {
    const read = {
      fetchOffset: wanted.fetchOffset,
      leaderEpoch: wanted.currentLeaderEpoch,
      lastFetchedEpoch: wanted.lastFetchedEpoch,
      isLeaderRequired: this.#isLeaderRequired,
      minBytes: this.#minBytes,
      upTo: this.#upTo,
    };
    if (this.#withheld?.has(partition) === true) return () => 0;
    if (!this.#isFromFollower()) return () => partition.readableBytes(read);
    return () =>
      BigInt(partition.highWatermark) > wanted.highWatermark
        ? Number.POSITIVE_INFINITY
        : partition.readableBytesForFollower(this.#replicaId, read);
  }

  /** The response to the last read. It releases the slices of partitions that it leaves out. */
  respond(): Response {
    const throttleTimeMs = this.#throttleTimeMs();
    if (throttleTimeMs > 0) {
      for (const { slice } of this.#reads) slice?.release();
      return { ...this.session.finishEmpty(), throttleTimeMs, responses: [] };
    }
    const nowMs = this.services.clock.monotonicMs();
    const result = this.session.finish(this.#sessionResults(), nowMs);
    const responses: GrowingTopic[] = [];
    this.#partitions.forEach((wanted, index) => {
      const read = this.#reads[index] ?? EMPTY_READ;
      if (result.included(index))
        addPartition(responses, wanted, this.#partitionResponse(wanted, read));
      else read.slice?.release();
    });
    return {
      errorCode: result.errorCode,
      sessionId: result.sessionId,
      responses,
      nodeEndpoints: this.#nodeEndpoints?.list(),
    };
  }

  /** If the client has exceeded its quota, it gets an empty response and has to wait. */
  #throttleTimeMs(): number {
    const { quotas } = this.services;
    if (quotas === undefined || this.#isFromFollower()) return 0;
    const bytes = this.#reads.reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0);
    return quotas.throttleFetch(this.context, bytes);
  }

  #sessionResults(): FetchResponsePartition[] {
    return this.#reads.map((read, index) => ({
      errorCode: read.errorCode,
      highWatermark: read.highWatermark,
      logStartOffset: read.startOffset,
      recordBytes: read.sizeInBytes,
      isRedirected: read.divergingEpoch !== undefined || this.#hasPreferredReplica(index),
      idleUntil: this.#idleUntil(index, read),
    }));
  }

  /** Undefined if the partition must be read again even if it does not change. */
  #idleUntil(index: number, read: PartitionRead): Watchers | undefined {
    const wanted = this.#partitions[index];
    if (!read.isAtEnd || wanted === undefined) return undefined;
    // Consumers must learn of new ACLs even if the partition does not change.
    const { authorizer } = this.context.session;
    if (authorizer !== undefined && !this.#isFromFollower()) return undefined;
    const partition = this.#find(wanted);
    if (typeof partition === 'number') return undefined;
    // Any fetch of a follower that is out of sync may add it to the in-sync replicas.
    const isOutOfSync =
      this.#isFromFollower() && partition.leaderState?.isr.has(this.#replicaId) !== true;
    return isOutOfSync ? undefined : partition.watchers;
  }

  #hasPreferredReplica(index: number): boolean {
    const wanted = this.#partitions[index];
    return wanted !== undefined && this.#preferredReplicas?.has(wanted) === true;
  }

  #partitionResponse(wanted: FetchRequestPartition, read: PartitionRead): PartitionResponse {
    const { errorCode } = read;
    // Like Kafka, unavailable partitions have an empty list. Null means that none was requested.
    const hasTransactions =
      isUnavailable(errorCode) || (this.#upTo === 'last-stable' && errorCode === Errors.NONE);
    return {
      partitionIndex: wanted.partition,
      errorCode: this.#errorCodeForClient(errorCode),
      highWatermark: read.highWatermark,
      lastStableOffset: read.lastStableOffset,
      logStartOffset: read.startOffset,
      abortedTransactions: hasTransactions ? read.abortedTransactions : null,
      records: read.slice ?? NO_BYTES,
      preferredReadReplica: this.#preferredReplicas?.get(wanted) ?? -1,
      divergingEpoch: read.divergingEpoch,
      currentLeader: this.#currentLeader(wanted, errorCode),
    };
  }

  /** Clients before version 6 do not know KAFKA_STORAGE_ERROR. */
  #errorCodeForClient(errorCode: number): number {
    const isNew = errorCode === Errors.KAFKA_STORAGE_ERROR && this.context.apiVersion < 6;
    return isNew ? Errors.NOT_LEADER_OR_FOLLOWER : errorCode;
  }

  /** The leader, if the client sent its request to another broker (KIP-951). */
  #currentLeader(
    { topic, partition }: FetchRequestPartition,
    errorCode: number,
  ): PartitionResponse['currentLeader'] {
    const isOtherLeader =
      errorCode === Errors.NOT_LEADER_OR_FOLLOWER || errorCode === Errors.FENCED_LEADER_EPOCH;
    if (!isOtherLeader || this.context.apiVersion < 16) return undefined;
    const leader = currentLeader(this.services, topic, partition);
    this.#nodeEndpoints ??= new NodeEndpoints(this.services, this.context);
    this.#nodeEndpoints.add(leader.leaderId);
    return leader;
  }
}

const maxBytesOfQuota = (context: RequestContext, { quotas }: Services): number =>
  quotas?.maxFetchBytes(context) ?? Number.POSITIVE_INFINITY;

const isUnavailable = (errorCode: number): boolean =>
  errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION ||
  errorCode === Errors.UNKNOWN_TOPIC_ID ||
  errorCode === Errors.TOPIC_AUTHORIZATION_FAILED;

/** Like Kafka, joins consecutive partitions of the same topic and does not sort them. */
function addPartition(
  topics: GrowingTopic[],
  { topic, topicId }: FetchRequestPartition,
  response: PartitionResponse,
): void {
  const last = topics.at(-1);
  const isSame = last?.topicId === topicId && (topicId !== ZERO_UUID || last.topic === topic);
  if (last !== undefined && isSame) last.partitions.push(response);
  else topics.push({ topic, topicId, partitions: [response] });
}
