/** Runs only the schema registry, as a client of any Kafka, in place of cp-schema-registry. */

import { invariant } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import { errorMessage } from '../../../base/system-error';
import { workerFile } from '../../../broker/worker-file';
import { startAndKeepAlive } from '../../../platform/clock/keep-alive';
import { nodePlatform } from '../../../platform/node';
import type { Platform } from '../../../platform/platform';
import { hostAndPort } from '../../../settings/listeners';
import type { Properties } from '../../../settings/settings';
import type { ClusterClient } from '../../../tools/admin/cluster-client';
import { openRegistry, type RegistryPort } from '../../../tools/registry/port';
import { createClusterClient } from '../../shared/connect';
import { addJaasLogin } from '../../shared/jaas-file';
import { writeReadyFile } from '../../shared/ready-file';
import { retryUntilTimeout } from '../../shared/retry';
import { exitOnFailure, stopOnSignals } from '../../shared/signals';
import type { Variables } from '../container';
import { ignoreWriteErrors, printLogLine } from '../log-lines';
import { findBrokersViaZooKeeper, findSubstitute } from '../zookeeper/find-brokers';
import { type RegistryService, readRegistryService } from './settings';

type Warn = (line: string) => void;

/**
 * Starts the registry that the variables describe, and resolves when it listens and has read its
 * topic. It waits for Kafka without a time limit. Rejects with an OperatorError or ExitError if the
 * variables are invalid, Kafka refuses the registry, or a port is in use.
 */
export async function runRegistry(variables: Variables): Promise<void> {
  const signals = stopOnSignals();
  ignoreWriteErrors(process.stdout);
  const platform = nodePlatform({ level: 'warn', write: printLogLine, workerFile });
  const warn: Warn = (line) => platform.log.warn(line);
  const service = readRegistryService(variables);
  for (const note of service.notes) warn(note);

  const servers = await findBootstrapServers(service.clientSettings, variables, warn);
  // The registry's image has its Java options, which name the JAAS file, in another variable.
  const properties = addJaasLogin(service.clientSettings, {
    KAFKA_OPTS: variables.SCHEMA_REGISTRY_OPTS,
  });
  const client = createClusterClient({ bootstrapServer: servers }, properties);
  await waitForKafka(client, servers, warn);

  // The ports open last, because many health checks only connect to them.
  const ports = await openPorts(service, client, variables, platform);
  // Unlike a node, the registry reports no failure of its own. Only uncaught errors end it.
  exitOnFailure({ failed: new Promise(() => undefined) });
  for (const port of ports) {
    await requireReadableTopic(port);
    printLogLine('info', `ottla is the schema registry at ${port.url}, for Kafka at ${servers}`);
  }

  // Testcontainers and many scripts wait for this line.
  printLogLine('info', 'Server started, listening for requests...');
  if (variables.OTTLA_READY_FILE) writeReadyFile(variables.OTTLA_READY_FILE);
  signals.onNodeStarted({
    async stop() {
      await Promise.all(ports.map((port) => port.close()));
    },
  });
}

async function findBootstrapServers(
  clientSettings: Properties,
  variables: Variables,
  warn: Warn,
): Promise<string> {
  const servers = clientSettings.get('bootstrap.servers');
  if (servers !== undefined) return servers;

  // Before Confluent 7, the registry could find the brokers in ZooKeeper.
  const zookeeperConnect = clientSettings.get('connection.url');
  invariant(zookeeperConnect !== undefined, 'validated settings name the brokers or ZooKeeper');
  // This check keeps `findBrokersViaZooKeeper` from guessing, which could hit another cluster.
  const substitute = await findSubstitute(zookeeperConnect);
  if (substitute !== undefined) return findBrokersViaZooKeeper(zookeeperConnect, variables, warn);
  throw new OperatorError(
    `ottla cannot read ZooKeeper at ${zookeeperConnect}. Use ottla's image for the ZooKeeper ` +
      'and Kafka services, or set SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS.',
  );
}

async function waitForKafka(client: ClusterClient, servers: string, warn: Warn): Promise<void> {
  try {
    // Metadata for no topics is the cheapest request that tests the connection and the login.
    await startAndKeepAlive(() =>
      retryUntilTimeout(Infinity, warn, () => client.fetchMetadata([])),
    );
  } catch (error) {
    throw new OperatorError(`The registry cannot use Kafka at ${servers}: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

function openPorts(
  { listeners, topic, compatibility, maxBytes }: RegistryService,
  client: ClusterClient,
  variables: Variables,
  platform: Platform,
): Promise<RegistryPort[]> {
  const hosts = {
    allowed: splitList(variables.OTTLA_HTTP_ALLOWED_HOSTS),
    listOwnHosts: () => [
      ...splitList(variables.SCHEMA_REGISTRY_HOST_NAME),
      ...listeners.map(({ host }) => host),
    ],
    remedy: 'For another name, set OTTLA_HTTP_ALLOWED_HOSTS.',
  };
  const options = { platform, hosts, topic, compatibility, maxBytes, client: () => client };
  return Promise.all(
    listeners.map(({ host, port }) =>
      openRegistry({ ...options, host, port }).catch((error: unknown) => {
        const address = hostAndPort({ host, port });
        throw new OperatorError(
          `The registry cannot listen on ${address}: ${errorMessage(error)}`,
          { cause: error },
        );
      }),
    ),
  );
}

async function requireReadableTopic(port: RegistryPort): Promise<void> {
  const response = await port.send('GET', '/subjects');
  // A successful response has a `value`. Only an error has a `body`.
  if ('body' in response) {
    throw new OperatorError(`The registry cannot read its topic: ${response.body}`);
  }
}
