/**
 * The SASL mechanism OAUTHBEARER (RFC 7628, KIP-255): the client sends a token that it got from an
 * identity provider.
 */
import { invariant } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import type { Principal } from '../../principal';
import { jaasSetting, parseJaasConfig } from '../jaas';
import { type SaslContext, SaslError, type SaslMechanism, type SaslServer } from '../sasl-server';
import { signedTokens } from './signed-tokens';
import { InvalidTokenError, type TokenValidator, type ValidToken } from './token-validator';
import { unsecuredTokens } from './unsecured-tokens';

/** The validators by Java class in `sasl.server.callback.handler.class`, without its package. */
const VALIDATORS = new Map<string, (context: SaslContext) => TokenValidator>([
  ['OAuthBearerValidatorCallbackHandler', signedTokens],
  ['OAuthBearerUnsecuredValidatorCallbackHandler', withLoginModule],
]);

/** Throws an OperatorError if a setting is wrong. */
export function oauthBearer(context: SaslContext): SaslMechanism {
  const validator = createValidator(context);
  return { createServer: () => new OAuthBearerServer(validator) };
}

function createValidator(context: SaslContext): TokenValidator {
  const { settings } = context;
  const className = settings.get('sasl.server.callback.handler.class');
  if (className === null) {
    // Kafka would accept unsecured tokens even if there are keys to verify signed ones.
    const hasKeys = settings.get('sasl.oauthbearer.jwks.endpoint.url') !== null;
    return hasKeys ? signedTokens(context) : withLoginModule(context);
  }
  const create = VALIDATORS.get(className.slice(className.lastIndexOf('.') + 1));
  if (create !== undefined) return create(context);
  throw new OperatorError(
    `sasl.server.callback.handler.class is ${className}, which ottla does not support: use ` +
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler.',
  );
}

/** Reads the login module for each token, because a dynamic setting can replace it. */
function withLoginModule(context: SaslContext): TokenValidator {
  // An invalid module must fail the start, and not the first login.
  readLoginModule(context);
  context.logger.warn('anyone can connect as any user: OAUTHBEARER tokens need no signature', {
    listener: context.listener,
    fix: 'set sasl.oauthbearer.jwks.endpoint.url, except in tests',
  });
  return { validate: (token) => readLoginModule(context).validate(token) };
}

/** As in Kafka, unsecured tokens are accepted only if `sasl.jaas.config` has the login module. */
function readLoginModule(context: SaslContext): TokenValidator {
  const { listener, settings } = context;
  const setting = jaasSetting(listener, 'OAUTHBEARER');
  const text = settings.get('sasl.jaas.config');
  const module =
    text === null ? undefined : parseJaasConfig(setting, text, 'OAuthBearerLoginModule');
  if (module?.name === 'OAuthBearerLoginModule') return unsecuredTokens(context, module.options);
  throw new OperatorError(
    `The listener ${listener} cannot verify OAUTHBEARER tokens: set ` +
      'sasl.oauthbearer.jwks.endpoint.url to the keys of the identity provider. To accept ' +
      `unsigned tokens in tests, set ${setting} to ` +
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;',
  );
}

const SEPARATOR = '\x01';
/** Anyone can send a message, so it must be cheap to read. Only the token may be long. */
const MAX_HEADER_LENGTH = 4096;
const MAX_PARTS = 1000;

class OAuthBearerServer implements SaslServer {
  #token: ValidToken | undefined;
  /** Why the last token was not valid. The client must acknowledge this before it gets an error. */
  #rejection: SaslError | undefined;

  constructor(private readonly validator: TokenValidator) {}

  get isComplete(): boolean {
    return this.#token !== undefined;
  }

  get principal(): Principal {
    invariant(this.#token !== undefined, 'a principal exists only after the token is verified');
    invariant(this.#rejection === undefined, 'a login that was rejected never succeeds');
    return { type: 'User', name: this.#token.user };
  }

  get expiresAtMs(): ValidToken['expiresAtMs'] | undefined {
    return this.#token?.expiresAtMs;
  }

  get rejection(): SaslError | undefined {
    return this.#rejection;
  }

  async respond(message: Uint8Array): Promise<Uint8Array> {
    invariant(!this.isComplete, 'a login that is complete has no more steps');
    const text = Buffer.from(message).toString();
    // Accepting a second token would bypass `connection.failed.authentication.delay.ms`.
    if (this.#rejection !== undefined) throw this.#rejection;
    const { token, authorizationId } = parseFirstMessage(text);
    try {
      const valid = await this.validator.validate(token);
      if (authorizationId !== '' && authorizationId !== valid.user) {
        throw authorizationIdMismatch(authorizationId, valid.user);
      }
      this.#token = valid;
      return new Uint8Array();
    } catch (error) {
      if (!(error instanceof InvalidTokenError)) throw error;
      this.#rejection = error;
      return Buffer.from(error.status);
    }
  }
}

const authorizationIdMismatch = (authorizationId: string, user: string): SaslError =>
  new SaslError('the authorization id differs from the user name', {
    user,
    fix: 'remove the authorization id in the client',
    clientMessage:
      `Authentication failed: the token is for ${user}, ` +
      `so omit the authorization id ${authorizationId}`,
  });

/** The message is `n,a=id,^Aauth=Bearer token^Akey=value^A^A`, where ^A is the separator. */
function parseFirstMessage(text: string): {
  readonly token: string;
  /** Empty if the client has not set it. */
  readonly authorizationId: string;
} {
  const malformed = new SaslError('the message is malformed', {
    fix: 'check how the client is configured for OAUTHBEARER',
  });
  const [header = '', ...rest] = text.split(SEPARATOR, MAX_PARTS);
  if (header.length > MAX_HEADER_LENGTH || rest.length + 1 === MAX_PARTS) throw malformed;
  const id = /^n,(?:a=((?:[^=,\0\x80-\uffff]|=2C|=3D)+))?,$/.exec(header);
  if (id === null || rest.length < 2 || rest.splice(-2).join('') !== '') throw malformed;
  const properties = new Map<string, string>();
  for (const property of rest) {
    const [, key, value] = /^([A-Za-z]+)=([\x21-\x7e \t\r\n]+)$/.exec(property) ?? [];
    if (key === undefined || value === undefined) throw malformed;
    properties.set(key, value);
  }
  const auth = /^bearer +([-\w~+/.]+=*)$/i.exec(properties.get('auth') ?? '');
  if (auth === null) throw malformed;
  return { token: auth[1] ?? '', authorizationId: id[1] ?? '' };
}
