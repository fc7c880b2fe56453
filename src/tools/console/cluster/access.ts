/** The endpoints for what clients may do: ACLs and quotas. */
import { eachInTurns, sortInTurns } from '../../../base/steps';
import { OPERATIONS, PERMISSIONS, RESOURCES } from '../../../protocol/acl-codes';
import { ApiError, Errors } from '../../../protocol/errors';
import { type Acl, createAcls, deleteAcls, listAcls, operationsOf } from '../../admin/acls';
import type { ClusterClient } from '../../admin/cluster-client';
import { alterQuotas, listQuotas, type QuotaEntity } from '../../admin/quotas';
import { type Body, invalidArgument, object, oneOf, optional, string } from '../arguments';
import { action, read } from '../endpoint';

const MAX_LISTED = 500;
/** Any string of this length fits into a Kafka protocol string. */
const MAX_NAME = 10_000;
const keysOf = <Key extends string>(table: Record<Key, unknown>) => Object.keys(table) as Key[];

/** The rows in which a field contains `filter`, ignoring case. */
async function matching<Row>(
  { platform }: ClusterClient,
  rows: readonly Row[],
  query: URLSearchParams,
  of: (row: Row) => unknown[],
) {
  const filter = optional(query, 'filter', string)?.toLowerCase() ?? '';
  const isMatch = await eachInTurns(platform.clock, rows, (row) =>
    of(row).join('\n').toLowerCase().includes(filter),
  );
  const found = rows.filter((_, at) => isMatch[at]);
  return { total: found.length, listed: found.slice(0, MAX_LISTED) };
}

/** Null if the cluster has no authorizer. `operations` has those that exist for each resource. */
export const acls = read('/cluster/acls', async ({ client }, { query }) => {
  try {
    const operations = keysOf(RESOURCES).map((type) => ({ type, names: operationsOf(type) }));
    return {
      ...(await matching(client, await listAcls(client), query, Object.values)),
      operations,
    };
  } catch (error) {
    if (error instanceof ApiError && error.code === Errors.SECURITY_DISABLED) return null;
    throw error;
  }
});

function aclOf(body: Body): Acl {
  return {
    resourceType: oneOf(body, 'resourceType', keysOf(RESOURCES)),
    name: string(body, 'name', MAX_NAME),
    patternType: oneOf(body, 'patternType', ['literal', 'prefixed']),
    principal: string(body, 'principal', MAX_NAME),
    host: string(body, 'host', MAX_NAME),
    operation: oneOf(body, 'operation', keysOf(OPERATIONS)),
    permission: oneOf(body, 'permission', keysOf(PERMISSIONS)),
  };
}

export const createAcl = action('/cluster/acls/create', async ({ client }, body) => {
  await createAcls(client, [aclOf(body)]);
  return null;
});

/** All fields must be given, so it deletes one ACL at most. */
export const deleteAcl = action('/cluster/acls/delete', async ({ client }, body) => ({
  deleted: (await deleteAcls(client, [aclOf(body)])).length,
}));

/** One row for each value of each entity. */
export const quotas = read('/cluster/quotas', async ({ client }, { query }) => {
  const { clock } = client.platform;
  const rows = await eachInTurns(clock, await listQuotas(client), ({ entity, values }) =>
    Object.entries(values).map(([name, value]) => {
      return { key: JSON.stringify([entity, name]), entity, name, value };
    }),
  );
  const sorted = await sortInTurns(clock, rows.flat(), (one, other) =>
    one.key < other.key ? -1 : 1,
  );
  return matching(client, sorted, query, ({ entity, name }) => [...Object.values(entity), name]);
});

/** In `entity`, the name null is the default. The `value` null removes the quota. */
export const setQuota = action('/cluster/quotas/set', async ({ client }, body) => {
  const given = object(body, 'entity');
  const entity: QuotaEntity = Object.fromEntries(
    Object.keys(given).map((type) => [
      oneOf({ entity: type }, 'entity', ['user', 'client-id', 'ip']),
      optional(given, type, string, MAX_NAME) ?? null,
    ]),
  );
  const { value } = body;
  if (value !== null && typeof value !== 'number')
    throw invalidArgument('value', 'a number or null');
  await alterQuotas(client, entity, new Map([[string(body, 'name', MAX_NAME), value]]));
  return null;
});
