/** Follows each SASL setting from the properties of a whole node to what a client sees. */

import { createHmac } from 'node:crypto';
import type { AnyApi, RequestDraft } from '../../../src/protocol/api';
import { CreateDelegationToken } from '../../../src/protocol/apis/create-delegation-token';
import { DescribeDelegationToken } from '../../../src/protocol/apis/describe-delegation-token';
import { IncrementalAlterConfigs } from '../../../src/protocol/apis/incremental-alter-configs';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../src/protocol/apis/sasl-handshake';
import { Errors } from '../../../src/protocol/errors';
import { SASL_SETTINGS, SaslClient } from '../../server/support/sasl-node';
import { eventually } from '../../support/eventually';
import { startSingleNode } from '../../support/single-node';
import {
  type IdentityProvider,
  ISSUER,
  identityProvider,
  unsignedToken,
} from '../../support/tokens';
import { TestWorld } from '../../support/world';

type Properties = Readonly<Record<string, string>>;
type Claims = Readonly<Record<string, unknown>>;

const MODULES = 'org.apache.kafka.common.security';
const PLAIN_MODULE = `${MODULES}.plain.PlainLoginModule required`;
const OAUTH_MODULE = `${MODULES}.oauthbearer.OAuthBearerLoginModule required`;
const LISTENER = 'listener.name.sasl.';
const ALICE = '\0alice\0alice-secret';
const KEYS_URL = 'https://identity.test/realms/shop/protocol/openid-connect/certs';
const MINUTE_MS = 60_000;
const NEW_TOKEN = {
  ownerPrincipalType: null,
  ownerPrincipalName: null,
  renewers: [],
  maxLifetimeMs: -1n,
};

let provider: IdentityProvider;
beforeAll(async () => {
  provider = await identityProvider();
});

const addPrefix = (prefix: string, settings: Properties): Properties =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [prefix + name, value]));

async function start(settings: Properties) {
  const world = new TestWorld();
  const [machine, clients] = [world.machine('one'), world.machine('client')];
  const download = jest.spyOn(machine.network, 'download').mockImplementation(async (url) => {
    if (url !== KEYS_URL) throw new Error('there is no such page');
    return Buffer.from(provider.jwks);
  });
  await startSingleNode(world, machine, {
    listeners: SASL_SETTINGS.listeners,
    'listener.security.protocol.map': SASL_SETTINGS['listener.security.protocol.map'],
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.jaas.config': `${PLAIN_MODULE} user_alice="alice-secret" user_bob="bob-secret";`,
    'delegation.token.secret.key': 'key',
    ...settings,
  });
  const connect = (port = 9094) => new SaslClient(clients.network, 'one', port);

  /** Resolves with undefined if the node closes the connection instead of responding. */
  async function ask<A extends AnyApi>(client: SaslClient, api: A, request: RequestDraft<A>) {
    const [, version] = api.servedVersions;
    const { arrivals } = client;
    client.send(api, version, request);
    // Another thread verifies signatures, so simulated time alone does not bring the response.
    await eventually(async () => {
      await world.advance(20);
      return client.arrivals > arrivals || client.isClosed;
    });
    return client.arrivals > arrivals ? client.response(api, version) : undefined;
  }

  async function logIn(mechanism: string, message: string) {
    const client = connect();
    await ask(client, SaslHandshake, { mechanism });
    const response = await ask(client, SaslAuthenticate, { authBytes: Buffer.from(message) });
    const isAccepted = response?.errorCode === Errors.NONE && response.authBytes.length === 0;
    return { client, response, isAccepted };
  }

  /** Resolves with the user as whom the node knows the client, or else with `rejected`. */
  async function identify(mechanism: string, message: string) {
    const { client, isAccepted } = await logIn(mechanism, message);
    if (!isAccepted) return 'rejected';
    return (await ask(client, CreateDelegationToken, NEW_TOKEN))?.principalName;
  }

  const nowSeconds = Math.floor(machine.clock.wallMs() / 1000);
  async function presentToken(
    claims: Claims = {},
    encode: (all: Claims) => unknown = provider.token,
  ) {
    const token = await encode({
      sub: 'alice',
      iat: nowSeconds,
      exp: nowSeconds + 3600,
      ...claims,
    });
    return identify('OAUTHBEARER', `n,,\x01auth=Bearer ${token}\x01\x01`);
  }

  /** Resolves with the error message. */
  async function alter(name: string, value: string) {
    const configs = [{ name, value, configOperation: 0 }];
    const resources = [{ resourceType: 4, resourceName: '1', configs }];
    const response = await ask(connect(9092), IncrementalAlterConfigs, {
      resources,
      validateOnly: false,
    });
    return response?.responses[0]?.errorMessage;
  }

  return { world, download, nowSeconds, connect, ask, logIn, identify, presentToken, alter };
}

