/**
 * Connects Kafka's scripts to the cluster that their options name. They often start together with
 * the brokers, so like Kafka's clients they wait until the cluster responds.
 */
import { ApiError, Errors } from '../../protocol/errors';
import { hostAndPort } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { describeControllers } from '../../tools/admin/quorum';
import type { Transport } from '../../tools/admin/transport';
import { createClusterClient } from '../shared/connect';
import { addJaasLogin } from '../shared/jaas-file';
import { retryUntilTimeout } from '../shared/retry';
import { type Arguments, defineValue, UsageError } from './arguments';
import { getIntegerProperty, readPropertiesOption } from './properties';
import type { Environment, ToolContext, Warn } from './tool';

/** The default of `default.api.timeout.ms` in Kafka's clients. */
const DEFAULT_TIMEOUT_MS = 60_000;

export const CONNECTION_OPTIONS = {
  'bootstrap-server': defineValue('the bootstrap brokers: host:port,…'),
  'command-config': defineValue('a properties file with client settings, such as TLS and SASL'),
};

/** `--bootstrap-controller`, for the tools that connect with `waitForCluster`. */
export const CONTROLLER_OPTION = defineValue(
  'controllers to connect to instead of brokers: host:port,…',
);

/** `--zookeeper`, which some tools had before Kafka 3. `ToolContext.connect` finds the brokers. */
export const ZOOKEEPER_OPTION = defineValue(
  'instead of --bootstrap-server: the zookeeper.connect of the brokers',
);

interface ClusterConnection {
  readonly client: ClusterClient;
  /** Null if the cluster does not report its id. */
  readonly clusterId: string | null;
}

/** Returns the address of ZooKeeper if the options name that instead of brokers. */
export function findZooKeeperAddress(args: Arguments): string | undefined {
  if (args.has('bootstrap-server')) return undefined;
  // `kafka-acls` has the address among the properties of its authorizer.
  return args.get('zookeeper') ?? args.getPairs('authorizer-properties').get('zookeeper.connect');
}

/** Reads the file of `--command-config`. `--command-property` and `servers` override it. */
export function readClientProperties(
  args: Arguments,
  servers = args.getRequired('bootstrap-server'),
): Map<string, string> {
  return new Map([
    ...readPropertiesOption(args, 'command-config'),
    ...args.getPairs('command-property'),
    ['bootstrap.servers', servers],
  ]);
}

/** Creates a client that has not connected yet. Throws if a property is missing or invalid. */
export function createToolClient(
  properties: Properties,
  env: Environment,
  wrapTransport?: (transport: Transport) => Transport,
): ClusterClient {
  if (!properties.has('bootstrap.servers')) throw new UsageError('--bootstrap-server is missing');
  const timeoutMs = getIntegerProperty(properties, 'default.api.timeout.ms') ?? DEFAULT_TIMEOUT_MS;
  // The first argument holds the options of ottla's own commands, which would override the
  // properties. Kafka's scripts have none of them.
  return createClusterClient({}, addJaasLogin(properties, env), timeoutMs, wrapTransport);
}

/** Waits until enough brokers run. After the client's timeout, rejects with the last error. */
export function waitForBrokers(client: ClusterClient, warn: Warn, minBrokers = 1): Promise<void> {
  return retryUntilTimeout(client.timeoutMs, warn, async () => {
    const { brokers } = await client.fetchMetadata([]);
    if (brokers.length >= minBrokers) return;
    // No broker sent this code. It is retriable, which makes `retryUntilTimeout` try again.
    throw new ApiError(
      Errors.LEADER_NOT_AVAILABLE,
      `${brokers.length} of ${minBrokers} brokers are running`,
    );
  });
}

/** Connects to a broker or, with `--bootstrap-controller`, to the active controller. */
export async function waitForCluster(
  args: Arguments,
  context: ToolContext,
): Promise<ClusterConnection> {
  args.checkExcludes('bootstrap-controller', ['bootstrap-server']);
  const controllers = args.get('bootstrap-controller');
  if (controllers !== undefined) {
    return waitForActiveController(readClientProperties(args, controllers), context);
  }

  const client = await context.connect();
  const { clusterId } = await client.retry(() => client.fetchMetadata([]));
  return { client, clusterId };
}

function waitForActiveController(
  properties: Properties,
  { createClient, warn }: ToolContext,
): Promise<ClusterConnection> {
  const bootstrapClient = createClient(properties);
  return retryUntilTimeout(bootstrapClient.timeoutMs, warn, async () => {
    const {
      clusterId,
      controllerId,
      brokers: controllers,
    } = await describeControllers(bootstrapClient);
    const leader = controllers.find(({ brokerId }) => brokerId === controllerId);
    if (leader === undefined) {
      throw new ApiError(Errors.NOT_CONTROLLER, 'the controllers have no leader');
    }

    const leaderProperties = new Map(properties).set('bootstrap.servers', hostAndPort(leader));
    return { client: createClient(leaderProperties), clusterId };
  });
}
