import { ApiVersions } from '../../../../src/protocol/apis/api-versions';
import { Metadata } from '../../../../src/protocol/apis/metadata';
import { SaslAuthenticate } from '../../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../../src/protocol/apis/sasl-handshake';
import { Errors } from '../../../../src/protocol/errors';
import { type SaslClient, startSaslNode } from '../../support/sasl-node';

const SOFTWARE = { clientSoftwareName: 'raw', clientSoftwareVersion: '1' };
const ALICE = '\0alice\0alice-secret';
const LINES = ['authentication failed', 'connection closed'];

async function setUp(settings: Readonly<Record<string, string>> = {}) {
  const node = await startSaslNode(settings);
  const { world, connect } = node;
  return {
    ...node,
    /** A connection on which the client has chosen a mechanism. */
    async begin(mechanism = 'PLAIN'): Promise<SaslClient> {
      const client = await connect();
      client.handshake(mechanism);
      await world.advance(10);
      expect(client.response(SaslHandshake, 1).errorCode).toBe(Errors.NONE);
      return client;
    },
    async isServed(client: SaslClient): Promise<boolean> {
      client.send(Metadata, 9, { topics: [] });
      await world.advance(10);
      return client.responses().length === 1;
    },
  };
}

test('a client that authenticated can send requests', async () => {
  const { world, begin, isServed } = await setUp();
  const client = await begin();
  client.authenticate(ALICE);
  await world.advance(10);
  expect(client.response(SaslAuthenticate, 2)).toMatchObject({
    errorCode: Errors.NONE,
    errorMessage: null,
    sessionLifetimeMs: 0,
  });
  expect(await isServed(client)).toBe(true);
});

test('after SaslHandshake version 0, the messages of the mechanism have no header', async () => {
  const { world, connect, isServed } = await setUp();
  const client = await connect();
  client.handshake('PLAIN', 0);
  await world.advance(10);
  client.responses();
  const length = Buffer.alloc(4);
  length.writeInt32BE(ALICE.length);
  client.link.write(Buffer.concat([length, Buffer.from(ALICE)]));
  await world.advance(10);
  expect(client.responses()).toMatchObject([{ frame: Buffer.alloc(0) }]);
  expect(await isServed(client)).toBe(true);
});

test.each([
  ['a wrong password', '\0alice\0wrong', 'Invalid username or password', 'wrong password'],
  ['an unknown user', '\0eve\0alice-secret', 'Invalid username or password', 'unknown user'],
  ['the password of another user', '\0bob\0alice-secret', 'Invalid username', 'wrong password'],
  ['no password', '\0alice\0', 'password not specified', 'no password'],
  ['another authorization id', 'bob\0alice\0alice-secret', 'authorization id', 'id differs'],
  ['too few parts', 'alice', 'exactly three fields', 'malformed'],
])('%s is rejected with one log line', async (_what, message, text, reason) => {
  const { world, begin, linesAbout } = await setUp();
  const client = await begin();
  client.authenticate(message);
  await world.advance(50);
  expect(client.responses()).toEqual([]);
  await world.advance(100);
  const response = client.response(SaslAuthenticate, 2);
  expect(response.errorCode).toBe(Errors.SASL_AUTHENTICATION_FAILED);
  expect(response.errorMessage).toContain(text);
  expect(client.isClosed).toBe(true);
  const lines = linesAbout(...LINES);
  expect(lines).toHaveLength(1);
  expect(lines[0]?.fields.reason).toContain(reason);
  expect(JSON.stringify(lines)).not.toContain('secret');
});

test('a mechanism that is not enabled is rejected with the enabled ones', async () => {
  const { world, connect, linesAbout } = await setUp();
  const client = await connect();
  client.handshake('SCRAM-SHA-256');
  await world.advance(150);
  expect(client.response(SaslHandshake, 1)).toEqual({
    errorCode: Errors.UNSUPPORTED_SASL_MECHANISM,
    mechanisms: ['PLAIN'],
  });
  expect(client.isClosed).toBe(true);
  expect(linesAbout(...LINES)).toHaveLength(1);
});

test('before authentication, the connection is closed on any other request', async () => {
  const { world, connect, linesAbout } = await setUp();
  const client = await connect();
  client.send(ApiVersions, 3, SOFTWARE);
  await world.advance(10);
  expect(client.response(ApiVersions, 3).errorCode).toBe(Errors.NONE);
  client.send(Metadata, 9, { topics: [] });
  await world.advance(10);
  expect(client.responses()).toEqual([]);
  expect(client.isClosed).toBe(true);
  expect(linesAbout(...LINES)).toMatchObject([
    { fields: { reason: 'Metadata was sent before the client authenticated' } },
  ]);
});

test('during authentication, other requests get ILLEGAL_SASL_STATE', async () => {
  const { world, begin } = await setUp();
  const client = await begin();
  client.send(ApiVersions, 3, SOFTWARE);
  await world.advance(150);
  expect(client.response(ApiVersions, 3).errorCode).toBe(Errors.ILLEGAL_SASL_STATE);
  expect(client.isClosed).toBe(true);
});

test('requests behind a failed authentication are not handled', async () => {
  const { world, begin } = await setUp();
  const client = await begin();
  client.authenticate('\0alice\0wrong');
  client.authenticate(ALICE);
  client.send(Metadata, 9, { topics: [] });
  await world.advance(5_000);
  expect(client.responses()).toHaveLength(1);
  expect(client.isClosed).toBe(true);
});

test('on a listener without SASL, and after authentication, SASL is ILLEGAL_SASL_STATE', async () => {
  const { world, connect, begin } = await setUp();
  const authenticated = await begin();
  authenticated.authenticate(ALICE);
  await world.advance(10);
  authenticated.responses();
  for (const client of [await connect(9092), authenticated]) {
    client.handshake('PLAIN');
    await world.advance(10);
    const expected = { errorCode: Errors.ILLEGAL_SASL_STATE, mechanisms: [] };
    expect(client.response(SaslHandshake, 1)).toEqual(expected);
    client.authenticate(ALICE);
    await world.advance(10);
    const { errorCode } = client.response(SaslAuthenticate, 2);
    expect(errorCode).toBe(Errors.ILLEGAL_SASL_STATE);
  }
});

test('large requests are only accepted after authentication', async () => {
  const { world, connect, linesAbout } = await setUp();
  const client = await connect();
  const length = Buffer.alloc(4);
  length.writeInt32BE(524_289);
  client.link.write(length);
  await world.advance(10);
  expect(client.isClosed).toBe(true);
  expect(linesAbout(...LINES)).toHaveLength(1);
});

test.each([
  ['a TLS handshake', Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3])],
  ['HTTP', Buffer.from('GET / HTTP/1.1\r\n\r\n')],
  ['the first message of an old Kerberos client', Buffer.from([0, 0, 0, 4, 0x60, 1, 2, 3])],
  ['a request of an unknown API', Buffer.from([0, 0, 0, 8, 0x70, 0, 0, 0, 0, 0, 0, 1])],
  ['zeros', Buffer.alloc(1000)],
])('%s closes the connection with one log line', async (_what, bytes) => {
  const { world, connect, linesAbout } = await setUp();
  const client = await connect();
  client.link.write(bytes);
  await world.advance(10);
  expect(client.isClosed).toBe(true);
  expect(client.receivedBytes).toBe(0);
  const fix = expect.stringContaining('use a Kafka client with security.protocol=SASL_PLAINTEXT');
  expect(linesAbout(...LINES)).toMatchObject([{ fields: { fix } }]);
});
