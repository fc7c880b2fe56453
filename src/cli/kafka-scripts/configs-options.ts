/**
 * Parses the options of `kafka-configs`: the entities that it works on, such as a topic or a user,
 * and the changes to their settings.
 */
import type { Resource } from '../../tools/admin/configs';
import type { QuotaEntityType } from '../../tools/admin/quotas';
import {
  type Arguments,
  defineFlag,
  defineValue,
  type Option,
  parseSignedInteger,
  UsageError,
} from './arguments';
import { readPropertiesOption } from './properties';

/** The name that stands for the default of all entities of a type. */
export const DEFAULT_ENTITY = '';

/** A value of `--entity-type`. */
export type EntityType = keyof typeof RESOURCE_TYPES | keyof typeof QUOTA_TYPES;

export interface Entity {
  readonly type: EntityType;
  /** A name or `DEFAULT_ENTITY`. Undefined selects every entity of the type. */
  readonly name: string | undefined;
}

interface UncheckedEntity extends Pick<Entity, 'name'> {
  readonly type: string;
}

/** One entity, or a user together with a client id. */
export type Entities = readonly [Entity, ...Entity[]];

/** The new values by key. Null deletes a setting, quota or password. */
export type ConfigChanges = ReadonlyMap<string, string | null>;

/** The entity types that have settings, with their names in the admin client. */
export const RESOURCE_TYPES = {
  topics: 'topic',
  brokers: 'broker',
  'broker-loggers': 'broker-logger',
  'client-metrics': 'client-metrics',
  groups: 'group',
} as const satisfies Record<string, Resource['type']>;

/** The entity types that have quotas, with their names in the admin client. */
export const QUOTA_TYPES = {
  users: 'user',
  clients: 'client-id',
  ips: 'ip',
} as const satisfies Record<string, QuotaEntityType>;

const ENTITY_TYPES = [...Object.keys(RESOURCE_TYPES), ...Object.keys(QUOTA_TYPES)].sort();
const TYPES_WITH_DEFAULTS = ['brokers', ...Object.keys(QUOTA_TYPES)].sort();

const VALID_KEY = /^[\w$.-]+$/;
const UP_TO_CLOSING_BRACKET = /[^[\]]*\]/;
const BRACKETS = /[[\]]/g;

export function hasSettings(type: string): type is keyof typeof RESOURCE_TYPES {
  return Object.hasOwn(RESOURCE_TYPES, type);
}

export function hasQuotas(type: string): type is keyof typeof QUOTA_TYPES {
  return Object.hasOwn(QUOTA_TYPES, type);
}

/** Declares the options that `parseEntities` reads. */
export function defineEntityOptions(): Record<string, Option> {
  const options: Record<string, Option> = {
    'entity-type': defineValue(ENTITY_TYPES.join(', ')),
    'entity-name': defineValue('the name or id'),
    'entity-default': defineFlag('instead of a name: the default of all'),
  };
  for (const type of ENTITY_TYPES) {
    options[toNameOption(type)] = defineValue(`short for --entity-type ${type} --entity-name`);
  }
  for (const type of TYPES_WITH_DEFAULTS) {
    options[toDefaultsOption(type)] = defineFlag(
      `short for --entity-type ${type} --entity-default`,
    );
  }
  return options;
}

/** Returns the entities that the options select. Throws a UsageError for an invalid selection. */
export function parseEntities(args: Arguments): Entities {
  const shortForms = parseShortForms(args);
  if (shortForms.length > 0 && args.hasAny('entity-type', 'entity-name', 'entity-default')) {
    throw new UsageError('use either --entity-type, or short forms such as --topic');
  }

  const entities = shortForms.length > 0 ? shortForms : parseLongForms(args);
  const [firstEntity, ...otherEntities] = entities;
  if (firstEntity === undefined) throw new UsageError('--entity-type is missing');

  const types = entities.map(({ type }) => type).sort();
  const isUserWithClient = types.join(',') === 'clients,users';
  if (entities.length > 1 && !isUserWithClient) {
    throw new UsageError('only the entity types users and clients can be combined');
  }
  return [validateEntity(firstEntity), ...otherEntities.map(validateEntity)];
}

