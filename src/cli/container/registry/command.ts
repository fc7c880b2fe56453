/** Runs only the schema registry, as a client of any Kafka, in place of cp-schema-registry. */
import { OperatorError } from '../../../base/operator-error';
import { splitList } from '../../../base/split-list';
import { errorMessage } from '../../../base/system-error';
import { workerFile } from '../../../broker/worker-file';
import { startAndKeepAlive } from '../../../platform/clock/keep-alive';
import { nodePlatform } from '../../../platform/node';
import { hostAndPort } from '../../../settings/listeners';
import type { Properties } from '../../../settings/settings';
import { openRegistry } from '../../../tools/registry/port';
import { clientOf } from '../../shared/connect';
import { withJaasLogin } from '../../shared/jaas-file';
import { printLine } from '../../shared/output';
import { writeReadyFile } from '../../shared/ready-file';
import { retryUntilTimeout } from '../../shared/retry';
import { exitOnFailure, stopOnSignals } from '../../shared/signals';
import { logLine } from '../log-lines';
import { bootstrapServersBehind, findSubstitute } from '../zookeeper/find-brokers';
import { registryService } from './settings';

/** Resolves when it has read its topic and listens. Rejects with an OperatorError or ExitError. */
export async function registryCommand(variables: NodeJS.ProcessEnv): Promise<void> {
  const signals = stopOnSignals();
  // A closed standard output loses log lines, but must not stop the registry.
  process.stdout.on('error', () => undefined);
  const write = (...entry: Parameters<typeof logLine>) => printLine(logLine(...entry));
  const platform = nodePlatform({ level: 'warn', write, workerFile });
  const warn = (line: string) => platform.log.warn(line);
  const { listeners, client: given, notes, ...options } = registryService(variables);
  for (const note of notes) warn(note);
  const bootstrapServer =
    given.get('bootstrap.servers') ?? (await brokersOf(given, variables, warn));
  const login = withJaasLogin(given, { KAFKA_OPTS: variables.SCHEMA_REGISTRY_OPTS });
  const client = clientOf({ bootstrapServer }, login);
  const fail = (what: string) => (error: unknown) =>
    Promise.reject(new OperatorError(`The registry cannot ${what}: ${errorMessage(error)}`));

  // The port opens last, because many health checks only connect to it.
  await startAndKeepAlive(() => retryUntilTimeout(Infinity, warn, () => client.metadata([]))).catch(
    fail(`use Kafka at ${bootstrapServer}`),
  );
  const hosts = {
    allowed: splitList(variables.OTTLA_HTTP_ALLOWED_HOSTS),
    ownHosts: () => [
      ...splitList(variables.SCHEMA_REGISTRY_HOST_NAME),
      ...listeners.map(({ host }) => host),
    ],
    remedy: 'For another name, set OTTLA_HTTP_ALLOWED_HOSTS.',
  };
  const shared = { platform, hosts, ...options, client: () => client };
  const ports = await Promise.all(
    listeners.map(({ host, port }) =>
      openRegistry({ ...shared, host, port }).catch(
        fail(`listen on ${hostAndPort({ host, port })}`),
      ),
    ),
  );
  exitOnFailure({ failed: new Promise(() => undefined) });
  for (const { send, url } of ports) {
    const response = await send('GET', '/subjects');
    if ('body' in response) {
      throw new OperatorError(`The registry cannot read its topic: ${response.body}`);
    }
    write('info', `ottla is the schema registry at ${url}, for Kafka at ${bootstrapServer}`);
  }
  // Testcontainers and many scripts wait for this line.
  write('info', 'Server started, listening for requests...');
  if (variables.OTTLA_READY_FILE) writeReadyFile(variables.OTTLA_READY_FILE);
  signals.onNodeStarted({
    stop: async () => void (await Promise.all(ports.map((port) => port.close()))),
  });
}

/** Before Confluent 7, the registry could find the brokers in ZooKeeper. */
async function brokersOf(
  client: Properties,
  variables: NodeJS.ProcessEnv,
  warn: (line: string) => void,
): Promise<string> {
  const connect = client.get('connection.url') ?? '';
  if (await findSubstitute(connect)) return bootstrapServersBehind(connect, variables, warn);
  throw new OperatorError(
    `ottla cannot read ZooKeeper at ${connect}. Use ottla's image for the ZooKeeper ` +
      'and Kafka services, or set SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS.',
  );
}
