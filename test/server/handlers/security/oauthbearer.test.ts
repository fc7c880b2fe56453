import { createServer, type Server } from 'node:http';
import '../../../support/patch-kafkajs';
import type { AddressInfo } from 'node:net';
import { Kafka, logLevel } from 'kafkajs';
import { Metadata } from '../../../../src/protocol/apis/metadata';
import { SaslAuthenticate } from '../../../../src/protocol/apis/sasl-authenticate';
import { Errors } from '../../../../src/protocol/errors';
import { type RunningBroker, startBroker } from '../../../../src/testing/embed/start-broker';
import {
  defaultClaims,
  type IdentityProvider,
  ISSUER,
  identityProvider,
  unsignedToken,
} from '../../../support/tokens';
import { startSaslNode } from '../../support/sasl-node';

const LOGIN_MODULE = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule';

let provider: IdentityProvider;
let keyServer: Server;
let broker: RunningBroker;

beforeAll(async () => {
  provider = await identityProvider();
  keyServer = createServer((_, response) => response.end(provider.jwks));
  await new Promise<void>((resolve) => void keyServer.listen(0, '127.0.0.1', resolve));
  const { port } = keyServer.address() as AddressInfo;
  broker = await startBroker({
    topics: ['orders'],
    settings: {
      listeners:
        'PLAINTEXT://localhost:0,SIGNED://localhost:0,UNSECURED://localhost:0,' +
        'CONTROLLER://localhost:0',
      'listener.security.protocol.map':
        'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SIGNED:SASL_PLAINTEXT,UNSECURED:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'listener.name.signed.sasl.oauthbearer.jwks.endpoint.url': `http://127.0.0.1:${port}/keys`,
      'listener.name.signed.sasl.oauthbearer.expected.audience': 'kafka',
      'listener.name.signed.sasl.oauthbearer.expected.issuer': ISSUER,
      'listener.name.unsecured.oauthbearer.sasl.jaas.config': `${LOGIN_MODULE} required;`,
    },
  });
});
afterAll(async () => {
  await broker.stop();
  keyServer.close();
});

async function topicsSeenWith(token: string, listener: 'signed' | 'unsecured'): Promise<string[]> {
  const kafka = new Kafka({
    brokers: [broker.advertised[listener === 'signed' ? 1 : 2] ?? ''],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries: 0 },
    sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) },
  });
  const admin = kafka.admin();
  try {
    await admin.connect();
    return await admin.listTopics();
  } finally {
    await admin.disconnect();
  }
}

describe('KafkaJS', () => {
  test('authenticates with a signed token', async () => {
    expect(await topicsSeenWith(await provider.token(), 'signed')).toEqual(['orders']);
  });

  test('authenticates with an unsecured token where the listener accepts them', async () => {
    const token = unsignedToken(defaultClaims());
    expect(await topicsSeenWith(token, 'unsecured')).toEqual(['orders']);
  });

  test.each([
    ['an unsigned token', () => unsignedToken(defaultClaims())],
    ['an expired token', () => provider.token({ exp: defaultClaims().iat - 60 })],
    ['a token for another audience', () => provider.token({ aud: 'other' })],
  ])('is rejected with %s', async (_what, token) => {
    await expect(topicsSeenWith(await token(), 'signed')).rejects.toThrow();
  });
});

describe('an invalid token', () => {
  async function rejected() {
    const { world, connect, linesAbout } = await startSaslNode({
      'listener.name.sasl.sasl.enabled.mechanisms': 'OAUTHBEARER',
      'listener.name.sasl.oauthbearer.sasl.jaas.config': `${LOGIN_MODULE} required;`,
    });
    const client = await connect();
    client.handshake('OAUTHBEARER');
    client.authenticate(`n,,\x01auth=Bearer ${unsignedToken({ sub: 'eve', exp: 1 })}\x01\x01`);
    await world.advance(10);
    client.responses();
    return { world, client, linesAbout };
  }

  test('gets an error after the client has acknowledged the reason', async () => {
    const { world, client, linesAbout } = await rejected();
    client.authenticate('\x01');
    await world.advance(1000);
    expect(client.response(SaslAuthenticate, 2)).toMatchObject({
      errorCode: Errors.SASL_AUTHENTICATION_FAILED,
      errorMessage: '{"status":"invalid_token"}',
    });
    expect(client.isClosed).toBe(true);
    expect(linesAbout('authentication failed')).toMatchObject([
      { fields: { reason: 'the token has expired', mechanism: 'OAUTHBEARER' } },
    ]);
  });

  test('is logged with the right reason if the client ignores the response', async () => {
    const { world, client, linesAbout } = await rejected();
    client.send(Metadata, 9, { topics: [] });
    await world.advance(1000);
    expect(client.isClosed).toBe(true);
    expect(linesAbout('authentication failed')).toMatchObject([
      { fields: { reason: 'the token has expired' } },
    ]);
  });
});
