// The application that the short examples test.
const { Kafka, logLevel } = require('kafkajs');

exports.placeOrder = async (value) => {
  const brokers = process.env.KAFKA_BROKERS.split(',');
  const producer = new Kafka({ brokers, logLevel: logLevel.ERROR }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value }] });
  await producer.disconnect();
};
