/**
 * ZooKeeper's scripts, as far as compose files use them to start it and to check its health. ottla
 * has no ZooKeeper. In its place it runs a substitute: a controller that listens on the same port.
 */
import { spawn } from 'node:child_process';
import { text as readText } from 'node:stream/consumers';
import { invariant } from '../../base/invariant';
import type { ClusterMetadata } from '../../tools/admin/cluster-client';
import { runSubstitute } from '../container/zookeeper/command';
import { hasBrokerVariables, readZooKeeperConfig } from '../container/zookeeper/config';
import { findBrokersViaZooKeeper, listBrokers } from '../container/zookeeper/find-brokers';
import { exchange, parseConnect, probe } from '../container/zookeeper/messages';
import { UsageError } from './arguments';
import { ToolError } from './java-errors';
import type { Environment, Tool, ToolContext } from './tool';

/** What a server reveals about its brokers. */
type BrokerRegistry =
  /** The server is a real ZooKeeper, or a substitute that has not returned its list. */
  | { readonly kind: 'unreadable' }
  /** The substitute knows neither a cluster nor a broker, so `/brokers` does not exist. */
  | { readonly kind: 'empty' }
  | { readonly kind: 'cluster'; readonly brokerIds: readonly string[] };

const STATUS_TIMEOUT_MS = 5_000;
const SHELL_SUMMARY = 'supports `ls` for /, /brokers, /brokers/ids and /brokers/topics';

/** Captures the path of `ls PATH` without its trailing slash, so the root is the empty string. */
const LS_COMMAND = /^ls\s+(\S*?)\/?$/;
const ROOT_PATH = '';
const BROKER_PATHS = ['/brokers', '/brokers/ids', '/brokers/topics'];

/** `zookeeper-server-start [-daemon] FILE` */
export const SERVER_START: Tool = {
  summary: 'runs the controller that replaces ZooKeeper: [-daemon] FILE',
  async run({ positionals }, { env }) {
    const configFile = positionals.find((word) => !word.startsWith('-'));
    if (positionals.includes('-daemon')) startDaemon(configFile, env);
    else await runInForeground(configFile, env);
  },
};

/** `zkServer COMMAND [FILE]` */
export const ZK_SERVER: Tool = {
  summary: 'start, start-foreground or status of the controller that replaces ZooKeeper',
  async run({ positionals }, context) {
    const [command, configFile] = positionals;
    if (command === 'start') return startDaemon(configFile, context.env);
    if (command === 'start-foreground') return runInForeground(configFile, context.env);
    if (command === 'status') return printStatus(configFile, context);
    throw new UsageError('use start, start-foreground or status');
  },
};

/** `zookeeper-shell HOST:PORT [COMMAND]` */
export const ZOOKEEPER_SHELL: Tool = {
  summary: SHELL_SUMMARY,
  run({ positionals }, context) {
    const [address, ...commandWords] = positionals;
    return runShell(address, commandWords, context);
  },
};

/** `zkCli [-server HOST:PORT] [COMMAND]` */
export const ZK_CLI: Tool = {
  summary: SHELL_SUMMARY,
  async run({ positionals }, context) {
    const [firstWord, address, ...commandWords] = positionals;
    if (firstWord === '-server') return runShell(address, commandWords, context);

    const { clientPort } = readZooKeeperConfig(context.env);
    return runShell(`localhost:${clientPort}`, positionals, context);
  },
};

/** Starts the substitute and never resolves. A signal ends the process. */
async function runInForeground(configFile: string | undefined, env: Environment): Promise<void> {
  await runSubstitute(env, configFile);
  await new Promise(() => undefined);
}

function startDaemon(configFile: string | undefined, env: Environment): void {
  const ottlaScript = process.argv[1];
  invariant(ottlaScript !== undefined, 'Node.js runs the command from a script.');
  const args = [ottlaScript, 'zookeeper-server-start'];
  if (configFile) args.push(configFile);

  // The daemon must not write the ready file, because the foreground process determines the
  // container's health. Next to a broker it never does, and needs the path to share a secret.
  const daemonEnv = hasBrokerVariables(env) ? env : { ...env, OTTLA_READY_FILE: '' };

  const daemon = spawn(process.execPath, args, {
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: daemonEnv,
  });
  daemon.unref();
}

