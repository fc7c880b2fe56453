/** The endpoints of the Clients view, which shows who is connected and which requests fail. */
import { listClientRequests, listClients } from '../admin/clients';
import { suggestRemedy } from '../admin/denials';
import { readInteger, readOptional, readString } from './arguments';
import { defineRead } from './endpoint';

// Each broker limits its own report, but the merged lists would grow with the number of brokers.
const MAX_CLIENTS = 2_000;
/** The limit for each other list: denials, rejections, connections and requests. */
const MAX_ITEMS = 500;

/**
 * Lists the clients of all brokers, with recent ACL denials and rejections. If there are too many
 * clients, those with errors take precedence.
 */
export const clientList = defineRead('/clients', async ({ client }) => {
  const { clients, denials, rejections, ...otherFields } = await listClients(client);
  const failingClients = clients.filter(({ errors }) => errors > 0);
  const healthyClients = clients.filter(({ errors }) => errors === 0);
  const keptClients = new Set([...failingClients, ...healthyClients].slice(0, MAX_CLIENTS));

  return {
    ...otherFields,
    // Filtering preserves the original order.
    clients: clients.filter((candidate) => keptClients.has(candidate)),
    omittedClients: clients.length - keptClients.size,
    denials: denials
      .slice(0, MAX_ITEMS)
      .map((denial) => ({ ...denial, remedy: suggestRemedy(denial) })),
    rejections: rejections.slice(0, MAX_ITEMS),
  };
});

/**
 * Lists the connections and the recent requests of `clientId`. With `node` and `connection`, it
 * lists only the requests of that connection.
 */
export const clientRequests = defineRead('/clients/requests', async ({ client }, { query }) => {
  const connectionId = readOptional(query, 'connection', readInteger, 0, Number.MAX_SAFE_INTEGER);
  const connection =
    connectionId === undefined ? undefined : { nodeId: readInteger(query, 'node'), connectionId };
  const clientId = readString(query, 'clientId');
  const { connections, requests, failures } = await listClientRequests(
    client,
    clientId,
    connection,
  );

  // Failed requests have a limit of their own, so that successful ones cannot push them out.
  const failedRequests = new Set(requests.filter(({ isFailure }) => isFailure).slice(0, MAX_ITEMS));
  return {
    connections: connections.slice(0, MAX_ITEMS),
    requests: requests.filter((request, index) => index < MAX_ITEMS || failedRequests.has(request)),
    failures,
  };
});

export const CLIENT_ENDPOINTS = [clientList, clientRequests];
