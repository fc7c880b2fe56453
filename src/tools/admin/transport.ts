/**
 * Defines how a `ClusterClient` reaches the nodes of a cluster, and implements that with sockets.
 * `tools/node-transport.ts` has the transports for a client that runs inside a node.
 */
import { type Channel, type ChannelOptions, channelBuffers } from '../../client/channel';
import { NetworkClient, type NodeAddress } from '../../client/network-client';
import type { Platform } from '../../platform/platform';

/** Sends requests to one node. */
export type Connection = Pick<Channel, 'latestUsableVersion' | 'request'>;

export interface Transport {
  /** The nodes to ask first. A negative id means that the real one is not known. */
  readonly bootstrap: readonly NodeAddress[];
  /** Opens or reuses a connection. Rejects with a ChannelError, as its requests do. */
  connect(node: NodeAddress): Promise<Connection>;
  /** Closes all connections. */
  close(): void;
}

export interface NetworkOptions extends Pick<ChannelOptions, 'tls' | 'sasl'> {
  readonly bootstrapServers: readonly { readonly host: string; readonly port: number }[];
  /** The default is `ottla-cli`. */
  readonly clientId?: string | undefined;
  /** How long one request can take. */
  readonly timeoutMs: number;
}

/** After this time, the client tries the next broker. */
const CONNECT_TIMEOUT_MS = 10_000;

/** Creates a transport that keeps one connection to each node until it is closed. */
export function createNetworkTransport(
  platform: Pick<Platform, 'clock' | 'network' | 'random'>,
  { bootstrapServers, timeoutMs, tls, sasl, clientId = 'ottla-cli' }: NetworkOptions,
): Transport {
  const network = new NetworkClient(
    { ...platform, buffers: channelBuffers() },
    {
      tls,
      sasl,
      clientId,
      connectTimeoutMs: Math.min(timeoutMs, CONNECT_TIMEOUT_MS),
      requestTimeoutMs: timeoutMs,
      // `ClusterClient.retry` already pauses between attempts.
      reconnectBackoffMs: 0,
      reconnectBackoffMaxMs: 0,
    },
  );
  return {
    // Connections are kept by node id, so each bootstrap server needs its own: -1, -2 and so on.
    bootstrap: bootstrapServers.map(({ host, port }, index) => ({ id: -1 - index, host, port })),
    connect: (node) => network.channelTo(node),
    close: () => network.close(),
  };
}
