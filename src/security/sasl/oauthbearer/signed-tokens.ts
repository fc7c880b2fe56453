/**
 * Verifies signed tokens (JWT) with the public keys of an identity provider, like Kafka's
 * BrokerJwtValidator (KIP-768).
 */

import type { JWTVerifyOptions } from 'jose' with { 'resolution-mode': 'import' };
import { OperatorError } from '../../../base/operator-error';
import { errorMessage, systemErrorCode } from '../../../base/system-error';
import { wallMs } from '../../../base/times';
import { toDate } from '../../../platform/clock/to-date';
import { clientWallMs } from '../../../platform/platform';
import { type SaslContext, SaslError } from '../sasl-server';
import { JsonWebKeys } from './json-web-keys';
import { loadJose } from './load-jose';
import { invalidToken, type TokenValidator, type ValidToken } from './token-validator';

/** Throws an OperatorError if a setting is missing. */
export function signedTokens(context: SaslContext): TokenValidator {
  const { clock, settings } = context;
  checkSettings(context);
  const keys = new JsonWebKeys(context);
  const audience = [...settings.get('sasl.oauthbearer.expected.audience')];
  const issuer = settings.get('sasl.oauthbearer.expected.issuer');
  const userClaim = settings.get('sasl.oauthbearer.sub.claim.name');
  const scopeClaim = settings.get('sasl.oauthbearer.scope.claim.name');
  const options: JWTVerifyOptions = {
    clockTolerance: settings.get('sasl.oauthbearer.clock.skew.seconds'),
    requiredClaims: ['exp', 'iat'],
    ...(audience.length > 0 && { audience }),
    ...(issuer && { issuer }),
  };

  return {
    async validate(token): Promise<ValidToken> {
      const currentDate = toDate(clientWallMs(clock));
      try {
        const { payload } = await loadJose().jwtVerify(token, keys.find, {
          ...options,
          currentDate,
        });
        const user = payload[userClaim];
        if (typeof user !== 'string' || user.trim() === '') {
          throw invalidToken(
            `the token has no claim ${userClaim}`,
            'set sasl.oauthbearer.sub.claim.name to the claim that contains the user',
          );
        }
        if (!areScopes(payload[scopeClaim])) {
          const fix = 'set sasl.oauthbearer.scope.claim.name to the claim that contains scopes';
          throw invalidToken(`the claim ${scopeClaim} of the token is invalid`, fix);
        }
        return { user: user.trim(), expiresAtMs: wallMs((payload.exp ?? 0) * 1000) };
      } catch (error) {
        // jose also throws a TypeError, for example if the token names a key that is too short.
        throw error instanceof SaslError ? error : rejectionOf(error);
      }
    },
  };
}

function checkSettings({ listener, settings, logger }: SaslContext): void {
  const required = (setting: string, why: string, optOut?: string): OperatorError =>
    new OperatorError(
      `The listener ${listener} needs ${setting} to ${why}` +
        `${optOut === undefined ? '.' : `. To accept any, set ${optOut} to true.`}`,
    );
  if (settings.get('sasl.oauthbearer.jwks.endpoint.url') === null) {
    throw required('sasl.oauthbearer.jwks.endpoint.url', 'verify the signatures of tokens');
  }
  for (const claim of ['sub', 'scope'] as const) {
    const setting = `sasl.oauthbearer.${claim}.claim.name` as const;
    if (settings.get(setting) === '') throw required(setting, 'name a claim, but it is empty');
  }
  const optional = [
    [
      'sasl.oauthbearer.expected.audience',
      'check that tokens are for this cluster',
      'sasl.oauthbearer.allow.unverified.audience',
    ],
    [
      'sasl.oauthbearer.expected.issuer',
      'check who issued a token',
      'sasl.oauthbearer.allow.unverified.issuer',
    ],
  ] as const;
  for (const [setting, why, optOut] of optional) {
    if (settings.get(setting)?.length) continue;
    if (!settings.get(optOut)) throw required(setting, why, optOut);
    logger.warn('a claim of OAUTHBEARER tokens is not checked', { listener, missing: setting });
  }
}

/** Missing, one scope, or several different ones. */
function areScopes(claim: unknown): boolean {
  const isScope = (scope: unknown) => typeof scope === 'string' && scope.trim() !== '';
  if (Array.isArray(claim)) return claim.every(isScope) && new Set(claim).size === claim.length;
  return typeof claim !== 'string' || isScope(claim);
}

/** For the error codes of jose that have a more helpful explanation than its message. */
const REASONS: Readonly<Record<string, readonly [reason: string, fix: string]>> = {
  ERR_JWT_EXPIRED: ['the token has expired', 'refresh the token in the client'],
  ERR_JWS_SIGNATURE_VERIFICATION_FAILED: [
    'the signature of the token is invalid',
    'get the token from the identity provider of sasl.oauthbearer.jwks.endpoint.url',
  ],
  ERR_JWKS_NO_MATCHING_KEY: [
    'the token was signed with an unknown key',
    'get the token from the identity provider of sasl.oauthbearer.jwks.endpoint.url',
  ],
  ERR_JOSE_NOT_SUPPORTED: [
    'the token is not signed, or not with a public key',
    'get the token from the identity provider of sasl.oauthbearer.jwks.endpoint.url',
  ],
  aud: [
    'the token is for another audience',
    'request a token for sasl.oauthbearer.expected.audience',
  ],
  iss: ['the token is from another issuer', 'correct sasl.oauthbearer.expected.issuer'],
};

function rejectionOf(error: unknown): Error {
  const { claim = '' } = error as { readonly claim?: string };
  const known = REASONS[claim] ?? REASONS[systemErrorCode(error) ?? ''];
  const [reason, fix] = known ?? [errorMessage(error), 'correct the token that the client sends'];
  return invalidToken(reason, fix);
}
