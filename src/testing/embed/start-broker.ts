/** `startBroker`: a broker in the process of a test, by default in memory and on a free port. */
import { resolve } from 'node:path';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { nodeIdOf } from '../../broker/format/existing-dir';
import { withClientAccess } from '../../broker/plan/client-access';
import { completeSingleNode, withDefaultListener } from '../../broker/plan/complete-plans';
import { planOf } from '../../broker/plan/node-plan';
import { keepProcessAlive } from '../../platform/keep-alive';
import { withFastDefaults } from '../../settings/differences';
import { advertisedAddresses, hostAndPort } from '../../settings/listeners';
import { BOOLEAN, checkFields, integer, NAME, type OptionNames, rule } from '../helpers/arguments';
import type { ResetOptions } from '../state/types';
import type { ClientSecurity } from '../types';
import { JOURNAL_SIZE, type WithHelpers, withHelpers } from '../with-helpers';
import { clientAccess, clientSecurity } from './client-security';
import { EmbeddedCluster } from './embedded-cluster';
import {
  clusterOptionsFor,
  platformFor,
  type Running,
  SHARED_OPTIONS,
  type SharedOptions,
} from './shared';
import { brokerSettings } from './topics';

export interface StartBrokerOptions extends SharedOptions {
  /** By default 0, which chooses a free port. */
  readonly port?: number;
  /** The host to listen on. By default `localhost`, with IPv4 and IPv6. */
  readonly host?: string;
  /** 1 by default. */
  readonly nodeId?: number;
  /**
   * Runs the broker in a child process, which exits with this one. The broker then keeps working
   * while this process is blocked, for example by `spawnSync` or by a debugger.
   */
  readonly process?: boolean;
}

const OPTION_NAMES: OptionNames<StartBrokerOptions> = {
  ...SHARED_OPTIONS,
  port: rule(
    'a number from 0 to 65535',
    (value) => integer(0)(value) === undefined && Number(value) < 2 ** 16,
  ),
  host: NAME,
  nodeId: integer(0),
  process: BOOLEAN,
};

/** The options of `ottla/jest`, `ottla/vitest` and `ottla/node-test`. */
export interface RunnerOptions extends Omit<StartBrokerOptions, 'control' | 'onLog'> {
  /** All workers use one broker, which is never reset. By default, each worker has its own. */
  readonly shared?: boolean;
  /** Calls `reset()` before each test, with these options. By default, only before each file. */
  readonly resetBeforeEach?: boolean | ResetOptions;
}

/** A running broker. */
export interface RunningBroker extends Running {
  readonly host: string;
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
  checkFields('startBroker', 'options', options, OPTION_NAMES);
  if (options.process === true) {
    const { startBrokerInChild }: typeof import('./broker-in-child') = require('./broker-in-child');
    return (await startBrokerInChild(options)) as RunningBroker;
  }
  const platform = platformFor(options);
  const { host = 'localhost', port = 0, dataDir } = options;
  const nodeId = options.nodeId ?? (dataDir === undefined ? 1 : nodeIdOf(platform.disk, dataDir));
  const settings = brokerSettings(platform, options);
  const access = clientAccess(options, host, settings, platform);
  const given = new Map([
    JOURNAL_SIZE,
    ['node.id', String(nodeId)],
    ['log.dirs', dataDir === undefined ? '/ottla' : resolve(dataDir)],
    ...settings,
  ]);
  const use = dataDir === undefined ? 'tests with one broker in memory' : 'tests';
  const open = withDefaultListener(planOf(withFastDefaults(given, use)), { host, port });
  const plan = withClientAccess(completeSingleNode(open), access);
  const cluster = new EmbeddedCluster(platform, [{ plan, localHost: () => 'localhost' }], {
    ...clusterOptionsFor(options),
    access,
  });
  await cluster.start(options.topics ?? []);
  if ((options.logLevel ?? 'silent') !== 'silent') {
    void warnOfUnknownHosts(cluster.runningNode.listeners, platform.log);
  }
  return withHelpers(cluster, options, runningBroker(cluster, clientSecurity(access)));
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
