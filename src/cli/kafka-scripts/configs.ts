/** `kafka-configs`: its options, and the settings of topics, brokers and groups. */
import { ChannelError } from '../../client/channel';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, ResponseError } from '../../tools/admin/cluster-client';
import {
  alterConfigs,
  type ConfigSource,
  describeConfigs,
  listConfigured,
  type Resource,
} from '../../tools/admin/configs';
import { listGroupsUnsorted } from '../../tools/admin/groups';
import { readProperties } from '../shared/properties-file';
import { type Arguments, flag, integerOf, string, UsageError } from './arguments';
import { alterClients, CLIENT_TYPES, describeClients, type Entity } from './client-configs';
import { CONNECTION_OPTIONS, ZOOKEEPER_OPTION } from './connection';
import { byCodeUnits, inHashOrder } from './java-order';
import type { Tool, ToolContext } from './tool';

/** The entity types that have settings. The others have quotas and passwords. */
const RESOURCE_TYPES: Readonly<Record<string, Resource['type']>> = {
  topics: 'topic',
  brokers: 'broker',
  'broker-loggers': 'broker-logger',
  'client-metrics': 'client-metrics',
  groups: 'group',
};
const ENTITY_TYPES = [...Object.keys(RESOURCE_TYPES), ...Object.keys(CLIENT_TYPES)].sort();
const TYPES_WITH_DEFAULTS = ['brokers', ...Object.keys(CLIENT_TYPES)].sort();

const SOURCE_NAMES: Readonly<Record<ConfigSource, string>> = {
  topic: 'DYNAMIC_TOPIC_CONFIG',
  broker: 'DYNAMIC_BROKER_CONFIG',
  'all-brokers': 'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'broker-logger': 'DYNAMIC_BROKER_LOGGER_CONFIG',
  'client-metrics': 'DYNAMIC_CLIENT_METRICS_CONFIG',
  group: 'DYNAMIC_GROUP_CONFIG',
  startup: 'STATIC_BROKER_CONFIG',
  default: 'DEFAULT_CONFIG',
  unknown: 'UNKNOWN',
};

/** As in the original, the singular of `client-metrics` is `client-metric`. */
const singular = (type: string): string => type.slice(0, -1);
const shortOption = (type: string): string => RESOURCE_TYPES[type] ?? singular(type);
const defaultsOption = (type: string): string => `${singular(type)}-defaults`;

export const CONFIGS: Tool = {
  summary: 'describes and changes settings, quotas and SCRAM passwords',
  options: {
    ...CONNECTION_OPTIONS,
    ...ZOOKEEPER_OPTION,
    describe: flag('show the dynamic settings'),
    all: flag('with --describe: show all settings'),
    alter: flag('change settings'),
    'add-config': string('key=value,key=[a,b],… or SCRAM-SHA-512=[password=…]'),
    'add-config-file': string('a properties file with the new values'),
    'delete-config': string('key,…'),
    'entity-type': string(ENTITY_TYPES.join(', ')),
    'entity-name': string('the name or id'),
    'entity-default': flag('instead of a name: the default of all'),
    ...Object.fromEntries([
      ...ENTITY_TYPES.map((type) => [
        shortOption(type),
        string(`short for --entity-type ${type} --entity-name`),
      ]),
      ...TYPES_WITH_DEFAULTS.map((type) => [
        defaultsOption(type),
        flag(`short for --entity-type ${type} --entity-default`),
      ]),
    ]),
  },
  unsupported: ['bootstrap-controller', 'zk-tls-config-file'],
  async run(args, context) {
    if (args.among('describe', 'alter').length !== 1) {
      throw new UsageError('use exactly one of --describe and --alter');
    }
    args.forbid('describe', 'add-config', 'delete-config');
    const entities = entitiesOf(args);
    if (args.has('alter')) return alter(entities, changesOf(args), context);
    const [entity] = entities;
    const type = RESOURCE_TYPES[entity.type];
    if (type === undefined) return describeClients(entities, context);
    return describe(type, entity, args.has('all'), context);
  },
};

function entitiesOf(args: Arguments): [Entity, ...Entity[]] {
  const short = [
    ...ENTITY_TYPES.flatMap((type) => args.all(shortOption(type)).map((name) => ({ type, name }))),
    ...TYPES_WITH_DEFAULTS.filter((type) => args.has(defaultsOption(type))).map((type) => ({
      type,
      name: '',
    })),
  ];
  if (short.length > 0 && args.among('entity-type', 'entity-name', 'entity-default').length > 0) {
    throw new UsageError('use either --entity-type, or short forms such as --topic');
  }
  // The names belong to the types in the order in which both are given.
  const given = [...args.all('entity-name')];
  const names = args.order
    .filter((option) => option === 'entity-name' || option === 'entity-default')
    .map((option) => (option === 'entity-name' ? given.shift() : ''));
  const long = args.all('entity-type').map((type) => ({ type, name: names.shift() }));
  const [first, ...others] = [...short, ...long];
  if (first === undefined || names.length > 0) throw new UsageError('--entity-type is missing');
  const types = [first, ...others].map(({ type }) => type).sort();
  if (others.length > 0 && types.join() !== 'clients,users') {
    throw new UsageError('only the entity types users and clients can be combined');
  }
  const { type, name } = first;
  if (!ENTITY_TYPES.includes(type)) {
    throw new UsageError(`--entity-type must be one of ${ENTITY_TYPES.join(', ')}, not ${type}`);
  }
  if (name === '' && !TYPES_WITH_DEFAULTS.includes(type)) {
    throw new UsageError(`${type} have no default: use --entity-name`);
  }
  if (type === 'broker-loggers' && !name) throw new UsageError(`${type} need --entity-name`);
  if (type.startsWith('broker') && name) integerOf('the id of a broker', name);
  return [first, ...others];
}

