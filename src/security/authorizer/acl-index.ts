/**
 * All ACLs, arranged so that a decision only looks at those for the resource and the user. Its cost
 * does not depend on the number of ACLs, but on the number of different lengths of prefixes.
 */

import { matchesHost } from '../../metadata/acls/hosts';
import type { Acl } from '../../metadata/image/access';
import {
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCES,
  WILDCARD,
} from '../../protocol/acl-codes';
import type { AclOperation, AclResourceType, Resource } from './operations';

/** ACLs of this principal apply to everyone. */
const EVERYONE = 'User:*';

/** `no-acls`: there is no ACL for the resource at all, not even for other users. */
export type AclDecision = 'allowed' | 'denied' | 'not-allowed' | 'no-acls';

/** The ACLs of one pattern, by principal. */
type Pattern = Map<string, Set<Acl>>;

class Patterns {
  readonly literal = new Map<string, Pattern>();
  readonly prefixed = new Map<string, Pattern>();
  /** How many prefixes have this length. */
  readonly prefixLengths = new Map<number, number>();

  *matching(name: string): IterableIterator<Pattern> {
    const exact = this.literal.get(name);
    if (exact !== undefined) yield exact;
    const all = name === WILDCARD ? undefined : this.literal.get(WILDCARD);
    if (all !== undefined) yield all;
    for (const length of this.prefixLengths.keys()) {
      if (length > name.length) continue;
      const prefix = this.prefixed.get(name.slice(0, length));
      if (prefix !== undefined) yield prefix;
    }
  }

  countPrefix(length: number, change: 1 | -1): void {
    const count = (this.prefixLengths.get(length) ?? 0) + change;
    if (count === 0) this.prefixLengths.delete(length);
    else this.prefixLengths.set(length, count);
  }
}

export class AclIndex {
  /** By number of the resource type. */
  readonly #types = new Map<number, Patterns>();
  /** By principal. */
  readonly #principals = new Map<string, Set<Acl>>();

  find(user: string, host: string, operation: AclOperation, { type, name }: Resource): AclDecision {
    const patterns = this.#types.get(RESOURCES[type]);
    if (patterns === undefined) return 'no-acls';
    let verdict: AclDecision = 'no-acls';
    for (const pattern of patterns.matching(name)) {
      if (verdict === 'no-acls') verdict = 'not-allowed';
      for (const principal of [user, EVERYONE]) {
        for (const acl of pattern.get(principal) ?? []) {
          if (!matchesOperation(acl, operation) || !matchesHost(host, acl.host)) continue;
          if (acl.permissionType !== PERMISSIONS.allow) return 'denied';
          verdict = 'allowed';
        }
      }
    }
    return verdict;
  }

  /** An ACL that makes `find` return `denied`. */
  denying(user: string, host: string, operation: AclOperation, { type, name }: Resource) {
    const patterns = [...(this.#types.get(RESOURCES[type])?.matching(name) ?? [])];
    return patterns
      .flatMap((pattern) => [...(pattern.get(user) ?? []), ...(pattern.get(EVERYONE) ?? [])])
      .filter((acl) => acl.permissionType !== PERMISSIONS.allow)
      .find((acl) => matchesOperation(acl, operation) && matchesHost(host, acl.host));
  }

  /** The ACLs for resources of this type that apply to the client, in no particular order. */
  *ofClient(user: string, host: string, operation: AclOperation, type: AclResourceType) {
    for (const principal of [user, EVERYONE]) {
      for (const acl of this.#principals.get(principal) ?? []) {
        if (acl.resourceType !== RESOURCES[type] || !matchesHost(host, acl.host)) continue;
        const isIncluded = acl.operation === OPERATIONS.all;
        if (isIncluded || acl.operation === OPERATIONS[operation]) yield acl;
      }
    }
  }

  add(acl: Acl): void {
    const { resourceType, resourceName, principal } = acl;
    const patterns = this.#types.get(resourceType) ?? new Patterns();
    this.#types.set(resourceType, patterns);
    const isPrefixed = acl.patternType === PATTERN_TYPES.prefixed;
    const byName = isPrefixed ? patterns.prefixed : patterns.literal;
    let pattern = byName.get(resourceName);
    if (pattern === undefined) {
      pattern = new Map();
      byName.set(resourceName, pattern);
      if (isPrefixed) patterns.countPrefix(resourceName.length, 1);
    }
    addTo(pattern, principal, acl);
    addTo(this.#principals, principal, acl);
  }

  remove(acl: Acl): void {
    const { resourceType, resourceName, principal } = acl;
    const patterns = this.#types.get(resourceType);
    const isPrefixed = acl.patternType === PATTERN_TYPES.prefixed;
    const byName = isPrefixed ? patterns?.prefixed : patterns?.literal;
    const pattern = byName?.get(resourceName);
    removeFrom(this.#principals, principal, acl);
    if (pattern !== undefined) removeFrom(pattern, principal, acl);
    if (pattern?.size !== 0) return;
    byName?.delete(resourceName);
    if (isPrefixed) patterns?.countPrefix(resourceName.length, -1);
  }
}

function addTo(byPrincipal: Map<string, Set<Acl>>, principal: string, acl: Acl): void {
  byPrincipal.set(principal, (byPrincipal.get(principal) ?? new Set()).add(acl));
}

function removeFrom(byPrincipal: Map<string, Set<Acl>>, principal: string, acl: Acl): void {
  const acls = byPrincipal.get(principal);
  acls?.delete(acl);
  if (acls?.size === 0) byPrincipal.delete(principal);
}

/** Some operations include others, but only where an ACL allows them. */
const INCLUDED_IN: Partial<Record<AclOperation, readonly number[]>> = {
  describe: [OPERATIONS.read, OPERATIONS.write, OPERATIONS.delete, OPERATIONS.alter],
  describeConfigs: [OPERATIONS.alterConfigs],
};

function matchesOperation(acl: Acl, operation: AclOperation): boolean {
  if (acl.operation === OPERATIONS.all || acl.operation === OPERATIONS[operation]) return true;
  if (acl.permissionType !== PERMISSIONS.allow) return false;
  return INCLUDED_IN[operation]?.includes(acl.operation) ?? false;
}
