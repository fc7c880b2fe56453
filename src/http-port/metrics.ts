/** The route `/metrics`, and who may read it. */
import { requireToken } from '../http/guards';
import { HttpError, type Route } from '../http/types';
import { type HttpPortOptions, isProtected, type PortSettings, startedNode } from './options';

export function metricsRoute(
  options: HttpPortOptions,
  { metricsToken, consoleToken }: PortSettings,
  _closed: AbortSignal,
): Route['handle'] {
  const tokens = [metricsToken ?? [], consoleToken].flat();
  const hasToken = requireToken(tokens, 'the token that you set as ottla.metrics.token');
  return async ({ headers }) => {
    const settings = options.node()?.settings;
    if (metricsToken !== undefined || (settings && isProtected(settings))) hasToken(headers);
    const outage = options.embedded?.outage();
    if (outage !== undefined) throw new HttpError(503, outage);
    startedNode(options);
    throw new HttpError(404, 'There are no metrics.');
  };
}