describe.each(['', LISTENER])('with the prefix "%s"', (prefix) => {
  test('sasl.enabled.mechanisms lists all that a client may use', async () => {
    const node = await start({
      [`${prefix}sasl.enabled.mechanisms`]: 'SCRAM-SHA-256, SCRAM-SHA-512',
    });
    expect(await node.ask(node.connect(), SaslHandshake, { mechanism: 'PLAIN' })).toMatchObject({
      errorCode: Errors.UNSUPPORTED_SASL_MECHANISM,
      mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'],
    });
  });

  test.each([
    ['1024', 900, true],
    ['1024', 1100, false],
    ['1048576', 600_000, true],
    ['-1', 600_000, true],
  ])(
    'sasl.server.max.receive.size=%s reads a login of %i bytes: %s',
    async (size, bytes, isRead) => {
      const node = await start({ [`${prefix}sasl.server.max.receive.size`]: size });
      const { response } = await node.logIn('PLAIN', `\0alice\0${'x'.repeat(bytes)}`);
      expect(response !== undefined).toBe(isRead);
    },
  );

  test('sasl.server.max.receive.size does not limit a client that has logged in', async () => {
    const node = await start({ [`${prefix}sasl.server.max.receive.size`]: '1024' });
    const { client } = await node.logIn('PLAIN', ALICE);
    expect(
      await node.ask(client, Metadata, { topics: [{ name: 'x'.repeat(2000) }] }),
    ).toBeDefined();
  });

  test('connection.failed.authentication.delay.ms delays the rejection', async () => {
    const node = await start({ [`${prefix}connection.failed.authentication.delay.ms`]: '5000' });
    const client = node.connect();
    await node.ask(client, SaslHandshake, { mechanism: 'PLAIN' });
    client.authenticate('\0alice\0wrong');
    await node.world.advance(4_990);
    expect([client.responses(), client.isClosed]).toEqual([[], false]);
    await node.world.advance(20);
    expect(client.response(SaslAuthenticate, 2).errorCode).toBe(Errors.SASL_AUTHENTICATION_FAILED);
  });
});

test.each(['', LISTENER, `${LISTENER}plain.`])(
  '%sconnections.max.reauth.ms ends a session',
  async (prefix) => {
    const node = await start({
      [`${prefix}connections.max.reauth.ms`]: '60000',
      [`${LISTENER}oauthbearer.connections.max.reauth.ms`]: '1000',
    });
    const { client, response } = await node.logIn('PLAIN', ALICE);
    expect(response?.sessionLifetimeMs).toBe(MINUTE_MS);
    await node.world.advance(MINUTE_MS);
    expect(await node.ask(client, Metadata, { topics: [] })).toBeUndefined();
  },
);

