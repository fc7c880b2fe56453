/** Applies `port`, `host` and `advertisedHost` to listeners from any source. */

import { isLoopback } from '../../base/addresses';
import { OperatorError } from '../../base/operator-error';
import { isSingleNodeCluster } from '../../broker/format/log-dirs';
import {
  clientListeners,
  interBrokerName,
  mainListener,
  type NodePlan,
  named,
  toSettings,
} from '../../broker/plan/node-plan';
import { type Endpoint, isWildcardAddress } from '../../settings/listeners';
import { Settings } from '../../settings/settings';

interface AddressOptions {
  readonly port: number | undefined;
  readonly host: string | undefined;
  readonly advertisedHost: string | undefined;
  /** The listener that the options change, if the caller knows it. */
  readonly mainListener: string | undefined;
  /** Whether `settings` has `advertised.listeners`. */
  readonly hasAdvertisedOverride: boolean;
}

/**
 * Changes the address of the listener that applications use. On a single node, the other listeners
 * adapt: they move to free ports if `port` is 0 or collides with them, and they follow a `host`
 * that is a loopback address.
 *
 * Throws an OperatorError if there is no listener for clients, or for invalid settings.
 */
export function applyAddressOptions(plan: NodePlan, options: AddressOptions): NodePlan {
  const { port, host } = options;
  const target = findTargetListener(plan, options);
  const isSingleNode = isSingleNodeCluster(new Settings(toSettings(plan)));

  const needsFreePort = (listener: Endpoint): boolean =>
    isSingleNode && listener !== target && (port === 0 || port === listener.port);
  const movedListenerNames = plan.listeners.filter(needsFreePort).map(({ name }) => name);
  const movePortIfNeeded = (endpoint: Endpoint): Endpoint =>
    movedListenerNames.includes(endpoint.name) ? { ...endpoint, port: 0 } : endpoint;

  // A user who chooses a loopback address does not expect an open listener for controllers.
  const isLoopbackOnly = isSingleNode && host !== undefined && isLoopback(host);
  const listeners = plan.listeners.map((listener) => {
    if (listener === target) {
      return { ...listener, host: host ?? listener.host, port: port ?? listener.port };
    }
    const newHost = isLoopbackOnly && !isLoopback(listener.host) ? host : listener.host;
    return movePortIfNeeded({ ...listener, host: newHost });
  });

  const advertised = listAdvertisedEndpoints(plan, options).map((endpoint) => {
    if (endpoint.name !== target.name) return movePortIfNeeded(endpoint);
    // If `settings` advertises another port, such as that of a proxy, `port` leaves it alone.
    const followsListener = !options.hasAdvertisedOverride || endpoint.port === target.port;
    return {
      name: endpoint.name,
      host: chooseAdvertisedHost(endpoint.host, options),
      port: followsListener && port !== undefined ? port : endpoint.port,
    };
  });

  // The bootstrap servers have this node's former address, which would now look like another node.
  const bootstrapServers = movedListenerNames.length > 0 ? [] : plan.bootstrapServers;
  return { ...plan, listeners, advertised, bootstrapServers };
}

function findTargetListener(plan: NodePlan, options: AddressOptions): Endpoint {
  const candidates = clientListeners(plan);
  const listener =
    named(candidates, options.mainListener) ??
    mainListener(candidates, plan.advertised, interBrokerName(plan));
  if (listener !== undefined) return listener;
  throw new OperatorError(
    ({ formatName }) =>
      `'${formatName('port')}', '${formatName('host')}' and '${formatName('advertisedHost')}' ` +
      'change a listener for clients, but the setting listeners contains none.',
  );
}

/** Returns the entries of `advertised.listeners` before the options change them. */
function listAdvertisedEndpoints(
  plan: NodePlan,
  { advertisedHost }: AddressOptions,
): readonly Endpoint[] {
  if (plan.advertised.length > 0 || advertisedHost === undefined) return plan.advertised;
  // Once the setting exists, clients learn only the listeners in it, so it must have them all.
  // Kafka reads an empty host as the name of this machine.
  return clientListeners(plan).map((listener) =>
    isWildcardAddress(listener.host) ? { ...listener, host: '' } : listener,
  );
}

function chooseAdvertisedHost(
  currentHost: string,
  { host, advertisedHost }: AddressOptions,
): string {
  if (advertisedHost !== undefined) return advertisedHost;
  // Clients cannot reach a listener at a loopback address if `host` names another address.
  if (host !== undefined && !isWildcardAddress(host) && isLoopback(currentHost)) return host;
  return currentHost;
}
