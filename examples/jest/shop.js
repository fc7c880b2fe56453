// The service under test. It knows nothing about ottla.
const { Kafka, logLevel } = require('kafkajs');

class Shop {
  #kafka;
  #consumerSettings;
  #consumers = [];
  #producers = [];

  constructor({ client, consumer }) {
    const brokers = process.env.KAFKA_BROKERS.split(',');
    this.#kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, ...client });
    this.#consumerSettings = consumer;
  }

  /** Charges each order and writes an invoice. A payment that fails gets one more attempt. */
  async startBilling(charge = async () => {}) {
    const producer = await this.#producer({ idempotent: true });
    await this.#consume('billing', ['orders', 'retries'], async ({ topic, message }) => {
      const { key, value } = message;
      let next;
      try {
        const invoice = invoiceFor(JSON.parse(value));
        await charge(invoice);
        next = { topic: 'invoices', messages: [{ key, value: JSON.stringify(invoice) }] };
      } catch (error) {
        const isFinal = topic === 'retries' || error.name === 'SyntaxError';
        const messages = [{ key, value, headers: { error: error.message } }];
        next = { topic: isFinal ? 'dead-letters' : 'retries', messages };
      }
      await producer.send(next);
    });
  }

  /** Copies each invoice to the ledger exactly once. */
  async startAccounting() {
    const producer = await this.#producer({ transactionalId: 'accounting', idempotent: true });
    await this.#consume('accounting', ['invoices'], async ({ topic, partition, message }) => {
      const topics = [{ topic, partitions: [{ partition, offset: `${+message.offset + 1}` }] }];
      const transaction = await producer.transaction();
      try {
        await transaction.send({ topic: 'ledger', messages: [{ value: message.value }] });
        await transaction.sendOffsets({ consumerGroupId: 'accounting', topics });
        await transaction.commit();
      } catch (cause) {
        await transaction.abort();
        // kafkajs then delivers the invoice again.
        throw new Error('The invoice was not booked.', { cause });
      }
    });
  }

  /** Returns an alert if more than `limit` orders wait for billing. */
  async lagAlert(limit) {
    const admin = this.#kafka.admin();
    await admin.connect();
    const ends = await admin.fetchTopicOffsets('orders');
    const [{ partitions }] = await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] });
    await admin.disconnect();
    const sum = (all) => all.reduce((total, { offset }) => total + Math.max(offset, 0), 0);
    const lag = sum(ends) - sum(partitions);
    return lag > limit ? `${lag} orders are waiting` : undefined;
  }

  async stop() {
    await Promise.all(this.#consumers.splice(0).map((consumer) => consumer.disconnect()));
    await Promise.all(this.#producers.splice(0).map((producer) => producer.disconnect()));
  }

  async #producer(options) {
    const producer = this.#kafka.producer(options);
    this.#producers.push(producer);
    await producer.connect();
    return producer;
  }

  async #consume(groupId, topics, eachMessage) {
    const consumer = this.#kafka.consumer({ groupId, ...this.#consumerSettings });
    this.#consumers.push(consumer);
    await consumer.connect();
    await consumer.subscribe({ topics, fromBeginning: true });
    await consumer.run({ eachMessage });
  }
}

/** Old orders have `euros`, new ones `cents`. */
const invoiceFor = ({ id, euros, cents }) => ({ id, cents: cents ?? Math.round(euros * 100) });

module.exports = { Shop };
