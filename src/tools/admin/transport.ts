/** How a `ClusterClient` reaches the nodes of a cluster. */
import { type Channel, type ChannelOptions, channelBuffers } from '../../client/channel';
import { NetworkClient, type NodeAddress } from '../../client/network-client';
import type { Platform } from '../../platform/platform';

export type Connection = Pick<Channel, 'latestUsableVersion' | 'request'>;

export interface Transport {
  /** The bootstrap servers. These ids are negative, because the real ones are not known. */
  readonly bootstrap: readonly NodeAddress[];
  /** Rejects with a ChannelError, as the requests of the connection do. */
  connect(node: NodeAddress): Promise<Connection>;
  close(): void;
}

export interface NetworkOptions extends Pick<ChannelOptions, 'tls' | 'sasl'> {
  readonly bootstrapServers: readonly { readonly host: string; readonly port: number }[];
  readonly clientId?: string | undefined;
  /** How long one request can take. */
  readonly timeoutMs: number;
}

/** After this time, the client tries the next broker. */
const CONNECT_TIMEOUT_MS = 10_000;

/** Keeps one connection to each node until it is closed. */
export function networkTransport(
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
      reconnectBackoffMs: 0,
      reconnectBackoffMaxMs: 0,
    },
  );
  return {
    bootstrap: bootstrapServers.map(({ host, port }, at) => ({ id: -1 - at, host, port })),
    connect: (node) => network.channelTo(node),
    close: () => network.close(),
  };
}
