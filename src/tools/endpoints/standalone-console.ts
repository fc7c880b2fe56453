/** The port of `ottla console -b`, which is a client of any Kafka cluster and has no node. */
import type { Platform } from '../../platform/platform';
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../admin/cluster-client';
import { LagHistory } from '../console/groups/lag-history';
import { consoleLink } from '../console/link';
import { consoleMounts } from '../console/mount';
import { externalRegistry, portSettings } from './options';
import { listen } from './port';

export interface RemoteCluster {
  readonly client: ClusterClient;
  newClient(): ClusterClient;
  bootstrapServers(): string;
}

/** `properties` are the settings of the port. Rejects with an OperatorError. */
export async function openStandaloneConsole(
  platform: Platform,
  properties: Properties,
  cluster: RemoteCluster,
) {
  const settings = portSettings({ platform, properties, node: () => undefined });
  const { host, port, hosts, isReadOnly, consoleToken: token } = settings;
  const now = () => platform.clock.wallMs();
  const lagHistory = new LagHistory(platform, now);
  const context = {
    ...cluster,
    platform,
    now,
    lagHistory,
    isInBroker: false,
    isReadOnly,
    registry: externalRegistry(platform, properties),
    controls: undefined,
  };
  const mounts = consoleMounts(context, { token, hosts });
  const { url, close } = await listen({ host, port, mounts, log: platform.log });
  lagHistory.start(() => cluster.client);
  return {
    consoleUrl: consoleLink(url, token),
    close() {
      lagHistory.stop();
      return close();
    },
  };
}
