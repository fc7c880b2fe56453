/**
 * The latest requests of each connection, for the console. It keeps names and numbers, never the
 * content of a request. A node loads this file only when it has a console, or a query needs it.
 */
import type { MonotonicMs, WallMs } from '../../base/times';
import * as times from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock } from '../../platform/platform';
import type { AnyApi, RequestOf, ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import type { Metadata } from '../../protocol/apis/metadata';
import type { Produce } from '../../protocol/apis/produce';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { Errors, errorName } from '../../protocol/errors';
import { formatPrincipal } from '../../security/principal';
import type { ObservedRequest } from '../../server/client-observer';
import type { FirstError } from '../../server/response-errors';
import type { Session } from '../../server/session';
import * as incidents from './incident-log';
import type { ConnectionSummary, LoggedRequest } from './reports/client-activity';
import type { NamedTopic, RequestNames } from './request-names';
import * as requestNames from './request-names';

// In the lazily loaded part of the bundle, each use of a named import would call a getter. These
// functions run for every request, so they are read only once.
const { wallMs } = times;
const { shorten } = incidents;
const { getRequestGroups, resolveTopicName, getRequestTopics } = requestNames;

const MAX_REQUESTS_PER_CONNECTION = 40;
/** Failed requests have their own list, so that successful ones cannot evict them. */
const MAX_FAILURES_PER_CONNECTION = 10;
/** Additional open connections keep only their totals. */
const MAX_DETAILED_CONNECTIONS = 1_000;
/** The limit for closed connections with errors, and separately for those without. */
const MAX_CLOSED_CONNECTIONS = 100;
const MAX_TOPICS_PER_ENTRY = 3;
/**
 * How long a reading of the wall clock is reused. This is below `TOLERATED_LATENESS_MS`, so the
 * clock is read again after the process has paused.
 */
const MAX_WALL_AGE_MS = 100;
const NEVER = times.monotonicMs(-Infinity);

const isHeartbeat = ({ name }: AnyApi): boolean =>
  name === 'Heartbeat' ||
  name === 'ConsumerGroupHeartbeat' ||
  name === 'ShareGroupHeartbeat' ||
  name === 'StreamsGroupHeartbeat';

/** These errors are normal steps of the protocol, so healthy clients get them too. */
const EXPECTED_ERRORS: ReadonlySet<number> = new Set([
  Errors.MEMBER_ID_REQUIRED,
  Errors.REBALANCE_IN_PROGRESS,
  Errors.STALE_MEMBER_EPOCH,
  Errors.CONCURRENT_TRANSACTIONS,
  Errors.UNSTABLE_OFFSET_COMMIT,
  Errors.FETCH_SESSION_ID_NOT_FOUND,
  Errors.INVALID_FETCH_SESSION_EPOCH,
  Errors.FETCH_SESSION_TOPIC_ID_ERROR,
  Errors.UNKNOWN_SUBSCRIPTION_ID,
]);
/** A client tries these requests first, and after this error it sends an older one. */
const FALLBACK_ERRORS: Readonly<Record<string, number | undefined>> = {
  ApiVersions: Errors.UNSUPPORTED_VERSION,
  ConsumerGroupDescribe: Errors.GROUP_ID_NOT_FOUND,
};
/** A client gets these while a leader or a coordinator starts or moves, and retries. */
const TRANSIENT_ERRORS: ReadonlySet<number> = new Set([
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.COORDINATOR_NOT_AVAILABLE,
  Errors.NOT_COORDINATOR,
  Errors.LEADER_NOT_AVAILABLE,
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.FENCED_LEADER_EPOCH,
  Errors.UNKNOWN_LEADER_EPOCH,
  Errors.OFFSET_NOT_AVAILABLE,
  Errors.NOT_CONTROLLER,
]);
/** Transient errors count as failures if they last longer than this. */
const MAX_RETRY_MS = 10_000;

/** The totals and latest requests of one connection. `ConnectionSummary` explains the totals. */
class ConnectionLog {
  requests = 0;
  errors = 0;
  requestBytes = 0;
  responseBytes = 0;
  batches = 0;
  records = 0;
  batchesWithoutProducerId = 0;
  acks: number | null = null;
  lastRequestMs: WallMs | null = null;
  closeReason: string | null = null;
  /** When the latest series of transient errors began. */
  #firstRetryMs = NEVER;
  #lastRetryMs = NEVER;
  /** A ring buffer: the next request replaces the one at `#nextIndex`. */
  readonly recent: LoggedRequest[] = [];
  #nextIndex = 0;
  /** The failed requests, the oldest first. */
  readonly failures: LoggedRequest[] = [];
  /** The entry that empty fetches share, until a request that is not idle comes between. */
  idleFetch: LoggedRequest | undefined;
  /** The entry that heartbeats share, in the same way. */
  heartbeat: LoggedRequest | undefined;
  /** Most requests name the same topic as the one before, so their entries share this list. */
  lastTopics: readonly string[] = [];

  constructor(
    readonly openedMs: WallMs,
    /** False if the connection keeps only its totals. */
    readonly isDetailed: boolean,
  ) {}

  add(entry: LoggedRequest, api: AnyApi): void {
    this.recent[this.#nextIndex] = entry;
    this.#nextIndex = (this.#nextIndex + 1) % MAX_REQUESTS_PER_CONNECTION;
    if (!entry.isIdle) {
      this.idleFetch = undefined;
      this.heartbeat = undefined;
    } else if (isHeartbeat(api)) {
      this.heartbeat = entry;
    } else {
      this.idleFetch = entry;
    }
  }

  /** Records a transient error, and returns for how many milliseconds such errors have lasted. */
  addRetry(nowMs: MonotonicMs): number {
    if (nowMs - this.#lastRetryMs > MAX_RETRY_MS) this.#firstRetryMs = nowMs;
    this.#lastRetryMs = nowMs;
    return nowMs - this.#firstRetryMs;
  }

  /** Makes an equal entry the newest failure, or else adds `entry`. Returns the stored entry. */
  addFailure(entry: LoggedRequest): LoggedRequest {
    const { api, version, error, group, topics } = entry;
    const index = this.failures.findIndex(
      (other) =>
        other.api === api &&
        other.version === version &&
        other.error === error &&
        other.group === group &&
        other.topics[0] === topics[0],
    );
    const equalFailure = index === -1 ? undefined : this.failures.splice(index, 1)[0];
    const failure = equalFailure ?? entry;
    this.failures.push(failure);
    if (this.failures.length > MAX_FAILURES_PER_CONNECTION) this.failures.shift();
    return failure;
  }
}

/** A connection with its latest requests. `recent` has those that did not fail, in no order. */
export interface LoggedConnection {
  readonly summary: ConnectionSummary;
  readonly log: {
    readonly recent: readonly LoggedRequest[];
    readonly failures: readonly LoggedRequest[];
  };
}

/** Logs the requests of all open connections, and keeps the logs of recently closed ones. */
export class RequestLog {
  /** When logging started. */
  readonly sinceMs: WallMs;
  readonly #open = new Map<Session, ConnectionLog>();
  readonly #closed: LoggedConnection[] = [];
  readonly #closedWithProblem: LoggedConnection[] = [];
  /** The number of logs in `#open` with `isDetailed`. */
  #detailedCount = 0;
  /** Numbers the logged requests. An entry's `id` is the number of its first request. */
  #nextSequence = 0;
  #cachedWallMs = wallMs(0);
  /** When `#cachedWallMs` was read. */
  #wallReadAtMs = NEVER;

  constructor(
    private readonly clock: Pick<Clock, 'wallMs'>,
    private readonly getImage: () => MetadataImage,
    private readonly canAutoCreateTopics: () => boolean,
  ) {
    this.sinceMs = clock.wallMs();
  }

  /** Yields the closed connections, then the open ones from the oldest on. Skips consoles. */
  *listConnections(): Generator<LoggedConnection> {
    yield* this.#closedWithProblem;
    yield* this.#closed;
    for (const [session, log] of this.#open) {
      if (!session.isConsole) yield { summary: summarizeConnection(session, log, null), log };
    }
  }

  onOpened(session: Session, openedMs: WallMs): void {
    const isDetailed = this.#detailedCount < MAX_DETAILED_CONNECTIONS;
    if (isDetailed) this.#detailedCount += 1;
    this.#open.set(session, new ConnectionLog(openedMs, isDetailed));
  }

  onRejected(session: Session, reason: string): void {
    const log = this.#open.get(session);
    if (log !== undefined) log.closeReason ??= reason;
  }

  onClosed(session: Session): void {
    const log = this.#open.get(session);
    if (log === undefined) return;
    this.#open.delete(session);
    if (log.isDetailed) this.#detailedCount -= 1;

    // Health checks connect and leave. A rejected client is listed among the rejections.
    if (session.isConsole || (log.requests === 0 && session.clientId === '')) return;
    const hasProblem = log.errors > 0 || log.closeReason !== null;
    const closed = hasProblem ? this.#closedWithProblem : this.#closed;
    const summary = summarizeConnection(session, log, this.clock.wallMs());
    closed.push({ summary, log });
    if (closed.length > MAX_CLOSED_CONNECTIONS) closed.shift();
  }

  onAppended(session: Session, recordCount: number, hasProducerId: boolean): void {
    const log = this.#open.get(session);
    if (log === undefined) return;
    log.batches += 1;
    log.records += recordCount;
    if (!hasProducerId) log.batchesWithoutProducerId += 1;
  }

  /** Adds a finished request to the totals and to the latest requests of its connection. */
  onResponse(
    request: ObservedRequest,
    response: unknown,
    responseBytes: number,
    monotonicMs: MonotonicMs,
    error: FirstError | undefined,
  ): void {
    const log = this.#open.get(request.session);
    if (log === undefined) return;

    const nowMs = this.#readWallMs(monotonicMs);
    log.lastRequestMs = nowMs;
    log.requests += 1;
    log.requestBytes += request.sizeInBytes;
    log.responseBytes += responseBytes;
    let isFailure = false;
    if (error !== undefined) isFailure = this.#trackError(log, request, error.code, monotonicMs);
    if (isFailure) log.errors += 1;
    if (request.handler.api.name === 'Produce') {
      log.acks = (request.body as RequestOf<typeof Produce>).acks;
    }
    if (!log.isDetailed) return;

    const entry = this.#findOrAddEntry(log, request, response, error, isFailure, nowMs);
    entry.sequence = this.#nextSequence++;
    entry.count += 1;
    entry.lastMs = nowMs;
    entry.durationMs = monotonicMs - request.receivedAtMs;
    entry.requestBytes = request.sizeInBytes;
    entry.responseBytes = responseBytes;
  }

  /** Reading the wall clock is slow, so this adds the elapsed time to a cached reading. */
  #readWallMs(monotonicMs: MonotonicMs): WallMs {
    if (monotonicMs - this.#wallReadAtMs > MAX_WALL_AGE_MS) {
      this.#cachedWallMs = this.clock.wallMs();
      this.#wallReadAtMs = monotonicMs;
    }
    return wallMs(this.#cachedWallMs + (monotonicMs - this.#wallReadAtMs));
  }

  /** Records a transient error as a retry. Returns whether the error counts as a failure. */
  #trackError(
    log: ConnectionLog,
    request: ObservedRequest,
    code: number,
    nowMs: MonotonicMs,
  ): boolean {
    const { name } = request.handler.api;
    if (EXPECTED_ERRORS.has(code) || FALLBACK_ERRORS[name] === code) return false;
    const isCreatingTopic =
      name === 'Metadata' &&
      code === Errors.UNKNOWN_TOPIC_OR_PARTITION &&
      (request.body as RequestOf<typeof Metadata>).allowAutoTopicCreation &&
      this.canAutoCreateTopics();
    if (!isCreatingTopic && !TRANSIENT_ERRORS.has(code)) return true;

    const retryDurationMs = log.addRetry(nowMs);
    return retryDurationMs > MAX_RETRY_MS;
  }

  /**
   * Returns the entry of earlier, equivalent requests, or adds a new one whose counters the caller
   * fills in. The parameters are positional, which saves an allocation per request.
   */
  #findOrAddEntry(
    log: ConnectionLog,
    { session, handler: { api }, apiVersion, body }: ObservedRequest,
    response: unknown,
    error: FirstError | undefined,
    isFailure: boolean,
    nowMs: WallMs,
  ): LoggedRequest {
    const fetchTopics =
      error === undefined ? findActiveFetchTopics(api, body, response) : undefined;
    const isFetch = fetchTopics !== undefined;
    const isIdle = isFetch ? fetchTopics.length === 0 : !error && isHeartbeat(api);
    const idleEntry = isFetch ? log.idleFetch : log.heartbeat;
    if (isIdle && idleEntry !== undefined) return idleEntry;

    // Produce and Fetch bypass the general lookups, because reading absent fields is slow.
    let topics: readonly NamedTopic[];
    if (error?.topic !== undefined) topics = [error.topic as NamedTopic];
    else if (api.name === 'Produce') topics = (body as RequestOf<typeof Produce>).topicData;
    else if (fetchTopics?.length) topics = fetchTopics;
    else topics = getRequestTopics(body as RequestNames);
    const hasNoGroup = api.name === 'Fetch' || api.name === 'Produce';
    const group = hasNoGroup ? undefined : getRequestGroups(body as RequestNames)[0];

    const entry: LoggedRequest = {
      connectionId: session.connectionId,
      api: api.name,
      version: apiVersion,
      id: this.#nextSequence,
      sequence: 0,
      count: 0,
      firstMs: nowMs,
      lastMs: nowMs,
      durationMs: 0,
      requestBytes: 0,
      responseBytes: 0,
      error: error === undefined ? null : errorName(error.code),
      isFailure,
      isIdle,
      topics: this.#resolveTopicNames(topics, log),
      moreTopics: Math.max(0, topics.length - MAX_TOPICS_PER_ENTRY),
      group: group === undefined ? null : shorten(group),
    };
    if (entry.isFailure) return log.addFailure(entry);
    log.add(entry, api);
    return entry;
  }

  /** Returns the names of the first few topics, without the ids that belong to no topic. */
  #resolveTopicNames(topics: readonly NamedTopic[], log: ConnectionLog): readonly string[] {
    const { lastTopics } = log;
    const isSingleTopic = topics.length === 1 && lastTopics.length === 1;
    if (
      isSingleTopic &&
      resolveTopicName(topics[0] as NamedTopic, this.getImage()) === lastTopics[0]
    ) {
      return lastTopics;
    }
    const firstTopics =
      topics.length > MAX_TOPICS_PER_ENTRY ? topics.slice(0, MAX_TOPICS_PER_ENTRY) : topics;
    const names = firstTopics.map((topic) => shorten(resolveTopicName(topic, this.getImage())));
    log.lastTopics = names.filter((name) => name !== '');
    return log.lastTopics;
  }
}

