/**
 * Notes what the connections of consumers ask for and get, so that `tools/explain/` can say why one
 * gets nothing. This is always on: a Fetch costs at most two lookups for each partition, and
 * allocates nothing. `queries/consumers.ts` reports the notes, and `group-reads.ts` uses them
 * for the test helpers.
 */
import { MAX_TOPIC_LENGTH, type Offset, type TopicPartition } from '../../base/ids';
import { int64ToNumber } from '../../base/int64';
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
import type { AclClient } from '../../security/authorizer/authorizer';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import type { Session } from '../../server/session';
import { type FetchTrace, MAX_TRACED_ID, type Trace } from './reports/consumer-traces';
import { groupsOf, isFromFollower, type Names, topicName } from './request-names';

/** For all connections together, about 30 MB. */
const MAX_PARTITIONS = 200_000;
/** A Fetch is handled in one turn. Taking notes about more partitions would make it too long. */
const MAX_FETCHED_PARTITIONS = 20_000;
/** A consumer that is refused often exits, so its notes outlive the connection. */
const MAX_CLOSED = 200;
const MAX_CLOSED_PARTITIONS = 200;
const MAX_GROUP_LENGTH = 1000;
const MAX_MEMBERS = 20;
const MAX_LOOKED_UP = 20;
const MAX_STATUS_LENGTH = 400;
const NONE = -1;
const LATEST = -1n;

const JAVA_CLIENT = 'apache-kafka-java';

interface TracedRequest {
  readonly handler: { readonly api: { readonly name: string } };
  readonly body: unknown;
  readonly session: Session;
  readonly clientId: string | null;
  readonly receivedAtMs: number;
}

interface InjectedFault {
  readonly name: string;
  readonly isOver: boolean;
}

/** `PartitionTrace` explains the fields. Times are monotonic, and -1 means none. */
export class PartitionNotes {
  askedMs = NONE;
  hadNoOffset = false;
  latest: Offset = NONE;
  lookedUp: Offset | null = null;
  first: Offset = NONE;
  firstMs = NONE;
  hasBegunAgain = false;
  offset: Offset = NONE;
  fetchedMs = NONE;
  /** While this equals `fullFetches` of the connection, each Fetch asks for it (KIP-227). */
  fullFetch = NONE;
  hasReceived = false;
  /** It has fetched the partition, or has looked up an offset for that. A reset keeps this. */
  hasPosition = false;
  /** The high watermark in its latest response with records. It has got nothing beyond. */
  receivedUpTo: Offset = 0;
  /** The offset of its latest Fetch that got records. */
  served: Offset = NONE;
  repeated: { readonly offset: Offset; readonly count: number; readonly atMs: number } | null =
    null;
  jump: FetchTrace['jump'] = null;
  lost: Offset = NONE;
  isLost = false;
  wasDenied = false;
}

/** `Trace` explains the fields. */
export class ConnectionNotes {
  closedMs = NONE;
  group: string | null = null;
  memberId: string | null = null;
  /** The `memberKey` of its latest members. Some clients share a connection among consumers. */
  members: readonly string[] = [];
  /** From its JoinGroup or Heartbeat until its LeaveGroup. */
  isInClassicGroup = false;
  groupError: number = Errors.NONE;
  /** It has asked about a group. Unless it has joined, it is probably no consumer. */
  isTool = false;
  lookup: { readonly failed: string[]; readonly found: string[] } | undefined;
  readonly topics = new Map<string, Map<number, PartitionNotes>>();
  partitionCount = 0;
  isComplete = true;
  isCommitted = false;
  fullFetches = 0;
  isFetching = false;
  /** These belong to its latest Fetch. */
  fetchingSinceMs = NONE;
  minBytes = 0;
  maxWaitMs = 0;
  hadFetchError = false;
  fetchedMs = NONE;
  throttledUntilMs = NONE;
  hasCommitted = false;
  heartbeatMs = NONE;
  missingPartition: TopicPartition | null = null;
  hasAcquired = false;
  statuses: Trace['statuses'] = [];
  /** The latest injected fault that has hit it. */
  hit: { readonly fault: InjectedFault; readonly api: string } | undefined;

  constructor(
    readonly clientId: string,
    readonly client: AclClient,
    readonly openedMs: number,
  ) {}

  get isOpen(): boolean {
    return this.closedMs === NONE;
  }

  /** Whether its latest Fetch asks for the partition, by name or through its session. */
  asksFor(partition: PartitionNotes): boolean {
    return partition.fullFetch === this.fullFetches;
  }

