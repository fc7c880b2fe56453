/** Which ACLs protect settings: those of the topic or group, and otherwise those of the cluster. */
import { type ResourceType, resourceTypeOf } from '../../../metadata/image/config-resources';
import { type AclOperation, CLUSTER, type Resource } from '../../../security/authorizer/operations';
import { ACL_ERRORS } from '../../acl-errors';
import type { Session } from '../../session';

interface RequestedResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

const protectedBy = (type: ResourceType, name: string): Resource =>
  type === 'topic' || type === 'group' ? { type, name } : CLUSTER;

/** The error for a resource whose settings the client may not use in this way. */
export function configAclError(
  operation: AclOperation,
  { resourceType, resourceName }: RequestedResource,
  session: Session,
) {
  const type = resourceTypeOf(resourceType);
  if (type === undefined) return undefined;
  const resource = protectedBy(type, resourceName);
  if (session.isAllowed(operation, resource)) return undefined;
  return type === 'topic' || type === 'group' ? ACL_ERRORS[type] : ACL_ERRORS.cluster;
}
