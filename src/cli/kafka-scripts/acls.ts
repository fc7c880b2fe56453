/** `kafka-acls`. The original prints its lines in an arbitrary order; here it is fixed. */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { groupBy } from '../../base/group-by';
import { CLUSTER_NAME, WILDCARD } from '../../protocol/acl-codes';
import {
  type Acl,
  createAcls,
  deleteAcls,
  listAcls,
  type Operation,
  operationsOf,
  type ResourceType,
  ROLES,
} from '../../tools/admin/acls';
import { type ClusterClient, ResponseError } from '../../tools/admin/cluster-client';
import { type Arguments, flag, optionalString, string, UsageError } from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import { javaException, javaMessage, ToolError } from './java-errors';
import type { Tool, ToolContext } from './tool';

const PATTERN_TYPES = ['literal', 'prefixed', 'match', 'any'] as const;

interface Pattern extends Pick<Acl, 'resourceType' | 'name'> {
  readonly patternType: (typeof PATTERN_TYPES)[number];
}
type Entry = Omit<Acl, keyof Pattern>;
type Change = readonly [Pattern, readonly Entry[]];

const RESOURCE_OPTIONS: Readonly<Record<string, ResourceType>> = {
  topic: 'topic',
  group: 'group',
  'transactional-id': 'transactionalId',
  'delegation-token': 'delegationToken',
  'user-principal': 'user',
};
const CLUSTER: Pattern = { resourceType: 'cluster', name: CLUSTER_NAME, patternType: 'literal' };

export const ACLS: Tool = {
  summary: 'lists, adds and removes ACLs. Resources, operations, principals and hosts can repeat',
  options: {
    ...CONNECTION_OPTIONS,
    'authorizer-properties': string('instead of --bootstrap-server: zookeeper.connect=host:port'),
    list: flag('list the ACLs of the resources, or all'),
    add: flag('add ACLs'),
    remove: flag('remove ACLs; without a principal, all of the resources'),
    force: flag('do not ask before removing'),
    topic: string("a topic, or '*' for all"),
    group: string("a group, or '*' for all"),
    cluster: flag('the cluster itself'),
    'transactional-id': string("a transactional id, or '*' for all"),
    'delegation-token': string("a delegation token, or '*' for all"),
    'user-principal': string('a user as the owner of delegation tokens'),
    'resource-pattern-type': string('literal (default) or prefixed; to list or remove: any, match'),
    operation: string('for example Read, Write or DescribeConfigs (All)'),
    producer: flag('the operations that a producer needs'),
    idempotent: flag('with --producer: also IdempotentWrite on the cluster'),
    consumer: flag('the operations that a consumer needs'),
    'allow-principal': string('for example User:alice'),
    'deny-principal': string('for example User:alice'),
    'allow-host': string('an IP address of the allowed principals (all)'),
    'deny-host': string('an IP address of the denied principals (all)'),
    principal: optionalString('with --list: only the ACLs of this principal'),
  },
  unsupported: ['bootstrap-controller', 'authorizer', 'zk-tls-config-file'],
  async run(args, context) {
    checkOptions(args);
    if (args.has('list')) return list(args, context);
    const changes = changesOf(args);
    if (args.has('add')) return add(changes, context);
    return remove(await context.connect(), changes, args.has('force'), context);
  },
  failureLine: (error) =>
    'Error while executing ACL command: ' +
    (error instanceof ResponseError ? javaException : javaMessage)(error, 'describeAcls'),
};

function checkOptions(args: Arguments): void {
  if (args.among('list', 'add', 'remove').length !== 1) {
    throw new UsageError('use exactly one of --list, --add and --remove');
  }
  const denying = ['deny-principal', 'deny-host'];
  args.forbid('list', 'producer', 'consumer', 'allow-principal', 'allow-host', ...denying);
  args.forbid('producer', 'operation', ...denying);
  args.forbid('consumer', 'operation', ...denying);
  if (!args.has('producer')) args.forbid('consumer', 'cluster', 'transactional-id');
  args.needs('principal', 'list');
  args.needs('idempotent', 'producer');
  args.needs('producer', 'topic');
  args.needs('consumer', 'topic');
  args.needs('consumer', 'group');
}

async function list(args: Arguments, { connect, print }: ToolContext): Promise<void> {
  const filters = patternsOf(args).map(filterOf);
  const principals = principalsOf(args, 'principal');
  const client = await connect();
  const acls = await client.retry(() => listAcls(client, filters.length > 0 ? filters : [{}]));
  const linesOf = (some: readonly Acl[]) =>
    [...groupBy(some, patternText)].flatMap(([pattern, entries]) => [
      `Current ACLs for resource \`${pattern}\`:`,
      entriesText(entries),
      '',
    ]);
  if (principals.length === 0) await print(...linesOf(acls));
  for (const principal of principals) {
    const own = acls.filter((acl) => acl.principal === principal);
    await print(`ACLs for principal \`${principal}\``, ...linesOf(own));
  }
}