  /** The partitions that its latest Fetch asks for. */
  *fetching(): Generator<[topic: string, index: number, notes: PartitionNotes]> {
    for (const [topic, partitions] of this.topics) {
      for (const [index, at] of partitions) if (this.asksFor(at)) yield [topic, index, at];
    }
  }
}

export class ConsumerTracker {
  readonly #open = new Map<Session, ConnectionNotes>();
  #closed: ConnectionNotes[] = [];
  /** They have only fetched. Many of these must not push out a client that was refused. */
  #closedReaders: ConnectionNotes[] = [];
  #partitionCount = 0;

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly image: () => MetadataImage,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  get all(): ConnectionNotes[] {
    return [...this.#open.values(), ...this.#closed, ...this.#closedReaders];
  }

  /** Undefined unless the connection is open and has done what consumers do. */
  of(session: Session): ConnectionNotes | undefined {
    return this.#open.get(session);
  }

  /** Call it before the handler runs. */
  onRequest(request: TracedRequest): void {
    const { body } = request;
    switch (request.handler.api.name) {
      case 'Fetch':
        this.#onFetch(request, body as RequestOf<typeof Fetch>, this.image());
        break;
      case 'FindCoordinator': {
        const { keyType, key, coordinatorKeys } = body as RequestOf<typeof FindCoordinator>;
        if (keyType !== 0) break;
        const notes = this.#notesOf(request);
        if (notes.memberId === null) setGroup(notes, coordinatorKeys[0] ?? key);
        break;
      }
      case 'JoinGroup':
      case 'SyncGroup':
      case 'Heartbeat':
      case 'ShareGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
      case 'ConsumerGroupHeartbeat': {
        const { groupId, memberId } = body as { groupId: string; memberId: string };
        const notes = this.#notesOf(request);
        setMember(notes, groupId, memberId);
        const { name } = request.handler.api;
        const isRebalancing = name === 'JoinGroup' || name === 'SyncGroup';
        notes.isInClassicGroup = isRebalancing || name === 'Heartbeat';
        if (!isRebalancing) notes.heartbeatMs = request.receivedAtMs;
        break;
      }
      case 'LeaveGroup':
        this.#notesOf(request).isInClassicGroup = false;
        break;
      case 'ShareFetch':
        setGroup(this.#notesOf(request), (body as RequestOf<typeof ShareFetch>).groupId ?? '');
        break;
      case 'OffsetCommit':
      case 'OffsetFetch': {
        const notes = this.#notesOf(request);
        notes.isTool = true;
        if (notes.memberId === null) setGroup(notes, groupsOf(body as Names)[0] ?? '');
        if (request.handler.api.name === 'OffsetCommit') notes.hasCommitted = true;
        break;
      }
      case 'DescribeGroups':
      case 'ConsumerGroupDescribe':
      case 'ShareGroupDescribe':
      case 'StreamsGroupDescribe':
      case 'DeleteGroups':
        this.#notesOf(request).isTool = true;
    }
  }

  /** Call it with the response that the client gets, after faults and quotas. */
  onResponse(request: TracedRequest, response: unknown, nowMs: number): void {
    const { name } = request.handler.api;
    if (response === undefined || response instanceof EncodedResponse) return;
    if (name === 'Metadata') this.#onMetadata(request, response as ResponseDraft<typeof Metadata>);
    if (name === 'ListOffsets') {
      this.#onOffsets(request, response as ResponseDraft<typeof ListOffsets>, this.image());
    }
    const notes = this.#open.get(request.session);
    if (notes === undefined) return;
    if (name === 'Fetch') {
      this.#onFetched(notes, response as ResponseDraft<typeof Fetch>, nowMs);
      return;
    }
    const { errorCode = Errors.NONE, memberId } = response as HeartbeatResponse;
    if (memberId && notes.group !== null) setMember(notes, notes.group, memberId);
    switch (name) {
      case 'OffsetFetch':
        this.#onCommitted(notes, response as ResponseDraft<typeof OffsetFetch>);
        break;
      case 'FindCoordinator': {
        const { coordinators } = response as ResponseDraft<typeof FindCoordinator>;
        const code = coordinators?.[0]?.errorCode ?? errorCode;
        if (code === Errors.GROUP_AUTHORIZATION_FAILED) notes.groupError = code;
        break;
      }
      case 'ShareFetch':
        this.#onShareFetched(notes, response as ResponseDraft<typeof ShareFetch>);
        break;
      case 'JoinGroup':
      case 'Heartbeat':
        notes.groupError = errorCode;
        break;
      case 'ConsumerGroupHeartbeat':
      case 'ShareGroupHeartbeat':
      case 'StreamsGroupHeartbeat':
        onHeartbeat(notes, request.body as Heartbeat, response as HeartbeatResponse);
    }
  }

  /** An injected fault has hit the request. */
  onFault(request: TracedRequest, fault: InjectedFault): void {
    const api = request.handler.api.name;
    if (/Fetch|Group|Heartbeat|Coordinator|Offset|Metadata/.test(api)) {
      this.#notesOf(request).hit = { fault, api };
    }
  }

  onClosed(session: Session): void {
    const notes = this.#open.get(session);
    if (notes === undefined) return;
    this.#open.delete(session);
    this.#partitionCount -= notes.partitionCount;
    notes.closedMs = this.clock.monotonicMs();
    notes.isFetching = false;
    const isOfGroup = notes.memberId !== null || (notes.group !== null && !notes.isTool);
    const isTelling = isOfGroup || notes.lookup || notes.hit || deniedTopics(notes).length > 0;
    if (!isTelling && notes.fullFetches === 0) return;
    if (notes.partitionCount > MAX_CLOSED_PARTITIONS) notes.topics.clear();
    const closed = isTelling ? this.#closed : this.#closedReaders;
    if (closed.push(notes) > MAX_CLOSED) closed.shift();
  }

  /** Forgets the past. The open connections keep their groups and their fetch sessions. */
  reset(): void {
    this.#closed = [];
    this.#closedReaders = [];
    for (const notes of this.#open.values()) {
      for (const [topic, partitions] of notes.topics) {
        for (const at of partitions.values()) forgetPast(at, notes.asksFor(at));
        if (this.image().topicByName(topic) !== undefined) continue;
        notes.topics.delete(topic);
        notes.partitionCount -= partitions.size;
        this.#partitionCount -= partitions.size;
      }
      notes.isComplete = true;
      notes.lookup = undefined;
      notes.missingPartition = null;
      notes.groupError = Errors.NONE;
      notes.hasAcquired = false;
      notes.statuses = [];
      if (notes.memberId === null) notes.group = null;
    }
  }

  #onFetch(request: TracedRequest, body: RequestOf<typeof Fetch>, image: MetadataImage): void {
    if (isFromFollower(body) || request.session.listenerType !== 'broker') return;
    const notes = this.#notesOf(request);
    const nowMs = request.receivedAtMs;
    notes.isCommitted = body.isolationLevel === 1;
    notes.isFetching = true;
    notes.fetchingSinceMs = nowMs;
    notes.minBytes = body.minBytes;
    notes.maxWaitMs = body.maxWaitMs;
    if (body.sessionEpoch <= 0) notes.fullFetches += 1;
    for (const topic of body.forgottenTopicsData) {
      const known = notes.topics.get(topicName(topic, image));
      for (const index of topic.partitions) {
        const one = known?.get(index);
        if (one !== undefined) Object.assign(one, { fullFetch: NONE, fetchedMs: nowMs });
      }
    }
    let room = MAX_FETCHED_PARTITIONS;
    for (const topic of body.topics) {
      room -= topic.partitions.length;
      if (room < 0) {
        notes.isComplete = false;
        return;
      }
      const name = topicName(topic, image);
      for (const { partition, fetchOffset } of topic.partitions) {
        const one = this.#partition(notes, name, partition, image);
        if (one === undefined) continue;
        const offset = int64ToNumber(fetchOffset);
        if (one.first === NONE || one.isLost || offset < one.offset) {
          one.hasBegunAgain = one.first !== NONE;
          one.first = offset;
          one.hasReceived = one.isLost = false;
          one.jump = null;
        } else if (offset > one.offset && offset > one.receivedUpTo) {
          one.jump = { from: Math.max(one.offset, one.receivedUpTo), to: offset };
        }
        if (one.firstMs === NONE) one.firstMs = nowMs;
        one.offset = offset;
        one.fetchedMs = nowMs;
        one.fullFetch = notes.fullFetches;
        one.hasPosition = true;
      }
    }
  }

  #onFetched(notes: ConnectionNotes, response: ResponseDraft<typeof Fetch>, nowMs: number): void {
    notes.isFetching = false;
    notes.fetchedMs = nowMs;
    if (response.throttleTimeMs) notes.throttledUntilMs = nowMs + response.throttleTimeMs;
    let room = MAX_FETCHED_PARTITIONS;
    for (const topic of response.responses) {
      room -= topic.partitions.length;
      if (room < 0) return;
      let known: Map<number, PartitionNotes> | undefined;
      for (const { partitionIndex, errorCode, records, highWatermark } of topic.partitions) {
        if (errorCode) notes.hadFetchError = true;
        // Most partitions of most responses are empty, and change no note.
        if (!notes.hadFetchError && !records?.length) continue;
        known ??= notes.topics.get(topicName(topic, this.image()));
        const one = known?.get(partitionIndex);
        if (one === undefined) continue;
        one.wasDenied = errorCode === Errors.TOPIC_AUTHORIZATION_FAILED;
        one.isLost = errorCode === Errors.OFFSET_OUT_OF_RANGE;
        if (one.isLost) one.lost = one.offset;
        if (!records?.length) continue;
        one.hasReceived = true;
        one.receivedUpTo = Number(highWatermark);
        if (one.offset <= one.served) {
          const before = one.repeated?.offset === one.offset ? one.repeated.count : 1;
          one.repeated = { offset: one.offset, count: before + 1, atMs: nowMs };
        }
        one.served = one.offset;
      }
    }
  }

