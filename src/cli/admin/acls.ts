/** `ottla acls`: lists, adds and deletes the rules that allow or deny operations to users. */
import { toKebabCase } from '../../base/kebab-case';
import { splitList } from '../../base/split-list';
import { CLUSTER_NAME, OPERATIONS, WILDCARD } from '../../protocol/acl-codes';
import {
  type Acl,
  type AclFilter,
  createAcls,
  deleteAcls,
  listAcls,
  listSupportedOperations,
  type Operation,
  type ResourceType,
  ROLES,
} from '../../tools/admin/acls';
import { NotFoundError } from '../../tools/admin/cluster-client';
import { ExitError, USAGE } from '../shared/output';
import { type AdminCommand, defineFlag, defineList, defineOption, formatTable } from './command';

interface ResourceArgs {
  topic?: string[];
  group?: string[];
  transactionalId?: string[];
  cluster?: boolean;
}

interface ChangeArgs extends ResourceArgs {
  user: string;
  operations?: string[];
  host?: string[];
}

type Resource = Pick<Acl, 'resourceType' | 'name' | 'patternType'>;

/** Replaces a list of hosts or operations. It yields one filter, whose unset field matches all. */
const MATCH_ANY = [undefined];
/** Matches the type in `User:alice`, but not the colon in a certificate's name such as `CN=a:b`. */
const PRINCIPAL_TYPE = /^\w+:/;

const RESOURCE_OPTIONS = {
  topic: defineList("a name, a prefix ('app-*') or all ('*'); can be repeated"),
  group: defineList('the same for groups'),
  'transactional-id': defineList('the same for transactional ids'),
  cluster: defineFlag('the cluster itself'),
};

const list: AdminCommand<ResourceArgs & { user?: string }> = {
  usage: 'list',
  describe: 'list the ACLs, or those that apply to a resource',
  options: { ...RESOURCE_OPTIONS, user: defineOption('only the ACLs that name this user') },
  async run(args, { client, print }) {
    const principal = args.user === undefined ? undefined : toPrincipal(args.user);
    const filters = parseResourceFilters(args).map((resource): AclFilter => {
      // `match` also finds the prefixed and wildcard ACLs that apply to a name.
      if (resource.patternType === 'literal') {
        return { ...resource, principal, patternType: 'match' };
      }
      return { ...resource, principal };
    });
    const acls = await client.retry(() => listAcls(client, filters));
    await print(acls, formatAcls(acls));
  },
};

const defineAddCommand = (permission: Acl['permission']): AdminCommand<ChangeArgs> => ({
  usage: `${permission} <user> <operations..>`,
  describe: `${permission} operations (read, write, all, …) or those of a producer or consumer`,
  options: { ...RESOURCE_OPTIONS, host: defineList('only from this IP address; can be repeated') },
  async run(args, { client, print }) {
    const principal = toPrincipal(args.user);
    const resources = parseResources(args);
    if (resources.length === 0) {
      throw new ExitError(
        USAGE,
        'ottla: name a resource with --topic, --group, --transactional-id or --cluster.',
      );
    }

    const { operations: operationNames = [], host: hosts = [WILDCARD] } = args;
    const acls: Acl[] = [];
    for (const resource of resources) {
      for (const operation of parseOperations(operationNames, resource.resourceType)) {
        for (const host of hosts) {
          acls.push({ ...resource, principal, host, operation, permission });
        }
      }
    }
    await client.retry(() => createAcls(client, acls));
    await print(acls, 'Added these ACLs:', formatAcls(acls));
  },
});

