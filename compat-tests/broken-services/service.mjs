/** The service of suite.ts with kafkajs or @platformatic/kafka, and their default settings. */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const [client, servers] = process.argv.slice(2);
const library = await import(pathToFileURL(createRequire(`${process.cwd()}/`).resolve(client)));
const brokers = servers.split(',');

if (client === 'kafkajs') {
  const kafka = new library.default.Kafka({ brokers });
  const [consumer, producer] = [kafka.consumer({ groupId: 'billing' }), kafka.producer()];
  await Promise.all([consumer.connect(), producer.connect()]);
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({
    async eachMessage({ message }) {
      for (const { topic, value } of JSON.parse(message.value)) {
        await producer.send({ topic, messages: [{ key: message.key, value }] });
      }
    },
  });
} else {
  const common = { clientId: 'billing', bootstrapBrokers: brokers };
  const consumer = new library.Consumer({ ...common, groupId: 'billing' });
  const producer = new library.Producer(common);
  for await (const message of await consumer.consume({ topics: ['orders'] })) {
    for (const { topic, value } of JSON.parse(message.value)) {
      await producer.send({ messages: [{ topic, key: message.key, value: Buffer.from(value) }] });
    }
  }
}
