/**
 * `kafka-acls` lists, adds and removes ACLs. It prints the result lines of Kafka's script, but in a
 * fixed order where Kafka's is arbitrary.
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { groupBy } from '../../base/group-by';
import { CLUSTER_NAME, WILDCARD } from '../../protocol/acl-codes';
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
import { type ClusterClient, ResponseError } from '../../tools/admin/cluster-client';
import {
  type Arguments,
  defineFlag,
  defineOptionalValue,
  defineValue,
  UsageError,
} from './arguments';
import { CONNECTION_OPTIONS } from './connection';
import { formatJavaException, formatJavaMessage, ToolError } from './java-errors';
import type { Print, Tool, ToolContext } from './tool';

/** An ACL has one of the first two types. `match` and `any` only select existing ACLs. */
const PATTERN_TYPES = ['literal', 'prefixed', 'match', 'any'] as const;

/** The resources to which an ACL applies. */
interface ResourcePattern extends Pick<Acl, 'resourceType' | 'name'> {
  readonly patternType: (typeof PATTERN_TYPES)[number];
}

/** The rest of an ACL: it allows or denies an operation to a principal on a host. */
type AclEntry = Omit<Acl, keyof ResourcePattern>;

/** The entries to add to a pattern or remove from it. A removal without entries removes all. */
interface AclChange {
  readonly pattern: ResourcePattern;
  readonly entries: readonly AclEntry[];
}

/** A change whose pattern is literal or prefixed, as that of a new ACL must be. */
interface AclAddition extends AclChange {
  readonly pattern: Pick<Acl, keyof ResourcePattern>;
}

const RESOURCE_TYPES_BY_OPTION: Readonly<Record<string, ResourceType>> = {
  topic: 'topic',
  group: 'group',
  'transactional-id': 'transactionalId',
  'delegation-token': 'delegationToken',
  'user-principal': 'user',
};

const CLUSTER_PATTERN: ResourcePattern = {
  resourceType: 'cluster',
  name: CLUSTER_NAME,
  patternType: 'literal',
};
const MATCH_ALL_FILTER: AclFilter = {};

export const ACLS: Tool = {
  summary: 'lists, adds and removes ACLs. Resources, operations, principals and hosts can repeat',
  options: {
    ...CONNECTION_OPTIONS,
    'authorizer-properties': defineValue(
      'instead of --bootstrap-server: zookeeper.connect=host:port',
    ),
    list: defineFlag('list the ACLs of the resources, or all'),
    add: defineFlag('add ACLs'),
    remove: defineFlag('remove ACLs; without a principal, all of the resources'),
    force: defineFlag('do not ask before removing'),
    topic: defineValue("a topic, or '*' for all"),
    group: defineValue("a group, or '*' for all"),
    cluster: defineFlag('the cluster itself'),
    'transactional-id': defineValue("a transactional id, or '*' for all"),
    'delegation-token': defineValue("a delegation token, or '*' for all"),
    'user-principal': defineValue('a user as the owner of delegation tokens'),
    'resource-pattern-type': defineValue(
      'literal (default) or prefixed; to list or remove: any, match',
    ),
    operation: defineValue('for example Read, Write or DescribeConfigs (All)'),
    producer: defineFlag('the operations that a producer needs'),
    idempotent: defineFlag('with --producer: also IdempotentWrite on the cluster'),
    consumer: defineFlag('the operations that a consumer needs'),
    'allow-principal': defineValue('for example User:alice'),
    'deny-principal': defineValue('for example User:alice'),
    'allow-host': defineValue('an IP address of the allowed principals (all)'),
    'deny-host': defineValue('an IP address of the denied principals (all)'),
    principal: defineOptionalValue('with --list: only the ACLs of this principal'),
  },
  unsupported: ['bootstrap-controller', 'authorizer', 'zk-tls-config-file'],
  async run(args, context) {
    const action = args.requireOneOf(['list', 'add', 'remove']);
    checkOptions(args);

    const handlers = { list: runList, add: runAdd, remove: runRemove };
    await handlers[action](args, context);
  },
  formatFailure(error) {
    // The action is not known here, so every timeout names the call `describeAcls`.
    const reason =
      error instanceof ResponseError
        ? formatJavaException(error)
        : formatJavaMessage(error, 'describeAcls');
    return `Error while executing ACL command: ${reason}`;
  },
};

