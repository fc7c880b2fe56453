/**
 * Completes the object that `startBroker` and `startCluster` return: adds the test helpers, the
 * control port, the environment variables and `stop`. To keep the start fast, it loads the code
 * that only some tests need with `require`.
 */
import { OperatorError } from '../base/operator-error';
import { keepProcessAlive } from '../platform/clock/keep-alive';
import { printWarning } from '../platform/process/host-process';
import type { TestCluster } from './cluster';
import type { ControlAddress, ControlPort } from './control/server';
import type { DeliveryHelpers } from './delivery/types';
import { readTimeoutVariable } from './helpers/arguments';
import type { HelperSettings } from './helpers/local-helpers';
import type { TestHelpers } from './helpers/types';
import { LazyHelpers } from './lazy-helpers';
import type { BrokerOptions } from './options/types';
import type { WithPlumbing } from './plumbing';
import type { StateHelpers } from './state/types';
import type { DuplicateOptions } from './traffic/duplicates';
import type { ClientSecurity } from './types';
import { STRICT_WAIT_TIMEOUT_MS, WAIT_TIMEOUT_MS } from './wait-timeout';

/** The entry in the default settings of a test broker that turns on the helper `requests()`. */
export const JOURNAL_SIZE_SETTING = ['ottla.request.journal.size', '10000'] as const;

/** The options that the helpers read directly. The others reach them as settings of the broker. */
export type HelperOptions = Pick<BrokerOptions, 'waitTimeout' | 'control' | 'seed' | 'dataDir'> &
  DuplicateOptions;

/** The helpers, addresses and lifetime of a broker or cluster that the test has started. */
export interface WithHelpers
  extends TestHelpers,
    StateHelpers,
    DeliveryHelpers,
    WithPlumbing,
    AsyncDisposable {
  /**
   * The link to the web console, with its token; undefined without the option `console`. It stays
   * valid when nodes are killed or restarted.
   */
  readonly consoleUrl: string | undefined;
  /**
   * The URL of the schema registry; undefined without the option `registry`. It stays valid when
   * nodes are killed or restarted.
   */
  readonly registryUrl: string | undefined;
  /** The URL for `connectBroker()`; undefined without the option `control` or `process`. */
  readonly controlUrl: string | undefined;
  /** The token for `connectBroker()`; undefined without the option `control` or `process`. */
  readonly controlToken: string | undefined;
  /** The default `timeout` of the helpers, in milliseconds. */
  readonly waitTimeout: number;
  /**
   * Environment variables for the application: `KAFKA_BOOTSTRAP_SERVERS` and `KAFKA_BROKERS`. The
   * option `control` adds `OTTLA_URL` and `OTTLA_TOKEN`, and `registry` adds `SCHEMA_REGISTRY_URL`.
   * `users` and `tls` add `KAFKA_SECURITY_PROTOCOL`, and `KAFKA_SASL_*` for the first user.
   */
  readonly env: Readonly<Record<string, string>>;
  /**
   * Closes all connections and stops cleanly. If clients are still connected, prints a line with
   * their names. Idempotent.
   */
  stop(): Promise<void>;
}

interface ClientAccess {
  readonly bootstrapServers: string;
  readonly security: ClientSecurity;
}

/** What has been started so far, and must be stopped. */
interface Resources {
  readonly cluster: TestCluster;
  helpers?: LazyHelpers;
  controlPort?: ControlPort;
}

/** Adds the members of `WithHelpers` to `broker`, and returns it. A failure stops the cluster. */
export async function withHelpers<Broker extends ClientAccess>(
  cluster: TestCluster,
  options: HelperOptions,
  broker: Broker,
  controlAddress?: ControlAddress,
): Promise<Broker & WithHelpers> {
  const resources: Resources = { cluster };
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopping ??= keepProcessAlive(() => stopAll(resources, options));
    return stopping;
  };

  try {
    resources.helpers = attachHelpers(cluster, options);
    if (options.control === true) {
      const { openControlPort }: typeof import('./control/server') = require('./control/server');
      resources.controlPort = await openControlPort(cluster, broker, controlAddress);
    }
  } catch (error) {
    await stop();
    throw error;
  }

  const { helpers, controlPort } = resources;
  return Object.assign(broker, helpers.createBrokerMethods(), {
    consoleUrl: cluster.consoleUrl,
    registryUrl: cluster.registryUrl,
    controlUrl: controlPort?.url,
    controlToken: controlPort?.token,
    waitTimeout: helpers.settings.waitTimeoutMs,
    env: buildEnvironment(broker, resources),
    stop,
    [Symbol.asyncDispose]: stop,
  });
}

