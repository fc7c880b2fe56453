/**
 * Runs the nodes of a command in the way that the library embeds brokers in tests. `run.ts` loads
 * this file only if there are several nodes in the process, or if they need the test helpers.
 */
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import { interBrokerName, mainListener, named, withDefaults } from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import type { Platform } from '../../platform/platform';
import { enablesHttpPort } from '../../settings/http-port';
import { hostAndPort } from '../../settings/listeners';
import type { BrokerInfo } from '../../testing/control/methods';
import { toClientSecurity } from '../../testing/embed/client-security';
import { EmbeddedCluster } from '../../testing/embed/embedded-cluster';
import type { EmbeddedNode } from '../../testing/embed/embedded-node';
import { toRunningBroker } from '../../testing/embed/start-broker';
import {
  type HelperOptions,
  JOURNAL_SIZE_SETTING,
  type WithHelpers,
  withHelpers,
} from '../../testing/with-helpers';
import type { NodeHost } from '../../tools/endpoints/node-host';
import type { StoredAccess } from '../client-files';
import type { StartOptions } from '../commands/start-options';
import type { NodeSetup } from './setup';

/** A node that has started, and the setup that it came from. */
export interface RunningNode extends Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners'> {
  readonly setup: NodeSetup;
  /** The `host:port` for applications. Only the brokers of embedded clusters have it. */
  readonly address?: string | undefined;
  /** Has the HTTP port and the schema registries of the node. */
  readonly host: NodeHost;
}

/** The test helpers of a broker or cluster, with its addresses. */
export type TestBroker = WithHelpers & BrokerInfo;

/** All nodes that a command runs in its process. */
export interface Deployment extends Pick<KafkaNode, 'failed' | 'stop'> {
  readonly clusters: readonly (readonly RunningNode[])[];
  /** The test helpers of the first cluster. */
  readonly helpers?: TestBroker | undefined;
  /** Undefined if clients need neither a password nor TLS. */
  readonly access: StoredAccess | undefined;
  /** Opens the missing HTTP ports of the selected nodes, or rejects with an OperatorError. */
  readonly openHttpPorts: EmbeddedCluster['openHttpPorts'];
}

interface EmbeddingOptions {
  /** Only the brokers of `ottla exec` and `ottla start --test` have these options. */
  readonly testOptions: HelperOptions | undefined;
  readonly access?: StoredAccess | undefined;
}

/**
 * Starts a cluster for each list in `setups`. The result stays valid if a test restarts a node. If
 * this rejects, nothing stays open.
 */
export async function runEmbedded(
  setups: readonly (readonly NodeSetup[])[],
  { memory = false, control = false }: StartOptions,
  platform: Platform,
  { testOptions, access }: EmbeddingOptions,
): Promise<Deployment> {
  const isForTests = testOptions !== undefined;
  const isSingleNode = setups.flat().length === 1;
  const hasHelpers = isForTests || control;
  // `--control` alone leaves a single node's journal and address as they are in `ottla start`.
  const hasRequestJournal = isSingleNode ? isForTests : hasHelpers;
  const toNodeOptions = ({ plan }: NodeSetup) => ({
    plan: withDefaults(plan, hasRequestJournal ? [JOURNAL_SIZE_SETTING] : []),
    localHost: isSingleNode ? localHost : () => 'localhost',
  });
  const clusterOptions = { hasHelpers, isInMemory: memory, access };
  const clusters = setups.map((nodeSetups) => ({
    nodeSetups,
    cluster: new EmbeddedCluster(platform, nodeSetups.map(toNodeOptions), clusterOptions),
  }));
  const stop = async (): Promise<void> => {
    await Promise.all(clusters.map(({ cluster }) => cluster.stop()));
  };

  try {
    const nodesByCluster = await Promise.all(
      clusters.map(({ cluster, nodeSetups }) => startCluster(cluster, nodeSetups)),
    );
    invariant(clusters[0] && nodesByCluster[0], 'a command runs at least one cluster');
    const helperOptions = { testOptions, access, isSingleNode };
    const helpers = hasHelpers
      ? await addHelpers(clusters[0].cluster, nodesByCluster[0], helperOptions)
      : undefined;
    return {
      clusters: nodesByCluster,
      access,
      helpers,
      failed: Promise.race(clusters.map(({ cluster }) => cluster.failed)),
      async openHttpPorts(isWanted) {
        for (const { cluster } of clusters) await cluster.openHttpPorts(isWanted);
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function startCluster(
  cluster: EmbeddedCluster,
  setups: readonly NodeSetup[],
): Promise<RunningNode[]> {
  const members = cluster.nodes.map((node, index) => {
    const setup = setups[index];
    invariant(setup !== undefined, 'each node was created from a setup');
    return { node, setup };
  });
  await cluster.openHttpPorts(enablesHttpPort);

  // `cluster.start` joins the starts that begin here, so no node starts twice. These promises
  // reject before it does, with an error that names the source of the settings.
  const nodeStarts = members.map(({ node, setup }) =>
    node.start().catch((error: unknown) => {
      throw setup.explainError?.(error) ?? error;
    }),
  );
  const topics = setups.flatMap(({ plan }) => plan.topics);
  await Promise.all([...nodeStarts, cluster.start(topics)]);
  return members.map(({ node, setup }) => toRunningNode(node, setup));
}

function toRunningNode(node: EmbeddedNode, setup: NodeSetup): RunningNode {
  // A node can fail while the others are still starting.
  if (node.broker === undefined) {
    throw new OperatorError(`Node ${node.nodeId} has stopped during startup.`);
  }
  const { nodeId, clusterId, listeners } = node.broker;
  // A client can use only one listener, because listeners may differ in their security.
  const endpoints = node.listeners.map(({ name, advertised }) => ({ ...advertised, name }));
  // These endpoints are the advertised ones, so they serve as both lists of `mainListener`.
  const endpoint =
    named(endpoints, setup.mainListener) ??
    mainListener(endpoints, endpoints, interBrokerName(setup.plan));
  const address = endpoint && hostAndPort(endpoint);
  return { setup, nodeId, clusterId, listeners, address, host: node.nodeHost };
}

/** Creates the test helpers of a running cluster, and serves them on a control port. */
function addHelpers(
  cluster: EmbeddedCluster,
  nodes: readonly RunningNode[],
  { testOptions, access, isSingleNode }: EmbeddingOptions & { readonly isSingleNode: boolean },
): Promise<TestBroker> {
  const options = { ...testOptions, control: true };
  const security = toClientSecurity(access);
  const brokers = nodes.map((node) => node.address).filter((address) => address !== undefined);
  const addresses = { brokers, bootstrapServers: brokers.join(',') };
  if (isSingleNode) {
    const broker = toRunningBroker(cluster, security);
    // Tests get only the address of the listener for applications.
    const brokerInfo = testOptions ? { ...broker, ...addresses } : broker;
    return withHelpers(cluster, options, brokerInfo);
  }
  const createTopics = cluster.createTopics.bind(cluster);
  const clusterInfo = { ...addresses, clusterId: cluster.clusterId, security, createTopics };
  return withHelpers(cluster, options, clusterInfo);
}
