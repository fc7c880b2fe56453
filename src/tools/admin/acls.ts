/** Lists, creates and deletes ACLs (KIP-140, KIP-290). */
import { eachInTurns, sortInTurns } from '../../base/steps';
import { ChannelError } from '../../client/channel';
import { ANY, OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../protocol/acl-codes';
import { CreateAcls } from '../../protocol/apis/create-acls';
import { DeleteAcls } from '../../protocol/apis/delete-acls';
import { DescribeAcls } from '../../protocol/apis/describe-acls';
import { SUPPORTED_OPERATIONS } from '../../security/authorizer/operations';
import { type ClusterClient, checkResult } from './cluster-client';

export type ResourceType = keyof typeof RESOURCES;
export type Operation = keyof typeof OPERATIONS;

/** Allows or denies one operation on the matching resources, for a principal on a host. */
export interface Acl {
  readonly resourceType: ResourceType;
  /** The literal name `*` means all. The cluster is called `kafka-cluster`. */
  readonly name: string;
  readonly patternType: 'literal' | 'prefixed';
  /** For example `User:alice`. `User:*` means all. */
  readonly principal: string;
  /** An IP address, or `*` for all. */
  readonly host: string;
  readonly operation: Operation;
  readonly permission: keyof typeof PERMISSIONS;
}

/**
 * A missing field matches everything. The pattern type `match` finds all ACLs that apply to `name`,
 * including prefixes and wildcards.
 */
export type AclFilter = {
  readonly [Field in Exclude<keyof Acl, 'patternType'>]?: Acl[Field] | undefined;
} & { readonly patternType?: keyof typeof PATTERN_TYPES | undefined };

/** The operations that producers and consumers need, by resource type. */
export const ROLES: Readonly<
  Record<'producer' | 'consumer', Partial<Record<ResourceType, readonly Operation[]>>>
> = {
  producer: { topic: ['write', 'describe', 'create'], transactionalId: ['write', 'describe'] },
  consumer: { topic: ['read', 'describe'], group: ['read'] },
};

/** The other pattern types occur only in filters. */
const STORED_PATTERN_TYPES = { literal: PATTERN_TYPES.literal, prefixed: PATTERN_TYPES.prefixed };

/** An ACL as responses carry it, with codes instead of names. */
interface EncodedAcl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** Lists the operations that have an effect on a resource type. Brokers accept the others too. */
export function listSupportedOperations(type: ResourceType): Operation[] {
  return [...SUPPORTED_OPERATIONS[type], 'all'];
}

/**
 * Lists the ACLs that match one of the filters, sorted by resource and principal. Rejects with
 * SECURITY_DISABLED if the cluster has no authorizer.
 */
export async function listAcls(
  client: ClusterClient,
  filters: readonly AclFilter[] = [{}],
): Promise<Acl[]> {
  const responses = await Promise.all(
    filters.map((filter) => client.sendToAny(DescribeAcls, encodeFilter(filter))),
  );
  const resources = responses.flatMap((response) => checkResult(response, 'ACLs').resources);

  // Decoding lazily spreads the work for a long list over several turns of the event loop.
  function* decodeAcls(): Generator<Acl> {
    for (const resource of resources) {
      for (const entry of resource.acls) yield decodeAcl({ ...resource, ...entry });
    }
  }
  return sortDistinct(client, decodeAcls());
}

/** Creates the ACLs that do not exist yet. After a rejection, some may have been created. */
export async function createAcls(client: ClusterClient, acls: readonly Acl[]): Promise<void> {
  const creations = acls.map((acl) => ({
    resourceType: RESOURCES[acl.resourceType],
    resourceName: acl.name,
    resourcePatternType: PATTERN_TYPES[acl.patternType],
    principal: acl.principal,
    host: acl.host,
    operation: OPERATIONS[acl.operation],
    permissionType: PERMISSIONS[acl.permission],
  }));
  const { results } = await client.sendToAny(CreateAcls, { creations });
  for (const result of results) checkResult(result, 'ACLs');
}

/** Deletes the ACLs that match one of the filters, and returns them. */
export async function deleteAcls(
  client: ClusterClient,
  filters: readonly AclFilter[],
): Promise<Acl[]> {
  const { filterResults } = await client.sendToAny(DeleteAcls, {
    filters: filters.map(encodeFilter),
  });
  const deletedAcls = filterResults
    .flatMap((result) => checkResult(result, 'ACLs').matchingAcls)
    .map((match) => decodeAcl(checkResult(match, 'ACLs')));
  return sortDistinct(client, deletedAcls);
}

function encodeFilter(filter: AclFilter) {
  return {
    resourceTypeFilter: filter.resourceType ? RESOURCES[filter.resourceType] : ANY,
    resourceNameFilter: filter.name ?? null,
    patternTypeFilter: filter.patternType ? PATTERN_TYPES[filter.patternType] : ANY,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: filter.operation ? OPERATIONS[filter.operation] : ANY,
    permissionType: filter.permission ? PERMISSIONS[filter.permission] : ANY,
  };
}

/** The order of the fields is the order by which `sortDistinct` sorts. */
function decodeAcl(acl: EncodedAcl): Acl {
  return {
    resourceType: decodeName(RESOURCES, acl.resourceType),
    name: acl.resourceName,
    patternType: decodeName(STORED_PATTERN_TYPES, acl.patternType),
    principal: acl.principal,
    host: acl.host,
    operation: decodeName(OPERATIONS, acl.operation),
    permission: decodeName(PERMISSIONS, acl.permissionType),
  };
}

function decodeName<Name extends string>(codes: Record<Name, number>, code: number): Name {
  for (const name in codes) {
    if (codes[name] === code) return name;
  }
  throw new ChannelError('malformed', `an ACL contains the unknown code ${code}`);
}

/** Sorts ACLs by their JSON. Removes duplicates, because several filters can match one ACL. */
async function sortDistinct(client: ClusterClient, acls: Iterable<Acl>): Promise<Acl[]> {
  const { clock } = client.platform;
  const aclsByJson = new Map<string, Acl>();
  await eachInTurns(clock, acls, (acl) => aclsByJson.set(JSON.stringify(acl), acl));
  const entries = await sortInTurns(clock, [...aclsByJson], ([leftJson], [rightJson]) =>
    leftJson.localeCompare(rightJson, 'en'),
  );
  return entries.map(([_json, acl]) => acl);
}
