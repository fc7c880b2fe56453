/**
 * Records the error codes that producers and consumers get, which members leave their groups, and
 * whether they have recovered since. A request that succeeds costs one lookup at most.
 */
import type { MetadataImage } from '../../metadata/image/image';
import type { RequestOf } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import { Errors } from '../../protocol/errors';
import { formatPrincipal } from '../../security/principal';
import type { ObservedRequest } from '../../server/client-observer';
import type { FirstError } from '../../server/response-errors';
import type { Session } from '../../server/session';
import { IncidentLog, shorten } from './incident-log';
import type {
  ClientName,
  Departure,
  Failure,
  Occurrences,
  RecoveryState,
} from './reports/evidence';
import { groupsOf, isFromFollower, type NamedTopic, type Names, topicName } from './request-names';

/** The requests of producers and consumers. `consumer-tracker.ts` tracks Metadata. */
const TRACKED_APIS =
  /^Produce|ProducerId$|Txn$|(Fetch|Acknowledge|Commit|Coordinator|Group|Heartbeat)$/;
/** The requests with which members join and leave. */
const MEMBERSHIP_APIS: ReadonlySet<string> = new Set([
  'JoinGroup',
  'LeaveGroup',
  ...['Consumer', 'Share', 'Streams'].map((kind) => `${kind}GroupHeartbeat`),
]);
/** These are normal steps of the protocol. */
const EXPECTED_ERRORS: readonly number[] = [
  Errors.MEMBER_ID_REQUIRED,
  Errors.REBALANCE_IN_PROGRESS,
];
const MAX_PER_CONNECTION = 20;
const MAX_PER_MS = 20;

type Stored<Report> = Omit<Report, keyof Occurrences | keyof RecoveryState>;
/** `api` is the API whose success counts as a recovery. */
type TrackedEntry = Partial<RecoveryState> & {
  api: string;
  topic: string | null;
  connectionId?: number;
};

/** The fields that the requests of members can have. */
interface MemberFields extends Names {
  readonly groupInstanceId?: string | null;
  readonly instanceId?: string | null;
  readonly memberEpoch?: number;
  readonly rebalanceTimeoutMs?: number;
  readonly members?: readonly { readonly reason: string | null }[];
}

export const clientNameOf = (session: Session): ClientName => ({
  clientId: shorten(session.clientId),
  host: session.clientHost,
  principal: shorten(formatPrincipal(session.principal)),
});

export class FailureLog {
  /** Their times are monotonic. */
  readonly errors = new IncidentLog<Stored<Failure> & TrackedEntry>();
  readonly departures = new IncidentLog<Stored<Departure> & TrackedEntry>();
  readonly #entriesBySession = new Map<Session, Set<TrackedEntry>>();
  readonly #joins = new WeakMap<Session, { atMs: number; pollIntervalMs: number }>();
  #invalid: { connectionId: number; code: number; reason: string } | undefined;
  #lastMs = 0;
  #countThisMs = 0;

