/** `ottla configs`: the settings of topics, brokers and groups. */
import {
  alterConfigs,
  describeConfigs,
  RESOURCE_TYPES,
  type Resource,
} from '../../tools/admin/configs';
import { ExitError, USAGE } from '../shared/output';
import { settingsOf } from '../shared/values';
import { type AdminCommand, type AdminContext, flag, table } from './command';

type ResourceArgs = Record<keyof Resource, string>;

const describe: AdminCommand<ResourceArgs & { all?: boolean }> = {
  usage: 'describe <type> <name>',
  describe: 'show the settings of `topic orders`, `broker 1`, `broker default` or `group billing`',
  options: { all: flag('also show settings that have their default value') },
  async run(args, { client, print }) {
    const all = await client.retry(() => describeConfigs(client, resourceOf(args)));
    const shown = all.filter(({ source }) => args.all === true || source !== 'default');
    const rows = shown.map((row) => (row.isSensitive ? { ...row, value: '(hidden)' } : row));
    await print(shown, table(rows, ['name', 'source', 'value']));
  },
};

const set: AdminCommand<ResourceArgs & { settings: string[] }> = {
  usage: 'set <type> <name> <settings..>',
  describe: 'change settings: key=value',
  run: (args, context) => alter(context, args, settingsOf(args.settings, 'configs set')),
};

const remove: AdminCommand<ResourceArgs & { keys: string[] }> = {
  usage: 'delete <type> <name> <keys..>',
  describe: 'reset settings to their defaults',
  run: (args, context) => alter(context, args, new Map(args.keys.map((key) => [key, null]))),
};

export const CONFIGS = { describe, set, delete: remove };

async function alter(
  { client, print }: AdminContext,
  args: ResourceArgs,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const { type, name } = args;
  await client.retry(() => alterConfigs(client, resourceOf(args), changes));
  const changed = [...changes.keys()];
  await print({ type, name, changed }, `Changed ${changed.join(', ')} of ${type} ${name}.`);
}

function resourceOf({ type, name }: ResourceArgs): Resource {
  const known = Object.keys(RESOURCE_TYPES);
  if (known.includes(type)) return { type, name } as Resource;
  throw new ExitError(USAGE, `ottla: the type must be one of ${known.join(', ')}, not '${type}'.`);
}
