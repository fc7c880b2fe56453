/** The connections to the active controller on another node. */
import type { NodeId } from '../../base/ids';
import { ChannelError } from '../../client/channel';
import type { NetworkClient, NodeAddress } from '../../client/network-client';
import type { Clock } from '../../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf, Versions } from '../../protocol/api';

/**
 * What a request is for. A connection returns responses in the order of the requests, so a slow
 * request would delay those behind it. Each purpose therefore has its own connections:
 * - `heartbeat`: keeps this broker registered
 * - `node`: everything else that this node requests for itself
 * - `client`: requests that this node forwards for its clients
 */
export type ConnectionPurpose = 'heartbeat' | 'node' | 'client';

/** The most forwarded requests that are sent in parallel. Further ones queue behind them. */
const MAX_CLIENT_CONNECTIONS = 8;
/** How long a previous controller has to respond to the requests it received before. */
const PREVIOUS_CONTROLLER_MS = 1_500;

/** Has one connection to each controller, although only one of them is active at a time. */
interface Connection {
  readonly client: NetworkClient;
  readonly purpose: ConnectionPurpose;
  /** Requests without a response so far. */
  pending: number;
}

export interface ControllerConnectionsOptions {
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly newClient: () => NetworkClient;
  readonly requestTimeoutMs: number;
  /** How long a heartbeat may take before it is sent again on a new connection. */
  readonly heartbeatTimeoutMs: number;
}

export class ControllerConnections {
  readonly #connections: Connection[] = [];
  /** Controllers that have received a request since the connections to them were last closed. */
  readonly #connected = new Set<NodeId>();
  #apiVersions: ReadonlyMap<number, Versions> | undefined;
  #isClosed = false;

  constructor(private readonly options: ControllerConnectionsOptions) {}

  /** The versions that the last controller supports, by API key. Undefined before any request. */
  get apiVersions(): ReadonlyMap<number, Versions> | undefined {
    return this.#apiVersions;
  }

  /** Tries once. Rejects with a ChannelError. */
  async request<A extends AnyApi>(
    controller: NodeAddress,
    purpose: ConnectionPurpose,
    api: A,
    body: RequestDraft<A>,
    maxVersion = Number.POSITIVE_INFINITY,
  ): Promise<ResponseOf<A>> {
    if (this.#isClosed) throw new ChannelError('closed', 'this node is stopping');
    const connection = this.#connectionFor(purpose);
    connection.pending += 1;
    try {
      this.#connected.add(controller.id);
      const channel = await connection.client.channelTo(controller);
      this.#apiVersions = channel.apiVersions;
      const { requestTimeoutMs, heartbeatTimeoutMs } = this.options;
      const timeoutMs = purpose === 'heartbeat' ? heartbeatTimeoutMs : requestTimeoutMs;
      const isTooNew = (channel.latestUsableVersion(api) ?? 0) > maxVersion;
      return await channel.request(api, isTooNew ? maxVersion : 'newest', body, { timeoutMs });
    } finally {
      connection.pending -= 1;
    }
  }

  /** Closes the connections to previous controllers after they have had time to respond. */
  controllerChanged(controller: NodeId | undefined): void {
    for (const previous of this.#connected) {
      if (previous === controller) continue;
      this.#connected.delete(previous);
      this.options.clock.setTimer(PREVIOUS_CONTROLLER_MS, () => {
        if (this.#connected.has(previous)) return;
        for (const { client } of this.#connections) client.disconnect(previous);
      });
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const { client } of this.#connections) client.close();
  }

  /** An idle connection if there is one, a new one if there may be more, else the least busy. */
  #connectionFor(purpose: ConnectionPurpose): Connection {
    const existing = this.#connections
      .filter((connection) => connection.purpose === purpose)
      .sort((one, other) => one.pending - other.pending);
    const [leastBusy] = existing;
    const limit = purpose === 'client' ? MAX_CLIENT_CONNECTIONS : 1;
    const mayAdd = existing.length < limit;
    if (leastBusy !== undefined && (leastBusy.pending === 0 || !mayAdd)) return leastBusy;
    const connection = { client: this.options.newClient(), purpose, pending: 0 };
    this.#connections.push(connection);
    return connection;
  }
}
