/** Logins with passwords and of other nodes: both sides of each mechanism, without a connection. */
import { wallMs } from '../../../src/base/times';
import { type ScramCredential, scramKey } from '../../../src/metadata/image/access';
import type { MetadataImage } from '../../../src/metadata/image/image';
import { nodeRandom } from '../../../src/platform/crypto/node-random';
import { silentLogger } from '../../../src/platform/logging/logger';
import { nodeLogin } from '../../../src/security/sasl/node-login';
import { Passwords, passwordLogins } from '../../../src/security/sasl/passwords';
import { passwordClient, type SaslClient } from '../../../src/security/sasl/sasl-client';
import { SaslListener } from '../../../src/security/sasl/sasl-listener';
import type { SaslContext, SaslServer } from '../../../src/security/sasl/sasl-server';
import {
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
  scramCredential,
} from '../../../src/security/sasl/scram-credentials';
import { testSettings } from '../../support/settings';

const [SHA_256, SHA_512] = SCRAM_MECHANISMS as [ScramMechanism, ScramMechanism];
const PREFIX = 'listener.name.clients';
const PLAIN_USERS = `${PREFIX}.plain.sasl.jaas.config`;
const PROPERTIES = {
  [`${PREFIX}.sasl.enabled.mechanisms`]: 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
  [PLAIN_USERS]: 'PlainLoginModule required username="node" user_paul="plain" user_empty="";',
  [`${PREFIX}.oauthbearer.sasl.jaas.config`]: 'OAuthBearerLoginModule required;',
};
const PLATFORM = { clock: { wallMs: () => wallMs(1_000_000) }, random: nodeRandom };

/** All credentials have the same salt. */
function credentialOf(scram: ScramMechanism, user: string, password: string, iterations?: number) {
  const [salt, count] = [Buffer.from('salt'), iterations ?? MIN_ITERATIONS];
  return scramCredential(scram, user, salt, count, saltedPassword(scram, password, salt, count));
}

const ALICE = credentialOf(SHA_256, 'alice', 'secret');
const CREDENTIALS = [
  ALICE,
  { ...ALICE, user: 'a=2C,b' },
  { ...ALICE, user: 'bob' },
  credentialOf(SHA_512, 'alice', 'longer'),
  credentialOf(SHA_256, 'weak', 'secret', 1),
];

function imageWith(credentials: readonly ScramCredential[]): MetadataImage {
  const scramByKey = new Map(credentials.map((one) => [scramKey(one.mechanism, one.user), one]));
  return { scramByKey } as unknown as MetadataImage;
}

function createListener(properties: Readonly<Record<string, string>> = {}): SaslListener {
  const settings = testSettings({ ...PROPERTIES, ...properties }).ofListener('CLIENTS');
  const image = () => imageWith(CREDENTIALS);
  const context = { ...PLATFORM, listener: 'CLIENTS', settings, logger: silentLogger, image };
  return new SaslListener(context as unknown as SaslContext);
}

const listener = createListener();
const serverOf = (mechanism: string) => listener.createServer(mechanism) as SaslServer;
const clientOf = (mechanism: string, username: string, password: string) =>
  passwordClient(mechanism, { username, password }, nodeRandom) as SaslClient;

type Change = (message: string) => string;

/** Resolves with the user. `change` alters each message of both sides. */
async function exchange(client: SaslClient, change: Change = (message) => message) {
  const server = serverOf(client.mechanism);
  const changed = (message: Uint8Array) => Buffer.from(change(Buffer.from(message).toString()));
  let message = await client.respond(new Uint8Array());
  while (message !== undefined) {
    message = await client.respond(changed(await server.respond(changed(message))));
  }
  return server.principal.name;
}

/** Resolves with the user, or with the reason why a side has given up. */
const logIn = (client: SaslClient, change?: Change): Promise<string> =>
  exchange(client, change).catch((error: Error) => error.message);

