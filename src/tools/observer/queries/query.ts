/** What the query handlers share. Anyone who can connect can send any JSON. */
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

/** When a topic last got records (monotonic time), and from whom. */
export interface LastWrite {
  lastMs: number;
  lastClientId: string;
}

/** The fields of a query, not yet validated. */
export type Arguments = Readonly<Record<string, unknown>>;

/** The part of `Observer` that queries read. */
export interface Observed {
  readonly sessions: ReadonlyMap<Session, number>;
  readonly consumers: ConsumerTracker;
  readonly failures: FailureLog;
  readonly commits: CommitHistory | undefined;
  readonly addresses: AdvertisedAddressLog;
  readonly denials: IncidentLog<DeniedOperation>;
  readonly rejections: IncidentLog<RejectedClient>;
  readonly writes: ReadonlyMap<string, LastWrite>;
  enableRequestLog(): RequestLog;
}

export interface QueryContext {
  readonly session: Session;
  readonly services: Services;
  readonly observed: Observed;
}

/**
 * Handles one kind of query on a broker. It must check the ACLs with `context.session`, and limit
 * the size of its result. It rejects a query by throwing an ApiError.
 */
export type QueryHandler<Kind extends InspectionKind> = (
  query: Arguments,
  context: QueryContext,
) => QueryResult<Kind> | Promise<QueryResult<Kind>>;

/** Throws INVALID_REQUEST if the field is not a string. */
export function requireString(query: Arguments, field: string): string {
  const value = query[field];
  if (typeof value === 'string') return value;
  throw new ApiError(Errors.INVALID_REQUEST, `The query needs the string "${field}".`);
}

/**
 * Requests can name any topic or group, so they are visible only to callers who could learn all
 * names anyway: users who may change ACLs, and other nodes.
 */
export const canSeeAll = (session: Session): boolean =>
  session.isAllowedSilently('alter', CLUSTER) ||
  session.isAllowedSilently('clusterAction', CLUSTER);

/**
 * For results that show the clients of other users. Throws without Describe on the cluster.
 * `canSee` says whether the result may name a topic or a group.
 */
export function visibilityFor(session: Session) {
  if (!session.isAllowedSilently('describe', CLUSTER)) {
    const message = `${formatPrincipal(session.principal)} needs Describe on the cluster.`;
    throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
  }
  const isPrivileged = canSeeAll(session);
  const canSee = (type: 'topic' | 'group', name: string | null) =>
    name === null || isPrivileged || session.isAllowedSilently('describe', { type, name });
  return { isPrivileged, canSee };
}
