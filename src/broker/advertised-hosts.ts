/** Warns if clients would reach the broker, and then get an address that does not resolve. */
import type * as HostNames from '../platform/network/host-names';
import type { Logger } from '../platform/platform';
import type { ListenerConfig } from '../settings/listeners';

/** Uses the real DNS, which can be slow: do not wait for it. Never rejects. */
export async function warnOfUnknownHosts(
  listeners: readonly ListenerConfig[],
  log: Logger,
): Promise<void> {
  for (const { name, advertised, isAdvertised, isForControllers } of listeners) {
    const { host } = advertised;
    if (!isAdvertised || isForControllers || host === 'localhost') continue;
    const names: typeof HostNames = require('../platform/network/host-names');
    if ((await names.addressesOf(host)).length > 0) continue;
    log.warn('advertised host does not resolve: clients on this machine cannot use this listener', {
      listener: name,
      host,
      fix: 'if they need it, advertise localhost: see advertised.listeners and --advertised-host',
    });
  }
}
