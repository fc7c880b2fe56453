/** Starts planned nodes inside this process, for the library and for the commands. */
import { OperatorError } from '../../base/operator-error';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { type ClientAccess, withClientAccess } from '../../broker/plan/client-access';
import { withDefaults } from '../../broker/plan/node-plan';
import { workerFile } from '../../broker/worker-file';
import { openLogFile } from '../../platform/logging/log-file';
import { nodePlatform } from '../../platform/node';
import type { Platform } from '../../platform/platform';
import { hostAndPort } from '../../settings/listeners';
import type { BrokerOptions } from '../options/types';
import type { ClientSecurity, TopicOptions } from '../types';
import { JOURNAL_SIZE_SETTING, type WithHelpers, withHelpers } from '../with-helpers';
import { createClientAccess, toClientSecurity } from './client-security';
import { type ClusterOptions, EmbeddedCluster } from './embedded-cluster';
import { releasePorts } from './free-ports';
import { type NodeOptions, type NodeSetup, toTestOptions } from './node-setup';
import { planNodes } from './plan-nodes';

/** The members that a running broker and a running cluster both have. */
export interface Running extends WithHelpers {
  /**
   * `host:port` of every broker, running or not: the `brokers` option of KafkaJS. Of several
   * listeners, it is the first on this machine that brokers do not use among themselves.
   */
  readonly brokers: string[];
  /** The `brokers`, joined with commas: the `bootstrap.servers` option of other clients. */
  readonly bootstrapServers: string;
  /** The passwords and the certificate that clients need with the options `users` and `tls`. */
  readonly security: ClientSecurity;
  /** The id that clients see in the cluster's metadata. */
  readonly clusterId: string;
  /** Rejects if a node stops because of a bug, or a full or broken disk. Never resolves. */
  readonly failed: Promise<never>;
  /**
   * Creates topics. A string like `orders:6` includes the number of partitions.
   *
   * @example
   * await broker.createTopics(['refunds:6', { topic: 'audit', ifNotExists: true }]);
   */
  createTopics(topics: readonly (string | TopicOptions)[]): Promise<void>;
}

/** The members of `Running` that exist without the test helpers. */
export type BasicMembers = Omit<Running, keyof WithHelpers>;

/**
 * Starts the nodes of `startBroker()` or `startCluster()`, whose options have passed their checks.
 * `addMembers` completes the public object, except for the test helpers.
 */
export async function startInThisProcess<Broker extends BasicMembers>(
  brokerOptions: BrokerOptions,
  addMembers: (cluster: EmbeddedCluster, members: BasicMembers) => Broker,
): Promise<Broker & WithHelpers> {
  const options = toTestOptions(brokerOptions);
  const platform = createPlatform(options);
  try {
    const setups = await planNodes(options, platform);
    const access = createClientAccess(options, setups[0], platform);
    // Without a log, the warning about the memory limit would get lost.
    const printsWarnings = options.logLevel === undefined;
    const cluster = createCluster(setups, options, platform, { access, printsWarnings });
    await startClusterNodes(cluster, options);
    const members = createBasicMembers(cluster, options, access);
    return await withHelpers(cluster, options, addMembers(cluster, members));
  } catch (error) {
    // The start can fail before there is a cluster that would release its ports.
    await releasePorts(platform);
    throw error;
  }
}

/**
 * Creates the platform for nodes inside the user's process. It logs nothing unless the options ask
 * for it, and a forgotten `stop()` does not keep the process running.
 */
function createPlatform({ logLevel, logFile, onLog }: BrokerOptions): Platform {
  const defaultLevel = logFile === undefined ? 'silent' : 'info';
  return nodePlatform({
    level: logLevel ?? defaultLevel,
    onLog: logFile === undefined ? onLog : openLogFile(logFile),
    workerFile,
    keepsProcessAlive: false,
  });
}

/** Creates the nodes of one cluster without starting them. Throws an OperatorError. */
export function createCluster(
  setups: readonly NodeSetup[],
  options: NodeOptions,
  platform: Platform,
  { access, printsWarnings = false }: Pick<ClusterOptions, 'access' | 'printsWarnings'>,
): EmbeddedCluster {
  const { isForTests, isInMemory, control = false, nodes = 1 } = options;
  // `--control` alone leaves the journal of a single node as it is in `ottla start`.
  const hasJournal = isForTests || (control && setups.length > 1);
  const defaults = hasJournal ? [JOURNAL_SIZE_SETTING] : [];
  const securedSetups = setups.map((setup) => ({
    ...setup,
    plan: withClientAccess(withDefaults(setup.plan, defaults), access),
  }));

  // Only the first node's directory is checked, so a cluster with other node ids goes unnoticed.
  const firstDir = setups[0]?.plan.dirs[0];
  if (nodes > 1 && !isInMemory && firstDir !== undefined) claimDir(platform, firstDir);
  const hasHelpers = isForTests || control;
  const clusterOptions = { hasHelpers, isInMemory, access, printsWarnings };
  return new EmbeddedCluster(platform, securedSetups, clusterOptions);
}

/**
 * Creates the directory, or throws an OperatorError if it exists. This is synchronous, so that two
 * clusters which this process starts together cannot both get the directory.
 */
function claimDir({ disk }: Platform, nodeDir: string): void {
  if (disk.exists(nodeDir)) {
    throw new OperatorError(
      (language) =>
        `The directory ${nodeDir} is in use, or has the data of an earlier cluster. Each start ` +
        `creates a new cluster, so it needs an empty '${language.formatName('dataDir')}' ` +
        'of its own.',
    );
  }
  disk.makeDir(nodeDir);
}

/** Starts the nodes, and creates the topics of their plans. If that fails, nothing stays open. */
export async function startClusterNodes(
  cluster: EmbeddedCluster,
  { isForTests, logLevel }: NodeOptions,
): Promise<void> {
  await cluster.start(cluster.nodes.flatMap(({ setup }) => setup.plan.topics));
  // A test pays for looking up hosts only if it has asked for warnings.
  if (isForTests && logLevel !== undefined && logLevel !== 'error' && logLevel !== 'silent') {
    void warnOfUnknownHosts(cluster.runningNode.listeners, cluster.platform.log);
  }
}

/** Clients get the address of each broker's listener for applications, with `advertisedHost`. */
export function createBasicMembers(
  cluster: EmbeddedCluster,
  { advertisedHost }: BrokerOptions,
  access: ClientAccess | undefined,
): BasicMembers {
  const brokers = cluster.nodes
    .map(({ mainListener }) => mainListener)
    .filter((listener) => listener !== undefined)
    .map(({ host, port }) => hostAndPort({ host: advertisedHost ?? host, port }));
  return {
    brokers,
    bootstrapServers: brokers.join(','),
    security: toClientSecurity(access),
    clusterId: cluster.clusterId,
    failed: cluster.failed,
    createTopics: (topics) => cluster.createTopics(topics),
  };
}
