/** The endpoints of the Clients view. */
import { listClients, requestsOf } from '../admin/clients';
import { remedyOf } from '../admin/denials';
import { integer, optional, string } from './arguments';
import { read } from './endpoint';

/** Each broker limits its own response. These limits hold for any number of brokers. */
const MAX_CLIENTS = 2_000;
const MAX_ITEMS = 500;

export const clientList = read('/clients', async ({ client }) => {
  const { clients, denials, rejections, ...rest } = await listClients(client);
  const hasErrors = ({ errors }: { errors: number }) => Number(errors > 0);
  const kept = new Set(
    [...clients].sort((one, other) => hasErrors(other) - hasErrors(one)).slice(0, MAX_CLIENTS),
  );
  return {
    ...rest,
    clients: clients.filter((one) => kept.has(one)),
    omittedClients: clients.length - kept.size,
    denials: denials.slice(0, MAX_ITEMS).map((one) => ({ ...one, remedy: remedyOf(one) })),
    rejections: rejections.slice(0, MAX_ITEMS),
  };
});

/** With `node` and `connection`, it has the requests of only that connection. */
export const clientRequests = read('/clients/requests', async ({ client }, { query }) => {
  const connectionId = optional(query, 'connection', integer, 0, Number.MAX_SAFE_INTEGER);
  const only =
    connectionId === undefined ? undefined : { nodeId: integer(query, 'node'), connectionId };
  const { connections, requests, failures } = await requestsOf(
    client,
    string(query, 'clientId'),
    only,
  );
  // Successful requests must not push out the failed ones.
  const failed = new Set(requests.filter(({ isFailure }) => isFailure).slice(0, MAX_ITEMS));
  return {
    connections: connections.slice(0, MAX_ITEMS),
    requests: requests.filter((one, index) => index < MAX_ITEMS || failed.has(one)),
    failures,
  };
});

export const CLIENTS = [clientList, clientRequests];
