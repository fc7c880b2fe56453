/** Gives the console a client that reaches the cluster from inside a node. */
import type { KafkaNode } from '../../broker/node';
import { advertisedAddresses } from '../../settings/listeners';
import { LagHistory } from '../console/groups/lag-history';
import { consoleMounts } from '../console/mount';
import { nodeClients } from './clients';
import { externalRegistry, type HttpPortOptions, type PortSettings, startedNode } from './options';

/** How long a request is retried, for example during an election. */
const TIMEOUT_MS = 5_000;

/** `isOn` says whether the console may be used now. */
export function nodeConsole(
  options: HttpPortOptions,
  { consoleToken, hosts, isReadOnly }: PortSettings,
  closed: AbortSignal,
  isOn: () => boolean,
) {
  const { platform, embedded } = options;
  const { newClient, sharedClient } = nodeClients(options, closed, TIMEOUT_MS);
  const now = () => embedded?.now() ?? platform.clock.wallMs();
  const lagHistory = new LagHistory(platform, now);
  closed.addEventListener('abort', () => lagHistory.stop());
  const external = externalRegistry(platform, options.properties);
  const context = {
    get client() {
      return sharedClient();
    },
    newClient,
    platform,
    now,
    lagHistory,
    isInBroker: true,
    isReadOnly,
    bootstrapServers: () => embedded?.bootstrapServers() ?? addressesOf(startedNode(options)),
    registry: () => options.registry?.() ?? external(),
    get controls() {
      return embedded?.controls();
    },
  };
  lagHistory.start(() => (isOn() && options.node()?.hasStarted ? context.client : undefined));
  return { mounts: consoleMounts(context, { token: consoleToken, hosts }), lagHistory };
}

const addressesOf = ({ listeners }: KafkaNode): string =>
  advertisedAddresses(listeners.filter(({ isForControllers }) => !isForControllers)).join(',');
