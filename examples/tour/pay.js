/** Moves an amount from Ada to the café in one transaction, for docs/guides/tour.md. */
const { Kafka, logLevel } = require('kafkajs');

async function pay(amount, outcome) {
  if (outcome !== 'commit' && outcome !== 'abort') {
    throw new Error('Usage: node pay.js AMOUNT commit|abort');
  }

  const kafka = new Kafka({
    brokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','),
    // A cluster creates its transaction log on first use. Until it is ready, kafkajs would log
    // errors, and on a slow machine it would give up.
    logLevel: logLevel.NOTHING,
    retry: { retries: 10 },
  });
  const producer = kafka.producer({ transactionalId: 'checkout' });
  await producer.connect();

  const transaction = await producer.transaction();
  await transaction.send({
    topic: 'payments',
    messages: [
      { key: 'ada', value: `-${amount}` },
      { key: 'cafe', value: `+${amount}` },
    ],
  });
  if (outcome === 'commit') await transaction.commit();
  else await transaction.abort();

  await producer.disconnect();
}

void pay(process.argv[2], process.argv[3]);