  constructor(
    private readonly image: () => MetadataImage,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  onResponse(request: ObservedRequest, result: unknown, error: FirstError | undefined, ms: number) {
    const { session } = request;
    const api = request.handler.api.name;
    const body = request.body as MemberFields;
    if (error === undefined) {
      if (api === 'Produce') return;
      this.onSuccess(session, api, undefined);
      if (MEMBERSHIP_APIS.has(api)) this.#trackMembership(session, api, body, ms);
    } else if (TRACKED_APIS.test(api) && !EXPECTED_ERRORS.includes(error.code)) {
      if (api === 'Fetch' && isFromFollower(request.body as RequestOf<typeof Fetch>)) return;
      const topic = error.topic && topicName(error.topic as NamedTopic, this.image());
      const { errorMessage } = result as { errorMessage?: string | null };
      this.add(session, { api, code: error.code, topic, body, errorMessage }, ms);
    }
  }

  /** A Produce response does not always say why a batch is invalid, so its handler reports it. */
  onInvalidBatch({ connectionId }: Session, code: number, reason: string): void {
    this.#invalid = { connectionId, code, reason };
  }

  add(
    session: Session,
    failed: Pick<Failure, 'api' | 'code'> & {
      readonly topic: string | undefined;
      readonly body?: MemberFields;
      readonly errorMessage?: string | null | undefined;
    },
    nowMs: number,
  ): void {
    if (!this.#shouldRecord(session, nowMs)) return;
    const { api, code, topic, body = {}, errorMessage } = failed;
    const [group, instanceId] = [groupsOf(body)[0], body.groupInstanceId ?? body.instanceId];
    const failure = {
      ...clientNameOf(session),
      api,
      code,
      topic: topic ? shorten(topic) : null,
      group: group ? shorten(group) : null,
      instanceId: instanceId ? shorten(instanceId) : null,
    };
    const invalid = this.#invalid;
    const isInvalid = invalid?.connectionId === session.connectionId && invalid.code === code;
    const entry = this.errors.add(`${failure.host} ${failure.clientId}`, failure, nowMs);
    this.#trackRecovery(session, entry, isInvalid ? invalid.reason : errorMessage);
  }

  /** Without a topic, it counts for all topics. */
  onSuccess(session: Session, api: string, topic: string | undefined): void {
    const entries =
      this.#entriesBySession.size === 0 ? undefined : this.#entriesBySession.get(session);
    if (entries === undefined) return;
    for (const entry of entries) {
      const isSame = entry.api === api && (topic === undefined || topic === entry.topic);
      if (isSame && entry.connectionId === session.connectionId) entry.hasRecovered = true;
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

  #trackMembership(session: Session, api: string, body: MemberFields, nowMs: number): void {
    const epoch = body.memberEpoch;
    if (api === 'JoinGroup' || epoch === 0) {
      // Consumers send `max.poll.interval.ms` as their rebalance timeout.
      this.#joins.set(session, { atMs: nowMs, pollIntervalMs: body.rebalanceTimeoutMs ?? -1 });
    } else if ((api === 'LeaveGroup' || (epoch ?? 0) < 0) && this.#shouldRecord(session, nowMs)) {
      const { atMs = nowMs, pollIntervalMs = -1 } = this.#joins.get(session) ?? {};
      // The client's clock may have started a moment before the response to its join.
      const isLate = pollIntervalMs > 0 && nowMs - atMs >= 0.9 * pollIntervalMs;
      const departure = {
        ...clientNameOf(session),
        api: api === 'LeaveGroup' ? 'JoinGroup' : api,
        topic: null,
        group: shorten(body.groupId ?? ''),
        pollIntervalMs: isLate ? pollIntervalMs : null,
      };
      const entry = this.departures.add(departure.group, departure, nowMs);
      this.#trackRecovery(session, entry, body.members?.[0]?.reason);
    }
  }

  /** Unauthenticated clients must not use memory, and a flood of errors must not delay others. */
  #shouldRecord(session: Session, nowMs: number): boolean {
    if (session.listenerType !== 'broker' || session.local === undefined) return false;
    if (session.authenticator?.hasAuthenticated === false) return false;
    this.#countThisMs = nowMs === this.#lastMs ? this.#countThisMs + 1 : 1;
    this.#lastMs = nowMs;
    return this.#countThisMs <= MAX_PER_MS;
  }

  #trackRecovery(session: Session, entry: TrackedEntry, detail: string | null | undefined): void {
    const isOpen = this.openSessions.has(session);
    Object.assign(entry, {
      recurrences: (entry.recurrences ?? 0) + (entry.hasRecovered ? 1 : 0),
      hasRecovered: false,
      isOpen,
      connectionId: session.connectionId,
      detail: detail ? shorten(detail) : null,
    });
    if (!isOpen) return;
    const entries = this.#entriesBySession.get(session) ?? new Set();
    this.#entriesBySession.set(session, entries.add(entry));
    const [oldest = entry] = entries;
    if (entries.size <= MAX_PER_CONNECTION) return;
    // Its recovery is no longer tracked, so treat it as closed.
    oldest.isOpen = false;
    entries.delete(oldest);
  }
}
