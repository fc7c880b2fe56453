/** An identity provider that publishes its keys over HTTP, and can add one. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

const ISSUER = 'https://identity.test';
const encode = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('base64url');

export class KeyServer {
  readonly #keys: unknown[] = [];
  readonly #server = createServer((_, response) =>
    response.end(JSON.stringify({ keys: this.#keys })),
  );
  /** A token whose key was there from the start. */
  readonly firstToken = this.tokenWithNewKey();

  static async start(): Promise<KeyServer> {
    const keys = new KeyServer();
    await once(keys.#server.listen(0, '127.0.0.1'), 'listening');
    return keys;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/keys`;
  }

  get settings() {
    return {
      'sasl.oauthbearer.jwks.endpoint.url': this.url,
      // ottla downloads the keys at most once in this time.
      'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': '100',
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': 'kafka',
    };
  }

  tokenWithNewKey(): string {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const header = { alg: 'ES256', kid: `key-${this.#keys.length}` };
    this.#keys.push({ ...publicKey.export({ format: 'jwk' }), ...header });
    const iat = Math.floor(Date.now() / 1000);
    const claims = { sub: 'alice', iss: ISSUER, aud: 'kafka', iat, exp: iat + 3600 };
    const text = `${encode(header)}.${encode(claims)}`;
    const key = { key: privateKey, dsaEncoding: 'ieee-p1363' } as const;
    return `${text}.${sign('sha256', Buffer.from(text), key).toString('base64url')}`;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }
}