describe('a login with a password', () => {
  test.each([
    ['PLAIN', 'paul', 'plain', 'paul'],
    ['PLAIN', 'paul', 'other', 'wrong password'],
    ['PLAIN', 'nobody', 'plain', 'unknown user'],
    ['PLAIN', 'username', 'node', 'unknown user'],
    ['PLAIN', 'empty', '', 'no password'],
    ['PLAIN', '', 'plain', 'no user name'],
    ['PLAIN', 'paul', 'plain\0more', 'the message is malformed'],
    ['SCRAM-SHA-256', 'alice', 'secret', 'alice'],
    ['SCRAM-SHA-256', 'a=2C,b', 'secret', 'a=2C,b'],
    ['SCRAM-SHA-256', 'alice', 'longer', 'wrong password'],
    ['SCRAM-SHA-256', 'weak', 'secret', 'the credential has fewer than 4096 iterations'],
    ['SCRAM-SHA-512', 'alice', 'longer', 'alice'],
    [
      'SCRAM-SHA-512',
      'bob',
      'secret',
      'unknown user, or user without a credential for SCRAM-SHA-512',
    ],
  ])('with %s as %j and %j has the result: %s', async (mechanism, user, password, result) => {
    expect(await logIn(clientOf(mechanism, user, password))).toBe(result);
  });

  test.each([
    ['PLAIN', 'paul', 'Authentication failed: Invalid username or password'],
    ['SCRAM-SHA-256', 'alice', undefined],
  ])(
    'with %s tells the log, but not the client, whether a user exists',
    async (mechanism, known, clientMessage) => {
      for (const user of [known, 'nobody']) {
        await expect(exchange(clientOf(mechanism, user, 'wrong'))).rejects.toMatchObject({
          user,
          isUserKnown: user === known,
          clientMessage,
        });
      }
    },
  );

  test.each([
    ['paul', 'paul'],
    ['admin', 'the authorization id differs from the user name'],
  ])('with PLAIN and the authorization id %s has the result: %s', async (id, result) => {
    const addId = (message: string) => message.replace(/^\0/, `${id}\0`);
    expect(await logIn(clientOf('PLAIN', 'paul', 'plain'), addId)).toBe(result);
  });

  test.each([
    [/^n,,/, 'alice', 'n,a=alice,'],
    [/^n,,/, 'the authorization id differs from the user name', 'n,a=admin,'],
    [/^n,,.*/, 'the message is malformed', `$&${'x'.repeat(4096)}`],
    [/^c=biws,r=/, 'the client sent the wrong nonce', '$&x'],
    [/,p=.*/, 'wrong password', ',p='],
    [/^r=/, 'the other node sent an invalid SCRAM nonce', 'r=x'],
    [/i=4096$/, 'the other node requested 4095 iterations for SCRAM', 'i=4095'],
    [/i=4096$/, 'the other node requested 16385 iterations for SCRAM', 'i=16385'],
    [/^v=.*/, 'the other node could not prove that it knows the SCRAM', `v=${'A'.repeat(43)}=`],
    [/^v=.*/, 'the other node could not prove that it knows the SCRAM', ''],
  ])('with SCRAM and a changed %s has the result: %s', async (pattern, result, text) => {
    const change = (message: string) => message.replace(pattern, text);
    expect(await logIn(clientOf('SCRAM-SHA-256', 'alice', 'secret'), change)).toMatch(result);
  });
});

