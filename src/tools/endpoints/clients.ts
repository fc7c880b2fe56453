/** The clients with which the console and the schema registry reach the cluster from inside. */
import type { KafkaNode } from '../../broker/node';
import { ClusterClient } from '../admin/cluster-client';
import { inProcessTransport, nodeTransport } from '../node-transport';
import { type HttpPortOptions, startedNode } from './options';

/**
 * Both functions throw an HttpError until the node has started. `closed` closes the shared client.
 * `timeoutMs` is how long a request is retried, for example during an election.
 */
export function nodeClients(options: HttpPortOptions, closed: AbortSignal, timeoutMs: number) {
  const { platform, embedded } = options;
  const newClient = () => {
    const transport =
      embedded === undefined
        ? nodeTransport(startedNode(options))
        : inProcessTransport(platform.clock, () => embedded.running().map((one) => one.services));
    return new ClusterClient(platform, transport, timeoutMs);
  };
  let shared: { readonly node: KafkaNode | undefined; readonly client: ClusterClient } | undefined;
  closed.addEventListener('abort', () => shared?.client.close());
  const sharedClient = () => {
    // The client of an embedded cluster needs no node in particular.
    const node = embedded === undefined ? startedNode(options) : undefined;
    if (shared === undefined || shared.node !== node) {
      shared?.client.close();
      shared = { node, client: newClient() };
    }
    return shared.client;
  };
  return { newClient, sharedClient };
}
