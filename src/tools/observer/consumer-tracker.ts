/**
 * Tracks what the connections of consumers request and receive, so that `explain` can say why one
 * gets nothing. It is always on: a Fetch costs at most two lookups for each partition, and normally
 * allocates nothing. `queries/consumers.ts` reports the state, and `group-reads.ts` builds on it.
 */

import { MAX_TOPIC_LENGTH } from '../../base/ids';
import { int64ToNumber } from '../../base/int64';
import type { MonotonicMs } from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ConsumerGroupHeartbeat } from '../../protocol/apis/consumer-group-heartbeat';
import type { Fetch } from '../../protocol/apis/fetch';
import type { FindCoordinator } from '../../protocol/apis/find-coordinator';
import type { ListOffsets } from '../../protocol/apis/list-offsets';
import type { Metadata } from '../../protocol/apis/metadata';
import type { OffsetFetch } from '../../protocol/apis/offset-fetch';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import type { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import { Errors } from '../../protocol/errors';
import type { ObservedRequest } from '../../server/client-observer';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import type { Session } from '../../server/session';
import {
  ConsumerConnection,
  type InjectedFault,
  isLeaveEpoch,
  limitLength,
  type MemberIds,
} from './consumer-connection';
import { LATEST_TIMESTAMP, PartitionProgress } from './partition-progress';
import {
  GROUP_KEY_TYPE,
  getOffsetFetchTopics,
  getRequestGroups,
  isFromFollower,
  type RequestNames,
  resolveTopicName,
} from './request-names';

/** The limit for all connections together. This many partitions need about 40 MB. */
const MAX_PARTITIONS = 200_000;
/** A Fetch is handled without a pause. Tracking more partitions would block other clients. */
const MAX_FETCHED_PARTITIONS = 20_000;
/** A rejected consumer often exits, so its state outlives the connection. */
const MAX_CLOSED_CONNECTIONS = 200;
/** A closed connection with more partitions than this keeps none of them. */
const MAX_CLOSED_PARTITIONS = 200;
const MAX_LOOKUP_TOPICS = 20;
const MAX_STATUS_LENGTH = 400;

const JAVA_SOFTWARE_NAME = 'apache-kafka-java';
/** Matches the APIs on which a consumer depends, and related ones such as DeleteGroups. */
const CONSUMER_APIS = /Fetch|Group|Heartbeat|Coordinator|Offset|Metadata/;

/** The fields that the heartbeats of consumer, share and streams groups can have. */
type Heartbeat = Partial<
  RequestOf<typeof ConsumerGroupHeartbeat> & RequestOf<typeof StreamsGroupHeartbeat>
>;
type HeartbeatResponse = Partial<ResponseDraft<typeof StreamsGroupHeartbeat>>;

/** The top-level fields that mean the same in all responses that have them. */
interface CommonResponseFields {
  readonly errorCode?: number;
  readonly memberId?: string | null;
}

/** Keeps a `ConsumerConnection` for each open or recently closed connection of a consumer. */
export class ConsumerTracker {
  readonly #open = new Map<Session, ConsumerConnection>();
  /** The closed connections that had a group or a problem, the oldest first. */
  #closedWithGroupOrProblem: ConsumerConnection[] = [];
  /** The closed connections that only fetched are kept apart, so they cannot evict those above. */
  #closedFetchOnly: ConsumerConnection[] = [];
  /** The sum of `partitionCount` over `#open`. Each change of their `topics` must update it. */
  #partitionCount = 0;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly getImage: () => MetadataImage,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  /** Returns the open and the recently closed connections, the most recently opened first. */
  listNewestFirst(): ConsumerConnection[] {
    const closed = [...this.#closedWithGroupOrProblem, ...this.#closedFetchOnly];
    const consumers = [...this.#open.values(), ...closed];
    return consumers.sort((left, right) => right.openedMs - left.openedMs);
  }

  /** Returns the state of an open connection, if it has sent a request that consumers send. */
  get(session: Session): ConsumerConnection | undefined {
    return this.#open.get(session);
  }

  /** Records what a request shows about its connection. Call it before the handler runs. */
  onRequest(request: ObservedRequest): void {
    const { body } = request;
    const { name } = request.handler.api;
    switch (name) {
      case 'Fetch':
        this.#onFetch(request, body as RequestOf<typeof Fetch>);
        break;
      case 'FindCoordinator': {
        const { keyType, key, coordinatorKeys } = body as RequestOf<typeof FindCoordinator>;
        if (keyType !== GROUP_KEY_TYPE) break;
        // A request can name several groups, but a consumer names only its own.
        this.#getOrCreateConsumer(request).membership.onGroupNamed(coordinatorKeys[0] ?? key);
        break;
      }
      case 'JoinGroup':
      case 'SyncGroup':
      case 'Heartbeat': {
        const { groupId, memberId } = body as MemberIds;
        const { membership } = this.#getOrCreateConsumer(request);
        membership.becomeMember(groupId, memberId, 'classic-member');
        break;
      }
      case 'ShareGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
      case 'ConsumerGroupHeartbeat': {
        const { groupId, memberId } = body as MemberIds;
        this.#getOrCreateConsumer(request).membership.becomeMember(groupId, memberId, 'member');
        break;
      }
      case 'LeaveGroup':
        this.#getOrCreateConsumer(request).membership.leaveClassicGroup();
        break;
      case 'ShareFetch': {
        const { groupId } = body as RequestOf<typeof ShareFetch>;
        this.#getOrCreateConsumer(request).membership.setGroup(groupId ?? '');
        break;
      }
      case 'OffsetCommit':
      case 'OffsetFetch': {
        const { membership } = this.#getOrCreateConsumer(request);
        membership.becomeNonMember();
        membership.onGroupNamed(getRequestGroups(body as RequestNames)[0] ?? '');
        if (name === 'OffsetCommit') membership.hasCommitted = true;
        break;
      }
      case 'DescribeGroups':
      case 'ConsumerGroupDescribe':
      case 'ShareGroupDescribe':
      case 'StreamsGroupDescribe':
      case 'DeleteGroups':
        this.#getOrCreateConsumer(request).membership.becomeNonMember();
    }
  }

  /** Records a response. Pass the one that the client gets, after faults and quotas. */
  onResponse(request: ObservedRequest, response: unknown, nowMs: MonotonicMs): void {
    const { name } = request.handler.api;
    if (response === undefined || response instanceof EncodedResponse) return;
    // These two responses can start the tracking of a connection. All others only update it.
    if (name === 'Metadata') this.#onMetadata(request, response as ResponseDraft<typeof Metadata>);
    if (name === 'ListOffsets') {
      this.#onListOffsets(request, response as ResponseDraft<typeof ListOffsets>);
    }

    const consumer = this.#open.get(request.session);
    if (consumer === undefined) return;
    if (name === 'Fetch') {
      this.#onFetchResponse(consumer, response as ResponseDraft<typeof Fetch>, nowMs);
      return;
    }

    const { membership } = consumer;
    const { errorCode = Errors.NONE, memberId } = response as CommonResponseFields;
    if (memberId) membership.onMemberIdAssigned(memberId);
    switch (name) {
      case 'OffsetFetch':
        this.#onOffsetFetch(consumer, response as ResponseDraft<typeof OffsetFetch>, nowMs);
        break;
      case 'FindCoordinator': {
        const { coordinators } = response as ResponseDraft<typeof FindCoordinator>;
        const code = coordinators?.[0]?.errorCode ?? errorCode;
        // Finding the coordinator must not erase the error of a failed join.
        if (code === Errors.GROUP_AUTHORIZATION_FAILED) membership.errorCode = code;
        break;
      }
      case 'ShareFetch':
        this.#onShareFetch(consumer, response as ResponseDraft<typeof ShareFetch>);
        break;
      case 'JoinGroup':
      case 'Heartbeat':
        membership.errorCode = errorCode;
        break;
      case 'ConsumerGroupHeartbeat':
      case 'ShareGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
        recordHeartbeat(consumer, request.body as Heartbeat, response as HeartbeatResponse);
    }
  }

  /** Records that an injected fault applies to the request. */
  onFault(request: ObservedRequest, fault: InjectedFault): void {
    const api = request.handler.api.name;
    if (CONSUMER_APIS.test(api)) {
      this.#getOrCreateConsumer(request).lastFault = { fault, api };
    }
  }

  onClosed(session: Session): void {
    const consumer = this.#open.get(session);
    if (consumer === undefined) return;
    const { membership, partitionCount, failedLookup, lastFault } = consumer;
    this.#open.delete(session);
    this.#partitionCount -= partitionCount;
    consumer.close(this.clock.monotonicMs());

    const hasGroup = membership.memberId !== null || membership.consumerGroupId !== null;
    const hasProblem =
      failedLookup !== undefined || lastFault !== undefined || consumer.deniedTopics.length > 0;
    const hasFetched = consumer.fetches.generation > 0;
    if (!hasGroup && !hasProblem && !hasFetched) return;

    if (partitionCount > MAX_CLOSED_PARTITIONS) consumer.topics.clear();
    const history = hasGroup || hasProblem ? this.#closedWithGroupOrProblem : this.#closedFetchOnly;
    history.push(consumer);
    if (history.length > MAX_CLOSED_CONNECTIONS) history.shift();
  }

  /** Clears the history. Open connections keep their memberships and their fetch sessions. */
  reset(): void {
    this.#closedWithGroupOrProblem = [];
    this.#closedFetchOnly = [];
    for (const consumer of this.#open.values()) {
      consumer.reset();
      for (const [topic, { size }] of consumer.topics) {
        if (this.getImage().topicByName(topic) !== undefined) continue;
        consumer.topics.delete(topic);
        this.#partitionCount -= size;
      }
    }
  }

  #onFetch(request: ObservedRequest, body: RequestOf<typeof Fetch>): void {
    if (isFromFollower(body) || request.session.listenerType !== 'broker') return;
    const consumer = this.#getOrCreateConsumer(request);
    const image = this.getImage();
    const { fetches } = consumer;
    const nowMs = request.receivedAtMs;
    fetches.onRequest(body);
    for (const topic of body.forgottenTopicsData) {
      const trackedPartitions = consumer.topics.get(resolveTopicName(topic, image));
      for (const index of topic.partitions) {
        trackedPartitions?.get(index)?.fetch?.removeFromSession(nowMs);
      }
    }

    let partitionBudget = MAX_FETCHED_PARTITIONS;
    for (const topic of body.topics) {
      partitionBudget -= topic.partitions.length;
      if (partitionBudget < 0) {
        consumer.isComplete = false;
        return;
      }
      const name = resolveTopicName(topic, image);
      for (const { partition, fetchOffset } of topic.partitions) {
        const progress = this.#getOrCreateProgress(consumer, name, partition, image);
        progress?.onFetch(int64ToNumber(fetchOffset), nowMs, fetches.generation);
      }
    }
  }

  #onFetchResponse(
    { fetches, topics }: ConsumerConnection,
    response: ResponseDraft<typeof Fetch>,
    nowMs: MonotonicMs,
  ): void {
    fetches.onResponse(response.throttleTimeMs, nowMs);
    let partitionBudget = MAX_FETCHED_PARTITIONS;
    for (const topic of response.responses) {
      partitionBudget -= topic.partitions.length;
      if (partitionBudget < 0) return;
      let trackedPartitions: Map<number, PartitionProgress> | undefined;
      for (const { partitionIndex, errorCode, records, highWatermark } of topic.partitions) {
        if (errorCode) fetches.hasSeenError = true;
        // Most partitions are empty, and matter only if they set or clear an error.
        if (!fetches.hasSeenError && !records?.length) continue;
        trackedPartitions ??= topics.get(resolveTopicName(topic, this.getImage()));
        const progress = trackedPartitions?.get(partitionIndex);
        if (progress === undefined) continue;
        const { fetch } = progress;
        progress.isDenied = errorCode === Errors.TOPIC_AUTHORIZATION_FAILED;
        fetch?.onResponse(errorCode);
        if (records?.length) fetch?.onRecords(Number(highWatermark));
      }
    }
  }

  #onShareFetch(consumer: ConsumerConnection, response: ResponseDraft<typeof ShareFetch>): void {
    const image = this.getImage();
    // An ACL covers a whole topic, so each topic is tracked as just one partition, number 0.
    for (const topic of response.responses.slice(0, MAX_FETCHED_PARTITIONS)) {
      consumer.hasAcquiredRecords ||= topic.partitions.some(
        ({ acquiredRecords }) => acquiredRecords.length > 0,
      );
      const isDenied = topic.partitions[0]?.errorCode === Errors.TOPIC_AUTHORIZATION_FAILED;
      // An allowed topic matters only if there may be an earlier denial to clear.
      if (!isDenied && consumer.topics.size === 0) continue;
      const name = resolveTopicName(topic, image);
      const progress = this.#getOrCreateProgress(consumer, name, 0, image);
      if (progress !== undefined) progress.isDenied = isDenied;
    }
  }

  /** Remembers a failed lookup, until one without errors finds the first of its failed topics. */
  #onMetadata(request: ObservedRequest, { topics }: ResponseDraft<typeof Metadata>): void {
    if (topics.every(({ errorCode }) => errorCode === Errors.NONE)) {
      const consumer = this.#open.get(request.session);
      const failedTopic = consumer?.failedLookup?.failedTopics[0];
      if (failedTopic && topics.some(({ name }) => name === failedTopic)) {
        consumer.failedLookup = undefined;
      }
      return;
    }

    const failedTopics = topics.filter(({ errorCode }) => errorCode !== Errors.NONE);
    const foundTopics = topics.filter(({ errorCode }) => errorCode === Errors.NONE);
    this.#getOrCreateConsumer(request).failedLookup = {
      failedTopics: limitTopics(failedTopics.map(({ name }) => name)),
      foundTopics: limitTopics(foundTopics.map(({ name }) => name)),
    };
  }

  /** Records the offsets at which a consumer may start. Tools send ListOffsets too. */
  #onListOffsets(request: ObservedRequest, response: ResponseDraft<typeof ListOffsets>): void {
    const image = this.getImage();
    const requestedTopics = (request.body as RequestOf<typeof ListOffsets>).topics;
    // The handler responds in the order of the request.
    for (const [topicIndex, { name, partitions }] of response.topics.entries()) {
      for (const [index, result] of partitions.entries()) {
        const offset = Number(result.oldStyleOffsets?.[0] ?? result.offset ?? -1);
        if (result.errorCode || offset < 0) continue;

        const consumer = this.#getOrCreateConsumer(request);
        const lookup = requestedTopics[topicIndex]?.partitions[index];
        const isLatest = lookup?.timestamp === LATEST_TIMESTAMP;
        // A consumer may send this on a connection that has not joined. The epoch hints at that.
        const hasEpoch = lookup !== undefined && lookup.currentLeaderEpoch >= 0;
        const mayBeStartPosition = isLatest || hasEpoch || consumer.membership.memberId !== null;
        if (!mayBeStartPosition) continue;

        const progress = this.#getOrCreateProgress(consumer, name, result.partitionIndex, image);
        progress?.onListedOffset(offset, lookup?.timestamp);
        // The epoch alone proves no consumer, because some admin clients send it too. Only Java's
        // consumer needs this state, because it waits for `poll` before it fetches.
        const isJava = request.session.clientSoftwareName === JAVA_SOFTWARE_NAME;
        if (hasEpoch && isJava) progress?.becomePositioned();
      }
    }
  }

  #onOffsetFetch(
    consumer: ConsumerConnection,
    response: ResponseDraft<typeof OffsetFetch>,
    nowMs: MonotonicMs,
  ): void {
    const image = this.getImage();
    for (const responseTopic of getOffsetFetchTopics(response)) {
      const topic = resolveTopicName(responseTopic, image);
      // If the whole topic is missing, its partitions are not reported as missing too.
      const partitionCount = image.topicByName(topic)?.partitions.length;
      for (const result of responseTopic.partitions) {
        const { partitionIndex: partition, committedOffset, errorCode } = result;
        const isMissing = partitionCount !== undefined && partition >= partitionCount;
        if (isMissing) consumer.missingPartition = { topic, partition };
        if (errorCode || consumer.membership.memberId === null) continue;
        const progress = this.#getOrCreateProgress(consumer, topic, partition, image);
        progress?.onCommittedOffset(Number(committedOffset), nowMs);
      }
    }
  }

  /** For a closed or unauthenticated connection, the result is a throwaway that is not stored. */
  #getOrCreateConsumer({ session, clientId, receivedAtMs }: ObservedRequest): ConsumerConnection {
    let consumer = this.#open.get(session);
    if (consumer !== undefined) return consumer;

    const client = { principal: session.principal, clientHost: session.clientHost };
    consumer = new ConsumerConnection(limitLength(clientId ?? ''), client, receivedAtMs);
    // Nothing would remove a closed connection, and unauthenticated clients must not use memory.
    const isKept =
      this.openSessions.has(session) && session.authenticator?.hasAuthenticated !== false;
    if (isKept) {
      this.#open.set(session, consumer);
    } else {
      // An incomplete connection gets no partitions, so it cannot leak `#partitionCount`.
      consumer.isComplete = false;
    }
    return consumer;
  }

  /** Returns undefined if the partition does not exist, or if it is new and a limit was reached. */
  #getOrCreateProgress(
    consumer: ConsumerConnection,
    topic: string,
    index: number,
    image: MetadataImage,
  ): PartitionProgress | undefined {
    let partitions = consumer.topics.get(topic);
    const existing = partitions?.get(index);
    if (existing !== undefined) return existing;

    const partitionCount = image.topicByName(topic)?.partitions.length ?? 0;
    if (index < 0 || index >= partitionCount) return undefined;
    if (this.#partitionCount >= MAX_PARTITIONS || !consumer.isComplete) {
      consumer.isComplete = false;
      return undefined;
    }

    const progress = new PartitionProgress();
    partitions ??= new Map();
    partitions.set(index, progress);
    consumer.topics.set(topic, partitions);
    this.#partitionCount += 1;
    return progress;
  }
}