function checkOptions(args: Arguments): void {
  const allowOptions = ['allow-principal', 'allow-host'];
  const denyOptions = ['deny-principal', 'deny-host'];
  args.checkExcludes('list', ['producer', 'consumer', ...allowOptions, ...denyOptions]);
  args.checkExcludes('producer', ['operation', ...denyOptions]);
  args.checkExcludes('consumer', ['operation', ...denyOptions]);
  // A consumer needs neither resource, but one command can grant both roles.
  if (!args.has('producer')) args.checkExcludes('consumer', ['cluster', 'transactional-id']);

  args.checkNeedsOneOf('principal', ['list']);
  args.checkNeedsOneOf('idempotent', ['producer']);
  args.checkNeedsOneOf('producer', ['topic']);
  for (const resource of ['topic', 'group']) args.checkNeedsOneOf('consumer', [resource]);
}

async function runList(args: Arguments, { connect, print }: ToolContext): Promise<void> {
  const patterns = parsePatterns(args);
  const filters = patterns.length > 0 ? patterns.map(toFilter) : [MATCH_ALL_FILTER];
  const principals = parsePrincipals(args, 'principal');

  const client = await connect();
  const acls = await client.retry(() => listAcls(client, filters));
  if (principals.length === 0) return print(...formatAcls(acls));

  for (const principal of principals) {
    const principalAcls = acls.filter((acl) => acl.principal === principal);
    await print(`ACLs for principal \`${principal}\``, ...formatAcls(principalAcls));
  }
}

async function runAdd(args: Arguments, { connect, print }: ToolContext): Promise<void> {
  const additions = parseChanges(args).map(toAddition);
  const client = await connect();
  for (const addition of additions) await addMissingEntries(client, addition, print);
}

function toAddition({ pattern, entries }: AclChange): AclAddition {
  const { patternType } = pattern;
  if (patternType === 'any' || patternType === 'match') {
    throw new UsageError('--add needs the --resource-pattern-type literal or prefixed');
  }
  if (entries.length === 0) {
    throw new UsageError('--add needs --allow-principal or --deny-principal');
  }
  return { pattern: { ...pattern, patternType }, entries };
}

async function addMissingEntries(
  client: ClusterClient,
  { pattern, entries }: AclAddition,
  print: Print,
): Promise<void> {
  const existingAcls = await client.retry(() => listAcls(client, [pattern]));
  const existingEntries = new Set(existingAcls.map(formatEntry));
  const patternText = formatPattern(pattern);

  const newAcls: Acl[] = [];
  for (const entry of entries) {
    const entryText = formatEntry(entry);
    if (existingEntries.has(entryText)) {
      await print(`Acl (pattern=${patternText}, entry=${entryText}) already exists.`);
    } else {
      newAcls.push({ ...pattern, ...entry });
    }
  }
  if (newAcls.length === 0) return;

  await print(`Adding ACLs for resource \`${patternText}\`: `, ` ${formatEntries(newAcls)}`, '');
  await client.retry(() => createAcls(client, newAcls));
}

async function runRemove(
  args: Arguments,
  { connect, openInput, print }: ToolContext,
): Promise<void> {
  const changes = parseChanges(args);
  const client = await connect();
  if (args.has('force')) {
    for (const change of changes) await removeEntries(client, change);
    return;
  }

  const inputLines = createInterface({ input: Readable.from(openInput()) });
  const answers = inputLines[Symbol.asyncIterator]();
  try {
    for (const change of changes) {
      await print(formatRemovalQuestion(change));
      const answer = await answers.next();
      if (answer.done) {
        throw new ToolError('Cannot read a confirmation from standard input. Add --force.');
      }
      if (answer.value.toLowerCase() === 'y') await removeEntries(client, change);
    }
  } finally {
    inputLines.close();
  }
}

async function removeEntries(
  client: ClusterClient,
  { pattern, entries }: AclChange,
): Promise<void> {
  const patternFilter = toFilter(pattern);
  const entryFilters = entries.map((entry) => ({ ...patternFilter, ...entry }));
  const filters = entries.length > 0 ? entryFilters : [patternFilter];
  await client.retry(() => deleteAcls(client, filters));
}

/** In a filter of the admin client, a missing field matches any value. */
function toFilter({ patternType, ...resource }: ResourcePattern): AclFilter {
  return { ...resource, patternType: patternType === 'any' ? undefined : patternType };
}

/** Returns the resources that the options name, each with the entries that apply to it. */
function parseChanges(args: Arguments): AclChange[] {
  const patterns = parsePatterns(args);
  if (patterns.length === 0) {
    throw new UsageError('name a resource, for example with --topic, --group or --cluster');
  }

  const changes: AclChange[] = [];
  for (const pattern of patterns) {
    const operations = parseOperations(args, pattern.resourceType);
    if (operations.length > 0) changes.push({ pattern, entries: parseEntries(args, operations) });
  }
  if (args.has('idempotent')) {
    changes.push({ pattern: CLUSTER_PATTERN, entries: parseEntries(args, ['idempotentWrite']) });
  }
  return changes;
}

