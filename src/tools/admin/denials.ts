/** Suggests the ACL change, and the `ottla acls` command, that would allow a denied operation. */
import { toKebabCase } from '../../base/kebab-case';
import { shellCommand } from '../../base/shell-command';
import { WILDCARD } from '../../protocol/acl-codes';
import type { Denial } from '../observer/reports/client-activity';
import type { Acl } from './acls';

export interface Remedy {
  /** The ACL to add. If its permission is `deny`, it exists and must be deleted. */
  readonly acl: Acl;
  /**
   * The command for that, as an argument list, or null if none can name the ACL safely.
   * `acls delete` ignores the permission, so it also deletes an otherwise identical `allow`.
   */
  readonly args: readonly string[] | null;
  /** The same for a POSIX shell, for example `ottla acls allow User:alice read --topic orders`. */
  readonly command: string | null;
}

type DeniedOperation = Pick<
  Denial,
  'resourceType' | 'name' | 'principal' | 'operation' | 'deniedBy'
>;

/** Unicode's category "Other": control, format and unassigned characters. */
const UNPRINTABLE_CHARACTER = /\p{C}/u;

/** Suggests deleting the ACL that denied the operation or, if none did, adding one to allow it. */
export function suggestRemedy(denial: DeniedOperation): Remedy {
  const acl = findAclToChange(denial);
  if (!canSuggestCommand(acl)) return { acl, args: null, command: null };
  const args = buildArguments(acl);
  return { acl, args, command: shellCommand(args) };
}

function findAclToChange(denial: DeniedOperation): Acl {
  const { resourceType, name, principal, operation, deniedBy } = denial;
  if (deniedBy !== null) return { resourceType, ...deniedBy, permission: 'deny' };
  return {
    resourceType,
    name,
    patternType: 'literal',
    principal,
    host: WILDCARD,
    operation,
    permission: 'allow',
  };
}

/** Returns whether a command can name the ACL safely. A hostile client can choose the names. */
function canSuggestCommand({
  resourceType,
  patternType,
  name,
  principal,
  permission,
}: Acl): boolean {
  // `ottla acls` has no options for these two resource types.
  if (resourceType === 'delegationToken' || resourceType === 'user') return false;
  if (name === '') return false;

  // Control characters would reach the operator's terminal.
  const names = [name, principal];
  if (names.some((text) => UNPRINTABLE_CHARACTER.test(text))) return false;
  // The command would read the literal name `app*` as the prefix `app`.
  if (patternType === 'literal' && name !== WILDCARD && name.endsWith('*')) return false;
  if (permission === 'deny') return true;

  // A final `*` would trick the operator into allowing far more. `…` marks a truncated name.
  return !names.some((text) => text.endsWith('*') || text.endsWith('…'));
}

function buildArguments(acl: Acl): string[] {
  const subcommand = acl.permission === 'allow' ? 'allow' : 'delete';
  const args = ['ottla', 'acls', subcommand, acl.principal, toKebabCase(acl.operation)];
  args.push(...buildResourceArguments(acl));
  // Without a host, the command would delete the ACLs for all hosts.
  if (subcommand === 'delete') args.push('--host', acl.host);
  return args;
}

function buildResourceArguments({ resourceType, patternType, name }: Acl): string[] {
  const option = `--${toKebabCase(resourceType)}`;
  if (resourceType === 'cluster') return [option];

  const pattern = patternType === 'prefixed' ? `${name}*` : name;
  // As a separate argument, a name with a leading dash would look like an option.
  return pattern.startsWith('-') ? [`${option}=${pattern}`] : [option, pattern];
}
