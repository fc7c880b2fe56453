/**
 * Runs one of the tools that replace Kafka's scripts: parses its options, handles `--help` and
 * `--version`, closes its clients, and turns its errors into messages and exit codes.
 */
import { OperatorError } from '../../base/operator-error';
import { keepProcessAlive } from '../../platform/clock/keep-alive';
import type { Properties } from '../../settings/settings';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { findBrokersViaZooKeeper, redirectLoopback } from '../container/zookeeper/find-brokers';
import { explainClientError } from '../shared/connect';
import { ExitError, FAILED, isSystemError } from '../shared/output';
import { Arguments, listOptions, type NamedOption, UsageError } from './arguments';
import {
  createToolClient,
  findZooKeeperAddress,
  readClientProperties,
  waitForBrokers,
} from './connection';
import { ToolError } from './java-errors';
import { createProcessTerminal } from './terminal';
import type { Terminal, Tool, ToolContext } from './tool';

/** The release of Kafka whose scripts the tools imitate. */
const KAFKA_VERSION = '4.4.0';

const HELP_OPTION_WIDTH = 36;
const VALUE_PLACEHOLDERS = { nothing: '', value: ' VALUE', optional: ' [VALUE]' };

/** Runs a tool with the streams of this process, and exits when its output has been flushed. */
export async function runToolAndExit(
  name: string,
  tool: Tool,
  argv: readonly string[],
): Promise<void> {
  const terminal = createProcessTerminal();
  const exitCode = await keepProcessAlive(() => runTool(name, tool, argv, terminal));
  // An open standard input or a pending lookup of a host name would keep the process alive.
  // The callback of an empty write runs when all earlier output has been flushed.
  process.stdout.write('', () => process.stderr.write('', () => process.exit(exitCode)));
}

/** Runs a tool and resolves with its exit code. Rejects only because of a bug. */
export async function runTool(
  name: string,
  tool: Tool,
  argv: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const invocation = new Invocation(name, tool, terminal);
  try {
    return await invocation.run(argv);
  } catch (error) {
    await invocation.reportFailure(error);
    return FAILED;
  } finally {
    invocation.closeClients();
  }
}

/** One run of a tool. It records how the tool connected, to give fitting advice after a failure. */
class Invocation {
  readonly #clients: ClusterClient[] = [];
  #commandConfigPath: string | undefined;

  constructor(
    private readonly name: string,
    private readonly tool: Tool,
    private readonly terminal: Terminal,
  ) {}

  async run(argv: readonly string[]): Promise<number> {
    const { name, tool, terminal } = this;
    const args = new Arguments(argv, tool);

    // Kafka's scripts parse with argparse4j or JOpt Simple. Tools without `options` use neither.
    const usesJopt = tool.options !== undefined && !tool.isArgparse;
    // Those with JOpt Simple treat the help as a failure.
    if (usesJopt && (args.has('help') || argv.length === 0)) {
      terminal.warn(formatHelp(name, tool));
      return FAILED;
    }
    if (args.has('help')) {
      await this.#print([formatHelp(name, tool)]);
      return 0;
    }
    if (usesJopt && args.has('version')) {
      await this.#print([KAFKA_VERSION]);
      return 0;
    }
    if (usesJopt && args.positionals.length > 0) {
      // The warning omits the arguments, because they can be parts of an unquoted password.
      terminal.warn(`${name}: unexpected arguments are ignored. Are quotes missing?`);
    }

    // The path serves only for advice, so a repeated option must not fail here.
    this.#commandConfigPath = args.getAll('command-config')[0];
    const exitCode = await tool.run(args, this.#createContext(args));
    return exitCode ?? 0;
  }

  /** Tells the user what went wrong. Rethrows the error if it is a bug. */
  async reportFailure(error: unknown): Promise<void> {
    if (error instanceof UsageError) {
      this.terminal.warn(`${this.name}: ${error.message}\nSee \`${this.name} --help\`.`);
      return;
    }
    if (error instanceof ExitError || error instanceof OperatorError || isSystemError(error)) {
      this.#printError(error.message);
      return;
    }

    const message = error instanceof ToolError ? error.message : this.#explainRequestError(error);
    if (message === undefined) throw error;
    if (this.tool.formatFailure) await this.#print([this.tool.formatFailure(error)]);
    this.#printError(message);
  }

  closeClients(): void {
    for (const client of this.#clients) client.close();
  }

  #createContext(args: Arguments): ToolContext {
    const { env, warn } = this.terminal;
    const zookeeperAddress = findZooKeeperAddress(args);

    const createClient = (properties: Properties = readClientProperties(args)): ClusterClient => {
      const wrapTransport = zookeeperAddress ? redirectLoopback : undefined;
      const client = createToolClient(properties, env, wrapTransport);
      this.#clients.push(client);
      return client;
    };
    const connect = async (properties?: Properties): Promise<ClusterClient> => {
      const client = createClient(properties ?? (await this.#resolveClientProperties(args)));
      await waitForBrokers(client, warn);
      return client;
    };
    return {
      ...this.terminal,
      print: (...lines) => this.#print(lines),
      createClient,
      connect,
      zookeeperAddress,
    };
  }

  /** Reads the client's properties, and looks up the brokers if the options name ZooKeeper. */
  async #resolveClientProperties(args: Arguments): Promise<Properties> {
    const { env, warn } = this.terminal;
    const address = findZooKeeperAddress(args);
    // `kafka-topics --delete` and `kafka-acls --remove` must not run against a guessed address.
    const isDestructive = args.hasAny('delete', 'remove');
    const servers =
      address && (await findBrokersViaZooKeeper(address, env, warn, { isDestructive }));
    return readClientProperties(args, servers);
  }

  #explainRequestError(error: unknown): string | undefined {
    const hasConnected = this.#clients.some((client) => client.hasConnected);
    return explainClientError(error, { hasConnected }, { commandConfig: this.#commandConfigPath });
  }

  #print(lines: readonly string[]): Promise<void> {
    return this.terminal.write(lines.map((line) => `${line}\n`).join(''));
  }

  /** The name of the tool replaces the prefix of messages that ottla's own commands also use. */
  #printError(message: string): void {
    this.terminal.warn(`${this.name}: ${message.replace(/^ottla: /, '')}`);
  }
}

function formatHelp(name: string, tool: Tool): string {
  const { summary, unsupported = [] } = tool;
  const lines = [`${name}: ${summary}`, '', ...listOptions(tool).map(formatOptionHelp)];
  if (unsupported.length > 0) {
    lines.push('', `ottla does not support ${unsupported.map(addDashes).join(', ')}.`);
  }
  return lines.join('\n');
}

function formatOptionHelp(option: NamedOption): string {
  const usage = addDashes(option.name) + VALUE_PLACEHOLDERS[option.takes];
  const line = `  ${usage.padEnd(HELP_OPTION_WIDTH)} ${option.description}`;
  if (option.aliases.length === 0) return line;
  return `${line} (also ${option.aliases.map(addDashes).join(', ')})`;
}

function addDashes(name: string): string {
  return name.length > 1 ? `--${name}` : `-${name}`;
}
