const { Consumer, Producer } = require('@platformatic/kafka');

exports.start = async (brokers, handle) => {
  const client = { clientId: 'billing', bootstrapBrokers: brokers };
  const producer = new Producer(client);
  const consumer = new Consumer({ ...client, groupId: 'billing' });
  const send = (topic, value) => producer.send({ acks: -1, messages: [{ topic, value }] });
  const stream = await consumer.consume({
    topics: ['orders'],
    autocommit: false,
    mode: 'committed',
    fallbackMode: 'earliest',
  });

  async function consume() {
    for await (const message of stream) {
      await handle(message.value, send);
      // A commit can fail in a rebalance. The group then gets the message again.
      await message.commit().catch(console.warn);
    }
  }
  const finished = consume().catch(console.error);

  return async function stop() {
    await stream.close();
    await finished;
    await consumer.close();
    await producer.close();
  };
};
