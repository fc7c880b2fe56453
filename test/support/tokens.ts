/** Tokens of an identity provider, for tests. */

type Claims = Readonly<Record<string, unknown>>;

export interface IdentityProvider {
  /** A file with its public keys. */
  readonly jwks: string;
  /** A signed token of `alice` for the audience `kafka`, valid for an hour. */
  token(claims?: Claims): Promise<string>;
}

export const ISSUER = 'https://identity.test';

export async function identityProvider(keyId = 'key-1'): Promise<IdentityProvider> {
  const { exportJWK, generateKeyPair, SignJWT } = await import('jose');
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const key = { ...(await exportJWK(publicKey)), kid: keyId, alg: 'ES256' };
  return {
    jwks: JSON.stringify({ keys: [key] }),
    token: (claims) =>
      new SignJWT({ ...defaultClaims(), ...claims })
        .setProtectedHeader({ alg: 'ES256', kid: keyId })
        .sign(privateKey),
  };
}

export function defaultClaims() {
  const iat = Math.floor(Date.now() / 1000);
  return { sub: 'alice', iss: ISSUER, aud: 'kafka', iat, exp: iat + 3600 };
}

export const unsignedToken = (claims: Claims, algorithm = 'none'): string =>
  `${encode({ alg: algorithm })}.${encode(claims)}.`;

const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
