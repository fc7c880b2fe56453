/**
 * Prepares a container that is one of several nodes of a KRaft cluster. It adds defaults, and
 * decides whether a new controller of a dynamic quorum creates the cluster or joins it.
 */

import { once } from 'node:events';
import { connect } from 'node:net';
import { invariant } from '../../base/invariant';
import { type FormatOptions, parseInitialControllers } from '../../broker/format/format';
import { formatController, logDirs } from '../../broker/format/log-dirs';
import { bootstrapServers } from '../../broker/node-settings';
import { isThisMachine, sharedLookup } from '../../platform/network/host-names';
import type { Platform } from '../../platform/platform';
import { type Address, readListeners } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';

type InitialVoters = FormatOptions['initial'];

const RETRY_MS = 100;
const CONNECT_TIMEOUT_MS = 1_000;
/** Long enough for controllers that started at the same time to open their ports. */
const BOOTSTRAP_WAIT_MS = 2_000;

/** Defaults for a node whose container can be replaced, and can start long before the others. */
export const CLUSTER_DEFAULTS: Properties = new Map([
  // A new container has lost its data, and copies the partitions from their other replicas.
  ['ottla.lost.log.dirs', 'replicated'],
  ['ottla.internal.topics.fit.cluster', 'true'],
]);

/**
 * Formats the new directories of a controller that has `controller.quorum.bootstrap.servers`
 * instead of static voters (KIP-853), and returns the settings for any node of a cluster.
 *
 * `initialControllers` is Bitnami's `KAFKA_INITIAL_CONTROLLERS`. Without it, the first bootstrap
 * server bootstraps the cluster, and the other controllers join it.
 */
export async function prepareClusterNode(
  nodeProperties: Properties,
  initialControllers: string | undefined,
  platform: Platform,
  getLocalHost: () => string,
): Promise<Properties> {
  const properties = new Map([...CLUSTER_DEFAULTS, ...nodeProperties]);
  const settings = new Settings(properties);
  const hasDynamicQuorum = settings.get('controller.quorum.voters').length === 0;
  if (!hasDynamicQuorum || !settings.hasRole('controller')) return properties;

  const metadataDir = logDirs(platform.disk, settings).metadata;
  const isFormatted = readMetaProperties(platform.disk, metadataDir) !== undefined;
  if (!isFormatted) {
    const controllerListener = readListeners(settings, getLocalHost).find(
      (listener) => listener.isForControllers,
    );
    invariant(controllerListener !== undefined, 'readListeners requires a controller listener');
    const initialVoters: InitialVoters = initialControllers
      ? { kind: 'initial', controllers: parseInitialControllers(initialControllers) }
      : await waitToBootstrapOrJoin(settings, controllerListener.advertised.port, platform);
    await formatController(platform, settings, initialVoters);
  }

  // Initial controllers are voters from the start. Otherwise each must add itself to the quorum.
  if (initialControllers) return properties;
  return new Map([['controller.quorum.auto.join.enable', 'true'], ...properties]);
}

/**
 * Waits until this controller can create the cluster (`standalone`) or join it (`none`). Apart from
 * the first bootstrap server, a new controller opens its port only after another one has. So if the
 * first finds an open port, the cluster exists already, and only this container is new. The
 * others wait without a time limit, because creating a second cluster would split the data.
 */
async function waitToBootstrapOrJoin(
  settings: Settings,
  ownPort: number,
  { clock, log }: Platform,
): Promise<InitialVoters> {
  const servers = bootstrapServers(settings);
  // Without bootstrap servers, this controller is the first.
  const firstServer = servers[0] ?? { host: 'localhost', port: ownPort };
  const isFirstServer = firstServer.port === ownPort && (await isThisMachine(firstServer.host));
  const peers = isFirstServer ? servers.slice(1) : servers;

  const startMs = clock.monotonicMs();
  for (;;) {
    const probeResults = await Promise.all(peers.map(isPortOpen));
    if (probeResults.includes(true)) return { kind: 'none' };

    const isWaitOver = clock.monotonicMs() - startMs > BOOTSTRAP_WAIT_MS;
    if (isFirstServer && (isWaitOver || peers.length === 0)) {
      return { kind: 'standalone', ...firstServer };
    }
    if (isWaitOver) log.recurring('warn', 'waiting for the first controller', { ...firstServer });
    await clock.sleep(RETRY_MS);
  }
}

async function isPortOpen(address: Address): Promise<boolean> {
  const socket = connect({ ...address, lookup: sharedLookup });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
    return true;
  } catch {
    // Refusals, timeouts and unknown host names are all normal while the other containers start.
    return false;
  } finally {
    socket.destroy();
  }
}