/** The value null deletes a setting. Messages contain no values, because these can be secret. */
function changesOf(args: Arguments): Map<string, string | null> {
  args.forbid('add-config', 'add-config-file');
  if (args.among('add-config', 'add-config-file', 'delete-config').length === 0) {
    throw new UsageError('--alter needs --add-config, --add-config-file or --delete-config');
  }
  const file = args.string('add-config-file');
  const changes = new Map<string, string | null>(file === undefined ? [] : readProperties(file));
  for (const pair of splitOutsideBrackets(args.string('add-config'), ',').filter(Boolean)) {
    const [key = '', value, surplus] = splitOutsideBrackets(pair, '=');
    if (value === undefined || surplus !== undefined || !/^[\w$.-]+$/.test(key.trim())) {
      throw new UsageError('--add-config needs key=value,… or key=[a,b],…');
    }
    changes.set(key.trim(), value.replace(/[[\]]/g, '').trim());
  }
  for (const key of args.all('delete-config').flatMap((keys) => keys.split(','))) {
    if (changes.get(key.trim())) throw new UsageError(`${key} cannot be added and deleted at once`);
    changes.set(key.trim(), null);
  }
  return changes;
}

/** A separator is inside of brackets if the next bracket after it is a closing one. */
const splitOutsideBrackets = (value: string | undefined, separator: string): string[] =>
  value?.split(new RegExp(`${separator}(?![^[\\]]*\\])`)) ?? [];

async function alter(
  entities: readonly [Entity, ...Entity[]],
  changes: ReadonlyMap<string, string | null>,
  context: ToolContext,
): Promise<void> {
  if (entities.some(({ name }) => name === undefined)) {
    throw new UsageError('--alter needs --entity-name or --entity-default for each entity type');
  }
  const [{ type, name }] = entities;
  const resourceType = RESOURCE_TYPES[type];
  if (resourceType === undefined) await alterClients(entities, changes, context);
  else {
    const client = await context.connect();
    const resource = { type: resourceType, name: name || 'default' };
    await client.retry(() => alterConfigs(client, resource, changes));
  }
  await context.print(
    name
      ? `Completed updating config for ${singular(type)} ${name}.`
      : `Completed updating default config for ${type} in the cluster.`,
  );
}

async function describe(
  type: Resource['type'],
  entity: Entity,
  showsAll: boolean,
  { connect, print }: ToolContext,
): Promise<void> {
  const client = await connect();
  const existing = () => client.retry(() => namesOf(client, type));
  const kind = singular(entity.type);
  if (entity.name && !showsAll && !(await existing()).includes(entity.name)) {
    return print(`The ${kind} '${entity.name}' doesn't exist and doesn't have dynamic config.`);
  }
  for (const name of entity.name === undefined ? await existing() : [entity.name]) {
    await print(
      name === ''
        ? `Default configs for ${entity.type} in the cluster are:`
        : `${showsAll ? 'All' : 'Dynamic'} configs for ${kind} ${name} are:`,
    );
    const all = await client.retry(() =>
      describeConfigs(client, { type, name: name || 'default' }),
    );
    const lines = all
      .filter(({ source }) => showsAll || source === (name === '' ? 'all-brokers' : type))
      .sort((one, other) => byCodeUnits(one.name, other.name))
      .map(({ name, value, isSensitive, synonyms }) => {
        const places = synonyms.map(
          (one) => `${SOURCE_NAMES[one.source]}:${one.name}=${one.value}`,
        );
        return `  ${name}=${value} sensitive=${isSensitive} synonyms={${places.join(', ')}}`;
      });
    await print(...lines);
  }
}

/** In the order of the original. The empty name is the default of all brokers. */
async function namesOf(client: ClusterClient, type: Resource['type']): Promise<readonly string[]> {
  if (type === 'client-metrics') return listConfigured(client, type);
  if (type === 'topic') {
    return inHashOrder((await client.metadata(null)).topics.map(({ name }) => name ?? ''));
  }
  if (type !== 'group') {
    const { brokers } = await client.metadata([]);
    return [
      ...brokers
        .map(({ nodeId }) => nodeId)
        .sort((a, b) => a - b)
        .map(String),
      '',
    ];
  }
  const groups = inHashOrder((await listGroupsUnsorted(client)).map(({ group }) => group));
  const configured = await listConfigured(client, type).catch((error: unknown) => {
    // Many users may see their groups, but not the settings of the cluster.
    const isDenied =
      error instanceof ResponseError && error.code === Errors.CLUSTER_AUTHORIZATION_FAILED;
    if (isDenied || (error instanceof ChannelError && error.failure === 'unsupported')) return [];
    throw error;
  });
  return [...new Set([...groups, ...configured])];
}
