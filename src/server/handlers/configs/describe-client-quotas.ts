/** DescribeClientQuotas: the quotas of users, client ids and IP addresses (KIP-546). */
import { inHashMapOrder, javaHash, tableSize } from '../../../base/java-hash-map';
import {
  type ClientQuota,
  type QuotaEntityPart,
  quotaEntityHash,
  quotaEntityOf,
} from '../../../metadata/image/access';
import type { RequestOf } from '../../../protocol/api';
import { DescribeClientQuotas } from '../../../protocol/apis/describe-client-quotas';
import { ApiError, Errors } from '../../../protocol/errors';
import { serve } from '../../handler';

type Component = RequestOf<typeof DescribeClientQuotas>['components'][number];

/** Values of `matchType`: an entity by name, the default entity of a type, or any of the type. */
const EXACT = 0;
const ANY = 2;
const MATCH_TYPES = ['MATCH_TYPE_EXACT', 'MATCH_TYPE_DEFAULT', 'MATCH_TYPE_SPECIFIED'];

export const describeClientQuotas = serve({
  api: DescribeClientQuotas,
  requires: { cluster: 'describeConfigs' },
  handle({ components, strict }, _context, services) {
    validate(components);
    const matching = [...services.image().quotasByEntity.values()].filter(
      ({ entity }) =>
        components.every((component) => entity.some((part) => matches(part, component))) &&
        (!strict || entity.length === components.length),
    );
    // Kafka copies the quotas that match a filter to a larger table.
    const buckets = tableSize(matching.length + (components.length === 0 ? 0 : 1));
    const quotas = inHashMapOrder(matching, ({ entity }) => quotaEntityHash(entity), buckets);
    return { errorCode: Errors.NONE, errorMessage: null, entries: quotas.map(entryOf) };
  },
});

const matches = ({ type, name }: QuotaEntityPart, component: Component): boolean =>
  type === component.entityType && (component.matchType === ANY || name === component.match);

function entryOf({ entity, limits }: ClientQuota) {
  return {
    entity: quotaEntityOf(entity).map(({ type, name }) => ({ entityType: type, entityName: name })),
    values: inHashMapOrder([...limits], ([key]) => javaHash(key)).map(([key, value]) => ({
      key,
      value,
    })),
  };
}

function validate(components: readonly Component[]): void {
  const types = new Set<string>();
  for (const { entityType, matchType, match } of components) {
    if (entityType === '') invalid('Invalid empty entity type.');
    if (types.has(entityType)) {
      invalid(`The filter has two components of type ${entityType}: keep one.`);
    }
    if (entityType !== 'user' && entityType !== 'client-id' && entityType !== 'ip') {
      throw new ApiError(Errors.UNSUPPORTED_VERSION, `Unsupported entity type ${entityType}`);
    }
    const name = MATCH_TYPES[matchType];
    if (name === undefined) invalid(`Unknown match type ${matchType}`);
    if (matchType === EXACT && match === null) {
      invalid(`${name} needs the name of an entity in match.`);
    }
    if (matchType !== EXACT && match !== null) {
      invalid(`${name} takes no name: set match to null, or use MATCH_TYPE_EXACT.`);
    }
    types.add(entityType);
  }
  if (types.has('ip') && types.size > 1) {
    // Kafka's ClientQuotasRequestTest compares the part before the colon.
    invalid(
      'Invalid entity filter component combination: ask for ip quotas in a separate request.',
    );
  }
}

function invalid(message: string): never {
  throw new ApiError(Errors.INVALID_REQUEST, message);
}
