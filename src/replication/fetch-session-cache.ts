/**
 * The leader's side of incremental fetch sessions (KIP-227). The broker caches which partitions
 * a client fetches, so that requests contain only changes and responses only partitions with new
 * data. Session epoch 0 opens a session, -1 closes it and fetches without one, and any other must
 * be the expected next one.
 *
 * A partition without new data is idle: it is not read again before it changes. (Reading 3,000 idle
 * partitions for each fetch of a follower took 60 ms.)
 */
import { type LeaderEpoch, MAX_TOPIC_LENGTH, type Offset, type Uuid, ZERO_UUID } from '../base/ids';
import { MAX_INT32 } from '../base/limits';
import type { MonotonicMs } from '../base/times';
import type { Random } from '../platform/platform';
import { Errors } from '../protocol/errors';
import { FINAL_EPOCH, INITIAL_EPOCH, INVALID_SESSION_ID, nextEpoch } from './fetch-session-epochs';
import type { Changes, Purgatory, Watchers } from './purgatory';

/** Names a partition by topic id from Fetch version 13 on, before that by topic name. */
export interface FetchPartitionKey {
  /** Empty if the request contains a topic id that is not known yet. */
  readonly topic: string;
  /** Zero if the request contains a topic name. */
  readonly topicId: Uuid;
  readonly partition: number;
}

export interface FetchRequestPartition extends FetchPartitionKey {
  readonly fetchOffset: bigint;
  /** -1 = not given. */
  readonly currentLeaderEpoch: LeaderEpoch;
  /** The leader epoch of the last record that the client has; -1 = not given. */
  readonly lastFetchedEpoch: LeaderEpoch;
  /** The follower's log start offset; -1 for consumers. */
  readonly logStartOffset: Offset;
  readonly maxBytes: number;
  /** The high watermark that the follower knows (KIP-1166); the maximum int64 = not given. */
  readonly highWatermark: bigint;
}

/** The fields that decide whether the response must contain a partition. */
export interface FetchResponsePartition {
  readonly errorCode: number;
  readonly highWatermark: Offset;
  readonly logStartOffset: Offset;
  readonly recordBytes: number;
  /** The response contains a preferred replica or a diverging epoch. */
  readonly isRedirected: boolean;
  /** If the partition is idle: where to listen for its next change. */
  readonly idleUntil: Watchers | undefined;
}

export interface FetchSessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  /** Fetch version 13 or later. */
  readonly usesTopicIds: boolean;
  readonly isFromFollower: boolean;
  readonly partitions: readonly FetchRequestPartition[];
  readonly forgotten: readonly FetchPartitionKey[];
  /** A session may not grow beyond this, because each request can cause all of it to be read. */
  readonly maxPartitions: number;
  /** The changes after which an idle partition is read again. */
  readonly changes: Changes;
}

export interface FetchSessionLimits {
  /** `max.incremental.fetch.session.cache.slots`. */
  readonly maxSessions: number;
  /** For all sessions together. */
  readonly maxPartitions: number;
  /** Any new session may replace one that was not used for so long. */
  readonly evictionMs: number;
}

/** A request, completed from the state of its session. */
export type FetchContext =
  | { readonly kind: 'error'; readonly errorCode: number }
  | {
      readonly kind: 'fetch';
      /** The partitions to read now, in order. */
      partitions(): readonly FetchRequestPartition[];
      /** How many further partitions the session has that are idle. */
      idleCount(): number;
      /** Undefined without a session. */
      readonly watch: FetchSessionWatch | undefined;
      /**
       * Decides which session id the response contains, and which partitions. `results` has one
       * entry for each partition of the last call of `partitions`, which must be in the same turn.
       */
      finish(results: readonly FetchResponsePartition[], nowMs: MonotonicMs): FetchSessionResult;
      /**
       * The same for a response without partitions, because the client has exceeded its quota. The
       * next response contains what this one leaves out.
       */
      finishEmpty(): Pick<FetchSessionResult, 'errorCode' | 'sessionId'>;
    };

/** Reports changes of a session's partitions while a request waits. */
export interface FetchSessionWatch {
  /** Notified when any partition of the session changes. */
  readonly watchers: Watchers;
  /**
   * Also listens to the partitions that `partitions` returned last. Undefined for those that do not
   * exist.
   */
  listenTo(partitions: readonly (Watchers | undefined)[]): void;
  /** The partitions that changed since the last call, and where each change was reported. */
  takeChanged(): readonly Pick<CachedPartition, 'request' | 'watchers'>[];
}

