/** `startBroker`: a broker in the process of a test, by default in memory and on a free port. */
import { resolve } from 'node:path';
import { ANY_FREE_PORT } from '../../base/addresses';
import { ArgumentError } from '../../base/argument-error';
import { adviseDirOption } from '../../base/dir-locked-error';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { nodeIdOf } from '../../broker/format/existing-dir';
import { withClientAccess } from '../../broker/plan/client-access';
import { completeSingleNode, withDefaultListener } from '../../broker/plan/complete-plans';
import { type NodePlan, planOf } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Disk } from '../../platform/platform';
import { resolvePlaceholders } from '../../settings/config-providers';
import { withFastDefaults } from '../../settings/differences';
import { advertisedAddresses, hostAndPort } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { checkCombination, checkOptions } from '../options/check';
import type { StartBrokerOptions } from '../options/types';
import { collectSettings, listPorts } from '../options/values';
import type { ClientSecurity } from '../types';
import { JOURNAL_SIZE_SETTING, type WithHelpers, withHelpers } from '../with-helpers';
import { createClientAccess, toClientSecurity } from './client-security';
import { EmbeddedCluster } from './embedded-cluster';
import { createPlatform, IN_MEMORY_DATA_DIR, type Running, toClusterOptions } from './start-common';
import { planTopics } from './topics';

const DEFAULT_HOST = 'localhost';

/** The result of `startBroker()`: the broker's addresses, its controls and the test helpers. */
export interface RunningBroker extends Running {
  /** The host to which clients connect. */
  readonly host: string;
  /** The port to which clients connect. */
  readonly port: number;
  /**
   * The base URL of `/metrics`, `/livez` and `/readyz`. Undefined without the option `console` or
   * `httpPort`.
   */
  readonly httpUrl: string | undefined;
  /** The addresses that clients receive; see `advertised.listeners`. */
  readonly advertised: string[];
  /** Kills the broker immediately, like SIGKILL. Its data stays, also in memory. */
  kill(): Promise<void>;
  /**
   * Starts the broker again with the same port and data. If it is running, it first stops cleanly.
   * Resolves when it accepts clients. Rejects after `stop`.
   *
   * @example
   * await broker.kill();
   * await broker.restart();
   */
  restart(): Promise<void>;
  /** Pauses the broker, like SIGSTOP: connections stay open, but get no responses. */
  pause(): Promise<void>;
  /** Resumes a paused broker. */
  resume(): Promise<void>;
}

/**
 * Starts a broker, by default in this process. Resolves when it accepts clients. The broker
 * installs no signal handlers, never exits the process, and does not keep it alive. If it cannot
 * start, for example because the port is in use, rejects with an Error that says why.
 *
 * @example
 * const broker = await startBroker({ topics: ['orders:6'] });
 * const kafka = new Kafka({ brokers: broker.brokers });
 * // Run the test, and disconnect its clients.
 * await broker.stop();
 */
export function startBroker(options: StartBrokerOptions = {}): Promise<RunningBroker> {
  return keepProcessAlive(() => start(options));
}

async function start(options: StartBrokerOptions): Promise<RunningBroker> {
  checkOptions('startBroker', options);
  checkCombination('startBroker', options);
  if (options.process !== true) return startInThisProcess(options);

  // Loading this only when it is needed keeps the usual startup fast.
  const { startBrokerInChild }: typeof import('./broker-in-child') = require('./broker-in-child');
  // The child sends the fields of its own RunningBroker as JSON, so the compiler cannot see them.
  return (await startBrokerInChild(options)) as RunningBroker;
}

async function startInThisProcess(options: StartBrokerOptions): Promise<RunningBroker> {
  const { host = DEFAULT_HOST, advertisedHost = host, dataDir, logLevel = 'silent' } = options;
  const platform = createPlatform(options);
  const defaults = buildDefaultSettings(platform.disk, dataDir);
  const userSettings = resolvePlaceholders(collectSettings(options), platform);
  const access = createClientAccess(options, [host, advertisedHost], userSettings, platform);

  const useCase = dataDir === undefined ? 'tests with one broker in memory' : 'tests';
  const settings = withFastDefaults(new Map([...defaults, ...userSettings]), useCase);
  const unsecuredPlan = completeSingleNode(planNode(settings, options));
  const setup = { plan: withClientAccess(unsecuredPlan, access), localHost: () => 'localhost' };

  const cluster = new EmbeddedCluster(platform, [setup], { ...toClusterOptions(options), access });
  await cluster.start(planTopics(options.topics)).catch((error: unknown) => {
    throw userSettings.has('log.dirs') ? error : adviseDirOption(error, 'dataDir');
  });
  // The hosts are looked up only with an explicit `logLevel`, and not with `logFile` alone.
  if (logLevel !== 'silent') void warnOfUnknownHosts(cluster.runningNode.listeners, platform.log);
  return withHelpers(cluster, options, toRunningBroker(cluster, toClientSecurity(access)));
}

/** A data directory from an earlier start decides the node's id. */
function buildDefaultSettings(disk: Disk, dataDir: string | undefined): Properties {
  const nodeId = dataDir === undefined ? 1 : nodeIdOf(disk, dataDir);
  const logDir = dataDir === undefined ? IN_MEMORY_DATA_DIR : resolve(dataDir);
  return new Map([JOURNAL_SIZE_SETTING, ['node.id', String(nodeId)], ['log.dirs', logDir]]);
}

/**
 * Plans a node that listens where the options say. Throws an ArgumentError if the setting
 * `listeners` is combined with an option for the address.
 */
function planNode(settings: Properties, options: StartBrokerOptions): NodePlan {
  const { host = DEFAULT_HOST, advertisedHost } = options;
  const hasAddressOption = (options.port ?? options.host ?? advertisedHost) !== undefined;
  if (hasAddressOption && settings.has('listeners')) {
    throw new ArgumentError(
      (language) =>
        "startBroker: with the setting listeners, remove 'port', 'host' and " +
        `'${language.formatName('advertisedHost')}'.`,
    );
  }

  const [port = ANY_FREE_PORT] = listPorts(options);
  const plan = withDefaultListener(planOf(settings), { host, port });
  if (advertisedHost === undefined) return plan;

  const endpoints = plan.advertised.length > 0 ? plan.advertised : plan.listeners;
  return {
    ...plan,
    advertised: endpoints.map((endpoint) => ({ ...endpoint, host: advertisedHost })),
  };
}

/** Builds the public object for a started cluster of one node. `withHelpers` completes it. */
export function toRunningBroker(
  cluster: EmbeddedCluster,
  security: ClientSecurity,
): Omit<RunningBroker, keyof WithHelpers> {
  const node = cluster.runningNode;
  const { listeners, host, port } = node;
  const brokers = listeners.map(hostAndPort);
  return {
    brokers,
    bootstrapServers: brokers.join(','),
    host,
    port,
    httpUrl: node.httpUrl,
    advertised: advertisedAddresses(listeners),
    security,
    clusterId: cluster.clusterId,
    failed: cluster.failed,
    createTopics: (topics) => cluster.createTopics(topics),
    kill: async () => node.kill(),
    restart: () => node.restart(),
    pause: async () => node.pause(),
    resume: async () => node.resume(),
  };
}
