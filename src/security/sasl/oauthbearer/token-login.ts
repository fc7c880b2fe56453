/**
 * The client side of OAUTHBEARER. A node gets its token from an identity provider (KIP-768), from a
 * file, or from itself if the token needs no signature.
 */
import { fileURLToPath } from 'node:url';
import { redactUrl } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import { clientWallMs, type Files, type Platform } from '../../../platform/platform';
import type { ScopedSettings } from '../../../settings/listener-settings';
import type { SaslClient } from '../sasl-client';
import { loadJose } from './load-jose';
import { parseSecretJson } from './token-validator';

export interface TokenPlatform extends Pick<Platform, 'clock' | 'network'> {
  readonly files: Pick<Files, 'readFile'>;
}
type Options = ReadonlyMap<string, string>;
type TokenSource = () => string | Promise<string>;

const MAX_BYTES = 1024 * 1024;
const TIMEOUT_MS = 10_000;
/** The pause after the identity provider has failed. */
const RETRY_MS = 1_000;

/**
 * Creates the client for each authentication. `options` are those of the login module in `setting`.
 * Throws an OperatorError if one is missing.
 */
export function tokenLogin(
  settings: ScopedSettings,
  setting: string,
  options: Options,
  platform: TokenPlatform,
): () => SaslClient {
  const url = settings.get('sasl.oauthbearer.token.endpoint.url');
  let source: TokenSource;
  if (url === null) source = unsignedTokens(setting, options, platform);
  else if (url.startsWith('file:')) source = () => readToken(platform.files, url);
  else source = cached(providerTokens(url, settings, options, platform), settings, platform);
  return () => tokenClient(source);
}

/** One authentication (RFC 7628). `extensions` are those of KIP-342, each as `name=value`. */
export function tokenClient(source: TokenSource, extensions: readonly string[] = []): SaslClient {
  let isSent = false;
  return {
    mechanism: 'OAUTHBEARER',
    async respond(challenge) {
      if (challenge.length > 0) {
        throw new Error(`the broker rejected the token (see its log): ${Buffer.from(challenge)}`);
      }
      if (isSent) return undefined;
      isSent = true;
      const fields = [`auth=Bearer ${await source()}`, ...extensions];
      return Buffer.from(`n,,\x01${fields.join('\x01')}\x01\x01`);
    },
  };
}

/** `url` starts with `file:`. */
export const readToken = (files: TokenPlatform['files'], url: string): string =>
  files.readFile(fileURLToPath(url)).toString().trim();

/**
 * Gets a token with the grant `client_credentials` of OAuth 2.0 (RFC 6749 §4.4). Rejects with an
 * Error that contains no secret.
 */
export async function requestToken(
  network: TokenPlatform['network'],
  url: string,
  { id, secret, scope }: Readonly<Record<'id' | 'secret' | 'scope', string | undefined>>,
  timeoutMs = TIMEOUT_MS,
): Promise<string> {
  const form = new URLSearchParams({ grant_type: 'client_credentials', ...(scope && { scope }) });
  const headers = {
    authorization: `Basic ${Buffer.from([id, secret].join(':')).toString('base64')}`,
    accept: 'application/json',
    'content-type': 'application/x-www-form-urlencoded',
  };
  try {
    const request = { method: 'POST', headers, body: `${form}` };
    const body = await network.download(url, { maxBytes: MAX_BYTES, timeoutMs, request });
    const token: unknown = (parseSecretJson(body) as { access_token?: unknown })?.access_token;
    if (typeof token === 'string') return token;
    throw new Error('the response has no access_token');
  } catch (error) {
    throw new Error(`${redactUrl(url)} sent no token: ${errorMessage(error)}`);
  }
}

/** The claims are in options such as `unsecuredLoginStringClaim_sub="node"`. */
function unsignedTokens(setting: string, options: Options, { clock }: TokenPlatform): TokenSource {
  const claims = [...options].flatMap(([option, value]): [string, unknown][] => {
    const [, type, name] = /^unsecuredLogin(String|Number|List)Claim_(.+)$/.exec(option) ?? [];
    if (name === undefined) return [];
    // The first character of a list is its separator.
    if (type === 'List') return [[name, value.slice(1).split(value.charAt(0))]];
    return [[name, type === 'Number' ? Number(value) : value]];
  });
  if (claims.length === 0) {
    throw new OperatorError(
      'This node needs a token to log in to other nodes: set ' +
        'sasl.oauthbearer.token.endpoint.url. For unsigned tokens in tests, add ' +
        `unsecuredLoginStringClaim_sub="node" to ${setting}.`,
    );
  }
  const lifetimeSeconds = Number(options.get('unsecuredLoginLifetimeSeconds') ?? 3600);
  return () => {
    const iat = Math.floor(clientWallMs(clock) / 1000);
    const payload = { ...Object.fromEntries(claims), iat, exp: iat + lifetimeSeconds };
    return new (loadJose().UnsecuredJWT)(payload).encode();
  };
}

function providerTokens(
  url: string,
  settings: ScopedSettings,
  options: Options,
  { network }: TokenPlatform,
): TokenSource {
  const id =
    settings.get('sasl.oauthbearer.client.credentials.client.id') ?? options.get('clientId');
  const secret =
    settings.get('sasl.oauthbearer.client.credentials.client.secret') ??
    options.get('clientSecret');
  if (id === undefined || secret === undefined) {
    throw new OperatorError(
      `This node must log in at ${redactUrl(url)}: set ` +
        'sasl.oauthbearer.client.credentials.client.id and ' +
        'sasl.oauthbearer.client.credentials.client.secret.',
    );
  }
  const scope = settings.get('sasl.oauthbearer.scope') ?? options.get('scope');
  return () => requestToken(network, url, { id, secret, scope });
}

/** Shares a token between connections. If its renewal fails, it stays in use until it expires. */
function cached(
  source: TokenSource,
  settings: ScopedSettings,
  { clock }: TokenPlatform,
): TokenSource {
  let last: { readonly token: string; readonly expiresAtMs: number } | undefined;
  let current: Promise<string> | undefined;
  let renewAtMs = 0;
  const renew = async (): Promise<string> => {
    renewAtMs = Number.POSITIVE_INFINITY;
    try {
      const token = await source();
      last = { token, expiresAtMs: (loadJose().decodeJwt(token).exp ?? 0) * 1000 };
      const share = settings.get('sasl.login.refresh.window.factor');
      renewAtMs = clientWallMs(clock) + (last.expiresAtMs - clientWallMs(clock)) * share;
      return token;
    } catch (error) {
      renewAtMs = clientWallMs(clock) + RETRY_MS;
      if (last !== undefined && last.expiresAtMs > clientWallMs(clock)) return last.token;
      throw error;
    }
  };
  return () => {
    if (current === undefined || clientWallMs(clock) >= renewAtMs) current = renew();
    return current;
  };
}