export interface FetchSessionResult {
  readonly errorCode: number;
  readonly sessionId: number;
  /** Whether the response contains the partition at that index. */
  readonly included: (index: number) => boolean;
}

/** A partition of a session, with what the client knows about it. */
interface CachedPartition {
  request: FetchRequestPartition;
  highWatermark: Offset;
  logStartOffset: Offset;
  /** Where it listens for changes, and how to stop. */
  watchers: Watchers | undefined;
  removeListener: () => void;
}

interface FetchSession {
  readonly id: number;
  readonly isFromFollower: boolean;
  readonly usesTopicIds: boolean;
  readonly createdMs: MonotonicMs;
  usedMs: MonotonicMs;
  epoch: number;
  readonly changes: Changes;
  readonly watchers: Watchers;
  readonly partitions: Map<string, CachedPartition>;
  /** The partitions to read. Those that returned records last come last, so that all get a turn. */
  readonly active: Set<CachedPartition>;
  /** The active partitions that changed since `takeChanged` was called. */
  readonly changed: Set<CachedPartition>;
}

/** All fetch sessions of a broker. */
export class FetchSessionCache {
  /** Least recently used first. */
  readonly #sessions = new Map<number, FetchSession>();
  #partitionCount = 0;

  constructor(
    private readonly limits: FetchSessionLimits,
    private readonly random: Pick<Random, 'below'>,
    private readonly purgatory: Pick<Purgatory, 'newWatchers'>,
  ) {}

  get sessionCount(): number {
    return this.#sessions.size;
  }

  get partitionCount(): number {
    return this.#partitionCount;
  }

  /**
   * Completes a request from the state of its session. `topicName` resolves topic ids that were
   * unknown when the partition was added.
   */
  newContext(
    request: FetchSessionRequest,
    topicName: (id: Uuid) => string | undefined,
    nowMs: MonotonicMs,
  ): FetchContext {
    const { sessionId, sessionEpoch } = request;
    const session = this.#sessions.get(sessionId);
    if (sessionEpoch === INITIAL_EPOCH || sessionEpoch === FINAL_EPOCH) {
      if (session !== undefined) this.#remove(session);
      return this.#fullContext(request, sessionEpoch === INITIAL_EPOCH && isCacheable(request));
    }
    if (session === undefined) return failed(Errors.FETCH_SESSION_ID_NOT_FOUND);
    if (session.epoch !== sessionEpoch) return failed(Errors.INVALID_FETCH_SESSION_EPOCH);
    if (session.usesTopicIds !== request.usesTopicIds) {
      return failed(Errors.FETCH_SESSION_TOPIC_ID_ERROR);
    }
    return this.#incrementalContext(session, request, topicName, nowMs);
  }

