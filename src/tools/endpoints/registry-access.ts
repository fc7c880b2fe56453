/** Protects a node's schema registry with the node's authentication and ACLs. */
import { SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import type { AclClient } from '../../security/authorizer/authorizer';
import { ANONYMOUS, formatPrincipal, type Principal } from '../../security/principal';
import { Passwords, passwordLogins } from '../../security/sasl/passwords';
import { usesSasl } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { remedyOf } from '../admin/denials';
import { HttpError, type RequestHead } from '../http/types';
import type { Login } from '../registry/port';
import { type HttpPortOptions, listenersWithLogin, startedNode } from './options';

const SCHEMAS = { type: 'topic', name: SCHEMAS_TOPIC } as const;
const CHALLENGE = { 'www-authenticate': 'Basic realm="ottla", charset="UTF-8"' };
const NO_PASSWORDS =
  'The schema registry would bypass the logins of this broker, because it can only check ' +
  'passwords, and no listener accepts just a password. Offer PLAIN or SCRAM in ' +
  'sasl.enabled.mechanisms, or turn the registry off';

/** Throws an OperatorError if nobody could log in to the registry. */
export function requirePasswords(settings: Settings): void {
  if (loginsOf({ settings, listeners: [] })?.length !== 0) return;
  throw new OperatorError(`${NO_PASSWORDS} (ottla.registry.port).`);
}

/** The returned function rejects with an HttpError if the client is not authorized. */
export function accessCheck(options: HttpPortOptions) {
  const passwords = new Passwords();
  return async (request: RequestHead, operation: 'read' | 'write'): Promise<Login> => {
    const node = decidingNode(options);
    const principal = await authenticate(options, node, passwords, request);
    const client = { principal, clientHost: request.clientHost };
    checkAcls(node, client, operation);
    const mayRead = node.services.authorizer?.isAllowed(client, 'read', SCHEMAS) ?? true;
    return { user: principal.name, mayRead };
  };
}

/** Undefined if clients need no login. Empty if they need one, but a password is not enough. */
export function loginsOf(node: Pick<KafkaNode, 'settings' | 'listeners'>) {
  const listeners = listenersWithLogin(node);
  const withSasl = listeners.filter(({ protocol }) => usesSasl(protocol)).map(({ name }) => name);
  return listeners.length === 0 ? undefined : passwordLogins(node.settings, withSasl);
}

/** A node that a test has killed or paused does not know the newest users and ACLs. */
function decidingNode(options: HttpPortOptions): KafkaNode {
  const running = options.embedded?.running() ?? [];
  return running.find((node) => node === options.node()) ?? running[0] ?? startedNode(options);
}

/** HTTP Basic (RFC 7617). Without logins, credentials are ignored. */
async function authenticate(
  { platform }: HttpPortOptions,
  node: KafkaNode,
  passwords: Passwords,
  { headers, clientHost, signal }: RequestHead,
): Promise<Principal> {
  const logins = loginsOf(node);
  if (logins === undefined) return ANONYMOUS;
  if (logins.length === 0) throw new HttpError(403, `${NO_PASSWORDS}.`);
  const encoded = /^Basic +(\S+)$/i.exec(String(headers.authorization))?.[1] ?? '';
  const [, name, password] = /^([^:]+):(.+)$/s.exec(`${Buffer.from(encoded, 'base64')}`) ?? [];
  if (name === undefined || password === undefined) {
    const message = 'Authentication is required. Send a SASL user and password with HTTP Basic.';
    throw new HttpError(401, message, CHALLENGE);
  }
  const attempt = { user: name, clientHost, signal };
  const isValid = await passwords.verify(node.services, logins, attempt, password);
  if (isValid === true) return { type: 'User', name };
  if (signal.aborted) throw new HttpError(400, 'The client has disconnected.');
  const event =
    isValid === false
      ? 'a schema registry client sent a wrong user or password'
      : 'a schema registry client has too many concurrent login attempts';
  platform.log.recurring('warn', event, { clientHost }, clientHost);
  await platform.clock.sleep(node.settings.get('connection.failed.authentication.delay.ms'));
  if (isValid === false) throw new HttpError(401, 'The user or the password is wrong.', CHALLENGE);
  const message = 'Too many password checks are pending. Try again.';
  throw new HttpError(429, message, { 'retry-after': '1' });
}

/** The registry shows and changes what is in `_schemas`, so the ACLs of that topic apply. */
function checkAcls(node: KafkaNode, client: AclClient, operation: 'read' | 'write'): void {
  const { authorizer } = node.services;
  if (authorizer === undefined || authorizer.isAllowed(client, operation, SCHEMAS)) return;
  authorizer.reportDenied(client, operation, SCHEMAS);
  const principal = formatPrincipal(client.principal);
  const denial = { resourceType: 'topic', name: SCHEMAS_TOPIC, deniedBy: null } as const;
  const { command } = remedyOf({ ...denial, principal, operation });
  const remedy = authorizer.denyingAcl(client, operation, SCHEMAS)
    ? 'An ACL denies it: see `ottla acls list`.'
    : `Add an ACL${command === null ? '.' : `: ${command}`}`;
  const who = `${principal} at ${client.clientHost}`;
  throw new HttpError(403, `${who} may not ${operation} the topic ${SCHEMAS_TOPIC}. ${remedy}`);
}
