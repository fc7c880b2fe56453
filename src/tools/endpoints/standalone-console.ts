/** The port of `ottla console -b`, which is a client of any Kafka cluster and has no node. */
import type { Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import type { ConsoleContext } from '../console/context';
import { LagHistory } from '../console/groups/lag-history';
import { buildConsoleLink } from '../console/link';
import { createConsoleMounts } from '../console/mount';
import { createRegistryLookup, readPortSettings } from './options';
import { listen } from './port';

/** The connection to the cluster that the console shows. */
type RemoteCluster = Pick<ConsoleContext, 'client' | 'createClient' | 'getBootstrapServers'>;

/**
 * Serves a console for `cluster` on the port that `properties` describe, and resolves with its
 * link. Rejects with an OperatorError if a setting is invalid or the port cannot open.
 */
export async function openStandaloneConsole(
  platform: Platform,
  properties: Properties,
  cluster: RemoteCluster,
): Promise<{ consoleUrl: string; close(): Promise<void> }> {
  const settings = readPortSettings({ platform, properties, getNode: () => undefined });
  const { host, port, hosts, isReadOnly, consoleToken: token } = settings;
  const now = () => platform.clock.wallMs();
  const lagHistory = new LagHistory(platform, now);
  const context: ConsoleContext = {
    ...cluster,
    platform,
    now,
    lagHistory,
    isInBroker: false,
    isReadOnly,
    getRegistry: createRegistryLookup(platform, properties),
    controls: undefined,
  };

  const mounts = createConsoleMounts(context, { token, hosts });
  const { url, close } = await listen({ host, port, mounts, log: platform.log });
  lagHistory.start(() => cluster.client);

  return {
    consoleUrl: buildConsoleLink(url, token),
    close() {
      lagHistory.stop();
      return close();
    },
  };
}
