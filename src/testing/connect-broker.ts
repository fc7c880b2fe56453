/** `connectBroker`: the test helpers for a broker or cluster in another process. */
import { environmentVariable } from '../platform/process/host-process';
import type { ConnectOptions, RemoteBroker } from './control/client';

/**
 * Connects to the control port of `startBroker({ control: true })`, `ottla exec` or
 * `ottla start --control`. By default, the URL and the token come from `OTTLA_URL` and
 * `OTTLA_TOKEN`. Rejects if one is missing or wrong. There is nothing to close afterwards.
 */
export async function connectBroker(
  url: string | undefined = environmentVariable('OTTLA_URL'),
  options: ConnectOptions = {},
): Promise<RemoteBroker> {
  const { connect }: typeof import('./control/client') = require('./control/client');
  return await connect(url, options);
}
