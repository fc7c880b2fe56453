/** Lists and changes the quotas of users, client ids and IP addresses (KIP-546, KIP-612). */
import { AlterClientQuotas } from '../../protocol/apis/alter-client-quotas';
import { DescribeClientQuotas } from '../../protocol/apis/describe-client-quotas';
import { type ClusterClient, checked } from './cluster-client';

export type QuotaEntityType = 'user' | 'client-id' | 'ip';

/** Who has a quota. Only `user` and `client-id` can be combined. The name null is the default. */
export type QuotaEntity = { readonly [Type in QuotaEntityType]?: string | null };

export interface Quota {
  readonly entity: QuotaEntity;
  /** For example `producer_byte_rate`. */
  readonly values: Readonly<Record<string, number>>;
}

const MATCH_TYPES = { name: 0, default: 1, any: 2 };

/**
 * The quotas whose entities have exactly the types of the filter, in the order of the broker. The
 * name undefined matches all names. An empty filter returns all quotas.
 */
export async function listQuotas(
  client: ClusterClient,
  filter: { readonly [Type in QuotaEntityType]?: string | null | undefined } = {},
): Promise<Quota[]> {
  const components = Object.entries(filter).map(([entityType, name]) => ({
    entityType,
    matchType: MATCH_TYPES[name === undefined ? 'any' : name === null ? 'default' : 'name'],
    match: name ?? null,
  }));
  const request = { components, strict: components.length > 0 };
  const { entries } = checked(await client.toAny(DescribeClientQuotas, request), 'quotas');
  return (entries ?? []).map(({ entity, values }) => ({
    entity: Object.fromEntries(entity.map((one) => [one.entityType, one.entityName])),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

/** The value null removes a quota. */
export async function alterQuotas(
  client: ClusterClient,
  entity: QuotaEntity,
  changes: ReadonlyMap<string, number | null>,
): Promise<void> {
  const entry = {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: [...changes].map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  };
  const response = await client.toAny(AlterClientQuotas, { entries: [entry], validateOnly: false });
  checked(response.entries[0], 'quotas');
}
