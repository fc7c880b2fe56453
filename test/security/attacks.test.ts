/** Attempts to get around authentication and ACLs, or to harm other clients without logging in. */

import { devNull } from 'node:os';
import { createLogger } from '../../src/platform/logging/logger';
import { nodePlatform } from '../../src/platform/node';
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../src/protocol/acl-codes';
import { AlterUserScramCredentials } from '../../src/protocol/apis/alter-user-scram-credentials';
import { ApiVersions } from '../../src/protocol/apis/api-versions';
import { CreateAcls } from '../../src/protocol/apis/create-acls';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { IncrementalAlterConfigs } from '../../src/protocol/apis/incremental-alter-configs';
import { Produce } from '../../src/protocol/apis/produce';
import { SaslAuthenticate } from '../../src/protocol/apis/sasl-authenticate';
import { Errors } from '../../src/protocol/errors';
import {
  clientProof,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
} from '../../src/security/sasl/scram-credentials';
import { handlers } from '../../src/server/handlers';
import { createTopics } from '../../src/testing/embed/topics';
import { request, VALID, VALID_FOR } from '../server/support/plain-requests';
import { requestBytes } from '../server/support/raw-client';
import { type SaslClient, startSaslNode } from '../server/support/sasl-node';
import { singleNodeProperties } from '../support/single-node-properties';
import { unsignedToken } from '../support/tokens';
import { TestWorld } from '../support/world';

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
};
const BUG = 'connection closed because of a bug in ottla';

async function setUp(settings: Readonly<Record<string, string>> = {}) {
  const node = await startSaslNode({
    'listener.name.sasl.sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,OAUTHBEARER',
    'listener.name.sasl.oauthbearer.sasl.jaas.config': 'OAuthBearerLoginModule required;',
    ...settings,
  });
  const begin = async (mechanism: string): Promise<SaslClient> => {
    const client = await node.connect();
    client.handshake(mechanism);
    await node.world.advance(10);
    client.responses();
    return client;
  };
  const say = async (client: SaslClient, message: string) => {
    client.authenticate(message);
    await node.world.advance(200);
    return client.response(SaslAuthenticate, 2);
  };
  const logIn = async (user: string): Promise<SaslClient> => {
    const client = await begin('PLAIN');
    await say(client, `\0${user}\0${user}-secret`);
    return client;
  };
  return { ...node, begin, say, logIn };
}

describe('a client that has not authenticated', () => {
  test('gets no response from any API but those for logging in', async () => {
    const { world, connect } = await setUp();
    const answered: string[] = [];
    for (const { api } of handlers) {
      const client = await connect();
      const [, version] = api.servedVersions;
      const draft = request(api.request.shape, version, { ...VALID, ...VALID_FOR[api.name] });
      client.send(api, version, draft as never);
      await world.advance(200);
      if (client.receivedBytes > 0 || !client.isClosed) answered.push(api.name);
    }
    expect(answered.sort()).toEqual(['ApiVersions', 'SaslHandshake']);
  });

  test('cannot keep its connection by sending ApiVersions', async () => {
    const { world, connect, logIn } = await setUp();
    const [stranger, alice] = [await connect(), await logIn('alice')];
    for (let round = 0; round < 3; round++) {
      stranger.send(ApiVersions, 0, {});
      await world.advance(11_000);
    }
    expect([stranger.isClosed, alice.isClosed]).toEqual([true, false]);
  });

  test('cannot take the memory that users need for their requests', async () => {
    const { world, connect, logIn } = await setUp({ 'queued.max.request.bytes': '8000000' });
    const unfinished = Buffer.alloc(400_000);
    unfinished.writeInt32BE(500_000);
    for (let count = 0; count < 25; count++) (await connect()).link.write(unfinished);
    const alice = await logIn('alice');
    const topicData = [
      { name: 't', partitionData: [{ index: 0, records: Buffer.alloc(900_000) }] },
    ];
    alice.link.write(requestBytes(Produce, 7, { acks: 1, timeoutMs: 1, topicData }));
    await world.advance(100);
    expect(alice.responses()).toHaveLength(1);
  });

  test('cannot fill the log by trying many names', () => {
    let lines = 0;
    const logger = createLogger(() => void lines++, new TestWorld().machine('one').clock);
    for (let name = 0; name < 5_000; name++) logger.recurring('info', 'failed', {}, `${name}`);
    expect(lines).toBe(1_000);
  });

  test('cannot use the listener for controllers that a secured single node adds', async () => {
    const properties = singleNodeProperties('one', {
      listeners: 'SASL://one:9094,CONTROLLER://one:9093',
      'listener.security.protocol.map': 'SASL:SASL_PLAINTEXT',
    });
    const { world, connect } = await setUp(Object.fromEntries(properties));
    const client = await connect(9093);
    client.send(AlterUserScramCredentials, 0, { deletions: [], upsertions: [] });
    await world.advance(100);
    expect([client.receivedBytes, client.isClosed]).toEqual([0, true]);
  });
});