function attachHelpers(cluster: TestCluster, options: HelperOptions): LazyHelpers {
  const helpers = new LazyHelpers(cluster, readHelperSettings(cluster, options));
  if (cluster.nodes.length > 1) {
    cluster.afterRestart = (nodeId) => keepProcessAlive(() => helpers.load().waitForIsrs(nodeId));
  }
  // This option must take effect even if the test never calls a helper.
  if (options.duplicate !== undefined) helpers.load();
  return helpers;
}

/**
 * Copies the settings now, because a test may stop all nodes before it calls its first helper.
 * Keeping the node's settings object instead would keep that node in memory after a kill.
 */
function readHelperSettings(cluster: TestCluster, options: HelperOptions): HelperSettings {
  const node = cluster.runningBrokers[0] ?? cluster.nodes[0]?.broker;
  if (node === undefined) throw new OperatorError('All brokers have stopped during startup.');
  const { settings } = node.services;
  const defaultTimeoutMs = settings.get('ottla.strict') ? STRICT_WAIT_TIMEOUT_MS : WAIT_TIMEOUT_MS;
  return {
    seed: options.seed ?? 0,
    waitTimeoutMs: options.waitTimeout ?? readTimeoutVariable() ?? defaultTimeoutMs,
    idleDefaults: {
      groups: settings.get('ottla.idle.groups') ?? undefined,
      ignoreGroups: settings.get('ottla.idle.ignore.groups'),
      ignoreTopics: settings.get('ottla.idle.ignore.topics'),
      quietPeriodMs: settings.get('ottla.reset.quiet.period.ms'),
    },
    duplicateOptions: { ...options },
  };
}

function buildEnvironment(
  { bootstrapServers, security }: ClientAccess,
  { cluster, controlPort }: Resources,
): Record<string, string> {
  const env: Record<string, string> = {
    KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
    KAFKA_BROKERS: bootstrapServers,
  };

  const { sasl, ssl } = security.kafkajs;
  if (sasl !== undefined) {
    env.KAFKA_SECURITY_PROTOCOL = ssl === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL';
    env.KAFKA_SASL_MECHANISM = 'PLAIN';
    env.KAFKA_SASL_USERNAME = sasl.username;
    env.KAFKA_SASL_PASSWORD = sasl.password;
  } else if (ssl !== undefined) {
    env.KAFKA_SECURITY_PROTOCOL = 'SSL';
  }

  if (cluster.registryUrl !== undefined) env.SCHEMA_REGISTRY_URL = cluster.registryUrl;
  if (controlPort !== undefined) {
    env.OTTLA_URL = controlPort.url;
    env.OTTLA_TOKEN = controlPort.token;
  }
  return env;
}

async function stopAll(
  { cluster, helpers, controlPort }: Resources,
  options: HelperOptions,
): Promise<void> {
  helpers?.loaded?.onStop();
  if (cluster.traffic.connections.size > 0) {
    // A fault or a hold could keep the consumers from leaving their groups.
    await helpers?.loaded?.removeFaults();
    await handleConnectedClients(cluster, options);
  }
  await Promise.all([cluster.stop(), controlPort?.close()]);
  helpers?.releaseSnapshots();
}

/** Warns of clients that the test has left connected, and stops the KafkaJS consumers. */
async function handleConnectedClients(
  cluster: TestCluster,
  { dataDir }: HelperOptions,
): Promise<void> {
  const { traffic, platform, nodes } = cluster;
  const {
    describeConnectedClients,
    stopKafkaJsConsumers,
  }: typeof import('./traffic/shutdown') = require('./traffic/shutdown');
  // A paused node would neither notice a closed connection nor send an error.
  for (const node of nodes) node.resume();

  const warning = await describeConnectedClients(traffic, platform.clock);
  if (warning === undefined) return;
  printWarning(warning);
  // With a data directory, the test may start the broker again, and its consumers should continue.
  if (dataDir === undefined) await stopKafkaJsConsumers(traffic, platform.clock);
}
