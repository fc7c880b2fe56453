/** The entry point for a broker in another process. It loads the client only when called. */
import { environmentVariable } from '../platform/process/host-process';
import type { ConnectOptions, RemoteBroker } from './control/client';

/**
 * Connects to the control port of `startBroker({ control: true })`, `ottla exec` or `ottla start
 * --control`. By default, the URL and the token come from `OTTLA_URL` and `OTTLA_TOKEN`. Rejects if
 * one is missing or wrong. There is nothing to close afterwards.
 *
 * @example
 * const remote = await connectBroker(broker.controlUrl, { token: broker.controlToken });
 * await remote.produce('orders', [{ value: 'tea' }]);
 */
export async function connectBroker(
  url: string | undefined = environmentVariable('OTTLA_URL'),
  options: ConnectOptions = {},
): Promise<RemoteBroker> {
  const { connect }: typeof import('./control/client') = require('./control/client');
  return await connect(url, options);
}
