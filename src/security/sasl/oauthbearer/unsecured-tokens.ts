/**
 * Accepts tokens without a signature, like Kafka's OAuthBearerUnsecuredValidatorCallbackHandler.
 * Anyone can create such a token, so this is only for tests.
 */

import { OperatorError } from '../../../base/operator-error';
import { wallMs } from '../../../base/times';
import { clientWallMs } from '../../../platform/platform';
import type { SaslContext } from '../sasl-server';
import { invalidToken, type TokenValidator, type ValidToken } from './token-validator';

type Claims = Readonly<Record<string, unknown>>;

/** `options` are those of the login module. */
export function unsecuredTokens(
  { listener, clock }: Pick<SaslContext, 'listener' | 'clock'>,
  options: ReadonlyMap<string, string>,
): TokenValidator {
  const option = (name: string): string => options.get(`unsecuredValidator${name}`)?.trim() ?? '';
  const userClaim = option('PrincipalClaimName') || 'sub';
  const scopeClaim = option('ScopeClaimName') || 'scope';
  const neededScopes = option('RequiredScope').split(' ').filter(Boolean);
  const skewMs = Number(option('AllowableClockSkewMs'));
  if (!Number.isInteger(skewMs) || skewMs < 0) {
    throw new OperatorError(
      `sasl.jaas.config of the listener ${listener} has an invalid option: set ` +
        'unsecuredValidatorAllowableClockSkewMs to a number of milliseconds.',
    );
  }

  return {
    validate(token): ValidToken {
      const claims = claimsOf(token);
      const { exp, iat } = claims;
      const user = claims[userClaim];
      if (typeof user !== 'string' || user.trim() === '') {
        throw invalidToken(`the token has no claim ${userClaim}`, 'add it to the token');
      }
      if (typeof exp !== 'number') {
        throw invalidToken('the token has no expiration time', 'add the claim exp to it');
      }
      if (iat !== undefined && typeof iat !== 'number') {
        throw invalidToken('the claim iat of the token is not a number', 'correct the token');
      }
      const nowMs = clientWallMs(clock);
      if (iat !== undefined && (iat * 1000 > nowMs + skewMs || exp <= iat)) {
        throw invalidToken('the token is not valid yet', 'check the clocks of client and broker');
      }
      if (exp * 1000 <= nowMs - skewMs) {
        throw invalidToken('the token has expired', 'refresh the token in the client');
      }
      const scopes = scopesOf(claims[scopeClaim]);
      const missing = neededScopes.find((scope) => !scopes.includes(scope));
      if (missing !== undefined) {
        const reason = `the token lacks the scope ${missing}`;
        throw invalidToken(reason, 'add it to the token', `[${neededScopes.join(', ')}]`);
      }
      return { user, expiresAtMs: wallMs(Math.round(exp * 1000)) };
    },
  };
}

function claimsOf(token: string): Claims {
  const [header = '', claims = '', signature, ...others] = token.split('.');
  const algorithm = decode(header)?.alg;
  const decoded = decode(claims);
  if (algorithm !== 'none' || signature !== '' || others.length > 0 || decoded === undefined) {
    const fix = 'set sasl.oauthbearer.jwks.endpoint.url to accept signed tokens';
    throw invalidToken('the token is not an unsigned JWT', fix);
  }
  return decoded;
}

/** Undefined if the string is not a JSON object in base64url. */
function decode(text: string): Claims | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString());
    return typeof value === 'object' && value !== null ? (value as Claims) : undefined;
  } catch {
    return undefined;
  }
}

/** As in Kafka, a string is one scope, even if it contains spaces. */
const scopesOf = (claim: unknown): readonly string[] =>
  (Array.isArray(claim) ? claim : [claim]).flatMap((scope) =>
    typeof scope === 'string' ? [scope.trim()] : [],
  );
