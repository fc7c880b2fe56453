const { Kafka } = require('kafkajs');
const { startBroker } = require('ottla');
test('an order reaches Kafka', async () => {
  const broker = await startBroker({ topics: ['orders'] });
  const producer = new Kafka({ brokers: broker.brokers }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
  await producer.disconnect();
  expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
});
