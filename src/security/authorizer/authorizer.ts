/**
 * Authorizes clients with the rules of Kafka's StandardAuthorizer: super users may do
 * everything; an ACL that denies wins over all that allow; what no ACL allows is denied, except for
 * resources without any ACL if `allow.everyone.if.no.acl.found` is set.
 */

import type { Acl } from '../../metadata/image/access';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Logger } from '../../platform/platform';
import { PATTERN_TYPES, PERMISSIONS, WILDCARD } from '../../protocol/acl-codes';
import { ANONYMOUS, formatPrincipal, type Principal } from '../principal';
import { AclIndex } from './acl-index';
import {
  type AclOperation,
  type AclResourceType,
  operationName,
  type Resource,
} from './operations';

/** The client of a request, as ACLs see it. */
export interface AclClient {
  readonly principal: Principal;
  /** IP address. */
  readonly clientHost: string;
}

export interface Authorizer {
  isAllowed(client: AclClient, operation: AclOperation, resource: Resource): boolean;
  /** Logs that a client was denied something. */
  reportDenied(client: AclClient, operation: AclOperation, resource: Resource): void;
  /** An ACL that forbids this, if there is one. */
  denyingAcl(client: AclClient, operation: AclOperation, resource: Resource): Acl | undefined;
  /** Whether there is any resource of this type with which the client may do this. */
  isAllowedOnAny(client: AclClient, operation: AclOperation, type: AclResourceType): boolean;
}

export interface StandardAuthorizerOptions {
  /** `super.users`, for example `User:admin`. */
  readonly superUsers: ReadonlySet<string>;
  /** `allow.everyone.if.no.acl.found` */
  readonly allowsWithoutAcl: boolean;
  /** The listener for controllers does not authenticate anyone. */
  readonly areNodesAnonymous?: boolean;
  readonly logger: Logger;
}

export class StandardAuthorizer implements Authorizer {
  readonly #index = new AclIndex();
  #hasLoadedAcls = false;

  constructor(private readonly options: StandardAuthorizerOptions) {}

  isAllowed({ principal, clientHost }: AclClient, operation: AclOperation, resource: Resource) {
    const { superUsers, allowsWithoutAcl, areNodesAnonymous } = this.options;
    const user = formatPrincipal(principal);
    if (superUsers.has(user)) return true;
    if (!this.#hasLoadedAcls) {
      // The ACLs are unknown, so allow only what nodes need to elect a controller and load them.
      const isNode = areNodesAnonymous === true && user === formatPrincipal(ANONYMOUS);
      return allowsWithoutAcl && isNode && operation === 'clusterAction';
    }
    const verdict = this.#index.find(user, clientHost, operation, resource);
    return verdict === 'allowed' || (verdict === 'no-acls' && allowsWithoutAcl);
  }

  reportDenied(client: AclClient, operation: AclOperation, { type, name }: Resource): void {
    const { logger } = this.options;
    const user = formatPrincipal(client.principal);
    const needed = operationName(operation);
    const fields = { user, clientHost: client.clientHost, operation: needed, [type]: name };
    const subject = `${user} ${operation} ${type}`;
    if (operation !== 'clusterAction') {
      logger.recurring('warn', 'denied: the user needs an ACL', fields, subject);
      return;
    }
    const event = 'denied: if this user is another node, add it to super.users';
    logger.recurring('warn', event, fields, subject);
  }

  denyingAcl({ principal, clientHost }: AclClient, operation: AclOperation, resource: Resource) {
    return this.#index.denying(formatPrincipal(principal), clientHost, operation, resource);
  }

  isAllowedOnAny(client: AclClient, operation: AclOperation, type: AclResourceType): boolean {
    // Like Kafka, try any name first: this covers super users and resources without ACLs.
    if (this.isAllowed(client, operation, { type, name: 'hardcode' })) return true;
    const user = formatPrincipal(client.principal);
    const allowed: Acl[] = [];
    const deniedNames = new Set<string>();
    const deniedPrefixes = new Set<string>();
    for (const acl of this.#index.ofClient(user, client.clientHost, operation, type)) {
      if (acl.permissionType === PERMISSIONS.allow) allowed.push(acl);
      else if (acl.patternType === PATTERN_TYPES.prefixed) deniedPrefixes.add(acl.resourceName);
      else deniedNames.add(acl.resourceName);
    }
    if (deniedNames.has(WILDCARD)) return false;
    return allowed.some(({ resourceName: name, patternType }) => {
      if (patternType !== PATTERN_TYPES.prefixed) {
        if (name === WILDCARD) return true;
        if (deniedNames.has(name)) return false;
      }
      return !hasPrefixIn(name, deniedPrefixes);
    });
  }

  /** Applies the ACLs that were created or deleted. */
  apply(image: MetadataImage, { before, acls }: Pick<MetadataDelta, 'before' | 'acls'>): void {
    this.#hasLoadedAcls = true;
    for (const id of acls) {
      const old = before.aclsById.get(id);
      if (old !== undefined) this.#index.remove(old);
      const added = image.aclsById.get(id);
      if (added !== undefined) this.#index.add(added);
    }
  }
}

function hasPrefixIn(name: string, prefixes: ReadonlySet<string>): boolean {
  for (let length = 1; length <= name.length && prefixes.size > 0; length += 1) {
    if (prefixes.has(name.slice(0, length))) return true;
  }
  return false;
}
