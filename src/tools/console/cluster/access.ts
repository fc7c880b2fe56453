/** The endpoints for what clients may do: ACLs and quotas. */
import { eachInTurns, type StepClock, sortInTurns } from '../../../base/steps';
import { OPERATIONS, PERMISSIONS, RESOURCES } from '../../../protocol/acl-codes';
import { ApiError, Errors } from '../../../protocol/errors';
import {
  type Acl,
  createAcls,
  deleteAcls,
  listAcls,
  listSupportedOperations,
} from '../../admin/acls';
import {
  alterQuotas,
  listQuotas,
  type QuotaEntity,
  type QuotaEntityType,
} from '../../admin/quotas';
import {
  type Body,
  createArgumentError,
  readEnum,
  readObject,
  readOptional,
  readString,
  SAFE_STRING_LENGTH,
} from '../arguments';
import { defineAction, defineRead } from '../endpoint';

const MAX_ROWS = 500;
const ENTITY_TYPES: readonly QuotaEntityType[] = ['user', 'client-id', 'ip'];

/**
 * Lists the ACLs that match `filter`, and the `operations` that each type of resource supports.
 * Responds with null if the cluster has no authorizer.
 */
export const acls = defineRead('/cluster/acls', async ({ client }, { query }) => {
  try {
    const rows = await listAcls(client);
    const matches = await filterRows(client.platform.clock, rows, query, Object.values);
    const operations = listKeys(RESOURCES).map((type) => ({
      type,
      names: listSupportedOperations(type),
    }));
    return { ...matches, operations };
  } catch (error) {
    if (error instanceof ApiError && error.code === Errors.SECURITY_DISABLED) return null;
    throw error;
  }
});

function readAcl(body: Body): Acl {
  return {
    resourceType: readEnum(body, 'resourceType', listKeys(RESOURCES)),
    name: readString(body, 'name', SAFE_STRING_LENGTH),
    patternType: readEnum(body, 'patternType', ['literal', 'prefixed']),
    principal: readString(body, 'principal', SAFE_STRING_LENGTH),
    host: readString(body, 'host', SAFE_STRING_LENGTH),
    operation: readEnum(body, 'operation', listKeys(OPERATIONS)),
    permission: readEnum(body, 'permission', listKeys(PERMISSIONS)),
  };
}

/** Creates the ACL that the body describes. */
export const aclCreation = defineAction('/cluster/acls/create', async ({ client }, body) => {
  await createAcls(client, [readAcl(body)]);
  return null;
});

/** Deletes the ACL that the body describes. All fields are required, so at most one matches. */
export const aclDeletion = defineAction('/cluster/acls/delete', async ({ client }, body) => {
  const deletedAcls = await deleteAcls(client, [readAcl(body)]);
  return { deleted: deletedAcls.length };
});

/** Lists the quotas that match `filter`, with one row for each value of each entity. */
export const quotas = defineRead('/cluster/quotas', async ({ client }, { query }) => {
  const { clock } = client.platform;
  const entries = await listQuotas(client);
  const rowsPerEntity = await eachInTurns(clock, entries, ({ entity, values }) =>
    Object.entries(values).map(([name, value]) => ({
      /** Identifies the row, and determines its place in the list. */
      key: JSON.stringify([entity, name]),
      entity,
      name,
      value,
    })),
  );
  const rows = await sortInTurns(clock, rowsPerEntity.flat(), (a, b) => (a.key < b.key ? -1 : 1));
  return filterRows(clock, rows, query, ({ entity, name }) => [...Object.values(entity), name]);
});

/** Sets the quota `name` of `entity` to `value`, or removes it if `value` is null. */
export const quotaChange = defineAction('/cluster/quotas/set', async ({ client }, body) => {
  const entity = readQuotaEntity(body);
  const { value } = body;
  if (value !== null && typeof value !== 'number') {
    throw createArgumentError('value', 'a number or null');
  }
  const name = readString(body, 'name', SAFE_STRING_LENGTH);
  await alterQuotas(client, entity, new Map([[name, value]]));
  return null;
});

/** Reads an entity such as `{"user": "alice"}`. The name null stands for the default entity. */
function readQuotaEntity(body: Body): QuotaEntity {
  const fields = readObject(body, 'entity');
  const entity: Partial<Record<QuotaEntityType, string | null>> = {};
  for (const key of Object.keys(fields)) {
    // Wrapping the key makes an error name the argument `entity`.
    const type = readEnum({ entity: key }, 'entity', ENTITY_TYPES);
    entity[type] = readOptional(fields, type, readString, SAFE_STRING_LENGTH) ?? null;
  }
  return entity;
}

/**
 * Finds the rows in which a field contains the argument `filter`, ignoring case. `total` counts all
 * matches, and `listed` has the first `MAX_ROWS` of them.
 */
async function filterRows<Row>(
  clock: StepClock,
  rows: readonly Row[],
  query: URLSearchParams,
  getFields: (row: Row) => unknown[],
): Promise<{ total: number; listed: Row[] }> {
  const filter = readOptional(query, 'filter', readString)?.toLowerCase() ?? '';
  const matches: Row[] = [];
  await eachInTurns(clock, rows, (row) => {
    const text = getFields(row).join('\n').toLowerCase();
    if (text.includes(filter)) matches.push(row);
  });
  return { total: matches.length, listed: matches.slice(0, MAX_ROWS) };
}

/** Like `Object.keys`, but keeps the type of the keys, which is safe for constant tables. */
function listKeys<Key extends string>(table: Record<Key, unknown>): Key[] {
  return Object.keys(table) as Key[];
}
