/** Runs clients of kafkajs or @platformatic/kafka. scene.ts describes the commands. */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const library = process.argv[2];
const path = createRequire(`${process.cwd()}/`).resolve(library);
const { Kafka, Consumer } = await import(pathToFileURL(path));

async function handle({ id, handlerMs, onPoison }, value) {
  console.log(`${id} received`);
  if (handlerMs) await setTimeout(handlerMs);
  if (`${value}` !== 'poison') return;
  if (onPoison === 'hang') await new Promise(() => {});
  if (onPoison === 'retry') throw new Error('this is not an order');
}

// The default of one second to connect is too short for a busy machine.
const kafkaOf = ({ servers, settings }) =>
  new Kafka({ brokers: servers.split(','), logLevel: 0, connectionTimeout: 30_000, ...settings });

const kafkajs = {
  async consume(command) {
    const { group, topics, pattern, settings, start, behavior, lifetimeMs } = command;
    const consumer = kafkaOf(command).consumer({ groupId: group, ...settings });
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      console.log(`${command.id} failed: ${payload.error}`);
    });
    await consumer.connect();
    await consumer.subscribe({
      topics: pattern ? [new RegExp(pattern)] : topics,
      fromBeginning: start !== 'default',
    });
    if (behavior === 'never polls') return;
    if (behavior === 'pauses') {
      consumer.on(consumer.events.GROUP_JOIN, () => consumer.pause([{ topic: topics[0] }]));
    }
    await consumer.run({ eachMessage: ({ message }) => handle(command, message.value) });
    if (lifetimeMs === undefined) return;
    await setTimeout(lifetimeMs);
    await consumer.disconnect();
  },
  async produce(command) {
    const { topic, settings, size, timestamp, transaction: ending } = command;
    const producer = kafkaOf(command).producer(settings);
    await producer.connect();
    const sender = ending ? await producer.transaction() : producer;
    try {
      await sender.send({
        topic,
        acks: settings.acks,
        messages: [{ value: 'x'.repeat(size), timestamp }],
      });
      if (ending) await sender[ending]();
    } finally {
      await producer.disconnect();
    }
  },
  listTopics: (command) => kafkaOf(command).admin().listTopics(),
};

const platformatic = {
  async consume(command) {
    const { servers, group, topics, settings, start } = command;
    const common = { clientId: 'shop', bootstrapBrokers: servers.split(','), groupId: group };
    const mode = start === 'default' ? {} : { mode: 'committed', fallbackMode: 'earliest' };
    const stream = await new Consumer({ ...common, ...settings }).consume({ topics, ...mode });
    for await (const { value } of stream) await handle(command, value);
  },
};

createInterface({ input: process.stdin }).on('line', (line) => {
  const command = JSON.parse(line);
  (library === 'kafkajs' ? kafkajs : platformatic)[command.verb](command).then(
    () => console.log(`${command.id} ended`),
    (error) => console.log(`${command.id} failed: ${error}`),
  );
});
console.log('ready');
