/** All commands and options. The descriptions of options are included, because they name defaults. */
import type { Argv, Options } from 'yargs';
import { runWithYargs } from '../../../src/cli/commands';
import { TEST_OPTIONS } from '../../../src/cli/commands/start-test';
import { KAFKA_TOOLS } from '../../../src/cli/kafka-scripts';
import { COMMAND } from '../../support/ottla';
import { runOrThrow } from '../../support/process';

/** `multiple` is what `parseArgs` calls `array`. */
type Option = Options & { readonly multiple?: boolean };

const flags = (names: readonly string[]): string =>
  names.map((name) => (name.length === 1 ? `-${name}` : `--${name}`)).join(', ');

function optionLine(name: string, option: Option): string {
  const traits = [
    option.choices?.join('|') ?? option.type,
    (option.array || option.multiple) && 'repeatable',
    option.demandOption && 'required',
    option.default !== undefined && `default ${option.default}`,
  ];
  const names = flags([name, option.alias ?? []].flat());
  return `  ${names} [${traits.filter(Boolean).join(', ')}] ${option.describe ?? ''}`.trimEnd();
}

/** Takes the place of yargs, which has no documented way to list what was declared. */
function recorder(command: string, commands: Map<string, string[]>): Argv {
  const lines: string[] = [];
  commands.set(command, lines);
  const recorded = {
    command(usage: string | string[], _description: string, builder: unknown) {
      const name = [usage].flat().join(', ').replace('$0', 'the default');
      const inner = recorder(`${command} ${name}`, commands);
      if (typeof builder === 'function') builder(inner);
      else inner.options(builder as Record<string, Option>);
    },
    option: (name: string, option: Option) => lines.push(optionLine(name, option)),
    options(options: Record<string, Option>) {
      for (const [name, option] of Object.entries(options)) recorded.option(name, option);
    },
    alias(aliases: Record<string, string>) {
      for (const names of Object.entries(aliases)) lines.push(`  ${flags(names)}`);
    },
  };
  const yargs = new Proxy({} as Argv, {
    get:
      (_, method) =>
      (...args: unknown[]) => {
        Reflect.get(recorded, method)?.(...args);
        return method === 'parseAsync' ? undefined : yargs;
      },
  });
  return yargs;
}

export async function commandsReport(): Promise<string> {
  const commands = new Map<string, string[]>();
  await runWithYargs([], async () => ({ default: () => recorder('ottla', commands) }));
  recorder('ottla start --test', commands).options(TEST_OPTIONS);
  const container = await runOrThrow(process.execPath, [COMMAND, 'container', '--help']);
  commands.set(container.stdout.trim(), []);
  for (const [script, load] of Object.entries(KAFKA_TOOLS)) {
    const lines = Object.entries(load().options ?? {}).map(
      ([name, { aliases, takes }]) => `  ${flags([name, ...aliases])} [takes ${takes}]`,
    );
    commands.set(`ottla ${script}`, lines);
  }
  const sections = Array.from(commands, ([name, lines]) => [name, ...lines.sort()].join('\n'));
  return ['A subcommand also has the options of its command.', ...sections.sort()].join('\n\n');
}
