/** The route `/metrics`, and who may read it. */
import type { KafkaNode } from '../../broker/node';
import { requireToken } from '../http/guards';
import { HttpError, type Route } from '../http/types';
import type { NodeMetrics } from '../metrics/node-metrics';
import { type HttpPortOptions, isProtected, type PortSettings, startedNode } from './options';

const load = (): typeof import('../metrics/node-metrics') => require('../metrics/node-metrics');

export function metricsRoute(
  options: HttpPortOptions,
  { metricsToken, consoleToken, isEager }: PortSettings,
  closed: AbortSignal,
): Route['handle'] {
  if (isEager) load();
  const tokens = [metricsToken ?? [], consoleToken].flat();
  const hasToken = requireToken(tokens, 'the token that you set as ottla.metrics.token');
  let current: { readonly node: KafkaNode; readonly metrics: NodeMetrics } | undefined;
  closed.addEventListener('abort', () => current?.metrics.close());
  return async ({ headers }) => {
    const created = options.node();
    if (metricsToken !== undefined || (created && isProtected(created))) hasToken(headers);
    const outage = options.embedded?.outage();
    if (outage !== undefined) throw new HttpError(503, outage);
    const node = startedNode(options);
    if (current?.node !== node) {
      current?.metrics.close();
      current = { node, metrics: new (load().NodeMetrics)(node, options.platform) };
    }
    return current.metrics.scrape();
  };
}
