/** Applies `--port`, `--host` and `--advertised-host` to listeners from any source. */

import { isLoopback } from '../../base/addresses';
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
import { ExitError, USAGE } from '../shared/output';

export interface AddressFlags {
  readonly port: number | undefined;
  readonly host: string | undefined;
  readonly advertisedHost: string | undefined;
  /** The listener that the flags change, if the caller knows it. */
  readonly mainListener: string | undefined;
  /** False if the user has chosen another port for clients, for example that of a proxy. */
  readonly advertisesPort: boolean;
}

/**
 * Changes the listener that applications use. Other listeners of a single node move to free ports
 * if the port is 0 or is theirs, and to the host if it is a loopback address. Throws ExitError or
 * OperatorError.
 */
export function withAddressFlags(plan: NodePlan, flags: AddressFlags): NodePlan {
  const { port, host, advertisedHost, advertisesPort } = flags;
  const { listeners: before, advertised: given } = plan;
  const clients = clientListeners(plan);
  const main =
    named(clients, flags.mainListener) ?? mainListener(clients, given, interBrokerName(plan));
  if (main === undefined) {
    throw new ExitError(
      USAGE,
      'ottla: --port, --host and --advertised-host change a listener for clients, but the ' +
        'setting listeners contains none.',
    );
  }
  const isSingleNode = isSingleNodeCluster(new Settings(toSettings(plan)));
  const moved = before
    .filter((other) => isSingleNode && other !== main && (port === 0 || port === other.port))
    .map(({ name }) => name);
  const ofOther = (endpoint: Endpoint): Endpoint =>
    moved.includes(endpoint.name) ? { ...endpoint, port: 0 } : endpoint;

  // A user who chooses a loopback address does not expect an open listener for controllers.
  const isLocal = isSingleNode && host !== undefined && isLoopback(host);
  const listeners = before.map((one) =>
    one === main
      ? { ...one, host: host ?? one.host, port: port ?? one.port }
      : ofOther(isLocal && !isLoopback(one.host) ? { ...one, host } : one),
  );
  // Once advertised.listeners is set, clients learn only the listeners that it contains.
  const all = clients.map((one) => (isWildcardAddress(one.host) ? { ...one, host: '' } : one));
  const advertised = (given.length === 0 && advertisedHost !== undefined ? all : given).map(
    (one) =>
      one.name !== main.name
        ? ofOther(one)
        : {
            name: one.name,
            host: advertisedHost ?? reachableHost(one.host, host),
            port: advertisesPort || one.port === main.port ? (port ?? one.port) : one.port,
          },
  );
  // They contain the former address of this node, which would now look like another node.
  const bootstrapServers = moved.length > 0 ? [] : plan.bootstrapServers;
  return { ...plan, listeners, advertised, bootstrapServers };
}

/** Clients cannot reach a listener at a loopback address if `--host` names another address. */
const reachableHost = (advertised: string, host: string | undefined): string =>
  host !== undefined && !isWildcardAddress(host) && isLoopback(advertised) ? host : advertised;
