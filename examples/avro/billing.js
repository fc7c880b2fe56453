// A service that reads orders and writes invoices, both in Avro.
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
const { Kafka, logLevel } = require('kafkajs');

const INVOICE = {
  type: 'record',
  name: 'Invoice',
  namespace: 'shop',
  fields: [
    { name: 'orderId', type: 'string' },
    { name: 'cents', type: 'long' },
    { name: 'due', type: { type: 'long', logicalType: 'timestamp-millis' } },
  ],
};
const SHIPPING_CENTS = 300;
const WEEK_MS = 7 * 24 * 60 * 60 * 1000;

/** Returns the function that stops the service. */
exports.startBilling = async () => {
  const registry = new SchemaRegistry({ host: process.env.SCHEMA_REGISTRY_URL });
  const schema = { type: 'AVRO', schema: JSON.stringify(INVOICE) };
  const { id } = await registry.register(schema, { subject: 'invoices-value' });

  const brokers = process.env.KAFKA_BROKERS.split(',');
  const kafka = new Kafka({ brokers, logLevel: logLevel.ERROR });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 });
  await producer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      const order = await registry.decode(message.value);
      if (order.cents === 0) return;
      const cents = order.cents + SHIPPING_CENTS;
      const invoice = { orderId: order.id, cents, due: order.placed + WEEK_MS };
      const value = await registry.encode(id, invoice);
      await producer.send({ topic: 'invoices', messages: [{ value }] });
    },
  });
  return () => Promise.all([consumer.disconnect(), producer.disconnect()]);
};
