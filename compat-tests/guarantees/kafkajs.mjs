/** The billing services with kafkajs. services.ts describes them, and host.ts the commands. */
import { createInterface } from 'node:readline';
import kafkajs from 'kafkajs';

const { Kafka, logLevel } = kafkajs;
const GROUP = 'billing';
const TRANSACTIONAL = { transactionalId: GROUP, maxInFlightRequests: 1, idempotent: true };

const to = (topic, { message: { key, value } }) => ({ topic, messages: [{ key, value }] });
const invoiceFor = (order) => to('invoices', order);
const after = ({ partition, message }) => ({ partition, offset: `${Number(message.offset) + 1}` });

/** Each variant has the options of `consumer.run`, and may have options for the producer. */
function variantsOf(service) {
  const { consumer, log, timers } = service;
  const send = (order) => service.producer.send(invoiceFor(order));
  const commit = (order) => consumer.commitOffsets([{ topic: order.topic, ...after(order) }]);
  const transact = async (order, { hasOffsets }) => {
    const transaction = await service.producer.transaction();
    try {
      await transaction.send(invoiceFor(order));
      const topics = [{ topic: order.topic, partitions: [after(order)] }];
      if (hasOffsets) await transaction.sendOffsets({ consumerGroupId: GROUP, topics });
      await transaction.commit();
    } catch (error) {
      await transaction.abort();
      throw error;
    }
  };
  const automatic = (eachMessage) => ({ run: { eachMessage } });
  const manual = (eachMessage) => ({ run: { autoCommit: false, eachMessage } });
  const transactional = (eachMessage) => ({ ...manual(eachMessage), producer: TRANSACTIONAL });
  return {
    awaits: automatic(send),
    'commits-after': manual(async (order) => {
      await send(order);
      await commit(order);
    }),
    crashes: automatic((order) =>
      send(order).catch((error) => {
        throw Object.assign(new Error(`Billing gives up: ${error}`), { retriable: false });
      }),
    ),
    'dead-letters': automatic((order) =>
      send(order).catch(() => service.producer.send(to('dead-letters', order))),
    ),
    transaction: transactional((order) => transact(order, { hasOffsets: true })),

    'does-not-await': automatic(async (order) => void send(order).catch(log)),
    'swallows-errors': automatic((order) => send(order).catch(log)),
    'commits-first': manual(async (order) => {
      await commit(order);
      await send(order);
    }),
    'sends-later': automatic(async (order) => {
      timers.push(setTimeout(() => send(order).catch(log), 1_000));
    }),
    'offsets-before-transaction': transactional(async (order) => {
      await commit(order);
      await transact(order, { hasOffsets: false });
    }),
    'offsets-after-transaction': transactional(async (order) => {
      await transact(order, { hasOffsets: false });
      await commit(order);
    }),
    'aborts-and-goes-on': transactional((order) =>
      transact(order, { hasOffsets: true }).catch(log),
    ),
  };
}

/** Returns the function that stops the service. */
async function start(log, _client, variant, servers, _protocol, intervals) {
  const logCreator = () => (entry) => log(`${entry.log.message} ${entry.log.error ?? ''}`);
  const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR, logCreator });
  let isRunning = true;
  const consumer = kafka.consumer({
    groupId: GROUP,
    ...(intervals === 'short' && { heartbeatInterval: 200 }),
    // These are the defaults, except that a stopped service stays stopped.
    retry: { retries: 5, restartOnFailure: async () => isRunning },
  });
  const service = { consumer, log, timers: [] };
  const { run, producer } = variantsOf(service)[variant];
  service.producer = kafka.producer(producer);
  await service.producer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run(run);
  return async () => {
    isRunning = false;
    await consumer.disconnect();
    for (const timer of service.timers) clearTimeout(timer);
    await service.producer.disconnect();
  };
}

const started = new Map();

async function carryOut(line) {
  const [id, verb, ...args] = line.split(' ');
  const log = (text) => console.log(`${id} ${text}`);
  if (verb === 'start') {
    started.set(id, start(log, ...args));
    await started.get(id);
  } else {
    const stop = await started.get(id);
    started.delete(id);
    await stop();
  }
  log('done');
}

createInterface({ input: process.stdin }).on('line', carryOut);