/**
 * Returns the topics in which a fetch received or acknowledged records. Returns undefined if the
 * request is neither a Fetch nor a ShareFetch.
 */
function findActiveFetchTopics(
  api: AnyApi,
  request: unknown,
  response: unknown,
): readonly NamedTopic[] | undefined {
  if (api.name === 'Fetch') return filterTopicsWithRecords(response);
  if (api.name !== 'ShareFetch') return undefined;
  const withRecords = filterTopicsWithRecords(response);
  if (withRecords.length > 0) return withRecords;
  return (request as RequestOf<typeof ShareFetch>).topics.filter(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  );
}

type FetchedTopic = NonNullable<ResponseDraft<typeof Fetch>['responses']>[number];

const NO_TOPICS: readonly FetchedTopic[] = [];

function hasRecords({ partitions }: FetchedTopic): boolean {
  for (const { records } of partitions) if (records?.length) return true;
  return false;
}

/** Most responses have at most one topic, and for those this function allocates nothing. */
function filterTopicsWithRecords(response: unknown): readonly FetchedTopic[] {
  const topics = (response as ResponseDraft<typeof Fetch> | undefined)?.responses ?? NO_TOPICS;
  if (topics.length === 1) return hasRecords(topics[0] as FetchedTopic) ? topics : NO_TOPICS;
  return topics.length === 0 ? NO_TOPICS : topics.filter(hasRecords);
}

function summarizeConnection(
  session: Session,
  log: ConnectionLog,
  closedMs: WallMs | null,
): ConnectionSummary {
  const { clientSoftwareName: name, clientSoftwareVersion: version, authenticator } = session;
  const isLoggedIn = authenticator?.hasAuthenticated ?? true;
  return {
    connectionId: session.connectionId,
    clientId: shorten(session.clientId),
    // As in Kafka, the name is `unknown` until the client reports it in ApiVersions.
    software: name === 'unknown' ? null : `${shorten(name)} ${shorten(version)}`,
    principal: isLoggedIn ? shorten(formatPrincipal(session.principal)) : null,
    host: session.clientHost,
    port: session.clientPort,
    listener: session.listener,
    openedMs: log.openedMs,
    closedMs,
    closeReason: log.closeReason,
    lastRequestMs: log.lastRequestMs,
    requests: log.requests,
    errors: log.errors,
    requestBytes: log.requestBytes,
    responseBytes: log.responseBytes,
    batches: log.batches,
    records: log.records,
    batchesWithoutProducerId: log.batchesWithoutProducerId,
    acks: log.acks,
  };
}
