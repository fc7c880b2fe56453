/** One interface to kafkajs and @platformatic/kafka. ../host.ts describes the options. */
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const name = process.argv[2];
const path = createRequire(`${process.cwd()}/`).resolve(name);
const { Kafka, Consumer, Producer } = await import(pathToFileURL(path));

export const createKafkajs = ({ servers, settings }) =>
  new Kafka({ brokers: servers.split(','), ...settings });

const kafkajs = {
  async createProducer({ servers, settings }) {
    const producer = createKafkajs({ servers, settings }).producer(settings);
    await producer.connect();
    const sendWith = (sender) => (topic, value, timestamp) =>
      sender.send({ topic, acks: settings?.acks, messages: [{ value, timestamp }] });
    return {
      send: sendWith(producer),
      async beginTransaction() {
        const transaction = await producer.transaction();
        return { ...transaction, send: sendWith(transaction) };
      },
      close: () => producer.disconnect(),
    };
  },

  async consume(service, handle, onCrash) {
    const { group, topics, pattern, start, behavior, settings } = service.options;
    const consumer = createKafkajs(service.options).consumer({ groupId: group, ...settings });
    if (onCrash) consumer.on(consumer.events.CRASH, ({ payload }) => onCrash(payload.error));
    if (behavior === 'pauses') {
      consumer.on(consumer.events.GROUP_JOIN, () => consumer.pause([{ topic: topics[0] }]));
    }
    await consumer.connect();
    await consumer.subscribe({
      topics: pattern ? [new RegExp(pattern)] : topics,
      fromBeginning: start === 'earliest',
    });
    if (behavior !== 'never polls') {
      await consumer.run({ eachMessage: ({ message }) => handle(`${message.value}`) });
    }
    service.emit('started');
    await service.stopRequested;
    await consumer.disconnect();
  },
};

const platformaticSettings = ({ servers, settings }) => ({
  clientId: 'shop',
  bootstrapBrokers: servers.split(','),
  ...settings,
});

export async function openPlatformaticStream(options) {
  const { group, topics, start, stream } = options;
  const consumer = new Consumer({ groupId: group, ...platformaticSettings(options) });
  const mode = start === 'earliest' && { mode: 'committed', fallbackMode: 'earliest' };
  return { consumer, stream: await consumer.consume({ topics, ...mode, ...stream }) };
}

const platformatic = {
  async createProducer(options) {
    const idempotence = options.settings?.transactionalId && { idempotent: true };
    const producer = new Producer({ ...idempotence, ...platformaticSettings(options) });
    const sendWith = (sender) => (topic, value) =>
      sender.send({ messages: [{ topic, value: Buffer.from(value) }] });
    return {
      send: sendWith(producer),
      async beginTransaction() {
        const transaction = await producer.beginTransaction();
        const [commit, abort] = [() => transaction.commit(), () => transaction.abort()];
        return { commit, abort, send: sendWith(transaction) };
      },
      close: () => producer.close(),
    };
  },

  async consume(service, handle) {
    const isPaused = service.options.behavior === 'pauses';
    const { consumer, stream } = await openPlatformaticStream(service.options);
    service.emit('started');
    const closed = service.stopRequested.then(() => stream.close());
    if (!isPaused) for await (const { value } of stream) await handle(`${value}`);
    await closed;
    await consumer.close();
  },
};

/** `consume` passes each value to `handle` as a string, until the service is asked to stop. */
export const { createProducer, consume } = name === 'kafkajs' ? kafkajs : platformatic;
