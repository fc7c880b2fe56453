/** Sends requests to other nodes: one connection per node, opened when it is first needed. */
import type { NodeId } from '../base/ids';
import type { Random } from '../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../protocol/api';
import {
  Channel,
  type ChannelContext,
  ChannelError,
  type ChannelOptions,
  type RequestOptions,
} from './channel';

export interface NodeAddress {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
}

export interface NetworkClientOptions extends Omit<ChannelOptions, 'host' | 'port'> {
  /** The wait after the first failed connection attempt. It doubles with each further failure. */
  readonly reconnectBackoffMs: number;
  /** The longest wait between two connection attempts. */
  readonly reconnectBackoffMaxMs: number;
  /** Called for each failed connection attempt, in addition to the rejected promise. */
  readonly connectionFailed?: (node: NodeAddress, error: unknown) => void;
}

export interface NetworkClientContext extends ChannelContext {
  readonly random: Pick<Random, 'below'>;
}

interface NodeConnection {
  readonly address: NodeAddress;
  channel: Promise<Channel> | undefined;
  /** Connection attempts that have failed since the last successful one. */
  failures: number;
  /** Rejects the connection attempt in progress. */
  cancelConnecting: ((error: ChannelError) => void) | undefined;
  isClosed: boolean;
}

export class NetworkClient {
  readonly #connections = new Map<NodeId, NodeConnection>();
  #isClosed = false;

  constructor(
    private readonly context: NetworkClientContext,
    private readonly options: NetworkClientOptions,
  ) {}

  /**
   * Sends a request in the newest version that both nodes support. Rejects with a ChannelError.
   * After a failed connection attempt, the next one waits for the reconnect backoff.
   */
  async request<A extends AnyApi>(
    node: NodeAddress,
    api: A,
    body: RequestDraft<A>,
    options: RequestOptions = {},
  ): Promise<ResponseOf<A>> {
    const channel = await this.channelTo(node);
    return channel.request(api, 'newest', body, options);
  }

  /**
   * The connection to a node, for callers that choose the request version themselves. Rejects with
   * a ChannelError. If the node has a new address, the connection to the old one is closed.
   */
  async channelTo(node: NodeAddress): Promise<Channel> {
    if (this.#isClosed) throw new ChannelError('unreachable', 'this client is closed');
    const known = this.#connections.get(node.id);
    const isMoved = known?.address.host !== node.host || known.address.port !== node.port;
    return this.#channel(isMoved ? this.#replaceConnection(node) : known);
  }

  /** Closes the connection to a node. The next request opens a new one without a backoff. */
  disconnect(nodeId: NodeId): void {
    const connection = this.#connections.get(nodeId);
    this.#connections.delete(nodeId);
    if (connection !== undefined) closeConnection(connection);
  }

  /** Closes all connections permanently. */
  close(): void {
    this.#isClosed = true;
    for (const nodeId of [...this.#connections.keys()]) this.disconnect(nodeId);
  }

  #replaceConnection(address: NodeAddress): NodeConnection {
    this.disconnect(address.id);
    const connection = {
      address,
      channel: undefined,
      failures: 0,
      cancelConnecting: undefined,
      isClosed: false,
    };
    this.#connections.set(address.id, connection);
    return connection;
  }

  #channel(connection: NodeConnection): Promise<Channel> {
    if (connection.channel !== undefined) return connection.channel;
    const opened = new Promise<Channel>((resolve, reject) => {
      connection.cancelConnecting = reject;
      this.#open(connection).then(resolve, reject);
    });
    connection.channel = opened;
    const lost = (): void => {
      if (connection.channel === opened) connection.channel = undefined;
    };
    opened.then((channel) => channel.onClosed(lost), lost);
    return opened;
  }

  async #open(connection: NodeConnection): Promise<Channel> {
    const waitMs = this.#backoffMs(connection.failures);
    if (waitMs > 0) await this.context.clock.sleep(waitMs);
    if (connection.isClosed) throw disconnected();
    const { host, port } = connection.address;
    let channel: Channel | undefined;
    try {
      channel = await Channel.connect(this.context, { ...this.options, host, port });
      await channel.fetchApiVersions();
    } catch (error) {
      connection.failures += 1;
      channel?.close();
      this.options.connectionFailed?.(connection.address, error);
      throw error;
    }
    if (connection.isClosed) channel.close();
    connection.failures = 0;
    return channel;
  }

  /** Exponential, with a jitter of ± 20 % like Kafka's clients. */
  #backoffMs(failures: number): number {
    if (failures === 0) return 0;
    const { reconnectBackoffMs, reconnectBackoffMaxMs } = this.options;
    const backoffMs = Math.min(reconnectBackoffMs * 2 ** (failures - 1), reconnectBackoffMaxMs);
    return Math.round(backoffMs * (0.8 + this.context.random.below(401) / 1000));
  }
}

const disconnected = (): ChannelError =>
  new ChannelError('closed', 'this client has closed its connection to the node');

function closeConnection(connection: NodeConnection): void {
  connection.isClosed = true;
  connection.cancelConnecting?.(disconnected());
  connection.channel?.then(
    (channel) => channel.close(),
    // It was never opened, and its callers have already received the error.
    () => undefined,
  );
}
