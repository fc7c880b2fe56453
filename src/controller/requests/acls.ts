/** CreateAcls and DeleteAcls: access control lists (KIP-140, KIP-290). */
import { groupBy } from '../../base/group-by';
import { matchesFilter } from '../../metadata/acls/filter';
import { ANY_HOST, parseNetwork } from '../../metadata/acls/hosts';
import { supports } from '../../metadata/features';
import type { Acl } from '../../metadata/image/access';
import { aclRecord } from '../../metadata/records/conversion';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import {
  ANY,
  CLUSTER_NAME,
  isKnownCode,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCES,
} from '../../protocol/acl-codes';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { CreateAcls } from '../../protocol/apis/create-acls';
import type { DeleteAcls } from '../../protocol/apis/delete-acls';
import type { ControllerContext, ControllerEnv, ControllerResult } from '../context';
import { checkRecordCount, type Rejected, reject, rejected } from '../rejections';

type Creation = RequestOf<typeof CreateAcls>['creations'][number];
type Filter = RequestOf<typeof DeleteAcls>['filters'][number];
type AclContent = Omit<Acl, 'id'>;

/** The maximum number of ACLs that a request can delete. */
const MAX_DELETED = 10_000;
/** How often one request may compare a filter with an ACL. */
const MAX_COMPARISONS = 2_000_000;
/** The response lists an ACL once for each filter that matches it. */
const MAX_LISTED = 2 * MAX_DELETED;

/** An ACL that already exists is skipped without an error. */
export function createAcls(
  { image, metadataVersion }: ControllerContext,
  { creations }: RequestOf<typeof CreateAcls>,
  { random }: ControllerEnv,
): ControllerResult<ResponseDraft<typeof CreateAcls>> {
  const results: Rejected[] = [];
  const created = new Map<string, AclContent>();
  for (const creation of creations) {
    const error = errorIn(creation, metadataVersion);
    results.push(error ?? rejected('NONE'));
    if (error !== undefined) continue;
    const { resourcePatternType: patternType, ...rest } = creation;
    const acl = { ...rest, patternType };
    created.set(keyOf(acl), acl);
  }
  const names = new Set(Array.from(created.values(), ({ resourceName }) => resourceName));
  for (const existing of image.aclsById.values()) {
    if (names.has(existing.resourceName)) created.delete(keyOf(existing));
  }
  checkRecordCount(created.size);
  const records = Array.from(created.values(), (acl) => aclRecord({ ...acl, id: random.uuid() }));
  return { records, response: { results } };
}

const keyOf = (acl: AclContent): string =>
  JSON.stringify([
    acl.resourceType,
    acl.resourceName,
    acl.patternType,
    acl.principal,
    acl.host,
    acl.operation,
    acl.permissionType,
  ]);

function errorIn(creation: Creation, metadataVersion: number): Rejected | undefined {
  const message = problemWith(creation);
  if (message !== undefined) return rejected('INVALID_REQUEST', message);
  const { host } = creation;
  if (host === ANY_HOST || !host.includes('/')) return undefined;
  if (!supports.cidrAcls(metadataVersion)) {
    const version = 'To use a network as the host, upgrade metadata.version to 4.4-IV1 or later.';
    return rejected('UNSUPPORTED_VERSION', version);
  }
  if (parseNetwork(host) !== undefined) return undefined;
  return rejected('INVALID_REQUEST', `Invalid CIDR notation '${host}'`);
}

function problemWith(creation: Creation): string | undefined {
  const { resourceType, resourceName, resourcePatternType, operation, permissionType } = creation;
  if (resourceType === RESOURCES.cluster && resourceName !== CLUSTER_NAME) {
    return `An ACL for the cluster needs the resource name ${CLUSTER_NAME}, not '${resourceName}'.`;
  }
  if (resourceName === '') return 'Invalid empty resource name';
  if (!isKnownCode(RESOURCES, resourceType)) return `Invalid resourceType ${resourceType}`;
  const isPattern =
    resourcePatternType === PATTERN_TYPES.literal || resourcePatternType === PATTERN_TYPES.prefixed;
  if (!isPattern) return `Invalid patternType ${resourcePatternType}`;
  if (!isKnownCode(OPERATIONS, operation)) return `Invalid operation ${operation}`;
  if (!isKnownCode(PERMISSIONS, permissionType)) return `Invalid permissionType ${permissionType}`;
  if (!creation.principal.includes(':')) {
    return `The principal '${creation.principal}' has no type. Write it like User:alice.`;
  }
  return creation.host === '' ? 'The host is empty. Use * for any host.' : undefined;
}

export function deleteAcls(
  { image }: ControllerContext,
  { filters }: RequestOf<typeof DeleteAcls>,
): ControllerResult<ResponseDraft<typeof DeleteAcls>> {
  const deletedIds = new Set<string>();
  const candidatesOf = aclCandidates([...image.aclsById.values()]);
  let comparisons = 0;
  let listed = 0;
  const filterResults = filters.map((filter) => {
    const message = problemWithFilter(filter);
    if (message !== undefined) {
      return { ...rejected('INVALID_REQUEST', message), matchingAcls: [] };
    }
    const candidates = candidatesOf(filter);
    comparisons += candidates.length;
    if (comparisons > MAX_COMPARISONS || listed > MAX_LISTED) {
      reject(
        'INVALID_REQUEST',
        'The filters are too expensive to evaluate. Send fewer filters per request.',
      );
    }
    const matching = candidates.filter((acl) => matchesFilter(acl, filter));
    listed += matching.length;
    for (const { id } of matching) deletedIds.add(id);
    if (deletedIds.size > MAX_DELETED) {
      const tooMany = `The filters match over ${MAX_DELETED} ACLs. Delete fewer per request.`;
      reject('INVALID_REQUEST', tooMany);
    }
    const matchingAcls = matching.map(({ id: _id, unknownTags: _tags, ...acl }) => ({
      ...rejected('NONE'),
      ...acl,
    }));
    return { ...rejected('NONE'), matchingAcls };
  });
  const records: readonly MetadataRecord[] = Array.from(deletedIds, (id) =>
    metadataRecord('RemoveAccessControlEntryRecord', 0, { id }),
  );
  return { records, response: { filterResults } };
}

/** Tools delete many ACLs with one filter for each, so such a filter must not visit all ACLs. */
function aclCandidates(acls: readonly Acl[]): (filter: Filter) => readonly Acl[] {
  const byName = groupBy(acls, ({ resourceName }) => resourceName);
  return ({ resourceNameFilter: name, patternTypeFilter }) =>
    name === null || patternTypeFilter === PATTERN_TYPES.match ? acls : (byName.get(name) ?? []);
}

function problemWithFilter(filter: Filter): string | undefined {
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter;
  const isKnown = (table: Readonly<Record<string, number>>, code: number) =>
    code === ANY || isKnownCode(table, code);
  if (!isKnown(RESOURCES, resourceTypeFilter) || !isKnown(PATTERN_TYPES, patternTypeFilter)) {
    return 'Unknown patternFilter.';
  }
  if (!isKnown(OPERATIONS, operation) || !isKnown(PERMISSIONS, permissionType)) {
    return 'Unknown entryFilter.';
  }
  return undefined;
}
