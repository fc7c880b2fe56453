/** For `--control` and `ottla exec`: runs the node like an embedded broker, with test helpers. */
import { invariant } from '../../base/invariant';
import type { ClientAccess } from '../../broker/client-access';
import type { KafkaNode } from '../../broker/node';
import type { StartNodeOptions } from '../../broker/start-node';
import { clientSecurity } from '../../embed/client-security';
import { singleNodeCluster } from '../../embed/embedded-cluster';
import { type RunningBroker, runningBroker } from '../../embed/start-broker';
import type { Properties } from '../../settings/settings';
import type { TopicOptions } from '../../testing/types';
import { withHelpers } from '../../testing/with-helpers';

/**
 * The result stays valid if a test kills and restarts the node. `addressOf` chooses the address
 * that tests get. By default they get those of all listeners.
 */
export async function startWithControl(
  topics: readonly TopicOptions[],
  { platform, properties, localHost }: StartNodeOptions,
  access: ClientAccess | undefined,
  addressOf?: (node: KafkaNode) => Pick<RunningBroker, 'brokers' | 'bootstrapServers'>,
) {
  const cluster = singleNodeCluster(platform, properties, localHost);
  await cluster.start(topics);
  const node = cluster.runningNode.broker;
  invariant(node !== undefined, 'the node has started');
  const { nodeId, clusterId, listeners } = node;
  const running = runningBroker(cluster, clientSecurity(access));
  const broker = await withHelpers(
    cluster,
    { control: true },
    { ...running, ...addressOf?.(node) },
  );
  const { controlUrl, controlToken, failed } = broker;
  const stop = () => cluster.stop();
  const httpPort = async (isWanted: (properties: Properties) => boolean) => {
    await cluster.openHttpPorts(isWanted);
    return cluster.node(nodeId).httpPort;
  };
  const started = { nodeId, clusterId, listeners, failed, stop };
  return { ...started, broker, controlUrl, controlToken, httpPort };
}
