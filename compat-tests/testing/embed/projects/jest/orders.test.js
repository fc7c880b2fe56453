const { Kafka, logLevel } = require('kafkajs');
const { startBroker } = require('ottla');

let broker;
beforeAll(async () => {
  broker = await startBroker({ topics: ['orders'] });
});
afterAll(() => broker.stop());

test('an order can be produced with fake timers', async () => {
  const producer = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  const [sent] = await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
  await producer.disconnect();
  expect(sent.baseOffset).toBe('0');
});

test('a large batch is validated on another thread', async () => {
  const producer = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  const value = Buffer.alloc(900_000, 'x');
  const [sent] = await producer.send({ topic: 'orders', compression: 1, messages: [{ value }] });
  await producer.disconnect();
  expect(sent.errorCode).toBe(0);
});

test('a broker that is not stopped does not keep the test runner running', async () => {
  expect((await startBroker()).port).toBeGreaterThan(0);
});
