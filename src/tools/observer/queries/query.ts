/** What the function for a kind of query gets. Anyone who can connect can send any JSON. */
import { ApiError, Errors } from '../../../protocol/errors';
import { CLUSTER } from '../../../security/authorizer/operations';
import { formatPrincipal } from '../../../security/principal';
import type { RequestContext } from '../../../server/context';
import type { Services } from '../../../server/services';
import type { Session } from '../../../server/session';
import type { Answer, InspectionKind } from '../reports/inspection';

/** The fields of a query. Nothing has checked them. */
export type Arguments = Readonly<Record<string, unknown>>;

/**
 * Answers one kind of query, on a broker. It must check the ACLs with `context.session`, and limit
 * the size of its answer. It throws an ApiError to refuse.
 */
export type Inspector<Kind extends InspectionKind> = (
  query: Arguments,
  context: RequestContext,
  services: Services,
) => Answer<Kind> | Promise<Answer<Kind>>;

/** Throws INVALID_REQUEST if the field is not a string. */
export function textOf(query: Arguments, field: string): string {
  const value = query[field];
  if (typeof value === 'string') return value;
  throw new ApiError(Errors.INVALID_REQUEST, `The query needs the string "${field}".`);
}

/**
 * Requests name any topic and group. So only those may see them who could learn all names anyway:
 * who may change ACLs, and other nodes.
 */
export const maySeeAll = (session: Session): boolean =>
  session.isAllowedSilently('alter', CLUSTER) ||
  session.isAllowedSilently('clusterAction', CLUSTER);

/**
 * For the answers that show the clients of other users. Throws without Describe on the cluster.
 * `sees` says whether the answer may name a topic or a group.
 */
export function visibilityFor(session: Session) {
  if (!session.isAllowedSilently('describe', CLUSTER)) {
    const message = `${formatPrincipal(session.principal)} needs Describe on the cluster.`;
    throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
  }
  const seesAll = maySeeAll(session);
  const sees = (type: 'topic' | 'group', name: string | null) =>
    name === null || seesAll || session.isAllowedSilently('describe', { type, name });
  return { seesAll, sees };
}
