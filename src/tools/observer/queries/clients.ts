/** The queries `clients` and `requests`: what clients do, and which were rejected. */
import { OPERATIONS, PATTERN_TYPES } from '../../../protocol/acl-codes';
import { ApiError, Errors } from '../../../protocol/errors';
import type { AclOperation } from '../../../security/authorizer/operations';
import { formatPrincipal } from '../../../security/principal';
import type { ConnectionSummary, Denial, LoggedRequest } from '../reports/client-activity';
import type { LoggedConnection } from '../request-log';
import { canSeeAll, type QueryContext, type QueryHandler, requireString } from './query';

const MAX_CONNECTIONS = 1_200;
/** A result has at most this many successful requests, and as many failed ones and connections. */
const MAX_REQUESTS = 200;

function requestLogOf({ session, observed }: QueryContext) {
  if (canSeeAll(session)) return observed.enableRequestLog();
  const message = `${formatPrincipal(session.principal)} needs the operation ALTER on the cluster.`;
  throw new ApiError(Errors.CLUSTER_AUTHORIZATION_FAILED, message);
}

export const clients: QueryHandler<'clients'> = (_query, context) => {
  const log = requestLogOf(context);
  const all = Array.from(log.connections(), ({ summary }) => summary);
  // Those with errors come first, and then the active ones.
  const rank = ({ errors }: ConnectionSummary) => (errors > 0 ? 1 : 0);
  all.sort((one, other) => rank(other) - rank(one) || latestFirst(one, other));
  return {
    sinceMs: log.sinceMs,
    connections: all.slice(0, MAX_CONNECTIONS),
    omittedConnections: Math.max(0, all.length - MAX_CONNECTIONS),
    denials: denialsOf(context),
    rejections: context.observed.rejections.list(),
  };
};

export const requests: QueryHandler<'requests'> = (query, context) => {
  const clientId = requireString(query, 'clientId');
  const connections = [...requestLogOf(context).connections()]
    .filter(({ summary }) => summary.clientId === clientId)
    .sort((one, other) => latestFirst(one.summary, other.summary));
  const latest = (list: keyof LoggedConnection['log']): LoggedRequest[] =>
    connections
      .filter(
        ({ summary }) => summary.connectionId === (query.connectionId ?? summary.connectionId),
      )
      .filter(({ log }) => log[list].length > 0)
      .slice(0, MAX_REQUESTS)
      .flatMap(({ log }) => log[list])
      .sort((one, other) => other.sequence - one.sequence)
      .slice(0, MAX_REQUESTS);
  return {
    connections: connections.slice(0, MAX_REQUESTS).map(({ summary }) => summary),
    requests: [...latest('failures'), ...latest('recent')],
  };
};

const latestFirst = (one: ConnectionSummary, other: ConnectionSummary): number =>
  (other.lastRequestMs ?? other.openedMs) - (one.lastRequestMs ?? one.openedMs);

/** Even a caller's own denials can name a topic that it may not know, if it sent a topic id. */
function denialsOf({ observed, services: { authorizer } }: QueryContext): Denial[] {
  return observed.denials.list().map((denied) => {
    const resource = { type: denied.resourceType, name: denied.name };
    const [type = '', ...name] = denied.principal.split(':');
    const client = { principal: { type, name: name.join(':') }, clientHost: denied.host };
    const operation = denied.operation as AclOperation;
    const acl = authorizer?.denyingAcl(client, operation, resource);
    const deniedBy: Denial['deniedBy'] | undefined = acl && {
      name: acl.resourceName,
      patternType: acl.patternType === PATTERN_TYPES.prefixed ? 'prefixed' : 'literal',
      principal: acl.principal,
      host: acl.host,
      operation: acl.operation === OPERATIONS.all ? 'all' : operation,
    };
    const isAllowedNow = authorizer?.isAllowed(client, operation, resource) ?? true;
    return { ...denied, isAllowedNow, deniedBy: deniedBy ?? null };
  });
}