describe('a listener', () => {
  test('offers only its own mechanisms, each with its own settings', () => {
    const one = createListener({
      [`${PREFIX}.sasl.enabled.mechanisms`]: 'PLAIN',
      [`${PREFIX}.plain.connections.max.reauth.ms`]: '7000',
      'connections.max.reauth.ms': '9000',
    });
    expect(one.createServer('SCRAM-SHA-256')).toBeUndefined();
    expect([one.maxReauthMs('PLAIN'), one.maxReauthMs('OAUTHBEARER')]).toEqual([7000, 9000]);
  });

  test('applies changed users and mechanisms to the next login', () => {
    const all = testSettings(PROPERTIES);
    const settings = all.ofListener('CLIENTS');
    const context = { ...PLATFORM, listener: 'CLIENTS', settings, logger: silentLogger };
    const one = new SaslListener(context as unknown as SaslContext);
    const changes = new Map([
      [PLAIN_USERS, 'PlainLoginModule required user_paul="new";'],
      [`${PREFIX}.sasl.enabled.mechanisms`, 'PLAIN'],
    ]);
    all.applyDynamic(changes, new Map());
    const logInWith = (password: string) => () =>
      one.createServer('PLAIN')?.respond(Buffer.from(`\0paul\0${password}`));
    expect(logInWith('plain')).toThrow('wrong password');
    expect(logInWith('new')).not.toThrow();
    expect(one.createServer('SCRAM-SHA-256')).toBeUndefined();
  });

  test.each([
    ['false', 'wrong password'],
    ['true', 'the client sent the wrong nonce'],
  ])('with ottla.strict=%s gives a repeated SCRAM nonce the error: %s', async (strict, error) => {
    const strictOrNot = createListener({ 'ottla.strict': strict });
    const server = strictOrNot.createServer('SCRAM-SHA-256') as SaslServer;
    const first = Buffer.from(await server.respond(Buffer.from('n,,n=alice,r=own,tokenauth=no')));
    const nonce = first.toString().slice('r='.length, first.indexOf(','));
    expect(() => server.respond(Buffer.from(`c=biws,r=own${nonce},p=`))).toThrow(error);
  });

  test.each([
    [{ [`${PREFIX}.sasl.enabled.mechanisms`]: 'PLAIN,GSSAPI' }, 'mechanism GSSAPI, which ottla'],
    [{ [PLAIN_USERS]: 'ScramLoginModule required;' }, 'has another login module'],
  ])('rejects %j when it is created', (properties, message) => {
    expect(() => createListener(properties)).toThrow(message);
  });
});

describe('a node', () => {
  const loginOf = (listenerName: string, properties: Readonly<Record<string, string>>) => {
    const settings = testSettings({
      'process.roles': 'broker',
      'listener.security.protocol.map':
        'CONTROLLER:SASL_SSL,BROKERS:SASL_PLAINTEXT,TLS:SSL,OPEN:PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
      'sasl.mechanism.controller.protocol': 'SCRAM-SHA-512',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      ...properties,
    });
    return nodeLogin(settings, listenerName, PLATFORM as never);
  };

  test('logs in to brokers and to controllers with the mechanism and user for each', async () => {
    const properties = {
      'listener.name.controller.scram-sha-512.sasl.jaas.config':
        'ScramLoginModule required username="alice" password="longer";',
      'listener.name.brokers.plain.sasl.jaas.config':
        'PlainLoginModule required username="paul" password="plain";',
    };
    for (const [name, user] of Object.entries({ CONTROLLER: 'alice', BROKERS: 'paul' })) {
      const createClient = loginOf(name, properties) as () => SaslClient;
      expect([await logIn(createClient()), await logIn(createClient())]).toEqual([user, user]);
    }
    expect(loginOf('TLS', properties)).toBeUndefined();
    expect(loginOf('OPEN', properties)).toBeUndefined();
  });

  test('keeps its login to controllers after a dynamic change', async () => {
    const settings = testSettings({
      'process.roles': 'broker',
      'listener.security.protocol.map': 'CONTROLLER:SASL_SSL',
      'sasl.mechanism.controller.protocol': 'PLAIN',
      'sasl.jaas.config': 'PlainLoginModule required username="paul" password="plain";',
    });
    const createClient = nodeLogin(settings, 'CONTROLLER', PLATFORM as never) as () => SaslClient;
    settings.applyDynamic(new Map([['sasl.jaas.config', 'PlainLoginModule required;']]), new Map());
    expect(await logIn(createClient())).toBe('paul');
  });

  test('logs in with an unsigned token that has the claims of its login module', async () => {
    const options = [
      'unsecuredLoginStringClaim_sub="node"',
      'unsecuredLoginNumberClaim_level="3"',
      'unsecuredLoginListClaim_scope="|a|b"',
      'unsecuredLoginLifetimeSeconds="60"',
    ];
    const module = `OAuthBearerLoginModule required ${options.join(' ')};`;
    const createClient = loginOf('BROKERS', {
      'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
      'listener.name.brokers.oauthbearer.sasl.jaas.config': module,
    }) as () => SaslClient;
    expect(await logIn(createClient())).toBe('node');
    const [, payload = ''] = String(await createClient().respond(new Uint8Array())).split('.');
    const claims = JSON.parse(Buffer.from(payload, 'base64url').toString());
    expect(claims).toEqual({ sub: 'node', level: 3, scope: ['a', 'b'], iat: 1000, exp: 1060 });
    const corrupt = (message: string) => message.replace('Bearer ', 'Bearer x');
    expect(await logIn(createClient(), corrupt)).toMatch('the broker rejected the token');
  });

  test.each([
    ['PLAIN', 'needs a username and password'],
    ['OAUTHBEARER', 'needs a token'],
    ['GSSAPI', 'set it to one of'],
  ])('cannot start without a login for %s, unless it is the only node', (mechanism, message) => {
    const properties = { 'sasl.mechanism.inter.broker.protocol': mechanism };
    expect(() => loginOf('BROKERS', properties)).toThrow(message);
    const combined = { ...properties, 'process.roles': 'broker,controller' };
    const voters = { 'controller.quorum.voters': '1@a:1,2@b:1' };
    expect(() => loginOf('BROKERS', { ...combined, ...voters })).toThrow(message);
    expect(loginOf('BROKERS', combined)).toThrow(message);
  });
});

