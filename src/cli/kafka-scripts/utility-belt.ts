/**
 * `cub`, `dub` and `ub`, the "utility belts" of Confluent's images. Compose files call them to wait
 * for other services and to check files and variables. One tool serves all three names.
 */
import { once } from 'node:events';
import { accessSync, constants } from 'node:fs';
import { connect } from 'node:net';
import { MAX_PORT } from '../../base/addresses';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { findBrokersViaZooKeeper } from '../container/zookeeper/find-brokers';
import { parseConnect, probe } from '../container/zookeeper/messages';
import { retryUntilTimeout } from '../shared/retry';
import {
  type Arguments,
  defineFlag,
  defineValue,
  parseSignedInteger,
  UsageError,
} from './arguments';
import { waitForBrokers } from './connection';
import { ToolError } from './java-errors';
import { readPropertiesOption } from './properties';
import type { Tool, ToolContext, Warn } from './tool';

interface CommandContext extends ToolContext {
  readonly args: Arguments;
}

interface Command {
  /** The names of the positional arguments, for the help. */
  readonly parameters: readonly string[];
  /** Whether `run` takes any number of values, instead of one for each parameter. */
  readonly isVariadic?: boolean;
  readonly run: (context: CommandContext, ...values: string[]) => Promise<void> | void;
}

const ATTEMPT_TIMEOUT_MS = 5_000;
/** Even if the user allows 0 seconds, one request to the cluster must be able to succeed. */
const MIN_KAFKA_TIMEOUT_MS = 1_000;
const DECIMAL_NUMBER = /^\d+(\.\d+)?$/;
/** Matches `://host:` in a listener such as `PLAINTEXT://host:9092`. */
const LISTENER_HOST = /:\/\/.*?:/g;

const ACCESS_MODES = new Map([
  ['exists', constants.F_OK],
  ['existence', constants.F_OK],
  ['readable', constants.R_OK],
  ['writable', constants.W_OK],
  ['executable', constants.X_OK],
]);

const COMMANDS = new Map<string, Command>([
  ['kafka-ready', { parameters: ['BROKERS', 'SECONDS'], run: waitForKafka }],
  ['zk-ready', { parameters: ['ZOOKEEPER', 'SECONDS'], run: waitForZooKeeper }],
  ['sr-ready', defineServiceCommand('/config')],
  ['kr-ready', defineServiceCommand('/topics')],
  ['connect-ready', defineServiceCommand('/')],
  ['ksql-server-ready', defineServiceCommand('/info')],
  ['control-center-ready', defineServiceCommand('/')],
  ['http-ready', { parameters: ['URL', 'SECONDS'], run: waitForUrl }],
  ['wait', { parameters: ['HOST', 'PORT', 'SECONDS'], run: waitForPort }],
  ['path', { parameters: ['PATH', 'MODE'], run: (_context, path, mode) => checkPath(path, mode) }],
  ['path-wait', { parameters: ['PATH', 'SECONDS'], run: waitForPath }],
  ['ensure', { parameters: ['VARIABLE'], run: requireAnyVariable }],
  ['ensure-atleast-one', { parameters: ['VARIABLE…'], isVariadic: true, run: requireAnyVariable }],
  ['listeners', { parameters: ['ADVERTISED'], run: printListeners }],
]);

export const UTILITY_BELT: Tool = {
  summary: [
    'waits for other services, with one of these commands',
    ...Array.from(COMMANDS, ([name, { parameters }]) => `  ${name} ${parameters.join(' ')}`),
  ].join('\n'),
  isArgparse: true,
  commands: [...COMMANDS.keys()],
  options: {
    'bootstrap-server': defineValue(
      'host:port,…',
      'b',
      'bootstrap_broker_list',
      'bootstrap-servers',
    ),
    'command-config': defineValue('a properties file with client settings', 'c', 'config'),
    zookeeper: defineValue(
      'instead of -b: the zookeeper.connect of the brokers',
      'z',
      'zookeeper_connect',
    ),
    secure: defineFlag('use HTTPS'),
  },
  unsupported: ['s', 'security', 'security-protocol', 'ignore_cert', 'username', 'password'],
  async run(args, context) {
    const [name = '', ...values] = args.positionals;
    const command = COMMANDS.get(name);
    if (command === undefined) throw new UsageError('name a command');
    if (!command.isVariadic && values.length !== command.parameters.length) {
      throw new UsageError(`${name} needs ${command.parameters.join(' ')}`);
    }
    await command.run({ ...context, args }, ...values);
  },
};

/** Declares a command that waits until one of Confluent's HTTP servers serves `readyPath`. */
function defineServiceCommand(readyPath: string): Command {
  return {
    parameters: ['HOST', 'PORT', 'SECONDS'],
    run(context, host, port, seconds) {
      const scheme = context.args.has('secure') ? 'https' : 'http';
      return waitForUrl(context, `${scheme}://${host}:${port}${readyPath}`, seconds);
    },
  };
}

