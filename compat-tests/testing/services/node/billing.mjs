/** The billing services with kafkajs. See guarantees/services.ts. */
import kafkajs from 'kafkajs';
import { createKafkajs } from './clients.mjs';

const GROUP = 'billing';
const TRANSACTIONAL = { transactionalId: GROUP, maxInFlightRequests: 1, idempotent: true };

const to = (topic, { message: { key, value } }) => ({ topic, messages: [{ key, value }] });
const invoiceFor = (order) => to('invoices', order);
const after = ({ partition, message }) => ({ partition, offset: `${Number(message.offset) + 1}` });

/** Each variant has the options of `consumer.run`, and may have options for the producer. */
function variantsOf(billing) {
  const { consumer, log, timers } = billing;
  const send = (order) => billing.producer.send(invoiceFor(order));
  const commit = (order) => consumer.commitOffsets([{ topic: order.topic, ...after(order) }]);
  const transact = async (order, { hasOffsets }) => {
    const transaction = await billing.producer.transaction();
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
        throw Object.assign(new Error(`Billing failed: ${error}`), { retriable: false });
      }),
    ),
    'dead-letters': automatic((order) =>
      send(order).catch(() => billing.producer.send(to('dead-letters', order))),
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
    'aborts-and-continues': transactional((order) =>
      transact(order, { hasOffsets: true }).catch(log),
    ),
  };
}

export async function run(service) {
  const { servers, variant, settings } = service.options;
  const log = (line) => service.emit('log', line);
  const logCreator = () => (entry) => log(`${entry.log.message} ${entry.log.error ?? ''}`);
  const logLevel = kafkajs.logLevel.ERROR;
  const kafka = createKafkajs({ servers, settings: { logLevel, logCreator } });
  const consumer = kafka.consumer({
    groupId: GROUP,
    ...settings,
    // These are the defaults, except that a stopped service stays stopped.
    retry: { retries: 5, restartOnFailure: async () => !service.isStopping },
  });
  const billing = { consumer, log, timers: [] };
  const options = variantsOf(billing)[variant];
  billing.producer = kafka.producer(options.producer);
  await billing.producer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run(options.run);
  service.emit('started');
  await service.stopRequested;
  await consumer.disconnect();
  for (const timer of billing.timers) clearTimeout(timer);
  await billing.producer.disconnect();
}
