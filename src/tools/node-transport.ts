/**
 * The transports with which the console and the metrics use `admin` from inside a node. Their
 * requests leave no trace (`Session.isConsole`). Load this file only when it is needed.
 */
import type { NodeId } from '../base/ids';
import type { ClientFactory } from '../broker/connections/client-factory';
import type { InterBrokerClient } from '../broker/connections/inter-broker-client';
import { ChannelError } from '../client/channel';
import type { Clock } from '../platform/platform';
import type { AnyApi } from '../protocol/api';
import { CONSOLE_CLIENT_ID, consoleClientId } from '../server/console-requests';
import { type LocalOptions, localConnection } from '../server/local-connection';
import type { Services } from '../server/services';
import type { Connection, Transport } from './admin/transport';

/** How long a node may take to respond, besides the time that the request lets it wait. */
const RESPONSE_TIMEOUT_MS = 5_000;
const ANY_NODE = { id: -1, host: '', port: 0 };

/**
 * Calls the handlers of `node` directly, and reaches the other brokers with its inter-broker TLS
 * and SASL. Those brokers check the ACLs of the node's user. `node` must have started, and may be
 * only a controller. `close` cancels all requests.
 */
export function nodeTransport(node: {
  readonly services: Services;
  readonly clients: ClientFactory;
}): Transport {
  const { services } = node;
  const isBroker = services.settings.hasRole('broker');
  const local = inProcessTransport(services.clock, () => [services]);
  const remote = new Map<NodeId, { clientId: string; client: InterBrokerClient }>();
  let isClosed = false;

  function clientFor(id: NodeId): InterBrokerClient {
    const broker = services.image().broker(id);
    if (broker === undefined) throw new ChannelError('unreachable', 'no such broker is registered');
    const clientId = consoleClientId(broker);
    const known = remote.get(id);
    if (known?.clientId === clientId) return known.client;
    known?.client.close();
    const client = node.clients.toBrokers({
      clientId,
      requestTimeoutMs: RESPONSE_TIMEOUT_MS,
      reconnectBackoffMs: 0,
      reconnectBackoffMaxMs: 0,
    });
    remote.set(id, { clientId, client });
    return client;
  }

  return {
    get bootstrap() {
      if (isBroker) return [ANY_NODE];
      const brokers = [...services.image().brokers.values()].filter(({ isFenced }) => !isFenced);
      return brokers.length === 0 ? [ANY_NODE] : brokers.map(({ id }) => ({ ...ANY_NODE, id }));
    },
    async connect(address) {
      if (isClosed) throw closed();
      if (isBroker && (address.id < 0 || address.id === services.nodeId)) {
        return local.connect(address);
      }
      if (address.id < 0) throw new ChannelError('unreachable', 'no broker is running');
      return withWaitTime(await clientFor(address.id).channelTo(address.id));
    },
    close() {
      isClosed = true;
      local.close();
      for (const { client } of remote.values()) client.close();
    },
  };
}

/**
 * For nodes that all run in this process. It needs none of them in particular, so it works while
 * any broker runs. `running` returns the brokers that are neither stopped nor paused, and `clock`
 * must not stop with one of them.
 */
export function inProcessTransport(clock: Clock, running: () => readonly Services[]): Transport {
  const pending = new Set<() => void>();
  const options: LocalOptions = {
    clock,
    clientId: CONSOLE_CLIENT_ID,
    isConsole: true,
    timeoutMs: () => RESPONSE_TIMEOUT_MS,
    isRunning: (node) => running().includes(node),
    pending,
  };
  let isClosed = false;
  return {
    bootstrap: [ANY_NODE],
    async connect({ id }) {
      if (isClosed) throw closed();
      // A node that is cut off from the others has older metadata.
      const [node] = running()
        .filter(({ nodeId }) => id < 0 || nodeId === id)
        .sort((one, other) => other.image().offset - one.image().offset);
      if (node !== undefined) return withWaitTime(localConnection(node, options));
      const what = id < 0 ? 'no broker is running' : `broker ${id} is not running`;
      throw new ChannelError('unreachable', what);
    },
    close() {
      isClosed = true;
      for (const cancel of pending) cancel();
    },
  };
}

const closed = (): ChannelError => new ChannelError('unreachable', 'this client is closed');

/** Extends the timeout of each request by the time that it allows the broker to wait. */
const withWaitTime = (connection: Connection): Connection => ({
  latestUsableVersion: (api) => connection.latestUsableVersion(api),
  request: (api, version, body) =>
    connection.request(api, version, body, { timeoutMs: RESPONSE_TIMEOUT_MS + waitMs(api, body) }),
});

function waitMs({ name }: AnyApi, body: unknown): number {
  const { maxWaitMs, timeoutMs } = body as { maxWaitMs?: number; timeoutMs?: number };
  // The timeout of ListOffsets is for remote storage, which ottla does not have.
  return name === 'ListOffsets' ? 0 : (maxWaitMs ?? timeoutMs ?? 0);
}
