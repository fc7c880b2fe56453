/**
 * Records the error codes that producers and consumers get, which members leave their groups, and
 * whether they have recovered since. Most successful requests cost only a lookup or two.
 */
import type { MonotonicMs } from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import { Errors } from '../../protocol/errors';
import type { ObservedRequest } from '../../server/client-observer';
import type { FirstError } from '../../server/response-errors';
import type { Session } from '../../server/session';
import { isJoinEpoch, isLeaveEpoch } from './consumer-connection';
import { IncidentLog, IncidentRateLimit, shorten, toClientName } from './incident-log';
import type { Departure, Failure, Occurrences, RecoveryState } from './reports/evidence';
import {
  getRequestGroups,
  isFromFollower,
  type NamedTopic,
  type RequestNames,
  resolveTopicName,
} from './request-names';

/** The requests with which members join and leave. */
const MEMBERSHIP_APIS: ReadonlySet<string> = new Set([
  'JoinGroup',
  'LeaveGroup',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
]);
/** The APIs of producers and consumers, except Metadata, whose errors `ConsumerTracker` records. */
const TRACKED_APIS: ReadonlySet<string> = new Set([
  ...MEMBERSHIP_APIS,
  'Produce',
  'InitProducerId',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'TxnOffsetCommit',
  'EndTxn',
  'Fetch',
  'ShareFetch',
  'ShareAcknowledge',
  'OffsetFetch',
  'OffsetCommit',
  'FindCoordinator',
  'SyncGroup',
  'Heartbeat',
]);
/** Healthy members get these whenever they join or rebalance. */
const REBALANCE_ERRORS: readonly number[] = [
  Errors.MEMBER_ID_REQUIRED,
  Errors.REBALANCE_IN_PROGRESS,
];
/** The recovery of a connection's older entries is not tracked. */
const MAX_ENTRIES_PER_CONNECTION = 20;
const MAX_ENTRIES_PER_MS = 20;
/**
 * A member that leaves after this share of its poll interval may have exceeded the interval. It is
 * below 1, because the client's timer may start a moment before the response to its join.
 */
const POLL_TIMEOUT_RATIO = 0.9;

/**
 * A log entry that later requests on the same connection can mark as recovered. The fields of an
 * incident are its key in the log, so the optional fields, which change, are set only after the log
 * has stored the entry.
 */
interface TrackedEntry extends Partial<RecoveryState> {
  /** The API whose success counts as a recovery. */
  api: string;
  topic: string | null;
  /** The connection on which the incident last occurred. */
  connectionId?: number;
}

/** The stored form of a report. The log adds the count and the times. */
type StoredIncident<Report> = Omit<Report, keyof Occurrences | keyof RecoveryState> & TrackedEntry;

/** The fields that the requests of members can have. */
interface MemberFields extends RequestNames {
  readonly groupInstanceId?: string | null;
  readonly instanceId?: string | null;
  readonly memberEpoch?: number;
  readonly rebalanceTimeoutMs?: number;
  readonly members?: readonly { readonly reason: string | null }[];
}

interface FailedRequest {
  readonly api: string;
  readonly code: number;
  readonly topic: string | undefined;
  readonly body?: MemberFields;
  readonly errorMessage?: string | null | undefined;
}

interface LastJoin {
  readonly joinedMs: MonotonicMs;
  /** The member's `max.poll.interval.ms`. It is not positive if the request had none. */
  readonly pollIntervalMs: number;
}

/** The recent errors of clients and departures of members on one node. */
export class FailureLog {
  readonly errors = new IncidentLog<StoredIncident<Failure>, MonotonicMs>();
  readonly departures = new IncidentLog<StoredIncident<Departure>, MonotonicMs>();
  readonly #entriesBySession = new Map<Session, Set<TrackedEntry>>();
  readonly #lastJoins = new WeakMap<Session, LastJoin>();
  readonly #rateLimit = new IncidentRateLimit(MAX_ENTRIES_PER_MS);
  /** All connections share this. If it is overwritten too early, an entry loses its detail. */
  #lastInvalidBatch: { connectionId: number; code: number; reason: string } | undefined;

