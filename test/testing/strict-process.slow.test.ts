import { Kafka, logLevel } from 'kafkajs';
import { startBroker } from '../../src';

jest.setTimeout(180_000);

test('a strict broker in a child process has the delays of Kafka, and waits allow for them', async () => {
  await using broker = await startBroker({
    strict: true,
    process: true,
    topics: ['t'],
    settings: { 'group.initial.rebalance.delay.ms': 4500 },
  });
  const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'g' });
  try {
    await consumer.subscribe({ topic: 't' });
    await Promise.all([
      consumer.run({ eachMessage: async () => undefined }),
      broker.waitForGroup('g'),
    ]);
    const [first] = await broker.requests({ api: 'FindCoordinator' });
    expect(first?.error).toBe('COORDINATOR_NOT_AVAILABLE');
  } finally {
    await consumer.disconnect();
  }
});
