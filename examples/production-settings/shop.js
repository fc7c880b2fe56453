// Stands in for the application that writes the orders in production.
const { Kafka, Partitioners, logLevel } = require('kafkajs');

/** Each commit takes an offset for its marker, so the offsets of the orders have gaps. */
exports.sendInTransactions = async ({ brokers, security }, orders) => {
  const sasl = { mechanism: 'plain', username: 'shop', password: security.users.shop };
  const kafka = new Kafka({ brokers, sasl, connectionTimeout: 10_000, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({
    transactionalId: 'shop',
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  try {
    for (const { key, value } of orders) {
      const transaction = await producer.transaction();
      const messages = [{ key, value: JSON.stringify(value) }];
      await transaction.send({ topic: 'orders', messages });
      await transaction.commit();
    }
  } finally {
    await producer.disconnect();
  }
};