const remove: AdminCommand<ChangeArgs> = {
  usage: 'delete <user> [operations..]',
  describe: 'delete the ACLs that name a user, or some of them',
  options: { ...RESOURCE_OPTIONS, host: defineList('only the ACLs that name this host') },
  async run(args, { client, print }) {
    const { operations: operationNames = [], host: hosts = MATCH_ANY } = args;
    const principal = toPrincipal(args.user);
    const filters: AclFilter[] = [];
    for (const resource of parseResourceFilters(args)) {
      const operations =
        operationNames.length > 0
          ? parseOperations(operationNames, resource.resourceType)
          : MATCH_ANY;
      for (const operation of operations) {
        for (const host of hosts) filters.push({ ...resource, principal, host, operation });
      }
    }

    const acls = await client.retry(() => deleteAcls(client, filters));
    if (acls.length === 0) throw new NotFoundError(`${principal} has no such ACL`);
    await print(acls, 'Deleted these ACLs:', formatAcls(acls));
  },
};

export const ACLS = {
  list,
  allow: defineAddCommand('allow'),
  deny: defineAddCommand('deny'),
  delete: remove,
};

function toPrincipal(user: string): string {
  return PRINCIPAL_TYPE.test(user) ? user : `User:${user}`;
}

/** Returns the named resources, or else one empty filter, which matches all of them. */
function parseResourceFilters(args: ResourceArgs): Partial<Resource>[] {
  const resources = parseResources(args);
  return resources.length > 0 ? resources : [{}];
}

function parseResources(args: ResourceArgs): Resource[] {
  const resources: Resource[] = [];
  for (const resourceType of ['topic', 'group', 'transactionalId'] as const) {
    for (const name of args[resourceType] ?? []) resources.push(parseResource(resourceType, name));
  }
  if (args.cluster) {
    resources.push({ resourceType: 'cluster', name: CLUSTER_NAME, patternType: 'literal' });
  }
  return resources;
}

function parseResource(resourceType: ResourceType, name: string): Resource {
  const isPrefix = name !== WILDCARD && name.endsWith('*');
  if (isPrefix) return { resourceType, name: name.slice(0, -1), patternType: 'prefixed' };
  return { resourceType, name, patternType: 'literal' };
}

/** Parses the names of operations and roles for a resource type, or for any type if undefined. */
function parseOperations(names: readonly string[], type: ResourceType | undefined): Operation[] {
  const operations: Operation[] = [];
  for (const name of names.flatMap(splitList)) {
    if (name === 'producer' || name === 'consumer') operations.push(...expandRole(name, type));
    else operations.push(parseOperation(name, type));
  }
  if (operations.length === 0) throw new ExitError(USAGE, 'ottla: name an operation.');
  return [...new Set(operations)];
}

/** Accepts any common spelling: `alter-configs`, `ALTER_CONFIGS` or `AlterConfigs`. */
function parseOperation(name: string, type: ResourceType | undefined): Operation {
  const candidates = type
    ? listSupportedOperations(type)
    : (Object.keys(OPERATIONS) as Operation[]);
  const normalizedName = name.replace(/[-_]/g, '').toLowerCase();
  const operation = candidates.find((candidate) => candidate.toLowerCase() === normalizedName);
  if (operation !== undefined) return operation;

  const validNames = candidates.map(toKebabCase).join(', ');
  const message = type
    ? `ottla: '${name}' is not an operation on a ${toKebabCase(type)}: use ${validNames}.`
    : `ottla: '${name}' is not an operation: use ${validNames}.`;
  throw new ExitError(USAGE, message);
}

function expandRole(
  role: keyof typeof ROLES,
  type: ResourceType | undefined,
): readonly Operation[] {
  const operations = type && ROLES[role][type];
  if (operations !== undefined) return operations;
  const options = Object.keys(ROLES[role]).map((typeName) => `--${toKebabCase(typeName)}`);
  throw new ExitError(USAGE, `ottla: ${role} works only with ${options.join(' and ')}.`);
}

function formatAcls(acls: readonly Acl[]): string {
  const rows = acls.map((acl) => ({
    ...acl,
    resource: toKebabCase(acl.resourceType),
    pattern: acl.patternType,
    operation: toKebabCase(acl.operation),
  }));
  return formatTable(rows, [
    'principal',
    'permission',
    'operation',
    'resource',
    'name',
    'pattern',
    'host',
  ]);
}
