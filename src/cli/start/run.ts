/** Starts the nodes that `ottla start` or `ottla exec` has planned. */
import { invariant } from '../../base/invariant';
import type { KafkaNode } from '../../broker/node';
import { withClientAccess } from '../../broker/plan/client-access';
import { toSettings } from '../../broker/plan/node-plan';
import { loadInitialAccess } from '../../broker/start-node';
import { MEMORY_FULL_EVENT, MemoryAccount } from '../../platform/disk/memory-account';
import { memoryDisk } from '../../platform/disk/memory-disk';
import type { Disk, Logger, Platform } from '../../platform/platform';
import { enablesHttpPort } from '../../settings/http-port';
import type { NodeOptions, NodeSetup } from '../../testing/embed/node-setup';
import type * as Topics from '../../testing/embed/topics';
import { NodeHost } from '../../tools/endpoints/node-host';
import { prepareClientAccess, type StoredAccess } from '../client-files';
import type * as RunEmbedded from './run-embedded';
import type { Deployment } from './run-embedded';

/**
 * Starts the nodes of each cluster in this process. Rejects with an ExitError or OperatorError that
 * says which option or setting is wrong. The caller must then exit, because an HTTP port may
 * already be open.
 */
export async function runNodes(
  clusters: readonly (readonly NodeSetup[])[],
  options: NodeOptions,
  basePlatform: Platform,
): Promise<Deployment> {
  const [firstSetup, ...otherSetups] = clusters.flat();
  invariant(firstSetup !== undefined, 'a command runs at least one node');
  // The nodes share one platform, so all of them see the variables of the first.
  const platform = { ...basePlatform, variables: firstSetup.variables ?? basePlatform.variables };
  const access = prepareClientAccess(options, firstSetup, platform);
  if (otherSetups.length > 0 || options.control) {
    // A single node without the test helpers starts faster without loading this code.
    const { runEmbedded }: typeof RunEmbedded = require('./run-embedded');
    return runEmbedded(clusters, options, platform, access);
  }

  const setup = { ...firstSetup, plan: withClientAccess(firstSetup.plan, access) };
  const disk = options.isInMemory ? createMemoryDisk(platform.log) : platform.disk;
  try {
    return await runStandalone(setup, { ...platform, disk }, access);
  } catch (error) {
    throw setup.explainError?.(error) ?? error;
  }
}

function createMemoryDisk(log: Logger): Disk {
  const warn = (fix: string) => log.error(MEMORY_FULL_EVENT, { fix });
  return memoryDisk({ account: new MemoryAccount({ warn }) });
}

/** Starts one node without the test helpers, and without the virtual process that they need. */
async function runStandalone(
  setup: NodeSetup,
  platform: Platform,
  access: StoredAccess | undefined,
): Promise<Deployment> {
  const properties = toSettings(setup.plan);
  const { topics } = setup.plan;
  const host = new NodeHost();
  await host.openRegistries({ platform, properties });
  const openHttpPorts: Deployment['openHttpPorts'] = async (isWanted) => {
    if (isWanted(properties)) await host.openHttpPort({ platform, properties });
  };
  // A configured port opens first, so that liveness probes pass during a long log recovery.
  await openHttpPorts(enablesHttpPort);

  // Users and topics exist before the port opens, so a client that waits for the port can use them.
  const prepareNode = async (node: KafkaNode): Promise<void> => {
    await loadInitialAccess(access, platform)?.applyTo(node);
    if (topics.length === 0) return;
    // A start without topics does not pay for loading this code.
    const { createTopics }: typeof Topics = require('../../testing/embed/topics');
    await createTopics(node, topics);
  };
  const node = await host.startNode({
    platform,
    properties,
    localHost: setup.localHost,
    beforeClients: prepareNode,
  });

  const { nodeId, clusterId, listeners, failed } = node;
  const clusters = [[{ setup, nodeId, clusterId, listeners, host }]];
  return { clusters, access, failed, stop: (progress) => node.stop(progress), openHttpPorts };
}