describe.each(['', LISTENER, `${LISTENER}oauthbearer.`])('%ssasl.oauthbearer', (prefix) => {
  const startSigned = (settings: Properties, others: Properties = {}) =>
    start({
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.jaas.config': `${OAUTH_MODULE};`,
      ...addPrefix(`${prefix}sasl.oauthbearer.`, {
        'jwks.endpoint.url': KEYS_URL,
        'expected.audience': 'kafka',
        'expected.issuer': ISSUER,
        ...settings,
      }),
      ...others,
    });

  test.each<[Properties, Claims, string]>([
    [{ 'sub.claim.name': 'preferred_username' }, { preferred_username: 'bob' }, 'bob'],
    [{ 'sub.claim.name': 'https://shop.test/user' }, { 'https://shop.test/user': 'bob' }, 'bob'],
    [{ 'sub.claim.name': 'preferred_username' }, {}, 'rejected'],
    [{ 'scope.claim.name': 'scp' }, { scp: 'read write', scope: '' }, 'alice'],
    [{ 'scope.claim.name': 'scp' }, { scp: ['read', 'read'] }, 'rejected'],
    [{ 'expected.audience': 'account, api://shop' }, { aud: ['web', 'api://shop'] }, 'alice'],
    [{ 'expected.audience': 'account, api://shop' }, { aud: 'kafka' }, 'rejected'],
    [{ 'expected.issuer': `${ISSUER}/shop` }, { iss: `${ISSUER}/shop` }, 'alice'],
    [{ 'expected.issuer': `${ISSUER}/shop` }, { iss: ISSUER }, 'rejected'],
    [{ 'allow.unverified.audience': 'true', 'expected.audience': '' }, { aud: 'web' }, 'alice'],
    [{ 'allow.unverified.audience': 'true' }, { aud: 'web' }, 'rejected'],
    [{ 'allow.unverified.issuer': 'true', 'expected.issuer': '' }, { iss: 'other' }, 'alice'],
    [{ 'allow.unverified.issuer': 'true', 'expected.issuer': '' }, { iss: undefined }, 'alice'],
    [{ 'allow.unverified.issuer': 'true' }, { iss: 'other' }, 'rejected'],
  ])('with %j, a token with %j is %s', async (settings, claims, user) => {
    const node = await startSigned(settings);
    expect(await node.presentToken(claims)).toBe(user);
  });

  test.each(['sub.claim.name', 'scope.claim.name', 'expected.audience', 'expected.issuer'])(
    'an empty %s prevents startup',
    async (name) => {
      await expect(startSigned({ [name]: '' })).rejects.toThrow(name);
    },
  );

  test('clock.skew.seconds is how early or late a token may come', async () => {
    const { presentToken, nowSeconds } = await startSigned({ 'clock.skew.seconds': '300' });
    expect(await presentToken({ nbf: nowSeconds + 200 })).toBe('alice');
    expect(await presentToken({ nbf: nowSeconds + 400 })).toBe('rejected');
    expect(await presentToken({ exp: nowSeconds - 200 })).not.toBe('rejected');
    expect(await presentToken({ exp: nowSeconds - 400 })).toBe('rejected');
  });

  test('jwks.endpoint.refresh.ms renews the keys, even within the longest backoff', async () => {
    const node = await startSigned({
      'jwks.endpoint.refresh.ms': '60000',
      'jwks.endpoint.retry.backoff.max.ms': '600000',
    });
    await node.presentToken();
    expect(node.download).toHaveBeenCalledTimes(1);
    await node.world.advance(MINUTE_MS);
    await node.presentToken();
    expect(node.download).toHaveBeenCalledTimes(2);
  });

  test('jwks.endpoint.retry.backoff.ms doubles up to its maximum', async () => {
    const node = await startSigned({
      'jwks.endpoint.url': `${KEYS_URL}/missing`,
      'jwks.endpoint.retry.backoff.ms': '30000',
      'jwks.endpoint.retry.backoff.max.ms': '50000',
    });
    const downloads: number[] = [];
    for (let step = 0; step < 5; step += 1) {
      await node.world.advance(18_000);
      await node.presentToken();
      downloads.push(node.download.mock.calls.length);
    }
    expect(downloads).toEqual([1, 2, 2, 2, 3]);
  });

  test.each([
    ['OAuthBearerValidatorCallbackHandler', 'alice', 'rejected'],
    ['secured.OAuthBearerValidatorCallbackHandler', 'alice', 'rejected'],
    ['internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler', 'rejected', 'alice'],
  ])('with %s, a signed token is %s and an unsigned one %s', async (name, signed, unsigned) => {
    const setting = `${prefix}sasl.server.callback.handler.class`;
    const node = await startSigned({}, { [setting]: `${MODULES}.oauthbearer.${name}` });
    expect(await node.presentToken()).toBe(signed);
    expect(await node.presentToken({}, unsignedToken)).toBe(unsigned);
  });
});

