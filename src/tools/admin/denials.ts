/** The ACL change that would allow a denied operation. */
import { toKebabCase } from '../../base/kebab-case';
import { shellCommand } from '../../base/shell-command';
import { WILDCARD } from '../../protocol/acl-codes';
import type { Denial } from '../observer/reports/client-activity';
import type { Acl } from './acls';

export interface Remedy {
  /** The ACL to add. If its permission is `deny`, it exists and must be deleted. */
  readonly acl: Acl;
  /** The command for that, as an argument list. Null if no command would do exactly this. */
  readonly args: readonly string[] | null;
  /** The same for a POSIX shell, for example `ottla acls allow User:alice read --topic orders`. */
  readonly command: string | null;
}

export function remedyOf(
  denial: Pick<Denial, 'resourceType' | 'name' | 'principal' | 'operation' | 'deniedBy'>,
): Remedy {
  const { resourceType, name, principal, operation, deniedBy } = denial;
  const acl: Acl =
    deniedBy === null
      ? {
          resourceType,
          name,
          patternType: 'literal',
          principal,
          host: WILDCARD,
          operation,
          permission: 'allow',
        }
      : { resourceType, ...deniedBy, permission: 'deny' };
  const args = isExpressible(acl) ? argumentsFor(acl) : null;
  return { acl, args, command: args && shellCommand(args) };
}

/**
 * The client chose the names. One that ends with `*` would trick the operator into allowing
 * far more, control characters would reach the terminal, and one that ends with `…` is incomplete.
 */
function isExpressible({ resourceType, name, principal, permission }: Acl): boolean {
  if (resourceType === 'delegationToken' || resourceType === 'user' || name === '') return false;
  const isHarmful = permission === 'allow' ? /\p{C}|[*…]$/u : /\p{C}/u;
  return !isHarmful.test(name) && !isHarmful.test(principal);
}

function argumentsFor(acl: Acl): string[] {
  const name = acl.patternType === 'prefixed' ? `${acl.name}*` : acl.name;
  const option = `--${toKebabCase(acl.resourceType)}`;
  const named = name.startsWith('-') ? [`${option}=${name}`] : [option, name];
  return [
    'ottla',
    'acls',
    acl.permission === 'allow' ? 'allow' : 'delete',
    acl.principal,
    toKebabCase(acl.operation),
    ...(acl.resourceType === 'cluster' ? [option] : named),
    // Without a host, `delete` means the ACLs for all hosts.
    ...(acl.permission === 'deny' ? ['--host', acl.host] : []),
  ];
}
