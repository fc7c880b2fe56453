/**
 * Uses a client from 2015: `node clients.js CLIENT ADDRESS ACTION TOPIC [ARGUMENT]`. Prints the
 * result as JSON. NODE_PATH must contain the packages.
 */
const { promisify } = require('node:util');

const [name, address, action, topic, argument] = process.argv.slice(2);
const library = require(name);
const GZIP = 1;
const valuesOf = (codec) => [1, 2, 3].map((index) => `old-${codec}-${index}`);

const kafkaNode = {
  async produce() {
    const client = new library.KafkaClient({ kafkaHost: address });
    const producer = new library.Producer(client);
    await new Promise((resolve) => producer.on('ready', resolve));
    const topics = [{ topic, partitions: 1, replicationFactor: 1 }];
    const errors = await promisify(client.createTopics).call(client, topics);
    if (errors.length > 0) throw new Error(JSON.stringify(errors));
    for (const attributes of [0, GZIP]) {
      const payload = { topic, attributes, messages: valuesOf(attributes) };
      await promisify(producer.send).call(producer, [payload]);
    }
    return [0, GZIP].flatMap(valuesOf);
  },

  consume: (count) =>
    new Promise((resolve) => {
      const values = [];
      const options = { kafkaHost: address, groupId: topic, fromOffset: 'earliest' };
      const group = new library.ConsumerGroup(options, topic);
      group.on('error', (error) => resolve({ error: error.message }));
      group.on('message', ({ value }) => values.push(value));
      group.on('done', () => {
        if (values.length >= count) group.close(true, () => resolve(values));
      });
    }),
};

const noKafka = {
  /** no-kafka has no CreateTopics. Its Metadata request creates the topic. */
  async produce() {
    const producer = new library.Producer({ connectionString: address });
    await producer.init();
    for (const codec of [0, GZIP]) {
      const messages = valuesOf(codec).map((value) => ({
        topic,
        partition: 0,
        message: { value },
      }));
      const [{ error }] = await producer.send(messages, { codec });
      if (error) throw error;
    }
    return [0, GZIP].flatMap(valuesOf);
  },

  consume: (count) =>
    new Promise((resolve, reject) => {
      const values = [];
      const consumer = new library.GroupConsumer({
        connectionString: address,
        groupId: topic,
        idleTimeout: 10,
        startingOffset: library.EARLIEST_OFFSET,
      });
      // This client only logs the errors of partitions.
      consumer.client.error = (...parts) => resolve({ error: parts.at(-1).code });
      const handler = async (messages, _topic, partition) => {
        values.push(...messages.map(({ message }) => String(message.value)));
        await consumer.commitOffset({ topic, partition, offset: messages.at(-1).offset });
        if (values.length >= count) consumer.end().then(() => resolve(values), reject);
      };
      consumer.init([{ subscriptions: [topic], handler }]).catch(reject);
    }),
};

(name === 'kafka-node' ? kafkaNode : noKafka)[action](Number(argument)).then((result) => {
  process.stdout.write(`\nresult ${JSON.stringify(result)}\n`, () => process.exit(0));
});
