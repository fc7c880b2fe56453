/** AlterClientQuotas: changes the quotas of users, client ids and IP addresses (KIP-546). */
import { normalizedIp } from '../../base/ip-address';
import { inHashMapOrder, tableSize } from '../../base/java-hash-map';
import { MAX_INT32 } from '../../base/limits';
import {
  type QuotaEntityPart,
  quotaEntityHash,
  quotaEntityOf,
  quotaKey,
} from '../../metadata/image/access';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { AlterClientQuotas } from '../../protocol/apis/alter-client-quotas';
import type { ControllerContext, ControllerResult } from '../context';
import { checkRecordCount, isRejected, type Rejected, rejected } from '../rejections';

type Request = RequestOf<typeof AlterClientQuotas>;
type Operation = Request['entries'][number]['ops'][number];
type Entity = readonly QuotaEntityPart[];

interface QuotaType {
  /** Whether the value must be an integer. */
  readonly isInteger: boolean;
  readonly greatest: number;
}

const MAX_INT64 = 2 ** 63;
const USER_AND_CLIENT_QUOTAS: ReadonlyMap<string, QuotaType> = new Map([
  ['producer_byte_rate', { isInteger: true, greatest: MAX_INT64 }],
  ['consumer_byte_rate', { isInteger: true, greatest: MAX_INT64 }],
  ['request_percentage', { isInteger: false, greatest: Number.POSITIVE_INFINITY }],
  ['controller_mutation_rate', { isInteger: false, greatest: Number.POSITIVE_INFINITY }],
]);
const IP_QUOTAS: ReadonlyMap<string, QuotaType> = new Map([
  ['connection_creation_rate', { isInteger: true, greatest: MAX_INT32 }],
]);

export function alterClientQuotas(
  context: ControllerContext,
  request: Request,
): ControllerResult<ResponseDraft<typeof AlterClientQuotas>> {
  const records: MetadataRecord[] = [];
  const results = new Map<string, Rejected & { readonly entity: Entity }>();
  for (const { entity: parts, ops } of request.entries) {
    const entity = quotaEntityOf(
      parts.map(({ entityType, entityName }) => ({ type: entityType, name: entityName })),
    );
    const key = quotaKey(entity);
    const isRepeated = results.has(key) || new Set(ops.map((op) => op.key)).size < ops.length;
    const changes = isRepeated
      ? invalid(`The request repeats the entity ${formatEntity(entity)} or one of its quotas.`)
      : changesOf(context, entity, ops);
    if (!isRejected(changes)) records.push(...changes);
    results.set(key, { entity, ...(isRejected(changes) ? changes : rejected('NONE')) });
  }
  checkRecordCount(records.length);
  const hashOf = ({ entity }: { readonly entity: Entity }) => quotaEntityHash(entity);
  const inOrder = inHashMapOrder([...results.values()], hashOf, tableSize(results.size, 16));
  const entries = inOrder.map(({ entity, ...result }) => ({
    ...result,
    entity: entity.map(({ type, name }) => ({ entityType: type, entityName: name })),
  }));
  return { records: request.validateOnly ? [] : records, response: { entries } };
}

const invalid = (message: string): Rejected => rejected('INVALID_REQUEST', message);

const formatEntity = (entity: Entity): string =>
  entity.map(({ type, name }) => `${type}=${name}`).join(', ');

/** The records that change the quotas of one entity, or the error. */
function changesOf(
  context: ControllerContext,
  entity: Entity,
  ops: readonly Operation[],
): readonly MetadataRecord[] | Rejected {
  const quotas = quotasOf(entity);
  if (isRejected(quotas)) return quotas;
  const current = context.image.quotasByEntity.get(quotaKey(entity))?.limits;
  const records: MetadataRecord[] = [];
  for (const { key, value, remove } of ops) {
    const before = current?.get(key);
    if (remove ? before === undefined : before === value) continue;
    const error = remove ? undefined : valueError(quotas.get(key), key, value);
    if (error !== undefined) return invalid(error);
    records.push(
      metadataRecord('ClientQuotaRecord', 0, {
        entity: entity.map(({ type, name }) => ({ entityType: type, entityName: name })),
        key,
        value: remove ? 0 : value,
        remove,
      }),
    );
  }
  return records;
}

/** The quotas that an entity can have, or the error if there is no such entity. */
function quotasOf(entity: Entity): ReadonlyMap<string, QuotaType> | Rejected {
  if (entity.length === 0) return invalid('The entity is empty. Name a user, client-id or ip.');
  for (const { type, name } of entity) {
    if (type !== 'user' && type !== 'client-id' && type !== 'ip') {
      return invalid(`The entity type '${type}' does not exist. Use user, client-id or ip.`);
    }
    if (name === '') return invalid(`Empty ${type} not supported`);
  }
  const ip = entity.find(({ type }) => type === 'ip');
  if (ip === undefined) return USER_AND_CLIENT_QUOTAS;
  if (entity.length > 1) {
    // Kafka's ClientQuotasRequestTest looks for the words before the colon.
    return invalid('Invalid quota entity combination: set the quota of an ip in its own entity.');
  }
  // Unlike Kafka, this does not resolve the names of hosts.
  if (ip.name !== null && normalizedIp(ip.name) === undefined) {
    return invalid(`${ip.name} is not a valid IP.`);
  }
  return IP_QUOTAS;
}

function valueError(type: QuotaType | undefined, key: string, value: number): string | undefined {
  if (type === undefined) return `Invalid configuration key ${key}`;
  if (value <= 0) return `Quota ${key} must be greater than 0`;
  if (value > type.greatest) return `${key} is ${value}, but its maximum is ${type.greatest}.`;
  if (type.isInteger && value % 1 > 1e-6) return `${key} must be an integer, not ${value}.`;
  return undefined;
}
