/** The subcommands and options for yargs. It also prints the help and the errors of `start`. */
import type { Argv } from 'yargs';
import { isTypo } from '../../base/closest';
import type * as Admin from '../admin';
import { BROKER_FLAGS } from '../exec/flags';
import {
  FORMAT_OPTIONS,
  type FormatFlags,
  newUuid,
  storageFormat,
  storageInfoOf,
} from '../kafka-scripts/log-dirs';
import { ExitError, FAILED, printLine, USAGE } from '../shared/output';
import { readProperties } from '../shared/properties-file';
import { CLUSTER_OPTIONS, type ClusterOptions, clusterCommand } from './cluster';
import { logCommands } from './log';
import { READY_OPTIONS, type ReadyOptions, readyCommand } from './ready';
import { startCommand } from './start';
import { START_OPTIONS, type StartOptions } from './start-options';
import { TEST_OPTIONS } from './start-test';

type Command = readonly [
  usage: string,
  describe: string,
  options: (yargs: Argv, args: readonly string[]) => Argv,
  run?: (argv: unknown) => Promise<void>,
];

const COMMANDS: readonly Command[] = [
  ['start [file]', 'run a node', startFlags, (argv) => startCommand(argv as StartOptions)],
  ['exec', 'run a command, such as tests, with a broker', execFlags],
  [
    'ready',
    'wait until a broker accepts clients',
    (yargs) => yargs.options(READY_OPTIONS),
    (argv) => readyCommand(argv as ReadyOptions),
  ],
  [
    'cluster',
    'run a cluster on this machine',
    (yargs) => yargs.options(CLUSTER_OPTIONS),
    (argv) => clusterCommand(argv as ClusterOptions),
  ],
  ['log', 'show and check the files in log directories', logCommands],
  ['storage', 'format and inspect log directories', storage],
];

export type ImportYargs = () => Promise<{ readonly default: (args: readonly string[]) => Argv }>;

export async function runWithYargs(
  args: readonly string[],
  importYargs: ImportYargs,
): Promise<void> {
  const { default: yargs } = await importYargs();
  const { version } = require('../../../package.json') as { readonly version: string };
  const parser = yargs(args)
    .scriptName('ottla')
    .usage('$0 <command>\n\nA Kafka-compatible broker for tests, CI and development.');
  for (const [usage, describe, options, run] of COMMANDS) {
    parser.command(usage, describe, (inner) => options(inner, args), run);
  }
  // A cluster does not load these commands, which pull in the code for schemas.
  if (args[0] !== 'cluster') {
    const { addAdminCommands }: typeof Admin = require('../admin');
    addAdminCommands(parser, args);
  }
  const typed = commandOf(args).replaceAll('%', '%%');
  await parser
    .recommendCommands()
    .wrap(Math.min(100, process.stdout.columns || 100))
    .demandCommand(1, 'ottla: the command is missing, for example `ottla start`.')
    .strict()
    .parserConfiguration({
      // Otherwise yargs would read `--no-initial-controllers` as `--initial-controllers=false`.
      'boolean-negation': false,
      'populate--': true,
      'parse-positional-numbers': false,
    })
    .version(version)
    .help()
    .alias({ help: 'h', version: 'v' })
    .detectLocale(false)
    // With a suggestion, yargs does not say what was wrong. It reads % as a placeholder.
    .updateStrings({
      'Did you mean %s?': `Unknown argument: ${typed}. Did you mean %s?`,
    })
    .fail((message, error) => {
      // yargs reports some invalid options with its own error class.
      if (error && error.name !== 'YError') throw error;
      throw new ExitError(
        USAGE,
        `${message}${hintFor(message, parser)}\nSee \`${helpFor(args[0])}\`.`,
      );
    })
    .parseAsync();
}

/** yargs suggests commands, but no options. */
function hintFor(message: string, parser: Argv): string {
  const unknown = /^Unknown arguments?: (.*)/.exec(message)?.[1]?.split(', ') ?? [];
  const { key } = (parser as Argv & { getOptions(): { key: object } }).getOptions();
  const meant = Object.keys(key).filter((option) =>
    unknown.some((name) => option.startsWith(`${name}-`) || isTypo(name, option)),
  );
  return meant.length === 0 ? '' : `. Did you mean --${meant.join(' or --')}?`;
}

function helpFor(command: string | undefined): string {
  const { ADMIN_USAGES }: typeof Admin = require('../admin');
  const usages = [...COMMANDS.map(([usage]) => usage), ...ADMIN_USAGES];
  const exists = usages.some((usage) => usage.split(' ')[0] === command);
  return exists ? `ottla ${command} --help` : 'ottla --help';
}

/** The arguments before the first option. */
function commandOf(args: readonly string[]): string {
  const end = args.findIndex((word) => word.startsWith('-'));
  return args.slice(0, end < 0 ? undefined : end).join(' ');
}

function startFlags(yargs: Argv, args: readonly string[]): Argv {
  yargs.positional('file', { type: 'string', describe: 'server.properties or docker-compose.yml' });
  // Only for the help: `main.ts` runs `start --test`.
  if (args.includes('--test')) return yargs.options(TEST_OPTIONS);
  yargs.option('test', TEST_OPTIONS.test);
  for (const [name, option] of Object.entries(START_OPTIONS)) {
    const { type, describe } = option;
    yargs.option(name, { type, describe, array: 'multiple' in option });
  }
  return yargs;
}

/** Only for the help: `main.ts` runs this command. */
function execFlags(yargs: Argv): Argv {
  return yargs.usage('$0 exec [file] [options] -- <command> [arguments]').options(BROKER_FLAGS);
}

function storage(yargs: Argv): Argv {
  return yargs
    .command('format', 'format the log directories of a node', formatFlags, async (argv) => {
      printLine((await storageFormat(argv as unknown as FormatFlags)).lines.join('\n'));
    })
    .command('info', 'show information about the log directories of a node', configFlag, (argv) => {
      const { lines, hasProblems } = storageInfoOf(readProperties(String(argv.config)));
      printLine(lines.join('\n'));
      if (hasProblems) process.exitCode = FAILED;
    })
    .command('random-uuid', 'print a new random id for a cluster or directory', {}, () =>
      printLine(newUuid()),
    )
    .demandCommand(1, 'ottla: the storage command is missing, for example `ottla storage info`.');
}

/** The options of `kafka-storage`, or `only` one of them. */
function storageFlags(yargs: Argv, only?: string): Argv {
  for (const [name, { describe, takes, aliases }] of Object.entries(FORMAT_OPTIONS)) {
    if (only !== undefined && name !== only) continue;
    yargs.option(name, {
      describe,
      alias: aliases,
      type: takes === 'nothing' ? 'boolean' : 'string',
      array: name === 'feature' || name === 'add-scram',
      demandOption: name === 'config' || name === 'cluster-id',
    });
  }
  return yargs;
}

const formatFlags = (yargs: Argv): Argv => storageFlags(yargs);
const configFlag = (yargs: Argv): Argv => storageFlags(yargs, 'config');
