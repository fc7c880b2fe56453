import { Kafka, type KafkaConfig, logLevel, type SASLOptions } from 'kafkajs';
import { startBroker, startCluster } from '../../../src';

async function topicsSeenBy({ sasl, ...config }: KafkaConfig): Promise<string[]> {
  const kafka = new Kafka({
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
    ...config,
    // A copy, because KafkaJS keeps the password in this object.
    ...(sasl !== undefined && { sasl: { ...sasl } as SASLOptions }),
  });
  const admin = kafka.admin();
  try {
    await admin.connect();
    return await admin.listTopics();
  } finally {
    await admin.disconnect();
  }
}

test('a broker with users and TLS serves only clients that use both', async () => {
  const users = ['alice', 'bob'];
  await using broker = await startBroker({ users, tls: true, topics: ['orders'] });
  const { brokers, security } = broker;
  expect(await topicsSeenBy({ brokers, ...security.kafkajs })).toEqual(['orders']);
  expect(Object.keys(security.users)).toEqual(users);
  expect(security.users.alice).not.toBe(security.users.bob);

  const { ssl = false, sasl } = security.kafkajs;
  if (sasl === undefined) throw new Error('the client has no password');
  const bob = { mechanism: 'plain', username: 'bob', password: security.users.bob ?? '' } as const;
  expect(await topicsSeenBy({ brokers, ssl, sasl: bob })).toEqual(['orders']);
  const wrong = { ...bob, password: security.users.alice ?? '' };
  await expect(topicsSeenBy({ brokers, ssl, sasl: wrong })).rejects.toThrow(/authentication fail/);
  await expect(topicsSeenBy({ brokers, ssl })).rejects.toThrow();
  await expect(topicsSeenBy({ brokers, sasl })).rejects.toThrow();
  await expect(topicsSeenBy({ brokers, ssl: true, sasl })).rejects.toThrow(/certificate/);
});

test('users can have passwords of the test', async () => {
  const password = 'p"a\\ss';
  await using broker = await startBroker({ users: { carol: password } });
  const { brokers, security } = broker;
  expect(security.users).toEqual({ carol: password });
  expect(security.ca).toBeUndefined();
  const sasl = { mechanism: 'plain', username: 'carol', password } as const;
  expect(await topicsSeenBy({ brokers, sasl })).toEqual([]);
});

test('with TLS alone, clients need no password', async () => {
  await using broker = await startBroker({ tls: true });
  const { brokers, security } = broker;
  expect(await topicsSeenBy({ brokers, ...security.kafkajs })).toEqual([]);
  await expect(topicsSeenBy({ brokers })).rejects.toThrow();
});

test('without the options, clients need nothing', async () => {
  await using broker = await startBroker();
  const { brokers, security } = broker;
  expect(security).toEqual({ users: {}, ca: undefined, kafkajs: {} });
  expect(await topicsSeenBy({ brokers, ...security.kafkajs })).toEqual([]);
});

test('the nodes of a cluster log in to each other', async () => {
  await using cluster = await startCluster({ users: ['alice'], tls: true });
  const { brokers, security } = cluster;
  const kafka = new Kafka({ brokers, ...security.kafkajs, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  // All replicas must have the record.
  await producer.send({ topic: 'orders', acks: -1, messages: [{ value: 'one' }] });
  await producer.disconnect();
  await expect(topicsSeenBy({ brokers })).rejects.toThrow();
});

test('with an authorizer, the users of a cluster need ACLs, but its nodes do not', async () => {
  await using cluster = await startCluster({
    nodes: 2,
    users: ['admin', 'bob'],
    topics: ['orders'],
    settings: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin',
    },
  });
  const { brokers, security } = cluster;
  const seenBy = (username: string) => {
    const password = security.users[username] ?? '';
    return topicsSeenBy({ brokers, sasl: { mechanism: 'plain', username, password } });
  };
  expect(await seenBy('admin')).toEqual(['orders']);
  expect(await seenBy('bob')).toEqual([]);
});

test('users close all listeners to anonymous clients, whatever their passwords contain', async () => {
  const broker = await startBroker({
    users: { alice: 'a\n"b' },
    settings: {
      listeners: 'PLAINTEXT://localhost:0,OTHER://localhost:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT',
    },
  });
  const topicsAt = (address: string, security: object) => {
    const options = { brokers: [address], logLevel: logLevel.NOTHING, retry: { retries: 0 } };
    const admin = new Kafka({ ...options, connectionTimeout: 60_000, ...security }).admin();
    return admin
      .connect()
      .then(() => admin.listTopics())
      .finally(() => admin.disconnect());
  };
  expect(broker.advertised).toHaveLength(2);
  for (const address of broker.advertised) {
    expect(await topicsAt(address, broker.security.kafkajs)).toEqual([]);
    await expect(topicsAt(address, {})).rejects.toThrow();
  }
  await broker.stop();
});

test('the options neither weaken a listener nor give a client the name of the nodes', async () => {
  const settings = { listeners: 'SASL_PLAINTEXT://localhost:0' };
  await expect(startBroker({ tls: true, settings })).rejects.toThrow('set both users and tls');
  await expect(startBroker({ users: ['ottla-node'] })).rejects.toThrow('reserved');
});