function recordHeartbeat(
  consumer: ConsumerConnection,
  request: Heartbeat,
  response: HeartbeatResponse,
): void {
  const { memberEpoch, subscribedTopicNames, topology } = request;
  const { errorCode = Errors.NONE, status } = response;
  consumer.membership.errorCode = errorCode;
  if (errorCode === Errors.TOPIC_AUTHORIZATION_FAILED) {
    const sources = topology?.subtopologies.flatMap(({ sourceTopics }) => sourceTopics);
    const failedTopics = limitTopics(subscribedTopicNames ?? sources ?? []);
    consumer.failedLookup = { failedTopics, foundTopics: [] };
  }

  // The heartbeat with which an application leaves must not erase the status that made it leave.
  if (!status || isLeaveEpoch(memberEpoch)) return;
  consumer.membership.streamsStatuses = status.map(({ statusCode, statusDetail }) => ({
    code: statusCode,
    detail: limitLength(statusDetail, MAX_STATUS_LENGTH),
  }));
}

/** Keeps the first few topic names, without those that are too long to be valid. */
const limitTopics = (names: readonly (string | null | undefined)[]): string[] =>
  names
    .slice(0, MAX_LOOKUP_TOPICS)
    .filter((name): name is string => typeof name === 'string' && name.length <= MAX_TOPIC_LENGTH);
