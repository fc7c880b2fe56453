/** Runs an admin command: connects to the cluster, and explains failures. */

import { ClusterClient, NotFoundError } from '../../admin/cluster-client';
import { securityOf } from '../../admin/security';
import { networkTransport, type Transport } from '../../admin/transport';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { keepProcessAlive } from '../../platform/keep-alive';
import { nodePlatform } from '../../platform/node';
import { ApiError } from '../../protocol/errors';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { ConfigProviders } from '../../settings/config-providers';
import type { Properties } from '../../settings/settings';
import { wholeNumber } from '../commands/start-options';
import { ExitError, FAILED, USAGE } from '../output';
import { readProperties } from '../properties-file';
import { itemsOf } from '../start/lists';
import { type AdminCommand, type AdminContext, flag, text } from './command';

export interface CommonArgs {
  bootstrapServer?: string;
  commandConfig?: string | undefined;
  timeout?: string;
  json?: boolean;
}

export const COMMON_OPTIONS = {
  'bootstrap-server': {
    ...text('host:port,… ($KAFKA_BOOTSTRAP_SERVERS, or else localhost:9092)'),
    alias: 'b',
  },
  'command-config': text('properties file with TLS and SASL settings ($KAFKA_COMMAND_CONFIG)'),
  timeout: text('seconds to wait for the cluster (15)'),
  json: flag('print JSON'),
};

/** Rejects with an ExitError or OperatorError if the user or the cluster is the cause. */
export async function runAdmin<Args>(
  command: AdminCommand<Args>,
  given: Args & CommonArgs,
  terminal: Pick<AdminContext, 'input' | 'write' | 'onStop'>,
): Promise<void> {
  const args = { ...given, commandConfig: given.commandConfig ?? commandConfigOfExec(given) };
  const client = clientOf(args);
  const isJson = args.json === true;
  const print: AdminContext['print'] = (json, ...paragraphs) =>
    terminal.write(`${isJson ? JSON.stringify(json) : paragraphs.filter(Boolean).join('\n\n')}\n`);
  try {
    await keepProcessAlive(() => command.run(args, { ...terminal, client, isJson, print }));
  } catch (error) {
    const sentence = explain(error, client, args);
    throw sentence === undefined ? error : new ExitError(FAILED, `ottla: ${sentence}.`);
  } finally {
    client.close();
  }
}

/** `ottla exec` sets both variables. Another cluster must not get the password in that file. */
function commandConfigOfExec({ bootstrapServer }: CommonArgs): string | undefined {
  const { KAFKA_BOOTSTRAP_SERVERS: servers, KAFKA_COMMAND_CONFIG: file } = process.env;
  const isSameCluster = bootstrapServer === undefined || bootstrapServer === servers;
  return isSameCluster && file ? file : undefined;
}

export const clientProperties = ({ commandConfig }: CommonArgs): Properties =>
  commandConfig ? readProperties(commandConfig) : new Map();

export const bootstrapServersOf = (args: CommonArgs, properties: Properties): string =>
  args.bootstrapServer ??
  properties.get('bootstrap.servers') ??
  (process.env.KAFKA_BOOTSTRAP_SERVERS || 'localhost:9092');

/** `given` are the settings of the client. Throws ExitError or OperatorError. */
export function clientOf(
  args: CommonArgs,
  given = clientProperties(args),
  timeoutMs = 1000 * wholeNumber('--timeout', args.timeout ?? '15', 86_400, 1),
  adapt = (transport: Transport): Transport => transport,
): ClusterClient {
  const platform = nodePlatform({ keepsProcessAlive: false });
  const properties = new ConfigProviders(given, platform).resolveAll(given, () => true);
  const addresses = itemsOf(bootstrapServersOf(args, properties));
  if (addresses.length === 0) throw new ExitError(USAGE, 'ottla: the bootstrap server is empty.');
  const transport = networkTransport(platform, {
    bootstrapServers: addresses.map(parseAddress),
    clientId: properties.get('client.id'),
    timeoutMs,
    ...securityOf(properties, platform, timeoutMs),
  });
  return new ClusterClient(platform, adapt(transport), timeoutMs);
}

/** As in Kafka, `:9092` means this machine. Throws ExitError. */
export function parseAddress(address: string): { host: string; port: number } {
  const match = /^(?:[\w-]+:\/\/)?(?:\[(.+)\]|([^:]+)|(?=:))(?::(\d+))?$/.exec(address);
  const [, ipv6, host = ipv6 ?? 'localhost', port = '9092'] = match ?? [];
  if (match !== null && Number(port) <= 65_535) return { host, port: Number(port) };
  throw new ExitError(USAGE, `ottla: a bootstrap server must be host:port, not '${address}'.`);
}

/** Undefined if the error is a bug or already has a message for the user. */
export function explain(
  error: unknown,
  { hasConnected }: Pick<ClusterClient, 'hasConnected'>,
  { commandConfig }: CommonArgs,
): string | undefined {
  if (error instanceof ApiError || error instanceof NotFoundError) return error.message;
  if (error instanceof CorruptRecordError) return `a batch cannot be read: ${error.message}`;
  if (!(error instanceof ChannelError)) return undefined;
  const { failure, message, cause } = error;
  if (failure === 'unsupported') return `${message}: it is too old, or it is a controller`;
  if (failure === 'unauthenticated') {
    return `the login failed: ${errorMessage(cause)}. Check the file of --command-config`;
  }
  const code = systemErrorCode(cause) ?? '';
  const what = code === '' ? message : `${message} (${code})`;
  if (/CERT|SIGNATURE/.test(code)) return `${what}: check the ssl.* settings in --command-config`;
  if (hasConnected) return `${what}: check that this broker runs, and its advertised.listeners`;
  if (failure === 'unreachable' && !/SSL|ECONNRESET/.test(code)) {
    return `${what}: start a broker, or give its address with --bootstrap-server`;
  }
  if (!commandConfig) {
    return `${what}: if the broker needs TLS or a login, add --command-config FILE`;
  }
  return `${what}: check that security.protocol in --command-config is that of the listener`;
}