async function add(changes: readonly Change[], { connect, print }: ToolContext): Promise<void> {
  const wanted = changes.map(([{ patternType, ...resource }, entries]) => {
    if (patternType === 'any' || patternType === 'match') {
      throw new UsageError('--add needs the --resource-pattern-type literal or prefixed');
    }
    if (entries.length === 0)
      throw new UsageError('--add needs --allow-principal or --deny-principal');
    return [{ ...resource, patternType }, entries] as const;
  });
  const client = await connect();
  for (const [pattern, entries] of wanted) {
    const existing = new Set(
      (await client.retry(() => listAcls(client, [pattern]))).map(entryText),
    );
    const on = patternText(pattern);
    for (const entry of entries.map(entryText).filter((one) => existing.has(one))) {
      await print(`Acl (pattern=${on}, entry=${entry}) already exists.`);
    }
    const missing = entries.filter((one) => !existing.has(entryText(one)));
    if (missing.length === 0) continue;
    await print(`Adding ACLs for resource \`${on}\`: `, ` ${entriesText(missing)}`, '');
    const acls = missing.map((entry) => ({ ...pattern, ...entry }));
    await client.retry(() => createAcls(client, acls));
  }
}

async function remove(
  client: ClusterClient,
  changes: readonly Change[],
  isForced: boolean,
  { input, print }: ToolContext,
): Promise<void> {
  const answers = isForced
    ? undefined
    : createInterface({ input: Readable.from(input()) })[Symbol.asyncIterator]();
  for (const [pattern, entries] of changes) {
    if (answers !== undefined) {
      const what =
        entries.length === 0
          ? 'delete all ACLs for'
          : `remove ACLs: \n ${entriesText(entries)}\n from`;
      await print(
        `Are you sure you want to ${what} resource filter \`${patternText(pattern)}\`? (y/n)`,
      );
      const { value, done } = await answers.next();
      if (done) throw new ToolError('Cannot read a confirmation from standard input. Add --force.');
      if (value.toLowerCase() !== 'y') continue;
    }
    const on = filterOf(pattern);
    const filters = entries.length === 0 ? [on] : entries.map((entry) => ({ ...on, ...entry }));
    await client.retry(() => deleteAcls(client, filters));
  }
}

/** The resources of the options, each with the entries that the options name for it. */
function changesOf(args: Arguments): Change[] {
  const patterns = patternsOf(args);
  if (patterns.length === 0) {
    throw new UsageError('name a resource, for example with --topic, --group or --cluster');
  }
  const roles = (['producer', 'consumer'] as const).filter((role) => args.has(role));
  if (roles.length === 0) {
    const names = args.has('operation') ? args.all('operation') : ['All'];
    const operationsOn = ({ resourceType }: Pattern) =>
      names.map((name) => operationOf(name, resourceType));
    return patterns.map((on) => [on, entriesOf(args, operationsOn(on))]);
  }
  const changes = patterns.flatMap((on): Change[] => {
    const operations = roles.flatMap((role) => ROLES[role][on.resourceType] ?? []);
    return operations.length === 0 ? [] : [[on, entriesOf(args, operations)]];
  });
  if (args.has('idempotent')) changes.push([CLUSTER, entriesOf(args, ['idempotentWrite'])]);
  return changes;
}

function patternsOf(args: Arguments): Pattern[] {
  const given = args.string('resource-pattern-type') ?? 'literal';
  const patternType = PATTERN_TYPES.find((type) => type === given.toLowerCase());
  if (patternType === undefined) {
    throw new ToolError(`Cannot parse argument '${given}' of option resource-pattern-type`);
  }
  const named = Object.entries(RESOURCE_OPTIONS).flatMap(([option, resourceType]) =>
    valuesOf(args, option).map((name) => ({ resourceType, name, patternType })),
  );
  return args.has('cluster') && patternType === 'literal' ? [...named, CLUSTER] : named;
}

function entriesOf(args: Arguments, operations: readonly Operation[]): Entry[] {
  return (['allow', 'deny'] as const).flatMap((permission) => {
    const option = `${permission}-host`;
    const hosts = args.has(option) ? valuesOf(args, option) : [WILDCARD];
    return principalsOf(args, `${permission}-principal`).flatMap((principal) =>
      [...new Set(operations)].flatMap((operation) =>
        hosts.map((host) => ({ principal, host, operation, permission })),
      ),
    );
  });
}

function operationOf(name: string, type: ResourceType): Operation {
  const supported = operationsOf(type);
  const operation = supported.find((one) => one.toLowerCase() === name.trim().toLowerCase());
  if (operation !== undefined) return operation;
  const names = supported.map((one) => one.replace(/^./, (first) => first.toUpperCase()));
  throw new UsageError(`the operations of ${constant(type)} are ${names.join(', ')}, not ${name}`);
}

function principalsOf(args: Arguments, option: string): string[] {
  const principals = valuesOf(args, option);
  const wrong = principals.find((principal) => !principal.includes(':'));
  if (wrong === undefined) return principals;
  throw new ToolError(`expected a string in format principalType:principalName but got ${wrong}`);
}

const valuesOf = (args: Arguments, option: string): string[] => [
  ...new Set(args.all(option).map((value) => value.trim())),
];

const filterOf = ({ patternType, ...resource }: Pattern) => ({
  ...resource,
  patternType: patternType === 'any' ? undefined : patternType,
});

/** As the constants of Java's enums are written, for example `TRANSACTIONAL_ID`. */
const constant = (name: string): string => name.replace(/[A-Z]/g, '_$&').toUpperCase();

const patternText = ({ resourceType, name, patternType }: Pattern): string =>
  `ResourcePattern(resourceType=${constant(resourceType)}, name=${name}, ` +
  `patternType=${constant(patternType)})`;

const entryText = ({ principal, host, operation, permission }: Entry): string =>
  `(principal=${principal}, host=${host}, operation=${constant(operation)}, ` +
  `permissionType=${constant(permission)})`;

const entriesText = (entries: readonly Entry[]): string =>
  entries.map((entry) => `\t${entryText(entry)}`).join('\n');
