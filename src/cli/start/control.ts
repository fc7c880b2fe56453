/** `ottla start --control`: runs the node like an embedded broker, which has the test helpers. */
import { invariant } from '../../base/invariant';
import type { ClientAccess } from '../../broker/client-access';
import type { StartNodeOptions } from '../../broker/start-node';
import { clientSecurity } from '../../embed/client-security';
import { singleNodeCluster } from '../../embed/embedded-cluster';
import { runningBroker } from '../../embed/start-broker';
import type { TopicOptions } from '../../testing/types';
import { withHelpers } from '../../testing/with-helpers';

/** The result stays valid if a test kills and restarts the node. */
export async function startWithControl(
  topics: readonly TopicOptions[],
  { platform, properties, localHost }: StartNodeOptions,
  access: ClientAccess | undefined,
) {
  const cluster = singleNodeCluster(platform, properties, localHost);
  await cluster.start(topics);
  const node = cluster.runningNode.broker;
  invariant(node !== undefined, 'the node has started');
  const broker = runningBroker(cluster, clientSecurity(access));
  const { controlUrl, controlToken } = await withHelpers(cluster, { control: true }, broker);
  const { nodeId, clusterId, listeners } = node;
  const stop = () => cluster.stop();
  return { nodeId, clusterId, listeners, controlUrl, controlToken, failed: cluster.failed, stop };
}
