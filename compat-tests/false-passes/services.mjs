/**
 * The billing services of suite.ts with kafkajs or @platformatic/kafka. Both clients keep their
 * default settings. billing.ts describes the commands and the output.
 */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';

const [servers, library] = process.argv.slice(2);
const brokers = servers.split(',');
const path = createRequire(`${process.cwd()}/`).resolve(library);
const { Kafka, Consumer, Producer } = await import(pathToFileURL(path));

async function withKafkajs() {
  const kafka = new Kafka({ brokers });
  const producer = kafka.producer();
  await producer.connect();
  return {
    send: (topic, value) => producer.send({ topic, messages: [{ value }] }),
    async sendAndAbort(transactionalId, topic, value) {
      const transactional = kafka.producer({ transactionalId });
      await transactional.connect();
      const transaction = await transactional.transaction();
      await transaction.send({ topic, messages: [{ value }] });
      await transaction.abort();
      await transactional.disconnect();
    },
    async consume(groupId, topic, handle, isPaused) {
      const consumer = kafka.consumer({ groupId });
      await consumer.subscribe({ topic });
      if (isPaused) consumer.on(consumer.events.GROUP_JOIN, () => consumer.pause([{ topic }]));
      await consumer.run({ eachMessage: ({ message }) => handle(message.value) });
      return () => consumer.disconnect();
    },
  };
}

function withPlatformatic() {
  const common = { clientId: 'billing', bootstrapBrokers: brokers };
  const producer = new Producer(common);
  const batch = (topic, value) => ({ messages: [{ topic, value: Buffer.from(value) }] });
  return {
    send: (topic, value) => producer.send(batch(topic, value)),
    async sendAndAbort(transactionalId, topic, value) {
      const transactional = new Producer({ ...common, idempotent: true, transactionalId });
      const transaction = await transactional.beginTransaction();
      await transaction.send(batch(topic, value));
      await transaction.abort();
      await transactional.close();
    },
    async consume(groupId, topic, handle, isPaused) {
      const consumer = new Consumer({ ...common, groupId });
      const stream = await consumer.consume({ topics: [topic] });
      const reading = (async () => {
        if (!isPaused) for await (const { value } of stream) await handle(value);
      })();
      return async () => {
        await stream.close();
        await reading;
        await consumer.close();
      };
    },
  };
}

const client = await (library === 'kafkajs' ? withKafkajs() : withPlatformatic());
const bugs = new Map();
const stoppers = new Map();

async function bill(name, value) {
  const { id, amount, card } = JSON.parse(value);
  const bug = bugs.get(name);
  if (bug === 'hangs') {
    console.log(`${name} hangs at ${id}`);
    await new Promise(() => {});
  }
  const invoice = JSON.stringify({
    id,
    total: bug === 'miscalculates' ? amount : 2 * amount,
    ...(bug === 'leaks' && { card }),
  });
  if (bug === 'leaks') await client.send(`${name}.audit`, invoice);
  if (bug === 'repeats' && amount === 3) await client.send(`${name}.invoices`, invoice);
  if (bug === 'aborts') await client.sendAndAbort(id, `${name}.invoices`, invoice);
  else if (bug !== 'drops' || amount !== 3) await client.send(`${name}.invoices`, invoice);
  console.log(`${name} handled ${id}`);
}

async function carryOut(line) {
  const [, name, verb, argument] = line.split(' ');
  if (verb === 'bug') bugs.set(name, argument);
  else if (verb === 'stop') await stoppers.get(name)();
  else {
    const handle = (value) => bill(name, value);
    const isPaused = bugs.get(name) === 'never-reads';
    stoppers.set(name, await client.consume(argument, `${name}.orders`, handle, isPaused));
  }
  console.log(`done ${line}`);
}

// An error that nobody catches ends the process, and the suite reports it.
createInterface({ input: process.stdin }).on('line', carryOut);
