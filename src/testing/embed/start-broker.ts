/** `startBroker`: a broker in the process of a test, by default in memory and on a free port. */
import { resolve } from 'node:path';
import { ArgumentError } from '../../base/argument-error';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { nodeIdOf } from '../../broker/format/existing-dir';
import { withClientAccess } from '../../broker/plan/client-access';
import { completeSingleNode, withDefaultListener } from '../../broker/plan/complete-plans';
import { type NodePlan, planOf } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import { resolvePlaceholders } from '../../settings/config-providers';
import { withFastDefaults } from '../../settings/differences';
import { advertisedAddresses, hostAndPort } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { checkCombination, checkOptions } from '../options/check';
import type { StartBrokerOptions } from '../options/types';
import { collectSettings } from '../options/values';
import type { ClientSecurity } from '../types';
import { JOURNAL_SIZE, type WithHelpers, withHelpers } from '../with-helpers';
import { clientAccess, clientSecurity } from './client-security';
import { EmbeddedCluster } from './embedded-cluster';
import { clusterOptionsFor, platformFor, type Running } from './shared';
import { planTopics } from './topics';

/** A running broker. */
export interface RunningBroker extends Running {
  /** The host to which clients connect. */
  readonly host: string;
  /** The port to which clients connect. */
  readonly port: number;
  /** Has `/metrics`, `/livez` and `/readyz`. Undefined without `console` or `ottla.http.port`. */
  readonly httpUrl: string | undefined;
  /** The addresses that clients receive; see `advertised.listeners`. */
  readonly advertised: string[];
  /** Kills the broker immediately, like SIGKILL. Its data stays, also in memory. */
  kill(): Promise<void>;
  /**
   * Starts the broker again with the same port and data. If it is running, it first stops cleanly.
   * Resolves when it accepts clients. Rejects after `stop`.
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
 */
export function startBroker(options: StartBrokerOptions = {}): Promise<RunningBroker> {
  return keepProcessAlive(() => start(options));
}

async function start(options: StartBrokerOptions): Promise<RunningBroker> {
  checkOptions('startBroker', options);
  checkCombination('startBroker', options);
  if (options.process === true) {
    const { startBrokerInChild }: typeof import('./broker-in-child') = require('./broker-in-child');
    return (await startBrokerInChild(options)) as RunningBroker;
  }
  const platform = platformFor(options);
  const { host = 'localhost', advertisedHost = host, dataDir } = options;
  const nodeId = dataDir === undefined ? 1 : nodeIdOf(platform.disk, dataDir);
  const settings = resolvePlaceholders(collectSettings(options), platform);
  const access = clientAccess(options, [host, advertisedHost], settings, platform);
  const given = new Map([
    JOURNAL_SIZE,
    ['node.id', String(nodeId)],
    ['log.dirs', dataDir === undefined ? '/ottla' : resolve(dataDir)],
    ...settings,
  ]);
  const use = dataDir === undefined ? 'tests with one broker in memory' : 'tests';
  const open = planListener(withFastDefaults(given, use), options);
  const plan = withClientAccess(completeSingleNode(open), access);
  const cluster = new EmbeddedCluster(platform, [{ plan, localHost: () => 'localhost' }], {
    ...clusterOptionsFor(options),
    access,
  });
  await cluster.start(planTopics(options.topics));
  if ((options.logLevel ?? 'silent') !== 'silent') {
    void warnOfUnknownHosts(cluster.runningNode.listeners, platform.log);
  }
  return withHelpers(cluster, options, runningBroker(cluster, clientSecurity(access)));
}

/** Throws an ArgumentError if both an option and a setting say where the broker is. */
function planListener(settings: Properties, options: StartBrokerOptions): NodePlan {
  const { host = 'localhost', advertisedHost } = options;
  if (settings.has('listeners') && (options.port ?? options.host ?? advertisedHost) !== undefined) {
    throw new ArgumentError(
      "startBroker: with the setting listeners, remove 'port', 'host' and 'advertisedHost'.",
    );
  }
  const [port = 0] = [options.port ?? []].flat();
  const plan = withDefaultListener(planOf(settings), { host, port });
  if (advertisedHost === undefined) return plan;
  const endpoints = plan.advertised.length > 0 ? plan.advertised : plan.listeners;
  return {
    ...plan,
    advertised: endpoints.map((endpoint) => ({ ...endpoint, host: advertisedHost })),
  };
}

/** The broker of a single-node cluster, without the test helpers. */
export function runningBroker(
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