  #fullContext(request: FetchSessionRequest, opensSession: boolean): FetchContext {
    const partitions = withoutDuplicates(request.partitions);
    return {
      kind: 'fetch',
      partitions: () => partitions,
      idleCount: () => 0,
      watch: undefined,
      finish: (results, nowMs) => ({
        errorCode: 0,
        sessionId: opensSession
          ? this.#open(request, partitions, results, nowMs)
          : INVALID_SESSION_ID,
        included: () => true,
      }),
      finishEmpty: () => ({ errorCode: 0, sessionId: INVALID_SESSION_ID }),
    };
  }

  #incrementalContext(
    session: FetchSession,
    request: FetchSessionRequest,
    topicName: (id: Uuid) => string | undefined,
    nowMs: MonotonicMs,
  ): FetchContext {
    this.#update(session, request);
    if (session.partitions.size === 0) {
      this.#remove(session);
      return this.#fullContext({ ...request, partitions: [] }, false);
    }
    const isTooLarge = session.partitions.size > request.maxPartitions;
    if (isTooLarge || this.#partitionCount > this.limits.maxPartitions || !isCacheable(request)) {
      // The client then sends a full request, which gets no session while the cache is full.
      this.#remove(session);
      return failed(Errors.FETCH_SESSION_ID_NOT_FOUND);
    }
    this.#touch(session, nowMs);
    session.epoch = nextEpoch(session.epoch);
    const expectedEpoch = session.epoch;
    const finishEmpty = () => {
      const errorCode = session.epoch === expectedEpoch ? 0 : Errors.INVALID_FETCH_SESSION_EPOCH;
      return { errorCode, sessionId: session.id };
    };
    let read: readonly CachedPartition[] = [...session.active];
    return {
      kind: 'fetch',
      partitions: () => {
        read = [...session.active];
        if (session.usesTopicIds) for (const cached of read) resolveName(cached, topicName);
        return read.map((cached) => cached.request);
      },
      idleCount: () => session.partitions.size - session.active.size,
      watch: {
        watchers: session.watchers,
        listenTo: (partitions) => {
          session.changed.clear();
          for (const [index, cached] of read.entries()) listen(session, cached, partitions[index]);
        },
        takeChanged: () => {
          const changed = [...session.changed];
          session.changed.clear();
          return changed;
        },
      },
      finish: (results) => {
        const { errorCode, sessionId } = finishEmpty();
        if (errorCode !== 0) return { errorCode, sessionId, included: () => false };
        const included = read.map((cached, index) => applyResult(session, cached, results[index]));
        return { errorCode, sessionId, included: (index) => included[index] === true };
      },
      finishEmpty,
    };
  }

  #update(session: FetchSession, request: FetchSessionRequest): void {
    const before = session.partitions.size;
    for (const partition of request.partitions) {
      const key = keyOf(partition);
      const known = session.partitions.get(key);
      if (known !== undefined) {
        known.request = { ...partition, topic: known.request.topic || partition.topic };
        session.active.add(known);
      } else {
        const cached = newCachedPartition(partition, -1, -1);
        session.partitions.set(key, cached);
        session.active.add(cached);
      }
    }
    for (const forgotten of request.forgotten) {
      const key = keyOf(forgotten);
      const cached = session.partitions.get(key);
      if (cached === undefined) continue;
      session.partitions.delete(key);
      session.active.delete(cached);
      session.changed.delete(cached);
      cached.removeListener();
    }
    this.#partitionCount += session.partitions.size - before;
  }

  /** Returns the id of the new session, or INVALID_SESSION_ID if the cache is full. */
  #open(
    request: FetchSessionRequest,
    partitions: readonly FetchRequestPartition[],
    results: readonly FetchResponsePartition[],
    nowMs: MonotonicMs,
  ): number {
    if (!this.#makeRoom(request.isFromFollower, partitions.length, nowMs))
      return INVALID_SESSION_ID;
    const session: FetchSession = {
      id: this.#newId(),
      isFromFollower: request.isFromFollower,
      usesTopicIds: request.usesTopicIds,
      createdMs: nowMs,
      usedMs: nowMs,
      epoch: nextEpoch(INITIAL_EPOCH),
      changes: request.changes,
      watchers: this.purgatory.newWatchers(),
      partitions: new Map(),
      active: new Set(),
      changed: new Set(),
    };
    for (const [index, partition] of partitions.entries()) {
      const { highWatermark = -1, logStartOffset = -1, idleUntil } = results[index] ?? {};
      const cached = newCachedPartition(partition, highWatermark, logStartOffset);
      session.partitions.set(keyOf(partition), cached);
      setIdle(session, cached, idleUntil);
    }
    this.#sessions.set(session.id, session);
    this.#partitionCount += session.partitions.size;
    return session.id;
  }

  /**
   * Evicts a session if the cache is full, as KIP-227 says: an unused one, or else an old one that
   * is smaller or from a consumer. Returns false if none of them may be evicted.
   */
  #makeRoom(isFromFollower: boolean, size: number, nowMs: MonotonicMs): boolean {
    const { maxSessions, maxPartitions, evictionMs } = this.limits;
    if (maxSessions === 0 || size > maxPartitions) return false;
    const fits = () => size <= maxPartitions - this.#partitionCount;
    // A few consumers can take all partitions, and a follower without a session delays acks=all.
    for (const session of isFromFollower ? this.#sessions.values() : []) {
      if (fits()) break;
      if (!session.isFromFollower) this.#remove(session);
    }
    if (!fits()) return false;
    if (this.#sessions.size < maxSessions) return true;
    const oldest: FetchSession | undefined = this.#sessions.values().next().value;
    if (oldest !== undefined && nowMs - oldest.usedMs > evictionMs) {
      this.#remove(oldest);
      return true;
    }
    let weakest: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      const isOld = nowMs - session.createdMs > evictionMs;
      const isEvictable = isOld || (isFromFollower && !session.isFromFollower);
      if (isEvictable && (weakest === undefined || hasLowerPriority(session, weakest)))
        weakest = session;
    }
    if (weakest === undefined || hasHigherPriority(weakest, isFromFollower, size)) return false;
    this.#remove(weakest);
    return true;
  }

  #newId(): number {
    for (;;) {
      const id = this.random.below(MAX_INT32 - 1) + 1;
      if (!this.#sessions.has(id)) return id;
    }
  }

  #touch(session: FetchSession, nowMs: MonotonicMs): void {
    session.usedMs = nowMs;
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
  }

  #remove(session: FetchSession): void {
    if (!this.#sessions.delete(session.id)) return;
    this.#partitionCount -= session.partitions.size;
    for (const cached of session.partitions.values()) cached.removeListener();
  }
}

