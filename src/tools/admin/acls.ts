/** Lists, creates and deletes ACLs (KIP-140, KIP-290). */
import { eachInTurns, sortInTurns } from '../../base/steps';
import { ChannelError } from '../../client/channel';
import { ANY, OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../protocol/acl-codes';
import { CreateAcls } from '../../protocol/apis/create-acls';
import { DeleteAcls } from '../../protocol/apis/delete-acls';
import { DescribeAcls } from '../../protocol/apis/describe-acls';
import { SUPPORTED_OPERATIONS } from '../../security/authorizer/operations';
import { type ClusterClient, checked } from './cluster-client';

export type ResourceType = keyof typeof RESOURCES;
export type Operation = keyof typeof OPERATIONS;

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

/** A missing field matches everything. `match` finds all patterns that apply to the name. */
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

/** Brokers also accept ACLs with other operations, but these have no effect. */
export const operationsOf = (type: ResourceType): Operation[] => [
  ...SUPPORTED_OPERATIONS[type],
  'all',
];

/**
 * The ACLs that match one of the filters, sorted by resource and principal. If the cluster has no
 * authorizer, the error is SECURITY_DISABLED.
 */
export async function listAcls(
  client: ClusterClient,
  filters: readonly AclFilter[] = [{}],
): Promise<Acl[]> {
  const requests = filters.map((filter) => client.toAny(DescribeAcls, encodeFilter(filter)));
  const resources = (await Promise.all(requests)).flatMap((one) => checked(one, 'ACLs').resources);
  function* all() {
    for (const on of resources) for (const entry of on.acls) yield decode({ ...on, ...entry });
  }
  return sorted(client, all());
}

/** Existing ACLs are not an error. After a rejection, some of the ACLs may have been created. */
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
  const { results } = await client.toAny(CreateAcls, { creations });
  for (const result of results) checked(result, 'ACLs');
}

/** Deletes the ACLs that match one of the filters, and returns them. */
export async function deleteAcls(
  client: ClusterClient,
  filters: readonly AclFilter[],
): Promise<Acl[]> {
  const { filterResults } = await client.toAny(DeleteAcls, { filters: filters.map(encodeFilter) });
  const deleted = filterResults
    .flatMap((result) => checked(result, 'ACLs').matchingAcls)
    .map((one) => decode(checked(one, 'ACLs')));
  return sorted(client, deleted);
}

const encodeFilter = (filter: AclFilter) => ({
  resourceTypeFilter: filter.resourceType ? RESOURCES[filter.resourceType] : ANY,
  resourceNameFilter: filter.name ?? null,
  patternTypeFilter: filter.patternType ? PATTERN_TYPES[filter.patternType] : ANY,
  principalFilter: filter.principal ?? null,
  hostFilter: filter.host ?? null,
  operation: filter.operation ? OPERATIONS[filter.operation] : ANY,
  permissionType: filter.permission ? PERMISSIONS[filter.permission] : ANY,
});

type EncodedAcl = Record<'resourceName' | 'principal' | 'host', string> &
  Record<'resourceType' | 'patternType' | 'operation' | 'permissionType', number>;

const decode = (acl: EncodedAcl): Acl => ({
  resourceType: nameOfCode(RESOURCES, acl.resourceType),
  name: acl.resourceName,
  patternType: nameOfCode(PATTERN_TYPES, acl.patternType) as Acl['patternType'],
  principal: acl.principal,
  host: acl.host,
  operation: nameOfCode(OPERATIONS, acl.operation),
  permission: nameOfCode(PERMISSIONS, acl.permissionType),
});

function nameOfCode<Name extends string>(table: Record<Name, number>, code: number): Name {
  const name = (Object.keys(table) as Name[]).find((one) => table[one] === code);
  if (name !== undefined) return name;
  throw new ChannelError('malformed', `an ACL contains the unknown code ${code}`);
}

/** Also removes duplicates, because several filters can match the same ACL. */
async function sorted({ platform }: ClusterClient, acls: Iterable<Acl>): Promise<Acl[]> {
  const byText = new Map<string, Acl>();
  await eachInTurns(platform.clock, acls, (acl) => byText.set(JSON.stringify(acl), acl));
  const strings = await sortInTurns(platform.clock, [...byText.keys()], (one, other) =>
    one.localeCompare(other, 'en'),
  );
  return strings.map((text) => byText.get(text) as Acl);
}