async function waitForKafka(
  { args, env, createClient, warn, zookeeperAddress }: CommandContext,
  minBrokersText: string,
  seconds: string,
): Promise<void> {
  // `seconds` limits only the wait for the brokers, not this lookup.
  const discoveredServers =
    zookeeperAddress && (await findBrokersViaZooKeeper(zookeeperAddress, env, warn));
  const servers = args.get('bootstrap-server') ?? discoveredServers;

  const properties = new Map(readPropertiesOption(args, 'command-config'));
  if (servers !== undefined) properties.set('bootstrap.servers', servers);
  const timeoutMs = Math.max(MIN_KAFKA_TIMEOUT_MS, parseTimeoutMs(seconds));
  properties.set('default.api.timeout.ms', String(timeoutMs));

  const minBrokers = parseSignedInteger('BROKERS', minBrokersText);
  await waitForBrokers(createClient(properties), warn, minBrokers);
}

/** Accepts a real ZooKeeper as well as ottla's substitute for it. */
function waitForZooKeeper({ warn }: ToolContext, address: string, seconds: string): Promise<void> {
  const { servers } = parseConnect(address);
  return retryCheck(seconds, warn, async () => {
    const serverKinds = await Promise.all(servers.map(probe));
    if (serverKinds.includes('substitute') || serverKinds.includes('zookeeper')) return;
    throw new ToolError(`no response from ${address}`);
  });
}

function waitForUrl({ warn }: ToolContext, url: string, seconds: string): Promise<void> {
  if (!URL.canParse(url)) throw new UsageError(`'${url}' is not a URL`);
  return retryCheck(seconds, warn, () => checkUrl(url));
}

function waitForPort(
  { warn }: ToolContext,
  host: string,
  portText: string,
  seconds: string,
): Promise<void> {
  const port = parseSignedInteger('PORT', portText);
  if (port < 0 || port > MAX_PORT) throw new UsageError(`${port} is not a port`);
  return retryCheck(seconds, warn, () => checkPort(host, port));
}

function waitForPath({ warn }: ToolContext, path: string, seconds: string): Promise<void> {
  return retryCheck(seconds, warn, async () => checkPath(path, 'exists'));
}

function requireAnyVariable({ env }: ToolContext, ...names: string[]): void {
  if (!names.some((name) => env[name])) throw new ToolError(`${names.join(' or ')} is required.`);
}

/** Derives `listeners` from `advertised.listeners`: the same ports on all interfaces. */
function printListeners({ print }: ToolContext, advertisedListeners: string): Promise<void> {
  return print(advertisedListeners.replace(LISTENER_HOST, '://0.0.0.0:'));
}

/** Repeats a check while it throws a ToolError, until `seconds` have passed. */
function retryCheck(seconds: string, warn: Warn, check: () => Promise<void>): Promise<void> {
  const timeoutMs = parseTimeoutMs(seconds);
  return retryUntilTimeout(timeoutMs, warn, check, (error) => error instanceof ToolError);
}

function parseTimeoutMs(seconds: string): number {
  if (!DECIMAL_NUMBER.test(seconds)) {
    throw new UsageError(`SECONDS must be a number, not '${seconds}'`);
  }
  return Math.round(1000 * Number(seconds));
}

function checkPath(path: string, modeName: string): void {
  const mode = ACCESS_MODES.get(modeName);
  if (mode === undefined) {
    throw new UsageError(`MODE must be one of ${[...ACCESS_MODES.keys()].join(', ')}`);
  }
  try {
    accessSync(path, mode);
  } catch (error) {
    throw new ToolError(errorMessage(error));
  }
}

async function checkPort(host: string, port: number): Promise<void> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(ATTEMPT_TIMEOUT_MS) });
  try {
    await once(socket, 'connect');
  } catch (error) {
    throw createUnreachableError(`${host}:${port}`, error);
  } finally {
    socket.destroy();
  }
}

async function checkUrl(url: string): Promise<void> {
  const signal = AbortSignal.timeout(ATTEMPT_TIMEOUT_MS);
  const response = await fetch(url, { signal }).catch((error: Error) => {
    // The error of the socket is the cause of a generic "fetch failed".
    throw createUnreachableError(url, error.cause ?? error);
  });
  await response.body?.cancel();
  if (!response.ok) throw new ToolError(`${url} responded with status ${response.status}`);
}

function createUnreachableError(address: string, cause: unknown): ToolError {
  const reason = systemErrorCode(cause) ?? errorMessage(cause);
  return new ToolError(`${address} cannot be reached (${reason})`);
}
