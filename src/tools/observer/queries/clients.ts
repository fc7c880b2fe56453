/** Handles the queries `clients` and `requests`: what clients do, and which were rejected. */
import { OPERATIONS, PATTERN_TYPES } from '../../../protocol/acl-codes';
import { ApiError, Errors } from '../../../protocol/errors';
import { formatPrincipal, parsePrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import type { Session } from '../../../server/session';
import type { DeniedOperation } from '../incident-log';
import type {
  ConnectionSummary,
  Denial,
  LoggedRequest,
  Repetitions,
} from '../reports/client-activity';
import { canSeeAllNames, type QueryHandler, requireString } from './query';

const MAX_CONNECTIONS = 1_200;
/** The limit for the connections that a result of `requests` lists or takes requests from. */
const MAX_CONNECTIONS_PER_CLIENT = 200;
/** The limit for the failed requests in a result, and separately for the other ones. */
const MAX_REQUESTS = 200;

/** Reports the connections, those with errors first, and the ACL denials and rejected clients. */
export const reportClients: QueryHandler<'clients'> = (_query, context) => {
  const { session, observer, services } = context;
  authorizeRequestLog(session);
  const log = observer.enableRequestLog();
  const summaries = Array.from(log.listConnections(), ({ summary }) => summary);
  summaries.sort(
    (left, right) => compareFailedFirst(left, right) || compareLatestFirst(left, right),
  );
  return {
    sinceMs: log.sinceMs,
    connections: summaries.slice(0, MAX_CONNECTIONS),
    omittedConnections: Math.max(0, summaries.length - MAX_CONNECTIONS),
    denials: observer.denials.list().map((denial) => recheckDenial(denial, services)),
    rejections: observer.rejections.list(),
  };
};

/** Reports the connections of one client id, and their latest requests, the failed ones first. */
export const reportRequests: QueryHandler<'requests'> = (query, { session, observer }) => {
  const clientId = requireString(query, 'clientId');
  // This needs no validation, because a value that is not a number matches no connection.
  const connectionId = query.connectionId ?? null;
  authorizeRequestLog(session);
  const connections = [...observer.enableRequestLog().listConnections()]
    .filter(({ summary }) => summary.clientId === clientId)
    .sort((left, right) => compareLatestFirst(left.summary, right.summary));

  const selectedConnections = connections.filter(
    ({ summary }) => connectionId === null || summary.connectionId === connectionId,
  );
  const failedRequests = mergeLatest(selectedConnections.map(({ log }) => log.failures));
  const otherRequests = mergeLatest(selectedConnections.map(({ log }) => log.recent));
  return {
    connections: connections.slice(0, MAX_CONNECTIONS_PER_CLIENT).map(({ summary }) => summary),
    requests: [...failedRequests, ...otherRequests],
  };
};

/**
 * Throws unless the caller may see all names. Other users cannot even see their own denials, which
 * could reveal the name of a topic that they know only by its id.
 */
function authorizeRequestLog(session: Session): void {
  if (canSeeAllNames(session)) return;
  const message = `${formatPrincipal(session.principal)} needs the operation ALTER on the cluster.`;
  throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
}

/** Merges the requests of several connections. To bound the work, it reads only the first lists. */
function mergeLatest(requestLists: readonly (readonly LoggedRequest[])[]): LoggedRequest[] {
  return requestLists
    .filter((requests) => requests.length > 0)
    .slice(0, MAX_CONNECTIONS_PER_CLIENT)
    .flat()
    .sort((left, right) => right.sequence - left.sequence)
    .slice(0, MAX_REQUESTS);
}

const compareFailedFirst = (left: ConnectionSummary, right: ConnectionSummary): number =>
  Number(right.errors > 0) - Number(left.errors > 0);

const compareLatestFirst = (left: ConnectionSummary, right: ConnectionSummary): number =>
  (right.lastRequestMs ?? right.openedMs) - (left.lastRequestMs ?? left.openedMs);

/** Adds what the current ACLs say about an operation that was denied earlier. */
function recheckDenial(denial: DeniedOperation & Repetitions, { authorizer }: Services): Denial {
  const client = { principal: parsePrincipal(denial.principal), clientHost: denial.host };
  const { operation } = denial;
  const resource = { type: denial.resourceType, name: denial.name };
  // A broker without an authorizer allows everything.
  const isAllowedNow = authorizer?.isAllowed(client, operation, resource) ?? true;
  const acl = authorizer?.denyingAcl(client, operation, resource);
  if (acl === undefined) return { ...denial, isAllowedNow, deniedBy: null };

  const deniedBy: Denial['deniedBy'] = {
    name: acl.resourceName,
    patternType: acl.patternType === PATTERN_TYPES.prefixed ? 'prefixed' : 'literal',
    principal: acl.principal,
    host: acl.host,
    operation: acl.operation === OPERATIONS.all ? 'all' : operation,
  };
  return { ...denial, isAllowedNow, deniedBy };
}
