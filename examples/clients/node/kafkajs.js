const { Kafka, Partitioners } = require('kafkajs');

exports.start = async (brokers, handle) => {
  const kafka = new Kafka({ brokers });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: 'billing' });
  const send = (topic, value) => producer.send({ topic, messages: [{ value }] });

  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => handle(message.value, send) });

  return async function stop() {
    await consumer.disconnect();
    await producer.disconnect();
  };
};
