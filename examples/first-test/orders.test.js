const { Kafka, Partitioners } = require('kafkajs');
const { startBroker } = require('ottla');
test('an order reaches Kafka', async () => {
  const broker = await startBroker({ topics: ['orders'] });
  const kafka = new Kafka({ brokers: broker.brokers });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] });
  await producer.disconnect();
  expect(await broker.messages('orders', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
  await broker.stop();
});
