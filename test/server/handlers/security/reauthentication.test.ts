import { Metadata } from '../../../../src/protocol/apis/metadata';
import { SaslAuthenticate } from '../../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../../src/protocol/apis/sasl-handshake';
import { Errors } from '../../../../src/protocol/errors';
import { type SaslClient, startSaslNode } from '../../support/sasl-node';

const ALICE = '\0alice\0alice-secret';
const BOB = '\0bob\0bob-secret';
const LINES = ['authentication failed', 'connection closed'];

/** Clients must authenticate again within 10 seconds. */
async function setUp() {
  const node = await startSaslNode({
    'listener.name.sasl.sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
    'listener.name.sasl.plain.connections.max.reauth.ms': '10000',
  });
  const { world, connect } = node;
  const handshake = async (client: SaslClient, mechanism = 'PLAIN'): Promise<number> => {
    client.handshake(mechanism);
    await world.advance(10);
    return client.response(SaslHandshake, 1).errorCode;
  };
  const client = await connect();
  await handshake(client);
  client.authenticate(ALICE);
  await world.advance(10);
  expect(client.response(SaslAuthenticate, 2).sessionLifetimeMs).toBe(10_000);
  return {
    ...node,
    client,
    handshake,
    async isServed(): Promise<boolean> {
      client.send(Metadata, 9, { topics: [] });
      await world.advance(10);
      return client.responses().length === 1;
    },
  };
}

test('a client that authenticates again can use its connection longer', async () => {
  const { world, client, handshake, isServed } = await setUp();
  for (let times = 0; times < 3; times += 1) {
    await world.advance(8_000);
    expect(await handshake(client)).toBe(Errors.NONE);
    client.authenticate(ALICE);
    await world.advance(10);
    expect(client.response(SaslAuthenticate, 2).errorCode).toBe(Errors.NONE);
    expect(await isServed()).toBe(true);
  }
});

test('after the session has ended, the next request closes the connection', async () => {
  const { world, client, isServed, linesAbout } = await setUp();
  expect(await isServed()).toBe(true);
  await world.advance(10_000);
  expect(client.isClosed).toBe(false);
  expect(await isServed()).toBe(false);
  expect(client.isClosed).toBe(true);
  expect(linesAbout(...LINES)).toMatchObject([
    { fields: { reason: 'the client did not re-authenticate in time', user: 'alice' } },
  ]);
});

test('after the session has ended, the client can still authenticate again', async () => {
  const { world, client, handshake, isServed } = await setUp();
  await world.advance(11_000);
  expect(await handshake(client)).toBe(Errors.NONE);
  client.authenticate(ALICE);
  await world.advance(10);
  client.responses();
  expect(await isServed()).toBe(true);
});

test('a client cannot change its user', async () => {
  const { world, client, handshake, linesAbout } = await setUp();
  await world.advance(5_000);
  await handshake(client);
  client.authenticate(BOB);
  await world.advance(150);
  expect(client.response(SaslAuthenticate, 2)).toMatchObject({
    errorCode: Errors.SASL_AUTHENTICATION_FAILED,
    errorMessage:
      'This connection belongs to User:alice. Open a new one to authenticate as User:bob.',
  });
  expect(client.isClosed).toBe(true);
  expect(linesAbout(...LINES)).toHaveLength(1);
});

test('after a login as another user, the next message of the client is not handled', async () => {
  const { world, client, handshake } = await setUp();
  await world.advance(5_000);
  await handshake(client);
  client.authenticate(BOB);
  client.authenticate(ALICE);
  await world.advance(500);
  expect([client.responses().length, client.isClosed]).toEqual([1, true]);
});

test('a client cannot change its mechanism', async () => {
  const { world, client, handshake, linesAbout } = await setUp();
  await world.advance(5_000);
  expect(await handshake(client, 'SCRAM-SHA-256')).toBe(Errors.NONE);
  client.authenticate('n,,n=alice,r=nonce');
  await world.advance(150);
  expect(client.responses()).toEqual([]);
  expect(client.isClosed).toBe(true);
  expect(linesAbout(...LINES)).toHaveLength(1);
});

test('a client can authenticate again at most once per second', async () => {
  const { world, client, handshake, isServed } = await setUp();
  await world.advance(2_000);
  await handshake(client);
  client.authenticate(ALICE);
  await world.advance(10);
  client.responses();
  expect(await handshake(client)).toBe(Errors.ILLEGAL_SASL_STATE);
  expect(await isServed()).toBe(true);
});
