/** Turns the text of a declared rule into ACLs, so that the tests check what the text says. */
import {
  CLUSTER_NAME,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCES,
  WILDCARD,
} from '../../../src/protocol/acl-codes';
import {
  type AclOperation,
  type AclResourceType,
  operationName,
} from '../../../src/security/authorizer/operations';

export interface Permission {
  readonly operation: AclOperation;
  readonly type: AclResourceType;
  /** The permission for any resource of the type satisfies the rule. */
  readonly isForAny: boolean;
}

const TYPES: Readonly<Record<string, AclResourceType>> = {
  cluster: 'cluster',
  group: 'group',
  topic: 'topic',
  'transactional id': 'transactionalId',
  'delegation token': 'delegationToken',
  user: 'user',
  owner: 'user',
};
const ACL_OPERATIONS = Object.keys(OPERATIONS) as AclOperation[];
const RESOURCE = new RegExp(`\\bon [a-z ]*?(${Object.keys(TYPES).join('|')})`);

/**
 * The permissions of which a client needs one. An alternative may omit its operation, as in
 * `CREATE on the cluster or on the topic`, or its resource, as in `ALTER or READ on the topic`.
 */
export function alternativesOf(rule: string): Permission[] {
  const operationIn = (text: string) => /[A-Z_]{4,}/.exec(text)?.[0];
  const resourceIn = (text: string) => RESOURCE.exec(text)?.[1];
  return rule.split(' or ').map((part) => {
    const type = TYPES[resourceIn(part) ?? resourceIn(rule) ?? ''];
    const name = operationIn(part) ?? operationIn(rule);
    const operation = ACL_OPERATIONS.find((it) => operationName(it) === name);
    if (!type || !operation) throw new Error(`'${rule}' names no operation on a resource`);
    return { operation, type, isForAny: part.includes('on any') };
  });
}

/** An ACL for all users, without its host. */
function aclOf(
  permission: keyof typeof PERMISSIONS,
  operation: keyof typeof OPERATIONS,
  type: AclResourceType,
  prefix: string | undefined,
) {
  const pattern =
    prefix === undefined || type === 'cluster' || type === 'delegationToken'
      ? { name: type === 'cluster' ? CLUSTER_NAME : WILDCARD, type: PATTERN_TYPES.literal }
      : { name: type === 'user' ? `User:${prefix}` : prefix, type: PATTERN_TYPES.prefixed };
  return {
    resourceType: RESOURCES[type],
    resourceName: pattern.name,
    resourcePatternType: pattern.type,
    principal: 'User:*',
    operation: OPERATIONS[operation],
    permissionType: PERMISSIONS[permission],
  };
}

export type TestAcl = ReturnType<typeof aclOf>;

/** Allows only these operations, on the open and the secret resources. */
export const only = (permissions: readonly Permission[]): TestAcl[] =>
  permissions.map(({ operation, type }) => aclOf('allow', operation, type, `${type}-`));

/** Allows everything, except these operations on the secret resources. */
export const allExcept = (permissions: readonly Permission[]): TestAcl[] => [
  ...(Object.keys(RESOURCES) as AclResourceType[]).map((type) =>
    aclOf('allow', 'all', type, undefined),
  ),
  ...permissions.map(({ operation, type, isForAny }) =>
    aclOf('deny', operation, type, isForAny ? undefined : `${type}-secret`),
  ),
];
