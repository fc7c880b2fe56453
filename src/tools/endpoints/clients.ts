/** The clients with which the console and the schema registry reach the cluster from inside. */
import type { KafkaNode } from '../../broker/node';
import { ClusterClient } from '../admin/cluster-client';
import { createInProcessTransport, createNodeTransport } from '../node-transport';
import { type HttpPortOptions, requireStartedNode } from './options';

/** Unless the node is embedded, both functions throw an HttpError until it has started. */
export interface NodeClients {
  /** Creates a client that the caller must close. */
  createClient(): ClusterClient;
  /** Returns the shared client. After a restart of the node, it closes and replaces the old one. */
  getSharedClient(): ClusterClient;
}

/**
 * Creates the clients for one port. `closeSignal` closes the shared client. `retryTimeoutMs` is how
 * long a client retries a request, for example during an election.
 */
export function createNodeClients(
  options: HttpPortOptions,
  closeSignal: AbortSignal,
  retryTimeoutMs: number,
): NodeClients {
  const { platform, embedded } = options;
  let cache: { readonly node: KafkaNode | undefined; readonly client: ClusterClient } | undefined;
  closeSignal.addEventListener('abort', () => cache?.client.close());

  function createTransport() {
    if (embedded === undefined) return createNodeTransport(requireStartedNode(options));
    return createInProcessTransport(platform.clock, () =>
      embedded.listRunningNodes().map((node) => node.services),
    );
  }

  function createClient(): ClusterClient {
    return new ClusterClient(platform, createTransport(), retryTimeoutMs);
  }

  function getSharedClient(): ClusterClient {
    // The client of an embedded cluster uses any running node, so it survives restarts.
    const node = embedded === undefined ? requireStartedNode(options) : undefined;
    if (cache === undefined || cache.node !== node) {
      cache?.client.close();
      cache = { node, client: createClient() };
    }
    return cache.client;
  }

  return { createClient, getSharedClient };
}