function parsePatterns(args: Arguments): ResourcePattern[] {
  const typeName = args.get('resource-pattern-type') ?? 'literal';
  const patternType = PATTERN_TYPES.find((type) => type === typeName.toLowerCase());
  if (patternType === undefined) {
    const choices = PATTERN_TYPES.join(', ');
    throw new ToolError(`--resource-pattern-type must be one of ${choices}, not '${typeName}'.`);
  }

  const patterns: ResourcePattern[] = [];
  for (const [option, resourceType] of Object.entries(RESOURCE_TYPES_BY_OPTION)) {
    for (const name of getDistinctValues(args, option)) {
      patterns.push({ resourceType, name, patternType });
    }
  }
  // As in Kafka, `--cluster` selects nothing with another pattern type.
  if (args.has('cluster') && patternType === 'literal') patterns.push(CLUSTER_PATTERN);
  return patterns;
}

/** The result is empty if `--producer` or `--consumer` needs no access to this type of resource. */
function parseOperations(args: Arguments, resourceType: ResourceType): Operation[] {
  const roles = args.filterPresent(['producer', 'consumer']);
  if (roles.length > 0) return roles.flatMap((role) => ROLES[role][resourceType] ?? []);

  const names = args.has('operation') ? args.getAll('operation') : ['All'];
  return names.map((name) => parseOperation(name, resourceType));
}

function parseOperation(name: string, resourceType: ResourceType): Operation {
  const validOperations = listSupportedOperations(resourceType);
  const lowerCaseName = name.trim().toLowerCase();
  const operation = validOperations.find((candidate) => candidate.toLowerCase() === lowerCaseName);
  if (operation !== undefined) return operation;

  const choices = validOperations.map((choice) => choice.charAt(0).toUpperCase() + choice.slice(1));
  throw new UsageError(
    `the operations of ${toJavaConstant(resourceType)} are ${choices.join(', ')}, not ${name}`,
  );
}

/** Returns an entry for every combination of a principal, an operation and a host. */
function parseEntries(args: Arguments, operations: readonly Operation[]): AclEntry[] {
  const distinctOperations = new Set(operations);
  const entries: AclEntry[] = [];
  for (const permission of ['allow', 'deny'] as const) {
    const hostOption = `${permission}-host`;
    const hosts = args.has(hostOption) ? getDistinctValues(args, hostOption) : [WILDCARD];
    for (const principal of parsePrincipals(args, `${permission}-principal`)) {
      for (const operation of distinctOperations) {
        entries.push(...hosts.map((host) => ({ principal, host, operation, permission })));
      }
    }
  }
  return entries;
}

function parsePrincipals(args: Arguments, option: string): string[] {
  const principals = getDistinctValues(args, option);
  for (const principal of principals) {
    if (!principal.includes(':')) {
      throw new ToolError(`--${option} '${principal}' has no type. Write User:${principal}.`);
    }
  }
  return principals;
}

function getDistinctValues(args: Arguments, option: string): string[] {
  return [...new Set(args.getAll(option).map((value) => value.trim()))];
}

function formatAcls(acls: readonly Acl[]): string[] {
  const lines: string[] = [];
  for (const [patternText, entries] of groupBy(acls, formatPattern)) {
    lines.push(`Current ACLs for resource \`${patternText}\`:`, formatEntries(entries), '');
  }
  return lines;
}

function formatRemovalQuestion({ pattern, entries }: AclChange): string {
  const filter = formatPattern(pattern);
  if (entries.length === 0) {
    return `Without a principal, this removes all ACLs of \`${filter}\`. Continue? (y/n)`;
  }
  return (
    `This removes the following ACLs:\n ${formatEntries(entries)}\n` +
    `Their resources match \`${filter}\`. Continue? (y/n)`
  );
}

function formatPattern({ resourceType, name, patternType }: ResourcePattern): string {
  return (
    `ResourcePattern(resourceType=${toJavaConstant(resourceType)}, name=${name}, ` +
    `patternType=${toJavaConstant(patternType)})`
  );
}

function formatEntries(entries: readonly AclEntry[]): string {
  return entries.map((entry) => `\t${formatEntry(entry)}`).join('\n');
}

function formatEntry({ principal, host, operation, permission }: AclEntry): string {
  return (
    `(principal=${principal}, host=${host}, operation=${toJavaConstant(operation)}, ` +
    `permissionType=${toJavaConstant(permission)})`
  );
}

/** Turns a name such as `transactionalId` into `TRANSACTIONAL_ID`. */
function toJavaConstant(name: string): string {
  return name.replace(/[A-Z]/g, '_$&').toUpperCase();
}
