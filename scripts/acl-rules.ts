/** The ACL rules that handlers declare. The documentation lists them, and each needs a test. */

import type { ErrorName } from '../src/protocol/errors';
import { type AclOperation, operationName } from '../src/security/authorizer/operations';
import type { AnyHandler } from '../src/server/handler';

/** Each rule, for example `READ on the group`, with what happens to a client without that ACL. */
export function aclRulesOf({ requires = {}, checks }: AnyHandler): Record<string, string> {
  const { cluster, transactionalId, group } = requires;
  const rule = (operation: AclOperation | undefined, resource: string, error: ErrorName) =>
    operation === undefined ? {} : { [`${operationName(operation)} on ${resource}`]: error };
  return {
    ...rule(cluster, 'the cluster', 'CLUSTER_AUTHORIZATION_FAILED'),
    ...rule(transactionalId, 'the transactional id', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'),
    ...rule(group, 'the group', 'GROUP_AUTHORIZATION_FAILED'),
    ...checks,
  };
}
