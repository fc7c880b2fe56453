/** The interface of OAUTHBEARER token validators. */
import type { WallMs } from '../../../base/times';
import { SaslError } from '../sasl-server';

export interface TokenValidator {
  /** Fails with an error from `invalidToken` if the token is not valid. */
  validate(token: string): ValidToken | Promise<ValidToken>;
}

export interface ValidToken {
  readonly user: string;
  readonly expiresAtMs: WallMs;
}

/** The client gets `status` as a challenge, and its login fails only after its reply (RFC 7628). */
export class InvalidTokenError extends SaslError {
  constructor(
    reason: string,
    fix: string,
    readonly status: string,
  ) {
    super(reason, { fix, clientMessage: status });
  }
}

/**
 * `reason` and `fix` are for the log. The client only gets the status, and the scope that it needs
 * if that is what the token lacks.
 */
export function invalidToken(reason: string, fix: string, neededScope?: string): SaslError {
  const status =
    neededScope === undefined
      ? '{"status":"invalid_token"}'
      : `{"status":"insufficient_scope", "scope":"${neededScope}"}`;
  return new InvalidTokenError(reason, fix, status);
}

/** Like `JSON.parse`, but errors do not quote the input. */
export function parseSecretJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    throw new Error('it is not JSON');
  }
}
