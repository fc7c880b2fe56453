/** Adds the admin commands to yargs. They work with any Kafka cluster. */
import type { Argv } from 'yargs';
import { ExitError, isClosedPipe, printError, USAGE, write } from '../shared/output';
import { onStop } from '../shared/signals';
import { ACLS } from './acls';
import type { AdminCommand } from './command';
import { CONFIGS } from './configs';
import { CONSOLE } from './console';
import { CONSUME } from './consume';
import { FEATURES } from './features';
import { GROUPS } from './groups';
import { PRODUCE } from './produce';
import { COMMON_OPTIONS, runAdmin } from './run';
import { SCHEMAS } from './schemas';
import { TOPICS } from './topics';
import { TRANSACTIONS } from './transactions';
import { USERS } from './users';

/** A command with subcommands, such as `topics list` and `topics create`. */
interface CommandFamily {
  readonly name: string;
  readonly describe: string;
  readonly commands: Readonly<Record<string, AdminCommand>>;
}

type ParsedArgs = Record<string, unknown>;

const FAMILIES: readonly CommandFamily[] = [
  { name: 'topics', describe: 'list, describe, create and delete topics', commands: TOPICS },
  {
    name: 'groups',
    describe: 'show groups, their lag and rebalances; reset offsets',
    commands: GROUPS,
  },
  {
    name: 'configs',
    describe: 'show and change settings of topics, brokers and groups',
    commands: CONFIGS,
  },
  { name: 'txns', describe: 'show and abort transactions', commands: TRANSACTIONS },
  { name: 'acls', describe: 'list, add and delete ACLs', commands: ACLS },
  {
    name: 'users',
    describe: 'list, create and delete users with SCRAM passwords',
    commands: USERS,
  },
  {
    name: 'schemas',
    describe: 'list, register and check the schemas of a registry',
    commands: SCHEMAS,
  },
  {
    name: 'features',
    describe: 'show and enable cluster features, such as share groups',
    commands: FEATURES,
  },
];

const SINGLE_COMMANDS = [PRODUCE, CONSUME, CONSOLE];

/** The alias that makes a command the default in yargs. */
const DEFAULT_COMMAND = '$0';
/** Finds `topics` in the usage `delete <topics..>`. */
const VARIADIC_ARGUMENT = /(\w+)\.\./;

/** The top-level admin commands. Each usage starts with the command's name. */
export const ADMIN_COMMANDS = [
  ...FAMILIES.map(({ name, commands }) => ({ usage: name, subcommands: Object.keys(commands) })),
  ...SINGLE_COMMANDS.map(({ usage }) => ({ usage, subcommands: [] })),
];

/** Registers all admin commands. `commandLine` has the arguments after `ottla`. */
export function addAdminCommands(yargs: Argv, commandLine: readonly string[]): void {
  for (const family of FAMILIES) {
    yargs.command(family.name, family.describe, (builder) =>
      addSubcommands(builder, family, commandLine),
    );
  }
  for (const command of SINGLE_COMMANDS) {
    const options = { ...command.options, ...COMMON_OPTIONS };
    addCommand(yargs, { ...command, options }, { isDefault: false });
  }
}

function addSubcommands(
  yargs: Argv,
  { name, commands }: CommandFamily,
  commandLine: readonly string[],
): void {
  // yargs suggests a command for a misspelled one only if there is no default command. So `list` is
  // the default only if the user has typed no subcommand.
  const [, secondWord] = commandLine;
  const hasSubcommand = secondWord !== undefined && !secondWord.startsWith('-');
  const defaultCommand = hasSubcommand ? undefined : commands.list;

  yargs.options(COMMON_OPTIONS);
  for (const command of Object.values(commands)) {
    addCommand(yargs, command, { isDefault: command === defaultCommand });
  }
  if (defaultCommand === undefined) {
    yargs.demandCommand(1, `ottla: ${name} needs one of ${Object.keys(commands).join(', ')}.`);
  }
}

function addCommand(
  yargs: Argv,
  command: AdminCommand,
  { isDefault }: { isDefault: boolean },
): void {
  const { usage, describe, options = {} } = command;
  // The words after the command's name are the names of its arguments.
  const [, ...positionals] = usage.match(/\w+/g) ?? [];
  yargs.command(
    isDefault ? [usage, DEFAULT_COMMAND] : usage,
    describe,
    (builder) => {
      // Without a type, the topic 007 would become the number 7.
      for (const name of positionals) builder.positional(name, { type: 'string' });
      // This must run before the validation, after which the remaining words are refused.
      return builder.options(options).middleware((args) => takeTrailingArgs(command, args), true);
    },
    (args: ParsedArgs) => runInTerminal(command, args),
  );
}

async function runInTerminal(command: AdminCommand, args: ParsedArgs): Promise<void> {
  rejectRepeatedOptions(command, args);
  // Without a listener, this event would crash the process. `write` rejects with the same error.
  process.stdout.on('error', () => undefined);
  try {
    // Each command has its own type of arguments, which yargs has parsed from its definition.
    await runAdmin(command, args as never, {
      input: openInput,
      write,
      onStop: registerStopHandler,
    });
  } catch (error) {
    // A reader such as `head` closes the pipe when it has enough.
    if (!isClosedPipe(error)) throw error;
  }
}

/** yargs turns any repeated option into an array, even if the command expects one value. */
function rejectRepeatedOptions({ options }: AdminCommand, args: ParsedArgs): void {
  for (const [name, option] of Object.entries({ ...options, ...COMMON_OPTIONS })) {
    if (Array.isArray(args[name]) && !option.array) {
      throw new ExitError(USAGE, `ottla: --${name} can be used only once.`);
    }
  }
}

/** Arguments after `--` can start with a dash. They belong to the argument that takes a list. */
function takeTrailingArgs({ usage }: AdminCommand, args: ParsedArgs): void {
  const trailingArgs = args['--'];
  const name = VARIADIC_ARGUMENT.exec(usage)?.[1];
  if (name === undefined || !Array.isArray(trailingArgs)) return;
  args[name] = [args[name] ?? [], trailingArgs].flat();
  args['--'] = [];
}

function registerStopHandler(stop: () => void): void {
  onStop((exitCode) => {
    process.exitCode = exitCode;
    stop();
  });
}

function openInput(): AsyncIterable<Buffer> {
  if (process.stdin.isTTY) printError('Type one message per line. Ctrl-D ends the input.');
  return process.stdin;
}
