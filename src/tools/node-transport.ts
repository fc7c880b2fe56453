/**
 * Transports for a `ClusterClient` that runs inside a node, as those of the console and the metrics
 * do. Brokers recognize their requests (`Session.isConsole`) and do not record them as client
 * activity. Load this file on first use, to keep start-up fast.
 */
import type { NodeId } from '../base/ids';
import type { ClientFactory } from '../broker/connections/client-factory';
import type { InterBrokerClient } from '../broker/connections/inter-broker-client';
import { ChannelError } from '../client/channel';
import type { NodeAddress } from '../client/network-client';
import type { Clock } from '../platform/platform';
import type { AnyApi } from '../protocol/api';
import { CONSOLE_CLIENT_ID, consoleClientId } from '../server/console-requests';
import { type LocalOptions, localConnection } from '../server/local-connection';
import type { Services } from '../server/services';
import type { Connection, Transport } from './admin/transport';

/** How long a node may take to respond, besides the time that the request lets it wait. */
const RESPONSE_TIMEOUT_MS = 5_000;
/** These transports find nodes by id alone. A negative id lets the transport choose a broker. */
const ANY_BROKER: NodeAddress = { id: -1, host: '', port: 0 };

const isAnyBroker = (id: NodeId): boolean => id < 0;

/** The node in which the client runs. It must have started, and may be only a controller. */
interface HostNode {
  readonly services: Services;
  readonly clients: ClientFactory;
}

/**
 * Creates a transport that calls the handlers of `node` directly, and reaches the other brokers
 * with the node's inter-broker TLS and SASL. Those brokers check the ACLs of the node's user.
 * Closing the transport cancels all requests.
 */
export function createNodeTransport(node: HostNode): Transport {
  const { services } = node;
  const isBroker = services.settings.hasRole('broker');
  const localTransport = createInProcessTransport(services.clock, () => [services]);
  const remoteClients = new Map<NodeId, { clientId: string; client: InterBrokerClient }>();
  let isClosed = false;

  function getOrCreateRemoteClient(id: NodeId): InterBrokerClient {
    const broker = services.image().broker(id);
    if (broker === undefined) throw new ChannelError('unreachable', 'no such broker is registered');

    // The client id depends on the broker's registration, which changes when it registers again.
    const clientId = consoleClientId(broker);
    const cacheEntry = remoteClients.get(id);
    if (cacheEntry?.clientId === clientId) return cacheEntry.client;

    cacheEntry?.client.close();
    const client = node.clients.toBrokers({
      clientId,
      requestTimeoutMs: RESPONSE_TIMEOUT_MS,
      reconnectBackoffMs: 0,
      reconnectBackoffMaxMs: 0,
    });
    remoteClients.set(id, { clientId, client });
    return client;
  }

  return {
    get bootstrap() {
      return isBroker ? [ANY_BROKER] : listRemoteBootstrapServers(services);
    },
    async connect(address) {
      if (isClosed) throw createClosedError();
      const { id } = address;
      const isLocal = isBroker && (isAnyBroker(id) || id === services.nodeId);
      if (isLocal) return localTransport.connect(address);
      if (isAnyBroker(id)) throw createNotRunningError(id);
      return extendTimeouts(await getOrCreateRemoteClient(id).channelTo(id));
    },
    close() {
      isClosed = true;
      localTransport.close();
      for (const { client } of remoteClients.values()) client.close();
    },
  };
}

/**
 * Creates a transport to nodes that all run in this process. It works while any broker runs.
 * `listRunningBrokers` returns those that are neither stopped nor paused. `clock` must keep going
 * when one of them is paused.
 */
export function createInProcessTransport(
  clock: Clock,
  listRunningBrokers: () => readonly Services[],
): Transport {
  const cancelCallbacks = new Set<() => void>();
  const options: LocalOptions = {
    clock,
    clientId: CONSOLE_CLIENT_ID,
    isConsole: true,
    timeoutMs: () => RESPONSE_TIMEOUT_MS,
    isRunning: (node) => listRunningBrokers().includes(node),
    pending: cancelCallbacks,
  };
  let isClosed = false;

  return {
    bootstrap: [ANY_BROKER],
    async connect({ id }) {
      if (isClosed) throw createClosedError();
      // Prefer the newest metadata, because a node that is cut off from the others falls behind.
      const [node] = listRunningBrokers()
        .filter(({ nodeId }) => isAnyBroker(id) || nodeId === id)
        .sort((left, right) => right.image().offset - left.image().offset);
      if (node === undefined) throw createNotRunningError(id);
      return extendTimeouts(localConnection(node, options));
    },
    close() {
      isClosed = true;
      for (const cancel of cancelCallbacks) cancel();
    },
  };
}

/** Lists the unfenced brokers. The list is never empty, so that `connect` can report the error. */
function listRemoteBootstrapServers(services: Services): NodeAddress[] {
  const brokers = [...services.image().brokers.values()].filter(({ isFenced }) => !isFenced);
  if (brokers.length === 0) return [ANY_BROKER];
  return brokers.map(({ id }) => ({ ...ANY_BROKER, id }));
}

function createClosedError(): ChannelError {
  return new ChannelError('unreachable', 'this client is closed');
}

function createNotRunningError(id: NodeId): ChannelError {
  const message = isAnyBroker(id) ? 'no broker is running' : `broker ${id} is not running`;
  return new ChannelError('unreachable', message);
}

/** Extends the timeout of each request by the time that it allows the broker to wait. */
function extendTimeouts(connection: Connection): Connection {
  return {
    latestUsableVersion: (api) => connection.latestUsableVersion(api),
    request(api, version, body) {
      const timeoutMs = RESPONSE_TIMEOUT_MS + getAllowedWaitMs(api, body);
      return connection.request(api, version, body, { timeoutMs });
    },
  };
}

function getAllowedWaitMs(api: AnyApi, body: unknown): number {
  // The timeout of ListOffsets is for remote storage, which ottla does not have.
  if (api.name === 'ListOffsets') return 0;
  // Requests have no common type, but those that may wait have one of these fields.
  const { maxWaitMs, timeoutMs } = body as { maxWaitMs?: number; timeoutMs?: number };
  return maxWaitMs ?? timeoutMs ?? 0;
}
