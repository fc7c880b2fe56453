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

const FAMILIES: readonly (readonly [string, string, Readonly<Record<string, AdminCommand>>])[] = [
  ['topics', 'list, describe, create and delete topics', TOPICS],
  ['groups', 'show groups, their lag and rebalances; reset offsets', GROUPS],
  ['configs', 'show and change settings of topics, brokers and groups', CONFIGS],
  ['txns', 'show and abort transactions', TRANSACTIONS],
  ['acls', 'list, add and delete ACLs', ACLS],
  ['users', 'list, create and delete users with SCRAM passwords', USERS],
  ['schemas', 'list, register and check the schemas of a registry', SCHEMAS],
  ['features', 'show and enable cluster features, such as share groups', FEATURES],
];

const SINGLE_COMMANDS = [PRODUCE, CONSUME, CONSOLE];

/** Each starts with the name of a command. */
export const ADMIN_USAGES = [
  ...FAMILIES.map(([name]) => name),
  ...SINGLE_COMMANDS.map(({ usage }) => usage),
];

/** `args` is the command line. */
export function addAdminCommands(yargs: Argv, args: readonly string[]): void {
  for (const [name, describe, commands] of FAMILIES) {
    yargs.command(name, describe, (family) => {
      family.options(COMMON_OPTIONS);
      // yargs suggests a command for a misspelled one only if there is no default command.
      const isBare = (args[1] ?? '-').startsWith('-') && 'list' in commands;
      for (const command of Object.values(commands)) {
        add(family, command, isBare && command === commands.list);
      }
      const names = Object.keys(commands).join(', ');
      if (!isBare) family.demandCommand(1, `ottla: ${name} needs one of ${names}.`);
    });
  }
  for (const command of SINGLE_COMMANDS) {
    add(yargs, { ...command, options: { ...command.options, ...COMMON_OPTIONS } }, false);
  }
}

function add(yargs: Argv, command: AdminCommand, isDefault: boolean): void {
  const { usage, describe, options = {} } = command;
  const [, ...positionals] = usage.match(/\w+/g) ?? [];
  yargs.command(
    isDefault ? [usage, '$0'] : usage,
    describe,
    (builder) => {
      // Otherwise the topic 007 would become the number 7.
      for (const name of positionals) builder.positional(name, { type: 'string' });
      return builder.options(options);
    },
    async (args: Record<string, unknown>) => {
      for (const [name, { array }] of Object.entries({ ...options, ...COMMON_OPTIONS })) {
        if (array === true || !Array.isArray(args[name])) continue;
        throw new ExitError(USAGE, `ottla: --${name} can be used only once.`);
      }
      addRest(args, /(\w+)\.\./.exec(usage)?.[1]);
      // The failed write reports the error, so that the command can clean up.
      process.stdout.on('error', () => undefined);
      try {
        await runAdmin(command, args as never, { input, write, onStop: stopWithExitCode });
      } catch (error) {
        // A reader such as `head` closes the pipe when it has enough.
        if (!isClosedPipe(error)) throw error;
      }
    },
  );
}

/** Arguments after `--` can start with a dash. They belong to the argument that takes a list. */
function addRest(args: Record<string, unknown>, list: string | undefined): void {
  const rest = args['--'];
  if (!Array.isArray(rest) || rest.length === 0) return;
  if (list === undefined) throw new ExitError(USAGE, `ottla: unknown argument: ${rest[0]}`);
  args[list] = [args[list] ?? [], rest].flat();
}

function stopWithExitCode(stop: () => void): void {
  onStop((exitCode) => {
    process.exitCode = exitCode;
    stop();
  });
}

function input(): AsyncIterable<Buffer> {
  if (process.stdin.isTTY) printError('Type one message per line. Ctrl-D ends the input.');
  return process.stdin;
}
