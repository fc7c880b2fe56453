/** The SASL mechanism PLAIN (RFC 4616): the client sends its user name and password. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import type { ScopedSettings } from '../../settings/listener-settings';
import type { Principal } from '../principal';
import { jaasSetting, parseJaasConfig } from './jaas';
import { type SaslContext, SaslError, type SaslMechanism, type SaslServer } from './sasl-server';

const USER_PREFIX = 'user_';

/** The users are in `sasl.jaas.config`. Throws an OperatorError if they are not. */
export function plain({ listener, settings }: SaslContext): SaslMechanism {
  const setting = jaasSetting(listener, 'PLAIN');
  readPasswords(listener, settings);
  return { createServer: () => new PlainServer(readPasswords(listener, settings), setting) };
}

function readPasswords(listener: string, settings: ScopedSettings): ReadonlyMap<string, string> {
  const setting = jaasSetting(listener, 'PLAIN');
  const text = settings.get('sasl.jaas.config');
  if (text === null) {
    throw new OperatorError(
      `The listener ${listener} has no users for PLAIN: set ${setting} to ` +
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
    );
  }
  const { name, options } = parseJaasConfig(setting, text, 'PlainLoginModule');
  if (name === 'PlainLoginModule') return options;
  throw new OperatorError(`${setting} has another login module: use Kafka's PlainLoginModule.`);
}

/** `settings` are those of PLAIN on the listener. */
export const isPlainPassword = (
  listener: string,
  settings: ScopedSettings,
  user: string,
  password: string,
): boolean => isSame(password, readPasswords(listener, settings).get(USER_PREFIX + user));

class PlainServer implements SaslServer {
  #user: string | undefined;

  constructor(
    /** By user name with the prefix `user_`. */
    private readonly passwords: ReadonlyMap<string, string>,
    private readonly setting: string,
  ) {}

  get isComplete(): boolean {
    return this.#user !== undefined;
  }

  get principal(): Principal {
    invariant(this.#user !== undefined, 'a principal exists only after the password is verified');
    return { type: 'User', name: this.#user };
  }

  respond(message: Uint8Array): Uint8Array {
    invariant(!this.isComplete, 'a login that is complete has no more steps');
    const tokens = Buffer.from(message).toString().split('\0', 4);
    const [authorizationId, user = '', password = ''] = tokens;
    if (tokens.length !== 3) {
      const text = 'Authentication failed: PLAIN needs exactly three fields, separated by NUL';
      throw new SaslError('the message is malformed', {
        fix: 'check how the client is configured for PLAIN',
        clientMessage: text,
      });
    }
    const expected = this.passwords.get(USER_PREFIX + user);
    const isUserKnown = expected !== undefined;
    const failure = (reason: string, text: string, fix: string): SaslError =>
      new SaslError(reason, {
        user,
        isUserKnown,
        fix,
        clientMessage: `Authentication failed: ${text}`,
      });
    if (user === '') {
      throw failure('no user name', 'username not specified', 'set the user name in the client');
    }
    if (password === '') {
      throw failure('no password', 'password not specified', 'set the password in the client');
    }
    if (!isSame(password, expected)) {
      throw failure(
        isUserKnown ? 'wrong password' : 'unknown user',
        'Invalid username or password',
        isUserKnown
          ? `the client must use the password in ${this.setting}`
          : `correct the user name in the client, or add the user to ${this.setting}`,
      );
    }
    if (authorizationId !== '' && authorizationId !== user) {
      throw failure(
        'the authorization id differs from the user name',
        'omit the authorization id, or set it to the user name',
        'remove the authorization id in the client',
      );
    }
    this.#user = user;
    return new Uint8Array();
  }
}

/** Takes the same time for unknown users. */
const isSame = (password: string, expected: string | undefined): boolean =>
  timingSafeEqual(hash(password), hash(expected ?? '')) && expected !== undefined;

/** Digests of equal length, because `timingSafeEqual` needs that. */
const hash = (text: string): Buffer => createHash('sha256').update(text).digest();
