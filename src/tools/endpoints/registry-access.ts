/** Protects a node's schema registry with the node's authentication and ACLs. */
import { SCHEMAS_TOPIC } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { KafkaNode } from '../../broker/node';
import type { AclClient } from '../../security/authorizer/authorizer';
import { ANONYMOUS, formatPrincipal, type Principal } from '../../security/principal';
import { type PasswordLogin, Passwords, passwordLogins } from '../../security/sasl/passwords';
import { usesSasl } from '../../settings/listeners';
import type { Settings } from '../../settings/settings';
import { suggestRemedy } from '../admin/denials';
import { HttpError, type RequestHead, type RequestHeaders } from '../http/types';
import type { Login } from '../registry/port';
import {
  type HttpPortOptions,
  listLoginListeners,
  type NodeConfiguration,
  requireStartedNode,
} from './options';

type Operation = 'read' | 'write';

/** Identifies the user of a request. Rejects with an HttpError unless the operation is allowed. */
export type AccessCheck = (request: RequestHead, operation: Operation) => Promise<Login>;

const BASIC_AUTHORIZATION = /^Basic +(\S+)$/i;
const USER_AND_PASSWORD = /^([^:]+):(.+)$/s;
const SCHEMAS_RESOURCE = { type: 'topic', name: SCHEMAS_TOPIC } as const;
const CHALLENGE_HEADERS = { 'www-authenticate': 'Basic realm="ottla", charset="UTF-8"' };
const NO_PASSWORDS_MESSAGE =
  'The schema registry would bypass the logins of this broker, because it can only check ' +
  'passwords, and no listener accepts just a password. Offer PLAIN or SCRAM in ' +
  'sasl.enabled.mechanisms, or turn the registry off';

/** Checks at startup that users can log in to the registry. Throws an OperatorError if none can. */
export function requirePasswordLogin(settings: Settings): void {
  // No listener is open yet, so only the configured ones count.
  const logins = listPasswordLogins({ settings, listeners: [] });
  if (logins === undefined || logins.length > 0) return;
  throw new OperatorError(`${NO_PASSWORDS_MESSAGE} (ottla.registry.port).`);
}

/** Creates the check that the registry runs for each request. */
export function createAccessCheck(options: HttpPortOptions): AccessCheck {
  const passwords = new Passwords();
  return async (request, operation) => {
    const node = chooseAuthorizingNode(options);
    const principal = await authenticate(options, node, passwords, request);
    const client = { principal, clientHost: request.clientHost };
    checkAcls(node, client, operation);
    // Error messages can quote stored schemas, which a client that may only write must not see.
    const mayRead = node.services.authorizer?.isAllowed(client, 'read', SCHEMAS_RESOURCE) ?? true;
    return { user: principal.name, mayRead };
  };
}

/**
 * Lists the ways to log in to the node with a password. Returns undefined if clients need no login,
 * and an empty list if they need one, but a password is not enough.
 */
export function listPasswordLogins(node: NodeConfiguration): PasswordLogin[] | undefined {
  const listeners = listLoginListeners(node);
  if (listeners.length === 0) return undefined;
  const saslNames = listeners.filter(({ protocol }) => usesSasl(protocol)).map(({ name }) => name);
  return passwordLogins(node.settings, saslNames);
}

/** Prefers a running node, because a killed or paused one lacks the newest users and ACLs. */
function chooseAuthorizingNode(options: HttpPortOptions): KafkaNode {
  const runningNodes = options.embedded?.listRunningNodes() ?? [];
  const ownNode = runningNodes.find((node) => node === options.getNode());
  return ownNode ?? runningNodes[0] ?? requireStartedNode(options);
}

/** Verifies the request's password. If the node has no logins, every client is anonymous. */
async function authenticate(
  { platform }: HttpPortOptions,
  node: KafkaNode,
  passwords: Passwords,
  { headers, clientHost, signal }: RequestHead,
): Promise<Principal> {
  const logins = listPasswordLogins(node);
  if (logins === undefined) return ANONYMOUS;
  if (logins.length === 0) throw new HttpError(403, `${NO_PASSWORDS_MESSAGE}.`);

  const { user, password } = parseCredentials(headers);
  const attempt = { user, clientHost, signal };
  const verdict = await passwords.verify(node.services, logins, attempt, password);
  if (verdict === true) return { type: 'User', name: user };
  if (signal.aborted) throw new HttpError(400, 'The client has disconnected.');

  // The verdict is undefined if the password was not checked, because too many checks wait.
  const areCredentialsWrong = verdict === false;
  const event = areCredentialsWrong
    ? 'a schema registry client sent a wrong user or password'
    : 'a schema registry client has too many concurrent login attempts';
  platform.log.recurring('warn', event, { clientHost }, clientHost);
  await platform.clock.sleep(node.settings.get('connection.failed.authentication.delay.ms'));
  if (areCredentialsWrong) {
    throw new HttpError(401, 'The user or the password is wrong.', { headers: CHALLENGE_HEADERS });
  }
  const message = 'Too many password checks are pending. Try again.';
  throw new HttpError(429, message, { headers: { 'retry-after': '1' } });
}

/** Parses HTTP Basic credentials (RFC 7617). Throws status 401 if they are missing or malformed. */
function parseCredentials({ authorization }: RequestHeaders): { user: string; password: string } {
  const header = typeof authorization === 'string' ? authorization : '';
  const base64 = BASIC_AUTHORIZATION.exec(header)?.[1] ?? '';
  const credentials = Buffer.from(base64, 'base64').toString();
  const [, user, password] = USER_AND_PASSWORD.exec(credentials) ?? [];
  if (user === undefined || password === undefined) {
    const message = 'Authentication is required. Send a SASL user and password with HTTP Basic.';
    throw new HttpError(401, message, { headers: CHALLENGE_HEADERS });
  }
  return { user, password };
}

/** The registry shows and changes what is in `_schemas`, so the ACLs of that topic apply. */
function checkAcls(node: KafkaNode, client: AclClient, operation: Operation): void {
  const { authorizer } = node.services;
  if (authorizer === undefined || authorizer.isAllowed(client, operation, SCHEMAS_RESOURCE)) return;
  authorizer.reportDenied(client, operation, SCHEMAS_RESOURCE);

  const principal = formatPrincipal(client.principal);
  const remedy = authorizer.denyingAcl(client, operation, SCHEMAS_RESOURCE)
    ? 'An ACL denies it: see `ottla acls list`.'
    : suggestAcl(principal, operation);
  const { clientHost } = client;
  const problem = `${principal} at ${clientHost} may not ${operation} the topic ${SCHEMAS_TOPIC}.`;
  throw new HttpError(403, `${problem} ${remedy}`);
}

function suggestAcl(principal: string, operation: Operation): string {
  const { command } = suggestRemedy({
    resourceType: 'topic',
    name: SCHEMAS_TOPIC,
    deniedBy: null,
    principal,
    operation,
  });
  return command === null ? 'Add an ACL.' : `Add an ACL: ${command}`;
}
