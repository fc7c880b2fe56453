/** The node of a container with the test helpers, for OTTLA_CONTROL_PORT. */

import { hostname } from 'node:os';
import type { KafkaNode } from '../../broker/node';
import {
  hasOtherNodes,
  hasTlsListener,
  interBrokerName,
  mainListener,
  type NodePlan,
  withDefaults,
} from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import type { Platform } from '../../platform/platform';
import { enablesHttpPort, HTTP_PORT, REGISTRY_HOST } from '../../settings/http-port';
import { hostAndPort } from '../../settings/listeners';
import { clientSecurity } from '../../testing/embed/client-security';
import { EmbeddedCluster } from '../../testing/embed/embedded-cluster';
import { runningBroker } from '../../testing/embed/start-broker';
import { JOURNAL_SIZE, withHelpers } from '../../testing/with-helpers';
import { warnIfUnavailable } from '../shared/http-port';
import { ExitError, USAGE } from '../shared/output';
import { parseInteger } from '../shared/values';
import { completeNode } from './complete-node';
import { httpDefaults, httpLogLines } from './http-port';
import { logLine, readyLines } from './log-lines';
import { withoutReplicas } from './topics';
import { storeQueuedPasswords } from './zookeeper/pending-passwords';

/** Anyone who guesses the token can read and delete everything. */
const TOKEN = /^[!-~]{16,}$/;

/**
 * The helpers need all nodes in one process, so this broker is its own controller, even if
 * `hasZooKeeper`. Resolves with the lines for the log. Rejects with an ExitError or OperatorError.
 */
export async function startWithControlPort(
  given: NodePlan,
  hasZooKeeper: boolean,
  platform: Platform,
) {
  const { OTTLA_CONTROL_PORT: portText = '', OTTLA_CONTROL_TOKEN: token = '' } = platform.variables;
  const port = parseInteger('OTTLA_CONTROL_PORT', portText, 65_535);
  if (!TOKEN.test(token)) {
    throw new ExitError(
      USAGE,
      'ottla: OTTLA_CONTROL_PORT needs OTTLA_CONTROL_TOKEN: a secret of at least 16 ASCII ' +
        'characters, without spaces.',
    );
  }
  const complete = await completeNode(given, platform.log, hasZooKeeper);
  if (hasOtherNodes(complete)) {
    throw new ExitError(
      USAGE,
      'ottla: OTTLA_CONTROL_PORT is only for a single node, but this one belongs to a cluster. ' +
        'For the helpers with several nodes, run `ottla start --test --nodes 3`.',
    );
  }
  const plan = withDefaults(complete, [JOURNAL_SIZE, [REGISTRY_HOST, ''], ...httpDefaults(given)]);
  const cluster = new EmbeddedCluster(platform, [
    { plan, localHost: hasTlsListener(plan) ? hostname : localHost },
  ]);
  if (hasZooKeeper) {
    // A reset returns to the state at the end of `start`, which must have these passwords.
    await cluster.repair();
    await storeQueuedPasswords(cluster.running[0] as KafkaNode, platform);
  }
  const isChosen = given.settings.has(HTTP_PORT);
  await cluster.start(withoutReplicas(given.topics), (all) => isChosen && enablesHttpPort(all));
  // Containers can share their ports with the host or with each other.
  await warnIfUnavailable(cluster.openHttpPorts(enablesHttpPort), platform.log);

  const { listeners, nodeHost, broker: node } = cluster.runningNode;
  const advertised = listeners.map(({ name, advertised }) => ({ ...advertised, name }));
  const main = mainListener(advertised, advertised, interBrokerName(plan));
  const brokers = main === undefined ? [] : [hostAndPort(main)];
  const broker = {
    ...runningBroker(cluster, clientSecurity(undefined)),
    brokers,
    bootstrapServers: brokers.join(),
  };
  const address = { host: '', port, token };
  const { controlUrl } = await withHelpers(cluster, { control: true }, broker, address);
  const lines = [
    ...httpLogLines(nodeHost),
    logLine('info', `The control port is at ${controlUrl}, and on all other interfaces`),
    ...readyLines(node as KafkaNode, plan),
  ];
  return { lines, failed: cluster.failed, stop: () => cluster.stop() };
}
