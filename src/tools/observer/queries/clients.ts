/** Handles the queries `clients` and `requests`: what clients do, and which were rejected. */
import { OPERATIONS, PATTERN_TYPES } from '../../../protocol/acl-codes';
import { ApiError, Errors } from '../../../protocol/errors';
import type { AclOperation } from '../../../security/authorizer/operations';
import { formatPrincipal, parsePrincipal } from '../../../security/principal';
import type { Services } from '../../../server/services';
import type { DeniedOperation } from '../incident-log';
import type {
  ConnectionSummary,
  Denial,
  LoggedRequest,
  Repeated,
} from '../reports/client-activity';
import type { RequestLog } from '../request-log';
import { canSeeAll, type QueryContext, type QueryHandler, requireString } from './query';

const MAX_CONNECTIONS = 1_200;
/** A result has at most this many successful requests, and as many failed ones and connections. */
const MAX_REQUESTS = 200;

/** Reports the connections, those with errors first, and the ACL denials and rejected clients. */
export const reportClients: QueryHandler<'clients'> = (_query, context) => {
  const { observer, services } = context;
  const log = openRequestLog(context);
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
export const reportRequests: QueryHandler<'requests'> = (query, context) => {
  const clientId = requireString(query, 'clientId');
  const connectionId = query.connectionId ?? null;
  const connections = [...openRequestLog(context).listConnections()]
    .filter(({ summary }) => summary.clientId === clientId)
    .sort((left, right) => compareLatestFirst(left.summary, right.summary));

  const selectedConnections = connections.filter(
    ({ summary }) => connectionId === null || summary.connectionId === connectionId,
  );
  const failedRequests = mergeLatest(selectedConnections.map(({ log }) => log.failures));
  const otherRequests = mergeLatest(selectedConnections.map(({ log }) => log.recent));
  return {
    connections: connections.slice(0, MAX_REQUESTS).map(({ summary }) => summary),
    requests: [...failedRequests, ...otherRequests],
  };
};

/**
 * Authorizes the caller, and starts the request log if necessary. Other users cannot even see their
 * own denials, which could reveal the name of a topic that they know only by its id.
 */
function openRequestLog({ session, observer }: QueryContext): RequestLog {
  if (canSeeAll(session)) return observer.enableRequestLog();
  const message = `${formatPrincipal(session.principal)} needs the operation ALTER on the cluster.`;
  throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
}

/** Merges the requests of several connections. To bound the work, it reads only the first lists. */
function mergeLatest(requestLists: readonly (readonly LoggedRequest[])[]): LoggedRequest[] {
  return requestLists
    .filter((requests) => requests.length > 0)
    .slice(0, MAX_REQUESTS)
    .flat()
    .sort((left, right) => right.sequence - left.sequence)
    .slice(0, MAX_REQUESTS);
}

const compareFailedFirst = (left: ConnectionSummary, right: ConnectionSummary): number =>
  Number(right.errors > 0) - Number(left.errors > 0);

const compareLatestFirst = (left: ConnectionSummary, right: ConnectionSummary): number =>
  (right.lastRequestMs ?? right.openedMs) - (left.lastRequestMs ?? left.openedMs);

/** Adds what the current ACLs say about an operation that was denied earlier. */
function recheckDenial(denial: DeniedOperation & Repeated, { authorizer }: Services): Denial {
  const client = { principal: parsePrincipal(denial.principal), clientHost: denial.host };
  const operation = denial.operation as AclOperation;
  const resource = { type: denial.resourceType, name: denial.name };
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
