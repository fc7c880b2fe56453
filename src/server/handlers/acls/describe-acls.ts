/** DescribeAcls 0–3 (KIP-140): the ACLs that match a filter, sorted and grouped by resource. */
import { groupBy } from '../../../base/group-by';
import { matchesFilter } from '../../../metadata/acls/filter';
import type { Acl } from '../../../metadata/image/access';
import type { ResponseDraft } from '../../../protocol/api';
import { DescribeAcls } from '../../../protocol/apis/describe-acls';
import { Errors } from '../../../protocol/errors';
import { serve } from '../../handler';
import { checkAuthorizer, checkCodes } from './acl-requests';

type Resource = ResponseDraft<typeof DescribeAcls>['resources'][number];

export const describeAcls = serve({
  api: DescribeAcls,
  requires: { cluster: 'describe' },
  handle(filter, _context, services) {
    const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter;
    checkCodes([resourceTypeFilter, patternTypeFilter, operation, permissionType]);
    checkAuthorizer(services, 'No Authorizer is configured on the broker');
    const { aclsById } = services.image();
    const acls = [...aclsById.values()].filter((acl) => matchesFilter(acl, filter));
    return { errorCode: Errors.NONE, errorMessage: null, resources: byResource(acls) };
  },
});

function byResource(acls: readonly Acl[]): readonly Resource[] {
  const sorted = acls
    .map((acl) => ({ acl, key: sortKey(acl) }))
    .sort((one, other) => (one.key < other.key ? -1 : 1));
  const resources = groupBy(
    sorted.map(({ acl }) => acl),
    (acl) => `${acl.resourceType}:${acl.patternType}:${acl.resourceName}`,
  );
  return Array.from(resources.values(), (ofResource) => {
    const { resourceType, resourceName, patternType } = ofResource[0] as Acl;
    return { resourceType, resourceName, patternType, acls: ofResource.map(entryOf) };
  });
}

const sortKey = (acl: Acl): string =>
  [
    acl.resourceType,
    acl.resourceName,
    acl.patternType,
    acl.principal,
    acl.host,
    acl.operation,
  ].join('\0');

const entryOf = ({ principal, host, operation, permissionType }: Acl) => ({
  principal,
  host,
  operation,
  permissionType,
});
