/** Connects the web console to a node, whose HTTP port then serves it. */
import type { KafkaNode } from '../../broker/node';
import { advertisedAddresses } from '../../settings/listeners';
import type { ConsoleContext } from '../console/context';
import { LagHistory } from '../console/groups/lag-history';
import { createConsoleMounts } from '../console/mount';
import type { Mount } from '../http/types';
import { createNodeClients } from './clients';
import {
  createRegistryLookup,
  type HttpPortOptions,
  type PortSettings,
  requireStartedNode,
} from './options';

/** How long a request is retried, for example during an election. */
const RETRY_TIMEOUT_MS = 5_000;

/**
 * Creates the console's mounts, and samples the lag of all groups until `closeSignal` is aborted.
 * Sampling pauses while `isEnabled` returns false or the node has not started.
 */
export function startNodeConsole(
  options: HttpPortOptions,
  { consoleToken, hosts, isReadOnly }: PortSettings,
  closeSignal: AbortSignal,
  isEnabled: () => boolean,
): { mounts: Mount[]; lagHistory: LagHistory } {
  const { platform, embedded } = options;
  const { createClient, getSharedClient } = createNodeClients(
    options,
    closeSignal,
    RETRY_TIMEOUT_MS,
  );
  const getTimeMs = () => embedded?.now() ?? platform.clock.wallMs();
  const lagHistory = new LagHistory(platform, getTimeMs);
  closeSignal.addEventListener('abort', () => lagHistory.stop());

  const getExternalRegistry = createRegistryLookup(platform, options.properties);
  const context: ConsoleContext = {
    get client() {
      return getSharedClient();
    },
    createClient,
    platform,
    now: getTimeMs,
    lagHistory,
    isInBroker: true,
    isReadOnly,
    getBootstrapServers: () =>
      embedded?.getBootstrapServers() ?? formatBootstrapServers(requireStartedNode(options)),
    getRegistry: () => options.getRegistry?.() ?? getExternalRegistry(),
    get controls() {
      return embedded?.getControls();
    },
  };

  lagHistory.start(() => {
    const canSample = isEnabled() && options.getNode()?.hasStarted;
    return canSample ? context.client : undefined;
  });
  return { mounts: createConsoleMounts(context, { token: consoleToken, hosts }), lagHistory };
}

function formatBootstrapServers({ listeners }: KafkaNode): string {
  const clientListeners = listeners.filter(({ isForControllers }) => !isForControllers);
  return advertisedAddresses(clientListeners).join(',');
}