/** Asks the local server for its mode with ZooKeeper's four-letter command `srvr`. */
async function printStatus(
  configFile: string | undefined,
  { env, print }: ToolContext,
): Promise<void> {
  const port = readZooKeeperConfig(env, configFile).clientPort;
  const server = { host: 'localhost', port };
  // A failed connection gets the same message as a response without a mode.
  const response = await exchange(server, 'srvr', STATUS_TIMEOUT_MS).catch(() => '');
  const modeLine = /^Mode: .*/m.exec(response)?.[0];
  if (modeLine === undefined) throw new ToolError(`nothing serves requests on port ${port}`);
  await print(`Client port found: ${port}. Client address: localhost.`, modeLine);
}

/** Runs the command in the arguments, or else all of standard input, where `quit` is skipped. */
async function runShell(
  address: string | undefined,
  commandWords: readonly string[],
  context: ToolContext,
): Promise<void> {
  if (address === undefined) throw new UsageError('the address of ZooKeeper is missing');
  await context.print(`Connecting to ${address}`);

  const script = commandWords.join(' ') || (await readText(context.openInput()));
  for (const line of script.split('\n')) {
    const command = line.trim();
    if (command === '' || command === 'quit') continue;
    const children = await runLs(address, command, context);
    await context.print(`[${children.join(', ')}]`);
  }
}

/** Returns the children that the path of an `ls` command would have in Kafka's ZooKeeper. */
async function runLs(
  address: string,
  command: string,
  context: ToolContext,
): Promise<readonly string[]> {
  // This comes first, so that every command of a health check fails if no server responds.
  const registry = await fetchBrokerRegistry(address, context.env);

  const path = LS_COMMAND.exec(command)?.[1];
  // Without a known cluster, ottla lists only `/zookeeper`, which always exists.
  if (path === ROOT_PATH) {
    return registry.kind === 'cluster' ? ['brokers', 'zookeeper'] : ['zookeeper'];
  }

  if (path === undefined || !BROKER_PATHS.includes(path)) {
    throw new ToolError(`ottla has no ZooKeeper data, so it cannot run '${command}'`);
  }
  if (registry.kind === 'empty') throw new ToolError(`Node does not exist: ${path}`);
  if (path === '/brokers') return ['ids', 'topics'];
  if (path === '/brokers/ids' && registry.kind === 'cluster') return registry.brokerIds;

  // Only the brokers know the topics, and the broker ids if the registry is unreadable.
  const { brokers, topics } = await fetchMetadata(address, context);
  if (path === '/brokers/ids') return brokers.map(({ nodeId }) => String(nodeId));
  // A name is null only in the response to a request by topic id.
  return topics.map(({ name }) => name ?? '').sort();
}

/** Asks the substitute for its brokers. Rejects with a ToolError if no server responds. */
async function fetchBrokerRegistry(address: string, env: Environment): Promise<BrokerRegistry> {
  const { servers } = parseConnect(address);
  const serverKinds = await Promise.all(servers.map(probe));
  const substitute = servers.find((_server, index) => serverKinds[index] === 'substitute');
  if (substitute === undefined) {
    if (serverKinds.includes('zookeeper')) return { kind: 'unreadable' };
    throw new ToolError(`no response from ${address}`);
  }

  const listing = await listBrokers(substitute, address, env);
  if (listing === undefined) return { kind: 'unreadable' };

  const { clusterId, brokers } = listing;
  if (!clusterId && brokers.length === 0) return { kind: 'empty' };
  return { kind: 'cluster', brokerIds: brokers.map(({ id }) => String(id)) };
}

async function fetchMetadata(
  address: string,
  { connect, env, warn }: ToolContext,
): Promise<ClusterMetadata> {
  const servers = await findBrokersViaZooKeeper(address, env, warn);
  const client = await connect(new Map([['bootstrap.servers', servers]]));
  return client.fetchMetadata(null);
}
