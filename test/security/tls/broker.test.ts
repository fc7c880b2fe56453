import { Kafka, logLevel } from 'kafkajs';
import '../../support/patch-kafkajs';
import { type RunningBroker, startBroker } from '../../../src';
import { AUTHORITY, CLIENT, SERVER } from '../../support/certificates';

const started: RunningBroker[] = [];
afterEach(async () => {
  for (const broker of started.splice(0)) await broker.stop();
});

const CLIENT_OPTIONS = { logLevel: logLevel.NOTHING, connectionTimeout: 30_000 };
const PEM = {
  listeners: 'SSL://localhost:0',
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.key': SERVER.key,
  'ssl.keystore.certificate.chain': SERVER.cert,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.certificates': AUTHORITY,
};

async function start(settings: Readonly<Record<string, string>> = {}): Promise<RunningBroker> {
  const broker = await startBroker({ settings: { ...PEM, ...settings }, topics: ['greetings'] });
  started.push(broker);
  return broker;
}

test('kafkajs produces and consumes over TLS', async () => {
  const { brokers } = await start();
  const kafka = new Kafka({ ...CLIENT_OPTIONS, brokers, ssl: { ca: AUTHORITY } });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: 'greetings', messages: [{ value: 'hello' }] });
  await producer.disconnect();
  const consumer = kafka.consumer({ groupId: 'readers' });
  await consumer.connect();
  await consumer.subscribe({ topic: 'greetings', fromBeginning: true });
  const value = await new Promise((resolve) => {
    void consumer.run({
      eachMessage: async ({ message }) => resolve(message.value?.toString()),
    });
  });
  await consumer.disconnect();
  expect(value).toBe('hello');
});

test('with ssl.client.auth=required, only clients with a certificate can connect', async () => {
  const { brokers } = await start({ 'ssl.client.auth': 'required' });
  const topics = async (ssl: object) => {
    const retry = { retries: 0 };
    const options = { ...CLIENT_OPTIONS, brokers, ssl: { ca: AUTHORITY, ...ssl }, retry };
    const admin = new Kafka(options).admin();
    try {
      await admin.connect();
      return await admin.listTopics();
    } finally {
      await admin.disconnect();
    }
  };
  await expect(topics({ key: CLIENT.key, cert: CLIENT.cert })).resolves.toContain('greetings');
  await expect(topics({})).rejects.toThrow();
});
