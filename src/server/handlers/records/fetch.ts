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
} from '../../../replication/fetch-session-cache';
import type { Partition } from '../../../replication/partition/partition';
import { EMPTY_READ, failedRead, type PartitionRead } from '../../../replication/partition/reads';
import { ANY_CHANGE, Change, type Watchers } from '../../../replication/purgatory';
import { type ReplicaView, selectReplicaInRack } from '../../../replication/replica-selector';
import { CLUSTER } from '../../../security/authorizer/operations';
import type { RequestContext } from '../../context';
import { serve } from '../../handler';
import { CONSUMER, isUnavailable, PartitionReader } from '../../partition-reader';
import { maxItemsOf } from '../../request-budget';
import type { Services } from '../../services';
import { currentLeader, NodeEndpoints } from './current-leader';
import type * as DownConversion from './down-conversion';

type Request = RequestOf<typeof Fetch>;
type Response = ResponseDraft<typeof Fetch>;
type TopicResponse = NonNullable<Response['responses']>[number];
type PartitionResponse = TopicResponse['partitions'][number];
type MutableTopicResponse = { topic: string; topicId: string; partitions: PartitionResponse[] };
type Session = Extract<FetchContext, { kind: 'fetch' }>;

const READ_COMMITTED = 1;
const FIRST_WITH_BATCHES = 4;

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
  return new PartitionsFetch(session, request, context, services).run();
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

/** One Fetch request: reads its partitions with a `PartitionReader` and builds the response. */
class PartitionsFetch {
  readonly #reader: PartitionReader;
  /** Partitions that the consumer should read from another replica (KIP-392). */
  #preferredReplicas: Map<FetchRequestPartition, NodeId> | undefined;
  #nodeEndpoints: NodeEndpoints | undefined;

  constructor(
    private readonly session: Session,
    private readonly request: Request,
    private readonly context: RequestContext,
    private readonly services: Services,
  ) {
    const { apiVersion } = context;
    const replicaId = replicaIdOf(request);
    const isConsumer = replicaId === CONSUMER;
    const consumerLimit =
      request.isolationLevel === READ_COMMITTED ? 'last-stable' : 'high-watermark';
    this.#reader = new PartitionReader(context, services, {
      replicaId,
      brokerEpoch: request.replicaState.replicaEpoch,
      minBytes: request.minBytes,
      maxBytes: request.maxBytes,
      upTo: isConsumer ? consumerLimit : 'end',
      // Consumers may read from followers from version 11 on (KIP-392).
      isLeaderRequired: replicaId >= 0 || (isConsumer && apiVersion < 11),
      usesTopicIds: apiVersion >= 13,
      // Clients before version 3 never rotate the order of their partitions.
      isOneBatchOfEach: apiVersion < 3,
      redirect: request.rackId === '' ? undefined : this.#redirect.bind(this),
    });
  }

  /** Responds at once if there is enough to return. Otherwise it waits, and then reads again. */
  run(): Response | Promise<Response> {
    const partitions = this.session.partitions();
    const loading = this.#reader.load(partitions);
    if (loading === undefined) return this.#readOrWait(partitions);
    return loading.then(() => this.#readOrWait(this.session.partitions()));
  }

  #readOrWait(partitions: readonly FetchRequestPartition[]): Response | Promise<Response> {
    const { session, request } = this;
    const reader = this.#reader;
    reader.read(partitions);
    const mayWait = request.maxWaitMs > 0 && this.#preferredReplicas === undefined;
    if (!mayWait || reader.hasEnough(session.idleCount() > 0)) return this.#respond();
    return new Promise((resolve) => {
      reader.wait(request.maxWaitMs, session.watch, () => {
        const changed = session.partitions();
        const loading = reader.load(changed);
        if (loading === undefined) resolve(this.#readAndRespond(changed));
        else resolve(loading.then(() => this.#readAndRespond(session.partitions())));
      });
    });
  }

  #readAndRespond(partitions: readonly FetchRequestPartition[]): Response {
    this.#reader.read(partitions);
    return this.#respond();
  }

  /** An empty result if the consumer should read from a replica in its own rack (KIP-392). */
  #redirect(partition: Partition, wanted: FetchRequestPartition): PartitionRead | undefined {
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
    if (services.settings.get('replica.selector.class') === null) return undefined;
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

  /** The response to the last read. It releases the slices of partitions that it omits. */
  #respond(): Response {
    const throttleTimeMs = this.#throttleTimeMs();
    if (throttleTimeMs > 0) {
      for (const { slice } of this.#reader.reads) slice?.release();
      return { ...this.session.finishEmpty(), throttleTimeMs, responses: [] };
    }
    const nowMs = this.services.clock.monotonicMs();
    const result = this.session.finish(this.#sessionResults(), nowMs);
    const responses: MutableTopicResponse[] = [];
    const { local, isConsole } = this.context.session;
    // Reads by the console and the test helpers do not count.
    const counters = local === undefined || isConsole ? undefined : this.services.counters;
    this.#reader.partitions.forEach((wanted, index) => {
      const read = this.#reader.reads[index] ?? EMPTY_READ;
      counters?.onFetched(
        wanted.topic,
        read.errorCode,
        read.sizeInBytes,
        this.#reader.isForFollower,
      );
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
    if (quotas === undefined || this.#reader.isForFollower) return 0;
    const bytes = this.#reader.reads.reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0);
    return quotas.throttleFetch(this.context, bytes);
  }

  #sessionResults(): FetchResponsePartition[] {
    return this.#reader.reads.map((read, index) => ({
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
    const wanted = this.#reader.partitions[index];
    if (!read.isAtEnd || wanted === undefined) return undefined;
    // Consumers must learn of new ACLs even if the partition does not change.
    const { authorizer } = this.context.session;
    if (authorizer !== undefined && !this.#reader.isForFollower) return undefined;
    const partition = this.#reader.find(wanted);
    if (typeof partition === 'number') return undefined;
    // Any fetch of a follower that is out of sync may add it to the in-sync replicas.
    const isOutOfSync =
      this.#reader.isForFollower &&
      partition.leaderState?.isr.has(replicaIdOf(this.request)) !== true;
    return isOutOfSync ? undefined : partition.watchers;
  }

  #hasPreferredReplica(index: number): boolean {
    const wanted = this.#reader.partitions[index];
    return wanted !== undefined && this.#preferredReplicas?.has(wanted) === true;
  }

  #partitionResponse(wanted: FetchRequestPartition, read: PartitionRead): PartitionResponse {
    const { errorCode } = read;
    // Like Kafka, unavailable partitions have an empty list. Null means that none was requested.
    const hasTransactions =
      isUnavailable(errorCode) ||
      (this.#reader.options.upTo === 'last-stable' && errorCode === Errors.NONE);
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

/** Like Kafka, joins consecutive partitions of the same topic and does not sort them. */
function addPartition(
  topics: MutableTopicResponse[],
  { topic, topicId }: FetchRequestPartition,
  response: PartitionResponse,
): void {
  const last = topics.at(-1);
  const isSame = last?.topicId === topicId && (topicId !== ZERO_UUID || last.topic === topic);
  if (last !== undefined && isSame) last.partitions.push(response);
  else topics.push({ topic, topicId, partitions: [response] });
}