describe('OAUTHBEARER', () => {
  const withToken = (claims: object): string =>
    `n,,\x01auth=Bearer ${unsignedToken({ sub: 'alice', exp: 1e11, ...claims })}\x01\x01`;

  test('allows one attempt for each connection, and logs one line', async () => {
    const { begin, say, linesAbout } = await setUp();
    const client = await begin('OAUTHBEARER');
    await say(client, withToken({ exp: 1 }));
    expect((await say(client, withToken({}))).errorCode).toBe(Errors.SASL_AUTHENTICATION_FAILED);
    expect(linesAbout('authentication failed')).toHaveLength(1);
  });

  test.each([{ exp: 1e300 }, { scope: [{ toString: 1 }] }])(
    'handles the claim %j',
    async (claims) => {
      const { begin, say, linesAbout } = await setUp();
      const { sessionLifetimeMs } = await say(await begin('OAUTHBEARER'), withToken(claims));
      expect(sessionLifetimeMs).toBeGreaterThan(0);
      expect(linesAbout(BUG)).toEqual([]);
    },
  );
});

test('a SCRAM proof is valid only with the nonce of its own connection', async () => {
  const { world, connect, begin, say } = await setUp();
  const salt = Buffer.from('salt');
  const salted = saltedPassword(SCRAM_MECHANISMS[0] as ScramMechanism, 'secret', salt, 4096);
  const upsertions = [
    { name: 'carol', mechanism: 1, iterations: 4096, salt, saltedPassword: salted },
  ];
  (await connect(9092)).send(AlterUserScramCredentials, 0, { deletions: [], upsertions });
  await world.advance(1_000);
  let recorded = '';
  const isAccepted = async (nonceOf: (sent: string) => string, replayed?: string) => {
    const client = await begin('SCRAM-SHA-256');
    const first = Buffer.from((await say(client, 'n,,n=carol,r=own')).authBytes).toString();
    const final = `c=biws,r=${nonceOf(first.slice(2, first.indexOf(',')))}`;
    const proof = clientProof('sha256', salted, `n=carol,r=own,${first},${final}`);
    recorded = `${final},p=${proof.toString('base64')}`;
    return (await say(client, replayed ?? recorded)).errorCode === Errors.NONE;
  };
  expect(await isAccepted((sent) => sent)).toBe(true);
  expect(await isAccepted((sent) => sent, recorded)).toBe(false);
  expect(await isAccepted(() => 'own')).toBe(false);
  expect(await isAccepted((sent) => `other${sent}`)).toBe(false);
  // As librdkafka before 2.6.1 does it.
  expect(await isAccepted((sent) => `own${sent}`)).toBe(true);
});

describe('a user without the ACL', () => {
  const SETTINGS = { ...AUTHORIZER, 'super.users': 'User:alice' };

  test('cannot delete a topic while it is being created', async () => {
    const { world, node, logIn } = await setUp(SETTINGS);
    const [alice, bob] = [await logIn('alice'), await logIn('bob')];
    const acl = {
      resourceType: RESOURCES.topic,
      resourceName: '*',
      resourcePatternType: PATTERN_TYPES.literal,
      principal: 'User:bob',
      host: '*',
      operation: OPERATIONS.describe,
      permissionType: PERMISSIONS.allow,
    };
    alice.send(CreateAcls, 3, { creations: [acl] });
    await world.advance(1_000);
    // The controller knows a new topic before the published image has it.
    jest.spyOn(node.services, 'image').mockReturnValue(node.services.image());
    await world.outcome(createTopics(node, [{ topic: 't' }]));
    bob.send(DeleteTopics, 5, { topicNames: ['t'], timeoutMs: 1_000 });
    await world.advance(1_000);
    expect(bob.response(DeleteTopics, 5).responses).toMatchObject([
      { errorCode: Errors.UNKNOWN_TOPIC_OR_PARTITION },
    ]);
    expect(node.quorum.metadata.image.topicByName('t')).toBeDefined();
  });

  test('learns nothing from the checks of broker settings', async () => {
    const { world, logIn } = await setUp(SETTINGS);
    const bob = await logIn('bob');
    const configs = [{ name: 'num.io.threads', configOperation: 0, value: '1000' }];
    const resources = [{ resourceType: 4, resourceName: '1', configs }];
    bob.send(IncrementalAlterConfigs, 1, { resources, validateOnly: true });
    await world.advance(1_000);
    expect(bob.response(IncrementalAlterConfigs, 1).responses).toMatchObject([
      { errorCode: Errors.CLUSTER_AUTHORIZATION_FAILED },
    ]);
  });
});

test('a setting cannot make the broker read a device', () => {
  const { files } = nodePlatform({ keepsProcessAlive: false });
  expect(() => files.readFile(devNull)).toThrow('not a regular file');
});
