/** `ottla configs`: shows and changes the settings of topics, brokers and groups. */
import {
  alterConfigs,
  describeConfigs,
  RESOURCE_TYPES,
  type Resource,
} from '../../tools/admin/configs';
import { ExitError, USAGE } from '../shared/output';
import { parseSettingPairs } from '../shared/values';
import { type AdminCommand, type AdminContext, defineFlag, formatTable } from './command';

type ResourceArgs = Record<keyof Resource, string>;

const describe: AdminCommand<ResourceArgs & { all?: boolean }> = {
  usage: 'describe <type> <name>',
  describe: 'show the settings of `topic orders`, `broker 1`, `broker default` or `group billing`',
  options: { all: defineFlag('also show settings that have their default value') },
  async run(args, { client, print }) {
    const allConfigs = await client.retry(() => describeConfigs(client, parseResource(args)));
    const configs = allConfigs.filter(({ source }) => args.all || source !== 'default');
    const rows = configs.map((config) =>
      config.isSensitive ? { ...config, value: '(hidden)' } : config,
    );
    await print(configs, formatTable(rows, ['name', 'source', 'value']));
  },
};

const set: AdminCommand<ResourceArgs & { settings: string[] }> = {
  usage: 'set <type> <name> <settings..>',
  describe: 'change settings: key=value',
  run: (args, context) =>
    changeSettings(context, args, parseSettingPairs(args.settings, 'configs set')),
};

const remove: AdminCommand<ResourceArgs & { keys: string[] }> = {
  usage: 'delete <type> <name> <keys..>',
  describe: 'reset settings to their defaults',
  run: (args, context) =>
    changeSettings(context, args, new Map(args.keys.map((key) => [key, null]))),
};

export const CONFIGS = { describe, set, delete: remove };

/** Applies and reports the changes. A null value resets the setting to its default. */
async function changeSettings(
  { client, print }: AdminContext,
  args: ResourceArgs,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const { type, name } = args;
  await client.retry(() => alterConfigs(client, parseResource(args), changes));
  const keys = [...changes.keys()];
  await print({ type, name, changed: keys }, `Changed ${keys.join(', ')} of ${type} ${name}.`);
}

function parseResource({ type, name }: ResourceArgs): Resource {
  if (isResourceType(type)) return { type, name };
  const validTypes = Object.keys(RESOURCE_TYPES).join(', ');
  throw new ExitError(USAGE, `ottla: the type must be one of ${validTypes}, not '${type}'.`);
}

function isResourceType(type: string): type is Resource['type'] {
  return Object.hasOwn(RESOURCE_TYPES, type);
}
