/** ACLs, SCRAM credentials, delegation tokens and client quotas. */
import type { Uuid } from '../../base/ids';
import { inHashMapOrder, javaHash } from '../../base/java-hash-map';
import type { UnknownTag } from '../../protocol/schema';

/** The numbers are Kafka's ResourceType, PatternType, AclOperation and AclPermissionType. */
export interface Acl {
  readonly id: Uuid;
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** A SCRAM credential (RFC 5802); `mechanism` is 1 for SCRAM-SHA-256 and 2 for SCRAM-SHA-512. */
export interface ScramCredential {
  readonly user: string;
  readonly mechanism: number;
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** Principals are written as `Type:name`; times are milliseconds since 1970. */
export interface DelegationToken {
  readonly tokenId: string;
  readonly owner: string;
  readonly requester: string;
  readonly renewers: readonly string[];
  readonly issueTimestampMs: bigint;
  readonly maxTimestampMs: bigint;
  readonly expirationTimestampMs: bigint;
  /** Tagged fields of a newer release, written back unchanged. */
  readonly unknownTags?: readonly UnknownTag[];
}

/** Part of the entity that a quota applies to. A null name is the default for its type. */
export interface QuotaEntityPart {
  /** `user`, `client-id` or `ip`. */
  readonly type: string;
  readonly name: string | null;
}

/** The quota limits of one entity, by quota name. */
export interface ClientQuota {
  readonly entity: readonly QuotaEntityPart[];
  readonly limits: ReadonlyMap<string, number>;
}

export const scramKey = (mechanism: number, user: string): string => `${mechanism}:${user}`;

/** Puts the parts of an entity in Kafka's order. If a type repeats, its last part wins. */
export function quotaEntityOf(parts: readonly QuotaEntityPart[]): readonly QuotaEntityPart[] {
  const byType = new Map(parts.map((part) => [part.type, part]));
  return inHashMapOrder([...byType.values()], ({ type }) => javaHash(type));
}

/** Java's `ClientQuotaEntity.hashCode()`, which determines the order of entities in responses. */
export function quotaEntityHash(entity: readonly QuotaEntityPart[]): number {
  const hashes = entity.map(({ type, name }) => javaHash(type) ^ javaHash(name ?? ''));
  return hashes.reduce((sum, hash) => (sum + hash) | 0, 31);
}

/** A key that does not depend on the order of the entity's parts. */
export function quotaKey(entity: readonly QuotaEntityPart[]): string {
  const parts = entity.map((part) => [part.type, part.name] as const);
  parts.sort((a, b) => (a[0] < b[0] ? -1 : a[0] > b[0] ? 1 : 0));
  return JSON.stringify(parts);
}

/** The entity of a `quotaKey`. */
export const quotaEntityOfKey = (key: string): readonly QuotaEntityPart[] =>
  (JSON.parse(key) as readonly [string, string | null][]).map(([type, name]) => ({ type, name }));
