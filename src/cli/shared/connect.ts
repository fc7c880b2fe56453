/** Connects a command to a cluster, and explains what went wrong. */
import { splitList } from '../../base/split-list';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { nodePlatform } from '../../platform/node';
import { ApiError } from '../../protocol/errors';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { ConfigProviders } from '../../settings/config-providers';
import type { Properties } from '../../settings/settings';
import { ClusterClient, NotFoundError } from '../../tools/admin/cluster-client';
import { securityOf } from '../../tools/admin/security';
import { networkTransport, type Transport } from '../../tools/admin/transport';
import { ExitError, USAGE } from './output';
import { readProperties } from './properties-file';
import { parseInteger } from './values';

export interface CommonArgs {
  bootstrapServer?: string;
  commandConfig?: string | undefined;
  timeout?: string;
  json?: boolean;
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
  timeoutMs = 1000 * parseInteger('--timeout', args.timeout ?? '15', 86_400, 1),
  adapt = (transport: Transport): Transport => transport,
): ClusterClient {
  const platform = nodePlatform({ keepsProcessAlive: false });
  const properties = new ConfigProviders(given, platform).resolveAll(given, () => true);
  const addresses = splitList(bootstrapServersOf(args, properties));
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
  if (hasConnected)
    return `${what}: check that this broker is running, and its advertised.listeners`;
  if (failure === 'unreachable' && !/SSL|ECONNRESET/.test(code)) {
    return `${what}: start a broker, or specify its address with --bootstrap-server`;
  }
  if (!commandConfig) {
    return `${what}: if the broker needs TLS or a login, add --command-config FILE`;
  }
  return `${what}: check that security.protocol in --command-config matches the listener`;
}
