/** Runs a tool: reads its options, prints its help, and turns its errors into exit codes. */
import { OperatorError } from '../../base/operator-error';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { bootstrapServersBehind, ignoringLoopback } from '../container/zookeeper/find-brokers';
import { explain } from '../shared/connect';
import { ExitError, FAILED, isSystemError } from '../shared/output';
import { Arguments, optionsOf, UsageError } from './arguments';
import { clientProperties, openClient, waitForBrokers, zookeeperOf } from './connection';
import { ToolError } from './java-errors';
import { processTerminal } from './terminal';
import type { Terminal, Tool, ToolContext } from './tool';

/** The release whose tools these behave like. */
const KAFKA_VERSION = '4.4.0';

/** Runs a tool as this process, and then exits. */
export async function toolCommand(name: string, tool: Tool, argv: readonly string[]) {
  const terminal = processTerminal();
  const exitCode = await keepProcessAlive(() => runTool(name, tool, argv, terminal));
  // Standard input can still be open, and the lookup of a host name can still be pending.
  process.stdout.write('', () => process.stderr.write('', () => process.exit(exitCode)));
}

/** Resolves with the exit code. Rejects only because of a bug. */
export async function runTool(
  name: string,
  tool: Tool,
  argv: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const clients: ClusterClient[] = [];
  const print: ToolContext['print'] = (...lines) =>
    terminal.write(lines.map((line) => `${line}\n`).join(''));
  let commandConfig: string | undefined;
  try {
    const args = new Arguments(argv, tool);
    const isJopt = tool.options !== undefined && !tool.isArgparse;
    if (args.has('help') || (isJopt && argv.length === 0)) {
      if (isJopt) terminal.warn(helpOf(name, tool));
      else await print(helpOf(name, tool));
      return isJopt ? FAILED : 0;
    }
    if (isJopt && args.has('version')) return await print(KAFKA_VERSION).then(() => 0);
    if (isJopt && args.positionals.length > 0) {
      // The arguments are not shown, because they can be parts of an unquoted password.
      terminal.warn(`${name}: unexpected arguments are ignored. Are quotes missing?`);
    }
    [commandConfig] = args.all('command-config');
    const zookeeper = zookeeperOf(args);
    const open: ToolContext['open'] = (properties = clientProperties(args)) => {
      const client = openClient(properties, terminal.env, zookeeper ? ignoringLoopback : undefined);
      clients.push(client);
      return client;
    };
    const connect: ToolContext['connect'] = async (properties) => {
      const { env, warn } = terminal;
      const deletes = args.has('delete') || args.has('remove');
      const servers = zookeeper && (await bootstrapServersBehind(zookeeper, env, warn, deletes));
      const client = open(properties ?? clientProperties(args, servers));
      await waitForBrokers(client, 1, terminal.warn);
      return client;
    };
    return (await tool.run(args, { ...terminal, print, open, connect, zookeeper })) ?? 0;
  } catch (error) {
    if (error instanceof UsageError) {
      terminal.warn(`${name}: ${error.message}\nSee \`${name} --help\`.`);
      return FAILED;
    }
    const hasConnected = clients.some((client) => client.hasConnected);
    const isOfSettings =
      error instanceof ExitError || error instanceof OperatorError || isSystemError(error);
    const sentence =
      isOfSettings || error instanceof ToolError
        ? error.message
        : explain(error, { hasConnected }, { commandConfig });
    if (sentence === undefined) throw error;
    if (tool.failureLine && !isOfSettings) await print(tool.failureLine(error));
    terminal.warn(`${name}: ${sentence.replace(/^ottla: /, '')}`);
    return FAILED;
  } finally {
    for (const client of clients) client.close();
  }
}

function helpOf(name: string, tool: Tool): string {
  const rows = Object.entries(optionsOf(tool)).map(([option, { describe, takes, aliases }]) => {
    const value = { nothing: '', value: ' VALUE', optional: ' [VALUE]' }[takes];
    const also = aliases.length > 0 ? ` (also ${aliases.map(dashed).join(', ')})` : '';
    return `  ${`${dashed(option)}${value}`.padEnd(36)} ${describe}${also}`;
  });
  const { unsupported = [] } = tool;
  const missing = `\nottla does not support ${unsupported.map(dashed).join(', ')}.`;
  return [`${name}: ${tool.summary}\n`, ...rows, ...(unsupported[0] ? [missing] : [])].join('\n');
}

const dashed = (option: string): string => `${option.length > 1 ? '--' : '-'}${option}`;
