/** `ottla configs`: the settings of topics, brokers and groups. */
import { type ClusterClient, checked, NotFoundError } from '../../admin/cluster-client';
import { partitionsOf } from '../../admin/partitions';
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { DescribeConfigs } from '../../protocol/apis/describe-configs';
import { IncrementalAlterConfigs } from '../../protocol/apis/incremental-alter-configs';
import { settingsOf } from '../commands/start-options';
import { ExitError, USAGE } from '../output';
import { type AdminCommand, type AdminContext, flag, sortedBy, table } from './command';

interface Resource {
  readonly type: string;
  /** For brokers, an id or `default`. */
  readonly name: string;
}

const RESOURCE_TYPES = new Map([
  ['topic', 2],
  ['broker', 4],
  ['broker-logger', 8],
  ['client-metrics', 16],
  ['group', 32],
]);
/** Where a value comes from, by `configSource`. */
const SOURCES = [
  ...['unknown', 'topic', 'broker', 'all-brokers', 'startup', 'default'],
  ...['broker-logger', 'client-metrics', 'group'],
];
const SET = 0;
const DELETE = 1;

const describe: AdminCommand<Resource & { all?: boolean }> = {
  usage: 'describe <type> <name>',
  describe: 'show the settings of `topic orders`, `broker 1`, `broker default` or `group billing`',
  options: { all: flag('also show settings that have their default value') },
  async run(args, { client, print }) {
    const all = await client.retry(() => describeConfigs(client, args));
    const shown = all.filter(({ source }) => args.all === true || source !== 'default');
    const rows = shown.map((row) => (row.isSensitive ? { ...row, value: '(hidden)' } : row));
    await print(shown, table(rows, ['name', 'source', 'value']));
  },
};

const set: AdminCommand<Resource & { settings: string[] }> = {
  usage: 'set <type> <name> <settings..>',
  describe: 'change settings: key=value',
  run: (args, context) => alter(context, args, [...settingsOf(args.settings, 'configs set')]),
};

const remove: AdminCommand<Resource & { keys: string[] }> = {
  usage: 'delete <type> <name> <keys..>',
  describe: 'give settings their default value again',
  run: (args, context) =>
    alter(
      context,
      args,
      args.keys.map((key) => [key, null]),
    ),
};

export const CONFIGS = { describe, set, delete: remove };

/** All settings, sorted by name. The value of a sensitive one is null. */
export async function describeConfigs(client: ClusterClient, resource: Resource) {
  const resources = [{ ...identify(resource), configurationKeys: null }];
  const { results } = await send(client, resource, DescribeConfigs, { resources });
  const { configs } = checked(results[0], `${resource.type} ${resource.name}`);
  return sortedBy(configs, ({ name }) => name).map(
    ({ name, value, configSource, isSensitive }) => ({
      name,
      value,
      source: SOURCES[configSource] ?? 'unknown',
      isSensitive,
    }),
  );
}

/** The value null deletes a setting. */
async function alter(
  { client, print }: AdminContext,
  resource: Resource,
  changes: readonly (readonly [string, string | null])[],
): Promise<void> {
  const { type, name } = resource;
  const configs = changes.map(([key, value]) => ({
    name: key,
    value,
    configOperation: value === null ? DELETE : SET,
  }));
  const request = { resources: [{ ...identify(resource), configs }], validateOnly: false };
  await client.retry(async () => {
    const { responses } = await send(client, resource, IncrementalAlterConfigs, request);
    checked(responses[0], `${type} ${name}`);
  });
  const changed = changes.map(([key]) => key);
  await print({ type, name, changed }, `Changed ${changed.join(', ')} of ${type} ${name}.`);
}

function identify({ type, name }: Resource) {
  const resourceType = RESOURCE_TYPES.get(type);
  if (resourceType === undefined) {
    const known = [...RESOURCE_TYPES.keys()].join(', ');
    throw new ExitError(USAGE, `ottla: the type must be one of ${known}, not '${type}'.`);
  }
  return { resourceType, resourceName: type === 'broker' && name === 'default' ? '' : name };
}

/** Only a broker itself knows its settings. */
async function send<A extends AnyApi>(
  client: ClusterClient,
  { type, name }: Resource,
  api: A,
  request: RequestDraft<A>,
): Promise<ResponseOf<A>> {
  // Fails at once if the topic does not exist.
  if (type === 'topic') await partitionsOf(client, name);
  if (!type.startsWith('broker') || name === 'default') return client.toAny(api, request);
  const ids = (await client.metadata([])).brokers.map(({ nodeId }) => String(nodeId));
  if (ids.includes(name)) return client.toBroker(Number(name), api, request);
  throw new NotFoundError(`broker ${name} is not running: use ${ids.join(', ')} or default`);
}
