import { pathToFileURL } from 'node:url';
import { deferred } from '../../../src/base/deferred';
import { monotonicMs, wallMs } from '../../../src/base/times';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import { silentLogger } from '../../../src/platform/logging/logger';
import { oauthBearer } from '../../../src/security/sasl/oauthbearer/oauthbearer';
import {
  type SaslContext,
  SaslError,
  type SaslServer,
} from '../../../src/security/sasl/sasl-server';
import { eventually } from '../../support/eventually';
import { testSettings } from '../../support/settings';
import {
  defaultClaims,
  type IdentityProvider,
  ISSUER,
  identityProvider,
  unsignedToken,
} from '../../support/tokens';

const URL = 'https://identity.test/keys';
const PREFIX = 'sasl.oauthbearer';
const SIGNED = {
  [`${PREFIX}.jwks.endpoint.url`]: URL,
  [`${PREFIX}.expected.audience`]: 'kafka',
  [`${PREFIX}.expected.issuer`]: ISSUER,
};
const LOGIN_MODULE = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required';
const UNSECURED = { 'sasl.jaas.config': `${LOGIN_MODULE};` };

interface World extends SaslContext {
  /** What the web server of the identity provider responds; it is down if this is undefined. */
  jwks: string | undefined;
  /** The web server responds only after this has resolved. */
  hang?: Promise<void> | undefined;
  downloads: number;
  /** Each call of `clock.sleep`, which lasts until the test ends it. */
  readonly sleeps: { readonly delayMs: number; end(): void }[];
  nowMs: number;
  readonly warnings: string[];
}

function world(properties: Readonly<Record<string, string>>, jwks?: string): World {
  const warnings: string[] = [];
  const self: World = {
    jwks,
    downloads: 0,
    sleeps: [],
    nowMs: 0,
    warnings,
    listener: 'CLIENTS',
    settings: testSettings(properties).ofListener('CLIENTS').ofMechanism('OAUTHBEARER'),
    clock: {
      ...nodeClock(),
      monotonicMs: () => monotonicMs(self.nowMs),
      wallMs: () => wallMs(Date.now()),
      sleep: (delayMs) => new Promise((end) => void self.sleeps.push({ delayMs, end })),
    },
    random: nodeRandom,
    logger: { ...silentLogger, warn: (event) => void warnings.push(event) },
    disk: { readFile: () => Buffer.from(self.jwks ?? '') },
    network: {
      download: async () => {
        self.downloads += 1;
        await self.hang;
        if (self.jwks === undefined) throw new Error('the server is down');
        return Buffer.from(self.jwks);
      },
    },
    image: () => {
      throw new Error('tokens are not in the metadata');
    },
  };
  return self;
}

const firstMessage = (token: string, more = ''): Buffer =>
  Buffer.from(`n,,\x01auth=Bearer ${token}\x01${more}\x01`);

