/**
 * Starts the nodes that `ottla start` or `ottla exec` has planned. The cluster of `exec --nodes`
 * starts in `exec/broker.ts` instead.
 */
import { resolve, sep } from 'node:path';
import { adviseDirOption } from '../../base/dir-locked-error';
import { invariant } from '../../base/invariant';
import type { Text } from '../../base/language';
import { isSingleNodeCluster } from '../../broker/format/log-dirs';
import type { KafkaNode } from '../../broker/node';
import { withClientAccess } from '../../broker/plan/client-access';
import { type NodePlan, toSettings } from '../../broker/plan/node-plan';
import { loadInitialAccess } from '../../broker/start-node';
import { MEMORY_FULL_EVENT, MemoryAccount } from '../../platform/disk/memory-account';
import { memoryDisk } from '../../platform/disk/memory-disk';
import { localHost } from '../../platform/network/local-host';
import type { Disk, Logger, Platform } from '../../platform/platform';
import { enablesHttpPort } from '../../settings/http-port';
import { Settings } from '../../settings/settings';
import type * as Topics from '../../testing/embed/topics';
import type { HelperOptions } from '../../testing/with-helpers';
import { NodeHost } from '../../tools/endpoints/node-host';
import { prepareClientAccess, type StoredAccess } from '../client-files';
import type { StartOptions } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import type { Deployment } from './run-embedded';
import { DEFAULT_DIR, type NodeSetup } from './setup';

/** These flags need all nodes of the cluster to be in this process. */
const IN_PROCESS_FLAGS = ['memory', 'control'] as const;
/** These flags generate secrets, which other nodes would not know. */
const SECRET_FLAGS = ['user', 'users-file', 'tls'] as const;

/** A single node without the test helpers starts faster without loading this code. */
const loadEmbedded = (): typeof import('./run-embedded') => require('./run-embedded');

/**
 * Starts the nodes of each cluster in this process. Only a test broker has `testOptions`.
 * Rejects with an ExitError or OperatorError that says which option or setting is wrong. The caller
 * must then exit, because an HTTP port may already be open.
 */
export async function runNodes(
  plannedClusters: readonly (readonly NodeSetup[])[],
  options: StartOptions,
  basePlatform: Platform,
  testOptions?: HelperOptions,
): Promise<Deployment> {
  const dirOption: Text =
    testOptions === undefined ? '--data' : (language) => language.formatName('dataDir');
  const clusters = plannedClusters.map((setups) =>
    setups.map((setup) => (usesDataFlag(setup, options) ? withDirOption(setup, dirOption) : setup)),
  );
  const [firstSetup, ...otherSetups] = clusters.flat();
  invariant(firstSetup !== undefined, 'a command runs at least one node');
  // The nodes share one platform, so all of them see the variables of the first.
  const platform = { ...basePlatform, variables: firstSetup.variables };
  if (otherSetups.length > 0) {
    return loadEmbedded().runEmbedded(clusters, options, platform, { testOptions });
  }

  checkSingleNodeFlags(options, firstSetup.plan);
  const access = prepareClientAccess(options, firstSetup.plan, platform, localHost);
  const setup = { ...firstSetup, plan: withClientAccess(firstSetup.plan, access) };
  if (testOptions !== undefined || options.control) {
    return loadEmbedded().runEmbedded([[setup]], options, platform, { testOptions, access });
  }

  const disk = options.memory ? createMemoryDisk(platform.log) : platform.disk;
  try {
    return await runStandalone(setup, { ...platform, disk }, access);
  } catch (error) {
    throw setup.explainError?.(error) ?? error;
  }
}

/** Whether the node's directory comes from `--data` or its default, and not from a setting. */
function usesDataFlag({ plan }: NodeSetup, { data = DEFAULT_DIR }: StartOptions): boolean {
  // The nodes of a compose file each have a directory below that one.
  return plan.dirs.some((dir) => `${dir}${sep}`.startsWith(`${resolve(data)}${sep}`));
}

/** Makes the error for a locked directory advise `option`. */
function withDirOption(setup: NodeSetup, option: Text): NodeSetup {
  const { explainError = (error) => error } = setup;
  return { ...setup, explainError: (error) => explainError(adviseDirOption(error, option)) };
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
    localHost,
    beforeClients: prepareNode,
  });

  const { nodeId, clusterId, listeners, failed } = node;
  const clusters = [[{ setup, nodeId, clusterId, listeners, host }]];
  return { clusters, access, failed, stop: (progress) => node.stop(progress), openHttpPorts };
}

/** Throws ExitError if the node belongs to a larger cluster, but a flag needs a single node. */
function checkSingleNodeFlags(options: StartOptions, plan: NodePlan): void {
  const flag = IN_PROCESS_FLAGS.find((name) => options[name]);
  const generatesSecrets = SECRET_FLAGS.some((name) => options[name] !== undefined);
  if (flag === undefined && !generatesSecrets) return;
  if (isSingleNodeCluster(new Settings(toSettings(plan)))) return;

  if (flag !== undefined) {
    const source = options.file ?? (options.env ? '--env' : '--set');
    throw new ExitError(
      USAGE,
      `ottla: --${flag} is only for single nodes, but ${source} has other nodes. ` +
        'For a cluster in memory, run `ottla exec --nodes 3`.',
    );
  }
  throw new ExitError(
    USAGE,
    'ottla: --user, --users-file and --tls are only for single nodes, because other nodes ' +
      'would not know the generated secrets. Set the security in the properties: ' +
      'see docs/reference/security.md#authentication-between-nodes.',
  );
}
