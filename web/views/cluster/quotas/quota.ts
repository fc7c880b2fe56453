/** The kinds of client quotas, and how the Quotas tab writes one as a sentence or a command. */
import type { QuotaEntity } from '../../../../src/tools/admin/quotas';
import { escapeInvisible, formatBytes, formatNumber, shellCommand } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';

/** One limit for one entity. */
export interface Quota {
  /** Whom the quota applies to: a user, a client id, both together, or an IP address. */
  readonly entity: QuotaEntity;
  /** Kafka's name for the quota, such as `producer_byte_rate`. */
  readonly name: string;
  /** The limit on each broker, in the unit that `QUOTA_UNITS` gives. */
  readonly value: number;
}

/** What a quota can apply to, as Kafka's protocol spells it. */
export type EntityType = keyof QuotaEntity;

/** One part of an entity, for example the user of a quota for a user and a client id. */
export interface EntityPart {
  readonly type: EntityType;
  /** Null stands for the default, which applies to every name without its own quota. */
  readonly name: string | null;
}

/** The words that the page uses for the entity types. */
export const ENTITY_TYPE_LABELS: Readonly<Record<EntityType, string>> = {
  'client-id': 'client id',
  user: 'user',
  ip: 'IP address',
};

/** The values of the option `--entity-type` of kafka-configs.sh. */
const SCRIPT_ENTITY_TYPES: Record<EntityType, string> = {
  'client-id': 'clients',
  user: 'users',
  ip: 'ips',
};

const BYTES_PER_SECOND = 'bytes per second';

/** The unit of each quota, by Kafka's name for the quota. */
export const QUOTA_UNITS: Readonly<Record<string, string>> = {
  producer_byte_rate: BYTES_PER_SECOND,
  consumer_byte_rate: BYTES_PER_SECOND,
  request_percentage: '% of a thread',
  controller_mutation_rate: 'partitions per second',
  connection_creation_rate: 'connections per second',
};

/** The only quota that exists for IP addresses. It exists for no other entity type (KIP-612). */
const IP_QUOTA_NAME = 'connection_creation_rate';

/** Returns the names of the quotas that exist for an entity type. There is at least one. */
export function listQuotaNames(entityType: EntityType): string[] {
  if (entityType === 'ip') return [IP_QUOTA_NAME];
  return Object.keys(QUOTA_UNITS).filter((name) => name !== IP_QUOTA_NAME);
}

/** Splits an entity, whose keys are entity types, into its parts. */
export function listEntityParts(entity: QuotaEntity): EntityPart[] {
  // `Object.entries` widens the type of the keys to string.
  return Object.entries(entity).map(([type, name]) => ({ type: type as EntityType, name }));
}

/** Formats the limit with its unit, for example `1 MiB/s`. An unknown quota gets no unit. */
export function formatLimit({ name, value }: Quota): string {
  const unit = QUOTA_UNITS[name] ?? '';
  if (unit === BYTES_PER_SECOND) return `${formatBytes(value)}/s`;
  return `${formatNumber(value)} ${unit}`;
}

/** Describes a quota in one sentence, with invisible characters escaped. */
export function describeQuota(quota: Quota): string {
  const entity = listEntityParts(quota.entity).map(describeEntityPart).join(' with ');
  return escapeInvisible(
    `Limits ${quota.name} of ${entity} to ${formatLimit(quota)} on each broker.`,
  );
}

function describeEntityPart({ type, name }: EntityPart): string {
  const label = ENTITY_TYPE_LABELS[type];
  return name === null ? `each ${label} without its own quota` : `the ${label} ${name}`;
}

/** Builds the kafka-configs.sh command that sets the quota. */
export function buildSetCommand({ entity, name, value }: Quota): string {
  return buildAlterCommand(entity, ['--add-config', `${name}=${value}`]);
}

/** Builds the kafka-configs.sh command that removes the quota. */
export function buildRemoveCommand({ entity, name }: Quota): string {
  return buildAlterCommand(entity, ['--delete-config', name]);
}

function buildAlterCommand(entity: QuotaEntity, changeArgs: readonly string[]): string {
  const words = ['kafka-configs.sh', '--bootstrap-server', getServerInfo().bootstrapServers];
  words.push('--alter', ...changeArgs);
  for (const { type, name } of listEntityParts(entity)) {
    words.push('--entity-type', SCRIPT_ENTITY_TYPES[type]);
    if (name === null) words.push('--entity-default');
    else words.push('--entity-name', name);
  }
  return shellCommand(words);
}