describe('a dynamic change', () => {
  test('of sasl.enabled.mechanisms applies to the next login', async () => {
    const node = await start({});
    const tryMechanism = async (mechanism: string) =>
      (await node.ask(node.connect(), SaslHandshake, { mechanism }))?.errorCode;
    expect(await node.alter('sasl.enabled.mechanisms', 'SCRAM-SHA-512')).toBeNull();
    expect(await tryMechanism('PLAIN')).toBe(Errors.UNSUPPORTED_SASL_MECHANISM);
    expect(await tryMechanism('SCRAM-SHA-512')).toBe(Errors.NONE);
  });

  test('of sasl.jaas.config replaces the users of PLAIN', async () => {
    const node = await start({});
    expect(await node.alter('sasl.jaas.config', `${PLAIN_MODULE} user_carol="new";`)).toBeNull();
    expect(await node.identify('PLAIN', ALICE)).toBe('rejected');
    expect(await node.identify('PLAIN', '\0carol\0new')).toBe('carol');
  });

  test('of sasl.jaas.config replaces the rules for unsigned tokens', async () => {
    const node = await start({
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.jaas.config': `${OAUTH_MODULE};`,
    });
    const stricter = `${OAUTH_MODULE} unsecuredValidatorRequiredScope="kafka";`;
    expect(await node.alter('sasl.jaas.config', stricter)).toBeNull();
    expect(await node.presentToken({}, unsignedToken)).toBe('rejected');
    expect(await node.presentToken({ scope: 'kafka' }, unsignedToken)).toBe('alice');
  });

  test.each([
    ['sasl.enabled.mechanisms', 'SCRAM-SHA-512'],
    ['plain.sasl.jaas.config', `${PLAIN_MODULE};`],
  ])('of %s is refused with the prefix of an open listener', async (name, value) => {
    const node = await start({});
    expect(await node.alter(LISTENER + name, value)).toMatch(
      `${name} cannot change on an open listener`,
    );
  });
});

test('delegation tokens have the key and the lifetimes of the settings', async () => {
  const node = await start({
    'delegation.token.secret.key': 'c2VjcmV0+/=',
    'delegation.token.max.lifetime.ms': '2592000000',
    'delegation.token.expiry.time.ms': '30000',
    'delegation.token.expiry.check.interval.ms': '60000',
  });
  const { client } = await node.logIn('PLAIN', ALICE);
  const token = await node.ask(client, CreateDelegationToken, NEW_TOKEN);
  if (token === undefined) throw new Error('the node has closed the connection');
  expect(token.maxTimestampMs - token.issueTimestampMs).toBe(2_592_000_000n);
  expect(token.expiryTimestampMs - token.issueTimestampMs).toBe(30_000n);
  expect(token.hmac).toEqual(createHmac('sha512', 'c2VjcmV0+/=').update(token.tokenId).digest());

  const listTokens = async () =>
    (await node.ask(client, DescribeDelegationToken, { owners: null }))?.tokens;
  expect(await listTokens()).toHaveLength(1);
  await node.world.advance(MINUTE_MS);
  expect(await listTokens()).toEqual([]);
});
