const { Kafka } = require('@confluentinc/kafka-javascript').KafkaJS;

exports.start = async (brokers, handle) => {
  const kafka = new Kafka({ kafkaJS: { brokers } });
  const producer = kafka.producer();
  const consumer = kafka.consumer({
    kafkaJS: { groupId: 'billing', fromBeginning: true, autoCommitInterval: 100 },
  });
  const send = (topic, value) => producer.send({ topic, messages: [{ value }] });

  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topics: ['orders'] });
  await consumer.run({ eachMessage: ({ message }) => handle(message.value, send) });

  return async function stop() {
    await consumer.disconnect();
    await producer.disconnect();
  };
};
