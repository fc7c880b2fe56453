/** Connects a tool to its cluster. Like Kafka's clients, it waits for a late broker. */
import { ApiError, Errors } from '../../protocol/errors';
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import type { Transport } from '../../tools/admin/transport';
import { clientOf } from '../shared/connect';
import { withJaasLogin } from '../shared/jaas-file';
import { readProperties } from '../shared/properties-file';
import { retryUntilTimeout } from '../shared/retry';
import { type Arguments, integerOf, string, UsageError } from './arguments';
import type { Terminal } from './tool';

export const CONNECTION_OPTIONS = {
  'bootstrap-server': string('the bootstrap brokers: host:port,…'),
  'command-config': string('a properties file with client settings, such as TLS and SASL'),
};

/** For the tools that had it before Kafka 3. `connect` of the context turns it into brokers. */
export const ZOOKEEPER_OPTION = {
  zookeeper: string('instead of --bootstrap-server: the zookeeper.connect of the brokers'),
};

/** `kafka-acls` has the address among the properties of its authorizer. */
export const zookeeperOf = (args: Arguments): string | undefined =>
  args.has('bootstrap-server')
    ? undefined
    : (args.string('zookeeper') ?? args.pairs('authorizer-properties').get('zookeeper.connect'));

const DEFAULT_TIMEOUT_MS = '60000';

/** The file of `--command-config`, then `--command-property`, then `--bootstrap-server`. */
export function clientProperties(
  args: Arguments,
  servers = args.required('bootstrap-server'),
): Map<string, string> {
  const file = args.string('command-config');
  return new Map([
    ...(file === undefined ? [] : readProperties(file)),
    ...args.pairs('command-property'),
    ['bootstrap.servers', servers],
  ]);
}

/** A client that has not connected yet. Throws if a property is wrong. */
export function openClient(
  properties: Properties,
  env: Terminal['env'],
  adapt?: (transport: Transport) => Transport,
): ClusterClient {
  if (!properties.has('bootstrap.servers')) throw new UsageError('--bootstrap-server is missing');
  const name = 'default.api.timeout.ms';
  const timeoutMs = integerOf(name, properties.get(name)?.trim() ?? DEFAULT_TIMEOUT_MS);
  return clientOf({}, withJaasLogin(properties, env), timeoutMs, adapt);
}

/** Resolves when the cluster has this many brokers. Rejects like `retryUntilTimeout`. */
export const waitForBrokers = (client: ClusterClient, count: number, warn: Terminal['warn']) =>
  retryUntilTimeout(client.timeoutMs, warn, async () => {
    const { length } = (await client.metadata([])).brokers;
    if (length >= count) return;
    throw new ApiError(Errors.LEADER_NOT_AVAILABLE, `${length} of ${count} brokers are running`);
  });