/** A session does not cache invalid topic names, because many long keys are slow to look up. */
const isCacheable = ({ partitions }: FetchSessionRequest): boolean =>
  partitions.every(({ topic }) => topic.length <= MAX_TOPIC_LENGTH);

const failed = (errorCode: number): FetchContext => ({ kind: 'error', errorCode });

/** If a request lists a partition twice, the last entry counts. */
function withoutDuplicates(
  partitions: readonly FetchRequestPartition[],
): readonly FetchRequestPartition[] {
  if (partitions.length <= 1) return partitions;
  // Numbers are much cheaper keys than strings that are joined for each partition.
  const positions = new Map<string, Map<number, number>>();
  const unique: FetchRequestPartition[] = [];
  for (const each of partitions) {
    const topic = each.topicId === ZERO_UUID ? each.topic : each.topicId;
    let ofTopic = positions.get(topic);
    if (ofTopic === undefined) {
      ofTopic = new Map();
      positions.set(topic, ofTopic);
    }
    const position = ofTopic.get(each.partition) ?? unique.length;
    ofTopic.set(each.partition, position);
    unique[position] = each;
  }
  return unique;
}

const keyOf = (key: FetchPartitionKey): string =>
  key.topicId === ZERO_UUID ? `${key.topic}:${key.partition}` : `/${key.topicId}:${key.partition}`;

/** Consumer sessions are evicted before follower sessions, and small ones before large ones. */
function hasLowerPriority(one: FetchSession, other: FetchSession): boolean {
  if (one.isFromFollower !== other.isFromFollower) return other.isFromFollower;
  if (one.partitions.size !== other.partitions.size) {
    return one.partitions.size < other.partitions.size;
  }
  return one.id < other.id;
}

function hasHigherPriority(session: FetchSession, isFromFollower: boolean, size: number): boolean {
  if (session.isFromFollower !== isFromFollower) return session.isFromFollower;
  return session.partitions.size > size;
}

function resolveName(cached: CachedPartition, topicName: (id: Uuid) => string | undefined): void {
  if (cached.request.topic !== '') return;
  const topic = topicName(cached.request.topicId);
  if (topic !== undefined) cached.request = { ...cached.request, topic };
}

/** Caches the result. Returns whether it is new to the client. */
function applyResult(
  session: FetchSession,
  cached: CachedPartition,
  result: FetchResponsePartition | undefined,
): boolean {
  if (result === undefined) return false;
  const isNew =
    result.recordBytes > 0 ||
    result.highWatermark !== cached.highWatermark ||
    result.logStartOffset !== cached.logStartOffset ||
    result.isRedirected ||
    result.errorCode !== 0;
  // After an error, the next successful result must be in the response too.
  cached.highWatermark = result.errorCode === 0 ? result.highWatermark : -1;
  cached.logStartOffset = result.logStartOffset;
  // Move the partition to the end, so that the others get records too.
  if (result.recordBytes > 0) session.active.delete(cached);
  setIdle(session, cached, result.idleUntil);
  return isNew;
}

const newCachedPartition = (
  request: FetchRequestPartition,
  highWatermark: Offset,
  logStartOffset: Offset,
): CachedPartition => ({
  request,
  highWatermark,
  logStartOffset,
  watchers: undefined,
  removeListener: () => undefined,
});

/** Makes the partition idle until `watchers` report a change, or active if there are none. */
function setIdle(
  session: FetchSession,
  cached: CachedPartition,
  watchers: Watchers | undefined,
): void {
  if (watchers === undefined) {
    session.active.add(cached);
    return;
  }
  session.active.delete(cached);
  listen(session, cached, watchers);
}

function listen(
  session: FetchSession,
  cached: CachedPartition,
  watchers: Watchers | undefined,
): void {
  if (watchers === undefined || cached.watchers === watchers) return;
  cached.removeListener();
  cached.watchers = watchers;
  cached.removeListener = watchers.addListener((changes) => {
    if ((changes & session.changes) === 0) return;
    session.active.add(cached);
    session.changed.add(cached);
    session.watchers.changed(changes);
  });
}
