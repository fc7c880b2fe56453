/**
 * The types, argument checks and ACL checks that the query handlers share. Anyone who can connect
 * can send any JSON as a query, so a handler must not trust its arguments.
 */
import type { MonotonicMs, WallMs } from '../../../base/times';
import { ApiError, Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { formatPrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import type { Session } from '../../../server/session';
import type { AdvertisedAddressLog } from '../advertised-address-log';
import type { CommitHistory } from '../commit-history';
import type { ConsumerTracker } from '../consumer-tracker';
import type { FailureLog } from '../failure-log';
import type { DeniedOperation, IncidentLog, RejectedClient } from '../incident-log';
import type { InspectionKind, QueryResult } from '../reports/inspection';
import type { RequestLog } from '../request-log';

/** When a topic last got records, and from whom. */
export interface LastWrite {
  lastMs: MonotonicMs;
  lastClientId: string;
}

/** The fields of a query, not yet validated. */
export type QueryArguments = Readonly<Record<string, unknown>>;

/** The part of `Observer` that queries read. Importing the class itself would create a cycle. */
export interface ObserverState {
  /** The open connections, and when each opened. */
  readonly sessions: ReadonlyMap<Session, WallMs>;
  readonly consumers: ConsumerTracker;
  readonly failures: FailureLog;
  readonly commits: CommitHistory | undefined;
  readonly addresses: AdvertisedAddressLog;
  readonly denials: IncidentLog<DeniedOperation, WallMs>;
  readonly rejections: IncidentLog<RejectedClient, WallMs>;
  readonly writes: ReadonlyMap<string, LastWrite>;
  enableRequestLog(): RequestLog;
}

/** What a handler works with. `session` is the connection of the caller. */
export interface QueryContext {
  readonly session: Session;
  readonly services: Services;
  readonly observer: ObserverState;
}

/**
 * Handles one kind of query on a broker. It must check the ACLs with `context.session`, and limit
 * the size of its result. It rejects a query by throwing an ApiError.
 */
export type QueryHandler<Kind extends InspectionKind> = (
  query: QueryArguments,
  context: QueryContext,
) => QueryResult<Kind> | Promise<QueryResult<Kind>>;

/** Returns a field of the query. Throws INVALID_REQUEST if it is not a string. */
export function requireString(query: QueryArguments, field: string): string {
  const value = query[field];
  if (typeof value === 'string') return value;
  throw new ApiError(Errors.INVALID_REQUEST, `The query needs the string "${field}".`);
}

/** Returns the strings in a field of the query. A field that is no array has none. */
export function readStrings(query: QueryArguments, field: string): string[] {
  const value = query[field];
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
}

/** Throws GROUP_AUTHORIZATION_FAILED unless the caller may describe the group. */
export function authorizeGroup(session: Session, groupId: string): void {
  if (!session.isAllowed('describe', { type: 'group', name: groupId })) {
    throw new ApiError(Errors.GROUP_AUTHORIZATION_FAILED);
  }
}

/**
 * Whether the caller may see text that can name any topic or group, such as the requests of others.
 * That holds for nodes and for users who can change ACLs, as they could learn all names anyway.
 */
export const canSeeAllNames = (session: Session): boolean =>
  session.isAllowedSilently('alter', CLUSTER) ||
  session.isAllowedSilently('clusterAction', CLUSTER);

/** Whether a result may list the topic. A refusal is not logged: the caller did not name it. */
export const canDescribeTopic = (session: Session, name: string): boolean =>
  session.isAllowedSilently('describe', { type: 'topic', name });

/** Which names a result may reveal to its caller. */
export interface Visibility {
  /** Whether the caller may see all names. */
  readonly isPrivileged: boolean;
  /** Whether the result may name this topic or group. True for null, which names nothing. */
  readonly canSee: (type: 'topic' | 'group', name: string | null) => boolean;
}

/**
 * Authorizes a query that shows the clients of other users, and returns what its result may name.
 * Throws CLUSTER_AUTHORIZATION_FAILED unless the caller may describe the cluster.
 */
export function authorizeClientQuery(session: Session): Visibility {
  if (!session.isAllowedSilently('describe', CLUSTER)) {
    const message = `${formatPrincipal(session.principal)} needs Describe on the cluster.`;
    throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
  }
  const isPrivileged = canSeeAllNames(session);
  const canSee = (type: 'topic' | 'group', name: string | null) =>
    name === null || isPrivileged || session.isAllowedSilently('describe', { type, name });
  return { isPrivileged, canSee };
}

/** Converts an optional point in time to its age. Both times must come from the same clock. */
export const toAgeMs = (timeMs: MonotonicMs | null, nowMs: MonotonicMs): number | null =>
  timeMs === null ? null : nowMs - timeMs;
