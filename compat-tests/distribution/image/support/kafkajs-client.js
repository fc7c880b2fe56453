/** The program that `exchange` in kafkajs.ts runs. */
const { randomUUID } = require('node:crypto');
const { Kafka, logLevel, Partitioners } = require('kafkajs');

const { client, topic, send = [], count = send.length } = JSON.parse(process.argv[1]);
const kafka = new Kafka({
  logLevel: logLevel.NOTHING,
  connectionTimeout: 10_000,
  retry: { retries: 8 },
  ...client,
});

async function produce() {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic, messages: send.map((value) => ({ value })) });
}

async function consume() {
  const consumer = kafka.consumer({ groupId: randomUUID() });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const values = [];
  return new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error));
    const eachMessage = async ({ message }) => {
      if (values.push(`${message.value}`) === count) resolve([...values]);
    };
    consumer.run({ eachMessage }).catch(reject);
  });
}

async function main() {
  if (send.length > 0) await produce();
  const values = count > 0 ? await consume() : [];
  process.stdout.write(JSON.stringify(values.sort()), () => process.exit(0));
}

void main();