/** Parses options such as `--topic orders` and `--user-defaults`. */
function parseShortForms(args: Arguments): UncheckedEntity[] {
  const entities: UncheckedEntity[] = [];
  for (const type of ENTITY_TYPES) {
    for (const name of args.getAll(toNameOption(type))) entities.push({ type, name });
  }
  for (const type of TYPES_WITH_DEFAULTS) {
    if (args.has(toDefaultsOption(type))) entities.push({ type, name: DEFAULT_ENTITY });
  }
  return entities;
}

/** Pairs the nth `--entity-type` with the nth of all `--entity-name` and `--entity-default`. */
function parseLongForms(args: Arguments): UncheckedEntity[] {
  const explicitNames = [...args.getAll('entity-name')];
  const names: (string | undefined)[] = [];
  for (const option of args.optionOrder) {
    if (option === 'entity-name') names.push(explicitNames.shift());
    else if (option === 'entity-default') names.push(DEFAULT_ENTITY);
  }

  const types = args.getAll('entity-type');
  if (names.length > types.length) throw new UsageError('--entity-type is missing');
  return types.map((type, index) => ({ type, name: names[index] }));
}

function validateEntity({ type, name }: UncheckedEntity): Entity {
  if (!hasSettings(type) && !hasQuotas(type)) {
    throw new UsageError(`--entity-type must be one of ${ENTITY_TYPES.join(', ')}, not ${type}`);
  }
  if (name === DEFAULT_ENTITY && !TYPES_WITH_DEFAULTS.includes(type)) {
    throw new UsageError(`${type} have no default: use --entity-name`);
  }
  if (type === 'broker-loggers' && !name) throw new UsageError(`${type} need --entity-name`);

  // Requests carry the id of a broker as a string, so it is parsed only to reject other names.
  const isNamedByBrokerId = type === 'brokers' || type === 'broker-loggers';
  if (isNamedByBrokerId && name) parseSignedInteger('the id of a broker', name);
  return { type, name };
}

/** Returns the changes for `--alter`. Its UsageErrors quote no values, which can be secret. */
export function parseConfigChanges(args: Arguments): ConfigChanges {
  args.checkExcludes('add-config', ['add-config-file']);
  if (!args.hasAny('add-config', 'add-config-file', 'delete-config')) {
    throw new UsageError('--alter needs --add-config, --add-config-file or --delete-config');
  }

  const additions = new Map([
    ...readPropertiesOption(args, 'add-config-file'),
    ...parseAdditions(args.get('add-config') ?? ''),
  ]);
  const changes = new Map<string, string | null>(additions);
  const deletedKeys = args.getAll('delete-config').flatMap((keys) => keys.split(','));
  for (const key of deletedKeys.map((text) => text.trim())) {
    if (additions.has(key)) throw new UsageError(`${key} cannot be added and deleted at once`);
    changes.set(key, null);
  }
  return changes;
}

/**
 * Parses `key=value,key=[a,b]`. Brackets protect the commas and equals signs of a value. All
 * brackets are removed, so a value that contains one needs `--add-config-file`.
 */
function parseAdditions(text: string): Map<string, string> {
  const additions = new Map<string, string>();
  for (const pair of splitOutsideBrackets(text, ',')) {
    if (pair === '') continue;
    const [key = '', value, ...extraParts] = splitOutsideBrackets(pair, '=');
    if (value === undefined || extraParts.length > 0 || !VALID_KEY.test(key.trim())) {
      throw new UsageError('--add-config needs key=value,… or key=[a,b],…');
    }
    additions.set(key.trim(), value.replace(BRACKETS, '').trim());
  }
  return additions;
}

/** A separator is inside of brackets if the next bracket after it is a closing one. */
function splitOutsideBrackets(text: string, separator: ',' | '='): string[] {
  return text.split(new RegExp(`${separator}(?!${UP_TO_CLOSING_BRACKET.source})`));
}

/** Drops the final "s" of an entity type. As in Kafka, that also yields `client-metric`. */
export function toSingular(type: string): string {
  return type.slice(0, -1);
}

/** Returns the option that names an entity of the type, such as `topic` for `--topic orders`. */
function toNameOption(type: string): string {
  return hasSettings(type) ? RESOURCE_TYPES[type] : toSingular(type);
}

function toDefaultsOption(type: string): string {
  return `${toSingular(type)}-defaults`;
}
