/**
 * Recognizes the requests that another node sends for its console or its metrics. They are not
 * logged or counted, so a client must not be able to forge one. A user name cannot prove that,
 * because most listeners have no logins. Instead, the client id contains the incarnation id of the
 * receiving broker. It is random for each start, and only nodes can read it, in the metadata log.
 */
import type { Broker } from '../metadata/image/brokers';
import type { Services } from './services';

export const CONSOLE_CLIENT_ID = 'ottla-console';

/** The client id for requests to this broker. */
export const consoleClientId = ({ incarnationId }: Broker): string =>
  `${CONSOLE_CLIENT_ID}-${incarnationId}`;

export function isConsoleClientId(clientId: string | null, services: Services): boolean {
  if (clientId === null || !clientId.startsWith(CONSOLE_CLIENT_ID)) return false;
  const self = services.image().broker(services.nodeId);
  return self !== undefined && clientId === consoleClientId(self);
}

export const withoutQuotas = (services: Services): Services =>
  Object.create(services, { quotas: { value: undefined } });
