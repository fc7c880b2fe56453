/** Applies the search box and the checkboxes of the Clients view to the server's response. */
import type { Client, ClientReport, Denial, Rejection } from './types';

/** Matches the start of the client ids of ottla's own nodes, such as `broker-1-to-controller`. */
const NODE_CLIENT_ID_PREFIX = /^(broker|raft-client)-\d+/;

/** What the user has chosen in the toolbar. */
export interface ClientFilter {
  /** The text to find, ignoring case. The empty string matches everything. */
  readonly search: string;
  readonly showsOnlyErrors: boolean;
  /** Whether to list the clients that the cluster's own nodes use. */
  readonly showsNodeClients: boolean;
}

/** The matching rows of each tab, and the counts that the toolbar shows. */
export interface Matches {
  /** The matching clients, with those of the cluster's own nodes last. */
  readonly clients: readonly Client[];
  readonly denials: readonly Denial[];
  /** The matching failed logins and failed TLS handshakes. */
  readonly failedLogins: readonly Rejection[];
  /** The matching connections that a broker closed because of an error. */
  readonly disconnections: readonly Rejection[];
  /** Whether any client is connected or known, apart from hidden clients of nodes. */
  readonly hasClients: boolean;
  /** How many clients have errors, apart from hidden clients of nodes. */
  readonly failingClientCount: number;
  /** How many clients belong to nodes, whether they are hidden or not. */
  readonly nodeClientCount: number;
}

/**
 * Filters the response for all tabs. The lists are empty while `report` is undefined. The client
 * whose detail pane is open, `selectedClientId`, is not hidden even if it belongs to a node.
 */
export function findMatches(
  report: ClientReport | undefined,
  filter: ClientFilter,
  selectedClientId: string | undefined,
): Matches {
  const { clients = [], denials = [], rejections = [] } = report ?? {};
  const { search } = filter;

  // `isNodeClient` can mistake an application for a node, so a search covers all clients.
  const includesNodeClients = filter.showsNodeClients || search !== '';
  const unhiddenClients = clients.filter(
    (client) =>
      includesNodeClients || client.clientId === selectedClientId || !isNodeClient(client),
  );

  const matchingClients = unhiddenClients.filter((client) => matchesClient(client, filter));
  const matchingDenials = denials.filter(({ clientId, host, principal, name }) =>
    containsText([clientId, host, principal, name], search),
  );
  const matchingRejections = rejections.filter(({ clientId, host, user, reason }) =>
    containsText([clientId, host, user, reason], search),
  );

  return {
    clients: moveNodeClientsLast(matchingClients),
    denials: matchingDenials,
    failedLogins: matchingRejections.filter(isFailedLogin),
    disconnections: matchingRejections.filter((rejection) => !isFailedLogin(rejection)),
    hasClients: unhiddenClients.length > 0,
    failingClientCount: unhiddenClients.filter(({ errors }) => errors > 0).length,
    nodeClientCount: clients.filter(isNodeClient).length,
  };
}

function matchesClient(client: Client, filter: ClientFilter): boolean {
  if (filter.showsOnlyErrors && client.errors === 0) return false;

  const { clientId, software, principals, hosts } = client;
  return containsText([clientId, ...software, ...principals, ...hosts], filter.search);
}

function containsText(fields: readonly (string | null)[], search: string): boolean {
  const lowerCaseSearch = search.toLowerCase();
  return fields.some((field) => field?.toLowerCase().includes(lowerCaseSearch));
}

function moveNodeClientsLast(clients: readonly Client[]): Client[] {
  const applicationClients = clients.filter((client) => !isNodeClient(client));
  return [...applicationClients, ...clients.filter(isNodeClient)];
}

/** Guesses from the names that a client reports whether it belongs to a node of the cluster. */
function isNodeClient({ clientId, software }: Client): boolean {
  const reportsOtherSoftware = software.some((name) => !name.startsWith('ottla '));
  return NODE_CLIENT_ID_PREFIX.test(clientId) && !reportsOtherSoftware;
}

const isFailedLogin = ({ kind }: Rejection): boolean => kind === 'login' || kind === 'handshake';
