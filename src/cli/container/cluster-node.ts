/** What a container needs, beyond its settings, if its cluster has other nodes. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { parseInitialControllers } from '../../broker/format/format';
import { formatController, logDirs } from '../../broker/format/log-dirs';
import { bootstrapServers } from '../../broker/node-settings';
import { isThisMachine, sharedLookup } from '../../platform/network/host-names';
import type { Platform } from '../../platform/platform';
import { readListeners } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { readMetaProperties } from '../../storage/log-dir/meta-properties';

const RETRY_MS = 100;
const CONNECT_TIMEOUT_MS = 1_000;
/** Long enough for controllers that started at the same time to open their ports. */
const BOOTSTRAP_WAIT_MS = 2_000;

/** Defaults for a node whose container can be replaced, and can start long before the others. */
export const CLUSTER_DEFAULTS: Properties = new Map([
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
  given: Properties,
  initialControllers: string | undefined,
  platform: Platform,
  localHost: () => string,
): Promise<Properties> {
  const properties = new Map([...CLUSTER_DEFAULTS, ...given]);
  const settings = new Settings(properties);
  const isDynamic = settings.get('controller.quorum.voters').length === 0;
  if (!isDynamic || !settings.hasRole('controller')) return properties;
  const { metadata } = logDirs(platform.disk, settings);
  if (readMetaProperties(platform.disk, metadata) === undefined) {
    const own = readListeners(settings, localHost).find((one) => one.isForControllers)?.advertised;
    const initial = initialControllers
      ? ({ kind: 'initial', controllers: parseInitialControllers(initialControllers) } as const)
      : await bootstrapOrJoin(settings, own?.port, platform);
    await formatController(platform, settings, initial);
  }
  if (initialControllers) return properties;
  return new Map([['controller.quorum.auto.join.enable', 'true'], ...properties]);
}

/**
 * A new controller opens its port only after another one has, except for the first. So if the first
 * finds an open port, the cluster exists already, and only this container is new.
 */
async function bootstrapOrJoin(
  settings: Settings,
  ownPort: number | undefined,
  platform: Platform,
) {
  const { clock, log } = platform;
  const servers = bootstrapServers(settings);
  const [first = { host: 'localhost', port: ownPort ?? 0 }] = servers;
  const isFirst = first.port === ownPort && (await isThisMachine(first.host));
  const others = servers.slice(isFirst ? 1 : 0);
  const startMs = clock.monotonicMs();
  for (;;) {
    if ((await Promise.all(others.map(isOpen))).includes(true)) return { kind: 'none' } as const;
    const hasWaited = clock.monotonicMs() - startMs > BOOTSTRAP_WAIT_MS;
    if (isFirst && (hasWaited || others.length === 0)) {
      return { kind: 'standalone', ...first } as const;
    }
    if (hasWaited) log.recurring('warn', 'waiting for the first controller', { ...first });
    await clock.sleep(RETRY_MS);
  }
}

async function isOpen(address: { host: string; port: number }): Promise<boolean> {
  const socket = connect({ ...address, lookup: sharedLookup });
  const opened = once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
  return opened
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
