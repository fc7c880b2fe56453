/** Runs the plans of `ottla start` and `ottla exec`. Only `exec --nodes` takes another path. */

import { isSingleNodeCluster } from '../../broker/format/log-dirs';
import type { KafkaNode } from '../../broker/node';
import { withClientAccess } from '../../broker/plan/client-access';
import { toSettings } from '../../broker/plan/node-plan';
import { loadInitialAccess } from '../../broker/start-node';
import { MEMORY_FULL_EVENT, MemoryAccount } from '../../platform/disk/memory-account';
import { memoryDisk } from '../../platform/disk/memory-disk';
import { localHost } from '../../platform/network/local-host';
import type { Platform } from '../../platform/platform';
import { enablesHttpPort } from '../../settings/http-port';
import { Settings } from '../../settings/settings';
import type { HelperOptions } from '../../testing/with-helpers';
import { NodeHost } from '../../tools/endpoints/node-host';
import { clientAccess } from '../client-files';
import type { StartOptions } from '../commands/start-options';
import { ExitError, USAGE } from '../shared/output';
import type { Running } from './run-embedded';
import type { NodeSetup } from './setup';

/**
 * Starts the nodes of each cluster in this process. Only a test broker has `testOptions`.
 * Rejects with an ExitError or OperatorError that says which option or setting is wrong.
 */
export async function run(
  clusters: readonly (readonly NodeSetup[])[],
  options: StartOptions,
  base: Platform,
  testOptions?: HelperOptions,
): Promise<Running> {
  const [first, ...others] = clusters.flat() as [NodeSetup, ...NodeSetup[]];
  const platform = { ...base, variables: first.variables };
  const embedded = (): typeof import('./run-embedded') => require('./run-embedded');
  if (others.length > 0)
    return embedded().runEmbedded(clusters, options, platform, { testOptions });
  const problem = singleNodeOnlyError(options);
  if (problem !== undefined && !isSingleNodeCluster(new Settings(toSettings(first.plan)))) {
    throw new ExitError(USAGE, `ottla: ${problem}`);
  }
  const access = clientAccess(options, first.plan, platform, localHost);
  const setup = { ...first, plan: withClientAccess(first.plan, access) };
  if (testOptions !== undefined || options.control === true) {
    return embedded().runEmbedded([[setup]], options, platform, { testOptions, access });
  }
  const warn = (fix: string) => platform.log.error(MEMORY_FULL_EVENT, { fix });
  const disk =
    options.memory === true ? memoryDisk({ account: new MemoryAccount({ warn }) }) : platform.disk;
  return runStandalone(setup, { ...platform, disk }, access).catch((error: unknown) =>
    Promise.reject(setup.explain?.(error) ?? error),
  );
}

/** Without the test helpers, and without the virtual process that they need. */
async function runStandalone(
  setup: NodeSetup,
  platform: Platform,
  access: Running['access'],
): Promise<Running> {
  const properties = toSettings(setup.plan);
  const { topics } = setup.plan;
  const host = new NodeHost();
  await host.openRegistries({ platform, properties });
  const openHttpPorts: Running['openHttpPorts'] = async (isWanted) => {
    if (isWanted(properties)) await host.openHttpPort({ platform, properties });
  };
  // A configured port opens first, so that liveness probes pass during a long log recovery.
  await openHttpPorts(enablesHttpPort);
  // Users and topics exist before the port opens, so a client that waits for the port can use them.
  const beforeClients = async (node: KafkaNode) => {
    await loadInitialAccess(access, platform)?.applyTo(node);
    if (topics.length === 0) return;
    const {
      createTopics,
    }: typeof import('../../testing/embed/topics') = require('../../testing/embed/topics');
    await createTopics(node, topics);
  };
  const node = await host.startNode({
    platform,
    properties,
    localHost,
    beforeClients,
  });
  const { nodeId, clusterId, listeners, failed } = node;
  const clusters = [[{ setup, nodeId, clusterId, listeners, host }]];
  return { clusters, access, failed, stop: (progress) => node.stop(progress), openHttpPorts };
}

/** Undefined if the options also work for a node of a cluster. */
function singleNodeOnlyError(options: StartOptions): string | undefined {
  const flag = (['memory', 'control'] as const).find((name) => options[name] === true);
  if (flag !== undefined) {
    const source = options.file ?? (options.env === true ? '--env' : '--set');
    return (
      `--${flag} is only for single nodes, but ${source} has other nodes. ` +
      'For a cluster in memory, run `ottla exec --nodes 3`.'
    );
  }
  if ((options.user ?? options['users-file'] ?? options.tls) === undefined) return undefined;
  return (
    '--user, --users-file and --tls are only for single nodes, because other nodes would not ' +
    'know the generated secrets. Set the security in the properties: see docs/guides/security.md.'
  );
}