describe('a password that does not arrive by SASL', () => {
  function createVerifier(mechanisms: readonly string[]) {
    const state = { credentials: CREDENTIALS };
    const node = { settings: testSettings(PROPERTIES), image: () => imageWith(state.credentials) };
    const logins = mechanisms.map((mechanism) => ({ listener: 'CLIENTS', mechanism }));
    const passwords = new Passwords();
    const verify = (user: string, password: string, { signal } = new AbortController()) =>
      passwords.verify(node, logins, { user, clientHost: 'a', signal }, password);
    return { state, verify };
  }

  test.each([
    [['PLAIN'], 'paul', 'plain', true],
    [['PLAIN'], 'paul', 'other', false],
    [['PLAIN'], 'nobody', '', false],
    [['PLAIN'], 'alice', 'secret', false],
    [['SCRAM-SHA-256'], 'paul', 'plain', false],
    [['SCRAM-SHA-256'], 'weak', 'secret', false],
    [['SCRAM-SHA-256'], 'alice', 'longer', false],
    [['SCRAM-SHA-256', 'SCRAM-SHA-512'], 'alice', 'longer', true],
  ])(
    'with the mechanisms %j, of %s and %j, is valid: %s',
    async (offered, user, password, isValid) => {
      expect(await createVerifier(offered).verify(user, password)).toBe(isValid);
    },
  );

  test('is remembered, but neither for another password nor after a change', async () => {
    const { state, verify } = createVerifier(['SCRAM-SHA-256']);
    const results = async () => [await verify('alice', 'secret'), await verify('alice', 'new')];
    expect([await results(), await results()].flat()).toEqual([true, false, true, false]);
    state.credentials = [credentialOf(SHA_256, 'alice', 'new')];
    expect(await results()).toEqual([false, true]);
  });

  test('is checked for each of several users with the same password and salt', async () => {
    const { verify } = createVerifier(['SCRAM-SHA-256']);
    const results = ['alice', 'bob', 'a=2C,b'].map((user) => verify(user, 'secret'));
    expect(await Promise.all(results)).toEqual([true, true, true]);
  });

  test('has no result if the client disconnects while it waits', async () => {
    const { verify } = createVerifier(['SCRAM-SHA-256']);
    const connection = new AbortController();
    const results = [verify('alice', 'secret'), verify('bob', 'secret', connection)];
    connection.abort();
    expect(await Promise.all(results)).toEqual([true, undefined]);
  });

  test('does not count for a listener that also requires a certificate', () => {
    const settings = testSettings({
      'sasl.enabled.mechanisms': 'OAUTHBEARER,PLAIN,SCRAM-SHA-512',
      'ssl.client.auth': 'required',
      'listener.name.mutual.ssl.client.auth': 'required',
      'listener.name.optional.ssl.client.auth': 'requested',
      'listener.name.optional.sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    });
    expect(passwordLogins(settings, ['MUTUAL', 'OPTIONAL', 'OTHER'])).toEqual([
      { listener: 'OPTIONAL', mechanism: 'SCRAM-SHA-256' },
      { listener: 'OTHER', mechanism: 'PLAIN' },
      { listener: 'OTHER', mechanism: 'SCRAM-SHA-512' },
    ]);
  });
});
