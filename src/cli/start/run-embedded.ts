/** Runs nodes like embedded brokers: several in one process, or with the test helpers. */
import { invariant } from '../../base/invariant';
import type { KafkaNode } from '../../broker/node';
import { interBrokerName, mainListener, named, withDefaults } from '../../broker/plan/node-plan';
import { localHost } from '../../platform/network/local-host';
import type { Platform } from '../../platform/platform';
import { enablesHttpPort } from '../../settings/http-port';
import { hostAndPort } from '../../settings/listeners';
import { clientSecurity } from '../../testing/embed/client-security';
import { EmbeddedCluster } from '../../testing/embed/embedded-cluster';
import type { EmbeddedNode } from '../../testing/embed/embedded-node';
import { runningBroker } from '../../testing/embed/start-broker';
import {
  type HelperOptions,
  JOURNAL_SIZE,
  type WithHelpers,
  withHelpers,
} from '../../testing/with-helpers';
import type { NodeHost } from '../../tools/endpoints/node-host';
import type { StoredAccess } from '../client-files';
import type { StartOptions } from '../commands/start-options';
import type { NodeSetup } from './setup';

export interface RunningNode extends Pick<KafkaNode, 'nodeId' | 'clusterId' | 'listeners'> {
  readonly setup: NodeSetup;
  /** For applications. Only the brokers of embedded clusters have it. */
  readonly address?: string | undefined;
  readonly host: NodeHost;
}

export interface Running extends Pick<KafkaNode, 'failed' | 'stop'> {
  readonly clusters: readonly (readonly RunningNode[])[];
  /** The test helpers of the first cluster. */
  readonly helpers?: (WithHelpers & { readonly bootstrapServers: string }) | undefined;
  /** Undefined if clients need neither a password nor TLS. */
  readonly access: StoredAccess | undefined;
  /** Opens the port of each node that has none, if `isWanted`. Rejects with an OperatorError. */
  readonly openHttpPorts: EmbeddedCluster['openHttpPorts'];
}

/** The result stays valid if a test restarts a node. If it rejects, nothing stays open. */
export async function runEmbedded(
  setups: readonly (readonly NodeSetup[])[],
  { memory, control }: StartOptions,
  platform: Platform,
  {
    testOptions,
    access,
  }: { testOptions: HelperOptions | undefined; access?: StoredAccess | undefined },
): Promise<Running> {
  const isForTests = testOptions !== undefined;
  const isSingle = setups.flat().length === 1;
  const hasHelpers = isForTests || control === true;
  const hasJournal = isSingle ? isForTests : hasHelpers;
  const embedded = ({ plan }: NodeSetup) => ({
    plan: withDefaults(plan, hasJournal ? [JOURNAL_SIZE] : []),
    localHost: isSingle ? localHost : () => 'localhost',
  });
  const all = setups.map(
    (nodes) =>
      new EmbeddedCluster(platform, nodes.map(embedded), {
        hasHelpers,
        isInMemory: memory === true,
        access,
      }),
  );
  const stop = async () => void (await Promise.all(all.map((cluster) => cluster.stop())));
  try {
    const clusters = await Promise.all(all.map((cluster, at) => start(cluster, setups[at] ?? [])));
    const [first] = all as [EmbeddedCluster];
    const brokers = clusters[0]?.flatMap(({ address }) => address ?? []) ?? [];
    const main = { brokers, bootstrapServers: brokers.join(',') };
    const security = clientSecurity(access);
    const createTopics = first.createTopics.bind(first);
    const broker = isSingle
      ? { ...runningBroker(first, security), ...(isForTests && main) }
      : { ...main, clusterId: first.clusterId, security, createTopics };
    return {
      clusters,
      access,
      helpers: hasHelpers
        ? await withHelpers(first, { ...testOptions, control: true }, broker)
        : undefined,
      failed: Promise.race(all.map(({ failed }) => failed)),
      async openHttpPorts(isWanted) {
        for (const cluster of all) await cluster.openHttpPorts(isWanted);
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function start(
  cluster: EmbeddedCluster,
  setups: readonly NodeSetup[],
): Promise<RunningNode[]> {
  await cluster.openHttpPorts(enablesHttpPort);
  // `cluster.start` awaits the same starts, but these reject first and name the settings' source.
  const starts = cluster.nodes.map((node, at) =>
    node.start().catch((error: unknown) => Promise.reject(setups[at]?.explain?.(error) ?? error)),
  );
  await Promise.all([...starts, cluster.start(setups.flatMap(({ plan }) => plan.topics))]);
  return cluster.nodes.map((node, at) => runningNode(node, setups[at] as NodeSetup));
}

function runningNode(node: EmbeddedNode, setup: NodeSetup): RunningNode {
  invariant(node.broker !== undefined, 'the node has started');
  const { nodeId, clusterId, listeners } = node.broker;
  // A client can use only one listener, because listeners may differ in their security.
  const all = node.listeners.map(({ name, advertised }) => ({ ...advertised, name }));
  const main =
    named(all, setup.mainListener) ?? mainListener(all, all, interBrokerName(setup.plan));
  const address = main && hostAndPort(main);
  return { setup, nodeId, clusterId, listeners, address, host: node.nodeHost };
}
