/**
 * Adds the test helpers, the control port and `stop` to what `startBroker` and `startCluster`
 * return. Each part is loaded when it is first used.
 */
import { invariant } from '../base/invariant';
import { keepProcessAlive } from '../platform/clock/keep-alive';
import { printWarning } from '../platform/process/host-process';
import type { TestCluster } from './cluster';
import type { ControlAddress, ControlPort } from './control/server';
import type { DeliveryHelpers } from './delivery/types';
import { timeoutFromEnv } from './helpers/arguments';
import { faultHandle, holdHandle } from './helpers/fault-handle';
import type { LocalHelpers } from './helpers/local-helpers';
import { HELPER_METHODS } from './helpers/methods';
import type { TestHelpers } from './helpers/types';
import type { BrokerOptions } from './options/types';
import { type FlatBroker, hidePlumbing, type WithPlumbing } from './plumbing';
import type { StateHelpers } from './state/types';
import type { DuplicateOptions } from './traffic/duplicates';
import type { ClientSecurity } from './types';
import { STRICT_WAIT_TIMEOUT_MS, WAIT_TIMEOUT_MS } from './wait-timeout';

/** Brokers for tests keep a journal for the helper `requests()`. */
export const JOURNAL_SIZE = ['ottla.request.journal.size', '10000'] as const;

/** The other options of the helpers reach them as settings of the broker. */
export type HelperOptions = Pick<BrokerOptions, 'waitTimeout' | 'control' | 'seed' | 'dataDir'> &
  DuplicateOptions;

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
  /** For `connectBroker()`; undefined without the option `control`. */
  readonly controlUrl: string | undefined;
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

/** Mutates and returns `broker`. If it rejects, the cluster is stopped. */
export async function withHelpers<
  Broker extends { readonly bootstrapServers: string; readonly security: ClientSecurity },
>(
  cluster: TestCluster,
  { control, seed = 0, dataDir, ...options }: HelperOptions,
  broker: Broker,
  controlAddress?: ControlAddress,
): Promise<Broker & WithHelpers> {
  // A test may stop all nodes before it calls its first helper.
  const first = cluster.running[0] ?? cluster.nodes[0]?.broker;
  invariant(first !== undefined, 'the cluster has started');
  const { settings } = first.services;
  // The helpers must not keep `settings`, whose listeners refer to the first node after a kill.
  const idleDefaults = {
    groups: settings.get('ottla.idle.groups') ?? undefined,
    ignoreGroups: settings.get('ottla.idle.ignore.groups'),
    ignoreTopics: settings.get('ottla.idle.ignore.topics'),
    quietPeriodMs: settings.get('ottla.reset.quiet.period.ms'),
  };
  let local: LocalHelpers | undefined;
  const load = (): LocalHelpers => {
    if (local !== undefined) return local;
    const loaded: typeof import('./helpers/local-helpers') = require('./helpers/local-helpers');
    local = new loaded.LocalHelpers(cluster, seed, waitTimeout, idleDefaults, options);
    return local;
  };
  cluster.traffic.onReset = () => local?.onReset();
  if (cluster.nodes.length > 1) {
    cluster.afterRestart = (nodeId) => keepProcessAlive(() => load().waitForIsrs(nodeId));
  }
  const forward =
    (name: string) =>
    (...values: unknown[]) =>
      keepProcessAlive((): Promise<unknown> => {
        const target = name in load() ? load() : load().delivery;
        return Reflect.apply(Reflect.get(target, name), target, values);
      });
  const forwarded = Object.fromEntries(
    Object.keys(HELPER_METHODS).map((name): [string, unknown] => [name, forward(name)]),
  ) as Pick<FlatBroker<WithHelpers>, keyof typeof HELPER_METHODS>;

  let state: StateHelpers | undefined;
  const loadState = (): StateHelpers => {
    const {
      ClusterState,
    }: typeof import('./state/cluster-state') = require('./state/cluster-state');
    state ??= new ClusterState(cluster, load().idle);
    return state;
  };

  let port: ControlPort | undefined;
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopped ??= keepProcessAlive(async () => {
      local?.onStop();
      if (cluster.traffic.connections.size > 0) {
        await local?.removeFaults();
        await disconnectClients(cluster, dataDir === undefined);
      }
      await Promise.all([cluster.stop(), port?.close()]);
      // This frees the snapshots.
      state = undefined;
    });
    return stopped;
  };
  let waitTimeout = settings.get('ottla.strict') ? STRICT_WAIT_TIMEOUT_MS : WAIT_TIMEOUT_MS;
  try {
    waitTimeout = options.waitTimeout ?? timeoutFromEnv() ?? waitTimeout;
    if (options.duplicate !== undefined) load();
    if (control === true) {
      const { openControlPort }: typeof import('./control/server') = require('./control/server');
      port = await openControlPort(cluster, broker, controlAddress);
    }
  } catch (error) {
    await stop();
    throw error;
  }
  const { registryUrl } = cluster;
  const added: FlatBroker<WithHelpers> = {
    ...forwarded,
    inject: (fault) => faultHandle(load().inject(fault), added),
    hold: (filter) => holdHandle(load().hold(filter), added),
    checkFaults: async (id) => local?.checkFaults(id),
    checkGuarantee(check) {
      const steps: typeof import('./delivery/check-steps') = require('./delivery/check-steps');
      return steps.checkGuarantee(added, check);
    },
    reset: (options) => loadState().reset(options),
    snapshot: () => loadState().snapshot(),
    restore: (snapshot) => loadState().restore(snapshot),
    advanceTime: (duration, options) => loadState().advanceTime(duration, options),
    consoleUrl: cluster.consoleUrl,
    registryUrl,
    controlUrl: port?.url,
    controlToken: port?.token,
    waitTimeout,
    env: {
      KAFKA_BOOTSTRAP_SERVERS: broker.bootstrapServers,
      KAFKA_BROKERS: broker.bootstrapServers,
      ...listSecurityVariables(broker.security),
      ...(registryUrl !== undefined && { SCHEMA_REGISTRY_URL: registryUrl }),
      ...(port !== undefined && { OTTLA_URL: port.url, OTTLA_TOKEN: port.token }),
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
  return Object.assign(broker, hidePlumbing<WithHelpers>(added));
}

function listSecurityVariables({ kafkajs: { sasl, ssl } }: ClientSecurity): Record<string, string> {
  if (sasl === undefined) return ssl === undefined ? {} : { KAFKA_SECURITY_PROTOCOL: 'SSL' };
  return {
    KAFKA_SECURITY_PROTOCOL: ssl === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL',
    KAFKA_SASL_MECHANISM: 'PLAIN',
    KAFKA_SASL_USERNAME: sasl.username,
    KAFKA_SASL_PASSWORD: sasl.password,
  };
}

async function disconnectClients(cluster: TestCluster, isInMemory: boolean): Promise<void> {
  const { traffic, platform, nodes } = cluster;
  const {
    describeConnectedClients,
    stopKafkaJsConsumers,
  }: typeof import('./traffic/shutdown') = require('./traffic/shutdown');
  for (const node of nodes) node.resume();
  const line = await describeConnectedClients(traffic, platform.clock);
  if (line === undefined) return;
  printWarning(line);
  // With a data directory, the test may start the broker again, and its consumers should continue.
  if (isInMemory) await stopKafkaJsConsumers(traffic, platform.clock);
}
