/**
 * A correct service with two stages, whose consumers have the default settings of KafkaJS. The group
 * `billing` turns orders into invoices and payments into receipts, and audits both afterwards. The
 * group `mailer` turns invoices into emails.
 */
const { randomInt } = require('node:crypto');
const { setTimeout } = require('node:timers/promises');
const { Kafka } = require('kafkajs');

const MAX_QUERY_MS = Number(process.env.MAX_QUERY_MS ?? 100);
const queryDatabase = () => setTimeout(randomInt(2, MAX_QUERY_MS + 1));

function totalOf({ items, coupon, country }) {
  const net = items.reduce((sum, { quantity, cents }) => sum + quantity * cents, 0);
  return Math.round(net * (coupon === 'HALF' ? 0.5 : 1) * (country === 'DE' ? 1.19 : 1));
}

class Shop {
  #kafka = new Kafka({ clientId: 'shop', brokers: process.env.KAFKA_BROKERS.split(',') });
  #producer = this.#kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
  #consumers = [];
  #invoicedIds = new Set();

  async start() {
    await this.#producer.connect();
    await Promise.all([
      this.#consume('billing', ['orders', 'payments'], (record) => this.#bill(record)),
      this.#consume('mailer', ['invoices'], ({ message }) => this.#mail(message)),
    ]);
  }

  async stop() {
    await Promise.all(this.#consumers.map((consumer) => consumer.disconnect()));
    await this.#producer.disconnect();
  }

  placeOrder(order) {
    return this.#send('orders', order.customer, order);
  }

  async #consume(groupId, topics, eachMessage) {
    const consumer = this.#kafka.consumer({ groupId });
    this.#consumers.push(consumer);
    await consumer.connect();
    await consumer.subscribe({ topics, fromBeginning: true });
    await consumer.run({ eachMessage });
  }

  async #bill({ topic, message }) {
    if (message.value === null) return this.#send('invoices', message.key, null);
    let event;
    try {
      event = JSON.parse(message.value);
    } catch {
      return this.#reject(message, 'json');
    }
    await queryDatabase();
    return topic === 'payments' ? this.#confirm(message, event) : this.#invoice(message, event);
  }

  async #confirm({ key }, { orderId, cents }) {
    await this.#send('receipts', key, { orderId, paid: cents });
    await queryDatabase();
    await this.#send('audit', key, { type: 'paid' });
  }

  async #invoice(message, order) {
    const { id, items, email } = order;
    if (!id || !Array.isArray(items)) return this.#reject(message, 'shape');
    if (items.some(({ quantity }) => quantity < 0)) return this.#reject(message, 'quantity');
    const total = totalOf(order);
    if (total === 0 || this.#invoicedIds.has(id)) return;
    await this.#send('invoices', message.key, { orderId: id, total, email }, message.headers);
    this.#invoicedIds.add(id);
    await queryDatabase();
    await this.#send('audit', message.key, { type: 'invoiced', orderId: id });
  }

  async #mail({ key, value }) {
    const invoice = value && JSON.parse(value);
    await queryDatabase();
    if (invoice?.email)
      await this.#send('emails', key, { to: invoice.email, total: invoice.total });
  }

  #reject({ key, value }, reason) {
    const messages = [{ key, value, headers: { reason } }];
    return this.#producer.send({ topic: 'dead-letters', messages });
  }

  #send(topic, key, event, headers) {
    const value = event && JSON.stringify(event);
    return this.#producer.send({ topic, messages: [{ key, value, headers }] });
  }
}

module.exports = { Shop };
