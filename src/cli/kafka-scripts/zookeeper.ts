/** ZooKeeper's own scripts, as far as compose files use them to start it and check its health. */
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { substituteCommand } from '../container/zookeeper/command';
import { bootstrapServersBehind, listBrokers } from '../container/zookeeper/find-brokers';
import { exchange, parseConnect, probe } from '../container/zookeeper/messages';
import { hasBrokerVariables, readRole } from '../container/zookeeper/role';
import { UsageError } from './arguments';
import { ToolError } from './java-errors';
import type { Tool, ToolContext } from './tool';

const STATUS_TIMEOUT_MS = 5_000;

export const SERVER_START: Tool = {
  summary: 'runs the controller that replaces ZooKeeper: [-daemon] FILE',
  async run({ positionals }, context) {
    const file = positionals.find((word) => !word.startsWith('-'));
    return positionals.includes('-daemon') ? startDaemon(file) : startInForeground(context, file);
  },
};

/** Never resolves. A signal ends the process. */
async function startInForeground({ env }: ToolContext, file?: string): Promise<void> {
  await substituteCommand(env, file);
  await new Promise(() => undefined);
}

function startDaemon(file: string | undefined): void {
  const args = [process.argv[1] ?? '', 'zookeeper-server-start', ...(file ? [file] : [])];
  // The foreground process determines the container's health, so the daemon gets no ready file.
  // Next to a broker it never writes that file, but needs its path to share the secret.
  const env = { ...process.env, ...(!hasBrokerVariables(process.env) && { OTTLA_READY_FILE: '' }) };
  spawn(process.execPath, args, { detached: true, stdio: ['ignore', 1, 2], env }).unref();
}

export const ZK_SERVER: Tool = {
  summary: 'start, start-foreground or status of the controller that replaces ZooKeeper',
  async run(args, context) {
    const [command, file] = args.positionals;
    if (command === 'start') return startDaemon(file);
    if (command === 'start-foreground') return startInForeground(context, file);
    if (command !== 'status') throw new UsageError('use start, start-foreground or status');
    const { clientPort: port } = readRole(context.env, file);
    const response = await exchange({ host: 'localhost', port }, 'srvr', STATUS_TIMEOUT_MS).catch(
      () => '',
    );
    const mode = /^Mode: .*/m.exec(response)?.[0];
    if (mode === undefined) throw new ToolError(`nothing serves requests on port ${port}`);
    await context.print(`Client port found: ${port}. Client address: localhost.`, mode);
  },
};

/** `zookeeper-shell HOST:PORT [COMMAND]`, and `zkCli [-server HOST:PORT] [COMMAND]`. */
export const shell = (hasServerOption: boolean): Tool => ({
  summary: 'supports `ls` for /, /brokers, /brokers/ids and /brokers/topics',
  async run(args, context) {
    const words = [...args.positionals];
    const namesServer = !hasServerOption || (words[0] === '-server' && words.shift());
    const connect = namesServer ? words.shift() : `localhost:${readRole(context.env).clientPort}`;
    if (connect === undefined) throw new UsageError('the address of ZooKeeper is missing');
    await context.print(`Connecting to ${connect}`);
    const lines = (words.join(' ') || (await text(context.input()))).split('\n');
    for (const line of lines.map((one) => one.trim()).filter((one) => !/^(quit)?$/.test(one))) {
      await context.print(`[${(await list(connect, line, context)).join(', ')}]`);
    }
  },
});

async function list(connect: string, line: string, context: ToolContext) {
  const path = /^ls\s+(\S*?)\/?$/.exec(line)?.[1];
  const { servers } = parseConnect(connect);
  const findings = await Promise.all(servers.map(probe));
  const substitute = servers[findings.indexOf('substitute')];
  if (substitute === undefined && !findings.includes('zookeeper')) {
    throw new ToolError(`no response from ${connect}`);
  }
  const listing = substitute && (await listBrokers(substitute, connect, context.env));
  const hasBrokers = listing !== undefined && (listing.clusterId || listing.brokers.length > 0);
  // For a real ZooKeeper, ottla lists only `/zookeeper`, which always exists.
  if (path === '') return hasBrokers ? ['brokers', 'zookeeper'] : ['zookeeper'];
  if (path === undefined || !/^\/brokers(\/ids|\/topics)?$/.test(path)) {
    throw new ToolError(`ottla has no ZooKeeper data, so it cannot run '${line}'`);
  }
  if (listing && !hasBrokers) throw new ToolError(`Node does not exist: ${path}`);
  if (path === '/brokers') return ['ids', 'topics'];
  if (path === '/brokers/ids' && listing) return listing.brokers.map(({ id }) => id);
  const bootstrap = await bootstrapServersBehind(connect, context.env, context.warn);
  const client = await context.connect(new Map([['bootstrap.servers', bootstrap]]));
  const { brokers, topics } = await client.metadata(null);
  if (path === '/brokers/ids') return brokers.map(({ nodeId }) => nodeId);
  return topics.map(({ name }) => name).sort();
}
