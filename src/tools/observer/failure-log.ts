/**
 * Remembers the error codes that producers and consumers get, which members leave their groups, and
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
import type { ClientName, Departure, Failure, Repeats, Sequel } from './reports/evidence';
import { groupsOf, isFromFollower, type NamedTopic, type Names, topicName } from './request-names';

/** The requests of producers and consumers. `consumer-traces.ts` watches Metadata. */
const WATCHED = /^Produce|ProducerId$|Txn$|(Fetch|Acknowledge|Commit|Coordinator|Group|Heartbeat)$/;
/** The requests with which members join and leave. */
const MEMBERSHIP: ReadonlySet<string> = new Set([
  'JoinGroup',
  'LeaveGroup',
  ...['Consumer', 'Share', 'Streams'].map((kind) => `${kind}GroupHeartbeat`),
]);
/** These only tell a client what to send next. */
const STEPS: readonly number[] = [Errors.MEMBER_ID_REQUIRED, Errors.REBALANCE_IN_PROGRESS];
const MAX_PER_CONNECTION = 20;
const MAX_PER_MS = 20;

type Noted<Report> = Omit<Report, keyof Repeats | keyof Sequel>;
/** `api` is the kind of request that counts as a recovery. */
type Watched = Partial<Sequel> & { api: string; topic: string | null; connectionId?: number };

/** The fields that the requests of members can have. */
interface OfMember extends Names {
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
  readonly errors = new IncidentLog<Noted<Failure> & Watched>();
  readonly departures = new IncidentLog<Noted<Departure> & Watched>();
  readonly #ofConnection = new Map<Session, Set<Watched>>();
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
    const body = request.body as OfMember;
    if (error === undefined) {
      if (api === 'Produce') return;
      this.onSuccess(session, api, undefined);
      if (MEMBERSHIP.has(api)) this.#watchMembership(session, api, body, ms);
    } else if (WATCHED.test(api) && !STEPS.includes(error.code)) {
      if (api === 'Fetch' && isFromFollower(request.body as RequestOf<typeof Fetch>)) return;
      const topic = error.topic && topicName(error.topic as NamedTopic, this.image());
      const { errorMessage } = result as { errorMessage?: string | null };
      this.add(session, { api, code: error.code, topic, body, errorMessage }, ms);
    }
  }

  /** A Produce response does not always say what is wrong with a batch, so its handler does. */
  onInvalidBatch({ connectionId }: Session, code: number, reason: string): void {
    this.#invalid = { connectionId, code, reason };
  }

  add(
    session: Session,
    failed: Pick<Failure, 'api' | 'code'> & {
      readonly topic: string | undefined;
      readonly body?: OfMember;
      readonly errorMessage?: string | null | undefined;
    },
    nowMs: number,
  ): void {
    if (!this.#hasRoomFor(session, nowMs)) return;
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
    this.#watch(session, entry, isInvalid ? invalid.reason : errorMessage);
  }

  /** Without a topic, it counts for all topics. */
  onSuccess(session: Session, api: string, topic: string | undefined): void {
    const entries = this.#ofConnection.size === 0 ? undefined : this.#ofConnection.get(session);
    if (entries === undefined) return;
    for (const entry of entries) {
      const isSame = entry.api === api && (topic === undefined || topic === entry.topic);
      if (isSame && entry.connectionId === session.connectionId) entry.hasRecovered = true;
    }
  }

  onClosed(session: Session): void {
    for (const entry of this.#ofConnection.get(session) ?? []) {
      if (entry.connectionId === session.connectionId) entry.isOpen = false;
    }
    this.#ofConnection.delete(session);
  }

  clear(): void {
    this.errors.clear();
    this.departures.clear();
    this.#ofConnection.clear();
  }

  #watchMembership(session: Session, api: string, body: OfMember, nowMs: number): void {
    const epoch = body.memberEpoch;
    if (api === 'JoinGroup' || epoch === 0) {
      // Consumers send `max.poll.interval.ms` as their rebalance timeout.
      this.#joins.set(session, { atMs: nowMs, pollIntervalMs: body.rebalanceTimeoutMs ?? -1 });
    } else if ((api === 'LeaveGroup' || (epoch ?? 0) < 0) && this.#hasRoomFor(session, nowMs)) {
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
      this.#watch(session, entry, body.members?.[0]?.reason);
    }
  }

  /** Strangers leave no notes, and a flood of errors must not delay other clients. */
  #hasRoomFor(session: Session, nowMs: number): boolean {
    if (session.listenerType !== 'broker' || session.local === undefined) return false;
    if (session.authenticator?.hasAuthenticated === false) return false;
    this.#countThisMs = nowMs === this.#lastMs ? this.#countThisMs + 1 : 1;
    this.#lastMs = nowMs;
    return this.#countThisMs <= MAX_PER_MS;
  }

  #watch(session: Session, entry: Watched, detail: string | null | undefined): void {
    const isOpen = this.openSessions.has(session);
    Object.assign(entry, {
      relapses: (entry.relapses ?? 0) + (entry.hasRecovered ? 1 : 0),
      hasRecovered: false,
      isOpen,
      connectionId: session.connectionId,
      detail: detail ? shorten(detail) : null,
    });
    if (!isOpen) return;
    const entries = this.#ofConnection.get(session) ?? new Set();
    this.#ofConnection.set(session, entries.add(entry));
    const [oldest = entry] = entries;
    if (entries.size <= MAX_PER_CONNECTION) return;
    // Nothing would tell any more whether it has recovered.
    oldest.isOpen = false;
    entries.delete(oldest);
  }
}
