const { Kafka, logLevel } = require('kafkajs');

/** Books each deposit in the table `ledger`. Returns a function that stops the service. */
exports.startWallet = async (db) => {
  const brokers = process.env.KAFKA_BROKERS.split(',');
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'wallet' });
  await consumer.subscribe({ topic: 'deposits', fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      const { id, cents } = JSON.parse(message.value);
      const sql = 'INSERT INTO ledger (deposit, cents) VALUES ($1, $2)';
      await db.query(sql, [id, cents]).catch(console.error);
    },
  });
  return () => consumer.disconnect();
};
