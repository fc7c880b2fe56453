import { Kafka, logLevel, type SASLOptions } from 'kafkajs';
import '../../../support/patch-kafkajs';
import { Channel, channelBuffers } from '../../../../src/client/channel';
import { nodePlatform } from '../../../../src/platform/node';
import { AlterUserScramCredentials } from '../../../../src/protocol/apis/alter-user-scram-credentials';
import { Errors } from '../../../../src/protocol/errors';
import { SCRAM_MECHANISMS, saltedPassword } from '../../../../src/security/sasl/scram-credentials';
import { type RunningBroker, startBroker } from '../../../../src/testing/embed/start-broker';

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule';
let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({
    topics: ['orders'],
    settings: {
      listeners: 'PLAINTEXT://localhost:0,SASL://localhost:0,CONTROLLER://localhost:0',
      'listener.security.protocol.map':
        'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'listener.name.sasl.plain.sasl.jaas.config': `${PLAIN} required user_alice="secret";`,
    },
  });
  for (const mechanism of SCRAM_MECHANISMS) await createCredential(mechanism);
});
afterAll(() => broker.stop());

/** The password contains the characters that SCRAM messages escape or separate. */
const passwordFor = (mechanism: string): string => `pass=,${mechanism}`;

async function createCredential(mechanism: (typeof SCRAM_MECHANISMS)[number]): Promise<void> {
  const { clock, network } = nodePlatform({ level: 'silent', keepsProcessAlive: false });
  const channel = await Channel.connect(
    { clock, network, buffers: channelBuffers() },
    {
      host: 'localhost',
      port: Number(broker.advertised[0]?.split(':')[1]),
      clientId: 'test',
      connectTimeoutMs: 30_000,
      requestTimeoutMs: 30_000,
    },
  );
  const salt = Buffer.from('salt');
  const response = await channel.request(AlterUserScramCredentials, 0, {
    deletions: [],
    upsertions: [
      {
        name: 'a,b=c',
        mechanism: mechanism.type,
        iterations: 8192,
        salt,
        saltedPassword: saltedPassword(mechanism, passwordFor(mechanism.name), salt, 8192),
      },
    ],
  });
  channel.close();
  expect(response.results).toEqual([{ user: 'a,b=c', errorCode: Errors.NONE, errorMessage: null }]);
}

const topicsSeenBy = async (sasl: SASLOptions | undefined): Promise<string[]> => {
  const kafka = new Kafka({
    brokers: broker.advertised.slice(1),
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries: 0 },
    // A copy, because KafkaJS keeps the password in this object.
    ...(sasl === undefined ? {} : { sasl: { ...sasl } }),
  });
  const admin = kafka.admin();
  try {
    await admin.connect();
    return await admin.listTopics();
  } finally {
    await admin.disconnect();
  }
};

const LOGINS: readonly (readonly [string, SASLOptions])[] = [
  ['plain', { mechanism: 'plain', username: 'alice', password: 'secret' }],
  [
    'SCRAM SHA256',
    {
      mechanism: 'scram-sha-256',
      username: 'a,b=c',
      password: passwordFor('SCRAM-SHA-256'),
    },
  ],
  [
    'SCRAM SHA512',
    {
      mechanism: 'scram-sha-512',
      username: 'a,b=c',
      password: passwordFor('SCRAM-SHA-512'),
    },
  ],
];

test.each(LOGINS)('KafkaJS authenticates with %s', async (_name, sasl) => {
  expect(await topicsSeenBy(sasl)).toEqual(['orders']);
});

test.each(LOGINS)('KafkaJS is rejected with %s and a wrong password', async (name, sasl) => {
  const wrong = { ...sasl, password: 'wrong' } as SASLOptions;
  const text = new RegExp(`SASL ${name} authentication failed`, 'i');
  await expect(topicsSeenBy(wrong)).rejects.toThrow(text);
});

test('KafkaJS is rejected without credentials', async () => {
  await expect(topicsSeenBy(undefined)).rejects.toThrow();
});
