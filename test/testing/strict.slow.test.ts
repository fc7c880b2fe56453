/** The test helpers work on a strict broker. */
import { Kafka, logLevel } from 'kafkajs';
import { startBroker, startCluster } from '../../src';
import { Metadata } from '../../src/protocol/apis';
import { sampleVariants } from '../support/variants';
import { ask } from './embed/cluster-requests';

jest.setTimeout(180_000);
const wait = { timeout: 60_000 };

const TARGETS = [
  ['one broker', () => startBroker({ strict: true })],
  ['three brokers', () => startCluster({ strict: true })],
] as const;

describe.each(TARGETS)('with strict and %s', (_what, start) => {
  test('the helpers create topics that all brokers know, and move leaders', async () => {
    await using broker = await start();
    const ports = broker.brokers.map((address) => Number(address.split(':')[1]));
    for (const name of ['a', 'b', 'c']) {
      await broker.createTopics([name]);
      const answers = await Promise.all(ports.map((port) => ask(port, Metadata, { topics: null })));
      for (const { topics } of answers) expect(topics.map((topic) => topic.name)).toContain(name);
    }
    await broker.produce('created-on-demand', [{ value: 'a' }]);
    await broker.moveLeader('created-on-demand', 0, wait);
    await broker.moveCoordinator({ group: 'g', ...wait });
    expect(await broker.messages('created-on-demand')).toHaveLength(1);
    expect(await broker.groups()).toEqual([]);
  });
});

describe.each(sampleVariants(TARGETS, 1))('with strict and %s', (_what, start) => {
  test('a reset brings a killed node back', async () => {
    await using broker = await start();
    await ('node' in broker ? broker.node(3) : broker).kill();
    await broker.reset();
    await broker.produce('t', [{ value: 'a' }]);
    expect(await broker.messages('t')).toHaveLength(1);
  });

  test('a consumer with default settings gets what is written after a reset', async () => {
    await using broker = await start();
    await broker.createTopics(['t']);
    await broker.produce('t', [{ value: 'first' }]);
    const kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId: 'g' });
    const seen: string[] = [];
    try {
      await consumer.subscribe({ topic: 't' });
      await consumer.run({
        eachMessage: async ({ message }) => void seen.push(`${message.value}`),
      });
      await broker.waitForGroup('g', wait);
      await broker.reset();
      await broker.produce('t', [{ value: 'after' }]);
      await broker.waitForIdle('g', wait);
      expect(seen).toEqual(['after']);
    } finally {
      await consumer.disconnect();
    }
  });
});
