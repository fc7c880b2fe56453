// The service under test. It writes an invoice for each order, at least once.
const { CompressionCodecs, CompressionTypes, Kafka, Partitioners, logLevel } = require('kafkajs');
const lz4 = require('lz4-napi');

// KafkaJS has only gzip built in.
CompressionCodecs[CompressionTypes.LZ4] = () => ({ decompress: lz4.decompressFrame });

const { KAFKA_BROKERS, KAFKA_SASL_USERNAME: username, KAFKA_SASL_PASSWORD: password } = process.env;
const kafka = new Kafka({
  clientId: 'billing',
  brokers: KAFKA_BROKERS.split(','),
  sasl: username && { mechanism: 'scram-sha-512', username, password },
  connectionTimeout: 10_000,
  retry: { initialRetryTime: 20, retries: 10 },
  logLevel: logLevel.ERROR,
});
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 100 });

async function eachMessage(order) {
  const { key, value } = order.message;
  await producer.send({ topic: 'invoices', messages: [{ key, value }] });
}

exports.start = async () => {
  await producer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage });
};

exports.stop = async () => {
  await consumer.disconnect();
  await producer.disconnect();
};
