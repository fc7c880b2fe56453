/** `cub`, `dub` and `ub` of Confluent's images: the commands with which containers wait. */
import { once } from 'node:events';
import { accessSync, constants } from 'node:fs';
import { connect } from 'node:net';
import { errorMessage, systemErrorCode } from '../../base/system-error';
import { bootstrapServersBehind } from '../container/zookeeper/find-brokers';
import { parseConnect, probe } from '../container/zookeeper/messages';
import { readProperties } from '../shared/properties-file';
import { retryUntilTimeout } from '../shared/retry';
import { type Arguments, flag, integerOf, string, UsageError } from './arguments';
import { waitForBrokers } from './connection';
import { ToolError } from './java-errors';
import type { Tool, ToolContext } from './tool';

type Command = readonly [
  parameters: string,
  run: (words: readonly string[], args: Arguments, context: ToolContext) => unknown,
];

const ATTEMPT_MS = 5_000;
const MODES: Readonly<Record<string, number>> = {
  exists: constants.F_OK,
  existence: constants.F_OK,
  readable: constants.R_OK,
  writable: constants.W_OK,
  executable: constants.X_OK,
};

/** Waits for one of Confluent's servers. `path` is what it serves as soon as it is ready. */
const serviceAt = (path: string): Command => [
  'HOST PORT SECONDS',
  ([host, port, seconds], args, context) => {
    const url = `http${args.has('secure') ? 's' : ''}://${host}:${port}${path}`;
    return until(seconds, context, () => get(url));
  },
];

const COMMANDS: Readonly<Record<string, Command>> = {
  'kafka-ready': ['BROKERS SECONDS', kafkaReady],
  'zk-ready': ['ZOOKEEPER SECONDS', zooKeeperReady],
  'sr-ready': serviceAt('/config'),
  'kr-ready': serviceAt('/topics'),
  'connect-ready': serviceAt('/'),
  'ksql-server-ready': serviceAt('/info'),
  'control-center-ready': serviceAt('/'),
  'http-ready': [
    'URL SECONDS',
    ([url = '', seconds], _args, context) => until(seconds, context, () => get(url)),
  ],
  wait: [
    'HOST PORT SECONDS',
    ([host = '', port = '', seconds], _args, context) => {
      const number = integerOf('PORT', port);
      return until(seconds, context, () => checkPort(host, number));
    },
  ],
  path: ['PATH MODE', ([path = '', mode = '']) => access(path, mode)],
  'path-wait': [
    'PATH SECONDS',
    ([path = '', seconds], _args, context) =>
      until(seconds, context, async () => access(path, 'exists')),
  ],
  ensure: ['VARIABLE', ensure],
  'ensure-atleast-one': ['VARIABLE…', ensure],
  listeners: [
    'ADVERTISED',
    ([advertised = ''], _args, { print }) => print(advertised.replace(/:\/\/.*?:/g, '://0.0.0.0:')),
  ],
};

export const UTILITY_BELT: Tool = {
  summary: ['waits for other services, with one of these commands']
    .concat(Object.entries(COMMANDS).map(([name, [parameters]]) => `  ${name} ${parameters}`))
    .join('\n'),
  isArgparse: true,
  options: {
    'bootstrap-server': string('host:port,…', 'b', 'bootstrap_broker_list', 'bootstrap-servers'),
    'command-config': string('a properties file with client settings', 'c', 'config'),
    zookeeper: string(
      'instead of -b: the zookeeper.connect of the brokers',
      'z',
      'zookeeper_connect',
    ),
    secure: flag('use HTTPS'),
  },
  unsupported: ['s', 'security', 'security-protocol', 'ignore_cert', 'username', 'password'],
  async run(args, context) {
    const [name = '', ...words] = args.positionals;
    const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
    if (command === undefined) throw new UsageError(`ottla does not support the command '${name}'`);
    const [parameters, run] = command;
    if (!parameters.endsWith('…') && words.length !== parameters.split(' ').length) {
      throw new UsageError(`${name} needs ${parameters}`);
    }
    await run(words, args, context);
  },
};

async function kafkaReady(
  [brokers = '', seconds]: readonly string[],
  args: Arguments,
  { env, open, warn }: ToolContext,
): Promise<void> {
  const [file, zookeeper] = [args.string('command-config'), args.string('zookeeper')];
  const servers =
    args.string('bootstrap-server') ??
    (zookeeper && (await bootstrapServersBehind(zookeeper, env, warn)));
  const properties = new Map(file === undefined ? [] : readProperties(file));
  if (servers !== undefined) properties.set('bootstrap.servers', servers);
  // Even with a timeout of 0, one attempt must be able to succeed.
  properties.set('default.api.timeout.ms', `${Math.max(1000, millisecondsOf(seconds))}`);
  await waitForBrokers(open(properties), integerOf('BROKERS', brokers), warn);
}

function zooKeeperReady(
  [zookeeper = '', seconds]: readonly string[],
  _args: Arguments,
  context: ToolContext,
): Promise<void> {
  const { servers } = parseConnect(zookeeper);
  return until(seconds, context, async () => {
    const findings = await Promise.all(servers.map(probe));
    if (findings.includes('substitute') || findings.includes('zookeeper')) return;
    throw new ToolError(`no response from ${zookeeper}`);
  });
}

function ensure(names: readonly string[], _args: Arguments, { env }: ToolContext): void {
  if (!names.some((name) => env[name])) throw new ToolError(`${names.join(' or ')} is required.`);
}

function access(path: string, mode: string): void {
  if (!Object.hasOwn(MODES, mode)) {
    throw new UsageError(`MODE must be one of ${Object.keys(MODES).join(', ')}`);
  }
  try {
    accessSync(path, MODES[mode]);
  } catch (error) {
    throw new ToolError(errorMessage(error));
  }
}

const until = (seconds: string | undefined, { warn }: ToolContext, check: () => Promise<void>) =>
  retryUntilTimeout(millisecondsOf(seconds), warn, check, (error) => error instanceof ToolError);

function millisecondsOf(seconds = ''): number {
  if (/^\d+(\.\d+)?$/.test(seconds)) return Math.round(1000 * Number(seconds));
  throw new UsageError(`SECONDS must be a number, not '${seconds}'`);
}

async function checkPort(host: string, port: number): Promise<void> {
  if (port < 0 || port > 65_535) throw new UsageError(`${port} is not a port`);
  const socket = connect({ host, port, signal: AbortSignal.timeout(ATTEMPT_MS) });
  try {
    await once(socket, 'connect');
  } catch (error) {
    throw unreachable(`${host}:${port}`, error);
  } finally {
    socket.destroy();
  }
}

async function get(url: string): Promise<void> {
  if (!URL.canParse(url)) throw new UsageError(`'${url}' is not a URL`);
  const response = await fetch(url, { signal: AbortSignal.timeout(ATTEMPT_MS) }).catch(
    (error: Error) => Promise.reject(unreachable(url, error.cause ?? error)),
  );
  await response.body?.cancel();
  if (!response.ok) throw new ToolError(`${url} responded with status ${response.status}`);
}

const unreachable = (what: string, error: unknown): ToolError =>
  new ToolError(`${what} cannot be reached (${systemErrorCode(error) ?? errorMessage(error)})`);