  #onShareFetched(notes: ConnectionNotes, { responses }: ResponseDraft<typeof ShareFetch>): void {
    const image = this.image();
    for (const topic of responses.slice(0, MAX_FETCHED_PARTITIONS)) {
      notes.hasAcquired ||= topic.partitions.some((one) => one.acquiredRecords.length > 0);
      // An ACL is about a whole topic, so one note for each topic is enough.
      const wasDenied = topic.partitions[0]?.errorCode === Errors.TOPIC_AUTHORIZATION_FAILED;
      if (!wasDenied && notes.topics.size === 0) continue;
      const one = this.#partition(notes, topicName(topic, image), 0, image);
      if (one !== undefined) one.wasDenied = wasDenied;
    }
  }

  #onMetadata(request: TracedRequest, { topics }: ResponseDraft<typeof Metadata>): void {
    if (topics.every(({ errorCode }) => errorCode === Errors.NONE)) {
      const notes = this.#open.get(request.session);
      const failed = notes?.lookup?.failed[0];
      if (notes && failed && topics.some(({ name }) => name === failed)) notes.lookup = undefined;
      return;
    }
    const names = (isFound: boolean) =>
      someTopics(
        topics.filter((one) => (one.errorCode === Errors.NONE) === isFound).map(({ name }) => name),
      );
    this.#notesOf(request).lookup = { failed: names(false), found: names(true) };
  }

  #onOffsets(
    request: TracedRequest,
    response: ResponseDraft<typeof ListOffsets>,
    image: MetadataImage,
  ): void {
    const asked = (request.body as RequestOf<typeof ListOffsets>).topics;
    // The handler responds in the order of the request.
    for (const [at, { name, partitions }] of response.topics.entries()) {
      for (const [index, found] of partitions.entries()) {
        const offset = Number(found.oldStyleOffsets?.[0] ?? found.offset ?? NONE);
        if (found.errorCode || offset < 0) continue;
        const notes = this.#notesOf(request);
        const { timestamp, currentLeaderEpoch = NONE } = asked[at]?.partitions[index] ?? {};
        const isLatest = timestamp === LATEST;
        // A consumer that can look up a position long before it fetches names the leader epoch.
        const isConsumer = currentLeaderEpoch >= 0;
        if (!isLatest && !isConsumer && notes.memberId === null) continue;
        const one = this.#partition(notes, name, found.partitionIndex, image);
        if (one === undefined) continue;
        one.lookedUp ??= offset;
        // Some admin clients name it too. Only Java's consumer waits for `poll` before it fetches.
        one.hasPosition ||= isConsumer && request.session.clientSoftwareName === JAVA_CLIENT;
        if (isLatest && one.latest === NONE) one.latest = offset;
      }
    }
  }

  #onCommitted(notes: ConnectionNotes, response: ResponseDraft<typeof OffsetFetch>) {
    const image = this.image();
    for (const topic of response.groups?.[0]?.topics ?? response.topics ?? []) {
      const name = topicName(topic, image);
      const count = image.topicByName(name)?.partitions.length ?? Infinity;
      for (const { partitionIndex, committedOffset, errorCode } of topic.partitions) {
        if (partitionIndex >= count)
          notes.missingPartition = { topic: name, partition: partitionIndex };
        if (notes.memberId === null) continue;
        const one = errorCode ? undefined : this.#partition(notes, name, partitionIndex, image);
        if (one === undefined) continue;
        if (one.askedMs === NONE) one.askedMs = this.clock.monotonicMs();
        if (committedOffset < 0) one.hadNoOffset = true;
        else one.lookedUp ??= Number(committedOffset);
      }
    }
  }

  #notesOf({ session, clientId, receivedAtMs }: TracedRequest): ConnectionNotes {
    let notes = this.#open.get(session);
    if (notes !== undefined) return notes;
    const { principal, clientHost } = session;
    notes = new ConnectionNotes(shorten(clientId ?? ''), { principal, clientHost }, receivedAtMs);
    // Nothing would remove the notes of a closed connection, and strangers must not leave any.
    const isKept =
      this.openSessions.has(session) && session.authenticator?.hasAuthenticated !== false;
    if (isKept) this.#open.set(session, notes);
    else notes.isComplete = false;
    return notes;
  }

  /** Undefined if the partition does not exist, or if there is no room for it. */
  #partition(notes: ConnectionNotes, topic: string, index: number, image: MetadataImage) {
    const ofTopic = notes.topics.get(topic);
    const known = ofTopic?.get(index);
    if (known !== undefined) return known;
    if (index < 0 || index >= (image.topicByName(topic)?.partitions.length ?? 0)) return undefined;
    if (this.#partitionCount >= MAX_PARTITIONS || !notes.isComplete) {
      notes.isComplete = false;
      return undefined;
    }
    const added = new PartitionNotes();
    notes.topics.set(topic, (ofTopic ?? new Map()).set(index, added));
    notes.partitionCount += 1;
    this.#partitionCount += 1;
    return added;
  }
}

