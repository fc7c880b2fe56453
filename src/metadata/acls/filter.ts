/** Filters that find ACLs, as in DescribeAcls and DeleteAcls. */

import { ANY, PATTERN_TYPES, WILDCARD } from '../../protocol/acl-codes';
import type { Acl } from '../image/access';

/** Null matches all names, principals or hosts. */
export interface AclFilter {
  readonly resourceTypeFilter: number;
  readonly resourceNameFilter: string | null;
  readonly patternTypeFilter: number;
  readonly principalFilter: string | null;
  readonly hostFilter: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

export function matchesFilter(acl: Acl, filter: AclFilter): boolean {
  return (
    isCode(filter.resourceTypeFilter, acl.resourceType) &&
    matchesPattern(acl, filter) &&
    matchesString(filter.principalFilter, acl.principal) &&
    matchesString(filter.hostFilter, acl.host) &&
    isCode(filter.operation, acl.operation) &&
    isCode(filter.permissionType, acl.permissionType)
  );
}

const isCode = (filter: number, code: number): boolean => filter === ANY || filter === code;
const matchesString = (filter: string | null, text: string): boolean =>
  filter === null || filter === text;

function matchesPattern({ patternType, resourceName }: Acl, filter: AclFilter): boolean {
  const { patternTypeFilter, resourceNameFilter: name } = filter;
  if (patternTypeFilter !== PATTERN_TYPES.match) {
    return isCode(patternTypeFilter, patternType) && matchesString(name, resourceName);
  }
  if (name === null || name === resourceName) return true;
  return patternType === PATTERN_TYPES.prefixed
    ? name.startsWith(resourceName)
    : resourceName === WILDCARD;
}
