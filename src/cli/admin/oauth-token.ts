/** Gets a token for OAUTHBEARER from a file, or with OAuth's client credentials (KIP-768). */
import { readFile } from 'node:fs/promises';
import type { Properties } from '../../settings/settings';

/** `jaas` contains the options in `sasl.jaas.config`. Rejects with an Error that has no secret. */
export async function fetchToken(
  properties: Properties,
  jaas: Properties,
  timeoutMs: number,
): Promise<string> {
  const url = properties.get('sasl.oauthbearer.token.endpoint.url');
  if (url === undefined) throw new Error('sasl.oauthbearer.token.endpoint.url is not set');
  if (url.startsWith('file:')) return (await readFile(new URL(url), 'utf8')).trim();
  // The names of Kafka 4.1, of librdkafka, and of older Java clients.
  const setting = (name: string, option: string): string | undefined =>
    properties.get(`sasl.oauthbearer.client.credentials.${name}`) ??
    properties.get(`sasl.oauthbearer.${name}`) ??
    jaas.get(option);
  const login = [setting('client.id', 'clientId'), setting('client.secret', 'clientSecret')];
  const scope = setting('scope', 'scope');
  const response = await fetch(url, {
    method: 'POST',
    headers: { authorization: `Basic ${Buffer.from(login.join(':')).toString('base64')}` },
    body: new URLSearchParams({ grant_type: 'client_credentials', ...(scope && { scope }) }),
    signal: AbortSignal.timeout(timeoutMs),
  }).catch((error: Error) => {
    throw new Error(`the token endpoint does not respond: ${error.cause ?? error}`);
  });
  const body = (response.ok ? await response.json() : {}) as { access_token?: string };
  if (body.access_token !== undefined) return body.access_token;
  throw new Error(`the token endpoint sent no token (status ${response.status})`);
}
