/** Connects a command to a cluster, and explains what went wrong. */

import { DEFAULT_PORT, MAX_PORT } from '../../base/addresses';
import { splitList } from '../../base/split-list';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { ChannelError } from '../../client/channel';
import { nodePlatform } from '../../platform/node';
import { ApiError } from '../../protocol/errors';
import { CorruptRecordError } from '../../protocol/records/corrupt-record-error';
import { ConfigProviders } from '../../settings/config-providers';
import type { Address } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { ClusterClient, NotFoundError } from '../../tools/admin/cluster-client';
import { createSecurityOptions } from '../../tools/admin/security';
import { createNetworkTransport, type Transport } from '../../tools/admin/transport';
import { ExitError, USAGE } from './output';
import { readProperties } from './properties-file';
import { parseInteger } from './values';

/** The options that all commands for a cluster have, as the user typed them. */
export interface CommonArgs {
  readonly bootstrapServer?: string;
  /** The path of a properties file with the settings of the client. */
  readonly commandConfig?: string | undefined;
  /** In seconds. */
  readonly timeout?: string;
  readonly json?: boolean;
}

export const DEFAULT_TIMEOUT_SECONDS = '15';
const MAX_TIMEOUT_SECONDS = 24 * 60 * 60;
/** Matches `host`, `host:9092`, `[::1]:9092` and `:9092`, also after a prefix such as `SSL://`. */
const ADDRESS = /^(?:[\w-]+:\/\/)?(?:\[(?<ipv6>.+)\]|(?<host>[^:]+)|(?=:))(?::(?<port>\d+))?$/;

/**
 * Creates a client for the cluster that the options name. `settings` can contain the placeholders
 * of config providers. Throws ExitError or OperatorError for an invalid option or setting.
 * `wrapTransport` lets the caller intercept the client's requests.
 */
export function createClusterClient(
  args: CommonArgs,
  settings = readCommandConfig(args),
  timeoutMs = 1000 * parseTimeoutSeconds(args.timeout ?? DEFAULT_TIMEOUT_SECONDS),
  wrapTransport = (transport: Transport): Transport => transport,
): ClusterClient {
  const platform = nodePlatform({ keepsProcessAlive: false });
  // The default filter would skip the settings that only clients have.
  const selectAll = () => true;
  const properties = new ConfigProviders(settings, platform).resolveAll(settings, selectAll);
  const servers = splitBootstrapServers(chooseBootstrapServers(args, properties));
  const transport = createNetworkTransport(platform, {
    bootstrapServers: servers.map(parseAddress),
    clientId: properties.get('client.id'),
    timeoutMs,
    ...createSecurityOptions(properties, platform, timeoutMs),
  });
  return new ClusterClient(platform, wrapTransport(transport), timeoutMs);
}

/** Reads the file of `--command-config`. Without that option, a client has no settings. */
export const readCommandConfig = ({ commandConfig }: CommonArgs): Properties =>
  commandConfig ? readProperties(commandConfig) : new Map();

/** Returns the servers from the option, the client's settings or the environment, in that order. */
export const chooseBootstrapServers = (args: CommonArgs, properties?: Properties): string =>
  args.bootstrapServer ??
  properties?.get('bootstrap.servers') ??
  (process.env.KAFKA_BOOTSTRAP_SERVERS || `localhost:${DEFAULT_PORT}`);

/** Splits a comma-separated list of servers. Throws ExitError if it is empty. */
export function splitBootstrapServers(list: string): string[] {
  const servers = splitList(list);
  if (servers.length === 0) throw new ExitError(USAGE, 'ottla: the bootstrap server is empty.');
  return servers;
}

/** Parses a bootstrap server, or throws ExitError. As in Kafka, `:9092` means this machine. */
export function parseAddress(address: string): Address {
  const parts = ADDRESS.exec(address)?.groups;
  const port = Number(parts?.port ?? DEFAULT_PORT);
  if (parts === undefined || port > MAX_PORT) {
    throw new ExitError(USAGE, `ottla: a bootstrap server must be host:port, not '${address}'.`);
  }
  return { host: parts.host ?? parts.ipv6 ?? 'localhost', port };
}

/** Parses the value of `--timeout`. Throws ExitError unless it is between a second and a day. */
export const parseTimeoutSeconds = (text: string): number =>
  parseInteger('--timeout', text, MAX_TIMEOUT_SECONDS, 1);

/**
 * Describes an error of the client, with the likely fix if a connection failed. Returns undefined
 * if the error is a bug or already has a message for the user.
 */
export function explainClientError(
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
  const problem = code === '' ? message : `${message} (${code})`;
  const isCertificateError = /CERT|SIGNATURE/.test(code);
  if (isCertificateError) return `${problem}: check the ssl.* settings in --command-config`;
  if (hasConnected) {
    return `${problem}: check that this broker is running, and its advertised.listeners`;
  }
  // A failed TLS handshake or a reset shows that something listens on the port.
  const isPortOpen = failure !== 'unreachable' || /SSL|ECONNRESET/.test(code);
  if (!isPortOpen) {
    return `${problem}: start a broker, or specify its address with --bootstrap-server`;
  }
  if (!commandConfig) {
    return `${problem}: if the broker needs TLS or a login, add --command-config FILE`;
  }
  return `${problem}: check that security.protocol in --command-config matches the listener`;
}
