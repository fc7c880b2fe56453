/**
 * Declares the subcommands for yargs, and runs them. `main.ts` runs `start` and `exec` without
 * yargs, and comes here only for their help and for options that it cannot parse.
 */
import type { Argv } from 'yargs';
import { isTypo } from '../../base/closest';
import type * as Admin from '../admin';
import { BROKER_FLAGS } from '../exec/flags';
import {
  describeStorage,
  FORMAT_OPTIONS,
  type FormatFlags,
  formatStorage,
  generateUuid,
} from '../kafka-scripts/log-dirs';
import { ExitError, FAILED, printLine, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { CLUSTER_OPTIONS, type ClusterOptions, runCluster } from './cluster';
import { addLogCommands } from './log';
import { READY_OPTIONS, type ReadyOptions, runReady } from './ready';
import { runStart } from './start';
import { START_OPTIONS, type StartFlags } from './start-options';
import { TEST_OPTIONS } from './start-test';

export type ImportYargs = () => Promise<{ readonly default: (args: readonly string[]) => Argv }>;

interface Command {
  /** The name, followed by the positional arguments. */
  readonly usage: string;
  readonly description: string;
  /** The names of the subcommands that `configure` declares. */
  readonly subcommands?: readonly string[];
  /** Declares the options or subcommands. `args` is the whole command line. */
  readonly configure: (yargs: Argv, args: readonly string[]) => Argv;
  /**
   * Receives the options that `configure` has declared. yargs has parsed them by that declaration,
   * so a handler can cast them. Missing if a subcommand runs the command.
   */
  readonly run?: (argv: unknown) => Promise<void>;
}

/** The type declarations of yargs lack this method. `key` has a field for each declared option. */
type InspectableParser = Argv & { getOptions(): { key: Record<string, unknown> } };

const MAX_HELP_COLUMNS = 100;
const OPTION_BEFORE_EXEC = 'ottla: put the options after `exec`.';

const COMMANDS: readonly Command[] = [
  {
    usage: 'start [file]',
    description: 'run a node',
    configure: addStartOptions,
    run: (argv) => runStart(argv as StartFlags),
  },
  {
    usage: 'exec',
    description: 'run a command, such as tests, with a broker',
    configure: (yargs, args) => {
      rejectOptionBeforeExec(args);
      return yargs.usage('$0 exec [file] [options] -- <command> [arguments]').options(BROKER_FLAGS);
    },
    // `main.ts` runs it only as the first argument. Doing nothing would pass for a green test run.
    run: () => Promise.reject(new ExitError(USAGE, OPTION_BEFORE_EXEC)),
  },
  {
    usage: 'ready',
    description: 'wait until a broker accepts clients',
    configure: (yargs) => yargs.options(READY_OPTIONS),
    run: (argv) => runReady(argv as ReadyOptions),
  },
  {
    usage: 'cluster',
    description: 'run a cluster on this machine',
    configure: (yargs) => yargs.options(CLUSTER_OPTIONS),
    run: (argv) => runCluster(argv as ClusterOptions),
  },
  {
    usage: 'log',
    description: 'show and check the files in log directories',
    subcommands: ['dump', 'verify'],
    configure: addLogCommands,
  },
  {
    usage: 'storage',
    description: 'format and inspect log directories',
    subcommands: ['format', 'info', 'random-uuid'],
    configure: addStorageCommands,
  },
];

/** The admin commands pull in the code for schemas, which `ottla cluster` does not need. */
const loadAdmin = (): typeof Admin => require('../admin');

/** Parses the command line and runs its command. Rejects with ExitError if the line is invalid. */
export async function runWithYargs(
  args: readonly string[],
  importYargs: ImportYargs,
): Promise<void> {
  const { default: yargs } = await importYargs();
  const { version }: { version: string } = require('../../../package.json');
  const parser = yargs(args)
    .scriptName('ottla')
    .usage('$0 <command>\n\nA Kafka-compatible broker for tests, CI and development.');
  for (const { usage, description, configure, run } of COMMANDS) {
    parser.command(usage, description, (subparser) => configure(subparser, args), run);
  }
  if (args[0] !== 'cluster') loadAdmin().addAdminCommands(parser, args);

  parser
    .recommendCommands()
    .wrap(Math.min(MAX_HELP_COLUMNS, process.stdout.columns || MAX_HELP_COLUMNS))
    .demandCommand(1, 'ottla: the command is missing, for example `ottla start`.')
    .strict()
    .middleware((argv) => rejectTrailingArgs(argv['--']))
    .parserConfiguration({
      // Otherwise yargs would read `--no-initial-controllers` as `--initial-controllers=false`.
      'boolean-negation': false,
      'populate--': true,
      'parse-positional-numbers': false,
    })
    .version(version)
    .help()
    .alias({ help: 'h', version: 'v' })
    .detectLocale(false);
  configureErrors(parser, args);
  if (args.length === 0) {
    parser.showHelp(printLine);
    return;
  }

  // Without a callback, yargs would print the help or the version and exit with 0, even if the
  // line was meant to run tests.
  let output = '';
  await parser.parseAsync(args, {}, (_error, _argv, text) => {
    output = text;
  });
  if (output === '') return;
  // In `--strict exec pytest -h`, yargs takes `exec` for a value, and does not configure it.
  rejectOptionBeforeExec(args);
  if (args.includes('--')) rejectTrailingArgs(args.slice(args.indexOf('--') + 1));
  if (output === version) checkVersionRequest(args);
  printLine(output);
}

/** Throws ExitError for a line like `ottla --nodes 3 exec go test -v`. */
function rejectOptionBeforeExec(args: readonly string[]): void {
  if (!args[0]?.startsWith('-') || !args.includes('exec')) return;
  const hasCommand = args.slice(args.indexOf('exec') + 1).some((arg) => !arg.startsWith('-'));
  if (hasCommand) throw new ExitError(USAGE, OPTION_BEFORE_EXEC);
}

/** Throws ExitError if there are words after `--` that nothing uses. yargs would ignore them. */
function rejectTrailingArgs(words: unknown): void {
  if (!Array.isArray(words) || words.length === 0) return;
  const advice = 'To run a command, start the line with exec: ottla exec -- npm test';
  throw new ExitError(USAGE, `ottla: '${words[0]}' after \`--\` would be ignored. ${advice}`);
}

/** Users also write `-v` for "verbose". Throws ExitError if the line asks for anything else. */
function checkVersionRequest(args: readonly string[]): void {
  const rest = args.filter((arg) => arg !== '-v' && arg !== '--version').join(' ');
  if (rest === '' || listCommandNames().includes(rest)) return;
  const advice = 'Remove it, or write only `ottla --version`.';
  throw new ExitError(
    USAGE,
    `ottla: -v is --version, and would ignore the other arguments. ${advice}`,
  );
}

/** Lists the names of all commands, such as `start`, `topics` and `topics create`. */
function listCommandNames(): string[] {
  return [...COMMANDS, ...loadAdmin().ADMIN_COMMANDS].flatMap(({ usage, subcommands = [] }) => {
    const [name = ''] = usage.split(' ');
    return [name, ...subcommands.map((subcommand) => `${name} ${subcommand}`)];
  });
}

function configureErrors(parser: Argv, args: readonly string[]): void {
  parser.fail((message, error) => {
    // yargs reports some invalid options with its own error class.
    if (error && error.name !== 'YError') throw error;
    const problem = filterSuggestion(appendSimilarOptions(message, parser), parser);
    const lines = [problem, ...listCommands(parser), `See \`${formatHelpCommand(args[0])}\`.`];
    throw new ExitError(USAGE, lines.join('\n'));
  });
}

/**
 * Keeps a command that yargs suggests only if the user has misspelled it. yargs allows three edits,
 * so it would suggest `start` for `stop`. It also omits what the user typed, which this adds.
 */
function filterSuggestion(message: string, { parsed }: Argv): string {
  const suggestion = /^Did you mean (.*)\?$/.exec(message)?.[1];
  if (suggestion === undefined || parsed === false) return message;
  const words = parsed.argv._.map(String);
  const problem = `Unknown argument: ${words.join(' ')}`;
  return words.some((word) => isTypo(word, suggestion)) ? `${problem}. ${message}` : problem;
}

/** Returns the list from the help of the current command, or nothing if it has no subcommands. */
function listCommands(parser: Argv): string[] {
  let paragraphs: string[] = [];
  parser.showHelp((help) => {
    paragraphs = help.split('\n\n');
  });
  const list = paragraphs.find((paragraph) => paragraph.startsWith('Commands:'));
  return list === undefined ? [] : ['', list, ''];
}

/** Adds suggestions to a message about unknown options. yargs suggests only commands. */
function appendSimilarOptions(message: string, parser: Argv): string {
  const unknownNames = /^Unknown arguments?: (.*)/.exec(message)?.[1]?.split(', ') ?? [];
  const options = Object.keys((parser as InspectableParser).getOptions().key);
  const suggestions = options.filter((option) =>
    unknownNames.some((name) => option.startsWith(`${name}-`) || isTypo(name, option)),
  );
  if (suggestions.length === 0) return message;
  return `${message}. Did you mean --${suggestions.join(' or --')}?`;
}

function formatHelpCommand(command = ''): string {
  return listCommandNames().includes(command) ? `ottla ${command} --help` : 'ottla --help';
}

function addStartOptions(yargs: Argv, args: readonly string[]): Argv {
  yargs.positional('file', { type: 'string', describe: 'server.properties or docker-compose.yml' });
  if (args.includes('--test')) return yargs.options(TEST_OPTIONS);

  yargs.option('test', TEST_OPTIONS.test);
  for (const [name, option] of Object.entries(START_OPTIONS)) {
    const { type, describe } = option;
    yargs.option(name, { type, describe, array: 'multiple' in option });
  }
  return yargs;
}

function addStorageCommands(yargs: Argv): Argv {
  return yargs
    .command(
      'format',
      'format the log directories of a node',
      (subparser) => addStorageOptions(subparser, Object.keys(FORMAT_OPTIONS)),
      async (argv: unknown) => {
        const { lines } = await formatStorage(argv as FormatFlags);
        printLine(lines.join('\n'));
      },
    )
    .command(
      'info',
      'show information about the log directories of a node',
      (subparser) => addStorageOptions(subparser, ['config']),
      (argv) => {
        const { lines, hasProblems } = describeStorage(readProperties(String(argv.config)));
        printLine(lines.join('\n'));
        if (hasProblems) process.exitCode = FAILED;
      },
    )
    .command('random-uuid', 'print a new random id for a cluster or directory', {}, () =>
      printLine(generateUuid()),
    )
    .demandCommand(1, 'ottla: the storage command is missing, for example `ottla storage info`.');
}

/** Declares those options of the script `kafka-storage` that `names` lists. */
function addStorageOptions(yargs: Argv, names: readonly string[]): Argv {
  for (const [name, option] of Object.entries(FORMAT_OPTIONS)) {
    if (!names.includes(name)) continue;
    yargs.option(name, {
      describe: option.description,
      alias: option.aliases,
      type: option.takes === 'nothing' ? 'boolean' : 'string',
      array: name === 'feature' || name === 'add-scram',
      demandOption: name === 'config' || name === 'cluster-id',
    });
  }
  return yargs;
}
