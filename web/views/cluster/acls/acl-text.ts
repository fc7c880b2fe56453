/** Turns an ACL into a sentence for the user, and into the command that adds or removes it. */
import { toKebabCase } from '../../../../src/base/kebab-case';
import type { Acl } from '../../../../src/tools/admin/acls';
import { escapeInvisible, shellCommand } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';

/** The resource name or host with which an ACL matches every resource or host. */
export const WILDCARD = '*';

/** The options of kafka-acls.sh that name a resource. */
const RESOURCE_OPTIONS: Record<Acl['resourceType'], string> = {
  topic: '--topic',
  group: '--group',
  cluster: '--cluster',
  transactionalId: '--transactional-id',
  delegationToken: '--delegation-token',
  user: '--user-principal',
};

/** Tells whether an ACL covers all resources of its type. As a prefix, `*` is no wildcard. */
export function coversAllNames({ patternType, name }: Pick<Acl, 'patternType' | 'name'>): boolean {
  return patternType === 'literal' && name === WILDCARD;
}

/** Splits a term in camel case into words: `describeConfigs` becomes `describe configs`. */
export function formatAclTerm(term: string): string {
  return toKebabCase(term).replaceAll('-', ' ');
}

/**
 * Describes an ACL with invisible characters escaped, for example
 * "Allows User:alice the operation read on the topic orders, from any host."
 */
export function describeAcl(acl: Acl): string {
  const verb = acl.permission === 'allow' ? 'Allows' : 'Denies';
  const operations =
    acl.operation === 'all' ? 'all operations' : `the operation ${formatAclTerm(acl.operation)}`;
  const resources = describeResources(acl);
  const host = acl.host === WILDCARD ? 'any host' : acl.host;
  return escapeInvisible(`${verb} ${acl.principal} ${operations} on ${resources}, from ${host}.`);
}

function describeResources({ resourceType, patternType, name }: Acl): string {
  if (resourceType === 'cluster') return 'the cluster';

  const typeName = formatAclTerm(resourceType);
  if (patternType === 'prefixed') return `every ${typeName} that starts with ${name}`;
  if (coversAllNames({ patternType, name })) return `every ${typeName}`;
  return `the ${typeName} ${name}`;
}

/**
 * Builds the shell command that adds or removes exactly this ACL. It uses Kafka's script, because
 * `ottla acls` cannot express every ACL.
 */
export function buildAclCommand(action: '--add' | '--remove', acl: Acl): string {
  const words = ['kafka-acls.sh', '--bootstrap-server', getServerInfo().bootstrapServers, action];
  words.push(`--${acl.permission}-principal`, acl.principal);
  words.push(`--${acl.permission}-host`, acl.host);
  words.push('--operation', acl.operation);
  words.push('--resource-pattern-type', acl.patternType);
  words.push(RESOURCE_OPTIONS[acl.resourceType]);
  if (acl.resourceType !== 'cluster') words.push(acl.name);
  return shellCommand(words);
}