/** A Fetch in a session does not repeat the offset, so a partition that `isFetched` keeps it. */
function forgetPast(at: PartitionNotes, isFetched: boolean): void {
  const { offset, fetchedMs, fullFetch, hasPosition } = at;
  const position = { first: offset, firstMs: fetchedMs, offset, fetchedMs, fullFetch };
  Object.assign(at, new PartitionNotes(), { hasPosition }, isFetched && position);
}

/** The topics for which its latest Fetch got TOPIC_AUTHORIZATION_FAILED. */
export function deniedTopics({ topics }: ConnectionNotes): string[] {
  const denied: string[] = [];
  // An ACL is about a whole topic, so one partition tells.
  for (const [topic, partitions] of topics) {
    if (partitions.values().next().value?.wasDenied) denied.push(topic);
  }
  return denied;
}

/** The fields that the heartbeats of consumer, share and streams groups can have. */
type Heartbeat = Partial<
  RequestOf<typeof ConsumerGroupHeartbeat> & RequestOf<typeof StreamsGroupHeartbeat>
>;
type HeartbeatResponse = Partial<ResponseDraft<typeof StreamsGroupHeartbeat>>;

function onHeartbeat(notes: ConnectionNotes, request: Heartbeat, response: HeartbeatResponse) {
  const { memberEpoch, subscribedTopicNames, topology } = request;
  const { errorCode = Errors.NONE, status } = response;
  notes.groupError = errorCode;
  if (errorCode === Errors.TOPIC_AUTHORIZATION_FAILED) {
    const sources = topology?.subtopologies.flatMap(({ sourceTopics }) => sourceTopics);
    notes.lookup = { failed: someTopics(subscribedTopicNames ?? sources ?? []), found: [] };
  }
  // The status for which an application leaves must outlive its last heartbeat.
  if (!status || (memberEpoch ?? 0) < 0) return;
  notes.statuses = status.map(({ statusCode, statusDetail }) => ({
    code: statusCode,
    detail: shorten(statusDetail, MAX_STATUS_LENGTH),
  }));
}

function setMember(notes: ConnectionNotes, groupId: string, memberId: string): void {
  if (groupId === notes.group && memberId === notes.memberId) return;
  setGroup(notes, groupId);
  notes.memberId = shorten(memberId);
  notes.members = [...new Set([memberKey({ groupId, memberId }), ...notes.members])].slice(
    0,
    MAX_MEMBERS,
  );
}

export interface MemberIds {
  readonly groupId: string;
  readonly memberId: string;
}

export const memberKey = ({ groupId, memberId }: MemberIds): string =>
  JSON.stringify([shorten(groupId), shorten(memberId)]);

function setGroup(notes: ConnectionNotes, group: string): void {
  if (group === notes.group) return;
  notes.group = group.length > MAX_GROUP_LENGTH ? null : group;
  notes.groupError = Errors.NONE;
}

/** Makes a copy, because a slice would keep the whole string in memory. */
const shorten = (text: string, max = MAX_TRACED_ID): string =>
  text.length > max ? [...text.slice(0, max)].join('') : text;

const someTopics = (names: readonly (string | null | undefined)[]): string[] =>
  names
    .slice(0, MAX_LOOKED_UP)
    .filter((name): name is string => typeof name === 'string' && name.length <= MAX_TOPIC_LENGTH);
