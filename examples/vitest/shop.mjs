// The service under test. It knows nothing about ottla.
import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';

export class Shop {
  #clientSettings;
  #consumerSettings;
  #readers = [];
  #producers = [];

  constructor({ client, consumer }) {
    const bootstrapBrokers = process.env.KAFKA_BROKERS.split(',');
    this.#clientSettings = { clientId: 'shop', bootstrapBrokers, ...client };
    this.#consumerSettings = { ...this.#clientSettings, ...consumer };
  }

  /** Charges each order and writes an invoice. A payment that fails gets one more attempt. */
  async startBilling(charge = async () => {}) {
    const producer = this.#producer({ idempotent: true });
    await this.#consume('billing', ['orders', 'retries'], async (message) => {
      const { topic, key, value } = message;
      let next;
      try {
        const invoice = invoiceFor(JSON.parse(value));
        await charge(invoice);
        next = { topic: 'invoices', key, value: JSON.stringify(invoice) };
      } catch (error) {
        const isFinal = topic === 'retries' || error.name === 'SyntaxError';
        const headers = { error: error.message };
        next = { topic: isFinal ? 'dead-letters' : 'retries', key, value, headers };
      }
      await producer.send({ messages: [next] });
      // A commit can fail in a rebalance. The group then gets the message again.
      await message.commit().catch(console.warn);
    });
  }

  /** Copies each invoice to the ledger exactly once. */
  async startAccounting() {
    const producer = this.#producer({ transactionalId: 'accounting', idempotent: true });
    await this.#consume('accounting', ['invoices'], async (message, consumer) => {
      for (let attempt = 1; ; attempt++) {
        const transaction = await producer.beginTransaction();
        try {
          await transaction.send({ messages: [{ topic: 'ledger', value: message.value }] });
          await transaction.addConsumer(consumer);
          await transaction.addOffset(message);
          return await transaction.commit();
        } catch (error) {
          await transaction.abort();
          if (attempt === 3) throw error;
        }
      }
    });
  }

  /** Returns an alert if more than `limit` orders wait for billing. */
  async lagAlert(limit) {
    const consumer = new Consumer({ groupId: 'billing', ...this.#consumerSettings });
    const ends = (await consumer.listOffsets({ topics: ['orders'] })).get('orders');
    const topics = [{ topic: 'orders', partitions: [...ends.keys()] }];
    const committed = (await consumer.listCommittedOffsets({ topics })).get('orders');
    await consumer.close();
    const sum = (all) => all.reduce((total, offset) => total + Math.max(Number(offset), 0), 0);
    const lag = sum(ends) - sum(committed);
    return lag > limit ? `${lag} orders are waiting` : undefined;
  }

  async stop() {
    await Promise.all(this.#readers.splice(0).map((reader) => reader.close()));
    await Promise.all(this.#producers.splice(0).map((producer) => producer.close()));
  }

  #producer(options) {
    const serializers = stringSerializers;
    const producer = new Producer({ serializers, ...this.#clientSettings, ...options });
    this.#producers.push(producer);
    return producer;
  }

  async #consume(groupId, topics, handle) {
    const deserializers = stringDeserializers;
    const consumer = new Consumer({ groupId, deserializers, ...this.#consumerSettings });
    const start = { mode: 'committed', fallbackMode: 'earliest' };
    const stream = await consumer.consume({ topics, autocommit: false, ...start });
    const reading = (async () => {
      for await (const message of stream) await handle(message, consumer);
    })();
    this.#readers.push({
      close: async () => {
        await Promise.all([stream.close(), reading]);
        await consumer.close();
      },
    });
  }
}

/** Old orders have `euros`, new ones `cents`. */
const invoiceFor = ({ id, euros, cents }) => ({ id, cents: cents ?? Math.round(euros * 100) });
