/** Connects a tool to its cluster. Like Kafka's clients, it waits for a late broker. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterClient } from '../admin/cluster-client';
import type { Transport } from '../admin/transport';
import { isWorthWaiting, reasonToWait } from '../admin/waiting';
import { clientOf } from '../command/connect';
import { jaasPathOf, jaasSections } from '../command/jaas-file';
import { readProperties } from '../command/properties-file';
import { ApiError, Errors } from '../protocol/errors';
import type { Properties } from '../settings/settings';
import { type Arguments, integerOf, text, UsageError } from './arguments';
import type { Terminal } from './tool';

export const CONNECTION_OPTIONS = {
  'bootstrap-server': text('the brokers to ask first: host:port,…'),
  'command-config': text('a properties file with the settings of the client, such as TLS and SASL'),
};

/** For the tools that had it before Kafka 3. `connect` of the context turns it into brokers. */
export const ZOOKEEPER_OPTION = {
  zookeeper: text('instead of --bootstrap-server: the zookeeper.connect of the brokers'),
};

/** `kafka-acls` has the address among the properties of its authorizer. */
export const zookeeperOf = (args: Arguments): string | undefined =>
  args.has('bootstrap-server')
    ? undefined
    : (args.text('zookeeper') ?? args.pairs('authorizer-properties').get('zookeeper.connect'));

const DEFAULT_TIMEOUT_MS = '60000';
const PAUSE_MS = 100;

/** The file of `--command-config`, then `--command-property`, then `--bootstrap-server`. */
export function clientProperties(
  args: Arguments,
  servers = args.required('bootstrap-server'),
): Map<string, string> {
  const file = args.text('command-config');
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
  return clientOf({}, withLogin(properties, env), timeoutMs, adapt);
}

/** Without `sasl.jaas.config`, Java uses the section KafkaClient of the file in KAFKA_OPTS. */
function withLogin(properties: Properties, env: Terminal['env']): Properties {
  const path = jaasPathOf(env);
  const usesSasl = /sasl/i.test(properties.get('security.protocol') ?? '');
  if (path === undefined || !usesSasl || properties.has('sasl.jaas.config')) return properties;
  const [section] = jaasSections(readFileSync(path, 'utf8'), 'KafkaClient', env);
  return section ? new Map([...properties, ['sasl.jaas.config', section.login]]) : properties;
}

/** Resolves when the cluster has this many brokers. Rejects like `keepTrying`. */
export const waitForBrokers = (client: ClusterClient, count: number, warn: Terminal['warn']) =>
  keepTrying(client.timeoutMs, warn, async () => {
    const { length } = (await client.metadata([])).brokers;
    if (length >= count) return;
    throw new ApiError(Errors.LEADER_NOT_AVAILABLE, `${length} of ${count} brokers are running`);
  });

/** Repeats `attempt` and says what it waits for. After the timeout, rejects with the last error. */
export async function keepTrying<T>(
  timeoutMs: number,
  warn: Terminal['warn'],
  attempt: () => Promise<T>,
  isWorthIt: (error: unknown) => boolean = isWorthWaiting,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  const told = new Set<string>();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!isWorthIt(error) || performance.now() >= deadlineMs) throw error;
      const message = reasonToWait(error);
      if (!told.has(message)) warn(`Trying again: ${message}`);
      told.add(message);
    }
    await sleep(PAUSE_MS);
  }
}
