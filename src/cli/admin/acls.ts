/** `ottla acls`. */
import { toKebabCase } from '../../base/kebab-case';
import { splitList } from '../../base/split-list';
import { CLUSTER_NAME, OPERATIONS, WILDCARD } from '../../protocol/acl-codes';
import {
  type Acl,
  type AclFilter,
  createAcls,
  deleteAcls,
  listAcls,
  type Operation,
  operationsOf,
  type ResourceType,
  ROLES,
} from '../../tools/admin/acls';
import { NotFoundError } from '../../tools/admin/cluster-client';
import { ExitError, USAGE } from '../shared/output';
import { type AdminCommand, flag, string, strings, table } from './command';

interface ResourceArgs {
  topic?: string[];
  group?: string[];
  transactionalId?: string[];
  cluster?: boolean;
}

type Resource = Pick<Acl, 'resourceType' | 'name' | 'patternType'>;

const RESOURCE_OPTIONS = {
  topic: strings("a name, a prefix ('app-*') or all ('*'); can be repeated"),
  group: strings('the same for groups'),
  'transactional-id': strings('the same for transactional ids'),
  cluster: flag('the cluster itself'),
};

const list: AdminCommand<ResourceArgs & { user?: string }> = {
  usage: 'list',
  describe: 'list the ACLs, or those that apply to a resource',
  options: { ...RESOURCE_OPTIONS, user: string('only the ACLs that name this user') },
  async run(args, { client, print }) {
    const principal = args.user === undefined ? undefined : principalOf(args.user);
    const filters = orEverything(resourcesOf(args)).map(
      (on): AclFilter => ({
        ...on,
        principal,
        ...(on.patternType === 'literal' && { patternType: 'match' }),
      }),
    );
    const acls = await client.retry(() => listAcls(client, filters));
    await print(acls, tableOf(acls));
  },
};

const add = (
  permission: Acl['permission'],
): AdminCommand<ResourceArgs & { user: string; operations: string[]; host?: string[] }> => ({
  usage: `${permission} <user> <operations..>`,
  describe: `${permission} operations (read, write, all, …) or those of a producer or consumer`,
  options: { ...RESOURCE_OPTIONS, host: strings('only from this IP address; can be repeated') },
  async run(args, { client, print }) {
    const principal = principalOf(args.user);
    const resources = resourcesOf(args);
    if (resources.length === 0) {
      throw usage('name a resource with --topic, --group, --transactional-id or --cluster');
    }
    const acls = resources.flatMap((on) =>
      operationsOn(on.resourceType, args.operations).flatMap((operation) =>
        (args.host ?? [WILDCARD]).map((host) => ({
          ...on,
          principal,
          host,
          operation,
          permission,
        })),
      ),
    );
    await client.retry(() => createAcls(client, acls));
    await print(acls, 'Added these ACLs:', tableOf(acls));
  },
});

const remove: AdminCommand<
  ResourceArgs & { user: string; operations?: string[]; host?: string[] }
> = {
  usage: 'delete <user> [operations..]',
  describe: 'delete the ACLs that name a user, or some of them',
  options: { ...RESOURCE_OPTIONS, host: strings('only the ACLs that name this host') },
  async run(args, { client, print }) {
    const { operations = [], host: hosts = [undefined] } = args;
    const principal = principalOf(args.user);
    const filters = orEverything(resourcesOf(args)).flatMap((on) =>
      (operations.length === 0 ? [undefined] : operationsOn(on.resourceType, operations)).flatMap(
        (operation) => hosts.map((host) => ({ ...on, principal, host, operation })),
      ),
    );
    const acls = await client.retry(() => deleteAcls(client, filters));
    if (acls.length === 0) throw new NotFoundError(`${principal} has no such ACL`);
    await print(acls, 'Deleted these ACLs:', tableOf(acls));
  },
};

export const ACLS = { list, allow: add('allow'), deny: add('deny'), delete: remove };

const usage = (sentence: string) => new ExitError(USAGE, `ottla: ${sentence}.`);

/** The name in a certificate, such as `CN=a:b`, can contain a colon too. */
const principalOf = (user: string): string => (/^\w+:/.test(user) ? user : `User:${user}`);

const orEverything = (resources: readonly Resource[]): readonly Partial<Resource>[] =>
  resources.length === 0 ? [{}] : resources;

function resourcesOf(args: ResourceArgs): Resource[] {
  const named = (['topic', 'group', 'transactionalId'] as const).flatMap((resourceType) =>
    (args[resourceType] ?? []).map(
      (name): Resource =>
        name !== WILDCARD && name.endsWith('*')
          ? { resourceType, name: name.slice(0, -1), patternType: 'prefixed' }
          : { resourceType, name, patternType: 'literal' },
    ),
  );
  if (args.cluster !== true) return named;
  return [...named, { resourceType: 'cluster', name: CLUSTER_NAME, patternType: 'literal' }];
}

/** The operations that the arguments name for a resource type, or for any type. */
function operationsOn(type: ResourceType | undefined, words: readonly string[]): Operation[] {
  const supported = type ? operationsOf(type) : (Object.keys(OPERATIONS) as Operation[]);
  const operations = words.flatMap(splitList).flatMap((word) => {
    if (word !== 'producer' && word !== 'consumer') {
      const plain = word.replace(/[-_]/g, '').toLowerCase();
      const operation = supported.find((one) => one.toLowerCase() === plain);
      if (operation !== undefined) return [operation];
      const where = type ? ` on a ${toKebabCase(type)}` : '';
      throw usage(
        `'${word}' is not an operation${where}: use ${supported.map(toKebabCase).join(', ')}`,
      );
    }
    const ofRole = type && ROLES[word][type];
    if (ofRole !== undefined) return ofRole;
    const options = Object.keys(ROLES[word]).map((one) => `--${toKebabCase(one)}`);
    throw usage(`${word} works only with ${options.join(' and ')}`);
  });
  return [...new Set(operations)];
}

const tableOf = (acls: readonly Acl[]): string =>
  table(
    acls.map((acl) => ({
      ...acl,
      resource: toKebabCase(acl.resourceType),
      pattern: acl.patternType,
      operation: toKebabCase(acl.operation),
    })),
    ['principal', 'permission', 'operation', 'resource', 'name', 'pattern', 'host'],
  );