  constructor(
    private readonly getImage: () => MetadataImage,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  /** Records the error in a response, or else the recovery, join or departure that it shows. */
  onResponse(
    request: ObservedRequest,
    result: unknown,
    error: FirstError | undefined,
    nowMs: MonotonicMs,
  ): void {
    if (error !== undefined) {
      this.#onError(request, result, error, nowMs);
      return;
    }
    const { session } = request;
    const api = request.handler.api.name;
    // A producer recovers per topic, so the observer calls `onSuccess` for each appended batch.
    if (api === 'Produce') return;
    this.onSuccess(session, api, undefined);
    if (MEMBERSHIP_APIS.has(api)) {
      this.#trackMembership(session, api, request.body as MemberFields, nowMs);
    }
  }

  /** Keeps the reason for the error that follows, because a Produce response may not have it. */
  onInvalidBatch({ connectionId }: Session, code: number, reason: string): void {
    this.#lastInvalidBatch = { connectionId, code, reason };
  }

  /** Records an error of an authenticated client, unless errors arrive too fast. */
  add(session: Session, request: FailedRequest, nowMs: MonotonicMs): void {
    const isAdmitted = this.#tryAdmit(session, nowMs);
    if (!isAdmitted) return;

    const { api, code, topic, body = {}, errorMessage } = request;
    // A request can name several groups, but a consumer names only its own.
    const group = getRequestGroups(body)[0];
    const instanceId = body.groupInstanceId ?? body.instanceId;
    const failure = {
      ...toClientName(session),
      api,
      code,
      topic: shortenOrNull(topic),
      group: shortenOrNull(group),
      instanceId: shortenOrNull(instanceId),
    };
    const entry = this.errors.add(`${failure.host} ${failure.clientId}`, failure, nowMs);

    const batch = this.#lastInvalidBatch;
    const isCausedByBatch = batch?.connectionId === session.connectionId && batch.code === code;
    this.#trackRecovery(session, entry, isCausedByBatch ? batch.reason : errorMessage);
  }

  /** Marks the session's entries for this API as recovered. An undefined topic matches all. */
  onSuccess(session: Session, api: string, topic: string | undefined): void {
    // Usually no connection has failed, and checking the size is cheaper than a lookup.
    if (this.#entriesBySession.size === 0) return;
    const entries = this.#entriesBySession.get(session);
    if (entries === undefined) return;
    for (const entry of entries) {
      const isMatch = entry.api === api && (topic === undefined || topic === entry.topic);
      if (isMatch && entry.connectionId === session.connectionId) entry.hasRecovered = true;
    }
  }

  onClosed(session: Session): void {
    for (const entry of this.#entriesBySession.get(session) ?? []) {
      if (entry.connectionId === session.connectionId) entry.isOpen = false;
    }
    this.#entriesBySession.delete(session);
  }

  clear(): void {
    this.errors.clear();
    this.departures.clear();
    this.#entriesBySession.clear();
  }

  #onError(request: ObservedRequest, result: unknown, error: FirstError, nowMs: MonotonicMs): void {
    const api = request.handler.api.name;
    if (!TRACKED_APIS.has(api) || REBALANCE_ERRORS.includes(error.code)) return;
    if (api === 'Fetch' && isFromFollower(request.body as RequestOf<typeof Fetch>)) return;

    const body = request.body as MemberFields;
    const topic = error.topic && resolveTopicName(error.topic as NamedTopic, this.getImage());
    const { errorMessage } = result as { errorMessage?: string | null };
    this.add(request.session, { api, code: error.code, topic, body, errorMessage }, nowMs);
  }

  #trackMembership(session: Session, api: string, body: MemberFields, nowMs: MonotonicMs): void {
    if (api === 'JoinGroup' || isJoinEpoch(body.memberEpoch)) {
      // Consumers send `max.poll.interval.ms` as their rebalance timeout.
      this.#lastJoins.set(session, {
        joinedMs: nowMs,
        pollIntervalMs: body.rebalanceTimeoutMs ?? 0,
      });
    } else if (api === 'LeaveGroup' || isLeaveEpoch(body.memberEpoch)) {
      this.#addDeparture(session, api, body, nowMs);
    }
  }

  #addDeparture(session: Session, api: string, body: MemberFields, nowMs: MonotonicMs): void {
    const isAdmitted = this.#tryAdmit(session, nowMs);
    if (!isAdmitted) return;

    const join = this.#lastJoins.get(session);
    // A member recovers from a departure by joining again.
    const rejoinApi = api === 'LeaveGroup' ? 'JoinGroup' : api;
    const departure = {
      ...toClientName(session),
      api: rejoinApi,
      topic: null,
      group: shorten(body.groupId ?? ''),
      pollIntervalMs: join && hasPollIntervalElapsed(join, nowMs) ? join.pollIntervalMs : null,
    };
    const entry = this.departures.add(departure.group, departure, nowMs);
    // A member that leaves by itself is the only one in its request.
    this.#trackRecovery(session, entry, body.members?.[0]?.reason);
  }

  /** Returns whether to record an incident of this session, and counts it for the rate limit. */
  #tryAdmit(session: Session, nowMs: MonotonicMs): boolean {
    if (session.listenerType !== 'broker' || session.local === undefined) return false;
    // Unauthenticated clients must not use memory.
    if (session.authenticator?.hasAuthenticated === false) return false;
    return this.#rateLimit.tryAcquire(nowMs);
  }

  /** Ties the entry to the session, whose next success or closing then updates it. */
  #trackRecovery(session: Session, entry: TrackedEntry, detail: string | null | undefined): void {
    entry.recurrences ??= 0;
    if (entry.hasRecovered) entry.recurrences += 1;
    entry.hasRecovered = false;
    entry.isOpen = this.openSessions.has(session);
    entry.connectionId = session.connectionId;
    entry.detail = shortenOrNull(detail);
    if (!entry.isOpen) return;

    const entries = this.#entriesBySession.get(session) ?? new Set();
    entries.add(entry);
    this.#entriesBySession.set(session, entries);
    for (const oldest of entries) {
      if (entries.size <= MAX_ENTRIES_PER_CONNECTION) break;
      // Its recovery is no longer tracked, so it counts as closed, unless another session has it.
      if (oldest.connectionId === session.connectionId) oldest.isOpen = false;
      entries.delete(oldest);
    }
  }
}

const hasPollIntervalElapsed = (
  { joinedMs, pollIntervalMs }: LastJoin,
  nowMs: MonotonicMs,
): boolean => pollIntervalMs > 0 && nowMs - joinedMs >= POLL_TIMEOUT_RATIO * pollIntervalMs;

const shortenOrNull = (text: string | null | undefined): string | null =>
  text ? shorten(text) : null;
