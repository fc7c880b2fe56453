const { Kafka } = require('kafkajs');
const { startBroker } = require('ottla');

test('a consumer receives an order', async () => {
  const broker = await startBroker({ topics: ['orders'] });
  const consumer = new Kafka({ brokers: broker.brokers }).consumer({ groupId: 'billing' });
  const received = [];
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => received.push(`${message.value}`) });

  await broker.produce('orders', [{ key: 'alice', value: 'tea' }]);
  await broker.waitForIdle(); // until the consumer has processed everything

  await consumer.disconnect();
  await broker.stop();
  expect(received).toEqual(['tea']);
}, 30_000);