/** `User:alice`, or why the client cannot authenticate. */
async function authenticate(server: SaslServer, token: string): Promise<string> {
  const response = await server.respond(firstMessage(token));
  if (server.isComplete) return `${server.principal.type}:${server.principal.name}`;
  expect(Buffer.from(response).toString()).toMatch(/^{"status":"(invalid_token|insufficient_sco)/);
  const error: unknown = await Promise.resolve(server.respond(Buffer.from('\x01'))).catch(
    (thrown: unknown) => thrown,
  );
  return error instanceof SaslError ? error.message : `unexpected: ${String(error)}`;
}

let provider: IdentityProvider;
let stranger: IdentityProvider;
beforeAll(async () => {
  provider = await identityProvider();
  stranger = await identityProvider();
});

describe('a signed token', () => {
  test('authenticates its user until it expires', async () => {
    const server = oauthBearer(world(SIGNED, provider.jwks)).createServer();
    const claims = defaultClaims();
    expect(await authenticate(server, await provider.token(claims))).toBe('User:alice');
    expect(server.expiresAtMs).toBe(claims.exp * 1000);
  });

  test.each<[string, () => Promise<string> | string]>([
    ['the token has expired', () => provider.token({ exp: defaultClaims().iat - 31 })],
    ['the token is for another audience', () => provider.token({ aud: 'other' })],
    ['the token is from another issuer', () => provider.token({ iss: 'https://other' })],
    ['the signature of the token is invalid', () => stranger.token()],
    ['the token has no claim sub', () => provider.token({ sub: '' })],
    ['the claim scope of the token is invalid', () => provider.token({ scope: ['a', 'a'] })],
    ['missing required "iat" claim', () => provider.token({ iat: undefined })],
    ['the token is not signed, or not with a public key', () => unsignedToken(defaultClaims())],
    ['missing required "exp" claim', () => provider.token({ exp: undefined })],
    ['the claim scope of the token is invalid', () => provider.token({ scope: ' ' })],
    ['Invalid Compact JWS', () => 'secret'],
  ])('is rejected: %s', async (reason, token) => {
    const server = oauthBearer(world(SIGNED, provider.jwks)).createServer();
    expect(await authenticate(server, await token())).toBe(reason);
    expect(server.isComplete).toBe(false);
  });

  test('may have expired within the allowed clock skew', async () => {
    const settings = { ...SIGNED, [`${PREFIX}.clock.skew.seconds`]: '7200' };
    const server = oauthBearer(world(settings, provider.jwks)).createServer();
    const token = await provider.token({ exp: defaultClaims().iat - 60, sub: ' alice ' });
    expect(await authenticate(server, token)).toBe('User:alice');
  });

  test('is required if there are keys, even with the login module', async () => {
    const server = oauthBearer(world({ ...SIGNED, ...UNSECURED }, provider.jwks)).createServer();
    expect(await authenticate(server, unsignedToken(defaultClaims()))).toMatch('is not signed');
  });

  test('may have any audience and issuer if the settings allow it, with warnings', async () => {
    const settings = {
      [`${PREFIX}.jwks.endpoint.url`]: URL,
      [`${PREFIX}.allow.unverified.audience`]: 'true',
      [`${PREFIX}.allow.unverified.issuer`]: 'true',
    };
    const context = world(settings, provider.jwks);
    const token = await provider.token({ aud: 'other', iss: 'other' });
    expect(await authenticate(oauthBearer(context).createServer(), token)).toBe('User:alice');
    expect(context.warnings).toHaveLength(2);
  });

  test('can contain the user in another claim', async () => {
    const settings = { ...SIGNED, [`${PREFIX}.sub.claim.name`]: 'email' };
    const server = oauthBearer(world(settings, provider.jwks)).createServer();
    const token = await provider.token({ email: 'alice@example.org' });
    expect(await authenticate(server, token)).toBe('User:alice@example.org');
  });
});

describe('the keys of the identity provider', () => {
  test('are downloaded once, and again if a token has an unknown key', async () => {
    const context = world(SIGNED, provider.jwks);
    const mechanism = oauthBearer(context);
    const login = async (by: IdentityProvider) =>
      authenticate(mechanism.createServer(), await by.token());
    expect(await Promise.all([login(provider), login(provider)])).toEqual([
      'User:alice',
      'User:alice',
    ]);
    expect(context.downloads).toBe(1);

    const next = await identityProvider('key-2');
    context.jwks = next.jwks;
    // Not at once, because anyone can send tokens with unknown keys.
    expect(await login(next)).toBe('the token was signed with an unknown key');
    expect(context.downloads).toBe(1);
    context.nowMs += 10_000;
    expect(await login(next)).toBe('User:alice');
    expect(context.downloads).toBe(2);
  });

  test('stay in use while the server is down', async () => {
    const context = world(SIGNED, provider.jwks);
    const mechanism = oauthBearer(context);
    expect(await authenticate(mechanism.createServer(), await provider.token())).toBe('User:alice');
    context.jwks = undefined;
    context.nowMs += 3_600_000;
    for (let count = 0; count < 2; count += 1) {
      const login = authenticate(mechanism.createServer(), await provider.token());
      expect(await login).toBe('User:alice');
    }
    expect(context.downloads).toBe(2);
  });

  test('are needed, but a server that is down at the start is retried later', async () => {
    const context = world(SIGNED);
    const mechanism = oauthBearer(context);
    const login = async () => authenticate(mechanism.createServer(), await provider.token());
    expect(await login()).toBe('the keys that verify tokens are not available');
    context.jwks = provider.jwks;
    context.nowMs += 100;
    expect(await login()).toBe('User:alice');
  });

  test('are replaced after the refresh interval, so a revoked key stops working', async () => {
    const context = world(SIGNED, provider.jwks);
    const mechanism = oauthBearer(context);
    const login = async () => authenticate(mechanism.createServer(), await provider.token());
    await login();
    context.jwks = stranger.jwks;
    context.nowMs = 3_599_999;
    await login();
    expect(context.downloads).toBe(1);
    context.nowMs += 1;
    expect(await login()).toBe('the signature of the token is invalid');
  });

  describe('when a refresh is due', () => {
    const REFRESH_MS = 3_600_000;
    const REFUSED = 'the signature of the token is invalid';

    /** Loads the keys, revokes them, and lets the refresh interval pass. */
    async function revokeKeys() {
      const context = world(SIGNED, provider.jwks);
      const mechanism = oauthBearer(context);
      const token = await provider.token();
      const login = () => authenticate(mechanism.createServer(), token);
      await login();
      context.jwks = stranger.jwks;
      context.nowMs += REFRESH_MS;
      context.sleeps.length = 0;
      return { context, login };
    }

    test('are downloaded once for concurrent logins, which all use the new keys', async () => {
      const { context, login } = await revokeKeys();
      const response = deferred();
      context.hang = response.promise;
      const logins = Promise.all([login(), login(), login()]);
      await eventually(() => context.downloads > 1);
      response.resolve();
      expect(await logins).toEqual([REFUSED, REFUSED, REFUSED]);
      expect(context.downloads).toBe(2);
    });

    test('delay logins once and for one second, if the server hangs', async () => {
      const { context, login } = await revokeKeys();
      const response = deferred();
      context.hang = response.promise;
      const logins = Promise.all([login(), login()]);
      const sleep = await eventually(() => context.sleeps[0]);
      expect(sleep.delayMs).toBe(1000);
      sleep.end();
      expect(await logins).toEqual(['User:alice', 'User:alice']);

      context.nowMs += REFRESH_MS;
      expect(await login()).toBe('User:alice');
      expect(context.sleeps).toHaveLength(1);
      response.resolve();
      await eventually(async () => (await login()) === REFUSED);
    });

    test('are awaited again as soon as a failed download is retried', async () => {
      const { context, login } = await revokeKeys();
      context.jwks = undefined;
      expect(await login()).toBe('User:alice');
      context.jwks = stranger.jwks;
      context.nowMs += 10_000;
      expect(await login()).toBe(REFUSED);
    });
  });

  test('are requested less and less often while the server is down', async () => {
    const context = world({ ...SIGNED, [`${PREFIX}.jwks.endpoint.retry.backoff.max.ms`]: '400' });
    const mechanism = oauthBearer(context);
    const token = await provider.token();
    const retriesAtMs: number[] = [];
    for (; context.nowMs <= 1100; context.nowMs += 100) {
      const { downloads } = context;
      await authenticate(mechanism.createServer(), token);
      if (context.nowMs > 0 && context.downloads > downloads) retriesAtMs.push(context.nowMs);
    }
    expect(retriesAtMs).toEqual([100, 300, 700, 1100]);
  });

  test('are requested after the shortest pause again once the server has been up', async () => {
    const context = world(SIGNED);
    const mechanism = oauthBearer(context);
    const token = await provider.token();
    const logInAfter = async (pauseMs: number, jwks?: string) => {
      context.nowMs += pauseMs;
      context.jwks = jwks;
      await authenticate(mechanism.createServer(), token);
    };
    await logInAfter(0);
    await logInAfter(100);
    await logInAfter(200, provider.jwks);
    await logInAfter(3_600_000);
    const { downloads } = context;
    await logInAfter(100);
    expect(context.downloads).toBe(downloads + 1);
  });

  test('are not downloaded to check proposed settings', () => {
    const context = world(SIGNED, provider.jwks);
    oauthBearer({ ...context, isValidationOnly: true });
    expect(context.downloads).toBe(0);
  });

  test('can be in a file, which can change', async () => {
    const file = pathToFileURL('/keys.json').href;
    const context = world({ ...SIGNED, [`${PREFIX}.jwks.endpoint.url`]: file }, stranger.jwks);
    const mechanism = oauthBearer(context);
    const login = async () => authenticate(mechanism.createServer(), await provider.token());
    expect(await login()).toBe('the signature of the token is invalid');
    context.jwks = provider.jwks;
    expect(await login()).toBe('User:alice');
  });
});

describe('an unsecured token', () => {
  const validate = (token: string, settings: Readonly<Record<string, string>> = UNSECURED) =>
    authenticate(oauthBearer(world(settings)).createServer(), token);

  test('is accepted if the settings allow it, with a warning', async () => {
    const context = world(UNSECURED);
    const server = oauthBearer(context).createServer();
    expect(context.warnings).toHaveLength(1);
    expect(await authenticate(server, unsignedToken({ sub: 'eve', exp: 1e10 }))).toBe('User:eve');
    expect(server.expiresAtMs).toBe(1e13);
  });

  test.each([
    ['the token has expired', { exp: defaultClaims().iat - 1, iat: undefined }],
    ['the token has no expiration time', { exp: undefined }],
    ['the token is not valid yet', { iat: defaultClaims().iat + 600 }],
    ['the token is not valid yet', { exp: defaultClaims().iat - 9, iat: defaultClaims().iat - 5 }],
    ['the claim iat of the token is not a number', { iat: 'now' }],
    ['the token has no claim sub', { sub: ' ' }],
  ])('is rejected: %s', async (reason, claims) => {
    expect(await validate(unsignedToken({ ...defaultClaims(), ...claims }))).toBe(reason);
  });

  test('must have the scopes that the login module requires', async () => {
    const options = 'unsecuredValidatorRequiredScope="read write"';
    const settings = { 'sasl.jaas.config': `${LOGIN_MODULE} ${options};` };
    const claims = { ...defaultClaims(), scope: ['read'] };
    expect(await validate(unsignedToken(claims), settings)).toBe('the token lacks the scope write');
    expect(await validate(unsignedToken({ ...claims, scope: ['read', 'write'] }), settings)).toBe(
      'User:alice',
    );
  });

  test('can have other claims and a clock skew, as the login module says', async () => {
    const options = [
      'unsecuredValidatorPrincipalClaimName="user"',
      'unsecuredValidatorScopeClaimName="roles"',
      'unsecuredValidatorRequiredScope="read"',
      'unsecuredValidatorAllowableClockSkewMs="7200000"',
    ];
    const settings = { 'sasl.jaas.config': `${LOGIN_MODULE} ${options.join(' ')};` };
    const { iat } = defaultClaims();
    for (const times of [{ exp: iat - 600 }, { iat: iat + 3600, exp: iat + 4000 }]) {
      const token = unsignedToken({ user: 'eve', roles: 'read', ...times });
      expect(await validate(token, settings)).toBe('User:eve');
    }
    const reversed = unsignedToken({ user: 'eve', roles: 'read', iat, exp: iat });
    expect(await validate(reversed, settings)).toBe('the token is not valid yet');
  });

  test('is not one with a signature', async () => {
    const reason = 'the token is not an unsigned JWT';
    expect(await validate(await provider.token())).toBe(reason);
    for (const end of ['signature', '.more']) {
      expect(await validate(unsignedToken(defaultClaims()) + end)).toBe(reason);
    }
    expect(await validate(unsignedToken(defaultClaims(), 'HS256'))).toBe(reason);
  });
});

describe('the first message', () => {
  const respond = async (message: Buffer): Promise<string> => {
    const server = oauthBearer(world(UNSECURED)).createServer();
    try {
      await server.respond(message);
      return server.principal.name;
    } catch (error) {
      return error instanceof SaslError ? error.message : String(error);
    }
  };
  const token = unsignedToken(defaultClaims());

  test('can contain extensions and the name of the user', async () => {
    expect(await respond(firstMessage(token, 'traceId=123\x01'))).toBe('alice');
    const withId = (id: string) => Buffer.from(`n,a=${id},\x01auth=Bearer ${token}\x01\x01`);
    expect(await respond(withId('alice'))).toBe('alice');
    expect(await respond(withId('bob'))).toBe('the authorization id differs from the user name');
  });

  test.each([
    ['it is empty', ''],
    ['it has no token', 'n,,'],
    ['the end is missing', `n,,\x01auth=Bearer ${token}\x01`],
    ['it asks for channel binding', `y,,\x01auth=Bearer ${token}\x01\x01`],
    ['the scheme is not Bearer', `n,,\x01auth=Basic ${token}\x01\x01`],
    ['the token has another name', `n,,\x01other=Bearer ${token}\x01\x01`],
    ['the name of an extension is invalid', `n,,\x01auth=Bearer ${token}\x01x-y=1\x01\x01`],
  ])('is rejected if %s', async (_problem, message) => {
    expect(await respond(Buffer.from(message))).toBe('the message is malformed');
  });
});

describe('the settings', () => {
  test.each<[RegExp, Readonly<Record<string, string>>]>([
    [/cannot verify OAUTHBEARER tokens: set sasl.oauthbearer.jwks.endpoint.url/, {}],
    [/needs sasl.oauthbearer.expected.audience/, { [`${PREFIX}.jwks.endpoint.url`]: URL }],
    [
      /needs sasl.oauthbearer.expected.issuer/,
      { [`${PREFIX}.jwks.endpoint.url`]: URL, [`${PREFIX}.expected.audience`]: 'kafka' },
    ],
    [/cannot verify OAUTHBEARER tokens/, { 'sasl.jaas.config': 'OtherLoginModule required;' }],
    [
      /needs sasl.oauthbearer.jwks.endpoint.url/,
      {
        ...UNSECURED,
        'sasl.server.callback.handler.class': 'a.OAuthBearerValidatorCallbackHandler',
      },
    ],
    [
      /has an invalid option/,
      { 'sasl.jaas.config': `${LOGIN_MODULE} unsecuredValidatorAllowableClockSkewMs="long";` },
    ],
    [/must start with https:/, { ...SIGNED, [`${PREFIX}.jwks.endpoint.url`]: 'keys.json' }],
    [/no usable keys/, { ...SIGNED, [`${PREFIX}.jwks.endpoint.url`]: 'file:///keys.json' }],
    [/is org.example.Own, which/, { 'sasl.server.callback.handler.class': 'org.example.Own' }],
  ])('are checked at the start: %s', (message, properties) => {
    expect(() => oauthBearer(world(properties))).toThrow(message);
  });
});

describe('the login and the query of the URL of the keys', () => {
  const withUrl = (url: string) => world({ ...SIGNED, [`${PREFIX}.jwks.endpoint.url`]: url });

  test.each([
    [URL, URL],
    ['https://ann:hunter2@identity.test/keys?key=hunter3', 'https://…@identity.test/keys?…'],
    ['https://hunter2@identity.test/keys', 'https://…@identity.test/keys'],
    ['https://ann:hunter/2@hunter3@identity.test/keys', 'https://…@identity.test/keys'],
    ['https://ann:hunter#2@identity.test/keys', 'https://…@'],
    ['https://identity.test/keys?user=ann@hunter2&key=hunter3', 'https://…@?…'],
  ])('are not logged for a failed download or login: %s', async (url, shownUrl) => {
    const recurring = jest.fn();
    const context = { ...withUrl(url), logger: { ...silentLogger, recurring } };
    const server = oauthBearer(context).createServer();
    await authenticate(server, await provider.token());
    expect(recurring.mock.calls[0][2]).toEqual({ url: shownUrl, error: 'the server is down' });
    expect(server.rejection).toMatchObject({
      fix: `check that the broker can read ${shownUrl}`,
      clientMessage: '{"status":"invalid_token"}',
    });
  });

  test.each([
    ['htps://ann:hunter2@identity.test/keys?key=hunter3', 'htps://…@identity.test/keys?…'],
    ['ann:hunter2@identity.test/keys', '…@identity.test/keys'],
    ['file:///keys.json?key=hunter2', 'file:///keys.json?…'],
  ])('are not in the error for the invalid URL %s', (url, shownUrl) => {
    expect(() => oauthBearer(withUrl(url))).toThrow(`.url is ${shownUrl}, `);
  });
});
