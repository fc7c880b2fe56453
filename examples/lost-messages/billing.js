const { Kafka, logLevel } = require('kafkajs');

/** Charges each order, and writes an invoice. Returns a function that stops the service. */
exports.startBilling = async (payments) => {
  const brokers = process.env.KAFKA_BROKERS.split(',');
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: 'billing' });
  await producer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      const { id, cents } = JSON.parse(message.value);
      await payments.charge({ cents });
      const messages = [{ key: id, value: JSON.stringify({ cents }) }];
      producer.send({ topic: 'invoices', messages }).catch(console.error);
    },
  });
  return () => consumer.disconnect().then(() => producer.disconnect());
};
