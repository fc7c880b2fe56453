/** Creates the authorizer that a node's settings specify. */

import { OperatorError } from '../../base/operator-error';
import type { Logger } from '../../platform/platform';
import { securityProtocolOf } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import type { StandardAuthorizer } from './authorizer';

export const STANDARD_AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
/** The names of the authorizers that stored their ACLs in ZooKeeper. Their rules were the same. */
const OLD_NAMES = [
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
];

/** Undefined if everyone may do everything. Throws OperatorError if a setting is invalid. */
export function createAuthorizer(
  settings: Settings,
  logger: Logger,
): StandardAuthorizer | undefined {
  const name = settings.get('authorizer.class.name').trim();
  if (name === '') return undefined;
  if (name !== STANDARD_AUTHORIZER && !OLD_NAMES.includes(name)) {
    throw new OperatorError(`authorizer.class.name is ${name}: set it to ${STANDARD_AUTHORIZER}.`);
  }
  const [controllers] = settings.get('controller.listener.names');
  const loaded: typeof import('./authorizer') = require('./authorizer');
  return new loaded.StandardAuthorizer({
    areNodesAnonymous:
      controllers !== undefined && securityProtocolOf(settings, controllers) === 'PLAINTEXT',
    superUsers: readSuperUsers(settings.get('super.users')),
    allowsWithoutAcl: settings.get('allow.everyone.if.no.acl.found'),
    logger,
  });
}

/** `;` separates the users, because names from certificates contain commas. */
export function readSuperUsers(text: string): ReadonlySet<string> {
  const users = text
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '');
  for (const user of users) {
    if (/^[^:]+:./.test(user)) continue;
    throw new OperatorError(`super.users contains '${user}': write it as User:${user}.`);
  }
  return new Set(users);
}
