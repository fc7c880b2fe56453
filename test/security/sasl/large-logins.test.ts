/** A client that is logging in cannot make the broker decode or keep anything large. */
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { DescribeGroups } from '../../../src/protocol/apis/describe-groups';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
import { Errors } from '../../../src/protocol/errors';
import { requestBytes } from '../../server/support/raw-client';
import { type SaslClient, startSaslNode } from '../../server/support/sasl-node';
import { unsignedToken } from '../../support/tokens';

let node: Awaited<ReturnType<typeof startSaslNode>>;
beforeAll(async () => {
  node = await startSaslNode({
    'listener.name.sasl.sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'listener.name.sasl.oauthbearer.sasl.jaas.config': 'OAuthBearerLoginModule required;',
    'connections.max.reauth.ms': '600000',
  });
});

async function begin(client: SaslClient, mechanism = 'PLAIN', version = 1): Promise<SaslClient> {
  client.handshake(mechanism, version);
  await node.world.advance(10);
  client.responses();
  return client;
}

async function loggedIn(): Promise<SaslClient> {
  const client = await begin(await node.connect());
  client.authenticate('\0alice\0alice-secret');
  await node.world.advance(10);
  client.responses();
  return client;
}

/** Replaces the empty list of tagged fields at the end of a request with a thousand of them. */
function withTags(request: Buffer): Buffer {
  const varint = (value: number) => [0x80 | (value & 0x7f), value >> 7];
  const tags = Array.from({ length: 1000 }, (_, tag) => [...varint(200 + tag), 0]).flat();
  const bytes = Buffer.concat([request.subarray(0, -1), Buffer.from([...varint(1000), ...tags])]);
  bytes.writeInt32BE(bytes.length - 4);
  return bytes;
}

const software = { clientSoftwareName: 'a', clientSoftwareVersion: '1' };
const COSTLY = {
  'many names': requestBytes(DescribeGroups, 5, {
    groups: Array(1000).fill(''),
    includeAuthorizedOperations: false,
  }),
  'ApiVersions with many tags': withTags(requestBytes(ApiVersions, 3, software)),
  'SaslAuthenticate with many tags': withTags(
    requestBytes(SaslAuthenticate, 2, { authBytes: Buffer.from('\0alice\0alice-secret') }),
  ),
  'the start of 1 MB': Buffer.from('000f4240', 'hex'),
};

describe.each([
  ['before the handshake', () => node.connect()],
  ['during the login', async () => begin(await node.connect())],
  ['during a second login', async () => begin(await loggedIn())],
])('%s', (_when, connect) => {
  test.each(Object.entries(COSTLY))('%s closes the connection at once', async (_what, request) => {
    const client = await connect();
    client.link.write(request);
    await node.world.advance(20);
    expect([client.responses(), client.isClosed]).toEqual([[], true]);
  });
});

test('a raw message of a second login has the limit of the first', async () => {
  const client = await begin(await loggedIn(), 'PLAIN', 0);
  client.link.write(COSTLY['the start of 1 MB']);
  await node.world.advance(20);
  expect(client.isClosed).toBe(true);
});

test('a small request during the login still gets its error, and a user has no such limit', async () => {
  const stranger = await begin(await node.connect());
  stranger.send(Metadata, 1, { topics: [{ name: 't' }] });
  const alice = await loggedIn();
  alice.link.write(COSTLY['ApiVersions with many tags']);
  await node.world.advance(500);
  expect(stranger.response(Metadata, 1).topics[0]?.errorCode).toBe(Errors.ILLEGAL_SASL_STATE);
  expect(alice.responses()).toHaveLength(1);
});

test.each([
  ['a long token', '', '', Errors.NONE],
  ['many extensions', '', 'a=b\x01'.repeat(50_000), Errors.SASL_AUTHENTICATION_FAILED],
  ['a long name', `a=${'x'.repeat(100_000)}`, '', Errors.SASL_AUTHENTICATION_FAILED],
])('OAUTHBEARER with %s', async (_what, id, extensions, errorCode) => {
  const client = await begin(await node.connect(), 'OAUTHBEARER');
  const token = unsignedToken({ sub: 'alice', exp: 1e11, roles: 'x'.repeat(100_000) });
  client.authenticate(`n,${id},\x01auth=Bearer ${token}\x01${extensions}\x01`);
  await node.world.advance(500);
  const response = client.response(SaslAuthenticate, 2);
  expect(response.errorCode).toBe(errorCode);
  expect(response.errorMessage?.length ?? 0).toBeLessThan(200);
});
