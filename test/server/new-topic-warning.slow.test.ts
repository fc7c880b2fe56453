/** kafkajs gets a topic from the request that creates it. With Kafka it does not, so ottla warns. */
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { startBroker, startCluster } from '../../src';
import { Metadata } from '../../src/protocol/apis';
import { logLines, portOf, Sandbox } from '../cli/command';
import { connect } from '../testing/embed/cluster-requests';
import '../support/patch-kafkajs';

const WARNING =
  'ottla: created the missing topic "orders" for the client "shop". ' +
  'With Apache Kafka, send() retries but subscribe() fails, ' +
  "so add the topic to the option 'topics' or the flag --topics.\n";
const KAFKA_ERROR = 'This server does not host this topic-partition';

const kafkaAt = (brokers: string[]) =>
  new Kafka({ clientId: 'shop', brokers, logLevel: logLevel.NOTHING });

async function subscribe(brokers: string[], topic: string): Promise<void> {
  const consumer = kafkaAt(brokers).consumer({ groupId: 'billing' });
  await consumer.connect();
  await consumer.subscribe({ topic }).finally(() => consumer.disconnect());
}

describe('a broker for tests', () => {
  let printed: string[];
  beforeEach(() => {
    printed = [];
    jest.spyOn(process.stderr, 'write').mockImplementation((line) => printed.push(`${line}`) > 0);
  });
  afterEach(() => jest.restoreAllMocks());

  test('warns once for all nodes and topics, also after a reset', async () => {
    await using cluster = await startCluster({ nodes: 2 });
    for (const [index, address] of cluster.brokers.entries()) {
      await subscribe([address], index === 0 ? 'orders' : 'payments');
      await cluster.reset();
    }
    expect(printed).toEqual([WARNING]);
  });

  test('gives a producer the same two sentences as a consumer', async () => {
    await using broker = await startBroker();
    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = kafkaAt(broker.brokers).producer({ createPartitioner });
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'a' }] });
    await producer.disconnect();
    expect(printed).toEqual([WARNING]);
  });

  test('does not warn if the option topics has the topic', async () => {
    await using broker = await startBroker({ topics: ['orders'] });
    await subscribe(broker.brokers, 'orders');
    expect(printed).toEqual([]);
  });

  test('with strict, fails the subscription, but not a producer, which retries', async () => {
    await using broker = await startBroker({ strict: true });
    await expect(subscribe(broker.brokers, 'orders')).rejects.toThrow(KAFKA_ERROR);

    const createPartitioner = Partitioners.DefaultPartitioner;
    const producer = kafkaAt(broker.brokers).producer({
      createPartitioner,
      retry: { retries: 20 },
    });
    await producer.connect();
    await producer.send({ topic: 'invoices', messages: [{ value: 'a' }] });
    await producer.disconnect();
    expect(printed).toEqual([]);
  });

  test('does not warn of a client that gets the same response as from Kafka', async () => {
    await using broker = await startBroker();
    await expect(subscribe(broker.brokers, 'not valid')).rejects.toThrow('invalid topic');
    await broker.produce('invoices', [{ value: 'a' }]);
    const channel = await connect(broker.port);
    const topics = [{ name: 'orders' }];
    await channel.request(Metadata, 7, { topics, allowAutoTopicCreation: true });
    channel.close();
    expect(printed).toEqual([]);
  });
});

describe('the command', () => {
  let place: Sandbox;
  beforeEach(() => {
    place = new Sandbox();
  });
  afterEach(() => place.end());

  test('ottla start logs one warning, and none for a topic of --topics', async () => {
    const server = await place.start('--memory', '--port', '0', '--topics', 'known');
    const brokers = [`localhost:${portOf(server)}`];
    for (const topic of ['known', 'orders', 'payments']) await subscribe(brokers, topic);
    await server.stop();
    expect(logLines(server)).toMatchObject([
      { level: 'warn', topic: 'orders', fix: expect.stringMatching(/send.*subscribe.*--topics/) },
    ]);
  });

  test('ottla exec prints the warning although its command succeeds', async () => {
    const script = `
      const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
      const brokers = [process.env.KAFKA_BOOTSTRAP_SERVERS];
      const consumer = new Kafka({ clientId: 'shop', brokers }).consumer({ groupId: 'billing' });
      consumer.subscribe({ topic: 'orders' }).then(() => consumer.disconnect());`;
    const command = [process.execPath, '--no-warnings', '-e', script];
    expect(await place.run('exec', '--', ...command)).toMatchObject({
      exitCode: 0,
      stderr: WARNING,
    });
  });
});
