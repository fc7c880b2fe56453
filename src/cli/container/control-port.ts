/**
 * Starts the node of a container that sets OTTLA_CONTROL_PORT. On that port, tests outside the
 * container call helpers such as `reset()` over HTTP.
 */

import { invariant } from '../../base/invariant';
import type { KafkaNode } from '../../broker/node';
import {
  hasOtherNodes,
  interBrokerName,
  mainListener,
  type NodePlan,
  withDefaults,
} from '../../broker/plan/node-plan';
import type { Logger } from '../../platform/platform';
import { enablesHttpPort, HTTP_PORT, REGISTRY_HOST } from '../../settings/http-port';
import { type Address, hostAndPort } from '../../settings/listeners';
import { EmbeddedCluster } from '../../testing/embed/embedded-cluster';
import { toRunningBroker } from '../../testing/embed/start-broker';
import { createBasicMembers } from '../../testing/embed/start-nodes';
import { JOURNAL_SIZE_SETTING, withHelpers } from '../../testing/with-helpers';
import { warnIfUnavailable } from '../shared/http-port';
import { ExitError, USAGE } from '../shared/output';
import { parsePort } from '../shared/values';
import { completeNode } from './complete-node';
import type { Variables } from './container';
import { formatHttpLines, getHttpDefaults } from './http-port';
import { ALL_INTERFACES, getDefaultAdvertisedHost } from './listeners';
import { formatLogLine, formatReadyLines } from './log-lines';
import { dropReplicationFactors } from './topics';
import type { NodeSetup, ReadyNode } from './topology';
import { storeQueuedPasswords } from './zookeeper/pending-passwords';

/**
 * Matches at least 16 visible ASCII characters. A token must be hard to guess, because anyone who
 * has it can read and delete everything.
 */
const VALID_TOKEN = /^[!-~]{16,}$/;

/**
 * Starts a single node and opens its control port. The helpers need all nodes in one process, so
 * the broker is its own controller even if it has `zookeeper.connect`. Rejects with an ExitError if
 * the port or token is invalid or the node belongs to a cluster, and with an OperatorError if the
 * node cannot start.
 */
export async function startWithControlPort({
  userPlan,
  zookeeper,
  platform,
}: NodeSetup): Promise<ReadyNode> {
  const controlAddress = readControlAddress(platform.variables);
  const hadZooKeeper = zookeeper !== undefined && userPlan.roles.length === 0;
  const completePlan = await completeNode(userPlan, platform.log, { hadZooKeeper });
  requireSingleNode(completePlan);

  const plan = withDefaults(completePlan, [
    JOURNAL_SIZE_SETTING,
    [REGISTRY_HOST, ALL_INTERFACES],
    ...getHttpDefaults(userPlan),
  ]);
  const localHost = (): string => getDefaultAdvertisedHost(plan);
  const cluster = new EmbeddedCluster(platform, [{ plan, localHost }]);
  if (hadZooKeeper) {
    // `reset()` restores the state at the end of `cluster.start`, which must include the passwords
    // from `kafka-configs --zookeeper`. Storing them needs a running node, and `repair` starts one.
    await cluster.repair();
    await storeQueuedPasswords(getKafkaNode(cluster), platform);
  }
  await startCluster(cluster, userPlan, platform.log);

  const { nodeHost } = cluster.runningNode;
  const node = getKafkaNode(cluster);
  const brokers = listBootstrapServers(cluster, plan);
  const runningBroker = {
    // The user configures any TLS or SASL, so there are no generated credentials for clients.
    ...toRunningBroker(cluster, createBasicMembers(cluster, {}, undefined)),
    brokers,
    bootstrapServers: brokers.join(),
  };
  const { controlUrl } = await withHelpers(
    cluster,
    { control: true },
    runningBroker,
    controlAddress,
  );

  const readyLines = [
    ...formatHttpLines(nodeHost),
    formatLogLine('info', `The control port is at ${controlUrl}, and on all other interfaces`),
    ...formatReadyLines(node, plan),
  ];
  return { readyLines, failed: cluster.failed, stop: () => cluster.stop() };
}

function readControlAddress(variables: Variables): Address & { readonly token: string } {
  invariant(variables.OTTLA_CONTROL_PORT !== undefined, 'the container asks for a control port');
  const port = parsePort('OTTLA_CONTROL_PORT', variables.OTTLA_CONTROL_PORT);
  const token = variables.OTTLA_CONTROL_TOKEN ?? '';
  if (!VALID_TOKEN.test(token)) {
    throw new ExitError(
      USAGE,
      'ottla: OTTLA_CONTROL_PORT needs OTTLA_CONTROL_TOKEN: a secret of at least 16 ASCII ' +
        'characters, without spaces.',
    );
  }
  return { host: ALL_INTERFACES, port, token };
}

function requireSingleNode(plan: NodePlan): void {
  if (!hasOtherNodes(plan)) return;
  throw new ExitError(
    USAGE,
    'ottla: OTTLA_CONTROL_PORT is only for a single node, but this one belongs to a cluster. ' +
      'For the helpers with several nodes, run `ottla start --test --nodes 3`.',
  );
}

/**
 * Starts the node with its topics and its HTTP port. A port that the user chose must be free. The
 * default one need not be, because containers can share their ports with the host or each other.
 */
async function startCluster(
  cluster: EmbeddedCluster,
  userPlan: NodePlan,
  log: Logger,
): Promise<void> {
  const hasExplicitPort = userPlan.settings.has(HTTP_PORT);
  const topics = dropReplicationFactors(userPlan.topics);
  await cluster.start(topics, (properties) => hasExplicitPort && enablesHttpPort(properties));
  // A failure in `start` stops the cluster, so the default port opens separately.
  await warnIfUnavailable(cluster.openHttpPorts(enablesHttpPort), log);
}

function getKafkaNode(cluster: EmbeddedCluster): KafkaNode {
  const { broker } = cluster.runningNode;
  invariant(broker !== undefined, 'a running node has started its KafkaNode');
  return broker;
}

/** Tests run outside the container, so they need the advertised address, not the bound one. */
function listBootstrapServers(cluster: EmbeddedCluster, plan: NodePlan): string[] {
  const { listeners } = cluster.runningNode;
  const advertisedEndpoints = listeners.map(({ name, advertised }) => ({ ...advertised, name }));
  const mainEndpoint = mainListener(
    advertisedEndpoints,
    advertisedEndpoints,
    interBrokerName(plan),
  );
  return mainEndpoint === undefined ? [] : [hostAndPort(mainEndpoint)];
}
