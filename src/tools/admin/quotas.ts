/** Lists and changes the quotas of users, client ids and IP addresses (KIP-546, KIP-612). */
import { AlterClientQuotas } from '../../protocol/apis/alter-client-quotas';
import { DescribeClientQuotas } from '../../protocol/apis/describe-client-quotas';
import { type ClusterClient, checkResult } from './cluster-client';

export type QuotaEntityType = 'user' | 'client-id' | 'ip';

/** Who has a quota. Only `user` and `client-id` can be combined. The name null is the default. */
export type QuotaEntity = { readonly [Type in QuotaEntityType]?: string | null };

export interface Quota {
  readonly entity: QuotaEntity;
  /** The limits by name, for example `producer_byte_rate`. */
  readonly values: Readonly<Record<string, number>>;
}

/** Selects entities. The name null matches the default, and an explicit undefined matches all. */
type QuotaFilter = { readonly [Type in QuotaEntityType]?: string | null | undefined };

/** The protocol's codes for how a filter matches a name. */
const MATCH_TYPES = { exact: 0, default: 1, any: 2 };

/**
 * Lists the quotas whose entities match the filter and have exactly its types, in the order of the
 * broker. An empty filter returns all quotas.
 */
export async function listQuotas(
  client: ClusterClient,
  filter: QuotaFilter = {},
): Promise<Quota[]> {
  const components = Object.entries(filter).map(([entityType, name]) => ({
    entityType,
    matchType: toMatchType(name),
    match: name ?? null,
  }));
  const request = { components, strict: components.length > 0 };
  const response = await client.sendToAny(DescribeClientQuotas, request);

  const entries = checkResult(response, 'quotas').entries ?? [];
  return entries.map(({ entity, values }) => ({
    entity: Object.fromEntries(entity.map((part) => [part.entityType, part.entityName])),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

function toMatchType(name: string | null | undefined): number {
  if (name === undefined) return MATCH_TYPES.any;
  if (name === null) return MATCH_TYPES.default;
  return MATCH_TYPES.exact;
}

/** Sets the named quotas of one entity. The value null removes a quota. */
export async function alterQuotas(
  client: ClusterClient,
  entity: QuotaEntity,
  changes: ReadonlyMap<string, number | null>,
): Promise<void> {
  const entry = {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    // The request needs a value even for a removal, where the broker ignores it.
    ops: [...changes].map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  };
  const response = await client.sendToAny(AlterClientQuotas, {
    entries: [entry],
    validateOnly: false,
  });
  checkResult(response.entries[0], 'quotas');
}
