/** Serves the metrics of a node at `/metrics` of its HTTP port, and decides who may read them. */
import type { KafkaNode } from '../../broker/node';
import { requireToken } from '../http/guards';
import type { Route } from '../http/types';
import type { NodeMetrics } from '../metrics/node-metrics';
import {
  checkNoOutage,
  type HttpPortOptions,
  isProtected,
  type PortSettings,
  requireStartedNode,
} from './options';

/**
 * Creates the handler for `/metrics`. If a metrics token is set, or the node uses logins or ACLs,
 * a request needs the metrics token or the console's. The status is 503 while the node is down.
 */
export function createMetricsHandler(
  options: HttpPortOptions,
  { metricsToken, consoleToken, isEager }: PortSettings,
  closeSignal: AbortSignal,
): Route['handle'] {
  // Loading the code now keeps the first scrape from stalling Kafka clients.
  if (isEager) loadMetricsModule();
  const tokens = [metricsToken, consoleToken].filter((token) => token !== undefined);
  const checkToken = requireToken(tokens, 'the token that you set as ottla.metrics.token');

  // The port outlives its node, so the metrics are replaced after a restart.
  let cache: { readonly node: KafkaNode; readonly metrics: NodeMetrics } | undefined;
  closeSignal.addEventListener('abort', () => cache?.metrics.close());

  function getOrCreateMetrics(node: KafkaNode): NodeMetrics {
    if (cache?.node !== node) {
      cache?.metrics.close();
      const { NodeMetrics } = loadMetricsModule();
      cache = { node, metrics: new NodeMetrics(node, options.platform) };
    }
    return cache.metrics;
  }

  return async ({ headers }) => {
    const node = options.getNode();
    const needsToken = metricsToken !== undefined || (node !== undefined && isProtected(node));
    if (needsToken) checkToken(headers);

    checkNoOutage(options);
    return getOrCreateMetrics(requireStartedNode(options)).scrape();
  };
}

function loadMetricsModule(): typeof import('../metrics/node-metrics') {
  return require('../metrics/node-metrics');
}
